// Lists keys and digests of a partition's own records, for kv-repairs: of some leaves, or of the
// dead. The walk runs on Lane::read; the answer waits until all that it shows is durable.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "libkv/node/core/replica_core.h"
#include "libkv/node/formats/key_layout.h"
#include "libkv/node/maintenance/held_keys.h"

namespace kv {

struct KeyListing {
  enum class Verdict : uint8_t {
    skip,
    take,   ///< List it with its digest.
    trim,   ///< List it with trim_digest().
    strip,  ///< List it with strip_digest().
    agree,  ///< List it in LeafKeysTold::to_agree.
  };

  Asker asker;
  msg::RequestId id = 0;
  std::vector<KeyRange> ranges;  ///< In order, and of one partition. There is at least one.
  size_t keys_max = 0;
  uint64_t walk_bytes_max = 0;  ///< As in msg::LeafKeys.
  Instant deadline{};
  std::optional<PartitionKey> salvages;  ///< Skip this copy's damaged blocks, and report its gaps.
  // Called beside the loop; an empty one takes everything.
  std::function<bool(const ParsedRecordKey&)> takes_key;
  std::function<Verdict(KeyspaceId, const Record&)> judge;
  std::optional<HeldKeys> held;  ///< By the asker: these are not listed.
  std::function<void()> ended;   ///< Called on the loop, if all keys are in the list. May be empty.
};

/// Answers with LeafKeysTold, by the epoch at which it was asked. REQUIRES: there is room for a
/// walk (ReplicaCore::walks), and the core outlives it.
void list_keys(ReplicaCore& core, KeyListing listing);

}  // namespace kv
