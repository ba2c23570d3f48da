// The messages of a put, and how long each may take. PutMachine and PutGroup both use these, so
// that they agree. Pure.
#pragma once

#include "libkv/base/planted.h"
#include "libkv/coordinator/plan/coordinator_actions.h"
#include "libkv/coordinator/plan/coordinator_plan.h"
#include "libkv/coordinator/plan/put_layout.h"
#include "libkv/coordinator/plan/quorum.h"

namespace kv {

/// True for a delete without a context. It removes every value that the replicas name.
inline bool is_plain_delete(const msg::ClientPut& request) {
  return request.tombstone && request.mode == PutMode::over_what_is_there &&
         !KV_PLANTED(delete_by_timestamps);
}

struct MintTimes {
  Instant due;    ///< Then the answer is late.
  Instant until;  ///< The site refuses the mint from then on.
};
/// `mints`: how many this coordinator has sent for the put before.
MintTimes mint_times(const Candidate& site, size_t value_bytes, unsigned mints, Instant deadline,
                     Instant now);

/// Fills in all but `id`, `attempt` and `owed`.
void describe_mint(const msg::ClientPut& request, const Plan& plan, const MintSite& site,
                   Instant until, Instant now, msg::Mint* mint);

/// How long a copy of the record may take to become durable at the member.
Duration copy_patience(const Candidate& member, const Record& record);

/// The context that the writer may send with its next put. `record` is what `attempt` has made.
CausalContext context_to_show(const msg::ClientPut& request, const Record& record, Attempt attempt);

/// Returns true if the value is so large that its transfer adds to a timeout.
bool is_large(const msg::ClientPut& put);

}  // namespace kv
