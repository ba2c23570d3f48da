#include "libkv/ring/ring_moves.h"

#include <algorithm>
#include <utility>

#include "libkv/base/contains.h"
#include "libkv/base/planted.h"
#include "libkv/ring/full_replicas.h"
#include "libkv/ring/lower_copies.h"
#include "libkv/ring/map_change.h"
#include "libkv/ring/map_limits.h"
#include "libkv/ring/member_checks.h"
#include "libkv/ring/placement_table.h"
#include "libkv/ring/quorum_change.h"
#include "libkv/ring/raise_copies.h"
#include "libkv/ring/row_sync.h"
#include "libkv/ring/shortage.h"
#include "libkv/ring/slot_members.h"
#include "libkv/ring/voters.h"

namespace kv {

namespace {

using Members = std::vector<MemberNumber>;

/// A member that has two slots of a row.
bool has_slots_to_give(const PartitionRow& row) {
  std::set<MemberNumber> owners;
  return std::any_of(row.slots.begin(), row.slots.end(),
                     [&owners](const Slot& slot) { return !owners.insert(slot.owner).second; });
}

bool moves(const PartitionRow& row) {
  return !std::ranges::all_of(row.slots, &Slot::is_stable);
}

/// Returns every member that the row lists.
Members members_of_row(const PartitionRow& row) {
  Members members = holders_of(row.slots);
  members.append_range(row.fallbacks);
  members.append_range(row.leaving);
  return members;
}

/// The slot moves, and its owner, who is still read, is to have it again.
bool is_in_vain(const Slot& slot, const Members& wanted) {
  return slot.stage == SlotStage::write_both && contains(wanted, slot.owner) &&
         !contains(wanted, slot.successor);
}

/// The map that is being made.
class NextRing {
 public:
  explicit NextRing(const ClusterMap& map) : map_(map), next_(map) { ++next_.epoch; }

 protected:
  MemberState state(MemberNumber member) const { return map_.member(member)->state; }
  bool is_active(MemberNumber member) const { return state(member) == MemberState::active; }

  void count(const std::string& what) { ++counts_[what]; }

  /// Members that the row ceases to list are leaving it, unless they are dead.
  void change(PartitionRow* row, std::vector<Slot> slots, Members fallbacks) const {
    const Members before = members_of_row(*row);
    row->slots = std::move(slots);
    row->fallbacks = std::move(fallbacks);
    row->changed = next_.epoch;
    const Members holders = holders_of(row->slots);
    row->leaving.clear();
    for (const MemberNumber member : before) {
      const bool stays = contains(holders, member) || contains(row->fallbacks, member);
      if (!stays && !map_.is_dead(member) && !contains(row->leaving, member) &&
          !KV_PLANTED(forget_who_leaves))
        row->leaving.push_back(member);
    }
  }

  RingStep finish(size_t waiting) {
    RingStep step;
    step.waiting = waiting;
    if (counts_.empty()) return step;
    for (Placement& placement : next_.placements)
      placement.grows = placement.grows && std::any_of(placement.table.begin(),
                                                       placement.table.end(), has_slots_to_give);
    next_.reason = "moves:";
    for (const auto& [what, times] : counts_)
      next_.reason +=
          (next_.reason.back() == ':' ? " " : ", ") + std::to_string(times) + " " + what;
    step.next = std::move(next_);
    return step;
  }

  const ClusterMap& map_;
  ClusterMap next_;

 private:
  std::map<std::string, size_t> counts_;
};

class Steps final : private NextRing {
 public:
  Steps(const ClusterMap& map, const MoveWords& words) : NextRing(map), words_(words) {}

  RingStep take() {
    for (Placement& placement : next_.placements) {
      for (PartitionId id = 0; id < placement.table.size(); ++id) {
        const PartitionKey key{placement.id, id};
        PartitionRow* row = &placement.table[id];
        if (!row->leaving.empty()) let_go(key, row);
        if (moves(*row)) step(key, row);
      }
      if (placement.target_n != 0) {
        raise(&placement);
        lower(&placement);
      }
      const uint8_t n = automatic_n(map_, placement);
      if (n != 0 && !has_full_owner(placement) && change_n(placement.id, n, {}, &next_))
        count("automatic raises of N");
    }
    const bool awaits_quorums = change_quorums();
    keep_gets_fresh(map_, &next_);
    follow_with_voters();
    let_members_go();
    RingStep step = finish(waiting_);
    step.is_urgent = is_urgent_;
    step.awaits_quorums = awaits_quorums;
    return step;
  }

