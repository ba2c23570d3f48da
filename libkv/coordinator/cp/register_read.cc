#include "libkv/coordinator/cp/register_read.h"

#include <algorithm>
#include <utility>

#include "libkv/base/assert.h"
#include "libkv/base/planted.h"

namespace kv {

RegisterRead::RegisterRead(RegisterRequest request, Plan plan, msg::RequestId base)
    : request_(std::move(request)),
      plan_(std::make_unique<const Plan>(std::move(plan))),
      ids_(base) {
  KV_ASSERT(plan_->keyspace->kind == KeyspaceKind::cp);
}

void RegisterRead::start(const Moment& at, CoordinatorActions* actions) {
  const Step step{at, ids_, *actions};
  msg::RegisterStep read;
  read.epoch = plan_->epoch();
  read.time_left = step.until(request_.deadline);
  patience_ = Patience(plan_->patience, read.time_left);
  read.keyspace = plan_->keyspace->id;
  read.key = request_.key;
  const Duration patience = answers_.ask(*plan_, std::move(read), step);
  due_ = std::min(request_.deadline, at.now + patience);
  settle(step);
}

void RegisterRead::settle(const Step& step) const {
  if (!step.out.finished) step.out.wake_at = due_;
}

void RegisterRead::go_on_as_round(const Step& step) {
  step.out.needs_round = true;
  step.out.finished = true;
}

void RegisterRead::look(const Step& step) {
  const size_t majority = majority_of(plan_->list.slots);
  const msg::RegisterTold* held = answers_.held(request_.everywhere);
  if (KV_PLANTED(read_any_majority) && answers_.agreed() >= majority) held = answers_.newest();
  const bool looks = request_.verb() == ChangeVerb::look;
  if (looks && KV_PLANTED(txn_trust_the_newest_primary) && answers_.agreed() >= majority)
    held = answers_.newest();
  const bool expires = held != nullptr && !looks && has_expired(held->record, step.at.latest());
  const bool ignores_intent =
      expires && held->record.intent && KV_PLANTED(txn_expire_beneath_intents);
  if (held != nullptr && request_.is_blocked_by(held->record.intent) && !ignores_intent) {
    blocker_ = held->record.intent;
    go_on_as_round(step);
  } else if (held != nullptr && (!expires || ignores_intent || KV_PLANTED(read_expired))) {
    const RegisterFacts facts{plan_->epoch(), answers_.agreed(), majority};
    step.out.reply = reply_to(request_, Answer::ok, version_of(held->record, held->round),
                              held->record, step.at.wall, facts);
    if (request_.counts_before)
      std::get<msg::PutDone>(*step.out.reply).was_unchanged =
          answers_.unchanged_since(*request_.counts_before, held->record.ballot) >= majority;
    step.out.finished = true;
  } else if (expires || answers_.all_told() || answers_.possible() < majority) {
    go_on_as_round(step);
  }
}

void RegisterRead::on_answer(msg::RegisterTold told, const Moment& at,
                             CoordinatorActions* actions) {
  const Step step{at, ids_, *actions};
  if (answers_.take(std::move(told), step)) look(step);
  settle(step);
}

void RegisterRead::on_not_sent(msg::RequestId id, const Moment& at, CoordinatorActions* actions) {
  const Step step{at, ids_, *actions};
  if (answers_.not_sent(id)) look(step);
  settle(step);
}

/// Until a majority has answered, a round would only wait for the same replicas, and add to their
/// load.
std::optional<Instant> RegisterRead::patient_until(const Moment& at) {
  if (at.now >= request_.deadline || answers_.has_refusal() ||
      answers_.agreed() >= majority_of(plan_->list.slots))
    return std::nullopt;
  return answers_.patient_until(*plan_, patience_, 0, at);
}

void RegisterRead::on_tick(const Moment& at, CoordinatorActions* actions) {
  const Step step{at, ids_, *actions};
  if (const auto until = patient_until(at)) {
    due_ = std::min(*until, request_.deadline);
    return settle(step);
  }
  answers_.give_up(step);
  go_on_as_round(step);
}

void RegisterRead::on_transfers(const Transfers& transfers, const Moment& at,
                                CoordinatorActions* actions) {
  const Step step{at, ids_, *actions};
  const Instant end = answers_.busy_until(transfers);
  if (request_.takes_word) step.wait_for_transfer(end, request_.id, &request_.deadline);
  due_ = std::min(std::max(due_, end), request_.deadline);
  settle(step);
}

void RegisterRead::replan(Plan, const Moment& at, CoordinatorActions* actions) {
  go_on_as_round({at, ids_, *actions});
}

void RegisterRead::abandon(Answer answer, const std::string& why, const Moment&,
                           CoordinatorActions* actions) {
  actions->reply = refusal_of(request_, answer, why, {plan_->epoch(), 0, 0});
  actions->finished = true;
}

}  // namespace kv
