#include "libkv/repair/machines/mover.h"

#include <algorithm>
#include <utility>

namespace kv {

namespace {

bool includes(const std::set<MemberNumber>& all, const std::set<MemberNumber>& some) {
  return std::includes(all.begin(), all.end(), some.begin(), some.end());
}

}  // namespace

void Mover::on_view(const View& view, Instant now, RepairActions* actions) {
  if (view.epoch() == view_.epoch() && view.liveness == view_.liveness) return;
  // An admin's change may be the cure for the rows that have kept the others waiting.
  if (view.map && view_.map && view.map->members != view_.map->members) pause_ = Duration::zero();
  view_ = view;
  // Answers to earlier questions are outdated.
  asked_.clear();
  rests_until_ = {};
  wake_ = now;
  on_tick(now, actions);
}

void Mover::rest(Instant now) {
  rests_until_ = now + settings_.rest;
  pause_ = Duration::zero();
}

void Mover::on_tick(Instant now, RepairActions* actions) {
  if (proposal_ != 0 && now >= proposal_until_) proposal_ = 0;
  if (!asked_.empty() && now >= asked_until_) {
    asked_.clear();
    decide(now, actions);
  }
  if (now < wake_) return;
  wake_ = now + settings_.interval;
  if (leads() && now >= rests_until_ && asked_.empty() && proposal_ == 0) ask(now, actions);
}

void Mover::on_transfers(const Transfers& transfers) {
  for (const auto& [id, member] : asked_)
    asked_until_ = std::max(asked_until_, transfers.busy_until(member));
}

void Mover::ask(Instant now, RepairActions* actions) {
  words_.clear();
  asked_until_ = now + settings_.answer_timeout;
  for (const MemberInfo& member : view_.map->members) {
    if (!view_.is_up(member.number, DaemonKind::node)) continue;
    const msg::RequestId id = ids_.next();
    asked_[id] = member.number;
    actions->sends.push_back({member.number, msg::MoveStatus{id, view_.epoch()}});
  }
}

void Mover::on_status(const msg::MoveStatusTold& told, Instant now, RepairActions* actions) {
  const auto asked = asked_.find(told.id);
  if (asked == asked_.end()) return;
  const MemberNumber member = asked->second;
  asked_.erase(asked);
  // An answer counts only for the map that the member holds.
  if (told.answer == Answer::ok && told.epoch == view_.epoch()) {
    words_[member] = {{told.filling.begin(), told.filling.end()},
                      {told.hints.begin(), told.hints.end()},
                      {told.silent.begin(), told.silent.end()},
                      {told.returning.begin(), told.returning.end()},
                      view_.has_full_disk(member)};
  }
  if (asked_.empty()) decide(now, actions);
}

void Mover::decide(Instant now, RepairActions* actions) {
  if (!leads() || proposal_ != 0) return;
  if (pause_ == Duration::zero()) lengthen_pause(now);
  if (RingStep back = turn_back(); back.next) return propose(std::move(*back.next), now, actions);
  RingStep step = due_steps();
  if (step.is_urgent) return propose(std::move(*step.next), now, actions);
  const bool is_patient = step.waiting > 0 && now < partly_at_;
  if (is_patient) {
    // Moves may wait for these copies, and no other refill is left to share their change.
    std::optional<ClusterMap> renewed = has_refills() ? std::nullopt : with_copies_taken_back();
    if (renewed) propose(std::move(*renewed), now, actions);
    return;
  }
  if (step.waiting > 0) lengthen_pause(now);
  if (step.next) return propose(std::move(*step.next), now, actions);
  if (RingStep begun = begin_more(); begun.next)
    return propose(std::move(*begun.next), now, actions);
  if (step.waiting == 0 && !step.awaits_quorums && all_told()) rest(now);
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
  take_back_copies(&step);
  return step;
}

/// True if each kv-node that is up has answered for this map. One that does not hold it yet is
/// asked again; one that is down changes the view when it returns.
bool Mover::all_told() const {
  const std::vector<MemberInfo>& members = view_.map->members;
  return std::all_of(members.begin(), members.end(), [this](const MemberInfo& member) {
    return words_.count(member.number) != 0 || !view_.is_up(member.number, DaemonKind::node);
  });
}

/// Copies with linearizable keys that had lost something, and are level again.
void Mover::take_back_copies(RingStep* step) const {
  for (const auto& [member, word] : words_)
    if (can_work(member)) step->waiting += word.silent.size();
  // If other steps are due, these follow with the next change, and must not delay it.
  if (!step->next) step->next = with_copies_taken_back();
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

void Mover::lengthen_pause(Instant now) {
  pause_ = doubled(pause_, settings_.pause_max, settings_.pause_min);
  partly_at_ = now + pause_;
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

void Mover::propose(ClusterMap map, Instant now, RepairActions* actions) {
  proposal_ = ids_.next();
  proposal_until_ = now + settings_.proposal_timeout;
  actions->proposals.push_back(
      {proposal_, settings_.proposal_timeout, std::make_shared<const ClusterMap>(std::move(map))});
}

void Mover::on_proposed(const msg::Proposed& proposed, Instant now) {
  if (proposed.id != proposal_) return;
  proposal_ = 0;
  if (proposed.answer == Answer::ok) ++changes_;
  wake_ = std::min(wake_, now + settings_.interval);
}

}  // namespace kv
