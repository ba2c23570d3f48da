#include "libkv/command/status/voter_majority.h"

#include <algorithm>
#include <vector>

#include "libkv/base/planted.h"
#include "libkv/command/report_path.h"
#include "libkv/command/status/cluster_status.h"

namespace kv {

namespace {

/// A member that does not answer may have stopped a moment ago, whatever the others have heard.
bool surely_votes(const ClusterSurvey& survey, MemberNumber number) {
  return surveyed(survey, number).gossip().voter == true && !is_declared_dead(survey, number);
}

}  // namespace

std::optional<LostMajority> majority_lost_without(const ClusterSurvey& survey, uint64_t member) {
  const auto& voters = elements_at(survey.ring, {"voters"});
  bool may_vote = false;
  std::vector<MemberNumber> absent;
  for (const Report& voter : voters) {
    const auto number = static_cast<MemberNumber>(voter.as_unsigned().value_or(0));
    if (number == member) {
      may_vote = surely_votes(survey, number) ||
                 (is_heard(survey, number, "kv-gossip") && !is_declared_dead(survey, number));
    } else if (!surely_votes(survey, number)) {
      absent.push_back(number);
    }
  }
  if (!may_vote || KV_PLANTED(stop_the_voters_majority)) return std::nullopt;
  const size_t left = voters.size() - absent.size() - 1;
  if (2 * left > voters.size()) return std::nullopt;
  const std::string text =
      "without member " + std::to_string(member) + " the voters have no majority (" +
      std::to_string(left) + " of " + std::to_string(voters.size()) +
      "): members and keyspaces cannot change, and a member that restarts serves no strict or cp "
      "request; ";
  if (voters.size() < 3) return LostMajority{text + "start it again soon", false};
  return LostMajority{text + "first bring back member " + listed(absent), true};
}

}  // namespace kv
