// Decides how a backup's keyspaces and clients are made in a cluster that may be smaller than the
// saved one, or have some of them already. Pure.
#pragma once

#include <string>
#include <vector>

#include "libkv/ring/map_change.h"

namespace kv {

struct KeyspaceStep {
  enum class Action : uint8_t {
    create,
    replace,  ///< An empty keyspace with other settings is dropped first.
    alter,    ///< One that has keys gets `change`.
    keep,
  };
  Action action = Action::keep;
  WantedKeyspace wanted;
  KeyspaceChange change;
  bool has_keys = false;
  bool protects = false;  ///< The keyspace gets the protection that it had.
  /// Its size limit after the keys, or 0 for none. Until then it has that of `wanted`.
  uint64_t final_bytes_max = 0;
  std::string text;  ///< What happens, and what will differ from the backup.
};

/// `is_empty`: `present` has the keyspace, without any key.
/// Errors: invalid (it has keys, and is of another kind).
Result<KeyspaceStep> plan_keyspace(const ClusterMap& saved, const std::string& name,
                                   const ClusterMap& present, bool is_empty);

struct ClientSteps {
  std::vector<ClientAccess> added;
  std::vector<std::string> texts;
};
/// A client that the saved cluster itself has removed since is not let in again.
ClientSteps plan_clients(const ClusterMap& saved, const ClusterMap& present);

}  // namespace kv
