#include "libkv/coordinator/plan/coordinator_plan.h"

#include <algorithm>

#include "libkv/base/assert.h"
#include "libkv/base/limits.h"
#include "libkv/base/planted.h"
#include "libkv/coordinator/plan/quorum.h"
#include "libkv/protocol/messages/client_messages.h"

namespace kv {

const Candidate& Plan::candidate(MemberNumber member) const {
  const auto found = std::find_if(candidates.begin(), candidates.end(),
                                  [&](const Candidate& c) { return c.member == member; });
  KV_ASSERT(found != candidates.end());
  return *found;
}

void Plan::hear(MemberNumber member) {
  const auto found = std::find_if(candidates.begin(), candidates.end(),
                                  [&](const Candidate& c) { return c.member == member; });
  KV_ASSERT(found != candidates.end());
  found->up = found->live = true;
  found->dc_down = false;
}

void Plan::give_up(MemberNumber member) {
  for (Candidate& candidate : candidates)
    if (candidate.member == member) candidate.up = candidate.live = candidate.read_only = false;
}

void Plan::hear_clock(MemberNumber member, const msg::NodeTime& told, Instant now) {
  for (Candidate& candidate : candidates)
    if (candidate.member == member && told.run != 0) candidate.clock.hear(told, now);
}

void Plan::mark_full(MemberNumber member) {
  for (Candidate& candidate : candidates)
    if (candidate.member == member) candidate.full = true;
}

void Plan::leave_out_full() {
  for (Candidate& candidate : candidates) {
    if (!candidate.full) continue;
    candidate.read_only |= candidate.live;
    candidate.up = candidate.live = false;
  }
}

Plan plan_for(const MapPointer& map, const Keyspace& keyspace, BytesView key,
              const Routing& routing, Instant now) {
  return plan_for(map, keyspace, preference_list(*map, keyspace, key), routing, now);
}

Plan plan_for(const MapPointer& map, const Keyspace& keyspace, const PreferenceList& list,
              const Routing& routing, Instant now) {
  Plan plan;
  plan.map = map;
  plan.keyspace = map->keyspace(keyspace.id);
  KV_ASSERT(plan.keyspace != nullptr);
  plan.list = list;
  plan.patience = routing.patience();
  for (const Slot& slot : plan.list.slots) {
    for (MemberNumber member : members_of(slot)) {
      plan.candidates.push_back(routing.candidate(member, now));
    }
  }
  for (MemberNumber member : plan.list.fallbacks) {
    plan.candidates.push_back(routing.candidate(member, now));
  }
  // A minting replica that lacks the previous put, and whose clock is behind, would lose this one.
  if (keyspace.last_write_wins && !KV_PLANTED(skip_in_lww))
    for (Candidate& candidate : plan.candidates) candidate.is_skipped = false;
  return plan;
}

Quorum quorum_asked(const Keyspace& keyspace, uint8_t requested, char letter) {
  const auto& usual = letter == 'R' ? keyspace.r_quorum : keyspace.w_quorum;
  return requested == 0 ? usual.value_or(Quorum::keyspace) : static_cast<Quorum>(requested);
}

bool is_by_dc(Quorum quorum) {
  return quorum == Quorum::local || quorum == Quorum::each;
}

bool counts_hints(const Keyspace& keyspace, uint8_t w, bool strict) {
  return !strict && !keyspace.strict && !is_by_dc(quorum_asked(keyspace, w, 'W'));
}

Result<QuorumRule> quorum_for(const Keyspace& keyspace, std::span<const Slot> slots,
                              uint8_t requested, char letter,
                              const std::function<Candidate(MemberNumber)>& candidate_of) {
  const size_t n = slots.size();
  const Quorum quorum = quorum_asked(keyspace, requested, letter);
  const Access access = letter == 'R' ? Access::read : Access::write;
  if (!is_by_dc(quorum)) {
    const uint8_t usual = letter == 'R' ? keyspace.r : keyspace.w;
    KV_ASSIGN(const uint8_t needed, replicas_needed({requested, usual, n, letter}));
    return rule_by_number(quorum, needed, access, slots);
  }
  const std::optional<QuorumRule> rule =
      rule_by_dc(quorum, access, slots, [&](MemberNumber member) {
        const Candidate candidate = candidate_of(member);
        return MemberPlace{candidate.dc, candidate.near};
      });
  if (rule) return *rule;
  return fail(ErrorKind::invalid,
              "the keyspace has no copies in this coordinator's data centre, or its "
              "only one there is being moved or dropped: use a coordinator in another data centre");
}

Result<QuorumRule> quorum_for(const Plan& plan, uint8_t requested, char letter) {
  return quorum_for(*plan.keyspace, plan.list.slots, requested, letter,
                    [&plan](MemberNumber member) { return plan.candidate(member); });
}

Instant deadline_of(Duration time_left, Instant now) {
  const Duration bounded = std::min(time_left, limits::request_timeout_max);
  return now + bounded - bounded / 16;
}

/// A client turns to another coordinator after a third of its time (client_request.h): by then it
/// is to have heard why there is no answer.
Duration time_for_get(Duration time_left) {
  return std::max(time_left * 3 / 10, std::min<Duration>(time_left, 45ms));
}

/// A client that waits no longer must take a put for one that may be stored, so it is to hear
/// before that nothing was.
Duration time_for_put(Duration time_left) {
  return time_left - std::min(std::max<Duration>(time_left / 10, 20ms), time_left / 2);
}

}  // namespace kv
