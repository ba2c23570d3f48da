// Walks over a range of the engine without holding up the loop. A task awaits one slice of bounded
// length after another, and each slice is read on Lane::read:
//
//   RangeWalk walk(engine, tasks, {.range = range});
//   while (walk.has_more() && now() < deadline) co_await walk.read_slice(&page);
//
// The walk sees the range as it was when the walk was constructed. A caller that also needs later
// writes must add them itself.
//
// A *visitor* has the method `Result<bool> visit(BytesView key, BytesView value)`, which is called
// off the loop for each key in order. False ends the walk, and an error ends it with that error.
// The visitor is moved to the other thread for each slice, and back after it. So it must own all
// that it uses, and the task may be cancelled at any time.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "libkv/base/result.h"
#include "libkv/base/task.h"
#include "libkv/base/thresholds.h"
#include "libkv/node/store/completion.h"
#include "libkv/storage/engine.h"

namespace kv {

struct WalkOptions {
  KeyRange range;
  std::shared_ptr<const EngineSnapshot> snapshot = {};  ///< Null means the present data.
  Values values = Values::with_keys;                    ///< Not `when_asked`.
  size_t slice_keys = thresholds.walk_slice_keys;
  /// The walk continues behind a block that fails its checksum, where that is possible. It may then
  /// visit older versions of the block's keys.
  bool skips_damage = false;
};

struct WalkResult {
  Status status;
  std::vector<Error> damage;  ///< It has one error for each skipped block.
  /// The keys that each of these blocks may hold, if that is known.
  std::vector<std::optional<KeyRange>> damaged_keys;
};

class RangeWalk {
 public:
  /// REQUIRES: the walk and `tasks` end before the engine does.
  RangeWalk(Engine& engine, LaneTasks& tasks, WalkOptions options);

  /// REQUIRES: has_more(), and no other slice is being read.
  template <typename Visitor>
  Task<> read_slice(Visitor* visitor) {
    auto work = [cursor = cursor_, lent = std::move(*visitor)]() mutable {
      cursor->read_slice(
          [&lent](BytesView key, BytesView value) { return lent.visit(key, value); });
      return std::move(lent);
    };
    *visitor = co_await run_on_lane(tasks_, Lane::read, std::move(work));
    if (!has_more()) cursor_->iterator.reset();  // It keeps files on the disk.
  }
  /// Returns false once the range, the visitor or an error has ended the walk.
  bool has_more() const { return cursor_->has_more; }
  WalkResult& result() { return cursor_->result; }

 private:
  struct Cursor {
    void read_slice(const std::function<Result<bool>(BytesView, BytesView)>& visit);
    bool skip_damage();

    WalkOptions options;
    std::unique_ptr<EngineIterator> iterator;
    bool has_more = true;
    WalkResult result;
  };

  LaneTasks& tasks_;
  const std::shared_ptr<Cursor> cursor_ = std::make_shared<Cursor>();
};

/// Reads all slices of a walk.
template <typename Visitor>
Task<WalkResult> walk_range(Engine& engine, LaneTasks& tasks, WalkOptions options,
                            Visitor* visitor) {
  RangeWalk walk(engine, tasks, std::move(options));
  while (walk.has_more()) co_await walk.read_slice(visitor);
  co_return std::move(walk.result());
}

}  // namespace kv
