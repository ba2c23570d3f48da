// The times at which a watcher must read keys again, because no member will report their change. It
// keeps a bounded number of keys: those that are due first. Pure. Not thread-safe.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "libkv/base/bytes.h"
#include "libkv/base/time.h"

namespace kv {

class RereadSchedule {
 public:
  explicit RereadSchedule(size_t keys_max) : keys_max_(keys_max) {}
  RereadSchedule(const RereadSchedule&) = delete;
  RereadSchedule& operator=(const RereadSchedule&) = delete;

  void set(const std::string& key, Instant due) {
    erase(key);
    by_time_.emplace(due, by_key_.emplace(key, due).first->first);
    if (by_key_.size() <= keys_max_) return;
    first_dropped_ = std::min(first_dropped_, by_time_.rbegin()->first);
    erase(std::string(by_time_.rbegin()->second));
  }
  void erase(const std::string& key) {
    const auto found = by_key_.find(key);
    if (found == by_key_.end()) return;
    by_time_.erase({found->second, key});
    by_key_.erase(found);
  }
  void clear() {
    by_time_.clear();
    by_key_.clear();
    first_dropped_ = Instant::max();
  }

  Instant next_due() const { return by_time_.empty() ? Instant::max() : by_time_.begin()->first; }
  std::optional<std::string> take_due(Instant now) {
    if (by_time_.empty() || next_due() > now) return std::nullopt;
    std::string key(by_time_.begin()->second);
    erase(key);
    return key;
  }
  /// Returns the earliest time of a key for which there was no room.
  Instant first_dropped() const { return first_dropped_; }

 private:
  const size_t keys_max_;
  std::map<std::string, Instant> by_key_;
  std::set<std::pair<Instant, BytesView>> by_time_;  // The views are of the keys above.
  Instant first_dropped_ = Instant::max();
};

}  // namespace kv
