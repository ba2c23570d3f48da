#include "libkv/coordinator/cp/slot_answers.h"

#include <algorithm>
#include <utility>

#include "libkv/base/planted.h"

namespace kv {

Duration SlotAnswers::ask(const Plan& plan, msg::RegisterStep question, const Step& step) {
  slots_.clear();
  parts_.clear();
  parts_.reserve(plan.list.slots.size());
  quorum_ = register_quorum(plan.list.slots);
  asked_ = step.now();
  wait_.begin_wait(step.at);
  Duration patience{};
  for (const Slot& slot : plan.list.slots) {
    slots_.push_back(members_of(slot));
    for (const MemberNumber member : slots_.back()) {
      if (part_of(member) != nullptr) continue;
      const Candidate& candidate = plan.candidate(member);
      if (candidate.up)
        patience = std::max({patience, candidate.durable_patience, candidate.notice_time});
      question.id = step.ids.draw();
      parts_.push_back({member,
                        question.id,
                        State::waiting,
                        candidate.up && !candidate.has_bad_link,
                        false,
                        {}});
      step.send(member, question);
    }
  }
  return std::max<Duration>(patience, 100ms) + patience_for(question.record.value_bytes());
}

const SlotAnswers::Part* SlotAnswers::part_of(MemberNumber member) const {
  const auto found = std::find_if(parts_.begin(), parts_.end(),
                                  [member](const Part& part) { return part.member == member; });
  return found == parts_.end() ? nullptr : &*found;
}

bool SlotAnswers::take(msg::RegisterTold&& told, const Step& step) {
  const auto part = std::find_if(parts_.begin(), parts_.end(), [&told](const Part& each) {
    return each.id == told.id && each.state == State::waiting;
  });
  if (part == parts_.end()) return false;
  step.note_answered(part->member, asked_, true);
  const bool is_sound = is_of_kind(told.record, RecordKind::linearizable);
  part->state = told.answer == Answer::ok && is_sound ? State::yes : State::no;
  if (part->state == State::no) last_refusal_ = told_by(part->member, told.answer);
  part->told = std::move(told);
  discard_purged();
  return true;
}

/// A member that has missed a delete may answer before it is repaired, and another one after the
/// tombstone is purged. The deleted value would then be the newest record.
void SlotAnswers::discard_purged() {
  for (const Part& empty : parts_) {
    if (empty.state != State::yes || !empty.told.record.ballot.is_none()) continue;
    for (Part& part : parts_) {
      if (part.state != State::yes || part.told.record.ballot.is_none() ||
          part.told.round >= empty.told.round)
        continue;
      part.state = State::no;
      last_refusal_ = told_by(part.member, Answer::stale_round);
      purge_epoch_ = std::max(purge_epoch_, empty.told.epoch);
    }
  }
}

bool SlotAnswers::not_sent(msg::RequestId id) {
  for (Part& part : parts_) {
    if (part.id != id || part.state != State::waiting) continue;
    part.state = State::no;
    part.never_got_it = true;
    return true;
  }
  return false;
}

void SlotAnswers::give_up(const Step& step) const {
  for (const Part& part : parts_)
    if (part.state == State::waiting) step.note_timed_out(part.member);
}

std::optional<Instant> SlotAnswers::patient_until(const Plan& plan, const Patience& patience,
                                                  size_t bytes, const Moment& at) {
  for (const Part& part : parts_) {
    if (part.state != State::waiting) continue;
    if (!patience.is_over(plan.candidate(part.member), bytes, at, &wait_)) return wait_.look_at;
  }
  return std::nullopt;
}

Instant SlotAnswers::busy_until(const Transfers& transfers) const {
  Instant end{};
  for (const Part& part : parts_)
    if (part.state == State::waiting) end = std::max(end, transfers.busy_until(part.member));
  return end;
}

template <typename Judge>
QuorumRule::Slots SlotAnswers::slots_where(Judge&& judge) const {
  const auto holds = [&](MemberNumber member) { return judge(*part_of(member)); };
  unsigned slots = 0;
  for (size_t i = 0; i < slots_.size(); ++i)
    if (KV_PLANTED(count_the_owner_alone) ? holds(*slots_[i].begin())
                                          : std::all_of(slots_[i].begin(), slots_[i].end(), holds))
      slots |= 1U << i;
  return static_cast<QuorumRule::Slots>(slots);
}

size_t SlotAnswers::agreed() const {
  return quorum_.count(slots_where([](const Part& part) { return part.state == State::yes; }));
}

size_t SlotAnswers::possible() const {
  return quorum_.count(slots_where([](const Part& part) { return part.state != State::no; }));
}

bool SlotAnswers::all_told() const {
  return std::none_of(parts_.begin(), parts_.end(), [](const Part& part) {
    return part.state == State::waiting && part.is_expected;
  });
}

size_t SlotAnswers::unchanged_since(const WriteCounts& counts, const Ballot& ballot) const {
  return quorum_.count(slots_where([&](const Part& part) {
    const auto before = counts.find(part.member);
    return part.state == State::yes && part.told.record.ballot == ballot &&
           before != counts.end() && before->second.run == part.told.run &&
           before->second.writes >= part.told.last_write;
  }));
}

std::vector<MemberNumber> SlotAnswers::silent() const {
  std::vector<MemberNumber> members;
  for (const Part& part : parts_)
    if (part.told.answer == Answer::refilling) members.push_back(part.member);
  return members;
}

size_t SlotAnswers::bytes() const {
  size_t bytes = 0;
  for (const Part& part : parts_) bytes += part.told.record.value_bytes();
  return bytes;
}

bool SlotAnswers::has_refusal() const {
  return std::ranges::any_of(parts_, [](const Part& part) {
    return part.state == State::no && !part.never_got_it && part.told.answer != Answer::refilling &&
           part.told.answer != Answer::no_space;
  });
}

bool SlotAnswers::is_outbid() const {
  return std::any_of(parts_.begin(), parts_.end(),
                     [](const Part& part) { return part.told.answer == Answer::conflict; });
}

bool SlotAnswers::all_outbid() const {
  return std::all_of(parts_.begin(), parts_.end(), [](const Part& part) {
    return part.never_got_it || part.told.answer == Answer::conflict;
  });
}

bool SlotAnswers::is_at_limit() const {
  return std::ranges::any_of(parts_, [](const Part& part) { return part.told.is_at_limit; });
}

bool SlotAnswers::lacks_space() const {
  return std::ranges::any_of(parts_,
                             [](const Part& part) { return part.told.answer == Answer::no_space; });
}

uint64_t SlotAnswers::missing_bytes() const {
  const uint64_t bytes = newest()->record.value_bytes();
  uint64_t least = bytes;
  for (const Part& part : parts_)
    if (part.state == State::yes) least = std::min(least, part.told.record.value_bytes());
  return bytes - least;
}

const msg::RegisterTold* SlotAnswers::newest() const {
  const msg::RegisterTold* newest = nullptr;
  // Of two copies that hold nothing, the one of the later purge knows what version that is.
  const auto order = [](const msg::RegisterTold& told) {
    return std::make_pair(told.record.ballot, told.round);
  };
  for (const Part& part : parts_)
    if (part.state == State::yes && (newest == nullptr || order(*newest) < order(part.told)))
      newest = &part.told;
  return newest;
}

std::span<const Ballot> SlotAnswers::ancestors_of(const Ballot& ballot) const {
  std::span<const Ballot> longest;
  for (const Part& part : parts_) {
    const std::vector<Ballot>& ancestors = part.told.ancestors;
    if (ancestors.size() > longest.size() && ancestors.front() == ballot) longest = ancestors;
  }
  return longest;
}

const msg::RegisterTold* SlotAnswers::held(bool everywhere) const {
  const QuorumRule rule =
      everywhere ? QuorumRule(slots_.size(), slots_.size()) : QuorumRule(quorum_);
  const msg::RegisterTold* held = nullptr;
  for (const Part& each : parts_) {
    const auto holds_it = [&each](const Part& part) {
      return part.state == State::yes && part.told.record.ballot == each.told.record.ballot;
    };
    // The version of an absent key is its latest purge round.
    if (held != nullptr && each.told.round <= held->round) continue;
    if (each.state == State::yes && rule.is_met(slots_where(holds_it))) held = &each.told;
  }
  return held;
}

}  // namespace kv
