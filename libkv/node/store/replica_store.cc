#include "libkv/node/store/replica_store.h"

#include <utility>

#include "libkv/base/assert.h"
#include "libkv/base/planted.h"
#include "libkv/node/formats/key_layout.h"
#include "libkv/node/formats/node_limits.h"

namespace kv {

ReplicaStore::ReplicaStore(Environment& environment, Engine& the_engine, MetaStore& the_meta,
                           Durability the_durability, Leaves::Hooks hooks)
    : engine(the_engine),
      meta(the_meta),
      durability(the_durability),
      durable(the_engine),
      write_gate(the_engine, environment.clock, limits::paced_writes_max),
      tasks(environment.executor),
      leaves(the_engine, tasks, std::move(hooks)) {}

Status ReplicaStore::note_damage() {
  if (!drops_leaves || stopping) return {};
  // As one group, and what must not be lost first: the drop may set off a flush, which takes with
  // it what was damaged. It is far smaller than what fills the log: nobody's write comes between.
  engine.begin_turn();
  Status noted;
  if (!damage.empty()) {
    const auto applied = durable.apply(damage, durability);
    if (applied) damage.clear();
    if (!applied) noted = fail(applied.error());
  }
  // A record may be lost whose leaf is not.
  if (noted && !KV_PLANTED(leaves_trusted_after_damage)) {
    const auto dropped = durable.drop_range(space_range(Space::leaf), durability);
    if (!dropped) noted = fail(dropped.error());
  }
  engine.end_turn();
  KV_TRY(noted);
  drops_leaves = false;
  leaves.start();
  return {};
}

Result<Sequence> ReplicaStore::apply(const WriteBatch& batch) {
  KV_ASSERT(!batch.empty());
  if (stopping) return fail(ErrorKind::busy, "the node is stopping");
  if (!KV_PLANTED(damage_noted_late)) KV_TRY(note_damage());
  if (!KV_PLANTED(forget_recent_writes))
    WriteBatch::for_each(batch.encoded(),
                         [this](const auto& each) { recent_writes.note(each.key); });
  return durable.apply(batch, durability);
}

bool ReplicaStore::refuses_values() const {
  return disk_is_full ||
         (engine.uses_reserved_segments() && !KV_PLANTED(store_values_in_reserved_segments));
}

Status ReplicaStore::drop(const std::vector<KeyRange>& ranges) {
  KV_TRY(note_damage());
  recent_writes.note_all();
  for (const KeyRange& range : ranges) {
    const auto done = durable.drop_range(range, durability);
    if (!done) return fail(done.error());
    leaves.note_drop(range);
  }
  return {};
}

}  // namespace kv
