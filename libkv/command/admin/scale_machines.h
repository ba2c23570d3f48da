// Orders machines and gives them back for kv-scale. It runs the hooks (scale_hook.h), and keeps the
// ledger (scale_ledger.h) in two files. An action is recorded before it begins, so that a restart
// cannot lose it. Not thread-safe.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "libkv/base/environment.h"
#include "libkv/command/admin/scale_command.h"
#include "libkv/command/admin/scale_hook.h"
#include "libkv/command/admin/scale_ledger.h"

namespace kv {

class ScaleMachines {
 public:
  /// Warns of hooks that cannot run. The references, except for `hooks`, must outlive it.
  ScaleMachines(const ScaleOptions& options, const HookDirectory& hooks, Clock& clock,
                ScalePolicy& policy, const Messages& messages);

  bool can_order() const { return add_.is_configured(); }
  bool can_give_back() const { return remove_.is_configured(); }
  bool is_ordering() const { return add_.is_running(); }
  bool is_giving_back(MemberNumber member) const { return retirements_.has_begun(member); }
  bool runs_hook() const { return add_.is_running() || remove_.is_running(); }
  /// True while a hook runs, or a member waits for the first run of its remove hook.
  bool has_work() const;
  /// The exit code for the last failure that poll_hooks() or observe() has reported.
  ExitCode outcome() const { return outcome_; }

  /// Reports the hooks that have ended, and kills those that are overdue. It needs no cluster.
  void poll_hooks();
  /// Closes the orders whose members have arrived. Unless the map is outdated, it starts the remove
  /// hook for a member that has no replicas left. `present` has the active members, and the
  /// standbys that answer. Only those in `serving` can close an order. Call it for each sample,
  /// before the functions below.
  void observe(const ClusterMap& map, std::set<MemberNumber> present,
               const std::set<MemberNumber>& serving, bool is_outdated);
  /// Returns why order() must not be called now.
  std::optional<std::string> objection_to_order(uint64_t active) const;
  /// Starts the add hook. Errors: as of ScaleHook::start(); io, if the state cannot be recorded.
  Status order();
  /// Call it before the member is made a standby. Errors: io.
  Status plan_retirement(const MemberInfo& member);

 private:
  Status give_back(const ClusterMap& map);
  void finish_order(const ScaleHook::Exit& exit);
  void finish_removal(const Status& status);
  void warn_if_overdue();
  void report(const Error& error);
  WallTime wall_after(Duration time) const;
  Status load();
  Status save();

  const ScaleOptions& options_;
  Clock& clock_;
  ScalePolicy& policy_;
  const Messages& messages_;
  ScaleHook add_, remove_;
  std::string directory_;  ///< Of the state files; empty if the state is only in memory.
  std::string cluster_;    ///< The cluster's id, with which their names begin.
  MachineOrders orders_;
  Retirements retirements_;
  std::string saved_orders_,
      saved_retirements_;  ///< What the files held when last read or written.
  std::set<MemberNumber> present_;
  MemberNumber removing_ = 0;  ///< The argument of the last remove hook.
  WallTime warned_due_{};      ///< The last deadline that was reported as missed.
  Status recorded_;            ///< Whether the state files could be used in the last sample.
  ExitCode outcome_ = ExitCode::done;
};

}  // namespace kv
