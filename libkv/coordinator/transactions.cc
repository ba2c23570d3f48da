#include "libkv/coordinator/transactions.h"

#include <algorithm>
#include <utility>

#include "libkv/base/thresholds.h"
#include "libkv/coordinator/coordinator_limits.h"
#include "libkv/protocol/messages/transaction_request.h"
#include "libkv/ring/cluster_map.h"

namespace kv {

Transactions::Transactions(uint64_t seed, Duration patience, size_t value_bytes_max)
    : seed_(seed),
      patience_(patience),
      bytes_max_(limits::transaction_bytes_for(value_bytes_max)),
      steps_at_once_(std::clamp<size_t>(
          limits::operations_bytes_max / 2 / std::max<size_t>(value_bytes_max, 1), 1,
          thresholds.transaction_steps_at_once)) {}

// Machines.

template <typename Event>
void Transactions::drive(uint64_t number, const Moment& at, const Event& event) {
  StepActions actions;
  Running& running = running_.at(number);
  if (auto* driver = std::get_if<TransactionDriver>(&running.machine))
    driver->set_pause(pauses_.end_of(running.keyspace));
  std::visit([&](auto& machine) { event(machine, &actions); }, running.machine);
  perform(number, std::move(actions), at);
}

void Transactions::start(Running running, const Moment& at) {
  const uint64_t number = next_number_++;
  bytes_ += running.bytes;
  running.begun = at.now;
  running_.emplace(number, std::move(running));
  drive(number, at, [&](auto& machine, StepActions* actions) { machine.start(at, actions); });
}

void Transactions::begin(PeerId client, msg::ClientTxn request, const Keyspace& keyspace,
                         bool may_stage, const Moment& at) {
  const size_t bytes = transaction_bytes(request);
  // Those that have their turn may be waiting for the locks that this one continues.
  const bool has_turn = !writes(request) || request.continues != PutId() ||
                        turns_.add(next_number_, keyspace.id, request);
  TransactionDriver driver(std::move(request), seed_ + next_number_, patience_, bytes_max_);
  if (!has_turn) driver.wait_for_turn();
  if (may_stage) driver.allow_staging();
  start({std::move(driver), keyspace.id, client, bytes}, at);
}

bool Transactions::pause(const msg::PauseTransactions& request, Instant now, bool is_passed_on) {
  if (!request.resumes) {
    const bool begins = pauses_.begin(request.keyspace, now, is_passed_on);
    counters_.pauses += begins ? 1 : 0;
    return begins;
  }
  if (!pauses_.resume(request.keyspace, now)) return false;
  for (auto& [number, running] : running_) {
    const auto* driver = std::get_if<TransactionDriver>(&running.machine);
    if (driver != nullptr && driver->is_delayed()) wakes_.set(number, &running.wake, now);
  }
  return true;
}

bool Transactions::is_driven_here(const PutId& attempt) const {
  const auto found = running_.find(attempt.client - seed_);
  if (found == running_.end()) return false;
  const auto* driver = std::get_if<TransactionDriver>(&found->second.machine);
  return driver != nullptr && driver->runs(attempt);
}

void Transactions::settle_page(PeerId client, const msg::ClientScan& request, msg::ScanDone page,
                               const Moment& at) {
  size_t bytes = 0;
  for (const msg::KeyRecord& row : page.records) bytes += row.key.size() + row.record.value_bytes();
  const KeyspaceId keyspace = page.keyspace;
  start({PageSettler(request, std::move(page), steps_at_once_), keyspace, client, bytes}, at);
}

/// The new settler replaces an earlier one of the attempt, and takes over its waiting requests.
void Transactions::start_settler(const SharedIntent& intent, IntentSettler::Driver driver,
                                 KeyspaceId keyspace, const Moment& at) {
  running_.erase(std::exchange(settling_[intent->attempt].settler, next_number_));
  start({IntentSettler(intent, driver), keyspace}, at);
}

void Transactions::perform(uint64_t number, StepActions actions, const Moment& at) {
  Running& running = running_.at(number);
  if (actions.release) {
    counters_.commits += actions.release->is_committed ? 1 : 0;
    start_settler(actions.release, IntentSettler::Driver::ended, running.keyspace, at);
  }
  if (actions.reply)
    output_.replies.push_back({running.client, std::move(*actions.reply), running.begun,
                               std::holds_alternative<TransactionDriver>(running.machine)});
  if (actions.finished) return end(number, at);
  wakes_.set(number, &running.wake, actions.wake_at.value_or(Instant::max()));
  if (actions.steps.empty()) return;
  KV_ASSERT(running.answered == running.sent);
  running.sent = running.answered = 0;
  running.old_bytes = 0;
  running.is_doomed = false;
  running.steps = std::move(actions.steps);
  running.answers.resize(running.steps.size());
  msg::RequestId id = number << kRequestIdBits;
  const auto counts =
      actions.is_snapshot ? std::make_shared<const WriteCounts>(write_counts_) : nullptr;
  for (RegisterRequest& step : running.steps) {
    step.counts_before = counts;
    step.id = id++;
    step.keyspace_id = running.keyspace;
    step.arrived = at.now;
    step.takes_word = true;
  }
  send_steps(running);
}

void Transactions::send_steps(Running& running) {
  while (running.sent < running.steps.size() && running.sent - running.answered < steps_at_once_) {
    Request step{kStepClient, running.steps[running.sent++]};
    if (running.is_doomed && (step.request.prepares() || step.request.is_staged_lock())) {
      cancel(step);
    } else if (running.answer_bytes <= bytes_max_ &&
               running.old_bytes <= limits::locked_bytes_for(bytes_max_)) {
      output_.requests.push_back(std::move(step));
    } else {
      fail(step, "the values that were read are too large");
    }
  }
}

void Transactions::end(uint64_t number, const Moment& at) {
  for (const uint64_t next : turns_.remove(number)) {
    Running& running = running_.at(next);
    if (std::get<TransactionDriver>(running.machine).waits_for_turn())
      wakes_.set(next, &running.wake, at.now);
  }
  const auto ended = running_.extract(number);
  wakes_.drop_ended([this](uint64_t each) { return !running_.contains(each); });
  bytes_ -= ended.mapped().bytes + ended.mapped().answer_bytes;
  const Machine& machine = ended.mapped().machine;
  if (const auto* driver = std::get_if<TransactionDriver>(&machine))
    counters_.conflicts += driver->conflicts();
  const auto* settler = std::get_if<IntentSettler>(&machine);
  if (settler == nullptr) return;
  counters_.intents_settled += settler->settled_for_driver();
  const auto settling = settling_.extract(settler->attempt());
  for (Request& each : take_waiting(settling.mapped(), [](const auto&) { return true; })) {
    if (const auto& why = settler->failure()) {
      fail(each, "the key is locked by a transaction, one of whose keys is unavailable: " + *why);
    } else {
      output_.requests.push_back(std::move(each));
    }
  }
}

void Transactions::on_reply(msg::PutDone answer, const Moment& at) {
  const uint64_t number = answer.id >> kRequestIdBits;
  const auto found = running_.find(number);
  if (found == running_.end()) return;
  Running& running = found->second;
  const size_t index = answer.id - (number << kRequestIdBits);
  if (is_decided(answer)) resume_behind(running.steps.at(index));
  const RegisterRequest& step = running.steps.at(index);
  const bool has_lost =
      step.prepares() ? answer.made_in.empty() || answer.answer != Answer::ok
                      : step.verb() == ChangeVerb::lock &&
                            (answer.answer == Answer::busy || answer.answer == Answer::conflict);
  if (has_lost && !std::exchange(running.is_doomed, true)) cancel_doomed_locks();
  running.old_bytes += answer.old_bytes;
  answer.records.resize(1);
  for (Sibling& value : answer.records[0].record.siblings) {
    if (step.change && step.change->omits_value) value.value = {};
    running.answer_bytes += value.value.size();
    bytes_ += value.value.size();
  }
  running.answers.at(index) = std::move(answer);
  if (++running.answered < running.steps.size()) return send_steps(running);
  bytes_ -= std::exchange(running.answer_bytes, 0);
  drive(number, at, [&](auto& machine, StepActions* actions) {
    machine.on_answers(std::exchange(running.answers, {}), at, actions);
  });
}

void Transactions::on_underway(const msg::Underway& underway, const Moment& at) {
  const auto found = running_.find(underway.id >> kRequestIdBits);
  if (found == running_.end()) return;
  const auto extend = [&](auto* machine) {
    if (machine == nullptr || !machine->request().takes_word) return;
    // The steps that follow need time, too, and the client must outwait them.
    machine->extend(at.now + underway.time + patience_);
    output_.underways.emplace_back(
        found->second.client, msg::Underway{machine->request().id, underway.time + 2 * patience_});
  };
  extend(std::get_if<TransactionDriver>(&found->second.machine));
  extend(std::get_if<PageSettler>(&found->second.machine));
}

void Transactions::on_tick(const Moment& at) {
  if (at.now >= next_timeout_) fail_late(at.now);
  const auto wake_of = [this](uint64_t number) {
    const auto found = running_.find(number);
    return found == running_.end() ? nullptr : &found->second.wake;
  };
  while (const uint64_t number = wakes_.take_due(at.now, wake_of))
    drive(number, at, [&](auto& machine, StepActions* actions) { machine.on_tick(at, actions); });
}

void Transactions::abandon_all(const std::string& why, const Moment& at) {
  while (!running_.empty())
    drive(running_.begin()->first, at, [&](auto& machine, StepActions* actions) {
      machine.abandon(Answer::unavailable, why, actions);
    });
  for (const Request& each : std::exchange(output_.requests, {})) fail(each, why);
}

// Requests that wait for an intent.

bool Transactions::is_doomed(const Request& step) const {
  if (step.client != kStepClient) return false;
  const auto found = running_.find(step.request.id >> kRequestIdBits);
  return found != running_.end() && found->second.is_doomed;
}

void Transactions::cancel(const Request& lock) {
  output_.replies.push_back(
      {lock.client, refusal_of(lock.request, Answer::busy, "", {}), lock.request.arrived});
}

/// An attempt releases its locks only when all of its steps have ended.
void Transactions::cancel_doomed_locks() {
  for (auto& [attempt, settling] : settling_)
    for (const Request& lock :
         take_waiting(settling, [this](const Request& each) { return is_doomed(each); }))
      cancel(lock);
}

void Transactions::wait(Request blocked, const SharedIntent& intent, const Moment& at) {
  // A prepare has no priority, so it could meet one intent after the other. A lock has.
  const bool has_waited = std::exchange(blocked.request.has_waited, true);
  if (is_doomed(blocked) || (has_waited && blocked.request.prepares())) return cancel(blocked);
  using Driver = IntentSettler::Driver;
  if (!settling_.contains(intent->attempt))
    start_settler(intent, is_driven_here(intent->attempt) ? Driver::here : Driver::elsewhere,
                  blocked.request.keyspace_id, at);
  Settling& settling = settling_.at(intent->attempt);
  std::get<IntentSettler>(running_.at(settling.settler).machine)
      .add_key(blocked.request.key.view());
  next_timeout_ = std::min(next_timeout_, blocked.request.deadline);
  ++waiting_count_;
  bytes_ += blocked.request.bytes();
  settling.waiting.push_back(std::move(blocked));
}

std::vector<Transactions::Request> Transactions::take_waiting(
    Settling& settling, const std::function<bool(const Request&)>& is_taken) {
  std::vector<Request> taken;
  for (Request& each : std::exchange(settling.waiting, {}))
    (is_taken(each) ? taken : settling.waiting).push_back(std::move(each));
  waiting_count_ -= taken.size();
  for (const Request& each : taken) bytes_ -= each.request.bytes();
  return taken;
}

void Transactions::resume_behind(const RegisterRequest& step) {
  if (!step.change || !step.change->intent || step.verb() == ChangeVerb::lock ||
      step.verb() == ChangeVerb::fence)
    return;
  const auto found = settling_.find(step.change->intent->attempt);
  if (found == settling_.end()) return;
  const bool commits = step.verb() == ChangeVerb::commit ||
                       (step.verb() == ChangeVerb::apply && step.is_at_primary());
  const auto is_unblocked = [&](const Request& each) {
    const RegisterRequest& request = each.request;
    return request.key == step.key &&
           !(commits && (request.verb() == ChangeVerb::lock || request.prepares()));
  };
  for (Request& each : take_waiting(found->second, is_unblocked))
    output_.requests.push_back(std::move(each));
}

void Transactions::fail(const Request& waiting, const std::string& why) {
  const RegisterRequest& request = waiting.request;
  const Answer answer = request.in_doubt ? Answer::unknown : Answer::unavailable;
  output_.replies.push_back(
      {waiting.client, refusal_of(request, answer, why, {}), request.arrived});
}

void Transactions::fail_late(Instant now) {
  next_timeout_ = Instant::max();
  const auto is_late = [now](const Request& each) { return now >= each.request.deadline; };
  for (auto& [attempt, settling] : settling_) {
    for (const Request& each : take_waiting(settling, is_late))
      fail(each, "the key is locked by a transaction that has not ended in time");
    for (const Request& each : settling.waiting)
      next_timeout_ = std::min(next_timeout_, each.request.deadline);
  }
}

// Reports.

bool Transactions::finishes_refused_work(const ClusterMap& map) const {
  for (const auto& [number, running] : running_) {
    const Keyspace* keyspace = map.keyspace(running.keyspace);
    if (keyspace == nullptr) continue;
    if (const auto* driver = std::get_if<TransactionDriver>(&running.machine)) {
      if (keyspace->is_read_only && writes(driver->request())) return true;
      if (driver->stages() && !map.allows_staging()) return true;
    } else if (const auto* settler = std::get_if<IntentSettler>(&running.machine)) {
      for (const Request& each : settling_.at(settler->attempt()).waiting)
        if (keyspace->is_read_only && each.request.verb() == ChangeVerb::put) return true;
    }
  }
  return false;
}

}  // namespace kv
