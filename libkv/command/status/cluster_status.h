// What kv-status shows: one row a member, put together from what all of them say, and where they
// disagree. Pure.
//
// The report:
//   cluster, epoch, partitions, voters
//   verdict: {partitions, keyspaces, reads_fail, writes_fail, next, overloaded (only if true)}
//            in how many partitions of all keyspaces reads and writes cannot succeed at the
//            keyspace's own R and W, and in which keyspaces, if not in all; the next command to
//            run, empty if there is none
//   members: member, dc, rack, host, endpoint, weight, slots, first_slots
//            answers, why (if not)
//            seen:    {alive, suspect, down}  how many of the other members see it so
//            daemons: {kv-node, …}            which run, by its own word, else by another's
//            elsewhere: it runs by others' word, and does not answer where the map says
//            epoch, keys, disk_bytes, hints, hints_unreadable, owed, refilling,
//            trees_building, trees_unreadable, storage (node/engine_report.h),
//            partitions_to_prove, partitions_proven, seconds_since_proven_equal
//            (null where it did not answer)
//   disagreements: [text]
//   troubles: [text]
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "libkv/cli/exit_code.h"
#include "libkv/command/status/cluster_survey.h"

namespace kv {

Report status_of(const ClusterSurvey& survey);
/// `reads and writes succeed in all 64 partitions; next: kv-wait --settled`
std::string verdict_text(const Report& status);
/// For monitoring: the exit code, and one line that begins with `healthy`, `degraded` or `failing`.
struct Health {
  ExitCode code = ExitCode::done;
  std::string line;
};
Health health_of(const Report& status);
/// As a table, and a line for each disagreement and each trouble.
std::string status_text(const Report& status);

/// Judges whether reads and writes succeed through any coordinator, by the members that it reaches.
Report verdict_of(const ClusterSurvey& survey, const Report& members);
/// Returns the command to run next: one that starts daemons, makes room on a full disk, mends what
/// keeps a member from the cluster, or waits for what is owed. Empty if there is nothing to do.
std::string next_command(const ClusterSurvey& survey, const Report& members);
/// The partitions in which reads or writes could not succeed without this member.
std::vector<uint64_t> lost_without(const ClusterSurvey& survey, const Report& members,
                                   uint64_t member);

/// `1 and 3`, `1, 2 and 3`
std::string listed(const std::vector<MemberNumber>& members);

/// One phrase for each thing that not all members say alike: ids of the cluster, epochs, who is
/// alive; and a member that is seen alive and does not answer.
std::vector<std::string> disagreements(const ClusterSurvey& survey);

/// One phrase for each thing of a member's storage that somebody should look into: it takes no
/// writes, it was found damaged, or cannot be read through; and of its settings and its clock.
std::vector<std::string> troubles(const ClusterSurvey& survey);

/// One phrase for each refill that waits for a member that is away.
std::vector<std::string> refills_awaited(const ClusterSurvey& survey);
/// One phrase for each kv-repair that does not answer, while moves need it to fill copies or to
/// deliver hints.
std::vector<std::string> repairs_awaited(const ClusterSurvey& survey);

/// It has no cluster map, and its settings name nobody who would give it one.
bool has_nobody_to_ask(const MemberSurvey& member);
/// Returns the members whose clocks differ from the others' by over a second, and by how many
/// microseconds.
std::vector<std::pair<MemberNumber, int64_t>> clocks_apart(const ClusterSurvey& survey);

}  // namespace kv
