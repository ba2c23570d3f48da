// The conditions of kv-wait: each function lists why a cluster is not ready, settled or idle. Pure.
//
//   ready    every member answers, all four daemons of each run, the voters have judged each
//            kv-node's start (a strict read does not count on it before), every member sees every
//            member alive, and all are at one epoch. A put with W = N then succeeds, whoever is
//            asked.
//   settled  ready; nothing moves or is to move, paused or not, and nobody leaves; no hints, no
//            owed repairs, nothing refilling, every tree built, and all copies are equal: by the
//            root hashes of each partition, or, while clients write, as all were found equal since
//            the wait began.
//   idle     settled, with equal root hashes, and no daemon reports background work that runs or is
//            due.
#pragma once

#include <string>
#include <vector>

#include "libkv/command/status/cluster_survey.h"

namespace kv {

/// One phrase for each thing that is missing; empty: ready.
std::vector<std::string> missing_for_ready(const ClusterSurvey& survey);
/// The same for settled. `waited`: until the survey began. REQUIRES: it was made with roots.
std::vector<std::string> missing_for_settled(const ClusterSurvey& survey, Duration waited = {});
/// The same for idle. REQUIRES: the survey was made with roots.
std::vector<std::string> missing_for_idle(const ClusterSurvey& survey);
/// The same conditions, as far as they concern one member and its own reports show them. So other
/// members may be down.
std::vector<std::string> missing_for_member(const ClusterSurvey& survey, MemberNumber member,
                                            bool is_to_settle, bool is_to_idle);

}  // namespace kv
