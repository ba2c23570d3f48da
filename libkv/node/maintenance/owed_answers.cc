#include "libkv/node/maintenance/owed_answers.h"

#include <algorithm>

#include "libkv/base/contains.h"
#include "libkv/base/planted.h"
#include "libkv/protocol/messages/answer_to.h"
#include "libkv/ring/quorum_change.h"
#include "libkv/ring/row_sync.h"

namespace kv {

namespace {

bool is_lowered(const ClusterMap& map, const PartitionKey& partition) {
  const Placement* placement = map.placement(partition.placement);
  return placement != nullptr && placement->is_falling();
}

/// Returns true if the next step of the row needs the member's replica to be whole.
bool is_relied_on(const ClusterMap& map, const PartitionRow& row, MemberNumber member) {
  if (std::ranges::count(row.slots, member, &Slot::successor) > 0) return true;
  return is_slot(row, member) && (std::ranges::any_of(row.slots, &Slot::is_dropping) ||
                                  slot_awaiting_sync(map, row) != nullptr);
}

}  // namespace

/// False: it could not be applied, and the asker knows why.
template <typename Request>
bool OwedAnswers::apply_or_refuse(Asker asker, const Request& request, const WriteBatch& batch) {
  if (batch.empty()) return true;
  const auto applied = core_.store.apply(batch);
  if (applied) return true;
  core_.answers.answer(asker, answer_to(request, answer_of(applied.error()), core_.epoch()));
  return false;
}

template <typename Request>
void OwedAnswers::answer_when_durable(Asker asker, const Request& request, Answer answer) {
  core_.store.durable.when_all_durable([this, asker, request, answer](const Status& durable) {
    const Answer told = durable ? answer : Answer::io;
    core_.answers.answer(asker, answer_to(request, told, core_.epoch()));
  });
}

void OwedAnswers::on(Asker asker, const msg::Owe& request, Instant) {
  WriteBatch batch;
  for (const PartitionKey& partition : request.partitions) {
    const PartitionRow* row = core_.partitions.map->row(partition);
    if (row == nullptr) continue;
    std::vector<MemberNumber> members;
    for (const MemberNumber member : core_.partitions.others(*row)) {
      const bool named = std::find(request.members.begin(), request.members.end(), member) !=
                         request.members.end();
      if (named) members.push_back(member);
    }
    core_.partitions.owed.incur(partition, members, &batch);
  }
  if (apply_or_refuse(asker, request, batch)) answer_when_durable(asker, request, Answer::ok);
}

void OwedAnswers::on(Asker asker, const msg::OwedList& request, Instant) {
  msg::OwedTold told;
  told.id = request.id;
  told.epoch = core_.epoch();
  // What a fallback owes is paid by comparing slots, to whom its hints must have gone before.
  for (const msg::OwedRepair& debt : core_.partitions.owed.list()) {
    if (!core_.partitions.hint_tally.may_deliver(debt.partition)) told.owed.push_back(debt);
  }
  const PartitionStates& states = core_.partitions;
  told.life = states.life;
  told.accepted = {states.refilling.accepted().begin(), states.refilling.accepted().end()};
  told.outdated = {states.outdated.begin(), states.outdated.end()};
  told.damaged = {states.damaged.begin(), states.damaged.end()};
  told.incomplete = states.refilling.list();
  for (const auto& [partition, changed] : states.refilling.returning())
    if (changed == 0) told.incomplete.push_back(partition);
  told.refilling = told.incomplete;
  const std::vector<PartitionKey> filling = states.filling.list();
  told.refilling.insert(told.refilling.end(), filling.begin(), filling.end());
  core_.answers.answer(asker, told);
}

void OwedAnswers::on(Asker asker, const msg::MoveStatus& request, Instant) {
  msg::MoveStatusTold told = answer_to(request, Answer::ok, core_.epoch());
  told.filling = core_.partitions.filling.list();
  const bool looks_for_damage = core_.damage_met || core_.checks_after_damage > 0;
  for (const PartitionKey& partition : core_.partitions.refilling.list())
    if (has_registers(partition) || is_lowered(*core_.partitions.map, partition))
      told.silent.push_back(partition);
  for (const auto& [partition, changed] : core_.partitions.refilling.returning()) {
    if (changed != 0) told.returning.push_back(partition);
    // Its last comparison may need a round, and so the replica that is to be dropped.
    if (changed == 0 && is_lowered(*core_.partitions.map, partition))
      told.silent.push_back(partition);
  }
  for (const Placement& placement : core_.partitions.map->placements) {
    const bool needs_handoff = awaits_hints(*core_.partitions.map, placement.id);
    for (PartitionId id = 0; id < placement.table.size(); ++id) {
      const PartitionKey partition{placement.id, id};
      // No replica is given up while one that is to replace it does not count, or may be damaged.
      if (is_relied_on(*core_.partitions.map, placement.table[id], core_.partitions.member) &&
          (looks_for_damage || core_.partitions.is_silent(partition) ||
           core_.store.leaves.may_be_damaged(partition)) &&
          !contains(told.filling, partition))
        told.filling.push_back(partition);
      const bool leaves = standing_of(placement.table[id], core_.partitions.member).leaving;
      if (leaves ? core_.partitions.hint_tally.may_hold(partition)
                 : needs_handoff && core_.partitions.hint_tally.may_deliver(partition))
        told.hints.push_back(partition);
    }
  }
  // A full disk cannot take part in the second comparison, and its removal waits for the move.
  if (core_.store.disk_is_full)
    std::erase_if(told.filling, [this](const PartitionKey& partition) {
      const ClusterMap& map = *core_.partitions.map;
      const Slot* slot = slot_awaiting_sync(map, *map.row(partition));
      return slot != nullptr && slot->stage == SlotStage::read_new &&
             slot->successor != core_.partitions.member;
    });
  core_.answers.answer(asker, told);
}

void OwedAnswers::forgive_who_left() {
  WriteBatch batch;
  std::vector<msg::OwedRepair> forgiven;
  for (const msg::OwedRepair& debt : core_.partitions.owed.list()) {
    const PartitionRow* row = core_.partitions.map->row(debt.partition);
    const bool has_left = row == nullptr || !is_slot(*row, debt.member) ||
                          !standing_of(*row, core_.partitions.member).any();
    if (has_left && core_.partitions.owed.pay(debt, &batch)) forgiven.push_back(debt);
  }
  // Should it fail, the next map brings it up again.
  if (batch.empty() || !core_.store.apply(batch)) return;
  for (const msg::OwedRepair& debt : forgiven) core_.partitions.owed.forget(debt);
}

/// Keyspaces of both kinds share partitions.
bool OwedAnswers::has_registers(const PartitionKey& partition) const {
  const std::vector<Keyspace>& keyspaces = core_.partitions.map->keyspaces;
  return std::any_of(keyspaces.begin(), keyspaces.end(), [&partition](const Keyspace& keyspace) {
    return keyspace.kind == KeyspaceKind::cp && keyspace.placement == partition.placement;
  });
}

/// It has just been found level, for the first time since it lost something.
bool OwedAnswers::returns_by_steps(const PartitionKey& partition) const {
  return has_registers(partition) && !core_.partitions.refilling.is_compared_again(partition) &&
         !KV_PLANTED(return_at_once);
}

void OwedAnswers::return_to_rounds() {
  WriteBatch batch;
  std::vector<PartitionKey> returned;
  for (const auto& [partition, changed] : core_.partitions.refilling.returning()) {
    const PartitionRow* row = core_.partitions.map->row(partition);
    if (row == nullptr || changed == 0 || row->changed <= changed) continue;
    core_.partitions.refilling.compare_again(partition, &batch);
    returned.push_back(partition);
  }
  // Should it fail, the next map brings it up again.
  if (batch.empty() || !core_.store.apply(batch)) return;
  for (const PartitionKey& partition : returned)
    core_.partitions.refilling.await_change(partition, 0);
}

void OwedAnswers::on(Asker asker, const msg::OwedPaid& request, Instant) {
  if (request.life != 0 && request.life != core_.partitions.life)
    return core_.answers.answer(asker, answer_to(request, Answer::late, core_.epoch()));
  WriteBatch batch;
  Answer answer = Answer::ok;
  std::vector<msg::OwedRepair> paid;
  std::vector<PartitionKey> level;
  for (const msg::OwedRepair& debt : request.paid) {
    if (core_.partitions.owed.pay(debt, &batch)) paid.push_back(debt);
  }
  for (const PartitionKey& partition : request.level) {
    Standing standing;
    const Answer placed = core_.partitions.place(request.epoch, partition, &standing);
    if (placed != Answer::ok) {
      answer = placed;
      continue;
    }
    core_.partitions.filling.became_level(partition);
    const bool was_marked =
        returns_by_steps(partition)
            ? core_.partitions.refilling.end_but_for_rounds(
                  partition, core_.partitions.map->row(partition)->changed, &batch)
            : core_.partitions.refilling.end(partition, &batch);
    if (was_marked) level.push_back(partition);
  }
  for (const PartitionKey& partition : request.caught_up) {
    Standing standing;
    if (core_.partitions.place(request.epoch, partition, &standing) == Answer::ok)
      core_.partitions.refilling.note_caught_up(partition);
  }
  if (!apply_or_refuse(asker, request, batch)) return;
  for (const msg::OwedRepair& debt : paid) core_.partitions.owed.forget(debt);
  for (const PartitionKey& partition : level) {
    if (returns_by_steps(partition)) {
      core_.partitions.refilling.await_change(partition,
                                              core_.partitions.map->row(partition)->changed);
    } else {
      core_.partitions.refilling.forget(partition);
    }
  }
  note_synced_when_durable(request);
  answer_when_durable(asker, request, answer);
}

/// Equal trees may rest on writes that a crash would still take from this replica.
void OwedAnswers::note_synced_when_durable(const msg::OwedPaid& request) {
  if (request.synced.empty()) return;
  core_.store.durable.when_all_durable([this, request](const Status& durable) {
    Standing standing;
    for (const PartitionKey& partition : request.synced)
      if (durable && core_.partitions.place(request.epoch, partition, &standing) == Answer::ok)
        core_.partitions.filling.became_level(partition);
  });
}

}  // namespace kv
