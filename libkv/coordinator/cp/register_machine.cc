#include "libkv/coordinator/cp/register_machine.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "libkv/base/assert.h"
#include "libkv/base/limits.h"
#include "libkv/base/planted.h"
#include "libkv/base/thresholds.h"
#include "libkv/model/register_ancestry.h"
#include "libkv/protocol/messages/detail_codes.h"

namespace kv {

namespace {

/// Two questions to owner and successor of every slot, and then some.
constexpr size_t kIdsOfRound = 64;

constexpr const char* kDisksAreFull = "the disks of most of the key's replicas are full";

/// No record has had this version.
constexpr Version kNoVersion{0, ~uint64_t{0}};

/// Returns true if the version that a change was first made over may come after that change, which
/// is now made over `held`. That version may be another change in doubt, and be made again later.
bool may_follow(const std::optional<Version>& made_over, const Record& held, Round round) {
  return made_over && made_over->client != 0 && !has_had(held, round, *made_over) &&
         !KV_PLANTED(keep_a_lost_made_over);
}

/// Returns true if the members for which `counts` holds can decide on a key of these slots.
template <typename Predicate>
bool is_majority(std::span<const Slot> slots, const Predicate& counts) {
  const QuorumRule::Part quorum = register_quorum(slots);
  size_t counted = 0;
  for (size_t i = 0; i < slots.size(); ++i)
    if (quorum.has(i) && std::ranges::all_of(members_of(slots[i]), counts)) ++counted;
  return counted >= quorum.needed;
}

enum class Fate { done, not_done, unknown };

/// A settler may have committed the attempt since, so a missing intent alone shows nothing.
Fate fate_of_staged_lock(const RegisterRequest& lock, const Record& held, Round round,
                         std::span<const Ballot> ancestors) {
  if (!lock.in_doubt) return Fate::not_done;
  if (held.intent.is_of(lock.change->intent->attempt)) return Fate::done;
  if (KV_PLANTED(txn_staged_lock_gone_means_lost)) return Fate::not_done;
  if (const PutId& put = lock.change->put; put != PutId()) {
    if (has_had(held, round, put)) return Fate::done;
    if (lock.made_over && has_had(held, round, *lock.made_over)) return Fate::not_done;
  }
  return descends_from(ancestors, lock.made_in, lock.made_over)
      .transform([](bool descends) { return descends ? Fate::done : Fate::not_done; })
      .value_or(Fate::unknown);
}

/// The record's last versions, or else its ancestors, show whether a change has been made before.
Fate fate_of(const RegisterRequest& request, const Record& held, Round round,
             const RegisterDraft& draft, std::span<const Ballot> ancestors) {
  if (KV_PLANTED(make_again)) return Fate::not_done;
  if (request.is_staged_lock()) return fate_of_staged_lock(request, held, round, ancestors);
  if (request.verb() == ChangeVerb::commit) {
    if (draft.intent().is_of(request.change->intent->attempt))
      return draft.intent()->is_committed ? Fate::done : Fate::not_done;
    if (!request.in_doubt) return Fate::not_done;
  } else if (request.is_step()) {
    return Fate::not_done;
  }
  const PutId& put = request.change->put;
  if (has_had(held, round, put) || draft.has(put)) return Fate::done;
  const bool is_certain =
      !request.in_doubt || (request.made_over && has_had(held, round, *request.made_over));
  if (is_certain) return Fate::not_done;
  if (!request.has_all_rounds && !KV_PLANTED(judge_by_some_rounds)) return Fate::unknown;
  const std::optional<bool> descends = descends_from(ancestors, request.made_in, request.made_over);
  if (!descends || KV_PLANTED(ignore_ancestry)) return Fate::unknown;
  return *descends ? Fate::done : Fate::not_done;
}

/// Returns true if a lock may wait for this intent. A transaction that holds other locks waits only
/// for younger ones, so there is no deadlock ("wait-die":
/// Rosenkrantz, Stearns and Lewis, 1978).
bool may_wait_for(const Intent& held, const RegisterRequest& lock) {
  const Intent& own = *lock.change->intent;
  return lock.key.view() == own.primary || held.is_committed ||
         std::tie(own.began, own.attempt.client) <= std::tie(held.began, held.attempt.client);
}

/// The answer *busy* makes the transaction give up its attempt.
RegisterMachine::Outcome try_lock(RegisterMachine::Asked& asked, RegisterDraft* draft) {
  RegisterRequest& request = asked.request;
  const auto outcome = [draft](Answer answer) {
    return RegisterMachine::Outcome{answer, draft->version(), draft->record()};
  };
  const SharedIntent& held = draft->intent();
  const Intent& own = *request.change->intent;
  // A record holds the new value beside the old one.
  constexpr size_t kBothBytesMax = limits::value_bytes_max_ceiling + limits::transaction_bytes_max;
  if (request.key.view() != own.primary &&
      draft->value_bytes() + request.stored_bytes() > kBothBytesMax)
    return outcome(Answer::invalid);
  if (request.change->continues()) {
    if (!held.is_of(own.attempt) || held->is_committed || held->primary != own.primary)
      return outcome(Answer::busy);
    // The first transaction that continues a hold may have committed already.
    if (held->continued_by != PutId() && !KV_PLANTED(txn_continue_twice))
      return outcome(held->continued_by == own.continued_by ? Answer::ok : Answer::busy);
    return outcome(draft->lock(*request.change, request.key.view()) ? Answer::ok
                                                                    : Answer::conflict);
  }
  if (held.is_of(own.attempt)) return outcome(Answer::ok);
  // Somebody may have seen the lock and aborted it, which leaves no trace.
  if (request.in_doubt && !KV_PLANTED(txn_remake_locks_in_doubt)) return outcome(Answer::busy);
  if (held) return {Answer::busy, {}, {}, may_wait_for(*held, request) ? held : SharedIntent()};
  const uint64_t bytes_max = request.change->old_bytes_max;
  if (bytes_max != 0 && draft->value_bytes() > bytes_max) return outcome(Answer::invalid);
  if (!draft->lock(*request.change, request.key.view())) return outcome(Answer::conflict);
  request.in_doubt = asked.is_new_doubt = true;
  return outcome(Answer::ok);
}

bool is_new_lock(const RegisterRequest& request) {
  return request.verb() == ChangeVerb::lock && !request.in_doubt;
}

/// Returns true if the step's round must end with an accept, after which no staged lock under an
/// earlier ballot can be agreed.
bool fences(const RegisterRequest& request, const SharedIntent& held) {
  if (request.verb() == ChangeVerb::fence)
    return !held.is_of(request.change->intent->attempt) && !KV_PLANTED(txn_fence_without_accept);
  return request.verb() == ChangeVerb::drop && request.change->intent->is_staged &&
         request.is_at_primary();
}

/// Returns true if other keys' locks may wait for this step, even if its own key has no intent.
bool decides_other_locks(const RegisterRequest& request) {
  if (request.verb() == ChangeVerb::drop) return request.is_at_primary();
  return request.is_step() && request.verb() != ChangeVerb::read &&
         request.verb() != ChangeVerb::lock;
}

bool may_grow(const Record& record, const RegisterChange& change) {
  return change.value.size() > record.value_bytes() ||
         std::ranges::all_of(record.siblings, &Sibling::tombstone);
}

bool may_have_expired(const Record& record, WallTime latest) {
  const bool has_change = record.intent && record.intent->change;
  return has_expired(record, latest) || (has_change && record.intent->change->expiry);
}

}  // namespace

RegisterMachine::RegisterMachine(const RegisterSettings& settings, std::vector<Asked> asked,
                                 Plan plan, msg::RequestId base, uint64_t seed,
                                 std::optional<RegisterLead> lead)
    : settings_(settings),
      key_{plan.keyspace->id, asked.front().request.keyspace, asked.front().request.key},
      asked_(std::move(asked)),
      plan_(std::make_unique<const Plan>(std::move(plan))),
      ids_(base),
      random_(seed),
      pause_(settings.pause_min),
      lead_(std::move(lead)) {
  KV_ASSERT(plan_->keyspace->kind == KeyspaceKind::cp);
}

void RegisterMachine::start(const Moment& at, CoordinatorActions* actions) {
  const Step step{at, ids_, *actions};
  begin_round(step);
  settle(step);
}

void RegisterMachine::add(Asked asked, const Moment& at, CoordinatorActions* actions) {
  asked_.push_back(std::move(asked));
  has_joined_ = true;
  settle({at, ids_, *actions});
}

bool RegisterMachine::has_writes() const {
  return std::ranges::any_of(asked_, [](const Asked& each) {
    return each.request.verb() == ChangeVerb::put || each.request.verb() == ChangeVerb::commit ||
           each.request.is_staged_lock();
  });
}

bool RegisterMachine::serves_others() const {
  return std::any_of(asked_.begin(), asked_.end(),
                     [](const Asked& asked) { return asked.request.handed_on; });
}

size_t RegisterMachine::bytes() const {
  size_t bytes = key_.key.size() + record_.value_bytes() + answers_.bytes();
  for (const Asked& asked : asked_) bytes += asked.request.bytes();
  return bytes;
}

// Rounds.

void RegisterMachine::begin_round(const Step& step) {
  for (Asked& asked : asked_) {
    asked.outcome.reset();
    asked.is_new_doubt = false;
  }
  reserved_bytes_.reset();
  refuse_staged_locks(step);
  if (asked_.empty() || ids_.left() < kIdsOfRound) {
    phase_ = Phase::over;
    return;
  }
  is_leading_ = may_lead(step.at);
  if (!is_leading_) return bid(step);
  const RegisterLead lead = *std::exchange(lead_, std::nullopt);
  ballot_ = lead.next;
  decide(lead.record, lead.round, KV_PLANTED(tell_from_memory), step);
}

bool RegisterMachine::may_lead(const Moment& at) {
  if (!lead_ || lead_->next.epoch != row().changed || lead_->map_round != row().round) return false;
  // Only the answers to a prepare tell whether the keyspace has reached its size limit.
  const auto must_prepare = [this](const Asked& asked) {
    const RegisterRequest& request = asked.request;
    return request.in_doubt || request.prepares() || needs_reservation(request, lead_->record) ||
           (plan_->keyspace->bytes_max != 0 && request.change && !request.is_staged_lock() &&
            may_grow(lead_->record, *request.change));
  };
  return std::ranges::none_of(asked_, must_prepare) &&
         (!lead_->lacks_value || replaces_value_of_lead(asked_.front().request, at));
}

bool RegisterMachine::replaces_value_of_lead(const RegisterRequest& request, const Moment& at) {
  if (KV_PLANTED(lead_without_its_value)) return true;
  if (request.verb() != ChangeVerb::put || request.change->renews || !has_room()) return false;
  RegisterDraft draft(lead_->record, lead_->round, at.best_guess(), &random_);
  return !draft.intent() && !draft.has(request.change->put) && draft.make(*request.change);
}

/// Refuses the staged locks that have lost their ballot. A round for them would only disturb the
/// request that has taken it.
void RegisterMachine::refuse_staged_locks(const Step& step) {
  if (KV_PLANTED(txn_stage_under_any_ballot)) return;
  const Ballot next = lead_ ? lead_->next : Ballot();
  std::erase_if(asked_, [&](const Asked& asked) {
    const RegisterRequest& request = asked.request;
    if (!request.is_staged_lock() || request.in_doubt) return false;
    if (lead_ && request.change->ballot == next) return false;
    fail(asked, Answer::busy, "", step);
    return true;
  });
}

/// Returns true if a staged lock can follow the read that the present round has prepared. Such a
/// lock can neither reserve space nor check the keyspace's size.
bool RegisterMachine::can_stage(const RegisterRequest& read) const {
  const size_t old_bytes = record_.value_bytes();
  const size_t new_bytes = read.change->renews ? old_bytes : read.change->value.size();
  return !record_.intent && old_bytes + new_bytes <= thresholds.lead_value_bytes_max &&
         !is_at_limit_ && has_room();
}

void RegisterMachine::bid(const Step& step) {
  lead_.reset();
  time_ = std::max(time_ + 1, static_cast<uint64_t>(microseconds_of(step.at.best_guess())));
  ballot_ = {KV_PLANTED(bid_without_epoch) ? 1 : row().changed, time_, random_.next(), 0};
  record_ = {};
  has_joined_ = false;
  oldest_in_doubt_ = {};
  for (const Asked& asked : asked_) {
    if (lacks_ancestors(asked.request)) oldest_in_doubt_ = std::ranges::min(asked.request.made_in);
    if (is_new_lock(asked.request))
      reserved_bytes_ = std::max(reserved_bytes_.value_or(0), asked.request.stored_bytes());
  }
  ask(msg::RegisterVerb::prepare, step);
  phase_ = Phase::preparing;
}

/// Once one replica has accepted a lock, a majority must store its end. So unless the record is
/// small, a majority reserves the space before.
bool RegisterMachine::needs_reservation(const RegisterRequest& request, const Record& held) const {
  if (!is_new_lock(request)) return false;
  const size_t bytes = request.stored_bytes();
  return reserved_bytes_ < bytes && held.value_bytes() + bytes > thresholds.lead_value_bytes_max;
}

void RegisterMachine::refuse_new_locks(const Step& step) {
  std::erase_if(asked_, [&](const Asked& asked) {
    if (!is_new_lock(asked.request)) return false;
    fail(asked, Answer::unavailable,
         has_room() ? "the disks of the key's replicas are too full to lock this much data: use "
                      "smaller transactions, or free some space"
                    : kDisksAreFull,
         step);
    return true;
  });
}

/// Returns true if the request's rounds go further back than the ancestors that were asked for.
bool RegisterMachine::lacks_ancestors(const RegisterRequest& request) const {
  return !request.made_in.empty() &&
         (oldest_in_doubt_ == Ballot() || std::ranges::min(request.made_in) < oldest_in_doubt_);
}

void RegisterMachine::ask(msg::RegisterVerb verb, const Step& step) {
  msg::RegisterStep question;
  question.epoch = plan_->epoch();
  for (const Asked& asked : asked_)
    question.time_left = std::max(question.time_left, asked.request.deadline - step.now());
  patience_ = Patience(plan_->patience, question.time_left);
  question.keyspace = plan_->keyspace->id;
  question.key = key_.key;
  question.verb = verb;
  question.ballot = ballot_;
  if (verb == msg::RegisterVerb::accept) {
    question.record = record_;
    question.parent = parent_;
    question.settles = settles_;
    question.locks = locks_;
  } else {
    question.locks = reserved_bytes_.has_value();
    question.locked_value_bytes = reserved_bytes_ ? *reserved_bytes_ + missing_bytes_ : 0;
    question.oldest_in_doubt = oldest_in_doubt_;
  }
  due_ = step.now() + answers_.ask(*plan_, std::move(question), step);
  paused_before_ = step.at.paused;
}

/// Extends a step whose time is over, if a pause or a backlog may be the reason. That is as safe as
/// the extension in on_transfers().
void RegisterMachine::wait_longer(const Step& step) {
  if (phase_ == Phase::pausing || !due_ || step.now() < *due_) return;
  *due_ += step.at.paused - std::exchange(paused_before_, step.at.paused);
  if (step.now() < *due_) return;
  if (is_leading_ ? KV_PLANTED(lead_without_patience) : answers_.has_refusal()) return;
  due_ = answers_.patient_until(*plan_, patience_, record_.value_bytes(), step.at).value_or(*due_);
}

void RegisterMachine::look(const Step& step) {
  const bool is_met = answers_.agreed() >= majority();
  if (phase_ == Phase::accepting && is_met) return agreed(step);
  if (phase_ == Phase::preparing && is_met) {
    const bool everywhere = std::any_of(
        asked_.begin(), asked_.end(), [](const Asked& asked) { return asked.request.everywhere; });
    const msg::RegisterTold newest = *answers_.newest();
    const msg::RegisterTold* held = answers_.held(everywhere);
    // A request that joined later may know of a change made since: only an accept rules that out.
    const bool is_sure = held != nullptr && held->record.ballot == newest.record.ballot &&
                         (!has_joined_ || KV_PLANTED(tell_who_joined));
    // The last answer may save an accept, for which the disks have no room.
    if (!is_sure && !answers_.all_told() && pause_ == settings_.pause_min && !has_room()) return;
    if (reserved_bytes_ &&
        answers_.missing_bytes() > missing_bytes_ + thresholds.lead_value_bytes_max) {
      missing_bytes_ = answers_.missing_bytes();
      return begin_round(step);
    }
    return decide(newest.record, newest.round, is_sure, step);
  }
  if (answers_.possible() >= majority()) return;
  // Where nobody has accepted, nothing is in doubt: the last answers are worth a moment.
  if (phase_ == Phase::accepting && answers_.is_outbid() && !answers_.all_told()) return;
  if (phase_ == Phase::accepting && answers_.all_outbid()) clear_new_doubts();
  try_again(step);
}

/// Returns true if a majority can take a value: else a few might, and leave it in doubt.
bool RegisterMachine::has_room() const {
  return is_majority(plan_->list.slots,
                     [this](MemberNumber member) { return !plan_->candidate(member).full; });
}

/// Returns true if no majority is left without the members that are down, or have answered nobody
/// for the patience.
bool RegisterMachine::is_majority_silent(const Moment& at) const {
  if (at.routing == nullptr || KV_PLANTED(wait_for_dark_members)) return false;
  const Duration patience = plan_->patience + patience_for(record_.value_bytes());
  const auto is_heard = [&](MemberNumber member) {
    return at.routing->silence_of(member, at.now) < patience;
  };
  return !is_majority(plan_->list.slots, is_heard);
}

void RegisterMachine::clear_new_doubts() {
  for (Asked& asked : asked_) {
    if (!asked.is_new_doubt) continue;
    asked.request.in_doubt = false;
    asked.request.made_over.reset();
    asked.request.made_in.clear();
  }
}

/// `is_sure`: enough slots hold this record, so that it can be told of.
void RegisterMachine::decide(const Record& held, Round round, bool is_sure, const Step& step) {
  if (step.at.disputed && may_have_expired(held, step.at.latest())) {
    // Nobody can tell whether the value still exists.
    for (const Asked& asked : std::exchange(asked_, {}))
      fail(asked, Answer::unavailable, kTimeIsDisputed, step);
    return begin_round(step);
  }
  judged_at_ = step.at.best_guess();
  RegisterDraft draft(held, round, judged_at_, &random_);
  bool must_accept = false, adds_value = false, decides_locks = false;
  size_t taken = 0;
  std::vector<Asked> unknown, too_large, over_limit;
  const bool has_room = this->has_room();
  is_at_limit_ = !is_leading_ && plan_->keyspace->bytes_max != 0 && answers_.is_at_limit();
  for (auto asked = asked_.begin(); asked != asked_.end() && taken < settings_.changes_max;) {
    RegisterRequest& request = asked->request;
    ++taken;
    decides_locks |= decides_other_locks(request);
    if (request.only_reads()) {
      (asked++)->outcome = Outcome{};
      continue;
    }
    request.held_bytes = draft.value_bytes();
    const Fate fate = fate_of(request, held, round, draft, answers_.ancestors_of(held.ballot));
    if ((fate == Fate::unknown && lacks_ancestors(request)) || needs_reservation(request, held)) {
      ++asked;  // It came after the prepare was sent, and waits for the next one.
      continue;
    }
    if (fate == Fate::done) {
      (asked++)->outcome = Outcome{Answer::ok, request.change->put};
      continue;
    }
    if (fate == Fate::unknown) {
      unknown.push_back(std::move(*asked));
      asked = asked_.erase(asked);
      continue;
    }
    if (!has_room && !request.in_doubt && request.stored_bytes() > 0) {
      too_large.push_back(std::move(*asked));
      asked = asked_.erase(asked);
      continue;
    }
    // Beneath an intent the value may be outdated, so the change waits for that first.
    const bool is_current = !draft.intent() || request.change->continues();
    if (is_at_limit_ && !request.in_doubt && is_current && draft.would_grow(*request.change)) {
      over_limit.push_back(std::move(*asked));
      asked = asked_.erase(asked);
      continue;
    }
    must_accept |= request.in_doubt || fences(request, draft.intent());
    asked->outcome = make(*asked, held, round, &draft);
    adds_value |= asked->outcome->answer == Answer::ok && request.stored_bytes() > 0;
    ++asked;
  }
  for (const Asked& asked : unknown)
    fail(asked, Answer::unknown, "whether an earlier try has made the change cannot be told", step);
  for (const Asked& asked : too_large) fail(asked, Answer::unavailable, kDisksAreFull, step);
  for (const Asked& asked : over_limit)
    fail(asked, Answer::denied, size_limit_text(*plan_->keyspace), step);
  // A read takes effect at the end of the round, or just before a lock that this round has made.
  if (held.intent && draft.intent().is_of(held.intent->attempt)) {
    for (Asked& asked : asked_)
      if (asked.outcome && asked.request.only_reads() &&
          asked.request.is_blocked_by(draft.intent()))
        asked.outcome->blocker = draft.intent();
  }
  locks_ = draft.intent() && !held.intent;
  settles_ =
      (decides_locks || held.intent || locks_) && !adds_value && (!has_room || has_met_full_disk_);
  round_ = round;
  parent_ = parent_ballot(held, round);
  if (draft.has_changed()) {
    record_ = draft.record();
  } else {
    record_ = held;
  }
  if ((is_sure || KV_PLANTED(tell_without_accept)) && !draft.has_changed() && !must_accept)
    return agreed(step);
  record_.kind = RecordKind::linearizable;
  record_.ballot = ballot_;
  ask(msg::RegisterVerb::accept, step);
  phase_ = Phase::accepting;
}

/// Makes a change that has not been made before, if it can be made.
RegisterMachine::Outcome RegisterMachine::make(Asked& asked, const Record& held, Round round,
                                               RegisterDraft* draft) {
  RegisterRequest& request = asked.request;
  if (request.is_staged_lock()) {
    // The transaction has judged the record that it prepared. A fence ahead of the lock in this
    // round has already found the intent missing.
    const bool is_as_prepared =
        request.change->ballot == ballot_ && &asked == &asked_.front() && !draft->has_changed();
    if (request.in_doubt || draft->intent() ||
        (!is_as_prepared && !KV_PLANTED(txn_stage_under_any_ballot)))
      return {Answer::busy, draft->version(), draft->record()};
    request.made_in = {ballot_};
    request.made_over = version_of(held, round);
  }
  if (request.verb() == ChangeVerb::lock) return try_lock(asked, draft);
  if (request.is_blocked_by(draft->intent())) return {Answer::busy, {}, {}, draft->intent()};
  const Version before = draft->version();
  const bool is_met =
      request.is_step() ? draft->resolve(*request.change) : draft->make(*request.change);
  const Answer answer = is_met ? Answer::ok : Answer::conflict;
  // These steps can be repeated safely, so they are never in doubt.
  if (request.is_step() && request.verb() != ChangeVerb::commit)
    return {answer, draft->version(), draft->record()};
  const bool is_first = !request.in_doubt || KV_PLANTED(made_over_the_last);
  const bool is_made = request.is_step() ? is_met : draft->version() != before;
  if (is_made) request.made_in.push_back(ballot_);
  if (is_made && is_first) {
    request.in_doubt = asked.is_new_doubt = true;
    request.made_over = version_of(held, round);
  } else if (is_made && may_follow(request.made_over, held, round)) {
    request.made_over = kNoVersion;
  }
  return {answer, draft->version()};
}

void RegisterMachine::agreed(const Step& step) {
  Ballot next = ballot_;
  if (phase_ == Phase::accepting) {
    ++next.step;
    send_copies(step);
  }
  const auto prepares = [](const Asked& asked) { return asked.request.prepares(); };
  if (phase_ == Phase::accepting || std::ranges::any_of(asked_, prepares))
    lead_.emplace(record_, next, round_, row().round);
  const RegisterFacts facts = this->facts();
  std::vector<Asked> later;
  for (Asked& asked : asked_) {
    if (!asked.outcome) {
      later.push_back(std::move(asked));
      continue;
    }
    if (asked.outcome->blocker) {
      blocked_.push_back(std::move(asked));
      continue;
    }
    const Record& record = asked.outcome->found ? *asked.outcome->found : record_;
    const Version version = asked.outcome->version.value_or(version_of(record_, round_));
    ClientReply reply =
        reply_to(asked.request, asked.outcome->answer, version, record, judged_at_, facts);
    if (asked.request.prepares() && can_stage(asked.request))
      std::get<msg::PutDone>(reply).made_in = {next};
    step.out.replies.emplace_back(asked.client, std::move(reply));
    step.out.arrivals.push_back(asked.request.arrived);
  }
  asked_ = std::move(later);
  pause_ = settings_.pause_min;
  begin_round(step);
}

/// Else a copy that is being filled would never be level with a key that is written all the time.
void RegisterMachine::send_copies(const Step& step) const {
  for (const MemberNumber member : answers_.silent()) {
    msg::Merge copy;
    copy.id = step.ids.draw();
    copy.epoch = plan_->epoch();
    copy.time_left = 1s;
    copy.keyspace = plan_->keyspace->id;
    copy.key = key_.key;
    copy.record = record_;
    copy.round = row().floor;  // As old as it can be: read before a purge it is refused.
    step.send(member, std::move(copy));
  }
}

void RegisterMachine::try_again(const Step& step) {
  if (answers_.lacks_space() && !answers_.is_outbid()) {
    has_met_full_disk_ = true;
    if (phase_ == Phase::preparing && !answers_.has_refusal()) refuse_new_locks(step);
  }
  // Replicas fetch the map of a request before they answer it.
  const bool has_missed_purge = answers_.purge_epoch() > plan_->epoch();
  if (has_missed_purge) step.out.replan = answers_.purge_epoch();
  // A transaction runs at its primary's coordinator, so the leads of its other keys are often old
  // although nobody competes. A hot key's puts, in contrast, are faster when they are handed on.
  const auto is_lock = [](const Asked& asked) { return asked.request.verb() == ChangeVerb::lock; };
  if (is_leading_ && answers_.is_outbid() && !has_missed_purge &&
      std::ranges::all_of(asked_, is_lock))
    return begin_round(step);
  phase_ = Phase::pausing;
  step.out.outbid = answers_.is_outbid();
  const auto jitter = random_.below(static_cast<uint64_t>(pause_.count()) + 1);
  due_ = step.now() + pause_ / 2 + Duration(static_cast<int64_t>(jitter));
  pause_ = doubled(pause_, settings_.pause_max);
}

// Events.

void RegisterMachine::on_answer(msg::RegisterTold told, const Moment& at,
                                CoordinatorActions* actions) {
  const Step step{at, ids_, *actions};
  time_ = std::max(time_, told.time);
  const bool is_behind = told.answer == Answer::stale_epoch || told.answer == Answer::not_replica;
  if (is_behind && told.epoch > plan_->epoch()) step.out.replan = told.epoch;
  wait_longer(step);
  const bool is_in_time = !due_ || at.now < *due_;
  if (is_in_time && answers_.take(std::move(told), step) && phase_ != Phase::pausing) look(step);
  settle(step);
}

void RegisterMachine::on_not_sent(msg::RequestId id, const Moment& at,
                                  CoordinatorActions* actions) {
  const Step step{at, ids_, *actions};
  if (answers_.not_sent(id) && phase_ != Phase::pausing) look(step);
  settle(step);
}

void RegisterMachine::on_tick(const Moment& at, CoordinatorActions* actions) {
  const Step step{at, ids_, *actions};
  fail_late(step);
  wait_longer(step);
  if (asked_.empty()) {
    phase_ = Phase::over;
  } else if (due_ && at.now >= *due_) {
    if (phase_ != Phase::pausing) answers_.give_up(step);
    if (is_majority_silent(at)) return abandon(Answer::unavailable, shortfall(), at, actions);
    phase_ == Phase::pausing ? begin_round(step) : try_again(step);
  }
  settle(step);
}

/// A member that answered early and then lost its disk does no harm, however long the step takes:
/// before it returns to rounds its row changes, and it is compared with the late ones. SlotAnswers
/// detects a purge during the step.
void RegisterMachine::on_transfers(const Transfers& transfers, const Moment& at,
                                   CoordinatorActions* actions) {
  const Step step{at, ids_, *actions};
  if (phase_ == Phase::pausing || !due_ || at.now >= *due_) return settle(step);
  const Instant end = answers_.busy_until(transfers);
  due_ = std::max(*due_, end);
  for (Asked& asked : asked_)
    if (asked.request.takes_word)
      step.wait_for_transfer(end, asked.request.id, &asked.request.deadline, asked.client);
  settle(step);
}

void RegisterMachine::replan(Plan plan, const Moment& at, CoordinatorActions* actions) {
  KV_ASSERT(plan.list.epoch >= plan_->list.epoch);
  const Step step{at, ids_, *actions};
  plan_ = std::make_unique<const Plan>(std::move(plan));
  begin_round(step);
  settle(step);
}

void RegisterMachine::abandon(Answer answer, const std::string& why, const Moment& at,
                              CoordinatorActions* actions) {
  const Step step{at, ids_, *actions};
  for (const Asked& asked : asked_) fail(asked, answer, why, step);
  asked_.clear();
  phase_ = Phase::over;
  settle(step);
}

// Failing.

/// *unknown* where a change may have been made.
void RegisterMachine::fail(const Asked& asked, Answer answer, const std::string& why,
                           const Step& step) {
  const bool may_be_made = asked.request.change && asked.request.in_doubt;
  step.out.replies.emplace_back(
      asked.client,
      refusal_of(asked.request, may_be_made ? Answer::unknown : answer, why, facts()));
  step.out.arrivals.push_back(asked.request.arrived);
}

std::string RegisterMachine::shortfall() const {
  std::string why =
      to_string(QuorumFacts{answers_.agreed(), majority(), "agreed", 'R', plan_->epoch()});
  if (!answers_.last_refusal().empty()) why += "; " + answers_.last_refusal();
  return why;
}

void RegisterMachine::fail_late(const Step& step) {
  std::erase_if(asked_, [&](const Asked& asked) {
    const bool is_late = step.now() >= asked.request.deadline;
    if (is_late) fail(asked, Answer::unavailable, shortfall(), step);
    return is_late;
  });
}

void RegisterMachine::settle(const Step& step) {
  step.out.finished = phase_ == Phase::over;
  if (step.out.finished) return;
  step.out.wake_at = due_;
  for (const Asked& asked : asked_)
    step.out.wake_at = earlier(step.out.wake_at, asked.request.deadline);
}

}  // namespace kv
