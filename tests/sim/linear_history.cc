#include "tests/sim/linear_history.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

namespace kv {

namespace {

constexpr size_t kOrdersMax = 100'000;

using Held = std::array<std::optional<Version>, kSerialKeysMax>;  // Nothing: the key is absent.

/// Returns true if the operation can have had its result here, and sets `*held` to what follows.
bool happens(const SerialOperation& operation, Held* held) {
  const bool is_met = std::ranges::all_of(operation.accesses, [held](const KeyAccess& access) {
    const std::optional<Version>& version = held->at(access.key);
    if (access.condition == ConditionKind::none) return true;
    if (access.condition == ConditionKind::absent) return !version;
    return access.condition == ConditionKind::present ? version.has_value()
                                                      : version == access.expected;
  });
  if (operation.result == LinearOperation::Result::refused) return !is_met;
  if (!is_met) return false;
  for (const KeyAccess& access : operation.accesses) {
    if (access.reads && access.seen != held->at(access.key)) return false;
    if (access.writes) held->at(access.key) = access.written;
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

using Places = std::vector<size_t>;  // Of operations; sorted.

bool has(const Places& places, size_t place) {
  return std::binary_search(places.begin(), places.end(), place);
}

/// An order up to some moment: what the key holds, and which operations that have not ended have
/// happened. Those that are unknown never end.
struct Order {
  Held held;
  Places happened, unknown;
};

/// Orders without those that another makes needless: one that leaves more unknown operations for
/// later can go on in each way that they can.
class Orders {
 public:
  /// False if it is needless.
  bool insert(const Order& order) {
    std::vector<Places>& others = orders_[{order.held, order.happened}];
    const auto is_part = [](const Places& part, const Places& whole) {
      return std::includes(whole.begin(), whole.end(), part.begin(), part.end());
    };
    for (const Places& other : others)
      if (is_part(other, order.unknown)) return false;
    std::erase_if(others, [&](const Places& other) { return is_part(order.unknown, other); });
    others.push_back(order.unknown);
    ++inserted_;
    return true;
  }
  size_t inserted() const { return inserted_; }
  std::vector<Order> all() const {
    std::vector<Order> all;
    for (const auto& [key, others] : orders_)
      for (const Places& unknown : others) all.push_back({key.first, key.second, unknown});
    return all;
  }

 private:
  std::map<std::pair<Held, Places>, std::vector<Places>> orders_;
  size_t inserted_ = 0;
};

class Search {
 public:
  explicit Search(const std::vector<SerialOperation>& operations)
      : operations_(simplified(operations)) {
    for (const SerialOperation& operation : operations_)
      for (const KeyAccess& access : operation.accesses)
        if (access.written) writers_.emplace(access.key, *access.written);
  }

  /// Between its beginning and its end.
  void begin(size_t which) {
    if (is_unknown(operations_[which])) {
      const auto twin = std::find_if(open_.rbegin(), open_.rend(), [&](size_t other) {
        return is_unknown(operations_[other]) &&
               operations_[other].accesses == operations_[which].accesses;
      });
      if (twin != open_.rend()) twins_[which] = *twin;
    }
    open_.push_back(which);
  }
  /// False if there are too many orders.
  bool end(size_t which) {
    Orders next, seen;
    while (!orders_.empty()) {
      const Order order = std::move(orders_.back());
      orders_.pop_back();
      if (has(order.happened, which)) {
        Order without = order;
        std::erase(without.happened, which);
        next.insert(without);
        continue;
      }
      if (!seen.insert(order)) continue;
      if (seen.inserted() > kOrdersMax) return false;
      for (const size_t other : open_) go_on(order, other);
    }
    std::erase(open_, which);
    orders_ = next.all();
    return true;
  }
  bool fits() const { return !orders_.empty(); }
  const std::vector<SerialOperation>& operations() const { return operations_; }

 private:
  /// True if it replaces the version that it expects, as an expiry does, and that version is
  /// written only once.
  bool cannot_repeat(const SerialOperation& operation) const {
    return std::ranges::any_of(operation.accesses, [this](const KeyAccess& access) {
      return access.writes && access.condition == ConditionKind::version &&
             writers_.count({access.key, access.expected}) == 1;
    });
  }

  void go_on(const Order& before, size_t with) {
    const SerialOperation& operation = operations_[with];
    Held held = before.held;
    if (!happens(operation, &held)) return;
    Order order{held, before.happened, before.unknown};
    Places& places = is_unknown(operation) ? order.unknown : order.happened;
    if (has(places, with)) return;
    // Of those that are alike, the first comes first.
    const auto twin = twins_.find(with);
    if (twin != twins_.end() && !has(order.unknown, twin->second)) return;

    // Orders that differ only in such an operation have the same future, so they become one.
    if (!is_unknown(operation) || !cannot_repeat(operation))
      places.insert(std::lower_bound(places.begin(), places.end(), with), with);
    orders_.push_back(std::move(order));
  }

  const std::vector<SerialOperation> operations_;
  std::multiset<std::pair<size_t, Version>> writers_;
  std::vector<size_t> open_;
  std::map<size_t, size_t> twins_;  ///< Of an unknown operation: the last one before it like it.
  std::vector<Order> orders_ = {Order{}};
};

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
  Search search(operations);
  // (when, is an end, which): beginnings first, so that what touches counts as overlapping.
  std::vector<std::tuple<Instant, bool, size_t>> events;
  for (size_t i = 0; i < operations.size(); ++i) {
    const SerialOperation& operation = search.operations()[i];
    const bool says_nothing =
        operation.result == LinearOperation::Result::nothing ||
        (is_unknown(operation) && std::ranges::none_of(operation.accesses, &KeyAccess::writes));
    if (says_nothing) continue;
    events.emplace_back(operation.begun, false, i);
    if (!is_unknown(operation)) events.emplace_back(operation.ended, true, i);
  }
  std::sort(events.begin(), events.end());
  *judged = true;
  for (const auto& [when, is_end, which] : events) {
    if (!is_end) {
      search.begin(which);
      continue;
    }
    *judged = search.end(which);
    if (!*judged) return "";
    if (!search.fits()) return shown(operations[which]) + " fits no order";
  }
  return "";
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

uint64_t LinearHistory::operations() const {
  uint64_t count = 0;
  for (const auto& [key, operations] : keys_) count += operations.size();
  return count;
}

}  // namespace kv
