#include "libkv/gateway/redis/connection/closed_connections.h"

#include <iterator>
#include <ranges>

namespace kv::redis {

ClosedConnections::Write::~Write() {
  if (!table_) return;
  for (const uint64_t mark : marks_) {
    const auto hold = table_->holds_.find({mark, close_});
    if (--hold->second.writes > 0) continue;
    table_->woken_.append_range(hold->second.waiters | std::views::as_rvalue);
    table_->holds_.erase(hold);
  }
}

void ClosedConnections::enter(Write& write, uint64_t close) {
  write.table_ = shared_from_this();
  write.close_ = close;
  for (const uint64_t mark : write.marks_) ++holds_[{mark, close}].writes;
}

bool ClosedConnections::blocks(const Footprint::Marks& awaited, uint64_t closes,
                               std::function<void()> wake) {
  for (const uint64_t mark : awaited) {
    // The latest of those connections most likely ends last.
    const auto later = holds_.lower_bound({mark, closes});
    if (later == holds_.begin() || std::prev(later)->first.first != mark) continue;
    std::prev(later)->second.waiters.push_back(std::move(wake));
    return true;
  }
  return false;
}

}  // namespace kv::redis
