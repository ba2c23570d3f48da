// The terms that the requests of a group share (put_group.h, get_group.h).
//
// A group serves the requests of one frame that have the same keyspace, quorum and preference list.
// They share one plan and one timer, and each keeps only a few words of its own. A group knows the
// plain course alone: every member that is asked says yes, in time. At any other event it *hands
// the request over* to its machine:
//
//   group     request ─▶ answer ─▶ answer ─▶ refusal, or late
//                                              │ hand_over()
//   machine   start() ─▶ answer ─▶ answer ─────┴─▶ refusal ─▶ …
//             └ replayed; actions are dropped ┘
//
// A machine is deterministic. So the replay leaves it as if it had run from the start, provided
// that the group has sent exactly what the machine would have sent. group_desk_test.cc compares
// them.
//
// Pure.
#pragma once

#include <algorithm>
#include <memory>
#include <optional>

#include "libkv/coordinator/plan/coordinator_actions.h"
#include "libkv/coordinator/plan/coordinator_plan.h"

namespace kv {

/// Requests of a group. They have consecutive operation numbers.
constexpr size_t kGroupRequestsMax = 64;
/// A request with less time may end in its first step.
constexpr Duration kGroupTimeMin = 10ms;

struct GroupTerms {
  Plan plan;           ///< Of the first request.
  uint8_t quorum = 0;  ///< R or W, as the requests name it.
  bool strict = false;
  Moment begun;
  msg::RequestId base = 0;  ///< Of the first request's ids. The low 16 bits are 0.

  msg::RequestId base_of(size_t index) const { return base + (index << kRequestIdBits); }
  size_t index_of(msg::RequestId id) const { return (id - base) >> kRequestIdBits; }
  /// True if a key with this preference list has the same members in the same places.
  bool has_members_of(const PreferenceList& list) const {
    const PreferenceList& own = plan.list;
    return std::equal(own.slots.begin(), own.slots.end(), list.slots.begin(), list.slots.end()) &&
           std::equal(own.fallbacks.begin(), own.fallbacks.end(), list.fallbacks.begin(),
                      list.fallbacks.end());
  }
  /// The plan that the key would have had by itself.
  Plan plan_of(BytesView key) const {
    Plan own = plan;
    own.list = preference_list(*plan.map, *plan.keyspace, key);
    return own;
  }
};

/// A request that has left its group.
template <typename Machine>
struct HandedOver {
  std::unique_ptr<Machine> machine;
  Instant wake_at{};
  size_t bytes = 0;       ///< Of the key and the values that it holds.
  bool answered = false;  ///< The client has its reply.
  /// In place of a machine: a get of a linearizable key, which is to begin anew.
  std::optional<msg::ClientGet> again = {};
};

}  // namespace kv
