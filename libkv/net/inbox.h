// Received messages that wait for their turn, within a bound on their bytes.
//
// The connections take turns, so one that floods does not delay the others. Above the bound a
// message is taken only if no other one of its connection waits, and above twice the bound none is.
//
// Pure. Not thread-safe.
#pragma once

#include <cstddef>
#include <deque>
#include <list>
#include <unordered_map>
#include <utility>

namespace kv {

template <typename Message>
class Inbox {
 public:
  /// What a waiting message costs beside its own bytes.
  static constexpr size_t kOverheadBytes = 320;

  explicit Inbox(size_t bytes_max) : bytes_max_(bytes_max) {}

  /// Returns false if the message is dropped.
  bool push(int connection, size_t bytes, Message message) {
    auto queue = queues_.find(connection);
    const bool waits = queue != queues_.end();
    if (bytes_ >= (waits ? bytes_max_ : 2 * bytes_max_)) return false;
    if (!waits) {
      queue = queues_.try_emplace(connection).first;
      turns_.push_back(connection);
    }
    bytes_ += bytes + kOverheadBytes;
    queue->second.emplace_back(bytes + kOverheadBytes, std::move(message));
    return true;
  }

  bool empty() const { return turns_.empty(); }
  size_t bytes() const { return bytes_; }

  /// REQUIRES: !empty().
  Message pop() {
    const int connection = turns_.front();
    turns_.pop_front();
    const auto queue = queues_.find(connection);
    bytes_ -= queue->second.front().first;
    Message message = std::move(queue->second.front().second);
    queue->second.pop_front();
    if (queue->second.empty()) {
      queues_.erase(queue);
    } else {
      turns_.push_back(connection);
    }
    return message;
  }

 private:
  const size_t bytes_max_;
  size_t bytes_ = 0;
  std::unordered_map<int, std::list<std::pair<size_t, Message>>> queues_;  // None is empty.
  std::deque<int> turns_;
};

}  // namespace kv