 private:
  /// It holds the present map durably.
  bool holds_map(MemberNumber member) const { return words_.count(member) != 0; }

  bool has_full_owner(const Placement& placement) const {
    return std::ranges::any_of(placement.table, [this](const PartitionRow& row) {
      return std::ranges::any_of(row.slots,
                                 [this](const Slot& slot) { return full_.contains(slot.owner); });
    });
  }

  /// Returns true if some keyspace's pending quorums have to wait.
  bool change_quorums() {
    bool waits = false;
    for (Keyspace& keyspace : next_.keyspaces) {
      if (!keyspace.pending) continue;
      const Placement& placement = *map_.placement(keyspace.placement);
      bool is_due = placement.target_n == 0 && next_.placement(placement.id)->target_n == 0;
      for (PartitionId id = 0; is_due && id < placement.table.size(); ++id) {
        const PartitionKey key{placement.id, id};
        is_due = keyspace.awaits_hints()
                     ? has_no_hints(key)
                     : !moves(placement.table[id]) && is_in_sync(map_, key, words_);
      }
      waits |= !is_due;
      if (!is_due) continue;
      advance_quorums(&keyspace, &next_);
      count("steps of changing quorums");
    }
    return waits;
  }

  bool has_no_hints(const PartitionKey& key) const {
    return std::ranges::all_of(members_of_row(*map_.row(key)), [&](MemberNumber member) {
      return map_.is_dead(member) || (holds_map(member) && !words_.at(member).hints.contains(key));
    });
  }

  /// A step waits for every owner, because one with two slots must not be away. It also waits while
  /// one is full, because the next W may need that one.
  void raise(Placement* placement) {
    if (!is_ready_for_step(map_, *map_.placement(placement->id)) || map_.moves_paused) return;
    const bool is_last = placement->n == placement->target_n;
    if (!is_last && has_full_owner(*placement)) return;
    for (const PartitionRow& row : placement->table)
      for (const Slot& slot : row.slots)
        if (!is_last && !holds_map(slot.owner)) return;
    if (take_raise_step(placement, &next_)) count(is_last ? "raises ended" : "raises of N by one");
  }

  void lower(Placement* placement) {
    const Placement& before = *map_.placement(placement->id);
    LoweringStep step = next_lowering_step(map_, before, words_);
    waiting_ += step.waiting;
    is_urgent_ |= step.steps_back;
    const bool drops = step.rows.front().size() < before.n;
    for (PartitionId id = 0; id < before.table.size(); ++id) {
      if (step.rows[id] == before.table[id].slots) continue;
      count(drops ? "slots dropped" : "steps of lowering N");
      change(&placement->table[id], std::move(step.rows[id]), placement->table[id].fallbacks);
    }
    if (drops) lower_by_one(placement, &next_);
  }

  void let_go(const PartitionKey& key, PartitionRow* row) {
    std::erase_if(row->leaving, [&](MemberNumber member) {
      const auto word = words_.find(member);
      const bool gone =
          map_.is_dead(member) || (word != words_.end() && word->second.hints.count(key) == 0);
      if (gone) count("stand-ins gone");
      if (!gone) ++waiting_;
      return gone;
    });
  }

  void step(const PartitionKey& key, PartitionRow* row) {
    std::vector<Slot> slots = row->slots;
    Members fallbacks = row->fallbacks;
    Members free;
    // The quorums of two steps need not overlap, so slots that move together take turns.
    const bool takes_turns = std::ranges::count_if(slots, &Slot::successor) > 1;
    const auto is_current = [this](MemberNumber each) {
      return map_.is_dead(each) || holds_map(each);
    };
    if (takes_turns && !std::ranges::all_of(holders_of(slots), is_current)) {
      ++waiting_;
      return;
    }
    for (Slot& slot : slots) {
      if (slot.successor == 0 || slots != row->slots) continue;
      const Slot before = slot;
      slot = next_of(key, *row, slot);
      if (slot == before) ++waiting_;
      if (slot.owner == before.successor && is_active(before.owner)) free.push_back(before.owner);
    }
    // The one that hands its slot on knows the partition: it stands in.
    for (const MemberNumber member : free)
      if (fallbacks.size() < limits::fallbacks_default && !contains(holders_of(slots), member))
        fallbacks.push_back(member);
    if (slots != row->slots) change(row, std::move(slots), std::move(fallbacks));
  }

