#include "libkv/client/watched_state.h"

#include <algorithm>
#include <utility>

#include "libkv/base/thresholds.h"

namespace kv {

WatchedState::Digest WatchedState::digest_for(BytesView key, const Record& record) {
  if (record.siblings.empty()) return {};
  // The context is left out, because purges change it.
  Digest digest{hash64(key, digest_of({record.kind, {}, record.siblings}).low) | 1};
  for (const Sibling& sibling : record.siblings) {
    digest.values += hash64(sibling.value.view(), hash64(key));
    digest.expiry = std::min(digest.expiry, sibling.expiry.value_or(WallTime::max()));
  }
  digest.values |= 1;
  return digest;
}

WatchedState::Difference WatchedState::note(BytesView key, const Record& record) {
  const Digest digest = digest_for(key, record);
  if (digests_.size() >= thresholds.watch_remembered_keys) {
    digests_.clear();
    now_.is_complete = false;
  }
  const auto [entry, is_new] = digests_.try_emplace(hash128(key));
  const Digest before = std::exchange(entry->second, digest);
  now_.siblings += digest.siblings - before.siblings;
  now_.values += digest.values - before.values;
  const auto lasting = [](const Digest& each) {
    return each.expiry == WallTime::max() ? each.siblings : 0;
  };
  now_.lasting += lasting(digest) - lasting(before);
  now_.last_write = std::max(now_.last_write, record.newest_timestamp());
  if (digest.siblings == 0 && now_.is_complete) digests_.erase(entry);
  if (is_new && !now_.is_complete) return Difference::values;
  if (digest.siblings == before.siblings) return Difference::none;
  // A key that was written after its expiry may have been missing, which others may have read.
  const bool is_renewal = digest.values == before.values &&
                          std::min(digest.expiry, before.expiry) != WallTime::max() &&
                          record.newest_timestamp() < before.expiry;
  return is_renewal ? Difference::expiry : Difference::values;
}

void WatchedState::begin_listing() {
  for (const auto& [key, digest] : digests_)
    now_.first_expiry = std::min(now_.first_expiry, digest.expiry);
  if (!std::exchange(is_listing_, true)) before_ = now_;
  digests_.clear();
  now_ = {};
}

WatchedState::Difference WatchedState::end_listing() {
  is_listing_ = false;
  if (!before_) return Difference::none;
  if (!before_->is_complete || !now_.is_complete || before_->values != now_.values ||
      before_->lasting != now_.lasting || now_.last_write >= before_->first_expiry)
    return Difference::values;
  return before_->siblings != now_.siblings ? Difference::expiry : Difference::none;
}

}  // namespace kv
