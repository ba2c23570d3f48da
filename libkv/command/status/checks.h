// The functions in the tables of checks.cc, and what they work with. Pure.
#pragma once

#include <string>
#include <vector>

#include "libkv/command/status/findings.h"

namespace kv {

/// One run of a table of checks. A check can ask what those before it have found, so that it
/// reports no mere symptom.
class Inspection {
 public:
  const ClusterSurvey& survey;
  const MemberNumber stopped;  ///< The member that is to be stopped, or 0.
  const OutagesByDc& outages;

  Inspection(const ClusterSurvey& inspected, MemberNumber to_stop, const OutagesByDc& judged);
  std::vector<Finding> run(std::span<const Check> checks);

  /// Returns the members that were not declared dead.
  const std::vector<const MemberSurvey*>& living() const { return living_; }
  void add(Finding finding);
  /// Returns the advice to follow the recipe of the present check.
  std::string own_recipe() const;

  bool has_found(void (*check)(Inspection&)) const;
  /// Returns true if an earlier finding concerns the member: any, or one of `check`.
  bool has_named(MemberNumber member, void (*check)(Inspection&) = nullptr) const;
  /// Returns true if an earlier finding concerns the member, and makes the cluster unhealthy.
  bool has_blamed(MemberNumber member) const;

 private:
  std::vector<const MemberSurvey*> living_;
  const Check* check_ = nullptr;
  std::vector<Finding> found_;
};

// checks_of_quorums.cc
void check_outages(Inspection& in);
void check_sole_copies(Inspection& in);
void check_uncounted_members(Inspection& in);
void check_lost_majority(Inspection& in);
void check_lost_voters(Inspection& in);
void check_absent_voters(Inspection& in);
void check_unconfirmed_starts(Inspection& in);
void check_lost_data(Inspection& in);
void check_shortages(Inspection& in);

// checks_of_replicas.cc
void check_unconfirmed_n(Inspection& in);
void check_missing_replicas(Inspection& in);
void check_changes_of_n(Inspection& in);
void check_pending_quorums(Inspection& in);

// checks_of_network.cc
void check_hard_to_reach(Inspection& in);
void check_other_cluster(Inspection& in);
void check_changed_address(Inspection& in);
void check_translated_addresses(Inspection& in);
void check_outdated_keys(Inspection& in);
void check_split(Inspection& in);
void check_broken_links(Inspection& in);
void check_missing_seeds(Inspection& in);
void check_silent_seeds(Inspection& in);
void check_wrong_addresses(Inspection& in);
void check_silent_nodes(Inspection& in);

// checks_of_members.cc
void check_old_releases(Inspection& in);
void check_mixed_releases(Inspection& in);
void check_stopped_daemons(Inspection& in);
void check_stopped_members(Inspection& in);
void check_running_dead(Inspection& in);
void check_clones(Inspection& in);
void check_disputed_time(Inspection& in);
void check_wrong_clocks(Inspection& in);
void check_paused_moves(Inspection& in);
void check_held_up_work(Inspection& in);
void check_backlog(Inspection& in);
void check_changed_labels(Inspection& in);
void check_differing_settings(Inspection& in);

// checks_of_storage.cc
void check_unstored_votes(Inspection& in);
void check_full_disks(Inspection& in);
void check_full_refills(Inspection& in);
void check_full_leavers(Inspection& in);
void check_failed_logs(Inspection& in);
void check_unrepaired_damage(Inspection& in);
void check_size_limits(Inspection& in);
void check_refused_writes(Inspection& in);
void check_damage(Inspection& in);

// checks_of_load.cc
void check_overload(Inspection& in);
void check_connection_limits(Inspection& in);
void check_lossy_links(Inspection& in);
void check_slow_members(Inspection& in);
void check_stuck_logs(Inspection& in);

}  // namespace kv
