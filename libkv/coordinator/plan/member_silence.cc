#include "libkv/coordinator/plan/member_silence.h"

#include <algorithm>

#include "libkv/base/planted.h"

namespace kv {

namespace {
/// Every timer fires a little late. Only a longer delay is a pause.
constexpr Duration kPauseMin = 20ms;
}  // namespace

void MemberSilence::set_up(MemberNumber member, bool is_up) {
  if (is_up) {
    members_.try_emplace(member);
  } else {
    members_.erase(member);
  }
}

void MemberSilence::on_transfers(const Transfers& transfers) {
  for (auto& [number, member] : members_) {
    const Instant busy_until = member.link.busy_until;
    member.link = transfers.of(number);
    member.link.busy_until = std::max(member.link.busy_until, busy_until);
  }
}

void MemberSilence::asked(MemberNumber member, Instant now) {
  const auto found = members_.find(member);
  if (found == members_.end() || found->second.asked_at) return;
  found->second.asked_at = now;
  look_at_ = std::min(look_at_, now + kLookInterval);
}

void MemberSilence::heard(MemberNumber member) {
  const auto found = members_.find(member);
  if (found == members_.end()) return;
  found->second.asked_at.reset();
  found->second.is_disconnected = false;
}

void MemberSilence::disconnected(MemberNumber member, Instant now) {
  asked(member, now);
  const auto found = members_.find(member);
  if (found != members_.end()) found->second.is_disconnected = true;
}

void MemberSilence::expect_event_by(Instant wake) {
  expected_at_ = std::max(wake, event_at_);
}

void MemberSilence::on_event(Instant now) {
  event_at_ = std::max(event_at_, now);
  if (now <= expected_at_) return;
  const Duration pause = now - expected_at_;
  expected_at_ = now;
  if (pause < kPauseMin || KV_PLANTED(count_own_pause)) return;
  paused_ += pause;
  for (auto& [number, member] : members_)
    if (member.asked_at) member.asked_at = std::min(*member.asked_at + pause, now);
}

Duration MemberSilence::silence_of(const Member& member, Instant now) {
  if (member.is_disconnected) return Duration::max();
  if (!member.asked_at) return Duration::zero();
  const Instant due = std::max(*member.asked_at + member.link.round_trip, member.link.busy_until);
  return std::max(now - due, Duration::zero());
}

Duration MemberSilence::of(MemberNumber member, Instant now) const {
  const auto found = members_.find(member);
  return found == members_.end() ? Duration::zero() : silence_of(found->second, now);
}

std::vector<MemberNumber> MemberSilence::on_tick(Instant now) {
  std::vector<MemberNumber> probed;
  if (now < look_at_) return probed;
  // A member that was given up is probed alone, for as long as it takes.
  const bool is_any_late = std::ranges::any_of(members_, [&](const auto& each) {
    const Duration silence = silence_of(each.second, now);
    return silence >= kLookInterval && silence < patience_;
  });
  look_at_ = Instant::max();
  for (auto& [number, member] : members_) {
    const bool is_wanted = (is_any_late && !KV_PLANTED(probe_only_the_late)) ||
                           silence_of(member, now) >= kLookInterval;
    if (is_wanted && now >= member.probe_after) {
      member.probe_after = now + kProbeInterval;
      member.asked_at = member.asked_at.value_or(now);
      probed.push_back(number);
    }
    if (member.asked_at) look_at_ = now + kLookInterval;
  }
  return probed;
}

}  // namespace kv
