#include "libkv/node/maintenance/damage.h"

#include <utility>

#include "libkv/base/planted.h"
#include "libkv/node/formats/key_layout.h"

namespace kv {

Status Damage::mark_all_refilling() {
  WriteBatch batch;
  core_.partitions.refilling.mark_all(&batch);
  KV_TRY(core_.store.apply(batch));
  if (core_.partitions.map) settle_pending();
  return {};
}

// True if the range lies within partitions that can be told from its ends.
bool Damage::mark_partitions(const KeyRange& range, WriteBatch* batch) {
  const KeyRange own = space_range(Space::own);
  if (range.from < own.from || range.to.empty() || range.to > own.to) return false;
  const auto first = partition_of_key(range.from);
  const auto last = partition_of_key(range.to);
  if (!first || !last || first->placement != last->placement) return false;
  if (last->partition < first->partition ||
      last->partition - first->partition > PartitionId{1} << limits::partition_bits_max) {
    return false;
  }
  for (PartitionId id = first->partition; id <= last->partition; ++id) {
    core_.partitions.refilling.mark({first->placement, id}, batch);
  }
  return true;
}

Status Damage::mark(const std::vector<CorruptRange>& ranges, const UnreadableRows& rows) {
  for (const CorruptRange& range : ranges) {
    core_.environment.log.error(
        "data_damaged", {{"file", range.file}, {"offset", range.offset}, {"what", range.what}});
    const bool hits_own = overlaps(range.keys, space_range(Space::own));
    if (hits_own && !mark_partitions(range.keys, &core_.store.damage))
      core_.partitions.refilling.mark_all(&core_.store.damage);
    if (overlaps(range.keys, space_range(Space::hint)))
      core_.partitions.refilling.mark_hints_lost(&core_.store.damage);
  }
  for (const Error& error : rows) {
    core_.environment.log.error("data_damaged", {{"what", error.what}});
    core_.partitions.refilling.mark_all(&core_.store.damage);
    core_.partitions.refilling.mark_hints_lost(&core_.store.damage);
  }
  core_.store.drops_leaves = !ranges.empty() || !rows.empty();
  const Status noted = core_.store.note_damage();
  const bool can_wait = !noted && (noted.error().kind == ErrorKind::no_space ||
                                   noted.error().kind == ErrorKind::busy);
  if (!can_wait) return noted;
  core_.environment.log.error("damage_not_noted", {{"why", noted.error().what}});
  return {};
}

void Damage::note_verdict(Epoch epoch) {
  verdict_epoch_ = epoch;
  if (core_.partitions.map) settle_pending();
}

/// A restored directory brings an old map with it. The directory that it replaces may have
/// acknowledged writes in partitions that only a newer map gives to this member.
bool Damage::has_current_map() const {
  return (!core_.partitions.in_doubt && core_.epoch() >= verdict_epoch_) ||
         KV_PLANTED(refill_by_the_old_map);
}

void Damage::settle_pending() {
  Refilling& refilling = core_.partitions.refilling;
  const bool all = refilling.all_is_pending() && has_current_map();
  if (refilling.all_is_pending() && !all) refilling.list_for_now(core_.partitions.held());
  const bool hints = refilling.hints_lost_is_pending();
  if (!all && !hints) return;
  WriteBatch batch;
  if (all) refilling.name_all(core_.partitions.held(), &batch);
  if (hints) owe_lost_hints(&batch);
  // Should this fail, the rows before it stand, memory has what they mean, and it is tried again.
  const auto applied = core_.store.apply(batch);
  if (applied) {
    if (all) refilling.all_was_named();
    if (hints) refilling.hints_were_owed();
  } else if (!std::exchange(settling_failed_, true)) {
    core_.environment.log.error("damage_not_noted", {{"why", applied.error().what}});
  }
}

void Damage::owe_lost_hints(WriteBatch* batch) {
  for (const Placement& placement : core_.partitions.map->placements) {
    for (PartitionId id = 0; id < placement.table.size(); ++id) {
      const PartitionRow& row = placement.table[id];
      if (!standing_of(row, core_.partitions.member).fallback) continue;
      core_.partitions.owed.incur({placement.id, id}, core_.partitions.others(row), batch);
    }
  }
  core_.partitions.refilling.hints_are_owed(batch);
}

}  // namespace kv
