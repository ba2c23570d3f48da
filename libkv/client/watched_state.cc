#include "libkv/client/watched_state.h"

#include <utility>

#include "libkv/base/thresholds.h"

namespace kv {

bool WatchedState::note(BytesView key, const Record& record) {
  // The context is left out, because purges change it.
  const Record values{record.kind, {}, record.siblings};
  const uint64_t digest = record.siblings.empty() ? 0 : hash64(key, digest_of(values).low) | 1;
  if (digests_.size() >= thresholds.watch_remembered_keys) {
    digests_.clear();
    now_.is_complete = false;
  }
  const auto [entry, is_new] = digests_.try_emplace(hash128(key), 0);
  const uint64_t before = std::exchange(entry->second, digest);
  now_.sum += digest - before;
  if (digest == 0 && now_.is_complete) digests_.erase(entry);
  return digest != before || (is_new && !now_.is_complete);
}

void WatchedState::begin_listing() {
  if (!std::exchange(is_listing_, true)) before_ = now_;
  digests_.clear();
  now_ = {};
}

bool WatchedState::end_listing() {
  is_listing_ = false;
  return before_ && (!before_->is_complete || !now_.is_complete || before_->sum != now_.sum);
}

}  // namespace kv
