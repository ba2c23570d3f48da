// Decides which members a purge does not wait for. A member that half works must not keep expired
// values on the other disks, so one that is up but silent or lossy counts as absent for a while.
// Pure.
#pragma once

#include <map>
#include <set>

#include "libkv/base/scheduler.h"
#include "libkv/model/transfers.h"
#include "libkv/repair/machines/purge_choice.h"

namespace kv {

class SilentMembers {
 public:
  /// Both must outlive it, and may change.
  SilentMembers(const View& view, const std::set<PurgeObstacle>& obstacles)
      : view_(view), obstacles_(obstacles) {}

  bool is_present(MemberNumber member) const {
    return view_.is_up(member, DaemonKind::node) && !until_.contains(member);
  }
  /// Returns a signal that is notified when the member becomes absent.
  Signal& absence(MemberNumber member) { return absences_[member]; }
  /// Returns the silent members, and until when each counts as absent.
  const std::map<MemberNumber, Instant>& all() const { return until_; }

  void add(MemberNumber member, Instant until);
  void expire(Instant now);
  void on_view();
  /// Adds the members whose links stall or keep losing packets.
  void on_transfers(const Transfers& transfers, Instant now, Instant until);

 private:
  bool can_spare_lossy(MemberNumber member, Instant now) const;

  const View& view_;
  const std::set<PurgeObstacle>& obstacles_;
  std::map<MemberNumber, Instant> until_, loss_debt_ends_;
  std::map<MemberNumber, Signal> absences_;
};

}  // namespace kv
