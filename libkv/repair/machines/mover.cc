#include "libkv/repair/machines/mover.h"

#include <algorithm>
#include <map>
#include <utility>

namespace kv {

namespace {

bool includes(const std::set<MemberNumber>& all, const std::set<MemberNumber>& some) {
  return std::includes(all.begin(), all.end(), some.begin(), some.end());
}

}  // namespace

void Mover::on_view(const View& view) {
  if (view.epoch() == view_.epoch() && view.liveness == view_.liveness) return;
  // An admin's change may be the cure for the rows that have kept the others waiting.
  if (view.map && view_.map && view.map->members != view_.map->members) pause_ = Duration::zero();
  view_ = view;
  ++views_;
  view_changed_.notify();
}

bool Mover::leads() const {
  if (!view_.map) return false;
  const auto leader = std::ranges::find_if(view_.map->members, [this](const MemberInfo& each) {
    return each.state != MemberState::dead && view_.is_up(each.number, DaemonKind::repair);
  });
  return leader != view_.map->members.end() && leader->number == self_;
}

/// While this member leads, asks all kv-nodes, proposes the next map if one is due, and pauses. A
/// change of the view makes the answers outdated, and ends the pause.
Task<> Mover::run() {
  while (true) {
    while (!leads()) co_await calls_.wait(view_changed_);
    const uint64_t view = views_;
    const Instant began = calls_.now();
    words_ = co_await ask_all();
    if (views_ != view) continue;
    Decision decision = decide();
    if (decision.next) {
      const Answer answer =
          co_await calls_.propose(std::move(*decision.next), settings_.proposal_timeout);
      changes_ += answer == Answer::ok ? 1 : 0;
    }
    if (decision.is_at_rest) pause_ = Duration::zero();
    if (views_ != view) continue;
    co_await calls_.wait(view_changed_,
                         began + (decision.is_at_rest ? settings_.rest : settings_.interval));
  }
}

Task<MoveWords> Mover::ask_all() {
  std::map<MemberNumber, Task<msg::MoveStatusTold>> calls;
  for (const MemberInfo& member : view_.map->members)
    if (view_.is_up(member.number, DaemonKind::node))
      calls.emplace(member.number, calls_.ask(member.number, msg::MoveStatus{0, view_.epoch()},
                                              {settings_.answer_timeout, &view_changed_}));
  MoveWords words;
  for (auto& [member, call] : calls) {
    const msg::MoveStatusTold told = co_await call;
    // An answer counts only for the map that the member holds.
    if (told.answer != Answer::ok || told.epoch != view_.epoch()) continue;
    words[member] = {{std::from_range, told.filling},
                     {std::from_range, told.hints},
                     {std::from_range, told.silent},
                     {std::from_range, told.returning},
                     view_.has_full_disk(member)};
  }
  co_return words;
}

Mover::Decision Mover::decide() {
  if (pause_ == Duration::zero()) lengthen_pause();
  if (RingStep back = turn_back(); back.next) return {std::move(back.next)};
  RingStep step = due_steps();
  if (step.is_urgent) return {std::move(step.next)};
  // Moves may wait for the copies that are taken back, once no refill is left to share their
  // change.
  if (step.waiting > 0 && calls_.now() < partly_at_)
    return {has_refills() ? std::nullopt : with_copies_taken_back()};
  if (step.waiting > 0) lengthen_pause();
  if (step.next) return {std::move(step.next)};
  if (RingStep begun = begin_more(); begun.next) return {std::move(begun.next)};
  return {.is_at_rest = step.waiting == 0 && !step.awaits_quorums && have_all_answered()};
}

/// `waiting` leaves out the members that cannot work. The view changes when they can again.
RingStep Mover::due_steps() const {
  RingStep step = take_steps(*view_.map, words_);
  const auto is_stalled = [this](const auto& entry) { return !can_work(entry.first); };
  if (step.waiting > 0 && std::any_of(words_.begin(), words_.end(), is_stalled)) {
    MoveWords as_if_done = words_;
    for (auto& entry : as_if_done)
      if (is_stalled(entry)) entry.second = {{}, {}, {}, {}, entry.second.is_full};
    step.waiting = take_steps(*view_.map, as_if_done).waiting;
  }
  // Copies with cp keys that had lost data are taken back once they are in sync. If other steps are
  // due, that follows with the next change, and must not delay it.
  for (const auto& [member, word] : words_)
    if (can_work(member)) step.waiting += word.silent.size();
  if (!step.next) step.next = with_copies_taken_back();
  return step;
}

/// True if each kv-node that is up has answered for this map. One that does not hold it yet is
/// asked again; one that is down changes the view when it returns.
bool Mover::have_all_answered() const {
  const std::vector<MemberInfo>& members = view_.map->members;
  return std::all_of(members.begin(), members.end(), [this](const MemberInfo& member) {
    return words_.count(member.number) != 0 || !view_.is_up(member.number, DaemonKind::node);
  });
}

/// Returns nothing if no copy waits for a change of its row.
std::optional<ClusterMap> Mover::with_copies_taken_back() const {
  std::set<PartitionKey> rows;
  for (const auto& [member, word] : words_)
    rows.insert(word.returning.begin(), word.returning.end());
  if (rows.empty()) return std::nullopt;
  return with_rows_renewed(*view_.map, rows);
}

bool Mover::has_refills() const {
  return std::ranges::any_of(words_, [this](const auto& entry) {
    return can_work(entry.first) && !entry.second.silent.empty();
  });
}

void Mover::lengthen_pause() {
  pause_ = doubled(pause_, settings_.pause_max, settings_.pause_min);
  partly_at_ = calls_.now() + pause_;
}

std::set<MemberNumber> Mover::ready() const {
  std::set<MemberNumber> ready;
  for (const auto& [member, word] : words_) ready.insert(member);
  return ready;
}

// The table of a large cluster takes seconds: it is not computed again where nothing can have
// changed.

/// Ends moves that another change of members has made vain.
RingStep Mover::turn_back() {
  std::set<MemberNumber> ready = this->ready();
  const bool is_known = served_ == view_.map->members && includes(served_ready_, ready);
  if (is_known) return {};
  RingStep step = turn_back_moves(*view_.map, ready);
  if (step.next) return step;
  served_ = view_.map->members;
  served_ready_ = std::move(ready);
  return {};
}

RingStep Mover::begin_more() {
  std::set<MemberNumber> ready = this->ready();
  FullMembers full = full_members(words_);
  const bool is_known =
      begun_epoch_ == view_.epoch() && includes(begun_ready_, ready) && begun_full_ == full;
  if (is_known) return {};
  begun_epoch_ = view_.epoch();
  begun_ready_ = std::move(ready);
  begun_full_ = std::move(full);
  return begin_moves(*view_.map, begun_ready_, begun_full_);
}

}  // namespace kv
