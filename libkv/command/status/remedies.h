// Chooses the command that resolves a lost member, a full disk or a lack of hosts. Each function
// tries its change on the cluster map first, so that the command is not refused. Pure, except for
// KV_CLUSTER_DIR and KV_CONFIG.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "libkv/command/status/cluster_survey.h"
#include "libkv/ring/ring_moves.h"

namespace kv {

/// Returns `recipe "NAME" in troubleshooting.md`.
std::string recipe(const char* name);

/// Returns the command that runs `verb` (start, stop or restart) on some daemons of a member, or on
/// all: by kv-cluster or kv-serve if one has set up this shell, and otherwise by systemctl.
std::string daemon_command(const char* verb, const ClusterSurvey& survey, MemberNumber member,
                           const std::vector<const char*>& daemons = {});
/// Returns the advice for a member with daemons that do not answer.
std::string start_command(const ClusterSurvey& survey, const MemberSurvey& member);
/// Returns true if the settings of this shell are those that kv-serve has written.
bool uses_kv_serve();
/// Returns `on h2: `, or nothing if the member's host is not known.
std::string on_its_host(const ClusterSurvey& survey, MemberNumber member);

/// Returns true if the member's kv-node finds too little free space, or its writes fail for lack of
/// space although the file system reports some, as under a quota or without free inodes.
bool has_full_disk(const ClusterSurvey& survey, MemberNumber member);
FullMembers full_members(const ClusterSurvey& survey);

/// Returns the voters that are dead, or run without their stored votes. Starting them cannot
/// restore a majority.
std::vector<MemberNumber> barred_voters(const ClusterSurvey& survey);

/// Returns the partitions that may lose keys if the member is declared dead: those of which it has
/// the last copy, and those that another member refills.
std::set<PartitionKey> partitions_at_stake(const ClusterSurvey& survey, const ClusterMap& map,
                                           MemberNumber member);

/// Returns the command that gives up a member whose machine is lost, or the recipe for kv-recover
/// if the voters have no majority without it. That command cannot be undone, so for a member that
/// has only just stopped, it returns the recipe that explains the choice.
std::string remedy_for_loss(const ClusterSurvey& survey, MemberNumber member);

/// Returns the next command that relieves a member on whose full disk no space can be freed. Empty
/// if it is leaving already, and needs nothing else.
std::string remedy_for_full_disk(const ClusterSurvey& survey, MemberNumber member);

/// Returns the command that lets a present member hold replicas that lack a host: one that is
/// leaving, stands by or has weight 0. Empty if there is no such member.
std::string remedy_by_spare_member(const ClusterSurvey& survey);

/// Returns the command that adds a member.
std::string remedy_by_new_member();

/// Returns the command that lowers the keyspace's N to what the active members can hold. Empty if
/// that is refused.
std::string remedy_by_fewer_replicas(const ClusterSurvey& survey, const std::string& keyspace);

/// Returns the command that gives the keyspace these counts, or this N if there are none.
std::string alter_command_text(const std::string& keyspace, uint8_t n,
                               const std::vector<DataCentreCount>& counts);

}  // namespace kv
