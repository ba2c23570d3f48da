#include "libkv/coordinator/load/unsent_replies.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "libkv/base/limits.h"

namespace kv {

namespace {
constexpr Duration kBacklogInterval = 50ms, kUnreadMax = 1s;
}  // namespace

void UnsentReplies::on_reply(PeerId connection, size_t bytes, Instant now) {
  Backlog& backlog = backlogs_.try_emplace(connection, Backlog{.read_at = now}).first->second;
  backlog.largest_reply = std::max(backlog.largest_reply, bytes);
  unmeasured_bytes_ += bytes;
}

void UnsentReplies::end_of_turn(Instant now) {
  if (now >= next_measurement_ || unmeasured_bytes_ >= bytes_max_ / 16) measure(now);
}

bool UnsentReplies::is_backed_up(PeerId connection) const {
  if (bytes_ < bytes_max_ / 2) return false;
  const size_t own = transport_.unsent_bytes(connection);
  return own + bytes_ >= bytes_max_ && 2 * own * backlogs_.size() >= bytes_;
}

bool UnsentReplies::lacks_room_for(size_t bytes) const {
  constexpr size_t kSocketBufferBytes = 64U << 10;  // The kernel takes a smaller reply at once.
  return bytes_ >= 2 * bytes_max_ && bytes >= kSocketBufferBytes;
}

void UnsentReplies::measure(Instant now) {
  next_measurement_ = now + kBacklogInterval;
  bytes_ = unmeasured_bytes_ = 0;
  for (auto& [connection, backlog] : backlogs_) {
    const size_t bytes = transport_.unsent_bytes(connection);
    if (bytes < backlog.bytes) backlog.read_at = now;
    backlog.bytes = bytes;
    bytes_ += bytes;
    if (bytes == 0) continue;
    const size_t in_kernel = std::max(transport_.bytes_on_the_way(connection), bytes) - bytes;
    if (std::exchange(backlog.kernel_bytes, in_kernel) != in_kernel) backlog.moved_at = now;
  }
  if (bytes_ > bytes_max_) close_stalled(now);
  std::erase_if(backlogs_, [](const auto& each) { return each.second.bytes == 0; });
}

void UnsentReplies::close_stalled(Instant now) {
  // The transport would soon drop frames for the kv-nodes, too.
  const bool is_urgent = bytes_ > bytes_max_ + bytes_max_ / 2;
  std::vector<std::pair<size_t, PeerId>> stalled;
  for (const auto& [connection, backlog] : backlogs_) {
    // A frame counts in full until its last byte has left.
    const Duration patience =
        (is_urgent ? kUnreadMax / 4 : kUnreadMax) + patience_for(backlog.largest_reply);
    const bool may_be_slow =
        !is_urgent || backlog.bytes <= backlog.largest_reply + limits::frame_bytes_target;
    const Instant active_at =
        may_be_slow ? std::max(backlog.read_at, backlog.moved_at) : backlog.read_at;
    if (2 * backlog.bytes * backlogs_.size() >= bytes_ && now - active_at >= patience)
      stalled.emplace_back(backlog.bytes, connection);
  }
  std::ranges::sort(stalled, std::greater());
  for (const auto& [bytes, connection] : stalled) {
    if (bytes_ <= bytes_max_) return;
    transport_.dismiss(connection);
    backlogs_.erase(connection);
    bytes_ -= bytes;
  }
}

}  // namespace kv
