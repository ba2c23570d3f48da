// The way to the engine that the parts of a replica share. Writes go through a queue that knows
// which of them are durable, and never before the damage that recovery found is noted. Lives on the
// loop's thread.
#pragma once

#include <functional>
#include <vector>

#include "libkv/base/environment.h"
#include "libkv/base/lane_tasks.h"
#include "libkv/meta/lane_commit.h"
#include "libkv/node/store/durable_queue.h"
#include "libkv/node/store/leaves.h"
#include "libkv/node/store/range_walk.h"
#include "libkv/node/store/recent_writes.h"
#include "libkv/node/store/write_gate.h"
#include "libkv/storage/engine.h"

namespace kv {

struct ReplicaStore {
  ReplicaStore(Environment& environment, Engine& the_engine, MetaStore& the_meta,
               Durability the_durability, Leaves::Hooks hooks);

  /// Writes `damage` and drops the leaves, if that has not been done. Errors: the engine's.
  Status note_damage();
  /// Notes the damage first. REQUIRES: the batch is not empty. Errors: the engine's; `busy` once
  /// stopping.
  Result<Sequence> apply(const WriteBatch& batch);
  /// Drops the ranges, one after the other. Errors: the engine's.
  Status drop(const std::vector<KeyRange>& ranges);
  /// Writes rows of the metadata beside the loop, then tells `done`.
  void commit(MetaTransaction rows, std::function<void(const Status&)> done) {
    commit_on_lane(tasks, meta, std::move(rows), std::move(done));
  }
  /// Walks over a range to its end (range_walk.h).
  template <typename Visitor>
  Task<WalkResult> walk(WalkOptions options, Visitor* visitor) {
    return walk_range(engine, tasks, std::move(options), visitor);
  }

  /// True if only deletes are taken. `disk_is_full` is up to a second late, in which values could
  /// use up the log segments that are reserved for deletes.
  bool refuses_values() const;

  Engine& engine;
  MetaStore& meta;
  const Durability durability;
  DurableQueue durable;
  WriteGate write_gate;
  RecentWrites recent_writes;
  bool stopping = false;
  bool disk_is_full = false;
  /// Rows about the damage that recovery found, until they are written. A full disk delays that.
  WriteBatch damage;
  bool drops_leaves = false;  ///< No leaf is to be believed any more; as long as `damage`.
  LaneTasks tasks;
  Leaves leaves;
};

}  // namespace kv
