// Received messages that wait for their turn, within a bound on their bytes.
//
// The senders take turns, one message each. What a sender has waiting behind its first message is
// its backlog. Once the backlogs together reach the bound, the largest one is discarded, and the
// caller closes that connection. So a flood costs only the one who floods.
//
// Pure. Not thread-safe.
#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>
#include <list>
#include <map>
#include <optional>
#include <utility>

namespace kv {

template <typename Sender, typename Message>
class Inbox {
 public:
  /// What a waiting message costs beside its own bytes.
  static constexpr size_t kOverheadBytes = 320;

  explicit Inbox(size_t bytes_max) : bytes_max_(bytes_max) {}

  /// Returns the sender whose messages were discarded to make room, if any.
  std::optional<Sender> push(const Sender& sender, size_t bytes, Message message) {
    const std::optional<Sender> flooder =
        backlog_bytes_ >= bytes_max_ ? std::optional(discard_largest()) : std::nullopt;
    if (flooder == sender) return flooder;
    Queue& queue = queues_[sender];
    bytes += kOverheadBytes;
    if (queue.messages.empty()) {
      turns_.push_back(sender);
    } else {
      queue.backlog_bytes += bytes;
      backlog_bytes_ += bytes;
    }
    queue.messages.emplace_back(bytes, std::move(message));
    return flooder;
  }

  bool empty() const { return turns_.empty(); }
  size_t backlog_bytes() const { return backlog_bytes_; }

  /// REQUIRES: !empty().
  Message pop() {
    const auto entry = queues_.find(turns_.front());
    turns_.pop_front();
    Queue& queue = entry->second;
    Message message = std::move(queue.messages.front().second);
    queue.messages.pop_front();
    if (queue.messages.empty()) {
      queues_.erase(entry);
    } else {
      queue.backlog_bytes -= queue.messages.front().first;
      backlog_bytes_ -= queue.messages.front().first;
      turns_.push_back(entry->first);
    }
    return message;
  }

 private:
  struct Queue {
    std::list<std::pair<size_t, Message>> messages;
    size_t backlog_bytes = 0;
  };

  Sender discard_largest() {
    const auto largest = std::ranges::max_element(
        queues_, {}, [](const auto& entry) { return entry.second.backlog_bytes; });
    const Sender sender = largest->first;
    backlog_bytes_ -= largest->second.backlog_bytes;
    queues_.erase(largest);
    std::erase(turns_, sender);
    return sender;
  }

  const size_t bytes_max_;
  size_t backlog_bytes_ = 0;
  std::map<Sender, Queue> queues_;  // None is empty.
  std::deque<Sender> turns_;
};

}  // namespace kv
