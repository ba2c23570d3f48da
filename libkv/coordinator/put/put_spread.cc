#include "libkv/coordinator/put/put_spread.h"

#include <algorithm>
#include <utility>

#include "libkv/base/assert.h"
#include "libkv/coordinator/plan/owe.h"
#include "libkv/coordinator/put/put_messages.h"

namespace kv {

PutSpread::PutSpread(Terms terms, PutLayout layout)
    : terms_(std::move(terms)), layout_(std::move(layout)), quorum_(layout_.quorum()) {}

void PutSpread::start(const std::optional<MintSite>& minted, const Step& step) {
  copies_.reserve(layout_.slots().size() + 1);
  for (size_t i = 0; i < layout_.slots().size(); ++i) {
    const SlotLayout slot = layout_.slots()[i];
    for (MemberNumber member : slot.direct) {
      Copy copy;
      copy.member = member;
      copy.slot = i;
      copy.minted = minted && !minted->hint && minted->member == member;
      add(copy, step);
    }
    if (slot.hint_at == 0) continue;
    Copy copy;
    copy.member = slot.hint_at;
    copy.slot = i;
    copy.hint = true;
    copy.minted = minted && minted->hint && minted->member == slot.hint_at;
    add(copy, step);
  }
}

void PutSpread::add(const Copy& copy, const Step& step) {
  copies_.push_back(copy);
  Copy& added = copies_.back();
  if (!added.minted) {
    send(copies_.size() - 1, step);
    return;
  }
  added.sent = step.now();
  added.begin_wait(step.at);
  added.due = step.now() + patience_with(copy.member, step);
}

// While the client waits, no more than half of its time goes to one answer.
Duration PutSpread::patience_with(MemberNumber member, const Step& step) const {
  const Duration patience = copy_patience(terms_.plan->candidate(member), terms_.record);
  if (replied_) return patience;
  return std::min(patience, step.part_until(terms_.deadline, 2));
}

void PutSpread::send(size_t index, const Step& step) {
  Copy& copy = copies_[index];
  msg::Merge merge;
  merge.id = copy.ask(step);
  merge.epoch = terms_.plan->epoch();
  merge.time_left = step.until(terms_.give_up);
  merge.keyspace = terms_.plan->keyspace->id;
  merge.key = terms_.key;
  merge.record = terms_.record;
  merge.round = terms_.round;
  if (copy.hint) merge.hint_for = members_of(terms_.plan->list.slots[copy.slot]).to_vector();
  merge.owed = layout_.owed();
  merge.tentative = !terms_.strict;
  merge.deletes = terms_.deletes;
  copy.due = step.now() + patience_with(copy.member, step) * copy.sends;
  step.send(copy.member, std::move(merge));
}

PutSpread::Copy* PutSpread::copy_of(msg::RequestId id) {
  for (Copy& copy : copies_) {
    if (copy.has(id)) return &copy;
  }
  return nullptr;
}

void PutSpread::became_durable(Copy& copy, bool is_provisional, const Step& step) {
  if (copy.durable) return;
  copy.durable = true;
  copy.due.reset();
  copy.end_wait();
  if (copy.hint) {
    quorum_.acknowledge_hint(copy.slot);
  } else {
    quorum_.acknowledge(copy.member, is_provisional && !terms_.strict);
  }
  if (replied_) send_owe(step);
}

void PutSpread::mint_durable(Answer answer, bool is_provisional, const Step& step) {
  // Who has two slots has two copies here; a refusal may add others.
  const size_t count = copies_.size();
  for (size_t i = 0; i < count; ++i) {
    if (!copies_[i].minted) continue;
    if (answer != Answer::ok) {
      refuse(copies_[i], answer, 0, step);
      continue;
    }
    step.note_answered(copies_[i].member, copies_[i].sent, true);
    became_durable(copies_[i], is_provisional, step);
  }
}

bool PutSpread::on_merged(const msg::Merged& merged, const Step& step) {
  Copy* copy = copy_of(merged.id);
  if (copy == nullptr) return false;
  step.note_answered(copy->member, copy->sent, merged.answer == Answer::ok);
  if (merged.stops) step.note_stops(copy->member);
  copy->stops = merged.stops;
  if (merged.answer != Answer::ok) {
    if (!copy->durable) refuse(*copy, merged.answer, merged.epoch, step);
    return true;
  }
  if (merged.older_remain) older_.join(merged.older);
  became_durable(*copy, merged.provisional, step);
  return true;
}

bool PutSpread::on_not_sent(msg::RequestId id, const Step& step) {
  if (owe_id_ == id) {
    owe_id_.reset();
    send_owe(step);
    return true;
  }
  Copy* copy = copy_of(id);
  if (copy == nullptr) return false;
  step.note_timed_out(copy->member);
  if (!copy->durable) refuse(*copy, Answer::unavailable, 0, step);
  return true;
}

/// Gives the member up if a get would not count its answer either.
void PutSpread::note_refusal(const Copy& copy, Answer answer) {
  const bool fails_gets = answer == Answer::unavailable || answer == Answer::no_map ||
                          answer == Answer::not_found || answer == Answer::not_replica ||
                          answer == Answer::stale_epoch || answer == Answer::refilling ||
                          answer == Answer::corrupt;
  fails_gets || copy.stops ? quorum_.give_up(copy.member) : quorum_.mark_read_only(copy.member);
}

void PutSpread::refuse(Copy& copy, Answer answer, Epoch epoch, const Step& step) {
  const bool newer_map = epoch > terms_.plan->epoch() &&
                         (answer == Answer::stale_epoch || answer == Answer::not_replica);
  if (newer_map) newer_epoch_ = std::max(newer_epoch_.value_or(0), epoch);
  if (answer == Answer::stale_round) is_of_earlier_round_ = true;
  copy.refused = true;
  copy.last_refusal = answer;
  copy.not_up = false;
  copy.end_wait();
  // After these two refusals the put is sent anew, and the replica will take it.
  if (!copy.hint && !newer_map && answer != Answer::stale_round) note_refusal(copy, answer);
  const auto index = static_cast<size_t>(&copy - copies_.data());
  const bool is_busy = answer == Answer::busy || answer == Answer::late;
  const bool may_pass = is_busy || answer == Answer::no_map || answer == Answer::unavailable;
  const bool may_retry = may_pass && !replied_ && copy.sends < terms_.sends_max;
  // Gets still count a busy replica, so its hint cannot take its place.
  const bool is_needed = is_busy && !copy.hint && !copy.stops;
  const bool is_hinted = hint_elsewhere(index, step);
  Copy& refused = copies_[index];  // A new hint may have moved it.
  if (may_retry && (!is_hinted || is_needed)) {
    refused.due = step.now() + patience_with(refused.member, step) / 4;
    return;
  }
  if (!refused.hint) quorum_.rule_out(refused.member);
  if (!is_hinted) return close(index, step);
  refused.closed = true;
  refused.due.reset();
}

bool PutSpread::hint_is_under_way(size_t slot) const {
  return std::any_of(copies_.begin(), copies_.end(), [slot](const Copy& copy) {
    return copy.hint && copy.slot == slot && (copy.durable || !copy.closed);
  });
}

// Hints the copy's slot at the next fallback. False if there is none, or none is wanted.
bool PutSpread::hint_elsewhere(size_t index, const Step& step) {
  const size_t slot = copies_[index].slot;
  if (copies_[index].hint) copies_[index].closed = true;
  if (hint_is_under_way(slot)) return true;
  const auto fallback = layout_.take_fallback(slot);
  if (!fallback) return false;
  Copy hint;
  hint.member = *fallback;
  hint.slot = slot;
  hint.hint = true;
  add(hint, step);
  return true;
}

/// Returns true if the copy's slot is given up, so that its hint may count.
bool PutSpread::gives_up(Copy& copy, const Step& step) {
  const Candidate& member = terms_.plan->candidate(copy.member);
  if (!terms_.patience.is_over(member, terms_.record.value_bytes(), step.at, &copy)) return false;
  quorum_.give_up(copy.member);
  return true;
}

void PutSpread::look_at_silence(Copy& copy, const Step& step) {
  copy.look_at.reset();
  if (replied_ || copy.durable || copy.is_lost) return;
  if (!copy.hint && !terms_.strict) gives_up(copy, step);
  const Candidate& member = terms_.plan->candidate(copy.member);
  copy.is_lost = terms_.patience.is_lost(member, terms_.record.value_bytes(), step.at, &copy);
  if (copy.is_lost && !copy.hint) quorum_.rule_out(copy.member);
}

// The answer to a copy is late, or the pause before it is sent again is over.
void PutSpread::late(size_t index, const Step& step) {
  const bool paused = copies_[index].refused;
  copies_[index].refused = false;
  copies_[index].due.reset();
  if (!paused) {
    step.note_timed_out(copies_[index].member);
    const bool is_needed =
        !replied_ && !copies_[index].hint && (terms_.strict || !gives_up(copies_[index], step));
    if (step.now() >= copies_[index].busy_until) look_at_silence(copies_[index], step);
    if (hint_elsewhere(index, step)) {
      if (!is_needed) return;
    } else if (copies_[index].not_up && step.now() >= copies_[index].busy_until) {
      quorum_.rule_out(copies_[index].member);
      return close(index, step);
    } else if (!replied_) {
      try_not_up(step);
    }
  }
  if (!replied_ && step.now() < copies_[index].busy_until) {
    copies_[index].due = copies_[index].busy_until;
    return;
  }
  // A mint whose "durable" was lost is asked again by a merge, which is idempotent.
  if (!replied_ && copies_[index].sends < terms_.sends_max) {
    copies_[index].closed = false;
    send(index, step);
    return;
  }
  close(index, step);
}

bool PutSpread::try_not_up(const Step& step) {
  if (std::exchange(tried_not_up_, true)) return false;
  const size_t count = copies_.size();
  for (size_t i = 0; i < layout_.slots().size(); ++i) {
    for (MemberNumber member : members_of(terms_.plan->list.slots[i])) {
      const bool is_full = terms_.plan->candidate(member).full && terms_.record.value_bytes() > 0;
      if (layout_.slots()[i].direct.contains(member) || is_full) continue;
      Copy copy;
      copy.member = member;
      copy.slot = i;
      copy.not_up = true;
      quorum_.admit(member);
      add(copy, step);
    }
  }
  return copies_.size() > count;
}

void PutSpread::close(size_t index, const Step& step) {
  copies_[index].closed = true;
  copies_[index].due.reset();
  if (replied_) send_owe(step);
}

void PutSpread::on_tick(const Step& step) {
  // New copies (hints) are due later: the count is taken first.
  const size_t count = copies_.size();
  for (size_t i = 0; i < count; ++i) {
    if (copies_[i].is_late(step)) late(i, step);
    if (copies_[i].needs_look(step)) look_at_silence(copies_[i], step);
  }
  if (owe_id_ && owe_due_ <= step.now()) {
    owe_id_.reset();
    send_owe(step);
  }
}

Instant PutSpread::on_transfers(const Transfers& transfers) {
  Instant end{};
  for (Copy& copy : copies_) {
    copy.busy_until = transfers.busy_until(copy.member);
    if (!copy.durable && !copy.refused) end = std::max(end, copy.busy_until);
  }
  return end;
}

void PutSpread::extend(Instant deadline, Instant give_up) {
  terms_.deadline = deadline;
  terms_.give_up = give_up;
}

void PutSpread::after_reply(const Step& step) {
  replied_ = true;
  for (Copy& copy : copies_) copy.end_wait();
  send_owe(step);
}

bool PutSpread::can_be_met() const {
  const auto pending =
      static_cast<size_t>(std::count_if(copies_.begin(), copies_.end(), [](const Copy& copy) {
        return copy.hint && !copy.durable && !copy.is_lost &&
               (!copy.closed || copy.last_refusal == Answer::ok);
      }));
  return quorum_.may_be_met(pending + layout_.fallbacks_left());
}

std::string PutSpread::refusals() const {
  std::string text;
  for (const Copy& copy : copies_) {
    if (copy.durable || copy.last_refusal == Answer::ok) continue;
    text += "; " + told_by(copy.member, copy.last_refusal);
  }
  return text;
}

bool PutSpread::member_is_settled(MemberNumber member, size_t slot) const {
  if (quorum_.is_acknowledged(member) || quorum_.is_hinted(slot)) return true;
  if (layout_.slots()[slot].owed.contains(member)) return true;
  return std::any_of(owed_.begin(), owed_.end(), [member](const OwedMember& owed) {
    return owed.member == member && owed.promised;
  });
}

bool PutSpread::is_settled() const {
  for (size_t i = 0; i < layout_.slots().size(); ++i) {
    for (MemberNumber member : members_of(terms_.plan->list.slots[i])) {
      if (!member_is_settled(member, i)) return false;
    }
  }
  return true;
}

// Members of slots to which nothing more is under way.
void PutSpread::collect_owed() {
  for (size_t i = 0; i < layout_.slots().size(); ++i) {
    const bool waiting = std::any_of(copies_.begin(), copies_.end(), [i](const Copy& copy) {
      return copy.slot == i && !copy.durable && copy.due;
    });
    if (waiting) continue;
    for (MemberNumber member : members_of(terms_.plan->list.slots[i])) {
      const bool known = std::any_of(owed_.begin(), owed_.end(),
                                     [&](const OwedMember& o) { return o.member == member; });
      if (!known && !member_is_settled(member, i)) owed_.push_back({member, false});
    }
  }
}

std::optional<MemberNumber> PutSpread::next_holder() {
  for (const Copy& copy : copies_) {
    const bool asked = std::find(holders_asked_.begin(), holders_asked_.end(), copy.member) !=
                       holders_asked_.end();
    if (!copy.durable || asked) continue;
    holders_asked_.push_back(copy.member);
    return copy.member;
  }
  return std::nullopt;
}

void PutSpread::send_owe(const Step& step) {
  if (owe_id_) return;
  collect_owed();
  std::vector<MemberNumber> members;
  for (const OwedMember& owed : owed_) {
    if (!owed.promised) members.push_back(owed.member);
  }
  if (members.empty()) return;
  const auto holder = next_holder();
  if (!holder) return;
  owe_id_ = kv::send_owe(*terms_.plan, *holder, members, step);
  owe_members_ = members;
  owe_due_ = step.now() + patience_with(*holder, step);
}

bool PutSpread::on_done(const msg::Done& done, const Step& step) {
  if (owe_id_ != done.id) return false;
  owe_id_.reset();
  if (done.answer == Answer::ok) {
    for (OwedMember& owed : owed_) {
      const bool named =
          std::find(owe_members_.begin(), owe_members_.end(), owed.member) != owe_members_.end();
      if (named) owed.promised = true;
    }
    // The same holder may keep what comes to be owed later.
    holders_asked_.clear();
  }
  send_owe(step);
  return true;
}

Instant PutSpread::wake_at() const {
  Instant wake = Instant::max();
  for (const Copy& copy : copies_) wake = earlier(wake, earlier(copy.due, copy.look_at));
  if (owe_id_) wake = std::min(wake, owe_due_);
  return wake;
}

}  // namespace kv
