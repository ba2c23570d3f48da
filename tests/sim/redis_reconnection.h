// A simulated Redis client that sends a pipeline, closes its connection without waiting, and goes
// on over a new one to the same gateway. It checks that the later command sees each write of the
// pipeline that has succeeded, as kv-redis(8) promises.
#pragma once

#include <string>

#include "libkv/base/random.h"
#include "tests/sim/history.h"
#include "tests/sim/redis_pipeline.h"

namespace kv {

struct RedisReconnection {
  RedisPipeline abandoned, later;
};

/// The keys begin with `prefix`, which must be new. Violations go to `history`, once both pipelines
/// have their replies.
RedisReconnection draw_reconnection(const std::string& prefix, History& history, Random& random);

}  // namespace kv
