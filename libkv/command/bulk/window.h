// Many requests in flight, their outcomes in the order in which they were started: what a command
// does that works through a long list. Bounded in number and in bytes, and slowed where the
// client's own window is full.
//
// Not thread-safe.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <utility>

#include "libkv/cli/byte_source.h"
#include "libkv/client/client.h"

namespace kv {

struct WindowBounds {
  size_t requests_max = 2048;
  size_t bytes_max = 8u << 20;
};
/// Bounds for gets, whose answers may be large without notice.
inline constexpr WindowBounds kGetBounds{.requests_max = 256};

/// Estimates the size of a get that is under way, so that values not seen yet are bounded in bytes:
/// as large as the largest so far. The first get goes alone.
class ExpectedBytes {
 public:
  void saw(uint64_t value_bytes) {
    largest_ = std::max(largest_, value_bytes + kLeast);
    any_ = true;
  }
  uint64_t value() const { return any_ ? largest_ : kGetBounds.bytes_max; }

 private:
  static constexpr uint64_t kLeast = 4096;
  uint64_t largest_ = kLeast;
  bool any_ = false;
};

template <typename Tag>
class Window {
 public:
  using Bounds = WindowBounds;
  using Outcome = std::function<void(const Tag&, const ClientReply&)>;

  Window(Client& client, Bounds bounds, Outcome outcome)
      : client_(client), bounds_(bounds), outcome_(std::move(outcome)) {}

  /// Starts a request; waits for earlier ones where the window is full.
  void add(Tag tag, ClientMessage message, size_t bytes) {
    while (!has_room(bytes)) turn();
    bytes_ += bytes;
    const uint64_t number = first_ + entries_.size();
    entries_.push_back({std::move(tag), std::nullopt, bytes});
    client_.start(std::move(message), [this, number](ClientReply reply) {
      entries_[number - first_].reply = std::move(reply);
    });
    // Sends in batches, and takes what has come, without waiting.
    if ((number + 1) % 64 == 0) {
      client_.turn(Duration::zero());
      hand_out();
    }
  }
  /// Goes on with those in flight until the descriptor can be read, or none is left.
  void work_until_readable(int descriptor) {
    while (!entries_.empty() && !is_readable(descriptor)) {
      client_.turn(1s, descriptor);
      hand_out();
    }
  }
  /// Goes on with those in flight while the condition holds.
  template <typename Condition>
  void work_while(Condition holds) {
    while (!entries_.empty() && holds()) turn();
  }
  /// Waits for all.
  void finish() {
    while (!entries_.empty()) turn();
  }
  size_t in_flight() const { return entries_.size(); }

 private:
  struct Entry {
    Tag tag;
    std::optional<ClientReply> reply;
    size_t bytes;
  };

  bool has_room(size_t bytes) const {
    return entries_.empty() || (client_.waiting() == 0 && entries_.size() < bounds_.requests_max &&
                                bytes_ + bytes <= bounds_.bytes_max);
  }
  void turn() {
    client_.turn(100ms);
    hand_out();
  }
  void hand_out() {
    while (!entries_.empty() && entries_.front().reply) {
      const Entry entry = std::move(entries_.front());
      entries_.pop_front();
      ++first_;
      bytes_ -= entry.bytes;
      outcome_(entry.tag, *entry.reply);
    }
  }

  Client& client_;
  const Bounds bounds_;
  const Outcome outcome_;
  std::deque<Entry> entries_;
  uint64_t first_ = 0;
  size_t bytes_ = 0;
};

}  // namespace kv
