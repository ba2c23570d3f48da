#include "tests/sim/redis_history.h"

#include <algorithm>
#include <bit>
#include <utility>

namespace kv {

namespace {

using Verb = RedisStep::Verb;

constexpr uint64_t kTtlBit = uint64_t{1} << kRedisElementsMax;

uint64_t count_of(uint64_t elements) {
  return static_cast<uint64_t>(std::popcount(elements & ~kTtlBit));
}

/// Returns the step's result.
uint64_t apply_step(const RedisStep& step, ModelState* state) {
  uint64_t& held = state->at(step.key);
  const uint64_t bit = uint64_t{1} << step.element;
  const uint64_t exists = held != 0 ? 1 : 0, has_element = (held & bit) != 0 ? 1 : 0;
  switch (step.verb) {
    case Verb::read:
      return held & ~kTtlBit;
    case Verb::count:
      return count_of(held);
    case Verb::exists:
      return exists;
    case Verb::has_ttl:
      return (held & kTtlBit) != 0 ? 1 : 0;
    case Verb::expire:
      if (exists != 0) held |= kTtlBit;
      return exists;
    case Verb::lapse:
      if ((held & kTtlBit) != 0) held = 0;
      return 0;
    case Verb::erase:
      held = 0;
      return exists;
    case Verb::append:
      return count_of(held |= bit);
    case Verb::insert:
      held |= bit;
      return 1 - has_element;
    case Verb::remove:
    case Verb::move:
      held &= ~bit;
      if (held == kTtlBit) held = 0;
      if (step.has_target() && has_element != 0) state->at(step.target) |= bit;
      return has_element;
    case Verb::copy:
      if (exists != 0) state->at(step.target) = held;
      return exists;
    case Verb::replace:
      held = bit;
      return 1;
  }
  return 0;
}

std::string text_of(const RedisStep& step) {
  constexpr std::array kNames = {"read",  "count", "exists", "has_ttl", "expire",
                                 "lapse", "erase", "append", "insert",  "remove",
                                 "move",  "copy",  "replace"};
  std::string text = kNames.at(static_cast<size_t>(step.verb)) + (" " + std::to_string(step.key));
  if (step.has_target()) text += " to " + std::to_string(step.target);
  if (step.verb > Verb::erase && step.verb != Verb::copy)
    text += " #" + std::to_string(step.element);
  if (!step.result) return text;
  if (step.verb != Verb::read) return text + " = " + std::to_string(*step.result);
  text += " = {";
  for (unsigned element = 0; element < kRedisElementsMax; ++element)
    if ((*step.result >> element & 1U) != 0) text += " #" + std::to_string(element);
  return text + " }";
}

std::string text_of(const RedisOperation& operation) {
  const auto time = [](Instant at) { return std::to_string(seconds_of(at.time_since_epoch())); };
  std::string text = time(operation.begun) + " to " +
                     (operation.is_unknown() ? "unknown" : time(operation.ended)) + ":";
  for (const RedisStep& step : operation.steps) text += " " + text_of(step) + ";";
  text.pop_back();
  return text;
}

}  // namespace

bool RedisOperation::writes() const {
  return std::ranges::any_of(steps, &RedisStep::writes);
}

unsigned RedisOperation::keys() const {
  unsigned all = 0;
  for (const RedisStep& step : steps) all |= step.keys();
  return all;
}

void RedisHistory::add(RedisOperation operation) {
  if (operation.is_unknown() && !operation.writes()) return;
  unknown_ += operation.is_unknown() ? 1 : 0;
  operations_.push_back(std::move(operation));
}

void RedisHistory::allow_expiry(size_t key, Instant since) {
  add({.steps = {{.verb = Verb::lapse, .key = key}}, .begun = since});
}

std::string RedisHistory::check() const {
  std::vector<ModelOperation> model;
  for (const RedisOperation& operation : operations_) {
    ModelOperation each{operation.begun, operation.ended, [&operation](ModelState* state) {
                          return std::ranges::all_of(operation.steps, [state](const auto& step) {
                            const uint64_t result = apply_step(step, state);
                            return step.result.value_or(result) == result;
                          });
                        }};
    each.only_reads = !operation.writes();
    for (size_t i = 0; operation.pipeline != 0 && i < model.size(); ++i) {
      const RedisOperation& earlier = operations_[i];
      if (earlier.pipeline != operation.pipeline) continue;
      if (keeps_order_ && earlier.is_unknown() && !operation.is_unknown())
        return "it was carried out behind a write with an unknown outcome: " + text_of(operation);
      if (!earlier.is_unknown() && (keeps_order_ || (earlier.keys() & operation.keys()) != 0))
        each.follows.push_back(i);
    }
    model.push_back(std::move(each));
  }
  const OrderVerdict verdict = search_order(model);
  if (verdict.has_too_many_orders) return "there are too many orders to look at";
  return verdict.misfit ? "no order explains " + text_of(operations_[*verdict.misfit]) : "";
}

std::string RedisHistory::transcript() const {
  std::string lines;
  for (const RedisOperation& operation : operations_)
    lines += "  pipeline " + std::to_string(operation.pipeline) + ", " + text_of(operation) + "\n";
  return lines;
}

}  // namespace kv
