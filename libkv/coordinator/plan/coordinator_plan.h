// What one get or put is planned with: the key's preference list by one map, and how its members
// look from here at this moment. A newer map makes a new one.
#pragma once

#include <functional>
#include <span>

#include "libkv/base/inline_vector.h"
#include "libkv/coordinator/plan/quorum.h"
#include "libkv/coordinator/plan/routing.h"
#include "libkv/ring/preference_list.h"
#include "libkv/ring/view.h"

namespace kv {

struct Plan {
  MapPointer map;  ///< Keeps `keyspace` alive.
  const Keyspace* keyspace = nullptr;
  PreferenceList list;
  /// Every slot's owner and successor, then the fallbacks, each once.
  InlineVector<Candidate, 4> candidates;
  Duration patience = limits::patience_default;  ///< With a silent member (patience.h).
  /// If it is not 0, an earlier put of the key awaits its mint there. A put must not overtake that.
  MemberNumber minter = 0;

  Epoch epoch() const { return list.epoch; }
  /// REQUIRES: the member is a slot's or a fallback.
  const Candidate& candidate(MemberNumber member) const;
  /// A member that was not up has answered. REQUIRES: as above.
  void hear(MemberNumber member);
  /// The request has given the member up. REQUIRES: as above.
  void give_up(MemberNumber member);
  /// Takes the time that the member has told, unless the member is not in the plan.
  void hear_clock(MemberNumber member, const msg::NodeTime& told, Instant now);
  /// The member has refused a value for lack of space.
  void mark_full(MemberNumber member);
  /// Plans a put without the members that take no values. Live ones become read-only.
  void leave_out_full();
};

/// REQUIRES: the map is there, and `keyspace` is one of it.
Plan plan_for(const MapPointer& map, const Keyspace& keyspace, BytesView key,
              const Routing& routing, Instant now);
/// The same for a key whose preference list is known.
Plan plan_for(const MapPointer& map, const Keyspace& keyspace, const PreferenceList& list,
              const Routing& routing, Instant now);

/// Returns what a request asks for, or else its keyspace; `letter` is W for a put, R for a read.
Quorum quorum_asked(const Keyspace& keyspace, uint8_t requested, char letter);
/// Then only slots count: who stands in for one may be in another data centre.
bool is_by_dc(Quorum quorum);
/// Returns true if hints can count towards the W of a put with these options.
bool counts_hints(const Keyspace& keyspace, uint8_t w, bool strict);
/// Returns which of a partition's slots a put (`letter` W) or a read (R) waits for: `requested`, or
/// what its keyspace says. Every kind of request takes its rule from here. `candidate_of` is called
/// for the slots' members. Errors: invalid (more than there are slots, none in this data centre).
Result<QuorumRule> quorum_for(const Keyspace& keyspace, std::span<const Slot> slots,
                              uint8_t requested, char letter,
                              const std::function<Candidate(MemberNumber)>& candidate_of);
Result<QuorumRule> quorum_for(const Plan& plan, uint8_t requested, char letter);

/// When an operation must have been answered, so that the answer reaches the client in its time:
/// a sixteenth of what is left goes to the way back. Bounded by limits::request_timeout_max.
Instant deadline_of(Duration time_left, Instant now);
/// Return how much of a client's time the coordinator may use for a cp read, and for a cp write.
Duration time_for_get(Duration time_left);
Duration time_for_put(Duration time_left);

}  // namespace kv
