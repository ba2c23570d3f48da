#include "libkv/command/status/slow_members.h"

#include <algorithm>
#include <cstdio>
#include <map>
#include <optional>

#include "libkv/base/planted.h"
#include "libkv/command/report_path.h"
#include "libkv/model/recent_times.h"

namespace kv {

namespace {

/// Reads may also avoid a member for its distance, which stays below this within a data centre.
constexpr uint64_t kAvoidedMicroseconds = 5'000;
constexpr uint64_t kAnswersMin = 50;

struct AnswerTimes {
  uint64_t answers = 0, microseconds = 0;
  void add(uint64_t count, uint64_t mean) {
    answers += count;
    microseconds += count * mean;
  }
  uint64_t mean() const { return answers == 0 ? 0 : microseconds / answers; }
};

std::string milliseconds_text(uint64_t microseconds) {
  char text[32];
  std::snprintf(text, sizeof(text), "%.1f ms", static_cast<double>(microseconds) / 1000);
  return text;
}

/// Returns the lower median of the times that a coordinator has measured for the other members of
/// the member's data centre, or nothing if there are none. The fastest would not do: in an
/// overload, the coordinator's own member or one without hot keys can be far ahead of all the
/// others.
///
/// When an overload ends, the members' lasting times fall at slightly different moments. Their
/// typical times fall two seconds later, so those are compared with.
std::optional<uint64_t> time_of_peers(const ClusterSurvey& survey, const MemberSurvey& observer,
                                      MemberNumber member) {
  const std::string dc = dc_of(survey, member);
  std::vector<uint64_t> times;
  for (const CoordinatorReport::ReplicaTimes& other : observer.coordinator().replicas) {
    if (other.member == member || dc_of(survey, other.member) != dc) continue;
    const uint64_t typical = other.typical_us.value_or(other.lasting_us.value_or(0));
    times.push_back(typical != 0 ? typical : other.mean_us);
  }
  if (times.empty()) return std::nullopt;
  std::ranges::sort(times);
  return times[(times.size() - 1) / 2];
}

/// Returns each member's lasting answer times, and those of its peers with the same weights.
std::map<uint64_t, std::pair<AnswerTimes, AnswerTimes>> compare_answers(
    const ClusterSurvey& survey) {
  std::map<uint64_t, std::pair<AnswerTimes, AnswerTimes>> times;
  for (const MemberSurvey& observer : survey.members) {
    for (const auto& replica : observer.coordinator().replicas) {
      const uint64_t lasting =
          KV_PLANTED(pause_is_slowness) ? replica.mean_us : replica.lasting_us.value_or(0);
      const std::optional<uint64_t> peers =
          lasting != 0 ? time_of_peers(survey, observer, replica.member) : std::nullopt;
      if (!peers) continue;
      times[replica.member].first.add(replica.answers, lasting);
      times[replica.member].second.add(replica.answers, *peers);
    }
  }
  return times;
}

/// If reads avoid several members, the whole cluster is short of capacity, and none is named.
std::vector<SlowMember> sole_avoided_member(const ClusterSurvey& survey) {
  std::map<MemberNumber, AnswerTimes> avoided;
  for (const MemberSurvey& observer : survey.members)
    for (const auto& replica : observer.coordinator().avoided)
      if (replica.mean_us >= kAvoidedMicroseconds) avoided[replica.member].add(1, replica.mean_us);
  if (avoided.size() != 1) return {};
  const auto& [member, times] = *avoided.begin();
  return {{member, "member " + std::to_string(member) +
                       " is slow: reads avoid its kv-node, which answers in " +
                       milliseconds_text(times.mean()) + " when it gets more of them"}};
}

}  // namespace

uint64_t answer_microseconds(const ClusterSurvey& survey, MemberNumber member) {
  AnswerTimes times;
  for (const MemberSurvey& observer : survey.members)
    for (const auto& replica : observer.coordinator().replicas)
      if (replica.member == member) times.add(replica.answers, replica.mean_us);
  return times.mean();
}

std::vector<SlowMember> slow_members(const ClusterSurvey& survey) {
  std::vector<SlowMember> slow;
  auto times = compare_answers(survey);
  for (const MemberSurvey& member : survey.members) {
    const auto& [own, others] = times[member.member];
    if (!member.status || own.answers < kAnswersMin ||
        !is_far_slower(std::chrono::microseconds(own.mean()),
                       std::chrono::microseconds(others.mean())))
      continue;
    std::string text = "member " + std::to_string(member.member) +
                       " is slow: its kv-node answers in " + milliseconds_text(own.mean()) +
                       ", and others in " + milliseconds_text(others.mean());
    if (const uint64_t sync = member.node().sync_us_recent.value_or(0); sync != 0)
      text += "; its syncs take " + milliseconds_text(sync);
    slow.push_back({member.member, std::move(text)});
  }
  return slow.empty() ? sole_avoided_member(survey) : slow;
}

}  // namespace kv
