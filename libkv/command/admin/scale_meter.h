// Computes the load that kv-scale acts on from the counters in the members' status reports.
// Pure. Not thread-safe.
#pragma once

#include <map>
#include <vector>

#include "libkv/command/admin/scale_policy.h"
#include "libkv/command/status/member_report.h"

namespace kv {

class ScaleMeter {
 public:
  /// Returns the load since the previous call. `statuses` has each member's status with histograms,
  /// in the order of the map's members.
  ScaleSample measure(const ClusterMap& map, const std::vector<Result<Report>>& statuses,
                      Instant now);
  /// Records that the cluster could not be asked, which makes the next sample incomplete.
  void note_gap() { has_gap_ = true; }
  /// True once a member has answered. A rate needs an earlier reading.
  bool has_reading() const { return !readings_.empty(); }
  /// True if the member's kv-coordinator and kv-node both answered in the last sample.
  bool is_serving(MemberNumber member) const { return serving_.contains(member); }
  /// Returns the highest epoch that a coordinator reported in the last sample.
  Epoch newest_epoch() const { return newest_epoch_; }

 private:
  struct Reading {
    Instant at;
    MemberReport status;
  };
  std::map<MemberNumber, Reading> readings_;
  std::set<MemberNumber> serving_;
  Epoch newest_epoch_ = 0;
  bool has_gap_ = false;
};

}  // namespace kv
