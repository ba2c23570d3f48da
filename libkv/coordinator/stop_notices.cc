#include "libkv/coordinator/stop_notices.h"

#include <algorithm>
#include <utility>

namespace kv {

bool StopNotices::is_connected(MemberNumber member) const {
  const PeerId peer = watch_.coordinator(member).peer;
  return peer != PeerId::none && !transport_.is_away(peer) &&
         watch_.view().is_up(member, DaemonKind::coordinator);
}

void StopNotices::notify_coordinators(Instant deadline) {
  const MapPointer& map = watch_.map();
  if (!map || !std::ranges::contains(map->keyspaces, KeyspaceKind::cp, &Keyspace::kind)) return;
  awaited_until_ = deadline;
  for (const MemberInfo& member : map->members) {
    if (member.number == self_ || !is_connected(member.number)) continue;
    outbox_.add(watch_.coordinator(member.number), msg::Stopping{self_, false});
    unacknowledged_.insert(member.number);
  }
  outbox_.flush();
}

bool StopNotices::awaits_coordinators(Instant now) const {
  return now < awaited_until_ && std::ranges::any_of(unacknowledged_, [this](MemberNumber member) {
           return is_connected(member);
         });
}

void StopNotices::on_frame(PeerId client, uint64_t number) {
  constexpr size_t kGenerationClients = 16'384;  // The most connections that a daemon accepts.
  if (last_frames_.size() > kGenerationClients)
    earlier_last_frames_ = std::exchange(last_frames_, {});
  uint64_t& last = last_frames_[client];
  last = std::max(last, number);
}

void StopNotices::notify_clients() {
  last_frames_.merge(earlier_last_frames_);
  for (const auto& [client, number] : last_frames_) outbox_.add(client, msg::FrameNumber{number});
}

}  // namespace kv
