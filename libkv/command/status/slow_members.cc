#include "libkv/command/status/slow_members.h"

#include <cstdio>
#include <map>

#include "libkv/base/planted.h"
#include "libkv/command/report_path.h"

namespace kv {

namespace {

constexpr uint64_t kSlowMicroseconds = 20'000;
constexpr uint64_t kSlowFactor = 10;
constexpr uint64_t kAnswersMin = 50;

struct AnswerTimes {
  uint64_t answers = 0, microseconds = 0;
  void add(uint64_t count, uint64_t mean) {
    answers += count;
    microseconds += count * mean;
  }
  uint64_t mean() const { return answers == 0 ? 0 : microseconds / answers; }
};

const std::vector<Report>& replicas_seen_by(const MemberSurvey& observer) {
  static const std::vector<Report> kNone;
  return observer.status ? elements_at(*observer.status, {"coordinator", "replicas"}) : kNone;
}

std::string milliseconds_text(uint64_t microseconds) {
  char text[32];
  std::snprintf(text, sizeof(text), "%.1f ms", static_cast<double>(microseconds) / 1000);
  return text;
}

/// Each member's lasting answer times, and those of the fastest of its neighbours with the same
/// weights.
std::map<uint64_t, std::pair<AnswerTimes, AnswerTimes>> compare_answers(
    const ClusterSurvey& survey) {
  std::map<uint64_t, std::string> dc_of;
  for (const Report& row : elements_at(survey.ring, {"members"}))
    dc_of[number_at(row, {"member"})] = text_at(row, {"dc"});
  std::map<uint64_t, std::pair<AnswerTimes, AnswerTimes>> times;
  for (const MemberSurvey& observer : survey.members) {
    // The fastest member is slow in no comparison, so it may be compared with itself.
    std::map<std::string, uint64_t> fastest;
    for (const Report& replica : replicas_seen_by(observer)) {
      // A short pause of the others must not hide a slow member.
      const uint64_t lasting = number_at(replica, {"lasting_us"});
      const uint64_t mean = lasting != 0 ? lasting : number_at(replica, {"mean_us"});
      uint64_t& best =
          fastest.try_emplace(dc_of[number_at(replica, {"member"})], mean).first->second;
      best = std::min(best, mean);
    }
    for (const Report& replica : replicas_seen_by(observer)) {
      const uint64_t member = number_at(replica, {"member"});
      const uint64_t answers = number_at(replica, {"answers"});
      const uint64_t lasting =
          number_at(replica, {KV_PLANTED(pause_is_slowness) ? "mean_us" : "lasting_us"});
      if (lasting == 0) continue;
      times[member].first.add(answers, lasting);
      times[member].second.add(answers, fastest[dc_of[member]]);
    }
  }
  return times;
}

}  // namespace

uint64_t answer_microseconds(const ClusterSurvey& survey, MemberNumber member) {
  AnswerTimes times;
  for (const MemberSurvey& observer : survey.members)
    for (const Report& replica : replicas_seen_by(observer))
      if (number_at(replica, {"member"}) == member)
        times.add(number_at(replica, {"answers"}), number_at(replica, {"mean_us"}));
  return times.mean();
}

std::vector<SlowMember> slow_members(const ClusterSurvey& survey) {
  std::vector<SlowMember> slow;
  auto times = compare_answers(survey);
  for (const MemberSurvey& member : survey.members) {
    const auto& [own, others] = times[member.member];
    if (!member.status || own.answers < kAnswersMin || own.mean() < kSlowMicroseconds ||
        own.mean() < kSlowFactor * others.mean())
      continue;
    std::string text = "member " + std::to_string(member.member) +
                       " is slow: its kv-node answers in " + milliseconds_text(own.mean()) +
                       ", and others in " + milliseconds_text(others.mean());
    if (const uint64_t sync = number_at(*member.status, {"node", "sync_us_recent"}); sync != 0)
      text += "; its syncs take " + milliseconds_text(sync);
    slow.push_back({member.member, std::move(text)});
  }
  return slow;
}

}  // namespace kv
