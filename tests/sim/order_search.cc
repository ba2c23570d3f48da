#include "tests/sim/order_search.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

namespace kv {

namespace {

constexpr size_t kOrdersMax = 2'000'000;

using Places = std::vector<size_t>;  // Of operations; sorted.

bool has(const Places& places, size_t place) {
  return std::binary_search(places.begin(), places.end(), place);
}

/// An order up to some moment: the state, and which operations that have not ended have
/// happened. Those that are unknown never end.
struct Order {
  ModelState held;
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
  std::map<std::pair<ModelState, Places>, std::vector<Places>> orders_;
  size_t inserted_ = 0;
};

class Search {
 public:
  explicit Search(const std::vector<ModelOperation>& operations) : operations_(operations) {}

  void begin(size_t which) { open_.push_back(which); }
  /// Returns false if there are too many orders.
  bool end(size_t which) {
    Orders next, seen;
    while (!orders_.empty()) {
      Order order = std::move(orders_.back());
      orders_.pop_back();
      if (has(order.happened, which)) {
        std::erase(order.happened, which);
        next.insert(order);
      } else if (seen.insert(order)) {
        if (seen.inserted() > kOrdersMax) return false;
        extend(order);
      }
    }
    std::erase(open_, which);
    orders_ = next.all();
    return true;
  }
  bool fits() const { return !orders_.empty(); }

 private:
  /// A read that fits now gains nothing by waiting, so no other order need be tried then.
  void extend(const Order& order) {
    for (const size_t next : open_)
      if (operations_[next].only_reads && append(order, next)) return;
    for (const size_t next : open_)
      if (!operations_[next].only_reads) append(order, next);
  }

  /// Returns false if the operation cannot come next.
  bool append(const Order& before, size_t next) {
    const ModelOperation& operation = operations_[next];
    if (has(operation.is_unknown() ? before.unknown : before.happened, next)) return false;
    if (operation.twin && !has(before.unknown, *operation.twin)) return false;
    const auto is_outstanding = [&](size_t earlier) {
      return !has(before.happened, earlier) && std::ranges::count(open_, earlier) > 0;
    };
    ModelState held = before.held;
    if (std::ranges::any_of(operation.follows, is_outstanding) || !operation.apply(&held))
      return false;
    Order order{held, before.happened, before.unknown};
    Places& places = operation.is_unknown() ? order.unknown : order.happened;
    // Orders that differ only in such an operation have the same future, so they become one.
    if (!operation.is_unknown() || !operation.cannot_repeat)
      places.insert(std::lower_bound(places.begin(), places.end(), next), next);
    orders_.push_back(std::move(order));
    return true;
  }

  const std::vector<ModelOperation>& operations_;
  std::vector<size_t> open_;
  std::vector<Order> orders_ = {Order{}};
};

}  // namespace

OrderVerdict search_order(const std::vector<ModelOperation>& operations) {
  // Beginnings sort before ends, so that operations which touch count as overlapping.
  std::vector<std::tuple<Instant, bool, size_t>> events;
  for (size_t i = 0; i < operations.size(); ++i) {
    const ModelOperation& operation = operations[i];
    if (operation.is_unknown() && operation.only_reads) continue;
    events.emplace_back(operation.begun, false, i);
    if (!operation.is_unknown()) events.emplace_back(operation.ended, true, i);
  }
  std::sort(events.begin(), events.end());
  Search search(operations);
  for (const auto& [when, is_end, which] : events) {
    if (!is_end) {
      search.begin(which);
    } else if (!search.end(which)) {
      return {.has_too_many_orders = true};
    } else if (!search.fits()) {
      return {.misfit = which};
    }
  }
  return {};
}

}  // namespace kv