  Slot next_of(const PartitionKey& key, const PartitionRow& row, const Slot& slot) {
    const bool reads_new = slot.stage == SlotStage::read_new;
    const bool is_cancelled_raise = map_.placement(key.placement)->is_falling() &&
                                    has_two_slots(row, slot.owner) && !reads_new &&
                                    !full_.contains(slot.owner);
    // Even a member that leaves takes over from a dead one, unless it cannot be filled.
    const bool is_needed =
        map_.is_dead(slot.owner) && (reads_new || !full_.contains(slot.successor));
    const bool undone = map_.is_dead(slot.successor) || is_cancelled_raise ||
                        (!is_active(slot.successor) && !is_needed);
    if (undone && reads_new && !KV_PLANTED(undo_at_once)) {
      count("slots read at their owner again");
      return {slot.owner, slot.successor, SlotStage::write_both};
    }
    if (undone) {
      if (!may_cease(row, slot, slot.successor)) return slot;
      count("moves undone");
      return {slot.owner, 0, SlotStage::stable};
    }
    if (slot_awaiting_sync(map_, row) != nullptr && !is_in_sync(map_, key, words_)) return slot;
    if (reads_new) {
      if (!may_cease(row, slot, slot.owner) || needs_owner(key, slot)) return slot;
      count("slots moved");
      return {slot.successor, 0, SlotStage::stable};
    }
    if (!is_level(key, slot)) return slot;
    count("slots read at their successor");
    if (KV_PLANTED(skip_read_new)) return {slot.successor, 0, SlotStage::stable};
    return {slot.owner, slot.successor, SlotStage::read_new};
  }

  bool is_level(const PartitionKey& key, const Slot& slot) const {
    const auto word = words_.find(slot.successor);
    if (word == words_.end()) return false;
    return word->second.filling.count(key) == 0 || KV_PLANTED(read_before_level);
  }

  /// True if the successor has lost data since it was filled, and the owner still has its copy.
  bool needs_owner(const PartitionKey& key, const Slot& slot) const {
    return holds_map(slot.successor) && !is_level(key, slot) && !map_.is_dead(slot.owner) &&
           !KV_PLANTED(hand_over_to_a_lost_copy);
  }

  /// Whether a member need not be written any more: it knows that it is not read. In place of a
  /// dead one's word stands that of every other slot.
  bool may_cease(const PartitionRow& row, const Slot& slot, MemberNumber member) const {
    if (KV_PLANTED(cease_unsealed)) return true;
    if (!map_.is_dead(member)) return holds_map(member);
    return std::all_of(row.slots.begin(), row.slots.end(), [&](const Slot& other) {
      if (other == slot) return true;
      const bool owner = map_.is_dead(other.owner) || holds_map(other.owner);
      const bool successor =
          other.successor == 0 || map_.is_dead(other.successor) || holds_map(other.successor);
      return owner && successor;
    });
  }

  void follow_with_voters() {
    std::set<MemberNumber> ready;
    for (const auto& [member, word] : words_) ready.insert(member);
    next_.voters = next_voters(map_, ready);
    if (next_.voters != map_.voters) count("change of voters");
  }

  void let_members_go() {
    const auto goes = [](const MemberInfo& member) {
      return member.state == MemberState::leaving || member.state == MemberState::dead;
    };
    std::erase_if(next_.members, [&](const MemberInfo& member) {
      const bool votes = contains(next_.voters, member.number);
      if (!goes(member) || votes || is_listed(next_, member.number)) return false;
      count("members gone");
      return true;
    });
  }

