// Starts the operations of a flush a few at a time. Each then has the whole timeout
// for itself, and the commands of other connections need not wait behind all of them. After a
// failure of the cluster the rest share one timeout, so that an outage ends the command soon.
//
// Pure. Not thread-safe.
#pragma once

#include <functional>
#include <list>
#include <optional>
#include <string>
#include <utility>

#include "libkv/base/thresholds.h"
#include "libkv/gateway/redis/execution/key_operation.h"

namespace kv::redis {

class BulkFeeder {
 public:
  struct Bulk {
    size_t count = 0;
    /// Returns the operation with this index, after its key.
    std::function<std::pair<std::string, KeyOperation>(size_t index)> make;
    /// `waited` is the part of the timeout that has already passed.
    std::function<void(const std::string& key, KeyOperation, Duration waited)> start;
    /// It is called from feed(), with the first failure.
    std::function<void(const std::optional<Reply>&)> on_end = [](const auto&) {};
  };

  void add(Bulk bulk) { running_.push_back({std::move(bulk)}); }
  bool is_idle() const { return running_.empty(); }

  /// Returns true if it has started an operation, or ended a bulk.
  bool feed(Instant now) {
    bool has_acted = false;
    for (auto each = running_.begin(); each != running_.end();) {
      for (; each->started < each->bulk.count && each->open < thresholds.redis_bulk_keys_at_once;
           has_acted = true)
        start_next(*each, now);
      if (each->open > 0) {
        ++each;
        continue;
      }
      each->bulk.on_end(each->failure);
      each = running_.erase(each);
      has_acted = true;
    }
    return has_acted;
  }

 private:
  struct Running {
    Bulk bulk;
    size_t started = 0, open = 0;
    std::optional<Reply> failure = {};
    bool has_met_outage = false;
    Instant last_healthy{};
  };

  static void start_next(Running& running, Instant now) {
    if (!running.has_met_outage) running.last_healthy = now;
    auto [key, operation] = running.bulk.make(running.started++);
    operation.done = [&running, done = std::move(operation.done)](KeyOutcome outcome) {
      --running.open;
      if (outcome.failure) {
        if (!running.failure) running.failure = outcome.failure;
        running.has_met_outage = running.has_met_outage || is_unavailable(*outcome.failure) ||
                                 is_unknown(*outcome.failure);
      }
      if (done) done(std::move(outcome));
    };
    ++running.open;
    running.bulk.start(key, std::move(operation), now - running.last_healthy);
  }

  std::list<Running> running_;
};

}  // namespace kv::redis
