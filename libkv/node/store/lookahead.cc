#include "libkv/node/store/lookahead.h"

#include <utility>

#include "libkv/base/planted.h"

namespace kv {

void Lookahead::add(Space space, const PartitionKey& partition, KeyspaceId keyspace,
                    BytesView name) {
  if (count_ == keys_.size()) keys_.emplace_back();
  set_record_key(&keys_[count_++], space, partition, keyspace, name);
}

void Lookahead::look_up() {
  views_.assign(keys_.begin(), keys_.begin() + static_cast<ptrdiff_t>(count_));
  answers_ = engine_.get_many_if_cached(views_);
  looked_up_at_ = writes_.last_applied();
}

std::optional<Result<Lookup>> Lookahead::get_if_cached(BytesView key) {
  for (size_t i = next_; i < answers_.size(); ++i) {
    if (views_[i] != key) continue;
    next_ = i + 1;
    if (!writes_.is_unchanged_since(key, looked_up_at_) && !KV_PLANTED(look_past_writes)) break;
    return std::move(answers_[i]);
  }
  return engine_.get_if_cached(key);
}

void Lookahead::clear() {
  answers_.clear();
  count_ = next_ = 0;
}

}  // namespace kv