  const MoveWords& words_;
  const FullMembers full_ = full_members(words_);
  size_t waiting_ = 0;
  bool is_urgent_ = false;
};

/// TowardsPlan makes the changes that lead to the table of the present members.
class TowardsPlan final : private NextRing {
 public:
  TowardsPlan(const ClusterMap& map, const std::set<MemberNumber>& ready, const FullMembers& full)
      : NextRing(map), ready_(ready), full_(full) {
    std::ranges::set_difference(ready, full, std::inserter(receivers_, receivers_.end()));
  }

  RingStep begin() {
    if (map_.moves_paused) return {};
    for (Placement& placement : next_.placements) {
      const bool falls = placement.is_falling();
      if (falls && full_.empty()) continue;
      const auto plan = compute_table_with_the_dead(
          map_, falls ? final_placement(placement) : placement, owners_of(placement));
      // Too few are left to take over: it stays as it is until there are more.
      if (!plan) continue;
      for (PartitionId id = 0; id < placement.table.size(); ++id) {
        PartitionRow* row = &placement.table[id];
        if (!falls && !moves(*row)) lead(row, plan->table[id]);
        // The previous release would take the steps of a row's two moves together.
        if (!full_.empty() && map_.release >= 8) relieve(placement, row, plan->table[id]);
      }
    }
    return finish(0);
  }

  RingStep turn_back() {
    for (Placement& placement : next_.placements) {
      for (const auto& [id, index] : needless_moves(placement)) {
        PartitionRow* row = &placement.table[id];
        std::vector<Slot> slots = row->slots;
        slots[index] = {slots[index].owner, 0, SlotStage::stable};
        count("moves undone");
        change(row, std::move(slots), row->fallbacks);
      }
    }
    return finish(0);
  }

 private:
  /// A partition, and the index of a slot in its row.
  using SlotPlace = std::pair<PartitionId, size_t>;

  /// Returns the moves that neither the present plan wants, nor the plan that follows once they are
  /// undone. A plan depends on the table that it starts from, so without the second condition a
  /// move could be begun and undone for ever.
  std::vector<SlotPlace> needless_moves(const Placement& placement) const {
    std::vector<SlotPlace> places;
    for (PartitionId id = 0; id < placement.table.size(); ++id) {
      const std::vector<Slot>& slots = placement.table[id].slots;
      // A successor that is not ready may be read by the map that it holds, so its move stays.
      for (size_t index = 0; index < slots.size(); ++index)
        if (ready_.contains(slots[index].successor)) places.emplace_back(id, index);
    }
    if (places.empty() || placement.is_falling()) return {};
    std::vector<PartitionRow> start = placement.table;
    for (bool is_first = true; !places.empty(); is_first = false) {
      const auto plan = compute_table(placement, map_.partition_bits, owners_of(placement), start,
                                      limits::fallbacks_default);
      if (!plan) return {};
      const size_t wanted = std::erase_if(places, [&](const SlotPlace& place) {
        return !is_in_vain(placement.table[place.first].slots[place.second],
                           holders_of(plan->table[place.first].slots));
      });
      if (wanted == 0 && !is_first) break;
      start = placement.table;
      for (const auto& [id, index] : places) {
        Slot& slot = start[id].slots[index];
        slot = {slot.owner, 0, SlotStage::stable};
      }
    }
    return places;
  }

  /// Active members; new ones once they hold the map.
  std::vector<MemberInfo> owners_of(const Placement& placement) const {
    std::set<MemberNumber> present;
    for (const PartitionRow& row : placement.table)
      for (const MemberNumber holder : holders_of(row.slots)) present.insert(holder);
    std::vector<MemberInfo> owners;
    for (const MemberInfo& member : map_.members) {
      const bool is_known = ready_.count(member.number) != 0 || present.count(member.number) != 0;
      if (member.state == MemberState::active && is_known) owners.push_back(member);
    }
    return owners;
  }

  void lead(PartitionRow* row, const PartitionRow& wanted) {
    const Members present = holders_of(row->slots);
    const auto leavers = pair(present, holders_of(wanted.slots));
    const auto first = std::find_if(leavers.begin(), leavers.end(), [&](const auto& each) {
      return receivers_.contains(each.first) && slots_on_host_of(each.first, *row) <= 1;
    });
    if (!leavers.empty() && first == leavers.end()) return;
    std::vector<Slot> slots;
    for (const Slot& slot : wanted.slots) {
      const auto leaver = leavers.find(slot.owner);
      if (leaver == leavers.end()) {
        slots.push_back(slot);
      } else if (leaver == first) {
        slots.push_back({leaver->second, slot.owner, SlotStage::write_both});
      } else {
        slots.push_back({leaver->second, 0, SlotStage::stable});
      }
    }
    Members fallbacks = fallbacks_of(*row, wanted, holders_of(slots));
    if (slots == row->slots && fallbacks == row->fallbacks) return;
    count(leavers.empty() ? "rows put in order" : "moves begun");
    change(row, std::move(slots), std::move(fallbacks));
  }

