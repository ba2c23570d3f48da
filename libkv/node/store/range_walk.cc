#include "libkv/node/store/range_walk.h"

#include <utility>

namespace kv {

RangeWalk::RangeWalk(Engine& engine, LaneTasks& tasks, WalkOptions options) : tasks_(tasks) {
  if (!options.snapshot && options.values != Values::with_keys)
    options.snapshot = engine.snapshot();
  cursor_->iterator = options.snapshot
                          ? options.snapshot->iterate(options.range, false, options.values)
                          : engine.iterate(options.range);
  cursor_->options = std::move(options);
}

void RangeWalk::Cursor::read_slice(const std::function<Result<bool>(BytesView, BytesView)>& visit) {
  for (size_t i = 0; i < options.slice_keys && has_more; ++i) {
    if (!iterator->valid()) {
      has_more = skip_damage();
      if (!has_more) result.status = iterator->status();
      continue;
    }
    const Result<bool> wants_more = visit(iterator->key(), iterator->value());
    if (!wants_more) result.status = fail(wants_more.error());
    has_more = wants_more.value_or(false);
    if (has_more) iterator->next();
  }
}

bool RangeWalk::Cursor::skip_damage() {
  const Status status = iterator->status();
  if (status || !options.skips_damage) return false;
  std::optional<KeyRange> keys = iterator->unreadable();
  if (!iterator->pass_over()) return false;
  result.damage.push_back(status.error());
  result.damaged_keys.push_back(std::move(keys));
  return true;
}

}  // namespace kv
