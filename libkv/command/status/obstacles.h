// Finds the states of a cluster that no waiting ends, each with its cause and its way out.
// kv-status, kv-wait and `kv-member --wait` all report these. Pure, but for KV_CLUSTER_DIR and
// KV_CONFIG in the advice.
#pragma once

#include <string>
#include <vector>

#include "libkv/command/status/cluster_survey.h"

namespace kv {

struct Obstacle {
  std::string text;  ///< The cause and the cure.
  /// A command, or `recipe "NAME" in troubleshooting.md`. `, or, if CONDITION, ` may add another.
  std::string next;
  /// It makes running members look stopped, so it comes before the advice to start them.
  bool hides_members = false;
  /// The cluster is not settled while this lasts, even if all copies are equal.
  bool unsettles = false;
};

/// In the order in which they are to be removed.
std::vector<Obstacle> obstacles(const ClusterSurvey& survey);

/// Returns what a waiting command must report as blocking it: the obstacles' texts, and the full
/// disks, each with its cure.
std::vector<std::string> blockers(const ClusterSurvey& survey);
/// Returns them for the end of a message, each after a semicolon. Empty if the survey has failed.
std::string blockers_text(const Result<ClusterSurvey>& survey);

/// Returns the command that runs `verb` (start, stop or restart) on some daemons of a member: by
/// kv-cluster or kv-serve if one has set up this shell, and otherwise by systemctl. `row`: the
/// member's, with its number and host.
std::string daemon_command(const char* verb, const Report& row,
                           const std::vector<const char*>& daemons);
/// True if the settings of this shell are those that kv-serve has written.
bool uses_kv_serve();
/// True if `kv-cluster env` has set up this shell: its cluster is a throwaway one.
bool is_throwaway();
/// `on h2: `, or nothing if the member's host is not known.
std::string on_its_host(const Report& row);

}  // namespace kv
