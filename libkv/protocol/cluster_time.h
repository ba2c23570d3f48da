// The cluster's time: the median of the members' clocks. Expiry and timestamps go by it, so one
// wrong clock among three or more has no effect.
//
// Each heartbeat carries its sender's clock. kv-gossip keeps every reading as an offset from its
// own monotonic clock, which does not jump when its host's clock is set, and takes the median of
// those in view and its own (ClockAgreement). With too few clocks in view it keeps the last agreed
// offset. It reports the time to its member's daemons with each view (AgreedTime).
//
// A heartbeat that was delayed looks like a clock that is behind. So a median that would set the
// time back is taken only once it has lasted for a while.
//
// A member of a cluster of three or more trusts no clock that a second one has not confirmed. Until
// then its time is *disputed*: nothing expires there, and requests that need the time are refused.
//
// Pure: time is handed in. Not thread-safe.
#pragma once

#include <array>
#include <map>
#include <optional>

#include "libkv/protocol/messages/gossip_messages.h"

namespace kv {

/// kv-gossip's side.
class ClockAgreement {
 public:
  void on_map(const ClusterMap& map, Instant now);
  /// REQUIRES: `now` was read after the heartbeats had arrived, or else their clock seems ahead.
  void on_heartbeats(const msg::Heartbeats& heartbeats, Instant now);
  /// Takes the median anew. `own`: this host's clock at `now`.
  void agree(WallTime own, Instant now);

  msg::TimeSource source(Instant now) const;
  /// Returns 1970 unless the source is `agreed`.
  WallTime time(Instant now) const;

 private:
  static constexpr Duration kInView = 5s;

  struct Peer {
    /// The last readings. A delay makes a reading too low, so the highest one counts.
    std::array<std::chrono::microseconds, 4> offsets{};
    size_t readings = 0;
    std::optional<std::chrono::microseconds> agreed;  ///< The cluster's time, as it knows it.
    Instant heard_at{};
  };

  void adopt(std::chrono::microseconds median, std::chrono::microseconds mine, Instant now);

  std::map<MemberNumber, Peer> peers_;
  size_t members_ = 0;
  bool needs_second_clock_ = false;
  Instant pending_until_{};
  std::optional<std::chrono::microseconds> agreed_;
  /// While the median is behind: for how long it has been so, and when that was last seen.
  Duration behind_for_{};
  std::optional<Instant> seen_behind_at_;
};

/// A daemon's side.
class AgreedTime {
 public:
  void on_map(const ClusterMap& map);
  void on_view_told(const msg::ViewTold& told, WallTime own, Instant now);

  /// Returns the cluster's time; that is `own` while the host's clock is close to it.
  WallTime time(WallTime own, Instant now) const;
  /// True while time() is only the host's clock, which nothing may expire by. This includes the
  /// moments before kv-gossip has reported the time.
  bool is_disputed() const { return needs_second_clock_ && !offset_ && !may_use_host_clock_; }
  /// True while kv-gossip waits for other clocks, and no earlier time is known here.
  bool is_pending(Instant now) const { return now < pending_until_; }
  /// A quick test that needs no clock.
  bool may_be_pending() const { return pending_until_ != Instant(); }

 private:
  std::optional<std::chrono::microseconds> offset_;
  Instant pending_until_{};
  bool was_told_ = false;
  bool needs_second_clock_ = false;
  bool may_use_host_clock_ = false;
};

}  // namespace kv
