// The groups of one kind that a coordinator runs (coordinator/plan/request_group.h): which one a
// request joins, which one an answer is for, and when their requests are late.
//
// A group takes kGroupRequestsMax operation numbers in a row. So a request that is handed over
// keeps its number, and the answers that are on their way find its machine.
//
// Not thread-safe.
#pragma once

#include <algorithm>
#include <array>
#include <optional>
#include <unordered_map>
#include <vector>

#include "libkv/base/thresholds.h"
#include "libkv/coordinator/plan/request_group.h"
#include "libkv/coordinator/wake_queue.h"
#include "libkv/transport/retry_budget.h"
#include "libkv/transport/transport.h"

namespace kv {

/// The client that sent a group's requests, and the moment at which they began.
struct GroupOrigin {
  PeerId client = PeerId::none;
  Instant begun{};
  Epoch epoch = 0;
};

template <typename Group>
class GroupDesk {
 public:
  using Request = typename Group::Request;

  /// All three must outlive it. `next_operation` is shared with the operations that have machines.
  GroupDesk(const typename Group::Settings& settings, const Routing& routing,
            uint64_t& next_operation)
      : settings_(settings), routing_(routing), next_operation_(next_operation) {}

  /// Begins the request in a group, and returns its number. Returns 0, and leaves the request as it
  /// is, if it needs a machine. REQUIRES: `keyspace` is one of `map`.
  uint64_t begin(PeerId client, Request& request, const MapPointer& map, const Keyspace& keyspace,
                 const Moment& at, CoordinatorActions* actions);
  /// Hands an answer to the group of its request. Nothing: no group has the request, or the answer
  /// is not plain.
  template <typename Answered>
  std::optional<GroupOrigin> take(Answered& answered, const Moment& at,
                                  CoordinatorActions* actions);
  bool has(uint64_t number) { return holder_of(number) != nullptr; }
  /// REQUIRES: has(number).
  std::pair<HandedOver<typename Group::Machine>, GroupOrigin> hand_over(uint64_t number);

  /// The numbers of the requests that are late. Each of them is to be postponed or handed over.
  std::vector<uint64_t> take_late(Instant now);
  /// Returns true if a late get goes on waiting in its group (GetGroup::postpone).
  bool postpone(uint64_t number, const Moment& at, RetryBudget& hedges) {
    Held& held = *holder_of(number);
    Entry& entry = held.group.entries()[number % kGroupRequestsMax];
    if (!held.group.postpone(entry, at, hedges)) return false;
    wake_by(number / kGroupRequestsMax, held, entry.due);
    return true;
  }
  std::vector<uint64_t> all() const;  ///< In order.
  Instant next_wake() const { return wakes_.next(); }
  void end_of_turn() {
    wakes_.drop_ended([this](uint64_t key) { return !groups_.contains(key); });
  }

  size_t requests() const { return requests_; }
  size_t unanswered() const { return unanswered_; }
  size_t bytes() const { return bytes_; }

 private:
  using Entry = typename Group::Entry;
  struct Held {
    Held(const typename Group::Settings& settings, GroupTerms terms, std::vector<Entry> room)
        : group(settings, std::move(terms), std::move(room)) {}
    Group group;
    GroupOrigin origin;
    size_t open = 0;
    WakeQueue::Wake wake;
  };
  static constexpr size_t kSpareRoomsMax = 32;
  static constexpr uint64_t kOperationsMax = uint64_t{1} << (63 - kRequestIdBits);

  Held* find(uint64_t key);
  Held* holder_of(uint64_t number);
  Held* group_for(PeerId client, const Request& request, const MapPointer& map,
                  const Keyspace& keyspace, const Moment& at);
  void wake_by(uint64_t key, Held& held, Instant due) {
    if (due < held.wake.wanted) wakes_.set(key, &held.wake, due);
  }
  void close(uint64_t key, Held& held, const Entry& entry);
  void remove(uint64_t key, Held& held);