  /// Moves the full replicas that are in the way, and that the `wanted` row does not keep.
  void relieve(const Placement& placement, PartitionRow* row, const PartitionRow& wanted) {
    for (const size_t index : full_slots_in_the_way(map_, placement, *row, full_)) {
      std::vector<Slot> slots = row->slots;
      if (contains(holders_of(wanted.slots), slots[index].owner)) continue;
      const MemberNumber successor = relief_for(map_, *row, slots[index], wanted, receivers_);
      if (successor == 0) continue;
      slots[index] = {slots[index].owner, successor, SlotStage::write_both};
      Members fallbacks = row->fallbacks;
      std::erase(fallbacks, successor);
      count("moves begun");
      change(row, std::move(slots), std::move(fallbacks));
    }
  }

  /// While N rises, a member may have two slots of a row. A newcomer on its host must wait until
  /// another member has taken one of them, or the host would have two replicas.
  ptrdiff_t slots_on_host_of(MemberNumber newcomer, const PartitionRow& row) const {
    return std::ranges::count_if(row.slots, [&](const Slot& slot) {
      return share_host(map_.member(slot.owner)->labels, map_.member(newcomer)->labels);
    });
  }

  /// Maps each newcomer to the member whose slot it takes; one that has two gives one. Newcomer and
  /// leaver of one host are paired, because two slots may not stand on one host meanwhile.
  std::map<MemberNumber, MemberNumber> pair(const Members& present, const Members& wanted) const {
    Members come, go, stay;
    for (const MemberNumber member : wanted)
      if (!contains(present, member)) come.push_back(member);
    for (const MemberNumber member : present) {
      const bool stays = contains(wanted, member) && !contains(stay, member);
      (stays ? stay : go).push_back(member);
    }
    std::map<MemberNumber, MemberNumber> leavers;
    for (const bool of_one_host : {true, false}) {
      for (const MemberNumber newcomer : come) {
        if (leavers.count(newcomer) != 0) continue;
        const auto leaver = std::find_if(go.begin(), go.end(), [&](MemberNumber member) {
          return !of_one_host ||
                 share_host(map_.member(member)->labels, map_.member(newcomer)->labels);
        });
        if (leaver == go.end()) continue;
        leavers[newcomer] = *leaver;
        go.erase(leaver);
      }
    }
    return leavers;
  }

  /// Keeps the present fallbacks while they serve: each change of a row makes requests plan anew.
  Members fallbacks_of(const PartitionRow& row, const PartitionRow& wanted,
                       const Members& holders) const {
    Members better;
    for (const MemberNumber member : wanted.fallbacks)
      if (!contains(holders, member)) better.push_back(member);
    const bool serve = std::all_of(
        row.fallbacks.begin(), row.fallbacks.end(),
        [&](MemberNumber member) { return is_active(member) && !contains(holders, member); });
    return serve && row.fallbacks.size() >= better.size() ? row.fallbacks : better;
  }

