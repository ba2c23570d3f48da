// What kv-status shows: one row a member, put together from what all of them say, and where they
// disagree. Pure.
//
// The report:
//   cluster, epoch, partitions, voters
//   verdict: {partitions, keyspaces, reads_fail, writes_fail, next, overloaded (only if true)}
//            in how many partitions reads and writes fail in any data centre, and in which
//            keyspaces, if not in all; the next command to run, empty if there is none
//            data_centres: [{dc, reads_fail, writes_fail, keyspaces}]
//   members: member, dc, rack, host, endpoint, weight, slots, first_slots
//            answers, why (if not)
//            seen:    {alive, suspect, down}  how many of the other members see it so
//            daemons: {kv-node, …}            which run, by its own word, else by another's
//            elsewhere: it runs by others' word, and does not answer where the map says
//            epoch, keys, disk_bytes, hints, hints_unreadable, owed, refilling,
//            trees_building, trees_unreadable, storage (protocol/status_of_node.h),
//            partitions_to_prove, partitions_proven, seconds_since_proven_equal
//            (null where it did not answer)
//   disagreements: [text]
//   findings: [as in findings.h]
//   troubles: [text]
#pragma once

#include <optional>
#include <string>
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
/// With `dc`, only an outage of that data centre is failing, if it has a coordinator.
Health health_of(const Report& status, const std::optional<std::string>& dc = std::nullopt);
/// As a table, and a line for each disagreement and each finding.
std::string status_text(const Report& status);

/// One phrase for each thing that not all members say alike: ids of the cluster, epochs, who is
/// alive; and a member that is seen alive and does not answer.
std::vector<std::string> disagreements(const ClusterSurvey& survey);

}  // namespace kv
