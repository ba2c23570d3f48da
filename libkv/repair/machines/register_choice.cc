#include "libkv/repair/machines/register_choice.h"

#include <algorithm>

#include "libkv/base/contains.h"
#include "libkv/base/planted.h"

namespace kv {

RegisterChoice::RegisterChoice(const PartitionSlots& slots, std::span<const Replica> replicas,
                               bool met_doubt)
    : slots_(slots), replicas_(replicas), met_doubt_(met_doubt), lost_(slots.lost) {
  // A replica that has lost something, or is being filled, has no vote.
  for (const auto& [member, fetched] : replicas) {
    const auto owned = static_cast<size_t>(std::ranges::count(slots.owners, member));
    if (fetched->silent) lost_ += owned;
    if (owned == 0 || fetched->silent || fetched->answer != Answer::ok) continue;
    votes_.insert(votes_.end(), owned, fetched);
    round_ = std::min(round_, fetched->round);
  }
}

auto RegisterChoice::for_both() const -> Choice {
  // A replica that only waits for its verdict may return to rounds at any moment.
  const bool none_can_agree =
      !met_doubt_ && slots_.slots < slots_.majority + lost_ + slots_with_silent_successor();
  Choice choice{agreed_on(none_can_agree), round_};
  if (slots_.loss_is_accepted && votes_.size() < slots_.majority) {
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

/// The own replica may thereby complete a majority for a record that no round has agreed on. That
/// is safe: it has promised nothing since the row changed, so a higher ballot has the promise of
/// another member of that majority, and continues the record.
auto RegisterChoice::for_refill() const -> Choice {
  const msg::FetchedRecord& own = *replicas_[0].fetched;
  if (lost_ >= slots_.majority || met_doubt_ || !own.silent || own.answer != Answer::ok ||
      replicas_[1].fetched->answer != Answer::ok)
    return {};
  return {newest_vote(), round_};
}

/// A full disk accepts tombstones, the end of a lock, and the value that it has.
bool RegisterChoice::is_round_refused() const {
  const Record* newest = nullptr;
  for (const msg::FetchedRecord* vote : votes_)
    if (newest == nullptr || newest->ballot < vote->record.ballot) newest = &vote->record;
  if (newest == nullptr || newest->intent || newest->value_bytes() == 0) return false;
  size_t refusing = 0;
  for (const auto& [member, fetched] : replicas_) {
    const bool refuses = contains(slots_.full, member) && contains(votes_, fetched) &&
                         !fetched->record.intent && fetched->record.siblings != newest->siblings;
    if (refuses) refusing += static_cast<size_t>(std::ranges::count(slots_.owners, member));
  }
  // A moving slot needs both its owner and its successor, so that of a dead owner never counts.
  return refusing > 0 && votes_.size() < slots_.majority + refusing;
}

/// Returns the record that a majority holds. If so many replicas are lost that no round can
/// succeed, those that are left hold all that was agreed, so it is the newest of theirs. If a
/// majority is lost, that holds only once an admin has declared all of it dead.
const msg::FetchedRecord* RegisterChoice::agreed_on(bool none_can_agree) const {
  for (const msg::FetchedRecord* vote : votes_) {
    const auto equal = std::ranges::count_if(
        votes_, [vote](const auto* other) { return other->record.ballot == vote->record.ballot; });
    if (static_cast<size_t>(equal) >= slots_.majority || KV_PLANTED(copy_unagreed)) return vote;
  }
  const bool holds_all = lost_ < slots_.majority || lost_ == slots_.lost;
  return none_can_agree && holds_all ? newest_vote() : nullptr;
}

/// Returns null unless every slot has voted or is lost.
const msg::FetchedRecord* RegisterChoice::newest_vote() const {
  const msg::FetchedRecord* newest = nullptr;
  for (const msg::FetchedRecord* vote : votes_)
    if (newest == nullptr || newest->record.ballot < vote->record.ballot) newest = vote;
  return votes_.size() + lost_ == slots_.slots ? newest : nullptr;
}

/// Returns the newest record at any owner, whole or not; null unless all have answered.
const msg::FetchedRecord* RegisterChoice::newest_left() const {
  if (slots_.owners.size() + slots_.lost < slots_.slots) return nullptr;
  const msg::FetchedRecord* newest = nullptr;
  for (const auto& [member, fetched] : replicas_) {
    if (fetched->answer != Answer::ok) return nullptr;
    if (newest == nullptr || newest->record.ballot < fetched->record.ballot) newest = fetched;
  }
  return newest;
}

/// Counts the slots that have a whole replica, and yet take part in no round.
size_t RegisterChoice::slots_with_silent_successor() const {
  const auto has_answered = [this](MemberNumber member, bool silent) {
    return std::ranges::any_of(replicas_, [&](const Replica& replica) {
      return replica.member == member && replica.fetched->silent == silent;
    });
  };
  return static_cast<size_t>(std::ranges::count_if(slots_.moving, [&](const Slot& slot) {
    return has_answered(slot.owner, false) && has_answered(slot.successor, true);
  }));
}

}  // namespace kv
