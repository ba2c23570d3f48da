// The names of the keys that have changed most recently, for watchers. It is bounded, lives in
// memory, and records nothing while it is off. Pure.
//
// Positions count the names since it was switched on. Each time it is switched on it has a new
// `run`, so that no position of an earlier time is taken for valid.
#pragma once

#include <cstdint>
#include <deque>
#include <string>

#include "libkv/base/bytes.h"
#include "libkv/model/ids.h"

namespace kv {

class ChangeRing {
 public:
  struct Change {
    KeyspaceId keyspace = 0;
    std::string key;
  };

  ChangeRing(size_t changes_max, size_t bytes_max)
      : changes_max_(changes_max), bytes_max_(bytes_max) {}

  /// REQUIRES: it is off, and `run` is not 0.
  void switch_on(uint64_t run) { run_ = run; }
  void switch_off() { *this = ChangeRing(changes_max_, bytes_max_); }
  /// 0 while it is off.
  uint64_t run() const { return run_; }

  void add(KeyspaceId keyspace, BytesView key) {
    if (run_ == 0) return;
    changes_.push_back({keyspace, std::string(key)});
    bytes_ += key.size();
    while (changes_.size() > changes_max_ || bytes_ > bytes_max_) {
      bytes_ -= changes_.front().key.size();
      changes_.pop_front();
      ++begin_;
    }
  }

  uint64_t begin() const { return begin_; }
  uint64_t end() const { return begin_ + changes_.size(); }
  /// REQUIRES: begin() <= position < end().
  const Change& at(uint64_t position) const { return changes_[position - begin_]; }

  /// True if a reader at this position should move on before the ring overtakes it.
  bool is_far_behind(uint64_t position) const {
    return end() - position > (begin_ > 0 ? changes_.size() : changes_max_) / 4;
  }

 private:
  size_t changes_max_;
  size_t bytes_max_;
  uint64_t run_ = 0;
  uint64_t begin_ = 0;
  size_t bytes_ = 0;
  std::deque<Change> changes_;
};

}  // namespace kv
