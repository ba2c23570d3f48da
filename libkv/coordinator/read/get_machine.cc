#include "libkv/coordinator/read/get_machine.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "libkv/base/assert.h"
#include "libkv/base/planted.h"
#include "libkv/base/thresholds.h"
#include "libkv/coordinator/plan/owe.h"
#include "libkv/coordinator/plan/put_layout.h"
#include "libkv/coordinator/plan/reply_limit.h"
#include "libkv/coordinator/read/get_messages.h"

namespace kv {

namespace {

bool is_empty_digest(const Hash128& digest) {
  static const Hash128 kEmpty[] = {
      digest_of(Record{RecordKind::causal, {}, {}}),
      digest_of(Record{RecordKind::last_write_wins, {}, {}}),
  };
  return digest == kEmpty[0] || digest == kEmpty[1];
}

}  // namespace

GetMachine::GetMachine(const GetSettings& settings, msg::ClientGet request, Plan plan,
                       msg::RequestId base)
    : settings_(settings), request_(std::move(request)), plan_(std::move(plan)), ids_(base) {
  KV_ASSERT(plan_.keyspace->kind == KeyspaceKind::ap);
}

void GetMachine::start(const Moment& at, CoordinatorActions* actions) {
  const Step step{at, ids_, *actions};
  deadline_ = deadline_of(request_.time_left, at.now);
  give_up_ = deadline_ + settings_.grace;
  patience_ = Patience::of_read(plan_.patience, request_.time_left, request_.timeout);
  strict_ = request_.strict || plan_.keyspace->strict;
  begin_plan(step);
  settle(step);
}

void GetMachine::begin_plan(const Step& step) {
  const auto rule = quorum_for(plan_, request_.r, 'R');
  if (!rule) return fail(Answer::invalid, rule.error().what, step);
  rule_ = *rule;
  stand_ins_count_ = !strict_ && !is_by_dc(quorum_asked(*plan_.keyspace, request_.r, 'R'));
  merged_.reset();
  repairs_.clear();
  repaired_all_slots_ = false;
  make_sources();
  ask_enough(step);
}

// Live slots, nearest and quickest first; the fallbacks at which a put would leave the hints for
// those that are not live; slots that stop; last, those that are not up.
void GetMachine::make_sources() {
  sources_.clear();
  sources_.reserve(plan_.list.slots.size());
  const Readers readers = readers_of(plan_, rule_.slots());
  const auto add_slots = [&](bool live) {
    for (const Candidate* reader : readers) {
      if (reader->live != live) continue;
      for (size_t i = 0; i < plan_.list.slots.size(); ++i) {
        if (!counts_slot(i) || reader_of(plan_.list.slots[i]) != reader->member) continue;
        Source& source = sources_.emplace_back();
        source.candidate = *reader;
        source.slot = i;
      }
    }
  };
  add_slots(true);
  add_fallbacks();
  add_slots(false);
}

/// Adds the fallbacks for the slots that are given up, unless they are sources already.
void GetMachine::add_fallbacks() {
  const auto is_given_up = [](const Candidate& each) { return !each.live; };
  if (!stand_ins_count_ ||
      std::none_of(plan_.candidates.begin(), plan_.candidates.end(), is_given_up))
    return;
  const MintSites sites = mint_sites(plan_, true);
  if (sites.empty()) return;
  const size_t n = plan_.list.slots.size();
  const PutLayout layout(plan_, {QuorumRule(n, n), true}, sites[0]);
  for (const SlotLayout& slot : layout.slots()) {
    const auto is_it = [&slot](const Source& each) {
      return each.candidate.member == slot.hint_at;
    };
    if (slot.hint_at == 0 || std::ranges::any_of(sources_, is_it)) continue;
    sources_.emplace_back().candidate = plan_.candidate(slot.hint_at);
  }
}

bool GetMachine::needs_full() const {
  return std::none_of(sources_.begin(), sources_.end(), [](const Source& source) {
    if (source.state == State::waiting) return source.full && !source.hedged;
    return source.state == State::answered && source.record.has_value();
  });
}

const GetMachine::Part& GetMachine::part_of(const Source& source) const {
  const auto parts = rule_.parts();
  return *std::find_if(parts.begin(), parts.end(),
                       [&source](const Part& part) { return source.is_in(part); });
}

// Goes by the order of the sources, so that the nearest one sends the record.
void GetMachine::ask_enough(const Step& step) {
  for (const Source& source : sources_) {
    if (source.state == State::unasked && !expects_enough(part_of(source)))
      ask_next(part_of(source), step);
  }
}

// Those that are not up stand last, and are asked together: most likely they are dead, and the
// client should not wait for one after the other.
void GetMachine::ask_next(const Part& part, const Step& step) {
  for (Source& source : sources_) {
    if (!may_ask(source, part)) continue;
    send_read(source, needs_full(), step);
    if (source.candidate.up) return;
  }
}

// Beside one that is late, and may yet answer.
void GetMachine::hedge(const Part& part, const Step& step) {
  const auto next = std::find_if(sources_.begin(), sources_.end(),
                                 [&](const Source& source) { return may_ask(source, part); });
  if (next != sources_.end() && next->candidate.up) ask_next(part, step);
}

/// A fallback is asked only when its answer can count.
bool GetMachine::may_ask(const Source& source, const Part& part) const {
  return source.state == State::unasked && source.is_in(part) &&
         (source.slot || fallbacks_counted(part.needed, open_slots(part), 1) > 0);
}

template <typename Judge>
size_t GetMachine::count_in(const Part& part, Judge&& judge) const {
  return static_cast<size_t>(std::ranges::count_if(
      sources_, [&](const Source& source) { return source.is_in(part) && judge(source); }));
}

// Those that count, and those that may come to count soon.
bool GetMachine::expects_enough(const Part& part) const {
  const auto is_expected = [](const Source& source) {
    return source.state == State::answered || (source.state == State::waiting && !source.timed_out);
  };
  const size_t whole =
      count_in(part, [&](const Source& each) { return is_expected(each) && is_whole(each); });
  const size_t others =
      count_in(part, [&](const Source& each) { return is_expected(each) && may_substitute(each); });
  return whole + fallbacks_counted(part.needed, open_slots(part), others) >= part.needed;
}

void GetMachine::send_read(Source& source, bool full, const Step& step) {
  msg::Read read;
  read.id = source.ask(step);
  read.epoch = plan_.epoch();
  read.time_left = step.until(deadline_);
  read.keyspace = plan_.keyspace->id;
  read.key = request_.key;
  read.digest_only = !full;
  read.durable = strict_;
  // One whose size is known is asked for whatever that is.
  if (full && source.record_bytes == 0) {
    // A kv-node of the previous release reports the size of a record that it leaves out only if the
    // record is large. So later reads do not use the client's limit.
    read.record_bytes_max =
        source.sends == 1 ? first_read_bytes_max(request_) : thresholds.large_record_bytes;
  }
  source.state = State::waiting;
  source.full = full;
  source.hedged = false;
  source.timed_out = false;
  if (full) source.repeat_after = step.now() + source.candidate.notice_time;
  if (!source.candidate.up) {
    Candidate& last = source.candidate;
    last.patience = patience_with_not_up(last.patience, read.time_left);
    last.hedge_after = std::min(last.hedge_after, last.patience);
  }
  source.due = step.now() + source.candidate.hedge_after + patience_for(source.record_bytes);
  step.send(source.candidate.member, std::move(read));
}

/// Returns true for a slot that has not said that it refills.
bool GetMachine::is_whole(const Source& source) const {
  return source.slot && (!source.refilling || KV_PLANTED(count_refilling));
}

/// Returns true if the source's answer can count in place of a slot that is given up.
bool GetMachine::may_substitute(const Source& source) const {
  const bool is_unconfirmed = source.unjudged && !KV_PLANTED(refuse_unconfirmed_local_quorums);
  return !is_whole(source) && (stand_ins_count_ || (!strict_ && is_unconfirmed));
}

/// Returns the number of whole slots that have answered or may still answer.
size_t GetMachine::open_slots(const Part& part) const {
  return count_in(part, [this](const Source& source) {
    return is_whole(source) && source.candidate.live && source.state != State::refused;
  });
}

size_t GetMachine::substitutes_counted(const Part& part) const {
  const size_t offered = count_in(part, [this](const Source& source) {
    return source.state == State::answered && may_substitute(source);
  });
  return offered == 0 ? 0 : fallbacks_counted(part.needed, open_slots(part), offered);
}

size_t GetMachine::counted(const Part& part) const {
  const size_t whole = count_in(part, [this](const Source& source) {
    return source.state == State::answered && is_whole(source);
  });
  return whole + substitutes_counted(part);
}

// Spare answers of one data centre do not count for another.
size_t GetMachine::counted() const {
  if (rule_.parts().size() == 1) return counted(rule_.parts()[0]);
  size_t sum = 0;
  for (const Part& part : rule_.parts()) sum += std::min<size_t>(counted(part), part.needed);
  return sum;
}

GetMachine::Source* GetMachine::source_of(msg::RequestId id) {
  for (Source& source : sources_) {
    if (source.has(id)) return &source;
  }
  return nullptr;
}

void GetMachine::on_answer(msg::ReadDone done, const Moment& at, CoordinatorActions* actions) {
  const Step step{at, ids_, *actions};
  Source* source = source_of(done.id);
  const bool awaited = source != nullptr && source->state == State::waiting;
  // A digest that comes after the record was asked for does not answer that.
  const bool is_latest = awaited && source->ids.back() == done.id;
  const bool answers = awaited && (done.answer != Answer::ok || done.has_record || !source->full ||
                                   is_latest || is_empty_digest(done.digest));
  if (!answers) return settle(step);
  step.note_answered(source->candidate.member, source->sent, strict_);
  const bool is_sound = !done.has_record || is_of_kind(done.record, plan_.keyspace->record_kind());
  if (done.answer != Answer::ok || !is_sound) {
    refuse(*source, is_sound ? done.answer : Answer::invalid, done.epoch, step);
    return settle(step);
  }
  source->state = State::answered;
  source->candidate.up = source->candidate.live = true;
  source->due.reset();
  source->end_wait();
  source->refilling = done.refilling;
  source->unjudged = done.unjudged;
  source->digest = done.digest;
  source->round = done.round;
  if (done.has_record) source->record = std::move(done.record);
  if (is_reading() && exceeds_limit(done.record_bytes, request_.reply_bytes_max))
    reply_too_large(done.record_bytes, step);
  if (!done.has_record && done.record_bytes > 0) wait_for_large(*source, done.record_bytes, step);
  if (!done.has_record && is_empty_digest(done.digest)) source->record = Record();
  settle(step);
}

// It takes its time at each step of its way, which the client is told, if it listens.
void GetMachine::wait_for_large(Source& source, uint64_t bytes, const Step& step) {
  source.record_bytes = bytes;
  if (replied_ || !request_.takes_word || std::exchange(is_large_, true)) return;
  const Duration time = 3 * patience_for(bytes);
  deadline_ = std::max(deadline_, step.now() + time);
  give_up_ = deadline_ + settings_.grace;
  step.out.underway = msg::Underway{request_.id, time + time / 8};
}

void GetMachine::refuse(Source& source, Answer answer, Epoch epoch, const Step& step) {
  source.state = State::refused;
  source.due.reset();
  source.end_wait();
  source.corrupt = answer == Answer::corrupt;
  last_refusal_ = told_by(source.candidate.member, answer);
  const bool newer_map =
      epoch > plan_.epoch() && (answer == Answer::stale_epoch || answer == Answer::not_replica);
  if (newer_map && !replied_) {
    next_plan_.want(epoch, step);
    // The member is up, so no fallback may count in its place. The next try gets the newer map.
    if (stand_ins_count_ && !next_plan_.is_awaited())
      return fail(Answer::unavailable, "the cluster map kept changing", step);
  }
  if (is_reading()) ask_next(part_of(source), step);
}

void GetMachine::on_answer(const msg::Merged& merged, const Moment& at,
                           CoordinatorActions* actions) {
  const Step step{at, ids_, *actions};
  for (Repair& repair : repairs_) {
    if (!repair.has(merged.id)) continue;
    step.note_answered(repair.member, repair.sent, merged.answer == Answer::ok);
    repair.due.reset();
    repair.acknowledged |= merged.answer == Answer::ok;
    repair.failed = !repair.acknowledged;
    if (!replied_ && merged.answer == Answer::stale_epoch && merged.epoch > plan_.epoch())
      next_plan_.want(merged.epoch, step);
    break;
  }
  settle(step);
}

void GetMachine::on_answer(const msg::Done& done, const Moment& at, CoordinatorActions* actions) {
  const Step step{at, ids_, *actions};
  if (owe_id_ == done.id) owe_id_.reset();
  settle(step);
}

void GetMachine::on_not_sent(msg::RequestId id, const Moment& at, CoordinatorActions* actions) {
  const Step step{at, ids_, *actions};
  if (owe_id_ == id) owe_id_.reset();
  Source* source = source_of(id);
  if (source != nullptr && source->state == State::waiting) {
    step.note_timed_out(source->candidate.member);
    give_up(*source);
    refuse(*source, Answer::unavailable, 0, step);
    add_fallbacks();
  }
  for (Repair& repair : repairs_) {
    if (!repair.has(id)) continue;
    repair.failed = !repair.acknowledged;
    repair.due.reset();
  }
  settle(step);
}

void GetMachine::on_tick(const Moment& at, CoordinatorActions* actions) {
  const Step step{at, ids_, *actions};
  if (at.now >= deadline_) fail_short(step);
  for (Source& source : sources_) {
    if (source.is_late(step)) source_is_late(source, step);
    if (source.needs_look(step)) look_at_silence(source, step);
  }
  for (const Candidate& candidate : plan_.candidates)
    if (!strict_ && patience_.is_silent(candidate.member, at)) plan_.give_up(candidate.member);
  add_fallbacks();
  for (size_t i = 0; i < repairs_.size(); ++i) {
    if (repairs_[i].is_late(step)) repair_is_late(repairs_[i], step);
    if (repairs_[i].needs_look(step)) look_at_silence(repairs_[i], step);
  }
  settle(step);
}

void GetMachine::on_transfers(const Transfers& transfers, const Moment& at,
                              CoordinatorActions* actions) {
  const Step step{at, ids_, *actions};
  Instant end{};
  for (Source& source : sources_) {
    source.busy_until = transfers.busy_until(source.candidate.member);
    if (source.state == State::waiting && !merged_) end = std::max(end, source.busy_until);
  }
  for (Repair& repair : repairs_) {
    repair.busy_until = transfers.busy_until(repair.member);
    if (!repair.acknowledged && !repair.failed) end = std::max(end, repair.busy_until);
  }
  if (!replied_ && request_.takes_word) {
    step.wait_for_transfer(end, request_.id, &deadline_);
    give_up_ = deadline_ + settings_.grace;
  }
  settle(step);
}

// First the time for a hedge passes, and then the answer is late.
void GetMachine::source_is_late(Source& source, const Step& step) {
  const Instant patience_over =
      source.sent + std::max(source.candidate.patience, source.candidate.hedge_after + 1ms) +
      patience_for(source.record_bytes);
  const Part& part = part_of(source);
  if (!source.hedged) {
    source.hedged = true;
    source.due = patience_over;
    if (is_reading()) hedge(part, step);
    if (step.now() < patience_over) return;
  }
  source.due.reset();
  source.timed_out = true;
  step.note_timed_out(source.candidate.member);
  if (!is_reading()) return;
  look_at_silence(source, step);
  if (!expects_enough(part)) ask_next(part, step);
  if (!source.candidate.up || source.sends >= settings_.sends_max) return;
  if (const Instant wait = std::max(source.busy_until, source.repeat_after); step.now() < wait) {
    source.due = wait;
  } else {
    send_read(source, source.full, step);
  }
}

void GetMachine::look_at_silence(Source& source, const Step& step) {
  source.look_at.reset();
  if (replied_) return;
  if (!patience_.is_over(source.candidate, source.record_bytes, step.at, &source)) return;
  give_up(source);
  // One that answers others is only slow, and is awaited if nobody can take its place.
  if (source.record_bytes == 0 && patience_.is_lost(source.candidate, 0, step.at, &source))
    source.candidate.up = false;
}

/// Its answer still counts if it comes. The caller then calls add_fallbacks().
void GetMachine::give_up(Source& source) {
  source.candidate.live = false;
  source.timed_out = true;
  if (!strict_) plan_.give_up(source.candidate.member);
}

void GetMachine::replan(Plan plan, const Moment& at, CoordinatorActions* actions) {
  KV_ASSERT(plan.list.epoch >= plan_.list.epoch);
  const Step step{at, ids_, *actions};
  if (replied_ || !next_plan_.take()) return settle(step);
  plan_ = std::move(plan);
  begin_plan(step);
  settle(step);
}

void GetMachine::abandon(Answer answer, const std::string& why, const Moment& at,
                         CoordinatorActions* actions) {
  const Step step{at, ids_, *actions};
  fail(answer, why, step);
  finished_ = true;
  settle(step);
}

// After every event: what is the next step, is it over, when to wake.
void GetMachine::settle(const Step& step) {
  if (!replied_) {
    progress(step);
  } else if (merged_) {
    repair_stale(step);
  }
  if (!replied_ && step.now() >= deadline_) fail_short(step);
  look_for_end();
  if (replied_ && step.now() >= give_up_) finished_ = true;
  step.out.finished = finished_;
  step.out.wake_at.reset();
  if (!finished_) step.out.wake_at = next_wake();
}

void GetMachine::look_for_end() {
  if (!replied_) return;
  const bool reads_awaited =
      merged_ && std::any_of(sources_.begin(), sources_.end(), [](const Source& source) {
        return source.state == State::waiting && !source.timed_out;
      });
  const bool repairs_awaited = std::any_of(repairs_.begin(), repairs_.end(),
                                           [](const Repair& r) { return r.due.has_value(); });
  if (!reads_awaited && !repairs_awaited && !owe_id_) finished_ = true;
}

bool GetMachine::may_still_answer(const Part& part) const {
  return std::any_of(sources_.begin(), sources_.end(), [&](const Source& source) {
    if (!source.is_in(part)) return false;
    const bool is_lost = source.timed_out && !source.candidate.up;
    return may_ask(source, part) || (source.state == State::waiting && !is_lost);
  });
}

// Returns a part that has too few answers and expects no more, or null.
const GetMachine::Part* GetMachine::lost_part() const {
  for (const Part& part : rule_.parts()) {
    if (counted(part) < part.needed && !may_still_answer(part)) return &part;
  }
  return nullptr;
}

void GetMachine::progress(const Step& step) {
  if (next_plan_.is_awaited()) return;
  if (!merged_) {
    if (counted() < rule_.needed()) {
      ask_enough(step);
      if (lost_part() != nullptr) fail_short(step);
      return;
    }
    if (fetch_differing(step) || read_again_after_purge(step)) return;
    merge_answers();
    if (merged_->is_empty() && !may_tell_absence() && !KV_PLANTED(absent_by_fallbacks)) {
      merged_.reset();
      return ask_slots(step);
    }
  }
  if (strict_) return look_at_strict(step);
  reply_record(step);
}

bool GetMachine::slot_is(State state) const {
  return std::any_of(sources_.begin(), sources_.end(), [state](const Source& source) {
    return source.slot.has_value() && source.state == state;
  });
}

/// A fallback holds only what was put while a slot was away, and a copy that refills has lost keys.
/// So "no such key" needs a whole copy, unless every copy refills. If no other can answer, a sloppy
/// get believes a copy whose start has no verdict.
bool GetMachine::may_tell_absence() const {
  bool have_all_answered = true;
  for (const Source& source : sources_) {
    if (!source.slot) continue;
    const bool has_answered = source.state == State::answered;
    if (has_answered && (!source.refilling || KV_PLANTED(absent_by_a_refill))) return true;
    have_all_answered &= has_answered;
  }
  const auto is_unjudged = [](const Source& source) {
    return source.slot && source.state == State::answered && source.unjudged;
  };
  return have_all_answered || (!strict_ && std::ranges::any_of(sources_, is_unjudged) &&
                               !may_still_answer({rule_.slots()}));
}

void GetMachine::ask_slots(const Step& step) {
  const Part all{rule_.slots()};
  while (slot_is(State::unasked)) ask_next(all, step);
  if (may_still_answer(all)) return;
  may_tell_absence() ? progress(step) : fail_short(step);
}

bool GetMachine::is_known(const Hash128& digest) const {
  return std::any_of(sources_.begin(), sources_.end(), [&](const Source& source) {
    return source.state == State::answered && source.record && source.digest == digest;
  });
}

// Asks for the records whose digest no record at hand has; true if there were any.
bool GetMachine::fetch_differing(const Step& step) {
  bool fetched = false;
  std::vector<Hash128> asked;
  for (Source& source : sources_) {
    if (source.state != State::answered || source.record || is_known(source.digest)) continue;
    // Equal digests are equal records: one of them is enough.
    if (std::find(asked.begin(), asked.end(), source.digest) != asked.end()) continue;
    asked.push_back(source.digest);
    send_read(source, true, step);
    fetched = true;
  }
  return fetched;
}

/// A member that answered before a purge may have shown a value whose tombstone a slot has dropped
/// since. Asks such members again, and returns true if there were any.
bool GetMachine::read_again_after_purge(const Step& step) {
  bool asked = false;
  for (Source& source : sources_) {
    if (source.state != State::answered || is_empty_digest(source.digest)) continue;
    const auto later = std::ranges::find_if(sources_, [&source](const Source& other) {
      return other.state == State::answered && other.slot && other.digest != source.digest &&
             other.round > std::max(source.round, source.reread_for);
    });
    if (later == sources_.end()) continue;
    source.reread_for = later->round;
    source.sends = 0;
    source.ids.clear();
    source.record.reset();
    send_read(source, true, step);
    asked = true;
  }
  return asked;
}

void GetMachine::merge_answers() {
  merged_ = Record();
  std::optional<Round> round;
  for (const Source& source : sources_) {
    if (source.state != State::answered) continue;
    if (source.record) merged_ = merge(*merged_, *source.record);
    const Round so_far = round.value_or(source.round);
    round = KV_PLANTED(take_the_highest_round) ? std::max(so_far, source.round)
                                               : std::min(so_far, source.round);
  }
  merged_digest_ = digest_of(*merged_);
  merged_round_ = round.value_or(0);
}

void GetMachine::reply_record(const Step& step) {
  if (step.at.doubts_expiry_in(*merged_)) return fail(Answer::unavailable, kTimeIsDisputed, step);
  msg::GetDone done;
  done.id = request_.id;
  done.replicas = static_cast<uint8_t>(counted());
  done.needed = static_cast<uint8_t>(rule_.needed());
  for (const Part& part : rule_.parts())
    done.fallbacks = static_cast<uint8_t>(done.fallbacks + substitutes_counted(part));
  show_record(*merged_, plan_, step.at.wall, &done);
  limit_reply(request_.reply_bytes_max, &done);
  replied_ = true;
  step.out.reply = std::move(done);
  repair_stale(step);
}

void GetMachine::reply_too_large(uint64_t bytes, const Step& step) {
  replied_ = true;
  step.out.reply = too_large_get(request_.id, plan_.epoch(), bytes);
}

std::string GetMachine::facts() const {
  QuorumFacts facts{counted(), rule_.needed(), "answered", 'R', plan_.epoch()};
  if (merged_) {
    facts.reached = rule_.reached(slots_holding());
    facts.did = "hold it durably";
  }
  std::string text = to_string(facts);
  if (rule_.parts().size() > 1) text += dc_without_majority();
  if (!last_refusal_.empty()) text += "; " + last_refusal_;
  return text;
}

// A lost part comes first: the answers of the others may still be on their way.
std::string GetMachine::dc_without_majority() const {
  const Part* found = merged_ ? nullptr : lost_part();
  for (const Part& part : rule_.parts()) {
    const size_t reached = merged_ ? rule_.reached(slots_holding() & part.slots) : counted(part);
    if (found == nullptr && reached < part.needed) found = &part;
  }
  if (found == nullptr) return "";
  const Slot& slot = plan_.list.slots[static_cast<size_t>(std::countr_zero(found->slots))];
  return "; " + no_majority_in(plan_.map->member(reader_of(slot))->labels.dc);
}

void GetMachine::fail_short(const Step& step) {
  Answer answer = Answer::unavailable;
  for (const Part& part : rule_.parts()) {
    const auto corrupt = std::count_if(sources_.begin(), sources_.end(), [&](const Source& source) {
      return source.corrupt && source.slot && source.is_in(part);
    });
    const auto slots = static_cast<size_t>(std::popcount(part.slots));
    if (answer != Answer::corrupt)
      answer = shortfall(slots, static_cast<size_t>(corrupt), part.needed);
  }
  if (counted() >= rule_.needed() && !may_tell_absence()) {
    last_refusal_ = slot_is(State::answered) ? "no whole copy answered, and none has the key"
                                             : "only stand-ins answered, and none has the key";
  }
  fail(answer, facts(), step);
}

void GetMachine::fail(Answer answer, const std::string& why, const Step& step) {
  if (replied_) return;
  msg::GetDone done;
  done.id = request_.id;
  done.answer = answer;
  done.detail = why;
  done.epoch = plan_.epoch();
  done.replicas = static_cast<uint8_t>(counted());
  done.needed = static_cast<uint8_t>(rule_.needed());
  replied_ = true;
  merged_.reset();
  step.out.reply = std::move(done);
}

Instant GetMachine::next_wake() const {
  Instant wake = replied_ ? give_up_ : deadline_;
  for (const Source& source : sources_) wake = earlier(wake, earlier(source.due, source.look_at));
  for (const Repair& repair : repairs_) wake = earlier(wake, earlier(repair.due, repair.look_at));
  return wake;
}

// The part of GetMachine that makes replicas equal: before the reply where quorums are strict,
// after it in any case.

bool GetMachine::holds(MemberNumber member) const {
  for (const Source& source : sources_) {
    if (source.candidate.member != member) continue;
    if (source.refilling) return false;
    if (source.state != State::answered) continue;
    if (source.digest == merged_digest_) return true;
    if (merged_->is_empty()) return true;
  }
  return std::any_of(repairs_.begin(), repairs_.end(), [member](const Repair& repair) {
    return repair.member == member && repair.acknowledged;
  });
}

// Up, or not but it has answered this get.
bool GetMachine::is_heard(MemberNumber member) const {
  return plan_.candidate(member).up ||
         std::any_of(sources_.begin(), sources_.end(), [member](const Source& source) {
           return source.candidate.member == member && source.state == State::answered;
         });
}

QuorumRule::Slots GetMachine::slots_holding() const {
  unsigned holding = 0;
  for (size_t i = 0; i < plan_.list.slots.size(); ++i) {
    const Slot& slot = plan_.list.slots[i];
    const Slot reader_alone{reader_of(slot), 0, SlotStage::stable};
    const SlotMembers members = members_of(merged_->is_empty() ? reader_alone : slot);
    const bool holds_it = std::all_of(members.begin(), members.end(),
                                      [this](MemberNumber member) { return holds(member); });
    holding |= holds_it ? 1u << i : 0;
  }
  return static_cast<QuorumRule::Slots>(holding);
}

void GetMachine::look_at_strict(const Step& step) {
  if (rule_.is_met(slots_holding()) || KV_PLANTED(skip_strict_repair)) return reply_record(step);
  if (repairs_.empty()) start_strict_repair(false, step);
  const auto awaited = [this] {
    return std::any_of(repairs_.begin(), repairs_.end(),
                       [](const Repair& repair) { return !repair.acknowledged && !repair.failed; });
  };
  const bool any_late = std::any_of(repairs_.begin(), repairs_.end(), [](const Repair& repair) {
    return repair.failed || (!repair.acknowledged && repair.sends > 1);
  });
  if ((any_late || !awaited()) && !repaired_all_slots_) {
    repaired_all_slots_ = true;
    start_strict_repair(true, step);
  }
  if (!awaited()) fail_short(step);
}

// First at the slots that were read; when one of them is late or refuses, at the others as well.
void GetMachine::start_strict_repair(bool all_slots, const Step& step) {
  for (size_t i = 0; i < plan_.list.slots.size(); ++i) {
    if (!counts_slot(i)) continue;
    bool read = false;
    bool excluded = false;
    for (const Source& source : sources_) {
      if (source.slot != i) continue;
      read = source.state == State::answered;
      excluded = source.corrupt || source.refilling;
    }
    if (excluded || (!read && !all_slots)) continue;
    for (MemberNumber member : members_of(plan_.list.slots[i])) {
      if ((all_slots || is_heard(member)) && !holds(member)) repair(member, step);
    }
  }
}

// After the reply: every slot that answered with something else gets what was replied.
void GetMachine::repair_stale(const Step& step) {
  if (merged_->is_empty()) return;
  for (const Source& source : sources_) {
    if (source.state != State::answered || !source.slot) continue;
    if (source.digest != merged_digest_) repair(source.candidate.member, step);
  }
  owe_corrupt(step);
}

void GetMachine::repair(MemberNumber member, const Step& step) {
  const bool known = std::any_of(repairs_.begin(), repairs_.end(),
                                 [member](const Repair& r) { return r.member == member; });
  if (known) return;
  Repair repair;
  repair.member = member;
  repairs_.push_back(std::move(repair));
  send_repair(repairs_.back(), step);
}

void GetMachine::send_repair(Repair& repair, const Step& step) {
  msg::Merge merge;
  merge.id = repair.ask(step);
  merge.epoch = plan_.epoch();
  merge.time_left = step.until(give_up_);
  merge.keyspace = plan_.keyspace->id;
  merge.key = request_.key;
  merge.record = *merged_;
  merge.round = merged_round_;
  merge.tentative = !strict_;
  Duration patience =
      plan_.candidate(repair.member).durable_patience + patience_for(merge.record.value_bytes());
  if (!replied_) patience = std::min(patience, step.part_until(deadline_, 2));
  repair.due = step.now() + patience;
  step.send(repair.member, std::move(merge));
}

void GetMachine::repair_is_late(Repair& repair, const Step& step) {
  if (!replied_ && step.now() < repair.busy_until) {
    repair.due = repair.busy_until;
    return;
  }
  repair.due.reset();
  step.note_timed_out(repair.member);
  if (!is_heard(repair.member)) {
    repair.failed = true;
  } else if (!replied_ && repair.sends < settings_.sends_max) {
    send_repair(repair, step);
  }
  look_at_silence(repair, step);
}

void GetMachine::look_at_silence(Repair& repair, const Step& step) {
  repair.look_at.reset();
  if (replied_ || repair.acknowledged || repair.failed) return;
  repair.failed =
      patience_.is_lost(plan_.candidate(repair.member), merged_->value_bytes(), step.at, &repair);
}

// A merge would be refused there for that key; kv-repair fetches the whole range.
void GetMachine::owe_corrupt(const Step& step) {
  if (owed_sent_) return;
  msg::Members members;
  std::optional<MemberNumber> holder;
  for (const Source& source : sources_) {
    if (source.corrupt) members.push_back(source.candidate.member);
    if (source.slot && source.state == State::answered && !holder) holder = source.candidate.member;
  }
  if (members.empty() || !holder) return;
  owed_sent_ = true;
  owe_id_ = send_owe(plan_, *holder, std::move(members), step);
}

}  // namespace kv