  const typename Group::Settings& settings_;
  const Routing& routing_;
  uint64_t& next_operation_;
  /// By operation number / kGroupRequestsMax. Never iterated where order shows.
  std::unordered_map<uint64_t, Held> groups_;
  /// The keys of the newest groups, by a hash of their owners.
  std::array<uint64_t, 256> newest_{};
  std::vector<std::vector<Entry>> spare_rooms_;
  WakeQueue wakes_;
  size_t requests_ = 0, unanswered_ = 0, bytes_ = 0;
};

template <typename Group>
auto GroupDesk<Group>::find(uint64_t key) -> Held* {
  const auto found = groups_.find(key);
  return found == groups_.end() ? nullptr : &found->second;
}

template <typename Group>
auto GroupDesk<Group>::holder_of(uint64_t number) -> Held* {
  Held* const held = find(number / kGroupRequestsMax);
  if (held == nullptr) return nullptr;
  const size_t index = number % kGroupRequestsMax;
  const auto& entries = held->group.entries();
  return index < entries.size() && entries[index].is_open ? held : nullptr;
}

template <typename Group>
auto GroupDesk<Group>::group_for(PeerId client, const Request& request, const MapPointer& map,
                                 const Keyspace& keyspace, const Moment& at) -> Held* {
  const PreferenceList list = preference_list(*map, keyspace, request.key.view());
  size_t hash = keyspace.id;
  for (const Slot& slot : list.slots) hash = hash * 31 + slot.owner;
  uint64_t& key = newest_[hash % newest_.size()];
  if (Held* const held = find(key)) {
    const GroupTerms& terms = held->group.terms();
    if (held->origin.client == client && terms.begun.now == at.now &&
        terms.plan.keyspace == &keyspace && terms.quorum == Group::quorum_of(request) &&
        terms.strict == request.strict && terms.has_members_of(list) &&
        held->group.entries().size() < std::min(kGroupRequestsMax, thresholds.group_requests))
      return held;
  }
  // Groups use numbers up within years. The first ones have long ended by then.
  if (next_operation_ >= kOperationsMax) next_operation_ = 1;
  key = (next_operation_ + kGroupRequestsMax - 1) / kGroupRequestsMax;
  GroupTerms terms{plan_for(map, keyspace, list, routing_, at.now), Group::quorum_of(request),
                   request.strict, at, key * kGroupRequestsMax << kRequestIdBits};
  std::vector<Entry> room;
  if (!spare_rooms_.empty()) {
    room = std::move(spare_rooms_.back());
    spare_rooms_.pop_back();
  }
  Held& held = groups_.try_emplace(key, settings_, std::move(terms), std::move(room)).first->second;
  if (!held.group.has_course()) {
    remove(key, held);
    return nullptr;
  }
  next_operation_ = (key + 1) * kGroupRequestsMax;
  held.origin = {client, at.now, map->epoch};
  return &held;
}

template <typename Group>
uint64_t GroupDesk<Group>::begin(PeerId client, Request& request, const MapPointer& map,
                                 const Keyspace& keyspace, const Moment& at,
                                 CoordinatorActions* actions) {
  if (!Group::is_plain(request)) return 0;
  Held* const held = group_for(client, request, map, keyspace, at);
  if (held == nullptr) return 0;
  auto& entries = held->group.entries();
  const uint64_t number = held->group.terms().base_of(entries.size()) >> kRequestIdBits;
  held->group.add(std::move(request), actions);
  ++held->open;
  ++requests_;
  ++unanswered_;
  bytes_ += entries.back().bytes;
  wake_by(number / kGroupRequestsMax, *held, entries.back().due);
  return number;
}

template <typename Group>
template <typename Answered>
std::optional<GroupOrigin> GroupDesk<Group>::take(Answered& answered, const Moment& at,
                                                  CoordinatorActions* actions) {
  if constexpr (requires(Group & group) { group.on_answer(answered, at, actions); }) {
    const uint64_t number = answered.id >> kRequestIdBits;
    Held* const held = holder_of(number);
    if (held == nullptr) return std::nullopt;
    const Entry& entry = held->group.entries()[number % kGroupRequestsMax];
    const size_t bytes_before = entry.bytes;
    if (!held->group.on_answer(answered, at, actions)) return std::nullopt;
    bytes_ += entry.bytes - bytes_before;
    if (actions->reply) --unanswered_;
    const GroupOrigin origin = held->origin;
    const uint64_t key = number / kGroupRequestsMax;
    actions->finished ? close(key, *held, entry) : wake_by(key, *held, entry.due);
    return origin;
  } else {
    return std::nullopt;
  }
}

template <typename Group>
auto GroupDesk<Group>::hand_over(uint64_t number)
    -> std::pair<HandedOver<typename Group::Machine>, GroupOrigin> {
  Held* const held = holder_of(number);
  KV_ASSERT(held != nullptr);
  const size_t index = number % kGroupRequestsMax;
  std::pair handed(held->group.hand_over(index), held->origin);
  if (!handed.first.answered) --unanswered_;
  close(number / kGroupRequestsMax, *held, held->group.entries()[index]);
  return handed;
}

template <typename Group>
void GroupDesk<Group>::close(uint64_t key, Held& held, const Entry& entry) {
  --requests_;
  bytes_ -= entry.bytes;
  if (--held.open == 0) remove(key, held);
}

template <typename Group>
void GroupDesk<Group>::remove(uint64_t key, Held& held) {
  held.group.entries().clear();
  if (spare_rooms_.size() < kSpareRoomsMax) spare_rooms_.push_back(std::move(held.group.entries()));
  groups_.erase(key);
}

template <typename Group>
std::vector<uint64_t> GroupDesk<Group>::take_late(Instant now) {
  std::vector<uint64_t> late;
  const auto wake_of = [this](uint64_t key) {
    Held* const held = find(key);
    return held == nullptr ? nullptr : &held->wake;
  };
  while (const uint64_t key = wakes_.take_due(now, wake_of)) {
    Held& held = *find(key);
    const auto& entries = held.group.entries();
    for (size_t i = 0; i < entries.size(); ++i) {
      if (!entries[i].is_open) continue;
      if (entries[i].due <= now) {
        late.push_back(key * kGroupRequestsMax + i);
      } else {
        wake_by(key, held, entries[i].due);
      }
    }
  }
  return late;
}

template <typename Group>
std::vector<uint64_t> GroupDesk<Group>::all() const {
  std::vector<uint64_t> numbers;
  for (const auto& [key, held] : groups_) {
    const auto& entries = held.group.entries();
    for (size_t i = 0; i < entries.size(); ++i)
      if (entries[i].is_open) numbers.push_back(key * kGroupRequestsMax + i);
  }
  std::sort(numbers.begin(), numbers.end());
  return numbers;
}

}  // namespace kv
