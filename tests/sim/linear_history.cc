#include "tests/sim/linear_history.h"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

namespace kv {

namespace {

/// Gives versions their numbers in a ModelState, where 0 means that the key is absent.
class VersionNumbers {
 public:
  void add(const Version& version) { numbers_.emplace(version, numbers_.size() + 1); }
  uint64_t of(const std::optional<Version>& version) const {
    if (!version) return 0;
    const auto found = numbers_.find(*version);
    return found != numbers_.end() ? found->second : UINT64_MAX;
  }

 private:
  std::map<Version, uint64_t> numbers_;
};

/// Returns true if the operation can have had its result here, and sets `*held` to what follows.
bool happens(const SerialOperation& operation, const VersionNumbers& numbers, ModelState* held) {
  const bool is_met = std::ranges::all_of(operation.accesses, [&](const KeyAccess& access) {
    const uint64_t version = held->at(access.key);
    if (access.condition == ConditionKind::none) return true;
    if (access.condition == ConditionKind::absent) return version == 0;
    return access.condition == ConditionKind::present ? version != 0
                                                      : version == numbers.of(access.expected);
  });
  if (operation.result == LinearOperation::Result::refused) return !is_met;
  if (!is_met) return false;
  for (const KeyAccess& access : operation.accesses) {
    if (access.reads && numbers.of(access.seen) != held->at(access.key)) return false;
    if (access.writes) held->at(access.key) = numbers.of(access.written);
  }
  return true;
}

bool is_unknown(const SerialOperation& operation) {
  return operation.result == LinearOperation::Result::unknown;
}

/// What no get has shown and no condition names: one such version is as good as another.
constexpr Version kUnseen = {~uint64_t{0}, ~uint64_t{0}};

/// The same question with less that can be in doubt: an unknown put that a get has shown has
/// happened by the end of that get.
std::vector<SerialOperation> simplified(std::vector<SerialOperation> operations) {
  std::map<Version, Instant> shown_by;
  std::set<Version> named;
  for (SerialOperation& operation : operations) {
    for (KeyAccess& access : operation.accesses) {
      named.insert(access.expected);
      access.reads = access.reads && operation.result == LinearOperation::Result::done;
      if (!access.reads || !access.seen) continue;
      named.insert(*access.seen);
      const auto place = shown_by.emplace(*access.seen, operation.ended).first;
      place->second = std::min(place->second, operation.ended);
    }
  }
  for (SerialOperation& operation : operations) {
    for (KeyAccess& access : operation.accesses) {
      if (!access.written) continue;
      const auto shown = shown_by.find(*access.written);
      if (is_unknown(operation) && shown != shown_by.end()) {
        operation.result = LinearOperation::Result::done;
        operation.ended = shown->second;
      }
      if (!named.contains(*access.written)) access.written = kUnseen;
    }
  }
  return operations;
}

/// Returns true if it replaces the version that it expects, as an expiry does, and that version is
/// written only once.
bool cannot_repeat(const SerialOperation& operation,
                   const std::multiset<std::pair<size_t, Version>>& writers) {
  return std::ranges::any_of(operation.accesses, [&writers](const KeyAccess& access) {
    return access.writes && access.condition == ConditionKind::version &&
           writers.count({access.key, access.expected}) == 1;
  });
}

/// REQUIRES: the operations are in the order of their beginnings, and outlive the result.
std::vector<ModelOperation> model_of(const std::vector<SerialOperation>& operations) {
  std::multiset<std::pair<size_t, Version>> writers;
  const auto numbers = std::make_shared<VersionNumbers>();
  for (const SerialOperation& operation : operations)
    for (const KeyAccess& access : operation.accesses) {
      if (!access.written) continue;
      writers.emplace(access.key, *access.written);
      numbers->add(*access.written);
    }
  std::vector<ModelOperation> model;
  std::vector<size_t> unknown;
  for (const SerialOperation& operation : operations) {
    ModelOperation& each = model.emplace_back();
    each.begun = operation.begun;
    each.apply = [&operation, numbers](ModelState* held) {
      return happens(operation, *numbers, held);
    };
    each.only_reads = operation.result == LinearOperation::Result::refused ||
                      std::ranges::none_of(operation.accesses, &KeyAccess::writes);
    if (!is_unknown(operation)) each.ended = operation.ended;
    if (!is_unknown(operation) || each.only_reads) continue;
    each.cannot_repeat = cannot_repeat(operation, writers);
    for (const size_t earlier : unknown)
      if (operations[earlier].accesses == operation.accesses) each.twin = earlier;
    unknown.push_back(model.size() - 1);
  }
  return model;
}

std::string shown(const SerialOperation& operation) {
  const auto name = [](const std::optional<Version>& version) {
    return version ? std::to_string(version->client % 1000) + "/" + std::to_string(version->number)
                   : "nothing";
  };
  std::string text;
  for (const KeyAccess& access : operation.accesses) {
    if (!text.empty()) text += " with ";
    text += access.written  ? "the put " + name(access.written)
            : access.writes ? "a delete"
            : access.reads  ? "a get that shows " + name(access.seen)
                            : "a check";
    if (operation.accesses.size() > 1 || access.key != 0)
      text += " of key " + std::to_string(access.key);
  }
  return text + (operation.result == LinearOperation::Result::refused
                     ? ", whose condition was not met"
                     : "");
}

}  // namespace

std::string not_linearizable(const std::vector<LinearOperation>& operations, bool* judged) {
  std::vector<SerialOperation> serial;
  for (const LinearOperation& each : operations) {
    if (each.is_get && each.result != LinearOperation::Result::done) continue;
    KeyAccess access{.condition = each.condition,
                     .expected = each.expected,
                     .reads = each.is_get,
                     .seen = each.seen,
                     .writes = !each.is_get};
    if (!each.is_get && !each.is_delete) access.written = each.put;
    serial.push_back({each.begun, each.ended, {access}, each.result});
  }
  return not_serializable(serial, judged);
}

std::string not_serializable(const std::vector<SerialOperation>& operations, bool* judged) {
  std::vector<SerialOperation> all = operations;
  std::erase_if(all,
                [](const auto& each) { return each.result == LinearOperation::Result::nothing; });
  std::ranges::stable_sort(all, {}, &SerialOperation::begun);
  const std::vector<SerialOperation> simple = simplified(all);
  const OrderVerdict verdict = search_order(model_of(simple));
  *judged = !verdict.has_too_many_orders;
  return verdict.misfit ? shown(all[*verdict.misfit]) + " fits no order" : "";
}

namespace {

/// Returns the history as it stood at `end`.
std::vector<LinearOperation> operations_until(const std::vector<LinearOperation>& all,
                                              Instant end) {
  std::vector<LinearOperation> operations;
  for (LinearOperation operation : all) {
    if (operation.begun >= end || (operation.is_get && operation.ended >= end)) continue;
    if (operation.ended >= end) {
      operation.ended = Instant::max();
      operation.result = LinearOperation::Result::unknown;
    }
    operations.push_back(operation);
  }
  return operations;
}

}  // namespace

size_t LinearHistory::begin(const std::string& key, const LinearOperation& operation) {
  std::vector<LinearOperation>& operations = keys_[key];
  operations.push_back(operation);
  return operations.size() - 1;
}

std::vector<std::string> LinearHistory::violations() const {
  std::vector<std::string> found;
  for (const auto& [key, all] : keys_) {
    std::vector<LinearOperation> operations = all;
    for (const auto& [prefix, since] : excused_)
      if (key.starts_with(prefix)) operations = operations_until(operations, since);
    bool judged = true;
    const std::string what = not_linearizable(operations, &judged);
    if (!what.empty()) found.emplace_back(key).append(": not linearizable: ").append(what);
    if (!judged) found.push_back(key + ": too many orders are possible to look at");
  }
  return found;
}

std::vector<std::string> LinearHistory::unsaved(const std::string& keyspace, Instant began,
                                                const std::map<std::string, Record>& rows) const {
  using Outcome = LinearOperation::Result;
  std::vector<std::string> found;
  for (const auto& [key, operations] : keys_) {
    if (!key.starts_with(keyspace + "/")) continue;
    const auto row = rows.find(key);
    // The latest moment at which the saved state may have been made.
    Instant made = Instant::min();
    for (const LinearOperation& each : operations) {
      const bool makes_it =
          row == rows.end() ? each.is_delete : each.put == row->second.siblings.at(0).put;
      if (!each.is_get && makes_it)
        made = std::max(made, each.result == Outcome::unknown ? Instant::max() : each.ended);
    }
    const auto replaces_it = [&](const LinearOperation& each) {
      return !each.is_get && each.result == Outcome::done && each.begun > made &&
             each.ended < began;
    };
    if (std::ranges::any_of(operations, replaces_it))
      found.push_back(key + ": unsaved: a backup lacks a write that was acknowledged before it");
  }
  return found;
}

uint64_t LinearHistory::operations() const {
  uint64_t count = 0;
  for (const auto& [key, operations] : keys_) count += operations.size();
  return count;
}

}  // namespace kv
