// How many keys from the start of an input are settled, where they settle out of order: the number
// that --resume keeps. Pure; not thread-safe.
//
//   key       1  2  3  4  5  6         3 and 5 are under way: 2 are settled from the start. Once 3
//   settled   x  x  .  x  .  x         is, 4 are. If 3 has failed, it stays at 2.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <limits>

namespace kv {

class SettledKeys {
 public:
  /// The next key is under way. Returns its number, from 0.
  uint64_t begin() {
    // Keys after a failed one are neither counted nor kept.
    if (next_ < failed_) settled_.push_back(false);
    return next_++;
  }
  /// Returns how many more keys are settled from the start now.
  uint64_t settle(uint64_t number) {
    if (number >= failed_) return 0;
    settled_[number - first_] = true;
    uint64_t more = 0;
    for (; !settled_.empty() && settled_.front(); ++more) settled_.pop_front();
    first_ += more;
    return more;
  }
  /// The key is worth another try: a run that is taken up again begins there.
  void fail(uint64_t number) {
    failed_ = std::min(failed_, number);
    settled_.resize(std::min<size_t>(settled_.size(), failed_ - first_));
  }
  bool has_failed() const { return failed_ != std::numeric_limits<uint64_t>::max(); }

 private:
  std::deque<bool> settled_;  ///< From `first_` on.
  uint64_t first_ = 0, next_ = 0;
  uint64_t failed_ = std::numeric_limits<uint64_t>::max();  ///< The first that has.
};

}  // namespace kv
