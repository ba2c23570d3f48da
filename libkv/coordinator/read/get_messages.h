// Whom a get asks, and what it replies. GetMachine and GetGroup both use these, so that they agree.
// Pure.
#pragma once

#include "libkv/base/thresholds.h"
#include "libkv/coordinator/plan/coordinator_plan.h"
#include "libkv/protocol/messages/client_messages.h"

namespace kv {

/// They point into a plan.
using Readers = InlineVector<const Candidate*, 8>;
/// The members that are read for these slots, each once, in the order in which they are asked.
///
/// Among healthy members of the coordinator's data centre, its own comes first, and the others
/// follow in the cyclic order of their numbers. So a coordinator sends full frames to a few peers,
/// and all members get equal shares. A member that is clearly slower than another comes last.
Readers readers_of(const Plan& plan, QuorumRule::Slots slots);

/// Returns the `record_bytes_max` of a get's first read, so that no replica sends a record that the
/// client would not accept.
inline uint64_t first_read_bytes_max(const msg::ClientGet& get) {
  const uint64_t large = thresholds.large_record_bytes;
  return get.reply_bytes_max != 0 && get.reply_bytes_max < large ? get.reply_bytes_max : large;
}

/// Fills in the answer, the epoch, the record's context and the siblings that are visible at `now`.
void show_record(Record record, const Plan& plan, WallTime now, msg::GetDone* done);

}  // namespace kv
