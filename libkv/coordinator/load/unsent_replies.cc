#include "libkv/coordinator/load/unsent_replies.h"

#include <algorithm>
#include <vector>

#include "libkv/base/limits.h"

namespace kv {

namespace {
constexpr Duration kBacklogInterval = 50ms, kUnreadMax = 1s;
/// The copy of a smaller reply is not worth a system call.
constexpr size_t kLargeReplyBytes = 32U << 10;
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
  const auto found = backlogs_.find(connection);
  if (found == backlogs_.end()) return false;
  Backlog backlog = found->second;
  measure(connection, &backlog);
  const size_t own = backlog.bytes;
  return own + bytes_ >= bytes_max_ && 2 * own * backlogs_.size() >= bytes_;
}

void UnsentReplies::measure(PeerId connection, Backlog* backlog) const {
  const size_t queued = transport_.unsent_bytes(connection);
  const bool asks_kernel = backlog->largest_reply >= kLargeReplyBytes;
  backlog->unread_bytes =
      std::max(queued, asks_kernel ? transport_.bytes_on_the_way(connection) : 0);
  backlog->bytes = std::min(backlog->unread_bytes, queued + backlog->largest_reply);
}

void UnsentReplies::measure(Instant now) {
  next_measurement_ = now + kBacklogInterval;
  bytes_ = unmeasured_bytes_ = 0;
  for (auto& [connection, backlog] : backlogs_) {
    const size_t unread_before = backlog.unread_bytes;
    measure(connection, &backlog);
    if (backlog.unread_bytes < unread_before) backlog.read_at = now;
    bytes_ += backlog.bytes;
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
    if (2 * backlog.bytes * backlogs_.size() >= bytes_ && now - backlog.read_at >= patience)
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
