#include "libkv/coordinator/put/put_machine.h"

#include <algorithm>
#include <utility>

#include "libkv/base/assert.h"
#include "libkv/base/planted.h"
#include "libkv/coordinator/put/put_messages.h"
#include "libkv/protocol/messages/detail_codes.h"

namespace kv {

namespace {

// A refusal that every replica would repeat: the request itself is at fault.
bool is_final(Answer answer) {
  return answer == Answer::invalid || answer == Answer::too_many_siblings ||
         answer == Answer::conflict;
}

/// Orders the slots that answer promptly by their round trip. A mint crosses the link in both
/// directions, and is refused if it arrives late, after which the value would be sent again.
void put_nearest_first(const Plan& plan, MintSites* sites) {
  const auto is_last_choice = [&plan](const MintSite& site) {
    const Candidate& candidate = plan.candidate(site.member);
    return site.hint || !candidate.live || candidate.backed_off || candidate.is_skipped;
  };
  std::stable_sort(sites->begin(), std::find_if(sites->begin(), sites->end(), is_last_choice),
                   [&plan](const MintSite& a, const MintSite& b) {
                     return plan.candidate(a.member).notice_time <
                            plan.candidate(b.member).notice_time;
                   });
}

}  // namespace

PutMachine::PutMachine(const PutSettings& settings, msg::ClientPut request, Plan plan,
                       msg::RequestId base)
    : settings_(settings), request_(std::move(request)), plan_(std::move(plan)), ids_(base) {
  KV_ASSERT(plan_.keyspace->kind == KeyspaceKind::ap);
  KV_ASSERT(settings_.attempts_max <= msg::kAttemptsPerTry);
}

void PutMachine::start(const Moment& at, CoordinatorActions* actions) {
  const Step step{at, ids_, *actions};
  reply_by_ = deadline_ = deadline_of(request_.time_left, at.now);
  give_up_ = deadline_ + settings_.grace;
  begun_ = at.now - request_.begun_ago;
  earlier_over_ = at.now + request_.earlier_left;
  may_be_overtaken_ = is_extended();
  patience_ = may_be_overtaken_ ? Patience(plan_.patience, request_.time_left)
              : request_.try_number == 0
                  // A pause of this process may have used up a part of the try.
                  ? Patience(plan_.patience, request_.time_left + request_.begun_ago)
                  : Patience::of_retried_put(plan_.patience, request_.time_left, request_.begun_ago,
                                             request_.timeout);
  try_in_doubt_ = request_.try_number > 0 && request_.in_doubt;
  begin_plan(step);
  settle(step);
}

void PutMachine::begin_plan(const Step& step) {
  layout_.reset();
  if (!request_.tombstone && !KV_PLANTED(put_on_full_disks)) plan_.leave_out_full();
  strict_ = request_.strict || plan_.keyspace->strict;
  hints_count_ = counts_hints(*plan_.keyspace, request_.w, request_.strict);
  sites_ = mint_sites(plan_, hints_count_);
  if (is_large(request_) && plan_.minter == 0) put_nearest_first(plan_, &sites_);
  const auto rule = quorum_for(plan_, request_.w, 'W');
  if (!rule) return fail(Answer::invalid, rule.error().what, step);
  rule_ = *rule;
  next_site_ = 0;
  refused_by_.clear();
  corrupt_at_.clear();
  refilling_at_.clear();
  is_last_resort_ = false;
  sounding_ = {};
  search_.reset();
  has_searched_ = false;
  dead_slots_ = 0;
  // Nobody is left to settle with; the client has its answer.
  if (replied_ && sites_.empty()) {
    finished_ = true;
    return;
  }
  go_on(step);
}

// With the plan as it is, or as it is after a sounding; or after an attempt came to nothing.
void PutMachine::go_on(const Step& step) {
  const QuorumRule::Slots reachable = sites_.empty() ? 0 : layout_for(sites_[0]).reachable();
  if (!rule_.is_met(reachable) && !replied_) {
    if (sound_out(step)) return;
    const QuorumFacts facts{rule_.reached(reachable), rule_.needed(), "can be reached", 'W',
                            plan_.epoch()};
    fail(Answer::unavailable, to_string(facts) + full_disks(), step);
  }
  const auto stands = standing();
  const auto state = stands ? attempts_[*stands].state : AttemptState::refused;
  if (state == AttemptState::made) {
    if (adopted_ != stands) adopt(*stands, step);
  } else if (replied_ || state == AttemptState::waiting) {
    return;
  } else if ((stands || try_in_doubt_ || may_be_overtaken_) && !has_searched_ &&
             !KV_PLANTED(mint_without_search)) {
    search(step);
  } else {
    mint_next(step);
  }
}

// Where the copies go if `site` mints: nearly always the same as was asked for last.
const PutLayout& PutMachine::layout_for(const MintSite& site) {
  if (!layout_ || !(layout_site_ == site)) {
    layout_.emplace(plan_, PutLayout::Terms{rule_, hints_count_}, site);
    layout_site_ = site;
  }
  return *layout_;
}

// The highest attempt that may have been made. All below it are covered by it.
std::optional<size_t> PutMachine::standing() const {
  for (size_t i = attempts_.size(); i > 0; --i) {
    if (attempts_[i - 1].state != AttemptState::refused) return i - 1;
  }
  return std::nullopt;
}

std::optional<MintSite> PutMachine::choose_site() {
  const bool may_hint = !is_any_slot_left() || KV_PLANTED(mint_at_a_fallback_early);
  // The sites that have not refused take turns. Those that were given up come last.
  for (const bool must_be_live : {true, false}) {
    for (size_t i = next_site_; i < next_site_ + sites_.size(); ++i) {
      const MintSite site = sites_[i % sites_.size()];
      if (refused_by_.contains(site.member) || (site.hint && !may_hint)) continue;
      if (must_be_live && !plan_.candidate(site.member).live) continue;
      next_site_ = i + 1;
      return site;
    }
  }
  return begin_last_resort() ? choose_site() : std::nullopt;
}

/// Returns true if a slot may still mint: it has not refused, and was not given up.
bool PutMachine::is_any_slot_left() const {
  return std::any_of(plan_.list.slots.begin(), plan_.list.slots.end(), [this](const Slot& slot) {
    return plan_.candidate(reader_of(slot)).live && !refused_by_.contains(reader_of(slot));
  });
}

/// Gives the sites that refused as they refill another turn. Returns false if there is none.
bool PutMachine::begin_last_resort() {
  if (strict_ || is_last_resort_ || refilling_at_.empty()) return false;
  is_last_resort_ = true;
  for (const MemberNumber member : refilling_at_) refused_by_.erase(member);
  return true;
}

void PutMachine::mint_next(const Step& step) {
  if (replied_ || next_plan_.is_awaited()) return;
  search_.reset();  // Whatever it was about has been refused, or is given up.
  if (step.now() >= deadline_) return fail_short(step);
  if (next_site_ >= sites_.size() && sound_out(step)) return;
  const auto site = mints_ < settings_.attempts_max ? choose_site() : std::nullopt;
  if (site) return send_mint(*site, step);
  // What was asked and not answered may still be; else there is nothing to wait for.
  if (may_be_stored()) return;
  if (is_at_limit_) return fail(Answer::denied, size_limit_text(*plan_.keyspace), step);
  fail_short(step);
}

void PutMachine::send_mint(const MintSite& site, const Step& step) {
  const MintTimes times = mint_times(plan_.candidate(site.member), request_.value.size(), mints_,
                                     deadline_, step.now());
  ++mints_;
  MintAttempt& attempt = attempts_.emplace_back();
  attempt.number = last_number();
  attempt.site = site;
  attempt.plan_number = next_plan_.number();
  attempt.due = times.due;
  // A large value that came too late would have to cross the link again. Only a sloppy put needs
  // an early end, because it waits for that before it mints elsewhere.
  attempt.until = strict_ && is_large(request_) ? deadline_ : times.until;

  msg::Mint mint;
  describe_mint(request_, plan_, site, attempt.until, step.now(), &mint);
  mint.id = attempt.ask(step);
  mint.attempt = attempt.number;
  mint.last_resort = is_last_resort_;
  mint.must_not_grow = is_at_limit_;
  mint.owed = layout_for(site).owed();
  if (KV_PLANTED(mint_at_two_slots) && sites_.size() > 1) {
    step.send(sites_[next_site_ % sites_.size()].member, mint);
  }
  step.send(site.member, std::move(mint));
}

PutMachine::MintAttempt* PutMachine::attempt_of(msg::RequestId id) {
  const auto found = std::find_if(attempts_.begin(), attempts_.end(),
                                  [id](const MintAttempt& attempt) { return attempt.has(id); });
  return found == attempts_.end() ? nullptr : &*found;
}

void PutMachine::on_answer(msg::MintMade answer, const Moment& at, CoordinatorActions* actions) {
  const Step step{at, ids_, *actions};
  MintAttempt* const attempt = attempt_of(answer.id);
  if (attempt == nullptr || attempt->state == AttemptState::made) return settle(step);
  step.note_answered(attempt->site.member, attempt->sent, false, answer.now);
  if (answer.stops) step.note_stops(attempt->site.member);
  // The site may have restarted with another clock, and can be asked again.
  if (answer.answer == Answer::late) plan_.hear_clock(attempt->site.member, answer.now, at.now);
  const bool is_sound = is_of_kind(answer.record, plan_.keyspace->record_kind());
  if (answer.answer == Answer::ok && is_sound) {
    made(*attempt, std::move(answer), step);
  } else if (is_refusal(answer.answer)) {
    refused(*attempt, answer.answer, answer.epoch, step);
  } else {
    // It may have been made, and no more will be heard of it.
    last_refusal_ = told_by(attempt->site.member, is_sound ? answer.answer : Answer::invalid);
    attempt_is_late(*attempt, step);
  }
  settle(step);
}

void PutMachine::made(MintAttempt& attempt, msg::MintMade answer, const Step& step) {
  attempt.state = AttemptState::made;
  attempt.due.reset();
  attempt.record = std::move(answer.record);
  attempt.round = answer.round;
  attempt.provisional = answer.provisional;
  drop_replaced(attempt, step);
  const auto index = static_cast<size_t>(&attempt - attempts_.data());
  if (standing() != index) return;  // Overtaken by a later attempt, which covers it.
  search_.reset();
  adopt(index, step);
}

void PutMachine::refused(MintAttempt& attempt, Answer answer, Epoch epoch, const Step& step) {
  const bool was_standing = standing() == static_cast<size_t>(&attempt - attempts_.data());
  attempt.state = AttemptState::refused;
  attempt.due.reset();
  last_refusal_ = told_by(attempt.site.member, answer);
  // A site that got the mint too late was only paused.
  if (attempt.plan_number == next_plan_.number() && answer != Answer::late) {
    refused_by_.insert(attempt.site.member);
    if (answer == Answer::corrupt) corrupt_at_.insert(attempt.site.member);
    if (answer == Answer::refilling) refilling_at_.insert(attempt.site.member);
    if (answer == Answer::no_space && !request_.tombstone && !spread_) {
      plan_.mark_full(attempt.site.member);
      plan_.leave_out_full();
      layout_.reset();
    }
  }
  if (answer == Answer::invalid && request_.value.size() > limits::value_bytes_max_default)
    last_refusal_ += "; is its value_bytes_max less than the value's " +
                     std::to_string(request_.value.size()) + " bytes?";
  if (answer == Answer::denied) {
    // This replica may have missed the key's last write, and taken an overwrite for growth. So the
    // other replicas are asked whether it adds data to what they hold.
    is_at_limit_ = true;
    last_refusal_ = size_limit_text(*plan_.keyspace);
    if (!is_any_slot_left()) return fail(answer, last_refusal_, step);
  }
  if (is_final(answer)) return fail(answer, last_refusal_, step);
  const bool newer_map =
      epoch > plan_.epoch() && (answer == Answer::stale_epoch || answer == Answer::not_replica);
  if (newer_map && !finished_) next_plan_.want(epoch, step);
  if (was_standing) go_on(step);
}

void PutMachine::attempt_is_late(MintAttempt& attempt, const Step& step) {
  attempt.due.reset();
  has_searched_ = false;
  if (attempt.state == AttemptState::waiting) attempt.state = AttemptState::silent;
  if (standing() == static_cast<size_t>(&attempt - attempts_.data())) go_on(step);
}

// Searching: what was sent and not refused may have been made.

void PutMachine::search(const Step& step) {
  if (next_plan_.is_awaited() || search_ || searches_ >= settings_.searches_max) return;
  ++searches_;
  PutSearch::Terms terms;
  terms.plan = &plan_;
  terms.request = &request_;
  terms.attempt = last_number();
  terms.strict = strict_;
  terms.is_extended = is_extended();
  terms.begun = begun_;
  terms.earlier_over = earlier_over_;
  for (const MintAttempt& attempt : attempts_)
    if (attempt.state != AttemptState::refused)
      terms.earlier_over = std::max(terms.earlier_over, attempt.until);
  terms.deadline = deadline_;
  terms.patience = patience_;
  search_ = std::make_unique<PutSearch>(terms);
  search_->start(step);
}

void PutMachine::on_answer(const msg::PutFound& found, const Moment& at,
                           CoordinatorActions* actions) {
  const Step step{at, ids_, *actions};
  if (search_) search_->on_found(found, step);
  settle(step);
}

/// Returns true if the search shows that no later try was acknowledged before this one arrived.
bool PutMachine::rules_out_later_try() const {
  // That try may have gone to another data centre, where one replica is a local quorum.
  const bool is_local = rule_.slots() != (1U << plan_.list.slots.size()) - 1;
  return search_->record().is_empty() && search_->may_have_it() < (is_local ? 1 : rule_.needed());
}

void PutMachine::look_at_search(const Step& step) {
  if (search_->newer_epoch() && !finished_) next_plan_.want(*search_->newer_epoch(), step);
  if (replied_ || next_plan_.is_awaited()) return;
  dead_slots_ = search_->dead_slots();
  earlier_over_ = std::max(earlier_over_, search_->extended_until());
  const PutSearch::Verdict verdict = search_->verdict(step.now());
  if (may_be_overtaken_) {
    if (!rules_out_later_try()) {
      if (verdict == PutSearch::Verdict::open) return;
      return fail(Answer::late, "a retry may have been applied", step);
    }
    may_be_overtaken_ = false;
    if (!try_in_doubt_) return mint_next(step);
  }
  if (request_.follows_extension && try_in_doubt_ && !strict_ &&
      search_->may_miss_extension(rule_.needed())) {
    if (verdict != PutSearch::Verdict::open) last_refusal_ = search_->doubt();
    if (verdict == PutSearch::Verdict::in_doubt) fail_short(step);
    return;
  }
  switch (verdict) {
    case PutSearch::Verdict::open:
      return;
    case PutSearch::Verdict::found:
      return take_found(step);
    case PutSearch::Verdict::nowhere:
      for (MintAttempt& attempt : attempts_) attempt.state = AttemptState::refused;
      try_in_doubt_ = false;
      break;
    case PutSearch::Verdict::in_doubt:
      // Only its site can have made an attempt, so the others need not answer.
      for (MintAttempt& attempt : attempts_)
        if (strict_ && attempt.record.is_empty() && search_->has_said_no(attempt.site.member))
          attempt.state = AttemptState::refused;
      if (!standing() && !try_in_doubt_) break;
      last_refusal_ = search_->doubt();
      // Made again, it could bring back what somebody has seen and deleted since.
      if (strict_ && !KV_PLANTED(mint_in_doubt)) return fail_short(step);
      has_searched_ = true;
      for (const MemberNumber member : search_->silent()) plan_.give_up(member);
      layout_.reset();
  }
  mint_next(step);
}

/// Somebody has the put: what is known of it is spread as if it had been made just now.
void PutMachine::take_found(const Step& step) {
  MintAttempt& found = attempts_.emplace_back();
  found.number = last_number();
  found.state = AttemptState::made;
  found.record = search_->record();
  found.round = search_->round();
  drop_replaced(found, step);
  search_.reset();
  adopt(attempts_.size() - 1, step);
}

/// Removes the siblings that a plain put or delete replaces. A replica that already had the put
/// returns them with it, and no merge would report them, because it would carry them itself.
void PutMachine::drop_replaced(MintAttempt& attempt, const Step& step) {
  const Sibling* const found = sibling_of(attempt.record, request_.put);
  if (found == nullptr || request_.mode != PutMode::over_what_is_there || replied_) return;
  // The later try may have been acknowledged, and somebody may have written since.
  if (found->attempt > (request_.try_number + 1) * msg::kAttemptsPerTry)
    return reply(Answer::unknown, "a later try has made the write", step);
  if (attempt.record.siblings.size() == 1) return;
  const auto is_replaced = [own = *found, this](const Sibling& each) {
    return is_older(each, own) || (is_plain_delete(request_) && !each.tombstone);
  };
  if (std::ranges::none_of(attempt.record.siblings, is_replaced)) return;
  attempt.widened = may_cover(step.now());
  if (!attempt.widened) return fail_short(step);
  std::erase_if(attempt.record.siblings, is_replaced);
}

// Spreading.

void PutMachine::adopt(size_t index, const Step& step) {
  MintAttempt& attempt = attempts_[index];
  const bool lives = sibling_of(attempt.record, request_.put) != nullptr;
  const bool deletes = is_plain_delete(request_) && lives && !attempt.has_covered && !replied_;
  // Every place is to get it, but by this plan none is up. A sounding may still find one.
  const bool site_has_it = attempt.plan_number == next_plan_.number() && !attempt.widened;
  if (!site_has_it && sites_.empty()) return;
  PutSpread::Terms terms;
  terms.plan = &plan_;
  terms.key = request_.key;
  terms.record = attempt.record;
  terms.round = attempt.round;
  // Earlier attempts that were made elsewhere are covered, but what they had seen is worth sending.
  for (size_t i = 0; i < index; ++i) {
    if (attempts_[i].state != AttemptState::made) continue;
    terms.record = merge(terms.record, attempts_[i].record);
    if (!KV_PLANTED(spread_in_the_last_round))
      terms.round = std::min(terms.round, attempts_[i].round);
  }
  terms.patience = patience_;
  terms.strict = strict_;
  terms.deletes = deletes;
  terms.deadline = reply_by_;
  terms.give_up = give_up_;
  terms.sends_max = settings_.sends_max;
  // A mint under an older plan was acknowledged by nobody under this one.
  const MintSite site = site_has_it ? attempt.site : sites_[0];
  adopted_ = index;
  spread_.emplace(std::move(terms), layout_for(site));
  spread_->start(site_has_it ? std::optional(site) : std::nullopt, step);
  if (site_has_it && attempt.durable) spread_->mint_durable(Answer::ok, attempt.provisional, step);
  if (replied_) spread_->after_reply(step);
}

void PutMachine::on_answer(const msg::MintDurable& durable, const Moment& at,
                           CoordinatorActions* actions) {
  const Step step{at, ids_, *actions};
  MintAttempt* const attempt = attempt_of(durable.id);
  if (attempt == nullptr || attempt->durable) return settle(step);
  attempt->durable = durable.answer == Answer::ok;
  const auto index = static_cast<size_t>(attempt - attempts_.data());
  const bool counts = attempt->plan_number == next_plan_.number() && !attempt->widened;
  if (spread_ && adopted_ == index && counts) {
    spread_->mint_durable(durable.answer, attempt->provisional, step);
  }
  settle(step);
}

void PutMachine::on_answer(const msg::Merged& merged, const Moment& at,
                           CoordinatorActions* actions) {
  const Step step{at, ids_, *actions};
  if (spread_) spread_->on_merged(merged, step);
  settle(step);
}

void PutMachine::on_answer(const msg::Done& done, const Moment& at, CoordinatorActions* actions) {
  const Step step{at, ids_, *actions};
  if (spread_) spread_->on_done(done, step);
  settle(step);
}

void PutMachine::on_not_sent(msg::RequestId id, const Moment& at, CoordinatorActions* actions) {
  const Step step{at, ids_, *actions};
  MintAttempt* const attempt = attempt_of(id);
  if (attempt != nullptr && attempt->state == AttemptState::waiting) {
    step.note_timed_out(attempt->site.member);
    refused(*attempt, Answer::unavailable, 0, step);
  } else if (const auto member = take_sounded(id)) {
    step.note_timed_out(*member);
    if (sounding_.due && sounding_.silent.empty()) end_sounding(step);
  } else if (search_ && search_->on_not_sent(id)) {
    // settle() looks at the search.
  } else if (spread_) {
    spread_->on_not_sent(id, step);
  }
  settle(step);
}

/// Members that have fallen silent since the plan was made are not chosen for further copies.
void PutMachine::give_up_silent(const Moment& at) {
  for (const Candidate& candidate : plan_.candidates) {
    if (!(candidate.live || candidate.read_only) || !patience_.is_silent(candidate.member, at))
      continue;
    plan_.give_up(candidate.member);
    layout_.reset();
  }
}

void PutMachine::on_tick(const Moment& at, CoordinatorActions* actions) {
  const Step step{at, ids_, *actions};
  if (at.now >= reply_by_) fail_short(step);
  give_up_silent(at);
  // A new attempt is due later: only those that were there are looked at.
  const size_t count = attempts_.size();
  for (size_t i = 0; i < count; ++i) {
    if (!attempts_[i].is_late(step)) continue;
    step.note_timed_out(attempts_[i].site.member);
    attempt_is_late(attempts_[i], step);
  }
  if (sounding_.due && *sounding_.due <= at.now) sounding_is_over(step);
  if (search_ && !replied_) search_->on_tick(step);
  if (spread_) spread_->on_tick(step);
  settle(step);
}

void PutMachine::on_transfers(const Transfers& transfers, const Moment& at,
                              CoordinatorActions* actions) {
  const Step step{at, ids_, *actions};
  if (replied_) return settle(step);
  Instant end = spread_ ? spread_->on_transfers(transfers) : Instant();
  if (search_) end = std::max(end, search_->on_transfers(transfers));
  for (MintAttempt& attempt : attempts_) {
    if (spread_ || attempt.state == AttemptState::refused) continue;
    const Instant busy_until = transfers.busy_until(attempt.site.member);
    if (attempt.due) attempt.due = std::max(*attempt.due, busy_until);
    end = std::max(end, busy_until);
  }
  if (request_.takes_word) {
    step.wait_for_transfer(end, request_.id, &reply_by_);
    give_up_ = reply_by_ + settings_.grace;
    if (spread_) spread_->extend(reply_by_, give_up_);
  }
  settle(step);
}

void PutMachine::replan(Plan plan, const Moment& at, CoordinatorActions* actions) {
  KV_ASSERT(plan.list.epoch >= plan_.list.epoch);
  const Step step{at, ids_, *actions};
  if (finished_ || !next_plan_.take()) return settle(step);
  spread_.reset();
  adopted_.reset();
  plan_ = std::move(plan);
  begin_plan(step);
  settle(step);
}

void PutMachine::abandon(Answer answer, const std::string& why, const Moment& at,
                         CoordinatorActions* actions) {
  const Step step{at, ids_, *actions};
  if (!replied_ && KV_PLANTED(abandon_puts_as_not_stored)) reply(answer, why, step);
  fail(answer, why, step);
  finished_ = true;
  settle(step);
}

// After every event: is there something to reply, is it over, when to wake.
void PutMachine::settle(const Step& step) {
  is_reply_held_ = false;
  if (spread_) look_at_spread(step);
  if (search_) look_at_search(step);
  if (!replied_ && step.now() >= reply_by_) fail_short(step);
  if (replied_ && !next_plan_.is_awaited()) {
    const bool settled = spread_ ? spread_->is_settled() : !may_be_stored();
    if (settled) finished_ = true;
  }
  if (replied_ && step.now() >= give_up_) finished_ = true;
  step.out.finished = finished_;
  step.out.wake_at.reset();
  if (!finished_) step.out.wake_at = next_wake();
}

void PutMachine::look_at_spread(const Step& step) {
  if (spread_->newer_epoch() && !finished_) next_plan_.want(*spread_->newer_epoch(), step);
  if (replied_ || standing() != adopted_) return;
  if (spread_->quorum().met()) {
    if (!leaves_older()) {
      is_reply_held_ = may_earlier_try_cover(step.now());
      if (!is_reply_held_) reply(Answer::ok, "", step);
      return;
    }
    if (!may_cover(step.now())) return fail_short(step);
    if (!next_plan_.is_awaited()) cover_older(step);
    return;
  }
  if (spread_->is_of_earlier_round() && searches_ < settings_.searches_max &&
      !KV_PLANTED(never_read_again)) {
    // To be read again: those who have the put know the later round by now, or soon.
    attempts_[*adopted_].state = AttemptState::silent;
    has_searched_ = false;
    adopted_.reset();
    spread_.reset();
    return search(step);
  }
  if (spread_->can_be_met() || next_plan_.is_awaited() || spread_->try_not_up(step)) return;
  fail_short(step);
}

/// Returns true if an earlier try that is still running could cover a write which begins after this
/// try's acknowledgement. A plain delete covers every value that is named to it. A plain put covers
/// older timestamps, which a replica with a slow clock may draw as long as it lacks the put.
bool PutMachine::may_earlier_try_cover(Instant now) const {
  if (!try_in_doubt_ || now >= earlier_over_) return false;
  if (request_.mode != PutMode::over_what_is_there) return false;
  if (request_.tombstone) return true;
  return plan_.keyspace->record_kind() != RecordKind::last_write_wins &&
         spread_->quorum().slots() + dead_slots_ < plan_.list.slots.size();
}

// One that is itself covered already, as a search may find it, covers nothing more: its record's
// siblings are others', and what is older than they are is not theirs to cover.
bool PutMachine::leaves_older() const {
  const MintAttempt& attempt = attempts_[*adopted_];
  const bool lives =
      sibling_of(attempt.record, request_.put) != nullptr || KV_PLANTED(cover_though_covered);
  if (attempt.record.kind == RecordKind::last_write_wins)
    return lives && spread_->older().newest() >= attempt.record.newest_timestamp() &&
           spread_->older_remain();
  // Each time it covers more, until no place that counts has anything older.
  return request_.mode == PutMode::over_what_is_there && lives && spread_->older_remain() &&
         !attempt.record.context.covers(spread_->older()) && !KV_PLANTED(leave_older);
}

/// Spreads the same sibling once more, to every place, with a context that covers the older ones.
void PutMachine::cover_older(const Step& step) {
  MintAttempt& attempt = attempts_[*adopted_];
  attempt.record.context.join(spread_->older());
  // Last-write-wins has no covering: the tombstone must become the newest.
  if (attempt.record.kind == RecordKind::last_write_wins) {
    attempt.record.siblings.front().timestamp = spread_->older().newest() + 1us;
    attempt.record.context.see(attempt.record.newest_timestamp());
  }
  attempt.widened = attempt.has_covered = true;
  give_up_silent(step.at);
  adopt(*adopted_, step);
}

bool PutMachine::may_be_stored() const {
  return standing().has_value();
}

std::string PutMachine::facts() const {
  const size_t reached = spread_ ? spread_->quorum().acknowledged() : 0;
  std::string facts =
      to_string(QuorumFacts{reached, rule_.needed(), "acknowledged", 'W', plan_.epoch()});
  if (is_reply_held_) {
    facts += "; an earlier try may still be running";
  } else if (adopted_ && attempts_[*adopted_].widened) {
    facts += "; what it was to replace could not be covered in time";
  }
  if (spread_) facts += spread_->refusals();
  facts += full_disks();
  const bool told = facts.find(last_refusal_) != std::string::npos;  // Of an empty one, too.
  if (!told) facts += "; " + last_refusal_;
  return facts;
}

/// Names the members that the plan leaves out because they are full.
std::string PutMachine::full_disks() const {
  std::set<MemberNumber> members;
  for (const Candidate& candidate : plan_.candidates)
    if (candidate.full && !request_.tombstone) members.insert(candidate.member);
  std::string text;
  for (const MemberNumber member : members) text += "; " + told_by(member, Answer::no_space);
  return text;
}

void PutMachine::fail_short(const Step& step) {
  const auto& slots = plan_.list.slots;
  const auto corrupt = std::count_if(slots.begin(), slots.end(), [this](const Slot& slot) {
    return corrupt_at_.count(reader_of(slot)) != 0;
  });
  fail(shortfall(slots.size(), static_cast<size_t>(corrupt), rule_.needed()), facts(), step);
}

void PutMachine::fail(Answer if_nothing_stored, const std::string& why, const Step& step) {
  if (replied_) return;
  const Answer answer = may_be_stored() ? Answer::unknown : if_nothing_stored;
  const bool needs_more_time =
      is_extended() && (answer == Answer::late || answer == Answer::unknown);
  reply(answer, needs_more_time ? try_too_short_detail(why) : why, step);
}

void PutMachine::reply(Answer answer, std::string detail, const Step& step) {
  msg::PutDone done;
  done.id = request_.id;
  done.answer = answer;
  done.detail = std::move(detail);
  done.epoch = plan_.epoch();
  done.needed = static_cast<uint8_t>(rule_.needed());
  if (spread_) {
    done.slots = static_cast<uint8_t>(spread_->quorum().slots());
    done.hints = static_cast<uint8_t>(spread_->quorum().hints());
  }
  if (answer == Answer::ok) {
    const MintAttempt& attempt = attempts_[*adopted_];
    done.context = context_to_show(request_, attempt.record, attempt.number);
  }
  replied_ = true;
  step.out.reply = std::move(done);
  if (spread_) spread_->after_reply(step);
}

Instant PutMachine::next_wake() const {
  Instant wake = replied_ ? give_up_ : reply_by_;
  if (!replied_) {
    for (const MintAttempt& attempt : attempts_) wake = earlier(wake, attempt.due);
    wake = earlier(wake, sounding_.due);
    if (is_reply_held_) wake = std::min(wake, earlier_over_);
    if (search_) wake = earlier(wake, search_->wake_at());
  }
  if (spread_) wake = std::min(wake, spread_->wake_at());
  return wake;
}

// The part of PutMachine that finds out whether members which gossip does not say are up answer all
// the same: by a read, which stores nothing, so that a put that finds nobody is *unavailable* and
// not *unknown*.

// False if there is nobody to be asked, or they were asked already.
bool PutMachine::sound_out(const Step& step) {
  if (std::exchange(sounding_.done, true)) return false;
  const Duration left = step.until(deadline_);
  Duration patience{};
  for (const Slot& slot : plan_.list.slots) {
    for (MemberNumber member : members_of(slot)) {
      const Candidate& candidate = plan_.candidate(member);
      if (candidate.up || candidate.full) continue;
      msg::Read read;
      read.id = step.ids.draw();
      read.epoch = plan_.epoch();
      read.time_left = left;
      read.keyspace = plan_.keyspace->id;
      read.key = request_.key;
      read.digest_only = true;
      sounding_.silent.emplace_back(read.id, member);
      patience = candidate.patience;
      step.send(member, std::move(read));
    }
  }
  if (sounding_.silent.empty()) return false;
  sounding_.sent = step.now();
  sounding_.due = step.now() + patience_with_not_up(patience, left);
  return true;
}

std::optional<MemberNumber> PutMachine::take_sounded(msg::RequestId id) {
  auto& silent = sounding_.silent;
  const auto found =
      std::find_if(silent.begin(), silent.end(), [id](const auto& one) { return one.first == id; });
  if (found == silent.end()) return std::nullopt;
  const MemberNumber member = found->second;
  silent.erase(found);
  return member;
}

// Whatever it answers: it does.
void PutMachine::on_answer(const msg::ReadDone& done, const Moment& at,
                           CoordinatorActions* actions) {
  const Step step{at, ids_, *actions};
  if (const auto member = take_sounded(done.id)) sounded(*member, step);
  settle(step);
}

void PutMachine::sounding_is_over(const Step& step) {
  for (const auto& [id, member] : sounding_.silent) step.note_timed_out(member);
  end_sounding(step);
}

void PutMachine::sounded(MemberNumber member, const Step& step) {
  step.note_answered(member, sounding_.sent, false);
  // One that answers too late is owed a repair already, and is known to the next put.
  if (!sounding_.due) return;
  plan_.hear(member);
  layout_.reset();
  const auto sites = mint_sites(plan_, hints_count_);
  const bool is_enough = !sites.empty() && rule_.is_met(layout_for(sites[0]).reachable());
  if (is_enough || sounding_.silent.empty()) end_sounding(step);
}

// The sites that were tried stay in their order; those that were heard come after them.
void PutMachine::end_sounding(const Step& step) {
  sounding_.due.reset();
  if (replied_ || next_plan_.is_awaited()) return;
  for (const MintSite& site : mint_sites(plan_, hints_count_)) {
    const bool is_known = std::any_of(sites_.begin(), sites_.end(), [&](const MintSite& known) {
      return known.member == site.member;
    });
    if (!is_known) sites_.push_back(site);
  }
  go_on(step);
}

}  // namespace kv
