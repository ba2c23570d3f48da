// A Clock whose wall time is the cluster's time (protocol/cluster_time.h).
//
// wall() may be called on the loop's thread only.
#pragma once

#include "libkv/base/environment.h"
#include "libkv/protocol/cluster_time.h"

namespace kv {

class ClusterClock final : public Clock {
 public:
  /// `host` must outlive it.
  explicit ClusterClock(Clock& host) : host_(host) {}

  void on_map(const ClusterMap& map) { agreed_.on_map(map); }
  void on_view_told(const msg::ViewTold& told) {
    agreed_.on_view_told(told, host_.wall(), host_.now());
  }
  /// True for a moment after the member's start, while its own clock is all that it knows.
  bool is_pending() const { return agreed_.may_be_pending() && agreed_.is_pending(host_.now()); }
  /// True while wall() is only the host's clock, which nothing may expire by.
  bool is_disputed() const { return agreed_.is_disputed(); }
  /// The time by which values expire: 1970 while the time is disputed.
  WallTime expiry_time() { return is_disputed() ? WallTime() : wall(); }

  Instant now() override { return host_.now(); }
  WallTime wall() override { return agreed_.time(host_.wall(), host_.now()); }

 private:
  Clock& host_;
  AgreedTime agreed_;
};

}  // namespace kv
