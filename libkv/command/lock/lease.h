// A lock in a cp keyspace: a key whose value names its holder, and which expires unless it is
// renewed. All calls block, for at most the request timeout each. Not thread-safe.
//
// A put whose result is unknown is resolved by reading the key, as the holder's text is unique.
#pragma once

#include <optional>
#include <string>

#include "libkv/command/session.h"

namespace kv {

class Lease {
 public:
  /// The cluster's members may disagree by this much on when a value expires.
  static constexpr Duration kClockError = 500ms;

  /// Errors: invalid (there is no such keyspace, or it is not cp), unavailable, denied.
  static Result<Lease> open(Session& session, std::string key, Duration ttl, Instant limit);
  /// A forked process needs connections of its own. The session must outlive all later calls.
  void use_session(Session& session) { session_ = &session; }

  /// Takes the lock and raises its fence. Errors: conflict, which names the holder; unavailable and
  /// unknown, after which it may be called again; invalid, denied. Requests end by `limit`, until
  /// the lock is found free.
  Status acquire(Instant limit);
  /// Errors: conflict (the lock is lost), and others after which it may be called again.
  Status renew();
  Status release();
  /// In place of release(): leaves the lock taken for at least `time`. Errors: as of renew().
  Status leave_taken(Duration time);

  /// No other holder can have the lock before this instant of the session's clock.
  Instant held_until() const { return renewed_at_ + ttl_ - kClockError - ttl_ / 20; }
  Instant renewed_at() const { return renewed_at_; }
  /// Higher than that of every earlier holder. It is at least the cluster's time in microseconds,
  /// so it also rises if the stored counter was set back or lost.
  uint64_t fence() const { return fence_; }

 private:
  struct Stored {
    std::string value;
    Version version;
    WallTime written;  ///< By the cluster's time.
  };

  Lease(Session& session, std::string key, Duration ttl);
  Result<std::optional<Stored>> read(const std::string& key, Instant limit = Instant::max());
  msg::ClientPut put_if(const std::string& key, const std::optional<Version>& version);
  Result<Version> send(msg::ClientPut put);
  Status write_lock(const std::optional<Version>& version);
  Status raise_fence();
  Duration timeout() const;

  Session* session_;
  std::string key_, holder_;
  Duration ttl_;
  std::optional<Duration> left_for_;  ///< Set by leave_taken().
  bool keyspace_has_ttl_ = false;
  bool may_hold_ = false;  ///< A put of the lock was sent.
  Version version_;
  Instant renewed_at_{};  ///< When the last successful put was sent.
  uint64_t fence_ = 0;
};

}  // namespace kv
