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

  void on_view_told(const msg::ViewTold& told) {
    agreed_.on_view_told(told, host_.wall(), host_.now());
  }
  /// True for a moment after the member's start, while its own clock is all that it knows.
  bool is_pending() const { return agreed_.may_be_pending() && agreed_.is_pending(host_.now()); }

  Instant now() override { return host_.now(); }
  WallTime wall() override { return agreed_.time(host_.wall(), host_.now()); }

 private:
  Clock& host_;
  AgreedTime agreed_;
};

}  // namespace kv
