// Lists keys and digests of a partition's own records, for kv-repairs: of some leaves, or of the
// dead. The walk runs on Lane::read; the answer waits until all that it shows is durable.
#pragma once

#include <functional>
#include <optional>

#include "libkv/node/core/replica_core.h"
#include "libkv/node/formats/key_layout.h"
#include "libkv/node/maintenance/held_keys.h"

namespace kv {

struct KeyListing {
  Asker asker;
  msg::RequestId id = 0;
  KeyRange range;
  size_t keys_max = 0;
  uint64_t walk_bytes_max = 0;  ///< As in msg::LeafKeys.
  Instant deadline{};
  std::optional<PartitionKey> salvages;  ///< Skip this copy's damaged blocks, and report its gaps.
  // Called beside the loop; an empty one takes everything.
  std::function<bool(const ParsedRecordKey&)> takes_key;
  std::function<bool(const Record&)> takes_record;
  std::function<bool(const Record&)> is_to_trim;   ///< Of those not taken: by trim_digest().
  std::function<bool(const Record&)> is_to_agree;  ///< Told apart: LeafKeysTold::to_agree.
  std::optional<HeldKeys> held;                    ///< By the asker: these are not listed.
  std::function<void()> ended;  ///< Called on the loop, if all keys are in the list. May be empty.
};

/// Answers with LeafKeysTold, by the epoch at which it was asked. REQUIRES: there is room for a
/// walk (ReplicaCore::walks), and the core outlives it.
void list_keys(ReplicaCore& core, KeyListing listing);

}  // namespace kv
