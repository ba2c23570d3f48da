#include "libkv/repair/machines/register_choice.h"

#include <algorithm>

#include "libkv/base/contains.h"
#include "libkv/base/planted.h"
#include "libkv/ring/intact_replicas.h"

namespace kv {

std::vector<MemberNumber> PartitionSlots::owners() const {
  std::vector<MemberNumber> owners;
  for (const Slot& slot : slots)
    if (is_up(slot.owner)) owners.push_back(slot.owner);
  return owners;
}

RegisterChoice::RegisterChoice(const PartitionSlots& slots, std::span<const Replica> replicas,
                               bool met_doubt)
    : slots_(slots), replicas_(replicas), met_doubt_(met_doubt) {
  const IntactReplicas intact(slots.slots, [this](MemberNumber each) { return has_data(each); });
  for (size_t i = 0; i < slots.slots.size(); ++i) {
    const MemberNumber holder = intact.holder(i), owner = slots.slots[i].owner;
    if (holder == 0 || (holder != owner && KV_PLANTED(overlook_filled_successors))) {
      ++lost_;
      are_all_lost_dead_ &= contains(slots.dead, owner);
    } else if (const auto* vote = answer_of(holder); vote && vote->answer == Answer::ok) {
      votes_.push_back(vote);
      round_ = std::min(round_, vote->round);
    }
  }
}

const msg::FetchedRecord* RegisterChoice::answer_of(MemberNumber member) const {
  const auto found = std::ranges::find(replicas_, member, &Replica::member);
  return found != replicas_.end() ? found->fetched : nullptr;
}

/// A member that is down may still have its data.
bool RegisterChoice::has_data(MemberNumber member) const {
  const msg::FetchedRecord* answer = answer_of(member);
  return !contains(slots_.dead, member) && (answer == nullptr || !answer->silent);
}

/// A moving slot takes part in a round only with both its owner and its successor.
bool RegisterChoice::can_run_rounds() const {
  const auto takes_part = [this](const Slot& slot) {
    return std::ranges::all_of(members_of(slot),
                               [this](MemberNumber each) { return has_data(each); });
  };
  return static_cast<size_t>(std::ranges::count_if(slots_.slots, takes_part)) >= majority_;
}

auto RegisterChoice::for_both() const -> Choice {
  // A replica that only waits for its verdict may return to rounds at any moment.
  const bool none_can_agree = !met_doubt_ && !can_run_rounds();
  Choice choice{agreed_on(none_can_agree), round_};
  if (slots_.loss_is_accepted && votes_.size() < majority_) {
    choice.fetched = newest_left();
    if (choice.fetched != nullptr) choice.round = choice.fetched->round;
  }
  if (choice.fetched == nullptr) return {};
  // No round can settle a newer record at a replica that does not count. Its proposer had a
  // majority's promises, so it continues every agreed value, and may be copied like one.
  for (const auto& [member, fetched] : replicas_.first(2))
    if (none_can_agree && fetched->answer == Answer::ok &&
        choice.fetched->record.ballot < fetched->record.ballot)
      choice = {fetched, std::min(choice.round, fetched->round)};
  for (const Replica& replica : replicas_.first(2))
    if (choice.fetched->record.ballot < replica.fetched->record.ballot) return {};
  return choice;
}

auto RegisterChoice::for_own() const -> Choice {
  const auto is_readable = [](const Replica& each) { return each.fetched->answer == Answer::ok; };
  if (met_doubt_ || !std::ranges::all_of(replicas_.first(2), is_readable)) return {};
  const auto& [self, own] = replicas_[0];
  const auto filled = std::ranges::find(slots_.slots, self, &Slot::successor);
  const bool fills = filled != slots_.slots.end() && filled->stage == SlotStage::write_both;
  // The successor of an intact owner only continues that one's part in the rounds.
  if (fills && std::ranges::count(slots_.slots, filled->owner, &Slot::owner) == 1 &&
      contains(votes_, answer_of(filled->owner)))
    return {answer_of(filled->owner), round_};

  const msg::FetchedRecord* newest = lost_ < majority_ ? newest_vote() : nullptr;
  if (newest == nullptr) return {};
  // The copy may complete a majority for a record that no round has agreed on. That is safe if each
  // higher ballot has the promise of another holder, and so continues the record. It has, if the
  // own slot's promises have not counted since the row changed, or if each majority has a holder.
  const bool is_out_of_rounds = fills ? contains(slots_.dead, filled->owner) : own->silent;
  const bool is_safe = is_out_of_rounds || holders_of(*newest) + majority_ > slots_.slots.size();
  return is_safe || newest->record.ballot <= own->record.ballot ? Choice{newest, round_} : Choice{};
}

size_t RegisterChoice::holders_of(const msg::FetchedRecord& fetched) const {
  return static_cast<size_t>(std::ranges::count(
      votes_, fetched.record.ballot, [](const auto* vote) { return vote->record.ballot; }));
}

/// A full disk accepts tombstones, the end of a lock, and the value that it has.
bool RegisterChoice::is_round_refused() const {
  const Record* newest = nullptr;
  for (const msg::FetchedRecord* vote : votes_)
    if (newest == nullptr || newest->ballot < vote->record.ballot) newest = &vote->record;
  if (newest == nullptr || newest->intent || newest->value_bytes() == 0) return false;
  size_t voting = 0, refusing = 0;
  // A moving slot needs both its owner and its successor, so that of a dead owner never counts.
  for (const MemberNumber owner : slots_.owners()) {
    const msg::FetchedRecord* vote = answer_of(owner);
    if (!contains(votes_, vote)) continue;
    ++voting;
    if (contains(slots_.full, owner) && !vote->record.intent &&
        vote->record.siblings != newest->siblings)
      ++refusing;
  }
  return refusing > 0 && voting < majority_ + refusing;
}

/// Returns the record that a majority holds. If so many replicas are lost that no round can
/// succeed, those that are left hold all that was agreed, so it is the newest of theirs. If a
/// majority is lost, that holds only once an admin has declared all of it dead.
const msg::FetchedRecord* RegisterChoice::agreed_on(bool none_can_agree) const {
  for (const msg::FetchedRecord* vote : votes_)
    if (holders_of(*vote) >= majority_ || KV_PLANTED(copy_unagreed)) return vote;
  const bool holds_all = lost_ < majority_ || are_all_lost_dead_;
  return none_can_agree && holds_all ? newest_vote() : nullptr;
}

/// Returns null unless every slot has voted or is lost.
const msg::FetchedRecord* RegisterChoice::newest_vote() const {
  const msg::FetchedRecord* newest = nullptr;
  for (const msg::FetchedRecord* vote : votes_)
    if (newest == nullptr || newest->record.ballot < vote->record.ballot) newest = vote;
  return votes_.size() + lost_ == slots_.slots.size() ? newest : nullptr;
}

/// Returns the newest record at any owner, whole or not; null unless all have answered.
const msg::FetchedRecord* RegisterChoice::newest_left() const {
  const auto is_down = [this](const Slot& slot) { return contains(slots_.down, slot.owner); };
  if (std::ranges::any_of(slots_.slots, is_down)) return nullptr;
  const msg::FetchedRecord* newest = nullptr;
  for (const auto& [member, fetched] : replicas_) {
    if (fetched->answer != Answer::ok) return nullptr;
    if (newest == nullptr || newest->record.ballot < fetched->record.ballot) newest = fetched;
  }
  return newest;
}

}  // namespace kv
