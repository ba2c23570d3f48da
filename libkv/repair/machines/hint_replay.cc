#include "libkv/repair/machines/hint_replay.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "libkv/base/planted.h"
#include "libkv/base/task_group.h"
#include "libkv/ring/preference_list.h"
#include "libkv/ring/slot_members.h"

namespace kv {

void HintReplay::on_view(const View& view) {
  has_news_ |= view.epoch() != view_.epoch();
  for (const auto& [member, state] : view.liveness)
    has_news_ |= state.is_up(DaemonKind::node) &&
                 (!view_.is_up(member, DaemonKind::node) ||
                  view_.has_full_disk(member) != view.has_full_disk(member));
  view_ = view;
  if (has_news_) news_.notify();
}

/// Makes a pass after each interval, and at once when there is news.
Task<> HintReplay::run() {
  co_await calls_.until(news_, [this] { return view_.map != nullptr; });
  while (true) {
    if (std::exchange(has_news_, false)) undeliverable_version_.reset();
    silent_.clear();
    co_await replay_all();
    if (!has_news_) co_await calls_.wait(news_, calls_.now() + settings_.interval);
  }
}

/// Lists one page of hints after the other, replays it, and rests if the kv-node serves clients. It
/// stops at the first page if nothing has changed since a pass that could send no hint.
Task<> HintReplay::replay_all() {
  msg::HintList list;
  list.records_max = settings_.records_per_page;
  std::optional<uint64_t> version;
  bool has_sent = false;
  while (true) {
    const Instant began = calls_.now();
    list.epoch = view_.epoch();
    msg::HintsListed page = co_await calls_.ask(self_, list);
    if (page.answer == Calls::kNoAnswer) continue;
    if (page.answer != Answer::ok) co_return;
    if (page.hints.empty()) break;
    if (!version && undeliverable_version_ == page.version) co_return;
    version = version.value_or(page.version);
    undeliverable_version_.reset();
    list.after_keyspace = page.hints.back().keyspace;
    list.after = page.hints.back().key.view();
    has_sent |= co_await replay_page(std::move(page.hints));
    if (!page.more) break;
    co_await calls_.sleep(rest_after(calls_.now() - began, page.clients));
  }
  if (!has_sent) undeliverable_version_ = version;
}

/// Delivers the hints to all their members at once, and then strikes the owners that need them no
/// longer. Returns false if no member could be sent anything.
Task<bool> HintReplay::replay_page(std::vector<msg::Hint> hints) {
  msg::HintStrikes strikes;
  strikes.epoch = view_.epoch();
  std::vector<Delivery> page;
  for (msg::Hint& hint : hints)
    if (view_.map->keyspace(hint.keyspace) != nullptr) page.push_back(plan(std::move(hint)));
  std::map<MemberNumber, std::vector<Delivery*>> by_member;
  for (Delivery& each : page) {
    const bool has_value = each.hint.record.value_bytes() > 0;
    for (const MemberNumber to : each.needs | std::views::values | std::views::join) {
      if (!view_.is_up(to, DaemonKind::node) || (has_value && view_.has_full_disk(to))) continue;
      std::vector<Delivery*>& queue = by_member[to];
      if (queue.empty() || queue.back() != &each) queue.push_back(&each);
    }
  }

  std::vector<Task<>> senders;
  senders.reserve(by_member.size());
  for (auto& [to, deliveries] : by_member)
    senders.push_back(deliver_all(to, std::move(deliveries)));
  for (Task<>& sender : senders) co_await sender;

  for (const auto& [hint, needs] : page)
    for (const auto& [owner, members] : needs)
      if (members.empty())
        strikes.strikes.push_back({hint.keyspace, hint.key, owner, digest_of(hint.record)});
  counters_.struck += strikes.strikes.size();
  // If this is lost, the next pass finds the same hints.
  if (!strikes.strikes.empty()) calls_.send(self_, std::move(strikes));
  co_return !senders.empty();
}

HintReplay::Delivery HintReplay::plan(msg::Hint hint) const {
  const Keyspace& keyspace = *view_.map->keyspace(hint.keyspace);
  const PreferenceList list = preference_list(*view_.map, keyspace, hint.key.view());
  std::set<MemberNumber> all;
  std::map<MemberNumber, std::set<MemberNumber>> of_slot;  // With whom a member shares its slot.
  for (const Slot& slot : list.slots) {
    std::set<MemberNumber> members;
    for (const MemberNumber member : members_of(slot))
      if (!view_.map->is_dead(member)) members.insert(member);
    all.insert(members.begin(), members.end());
    // The others may have been compared with this replica already.
    if (slot.is_dropping()) continue;
    for (const MemberNumber member : members)
      of_slot[member].merge(KV_PLANTED(hint_for_one_of_two) ? std::set{member} : std::set(members));
  }
  Delivery delivery{std::move(hint), {}};
  if (all.empty()) return delivery;  // All owners are dead, so the hint may be the last copy.
  for (const MemberNumber named : delivery.hint.owners) {
    const auto slot = of_slot.find(named);
    delivery.needs[named] = slot != of_slot.end()             ? slot->second
                            : KV_PLANTED(hint_for_one_of_all) ? std::set{*all.begin()}
                                                              : all;
  }
  return delivery;
}

/// Keeps as many hints in flight as the member's window allows, until all are answered, or until
/// the member is down or silent.
Task<> HintReplay::deliver_all(MemberNumber to, std::vector<Delivery*> deliveries) {
  Signal answered;
  TaskGroup in_flight;
  for (Delivery* delivery : deliveries) {
    while (in_flight.size() >= paces_[to].window()) co_await calls_.wait(answered);
    if (!view_.is_up(to, DaemonKind::node) || silent_.contains(to)) break;
    in_flight.add(deliver(to, *delivery, answered));
  }
  while (in_flight.size() > 0) co_await calls_.wait(answered);
}

/// Merges the hint's record into the member's replica, and notes whether the member still needs it.
Task<> HintReplay::deliver(MemberNumber to, Delivery& delivery, Signal& answered) {
  msg::Merge merge;
  merge.epoch = view_.epoch();
  merge.time_left = CallOptions().timeout;
  merge.keyspace = delivery.hint.keyspace;
  merge.key = delivery.hint.key;
  merge.record = delivery.hint.record;
  merge.round = delivery.hint.round + (KV_PLANTED(raise_rounds_of_hints) ? 1 : 0);
  const Instant sent = calls_.now();
  const Answer answer = (co_await calls_.ask(to, merge, {.restarted = &answered_at_[to]})).answer;
  answered.notify();
  if (answer == Calls::kNoAnswer) {
    paces_[to].on_failure();
    ++counters_.timed_out;
    silent_.insert(to);
    co_return;
  }
  answered_at_[to] = calls_.now();
  if (answer == Answer::ok) {
    paces_[to].on_answer(calls_.now() - sent);
    ++counters_.delivered;
  }
  // No purge ends before its hints are delivered, so a hint of a stale round has come back with a
  // disk that was set back. With *not found*, the keyspace was dropped.
  if (answer == Answer::ok || answer == Answer::stale_round || answer == Answer::not_found) {
    for (auto& [owner, members] : delivery.needs) members.erase(to);
    co_return;
  }
  paces_[to].on_failure();
  ++counters_.refused;
  // An owner whose start is not confirmed serves sloppy gets, so it needs the value. Its directory
  // may be the wrong one, so the hint stays.
  merge.tentative = true;
  if (answer == Answer::refilling) calls_.send(to, std::move(merge));
}

}  // namespace kv
