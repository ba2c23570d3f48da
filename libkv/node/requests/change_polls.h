// Answers watchers' polls from the ring of changed keys (store/change_ring.h). A poll that finds
// nothing may wait here until one of its keys changes.
//
// The ring is on from the first poll until a minute after the last. Waiting polls cost a write one
// binary search, however many there are.
//
// A backup's poll is answered in the same way from the ring of ended intents, and also gets the
// keys that have an intent now.
//
// Lives on the loop's thread.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "libkv/node/core/replica_core.h"

namespace kv {

class ChangePolls {
 public:
  /// `knows_intents` returns false while intents from before the start may be missing.
  ChangePolls(ReplicaCore& core, std::function<bool()> knows_intents)
      : core_(core), knows_intents_(std::move(knows_intents)) {}

  void on(Asker asker, const msg::PollChanges& request, Instant deadline);
  /// Answers the polls whose keys have changed. Call it at the end of each turn.
  void answer_waiting();
  /// Drops the polls whose wait is over, without an answer.
  void on_time(Instant now);
  size_t waiting() const { return waiting_.size(); }

 private:
  /// Keys of a keyspace from `from` up to `to`, which is excluded.
  struct Range {
    KeyspaceId keyspace = 0;
    std::string from, to;
    friend auto operator<=>(const Range&, const Range&) = default;
  };
  /// Sorted, and without overlaps.
  using Ranges = std::vector<Range>;
  struct Poll {
    Asker asker;
    msg::RequestId id = 0;
    Ranges ranges;
    uint64_t run = 0;
    uint64_t position = 0;  ///< Up to here, the ring has none of its keys.
    uint64_t told = 0;      ///< The position that the asker knows.
    Instant until{};
    size_t bytes = 0;
  };

  static Ranges ranges_of(const msg::PollChanges& request);
  static Ranges joined(Ranges ranges);
  static bool covers(const Ranges& ranges, const ChangeRing::Change& change);
  static msg::ChangesPolled collect(const ChangeRing& ring, Poll* poll);
  bool has_silent_copy(KeyspaceId id) const;
  void poll_intents(Poll poll, KeyspaceId keyspace);
  bool is_anybody_concerned();
  void remove(uint64_t watcher);

  ReplicaCore& core_;
  const std::function<bool()> knows_intents_;
  std::map<uint64_t, Poll> waiting_;  // By watcher.
  size_t waiting_bytes_ = 0;
  Ranges watched_;  // Covers at least the ranges of all waiting polls, unless it is stale.
  bool watched_is_stale_ = false;
  uint64_t checked_run_ = 0;
  uint64_t checked_ = 0;      // No waiting poll has a key in the ring before this position.
  uint64_t oldest_told_ = 0;  // No waiting poll has a lower `told`.
  Instant off_at_{}, intents_off_at_{};
};

}  // namespace kv
