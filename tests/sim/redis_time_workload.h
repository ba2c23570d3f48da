// Simulated Redis clients whose scripts store TIME, as rate limiters do. It checks the promises of
// kv-redis(8): no two scripts of a gateway see the same time, none sees an earlier time than the
// script whose write it reads, and one that builds a key's name from the time ends.
#pragma once

#include <set>
#include <utility>

#include "libkv/base/random.h"
#include "tests/sim/history.h"
#include "tests/sim/redis_pipeline.h"

namespace kv {

class RedisTimeWorkload {
 public:
  /// Violations go to `history`.
  RedisTimeWorkload(History& history, uint64_t seed) : history_(history), random_(seed) {}

  RedisPipeline next();
  /// Returns a script that names a key after the time, until one has succeeded.
  RedisPipeline next_final_script();

 private:
  redis::Arguments draw_script(bool names_key);
  bool check(const TimedReply& timed);

  History& history_;
  Random random_;
  std::set<std::pair<size_t, int64_t>> seen_;  // Each gateway's times.
  bool has_final_reply_ = false;
};

}  // namespace kv
