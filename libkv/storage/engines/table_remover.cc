#include "libkv/storage/engines/table_remover.h"

namespace kv {

void TableRemover::remove_due(bool needs_room) {
  constexpr uint64_t kBytesAtOnce = 1u << 20, kBacklogBytesMax = 1u << 30;
  constexpr Duration kPausePerMebibyte = 10ms;
  const uint64_t backlog = obsolete_->bytes();
  if (backlog == 0) return removal_at_.reset();
  const Instant now = clock_.now();
  const bool is_urgent = needs_room || backlog > kBacklogBytesMax;
  if (!is_urgent && removal_at_ && now < *removal_at_) return;
  const auto [taken, bytes] = obsolete_->take(is_urgent ? UINT64_MAX : kBytesAtOnce);
  const std::vector<uint64_t>& numbers = taken;
  removal_at_.reset();
  if (obsolete_->bytes() > 0)
    removal_at_ = now + kPausePerMebibyte * static_cast<int64_t>(bytes >> 20);
  tasks_.run(
      Lane::background,
      [cache = cache_, numbers] {
        for (const uint64_t number : numbers) {
          cache->forget(number);
          // One that stays is removed at the next open: the manifest does not name it.
          (void)cache->files().remove(cache->path_of(number));
        }
      },
      [this, count = numbers.size()] { tables_to_remove_ -= count; });
}

}  // namespace kv
