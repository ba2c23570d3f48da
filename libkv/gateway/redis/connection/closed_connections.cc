#include "libkv/gateway/redis/connection/closed_connections.h"

#include <algorithm>
#include <ranges>

namespace kv::redis {

ClosedConnections::Write::~Write() {
  if (table_) table_->remove(*this);
}

void ClosedConnections::enter(Write& write, uint64_t close) {
  write.table_ = shared_from_this();
  write.close_ = close;
  if (is_large(write)) {
    std::ranges::sort(write.marks_);
    large_writes_.emplace_front(&write, Waiters());
    return;
  }
  for (const uint64_t mark : write.marks_) {
    Hold& hold = holds_[{mark, close}];
    ++hold.writes;
    ++hold.unqueued;
  }
}

void ClosedConnections::wake(Waiters* waiters) {
  woken_.append_range(std::exchange(*waiters, {}) | std::views::as_rvalue);
}

void ClosedConnections::note_queued(Write& write) {
  if (std::exchange(write.is_queued_, true)) return;
  for (const uint64_t mark : write.marks_)
    if (Hold& hold = holds_.at({mark, write.close_}); --hold.unqueued == 0) wake(&hold.waiters);
}

void ClosedConnections::remove(Write& write) {
  if (is_large(write)) {
    const auto entry =
        std::ranges::find(large_writes_, &write, [](auto& each) { return each.first; });
    wake(&entry->second);
    large_writes_.erase(entry);
    return;
  }
  note_queued(write);
  for (const uint64_t mark : write.marks_) {
    const auto hold = holds_.find({mark, write.close_});
    if (--hold->second.writes > 0) continue;
    wake(&hold->second.waiters);
    holds_.erase(hold);
  }
}

/// It tries the latest closes first, since those most likely end last.
ClosedConnections::Waiters* ClosedConnections::find_blocker(uint64_t mark, uint64_t closes,
                                                            bool joins_queue) {
  const auto earlier =
      std::ranges::subrange(holds_.lower_bound({mark, 0}), holds_.lower_bound({mark, closes}));
  for (Hold& hold : earlier | std::views::reverse | std::views::values)
    if (!joins_queue || hold.unqueued > 0) return &hold.waiters;
  for (auto& [write, waiters] : large_writes_)
    if (write->close_ < closes && std::ranges::binary_search(write->marks_, mark)) return &waiters;
  return nullptr;
}

bool ClosedConnections::blocks(const Footprint& command, uint64_t closes, bool joins_queue,
                               std::function<void()> wake) {
  for (const uint64_t mark : command.awaits)
    if (Waiters* waiters = find_blocker(mark, closes, joins_queue)) {
      waiters->push_back(std::move(wake));
      return true;
    }
  return false;
}

}  // namespace kv::redis
