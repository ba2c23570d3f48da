// The estimated numbers of keys that INFO shows. Counting costs the members reads, so the gateway
// asks for counts only when a client does. Not thread-safe.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "libkv/base/time.h"

namespace kv::redis {

struct KeyCounts {
  struct Count {
    uint64_t keys = 0, expiring = 0;
  };
  std::map<std::string, Count> by_keyspace = {};
  Instant asked_at{};  ///< When the last attempt to get them ended.
};

class KeyCountCache {
 public:
  /// Starts an attempt to get new counts.
  std::function<void()> refresh = [] {};

  const KeyCounts& counts() const { return counts_; }
  /// Calls `then` once the counts are recent. A cluster that is slow to answer delays it by half a
  /// second at most.
  void when_recent(Instant now, std::function<void()> then) {
    if (is_recent(now)) return then();
    if (waiting_.empty()) refresh();
    waiting_.emplace_back(now + 500ms, std::move(then));
  }
  /// If so, update() must be called every few milliseconds.
  bool is_awaited() const { return !waiting_.empty(); }
  void update(const KeyCounts& latest, Instant now) {
    counts_ = latest;
    for (; is_awaited() && (is_recent(now) || waiting_.front().first <= now); waiting_.pop_front())
      waiting_.front().second();
  }

 private:
  bool is_recent(Instant now) const { return now < counts_.asked_at + 2s; }

  KeyCounts counts_;
  std::deque<std::pair<Instant, std::function<void()>>> waiting_;
};

}  // namespace kv::redis
