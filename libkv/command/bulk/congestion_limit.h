// How many requests of a stream may await their answers at once.
//
// A client cannot tell what a request costs: a delete of ten bytes may make each replica read a
// megabyte. If too many wait, their time runs out in a queue, and their retries lengthen it. So the
// limit follows the delay, as in TCP Vegas (Brakmo and Peterson, 1995). A round is as many requests
// as the limit. Its mean latency is compared with the quickest round's, so that distance alone does
// not count as a queue.
//
//   the round                  the limit
//   quick                      doubles
//   slow                       halves
//   quick, but some failed     the most: members are down, and such requests shall wait together
//   all failed                 the least, in case of overload; if these fail too, the most
//
// Pure. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>

#include "libkv/base/time.h"

namespace kv {

class CongestionLimit {
 public:
  static constexpr size_t kLeast = 8;

  explicit CongestionLimit(size_t most);

  size_t value() const { return limit_; }
  bool has_room() const { return unanswered_ < limit_; }
  /// Returns the request's number, counted from 0. Each is to be ended once.
  uint64_t begin();
  /// `failed`: it was unavailable or unknown.
  void end(uint64_t number, Duration latency, bool failed);

 private:
  struct Round {
    uint64_t first = 0;
    size_t ended = 0;
    int64_t served = 0;
    Duration latencies{};  ///< The sum over those that were served.
  };
  size_t next_limit();

  const size_t least_, most_;
  size_t limit_;
  size_t unanswered_ = 0;
  uint64_t begun_ = 0;
  Round round_;
  Duration quickest_ = Duration::max();
  bool is_outage_ = false;
};

}  // namespace kv