  const std::set<MemberNumber>& ready_;
  const FullMembers& full_;
  std::set<MemberNumber> receivers_;  // These are ready, and not full.
};

}  // namespace

FullMembers full_members(const MoveWords& words) {
  FullMembers full;
  for (const auto& [member, word] : words)
    if (word.is_full) full.insert(member);
  return full;
}

RingStep take_steps(const ClusterMap& map, const MoveWords& words) {
  return Steps(map, words).take();
}

RingStep begin_moves(const ClusterMap& map, const std::set<MemberNumber>& ready,
                     const FullMembers& full) {
  return TowardsPlan(map, ready, full).begin();
}

RingStep turn_back_moves(const ClusterMap& map, const std::set<MemberNumber>& ready) {
  return TowardsPlan(map, ready, {}).turn_back();
}

namespace {

/// Slots whose owner the row is not to have go to those who come; some that move go back.
void name_successors(const PartitionRow& wanted, PartitionRow* row) {
  const Members next = holders_of(wanted.slots);
  for (Slot& slot : row->slots)
    if (is_in_vain(slot, next)) slot = {slot.owner, 0, SlotStage::stable};
  const Members present = holders_of(row->slots);
  Members comers;
  for (const MemberNumber member : next)
    if (!contains(present, member)) comers.push_back(member);
  for (Slot& slot : row->slots) {
    if (slot.successor != 0 || contains(next, slot.owner) || comers.empty()) continue;
    slot.successor = comers.back();
    comers.pop_back();
  }
}

}  // namespace

Result<MovePlan> plan_moves(const ClusterMap& map) {
  const std::vector<MemberInfo> owners = map.active_members();
  MovePlan plan;
  for (const MemberInfo& member : map.members) plan.slots[member.number] = 0;
  for (const Placement& placement : map.placements) {
    Placement target = final_placement(placement);
    if (const uint8_t n = automatic_n(map, placement); n != 0) {
      plan.warnings.push_back("N of keyspace " + keyspaces_in(map, {{placement.id, 0}}) +
                              " rises from " + std::to_string(target.n) + " to " +
                              std::to_string(n) +
                              ", because nobody has chosen it: kv-keyspace alter --n sets another" +
                              (n == 2 ? "; until there is a third host, requests need both" : ""));
      target.n = n;
    }
    KV_ASSIGN(const PlacementPlan table, compute_table_with_the_dead(map, target, owners));
    plan.slots_moved += table.slots_moved;
    // The balance of a table with dead members means nothing.
    const std::string lack = shortage_text(map, placement);
    const auto warn = [&plan](const std::string& text) {
      if (!contains(plan.warnings, text)) plan.warnings.push_back(text);
    };
    if (lack.empty()) {
      std::ranges::for_each(table.warnings, warn);
    } else {
      warn(lack + ": kv-member add");
    }
    Placement planned = placement;
    for (PartitionId id = 0; id < table.table.size(); ++id) {
      for (const Slot& slot : table.table[id].slots)
        if (!map.is_dead(slot.owner)) ++plan.slots[slot.owner];
      name_successors(table.table[id], &planned.table[id]);
    }
    plan.placements.push_back(std::move(planned));
  }
  return plan;
}

MovesLeft moves_left(const ClusterMap& map) {
  MovesLeft left;
  for (const Placement& placement : map.placements) {
    for (const PartitionRow& row : placement.table) {
      for (const Slot& slot : row.slots)
        left.slots += slot.successor != 0 || slot.is_dropping() ? 1 : 0;
      left.leaving += row.leaving.size();
    }
  }
  return left;
}

std::map<MemberNumber, size_t> copies_begun(const ClusterMap& map) {
  std::map<MemberNumber, size_t> copies;
  for (const Placement& placement : map.placements)
    for (const PartitionRow& row : placement.table)
      for (const Slot& slot : row.slots)
        if (slot.stage == SlotStage::write_both) ++copies[slot.successor];
  return copies;
}

bool is_listed(const ClusterMap& map, MemberNumber member) {
  for (const Placement& placement : map.placements)
    for (const PartitionRow& row : placement.table)
      if (contains(members_of_row(row), member)) return true;
  return false;
}

bool is_at_rest(const ClusterMap& map) {
  std::set<MemberNumber> all;
  for (const MemberInfo& member : map.members) {
    if (member.state == MemberState::leaving || member.state == MemberState::dead) return false;
    all.insert(member.number);
  }
  for (const Placement& placement : map.placements)
    if (placement.target_n != 0 || automatic_n(map, placement) != 0) return false;
  if (std::ranges::any_of(map.keyspaces,
                          [](const Keyspace& each) { return each.pending.has_value(); }))
    return false;
  const MovesLeft left = moves_left(map);
  if (left.slots + left.leaving != 0) return false;
  if (!map.moves_paused) return !begin_moves(map, all).next;
  ClusterMap resumed = map;
  resumed.moves_paused = false;
  return !begin_moves(resumed, all).next;
}

}  // namespace kv
