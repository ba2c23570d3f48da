// Stores, reads and flushes tagged entries as web frameworks do, and checks the promises of CACHES
// in kv-redis(8). A tag has more entries than a transaction has keys, so it is flushed in parts.
//
// - Once a client has flushed a tag, or has not found an entry in it, nobody reads a value of that
//   entry from before.
// - Nobody reads an entry that a later store has replaced.
// - When all is quiet, each entry is in its tag, also if a gateway has died during a flush.
#pragma once

#include <deque>
#include <map>

#include "tests/sim/history.h"
#include "tests/sim/redis_pipeline.h"

namespace kv {

class RedisCacheWorkload {
 public:
  /// Violations go to `history`.
  RedisCacheWorkload(History& history, uint64_t seed) : history_(history), random_(seed) {}

  RedisPipeline next(Instant now);
  /// Returns a pipeline that checks a tag's entries, or an empty one if all are checked.
  RedisPipeline next_final_read();

 private:
  struct Store {
    std::string entry;
    Instant ended = Instant::max();  ///< The value is known to have been stored by then.
    bool has_failed = false;
  };

  RedisPipeline store(size_t tag, const std::string& entry, Instant now);
  RedisPipeline read(const std::string& entry);
  RedisPipeline flush(size_t tag, Instant now);
  RedisPipeline note_members(size_t tag, const std::vector<redis::Reply>& members, Instant begun);
  RedisOutcome check_outcome(const redis::Reply& reply);

  History& history_;
  Random random_;
  std::deque<Store> stores_;  // An entry's value is the index here.
  /// By entry: when the latest acknowledged store began.
  std::map<std::string, Instant> replaced_before_;
  /// By entry: stores that had ended before this moment were flushed, as a reply has shown.
  std::map<std::string, Instant> flushed_before_;
  size_t tags_ = 2;
  size_t finally_read_ = 0;
};

}  // namespace kv
