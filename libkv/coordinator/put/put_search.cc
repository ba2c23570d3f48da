#include "libkv/coordinator/put/put_search.h"

#include <algorithm>

#include "libkv/base/limits.h"
#include "libkv/base/planted.h"
#include "libkv/coordinator/plan/quorum.h"

namespace kv {

namespace {
constexpr unsigned kPatienceDoublingsMax = 6;
}

void PutSearch::start(const Step& step) {
  for (const Slot& slot : terms_.plan->list.slots) {
    for (MemberNumber member : members_of(slot)) places_.emplace_back().member = member;
  }
  if (!terms_.strict) {
    for (MemberNumber member : terms_.plan->list.fallbacks) places_.emplace_back().member = member;
  }
  ask_silent(step);
  for (Place& place : places_) {
    if (place.word == Word::none)
      Patience::look_soon(terms_.plan->candidate(place.member), step.at, &place);
  }
}

void PutSearch::ask_silent(const Step& step) {
  Duration patience{};
  for (Place& place : places_) {
    if (place.word != Word::none) continue;
    const Candidate& candidate = terms_.plan->candidate(place.member);
    msg::FindPut find;
    find.id = place.ask(step);
    place.is_dead = false;
    find.epoch = terms_.plan->epoch();
    find.time_left = step.until(terms_.deadline);
    find.keyspace = terms_.plan->keyspace->id;
    find.key = terms_.request->key;
    find.put = terms_.request->put;
    find.attempt = terms_.attempt;
    find.earlier_left = step.until(terms_.earlier_over);
    if (terms_.is_extended) find.extended_left = step.until(terms_.deadline);
    if (candidate.clock.is_known()) find.begun = candidate.clock.moment(terms_.begun, step.now());
    patience = std::max(patience, candidate.patience);
    step.send(place.member, std::move(find));
  }
  if (count(Word::none) == 0) return due_.reset();
  due_ = step.now() + patience * (1 << std::min(rounds_, kPatienceDoublingsMax));
  // A doubt ends the search, but not before healthy members have had time to answer.
  if (step.now() < earliest_doubt())
    due_ = std::min(*due_, std::max(step.now() + patience, earliest_doubt()));
  ++rounds_;
}

bool PutSearch::on_found(const msg::PutFound& found, const Step& step) {
  for (Place& place : places_) {
    if (!place.has(found.id)) continue;
    if (place.word != Word::none) return true;
    step.note_answered(place.member, place.sent, false);
    place.word = take(found);
    if ((place.word == Word::no || place.word == Word::yes) && !found.may_have_forgotten)
      ++witnesses_;
    if (found.extended_left > Duration::zero()) {
      const Duration left = std::min(found.extended_left, limits::request_timeout_max);
      extended_until_ = std::max(extended_until_, step.now() + left);
    }
    if (place.word != Word::none) place.end_wait();
    if (count(Word::none) == 0) due_.reset();
    return true;
  }
  return false;
}

bool PutSearch::on_not_sent(msg::RequestId id) {
  for (Place& place : places_) {
    if (!place.has(id)) continue;
    place.is_dead = true;
    return true;
  }
  return false;
}

Instant PutSearch::on_transfers(const Transfers& transfers) {
  Instant end{};
  for (Place& place : places_) {
    place.busy_until = transfers.busy_until(place.member);
    if (place.word == Word::none) end = std::max(end, place.busy_until);
  }
  return end;
}

bool PutSearch::has_said_no(MemberNumber member) const {
  return std::ranges::any_of(places_, [member](const Place& place) {
    return place.member == member && place.word == Word::no;
  });
}

PutSearch::Word PutSearch::take(const msg::PutFound& found) {
  if (found.answer != Answer::ok) {
    if (found.epoch > terms_.plan->epoch()) newer_epoch_ = found.epoch;
    // These may change soon: the member is asked again.
    const bool may_pass = found.answer == Answer::busy || found.answer == Answer::late ||
                          found.answer == Answer::no_map;
    return may_pass ? Word::none : Word::cannot_tell;
  }
  if (found.known == msg::PutKnown::no) return Word::no;
  if (found.known != msg::PutKnown::yes) return Word::cannot_tell;
  const bool is_sound = is_of_kind(found.record, terms_.plan->keyspace->record_kind());
  if (found.record.is_empty() || !is_sound) return Word::cannot_tell;
  round_ = record_.is_empty() ? found.round : std::min(round_, found.round);
  record_ = merge(record_, found.record);
  return Word::yes;
}

size_t PutSearch::count(Word word) const {
  return static_cast<size_t>(std::count_if(
      places_.begin(), places_.end(), [word](const Place& place) { return place.word == word; }));
}

/// Returns true if a member that lives has not answered yet.
bool PutSearch::is_awaiting() const {
  return std::any_of(places_.begin(), places_.end(),
                     [](const Place& place) { return place.word == Word::none && !place.is_dead; });
}

/// Returns true if the put still waits for a silent member, which may only be paused.
bool PutSearch::has_patience() const {
  const auto is_awaited = [](const Place& place) {
    return place.word == Word::none && !place.is_dead && !place.given_up;
  };
  return std::ranges::any_of(places_, is_awaited) && !KV_PLANTED(mint_again_without_patience);
}

void PutSearch::on_tick(const Step& step) {
  const bool is_due = due_ && *due_ <= step.now();
  const bool had_patience = has_patience();
  for (Place& place : places_) {
    if (place.word != Word::none || place.given_up) continue;
    if (!is_due && !place.needs_look(step)) continue;
    place.given_up = terms_.patience.is_over(terms_.plan->candidate(place.member),
                                             terms_.request->value.size(), step.at, &place);
  }
  if (due_ && had_patience && !has_patience())
    due_ = std::min(*due_, std::max(step.now(), earliest_doubt()));
  if (!due_ || *due_ > step.now()) return;
  for (const Place& place : places_) {
    if (place.word == Word::none) step.note_timed_out(place.member);
  }
  if (step.now() < earliest_doubt() || has_patience()) return ask_silent(step);
  due_.reset();
  ++rounds_;
}

PutSearch::Verdict PutSearch::verdict(Instant now) const {
  if (!record_.is_empty()) return Verdict::found;
  if (count(Word::no) == places_.size()) return Verdict::nowhere;
  // Every member that has answered refuses the earlier attempts from now on, and a dead one will
  // refuse them after its restart. One that is only out of reach is still awaited.
  if (!is_awaiting()) return Verdict::in_doubt;
  const bool is_over = rounds_ > 1 && now >= earliest_doubt() && !has_patience();
  return is_over ? Verdict::in_doubt : Verdict::open;
}

std::vector<MemberNumber> PutSearch::silent() const {
  std::vector<MemberNumber> members;
  for (const Place& place : places_)
    if (place.word == Word::none) members.push_back(place.member);
  return members;
}

size_t PutSearch::dead_slots() const {
  const auto is_dead = [this](const Slot& slot) {
    return std::ranges::find(places_, reader_of(slot), &Place::member)->is_dead;
  };
  return static_cast<size_t>(std::ranges::count_if(terms_.plan->list.slots, is_dead));
}

std::optional<Instant> PutSearch::wake_at() const {
  std::optional<Instant> wake = due_;
  for (const Place& place : places_) wake = earlier(wake, place.look_at);
  return wake;
}

std::string PutSearch::doubt() const {
  for (const Place& place : places_) {
    if (place.word == Word::none || place.word == Word::cannot_tell)
      return "member " + std::to_string(place.member) + " does not say whether it has the put";
  }
  return "";
}

}  // namespace kv
