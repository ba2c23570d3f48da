#include "tests/sim/linear_history.h"

#include <algorithm>
#include <set>
#include <utility>

namespace kv {

namespace {

constexpr size_t kOrdersMax = 100'000;

using Held = std::optional<Version>;  // Nothing: the key is absent.

/// Returns true if the operation can have had its result here, and sets `*held` to what follows.
bool happens(const LinearOperation& operation, Held* held) {
  if (operation.is_get) return operation.seen == *held;
  const bool is_met =
      operation.condition == ConditionKind::none ||
      (operation.condition == ConditionKind::absent && !*held) ||
      (operation.condition == ConditionKind::present && *held) ||
      (operation.condition == ConditionKind::version && *held == operation.expected);
  if (operation.result == LinearOperation::Result::refused) return !is_met;
  if (!is_met) return false;
  *held = operation.is_delete ? Held() : Held(operation.put);
  return true;
}

bool is_unknown(const LinearOperation& operation) {
  return operation.result == LinearOperation::Result::unknown;
}

/// What no get has shown and no condition names: one such version is as good as another.
constexpr Version kUnseen = {~uint64_t{0}, ~uint64_t{0}};

/// The same question with less that can be in doubt: an unknown put that a get has shown has
/// happened by the end of that get.
std::vector<LinearOperation> simplified(std::vector<LinearOperation> operations) {
  std::map<Version, Instant> shown_by;
  std::set<Version> named;
  for (const LinearOperation& operation : operations) {
    if (operation.condition == ConditionKind::version) named.insert(operation.expected);
    if (operation.result != LinearOperation::Result::done || !operation.seen) continue;
    named.insert(*operation.seen);
    const auto place = shown_by.emplace(*operation.seen, operation.ended).first;
    place->second = std::min(place->second, operation.ended);
  }
  for (LinearOperation& operation : operations) {
    if (operation.is_get) continue;
    const auto shown = shown_by.find(operation.put);
    if (is_unknown(operation) && shown != shown_by.end()) {
      operation.result = LinearOperation::Result::done;
      operation.ended = shown->second;
    }
    if (!named.contains(operation.put)) operation.put = kUnseen;
  }
  return operations;
}

bool are_alike(const LinearOperation& one, const LinearOperation& other) {
  return one.is_delete == other.is_delete && one.put == other.put &&
         one.condition == other.condition && one.expected == other.expected;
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
  explicit Search(const std::vector<LinearOperation>& operations)
      : operations_(simplified(operations)) {}

  /// Between its beginning and its end.
  void begin(size_t which) {
    if (is_unknown(operations_[which])) {
      const auto twin = std::find_if(open_.rbegin(), open_.rend(), [&](size_t other) {
        return is_unknown(operations_[other]) && are_alike(operations_[other], operations_[which]);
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
  const std::vector<LinearOperation>& operations() const { return operations_; }

 private:
  void go_on(Order order, size_t with) {
    const LinearOperation& operation = operations_[with];
    Places& places = is_unknown(operation) ? order.unknown : order.happened;
    if (has(places, with)) return;
    // Of those that are alike, the first comes first.
    const auto twin = twins_.find(with);
    if (twin != twins_.end() && !has(order.unknown, twin->second)) return;
    if (!happens(operation, &order.held)) return;
    places.insert(std::lower_bound(places.begin(), places.end(), with), with);
    orders_.push_back(std::move(order));
  }

  const std::vector<LinearOperation> operations_;
  std::vector<size_t> open_;
  std::map<size_t, size_t> twins_;  ///< Of an unknown operation: the last one before it like it.
  std::vector<Order> orders_ = {Order{}};
};

std::string shown(const LinearOperation& operation) {
  const auto name = [](const Held& version) {
    return version ? std::to_string(version->client % 1000) + "/" + std::to_string(version->number)
                   : "nothing";
  };
  if (operation.is_get) return "a get that shows " + name(operation.seen);
  const bool refused = operation.result == LinearOperation::Result::refused;
  return std::string(operation.is_delete ? "the delete " : "the put ") + name(operation.put) +
         (refused ? ", whose condition was not met" : "");
}

}  // namespace

std::string not_linearizable(const std::vector<LinearOperation>& operations, bool* judged) {
  Search search(operations);
  // (when, is an end, which): beginnings first, so that what touches counts as overlapping.
  std::vector<std::tuple<Instant, bool, size_t>> events;
  for (size_t i = 0; i < operations.size(); ++i) {
    const LinearOperation& operation = search.operations()[i];
    const bool says_nothing =
        operation.result == LinearOperation::Result::nothing ||
        (operation.is_get && operation.result != LinearOperation::Result::done);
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
