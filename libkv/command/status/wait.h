// Waiting until a cluster is ready, settled or idle (settled.h): asks all members again and again
// until nothing is missing or the time is over.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "libkv/base/time.h"
#include "libkv/client/client.h"
#include "libkv/command/status/cluster_survey.h"

namespace kv {

enum class WaitGoal { ready, settled, idle };

struct WaitOptions {
  WaitGoal goal = WaitGoal::ready;
  Duration timeout{};
  MemberNumber member = 0;  ///< If it is not 0, only this member must reach the goal.
  /// The endpoint of that member's coordinator, if it is to run on this host.
  std::string own_endpoint = {};
  Duration interval = 100ms;  ///< Between two surveys.
  /// Is called every ten seconds with each cause that waiting cannot remove.
  std::function<void(const std::string&)> on_blocked = {};
};

struct Waited {
  /// What the last survey found that had its time; empty: reached. One that the deadline cut off
  /// would call members silent that were given too little time to answer.
  std::vector<std::string> missing;
  bool nobody_answered = false;  ///< `missing` is why: there was no coordinator to ask.
  Duration took{};
  /// Why no survey can ever show the goal (invalid, denied). The wait ends at once.
  std::optional<Error> hopeless;
};

Waited wait_for_cluster(Client& client, Clock& clock, const WaitOptions& options);

/// The same, with the surveys made by `make_survey`.
using MakeSurvey = std::function<Result<ClusterSurvey>(const SurveyOptions&)>;
Waited wait_for_cluster(const MakeSurvey& make_survey, Clock& clock, const WaitOptions& options);

}  // namespace kv
