#include "libkv/coordinator/put/put_messages.h"

#include <algorithm>

namespace kv {

bool is_large(const msg::ClientPut& put) {
  return patience_for(put.value.size()) > Duration::zero();
}

MintTimes mint_times(const Candidate& site, size_t value_bytes, unsigned mints, Instant deadline,
                     Instant now) {
  // Each mint in vain doubles the patience, so that replicas which are behind get no more work. The
  // first one does not: it may have met the only slow replica.
  const unsigned doublings = std::min(mints, 6U) - std::min(mints, 1U);
  const Duration wanted =
      site.patience * (1 << doublings) +
      patience_for(value_bytes, site.bytes_per_second) * (1 << std::min(mints, 3U));
  const Duration patience = std::min(wanted, part_of_time(deadline - now, 3));
  // It may be made while a search asks for it, too: one that was only slow is found.
  return {now + patience, std::min(now + 2 * patience, deadline)};
}

void describe_mint(const msg::ClientPut& request, const Plan& plan, const MintSite& site,
                   Instant until, Instant now, msg::Mint* mint) {
  mint->epoch = plan.epoch();
  mint->time_left = until - now;
  mint->keyspace = plan.keyspace->id;
  mint->key = request.key;
  mint->mode = request.mode;
  mint->context = request.context;
  mint->put = request.put;
  mint->tombstone = request.tombstone;
  mint->value = request.value;
  mint->restores = request.restores;
  if (!request.tombstone) {
    mint->ttl = request.ttl;
    mint->expires_at = request.expires_at;
  }
  if (site.hint) mint->hint_for = members_of(plan.list.slots[site.slot]).to_vector();
  mint->until = plan.candidate(site.member).clock.moment(until, now);
}

Duration copy_patience(const Candidate& member, const Record& record) {
  return member.durable_patience + patience_for(record.value_bytes());
}

// The context must not cover siblings that the writer has not been shown. If some survive beside
// this put, the writer's context is joined with the put id only: a dot would cover all earlier ones
// of its actor.
CausalContext context_to_show(const msg::ClientPut& request, const Record& record,
                              Attempt attempt) {
  const bool alone =
      std::all_of(record.siblings.begin(), record.siblings.end(),
                  [&request](const Sibling& sibling) { return sibling.put == request.put; });
  if (alone) return record.context;
  CausalContext context = request.context;
  context.see(request.put, attempt);
  return context;
}

}  // namespace kv
