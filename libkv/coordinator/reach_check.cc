#include "libkv/coordinator/reach_check.h"

#include <utility>

namespace kv {

namespace {

constexpr Duration kReachInterval = 200ms;
/// A member is silent after so many questions in a row. One that has answered may only be pausing.
constexpr unsigned kSilentAfter = 5, kSilentAfterAnswer = 25;
/// Silence means nothing before this time, because a resolver repeats a lost query after 5 s.
constexpr Duration kFirstLookupTime = 6s;

}  // namespace

void ReachCheck::begin(const ClusterMap& map, Instant now) {
  if (std::exchange(has_begun_, true)) return;
  next_tick_ = now;
  for (const MemberInfo& member : map.members)
    if (member.number != self_ && member.state != MemberState::dead) members_[member.number] = {};
}

std::vector<MemberNumber> ReachCheck::on_tick(Instant now) {
  std::vector<MemberNumber> asked;
  if (now < next_wake()) return asked;
  next_tick_ = now + kReachInterval;
  for (auto& [number, member] : members_) {
    if (++member.unanswered > (member.has_answered ? kSilentAfterAnswer : kSilentAfter) &&
        now - started_ >= kFirstLookupTime)
      member.is_excused = true;
    asked.push_back(number);
  }
  if (!awaited().empty()) return asked;
  members_.clear();
  return {};
}

void ReachCheck::on_answer(MemberNumber member, bool counts) {
  const auto found = members_.find(member);
  if (found != members_.end() && !awaited().empty())
    found->second = {.has_answered = true, .is_excused = !counts};
}

std::vector<MemberNumber> ReachCheck::awaited() const {
  std::vector<MemberNumber> numbers;
  for (const auto& [number, member] : members_)
    if (!member.is_excused) numbers.push_back(number);
  return numbers;
}

}  // namespace kv
