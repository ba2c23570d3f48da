// What the machines of transactions ask of the coordinator around them
// (coordinator/transactions.h).
//
// A machine never talks to kv-nodes. It asks for a batch of steps, each of which is an ordinary
// request to one key's register, and is called again when all of them are answered.
#pragma once

#include <optional>
#include <vector>

#include "libkv/coordinator/cp/register_request.h"

namespace kv {

/// The answers to a batch, in its order. Each has exactly one record.
using StepAnswers = std::vector<msg::PutDone>;

struct StepActions {
  std::vector<RegisterRequest> steps;
  std::optional<ClientReply> reply;
  /// The primary's intent of an attempt that has ended. An IntentSettler must remove its locks.
  SharedIntent release;
  std::optional<Instant> wake_at;  ///< Call on_tick() then. It replaces an earlier request.
  bool is_snapshot = false;  ///< The steps are reads, whose answers are to tell `was_unchanged`.
  bool finished = false;

  RegisterRequest& add(BytesView key, RegisterChange change, Instant deadline) {
    RegisterRequest& step = steps.emplace_back();
    step.key = SharedBytes::copy_of(key);
    step.change = std::move(change);
    step.deadline = deadline;
    return step;
  }
};

/// Returns a step of this attempt that has no value and no condition.
inline RegisterChange step_of(ChangeVerb verb, const Intent& of = {}) {
  RegisterChange step;
  step.verb = verb;
  step.returns_value = verb == ChangeVerb::read;
  if (step.only_reads()) return step;
  Intent intent;
  intent.attempt = of.attempt;
  intent.primary = of.primary;
  intent.is_staged = of.is_staged;
  step.intent = SharedIntent(std::move(intent));
  return step;
}

/// Returns true if a majority has agreed on the step's outcome. *conflict* means that its condition
/// failed, or that its intent was not there.
inline bool is_decided(const msg::PutDone& answer) {
  return answer.answer == Answer::ok || answer.answer == Answer::conflict;
}

inline const Record& found_by(const msg::PutDone& answer) {
  return answer.records.at(0).record;
}

}  // namespace kv
