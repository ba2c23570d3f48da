#include "libkv/protocol/cluster_time.h"

#include <algorithm>

#include "libkv/base/planted.h"
#include "libkv/protocol/heartbeat_limits.h"

namespace kv {

namespace {

using Offset = std::chrono::microseconds;

/// A first median that is behind by more than this is not blamed on delays.
constexpr Duration kDelayMax = 1min;
/// A median that is behind is ignored for so long. Requests wait for a member's first time, so the
/// wait for that is short.
constexpr Duration kSetBackAfter = 5s, kFirstTimeAfter = 2 * limits::heartbeat_interval;

Offset offset_of(WallTime time, Instant now) {
  return time.time_since_epoch() - std::chrono::duration_cast<Offset>(now.time_since_epoch());
}

WallTime time_at(Offset offset, Instant now) {
  return WallTime(offset + std::chrono::duration_cast<Offset>(now.time_since_epoch()));
}

/// False for 1970, which stands for no time, and for times with which sums could overflow.
bool is_reading(WallTime time) {
  return time > WallTime() && time < WallTime(Offset::max() / 4);
}

bool are_close(Offset a, Offset b) {
  return std::chrono::abs(a - b) <= std::chrono::duration_cast<Offset>(limits::clock_tolerance);
}

/// A cluster of one or two members cannot outvote a clock, so each member goes by its own.
bool needs_second_clock(const ClusterMap& map) {
  const auto is_not_dead = [](const MemberInfo& each) { return each.state != MemberState::dead; };
  return std::ranges::count_if(map.members, is_not_dead) >= 3;
}

}  // namespace

void ClockAgreement::on_map(const ClusterMap& map, Instant now) {
  if (members_ == 0 && map.members.size() >= 3)
    pending_until_ = now + limits::cluster_time_wait_max;
  members_ = map.members.size();
  needs_second_clock_ = needs_second_clock(map);
  if (members_ == 1) agreed_.reset();
}

void ClockAgreement::on_heartbeats(const msg::Heartbeats& heartbeats, Instant now) {
  if (!is_reading(heartbeats.clock)) return;
  Peer& peer = peers_[heartbeats.from];
  const Offset offset = offset_of(heartbeats.clock, now);
  if (peer.readings == 0) peer.offsets.fill(offset);
  peer.offsets[peer.readings++ % peer.offsets.size()] = offset;
  peer.heard_at = now;
  if (is_reading(heartbeats.cluster_time)) peer.agreed = offset_of(heartbeats.cluster_time, now);
}

void ClockAgreement::agree(WallTime own, Instant now) {
  std::erase_if(peers_, [now](const auto& entry) { return now - entry.second.heard_at > kInView; });
  if (peers_.empty() || members_ < 2) return seen_behind_at_.reset();
  const Offset mine = offset_of(own, now);
  std::vector<Offset> all = {mine};
  for (const auto& [member, peer] : peers_) all.push_back(std::ranges::max(peer.offsets));
  std::sort(all.begin(), all.end());
  // Two clocks that agree are the median whatever a third one says.
  if (all.size() >= 3 || are_close(all[0], all[1])) {
    adopt(std::clamp(mine, all[(all.size() - 1) / 2], all[all.size() / 2]), mine, now);
  } else if (const std::optional<Offset> theirs = peers_.begin()->second.agreed;
             theirs && !agreed_) {
    adopt(*theirs, mine, now);
  } else {
    seen_behind_at_.reset();
  }
}

void ClockAgreement::adopt(Offset median, Offset mine, Instant now) {
  // The daemons use the host's clock while it is close, so small steps must not add up unnoticed.
  const Offset in_use = !agreed_ || are_close(*agreed_, mine) ? mine : *agreed_;
  const bool may_be_delay =
      median < in_use && !are_close(median, in_use) &&
      (agreed_ || in_use - median <= std::chrono::duration_cast<Offset>(kDelayMax));
  if (may_be_delay) {
    // A pause of this process does not count, as the heartbeats that it has delayed come first.
    behind_for_ = seen_behind_at_
                      ? behind_for_ + std::min(now - *seen_behind_at_, limits::heartbeat_interval)
                      : Duration::zero();
    seen_behind_at_ = now;
    if (behind_for_ < (agreed_ ? kSetBackAfter : kFirstTimeAfter)) return;
  }
  seen_behind_at_.reset();
  // Without the host's clock to compare with, small steps back would add up.
  if (may_be_delay || in_use == mine || median > in_use) agreed_ = median;
}

msg::TimeSource ClockAgreement::source(Instant now) const {
  if (members_ < 2 || KV_PLANTED(trust_the_own_clock)) return msg::TimeSource::host;
  if (agreed_) return msg::TimeSource::agreed;
  if (now < pending_until_) return msg::TimeSource::pending;
  const bool is_disputed = needs_second_clock_ && !KV_PLANTED(use_a_disputed_clock);
  return is_disputed ? msg::TimeSource::disputed : msg::TimeSource::unknown;
}

WallTime ClockAgreement::time(Instant now) const {
  return source(now) == msg::TimeSource::agreed ? time_at(*agreed_, now) : WallTime();
}

void AgreedTime::on_map(const ClusterMap& map) {
  needs_second_clock_ =
      needs_second_clock(map) && (was_told_ || !KV_PLANTED(use_the_clock_until_told));
}

void AgreedTime::on_view_told(const msg::ViewTold& told, WallTime own, Instant now) {
  // Only a daemon that has just started waits. Before the first map there is nothing to wait for.
  if (told.time_source != msg::TimeSource::pending) {
    pending_until_ = {};
  } else if (!was_told_) {
    pending_until_ = now + limits::cluster_time_wait_max;
  }
  // A kv-gossip that has lost its map does not know that the cluster has other clocks.
  if (told.epoch == 0) return;
  was_told_ = true;
  may_use_host_clock_ =
      told.time_source == msg::TimeSource::host || told.time_source == msg::TimeSource::unknown;
  if (told.time_source == msg::TimeSource::host) offset_.reset();
  if (told.time_source != msg::TimeSource::agreed || !is_reading(told.cluster_time)) return;
  // The time was read between the Watch and now. A slow answer only widens these bounds.
  const Offset least = offset_of(told.cluster_time, now);
  const Offset most = offset_of(told.cluster_time, std::min(now, Instant(told.watch_sent_at)));
  offset_ = std::clamp(offset_.value_or(offset_of(own, now)), least, most);
}

WallTime AgreedTime::time(WallTime own, Instant now) const {
  return !offset_ || are_close(*offset_, offset_of(own, now)) ? own : time_at(*offset_, now);
}

}  // namespace kv
