// kv-init waits for each member's kv-gossip, makes the first cluster map from their answers, and
// proposes it to the voters.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "libkv/base/time.h"
#include "libkv/cli/exit_code.h"
#include "libkv/cli/message.h"

namespace kv {

struct InitOptions {
  std::vector<std::string> members;  ///< `NUMBER=ENDPOINT` of each member's kv-gossip.
  std::optional<uint64_t> partitions;
  Duration timeout = 10s;
  bool json = false;
  bool if_absent = false;  ///< A cluster that has these members already is no error.
  /// The member on whose behalf it runs. Any cluster that has this member is then no error, and a
  /// new one is created only after all members have been without a map for `listen_time`.
  std::optional<uint64_t> founder;
  /// A surviving member may make contact in this time, unless its DNS cache is outdated.
  Duration listen_time = 15s;
  std::optional<std::string> peers;  ///< See peer_search.h.
  bool only_waits = false;           ///< The founder never creates a cluster.
};

ExitCode run_init(const InitOptions& options, const Messages& messages);

}  // namespace kv
