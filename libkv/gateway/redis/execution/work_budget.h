// Bounds the memory of the commands that are under way, also after their connections have closed.
// Connections whose next command does not fit take turns in the order in which they asked, so that
// small commands cannot starve a large one. Not thread-safe.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>

namespace kv::redis {

class WorkBudget {
 public:
  explicit WorkBudget(size_t bytes_max) : bytes_max_(bytes_max) {}

  /// Returns a share that counts until its last copy is destroyed. Returns null if the connection
  /// must wait until next_in_turn() names it. A command that is larger than the budget runs alone.
  std::shared_ptr<void> take(uint64_t connection, size_t bytes) {
    if (!fits(bytes) || (!waiting_.empty() && waiting_.front().connection != connection)) {
      if (std::ranges::count(waiting_, connection, &Waiter::connection) == 0)
        waiting_.push_back({connection, bytes});
      return nullptr;
    }
    if (!waiting_.empty()) waiting_.pop_front();
    return take_now(bytes);
  }

  bool fits(size_t bytes) const { return *used_ == 0 || *used_ + bytes <= bytes_max_; }
  /// Returns a share without regard to turns. REQUIRES: fits(bytes).
  std::shared_ptr<void> take_now(size_t bytes) {
    *used_ += bytes;
    return {used_.get(), [used = used_, bytes](void*) { *used -= bytes; }};
  }

  /// True if so much can be taken at once, and half of the budget then remains for others.
  bool can_spare(size_t bytes) const {
    return waiting_.empty() && *used_ + bytes <= bytes_max_ / 2;
  }

  /// Takes the connection out of the queue.
  void withdraw(uint64_t connection) {
    std::erase_if(waiting_,
                  [connection](const Waiter& each) { return each.connection == connection; });
  }

  std::optional<uint64_t> next_in_turn() const {
    if (waiting_.empty() || !fits(waiting_.front().bytes)) return std::nullopt;
    return waiting_.front().connection;
  }

  size_t bytes_max() const { return bytes_max_; }
  size_t used() const { return std::min(*used_, bytes_max_); }

 private:
  struct Waiter {
    uint64_t connection;
    size_t bytes;
  };

  const size_t bytes_max_;
  const std::shared_ptr<size_t> used_ = std::make_shared<size_t>();
  std::deque<Waiter> waiting_;
};

}  // namespace kv::redis
