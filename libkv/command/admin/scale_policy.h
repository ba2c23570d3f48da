// When a cluster needs another member, and when it can do without one: decided by up to three
// loads, each beside its limit: requests a second that a member serves, the time that clients wait,
// and how full the fullest disk is.
//
//   a member's         above the limit of any load for the whole window: a standby joins
//   load      limit ───────────────────────────────────────────────
//                      between the two nothing is done
//             low · limit ─────────────────────────────────────────
//                      one leaves, if the others stay below this without it, by every load
//
// Before a member leaves, the policy judges the loads that the others would have then: all are
// taken to be shared out evenly. So a member that has joined does not leave at the same load, and
// nothing flaps. After each change the policy waits, and while partitions move it does nothing.
// Members that are away serve nothing: others may join meanwhile, also if moves wait for those, and
// none leaves. Nor does one leave if the load may have been higher than measured at any time in the
// window, because reports were missing or requests were refused.
//
// The least useful member leaves: the one whose kv-node served the fewest operations a second
// during the window. Rates within a tenth are equal. Members that this policy let join go before
// the others.
//
// Pure. Not thread-safe.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "libkv/base/time.h"
#include "libkv/ring/cluster_map.h"

namespace kv {

/// In this order wherever there is one number for each.
enum class ScaleLoad { rate, latency, disk };
constexpr size_t kScaleLoads = 3;

struct ScaleSettings {
  /// Requests a second, milliseconds, and percent of the disk. 0: it does not count.
  std::array<double, kScaleLoads> limits{};
  double low = 0.6;       ///< A part of each limit.
  Duration window = 60s;  ///< The load must have been so for so long.
  Duration pause = 120s;  ///< After a change.
  uint64_t members_min = 3;
  uint64_t members_max = 1000;
};

/// An active member in one sample.
struct MemberLoad {
  MemberNumber member = 0;
  double rate = 0;  ///< Reads and writes a second that its kv-node serves.
};

struct ScaleSample {
  Instant at{};
  double rate = 0;  ///< Requests a second, of all members together.
  uint64_t active = 0, standby = 0;
  double latency = 0;  ///< The slowest coordinator's p99, in ms.
  double disk = 0;     ///< The fullest disk: percent of what the member has there and could have.
  bool moves = false;  ///< Partitions are on their way.
  uint64_t away = 0;   ///< Active members that do not answer.
  bool is_untold = false;  ///< Of a member it is not known how full its disk is.
  std::vector<MemberLoad> members = {};
  double busy_rate = 0;        ///< Requests a second that were refused because of overload.
  double failure_rate = 0;     ///< Requests a second that ended as unavailable or unknown.
  double sparse_latency = 0;   ///< As `latency`, of coordinators with too few requests for a p99.
  bool is_incomplete = false;  ///< Some requests since the last sample may not have been counted.
};

struct ScaleDecision {
  enum class What { stay, grow, shrink };
  What what = What::stay;
  std::string reason;
};

struct ScaleLeaver {
  MemberNumber member = 0;
  std::string reason;
};

/// True if the other members can take all copies, in as many data centres and racks as before.
bool can_stand_by(const ClusterMap& map, MemberNumber member);

class ScalePolicy {
 public:
  explicit ScalePolicy(const ScaleSettings& settings) : settings_(settings) {}

  ScaleDecision decide(const ScaleSample& sample);
  /// True once the samples span a whole window.
  bool has_seen_window() const {
    return !seen_.empty() && seen_.front().at <= seen_.back().at - settings_.window;
  }
  /// The last decision could not be carried out: the next one need not wait.
  void nothing_changed() { quiet_until_ = {}; }
  /// Begins the pause that follows a change.
  void pause_from(Instant now) { quiet_until_ = now + settings_.pause; }
  /// A standby has joined after a decision to grow.
  void note_joined(MemberNumber member) { joined_[member] = "former standbys"; }
  /// A member has arrived that the add hook ordered.
  void note_ordered(MemberNumber member) { joined_[member] = "ordered members"; }
  /// Returns the least useful member of the last sample that can go; none if no member can.
  /// REQUIRES: decide() was called.
  std::optional<ScaleLeaver> least_useful(const std::function<bool(MemberNumber)>& can_go) const;

 private:
  using Loads = std::array<double, kScaleLoads>;
  struct Seen {
    Instant at;
    Loads loads;  ///< Of all members together, as parts of a member's limits.
    std::vector<MemberLoad> members;
    bool is_refusing;   ///< Over 1 % of the requests were refused as busy.
    const char* doubt;  ///< Why the load may be higher than measured; null if there is no reason.
  };
  const char* doubt_about(const ScaleSample& sample) const;
  std::optional<std::string> overload(double serving) const;
  double mean_rate_of(MemberNumber member) const;
  Loads loads_of(const ScaleSample& sample, double serving) const;
  ScaleDecision decided(ScaleDecision::What what, Instant now, std::string reason);

  const ScaleSettings settings_;
  std::deque<Seen> seen_;  ///< Samples of the window.
  Instant quiet_until_{};
  std::map<MemberNumber, const char*> joined_;  ///< With their kind, as a reason names it.
};

}  // namespace kv
