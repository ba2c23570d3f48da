// How partitions move from member to member. One map change takes every step that is due, in any
// number of rows; all state is the map, and whoever goes on after a crash needs nothing else.
//
//   stable ───────▶ write_both ───────▶ read_new ───────▶ stable
//   the owner       both are written,   both are written, the successor is the owner; the old one
//                   the owner is read   the successor     is a stand-in, or leaving until it has
//                                       is read           handed on the hints that it holds
//
//   read_new    once the successor is level with the owner (a dead one: with all other slots)
//               and, if it is in another data centre, the whole row is in sync (row_sync.h)
//   stable      once the old owner holds a map by which nobody reads it: until then it is written
//               (and not while the successor says that it has lost data)
//
// A move is undone by the same steps backwards, where its successor leaves or is dead, or where the
// present members' table gives the slot back to its owner. A row begins one move at a time, so that
// the other slots can take what this one cannot. The exception is in full_replicas.h.
//
// Pure. The members' answers come from kv-nodes (repair/machines/mover.h).
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "libkv/base/result.h"
#include "libkv/ring/cluster_map.h"

namespace kv {

/// The answer of a member that holds the present map durably.
struct MoveWord {
  /// Its replicas that a step waits for, and that are not in sync yet, or are not whole.
  std::set<PartitionKey> filling;
  std::set<PartitionKey> hints;  ///< It has hints there that a step waits for.
  /// Its copies with linearizable keys that had lost something: not level yet, and those that wait
  /// for a change of their row to take part in rounds again. While N falls, `silent` also has ap
  /// copies, and those that are compared again after that change.
  std::set<PartitionKey> silent, returning;
  bool is_full = false;  ///< Its disk takes no new values.
};
/// Members that did not answer are missing.
using MoveWords = std::map<MemberNumber, MoveWord>;

using FullMembers = std::set<MemberNumber>;
FullMembers full_members(const MoveWords& words);

struct RingStep {
  std::optional<ClusterMap> next;  ///< None: no step is due.
  size_t waiting = 0;      ///< Slots and leaving members that somebody's word is missing for.
  bool is_urgent = false;  ///< A row steps back from a drop. Its quorums may be unmet until then.
  /// A change of quorums waits for the members. Other steps must not wait for that.
  bool awaits_quorums = false;
};

/// Takes the steps that are due of moves that have begun; lets members go that have nothing left,
/// voters follow the members, and N and the quorums change by the next step (raise_copies.h,
/// lower_copies.h, quorum_change.h).
RingStep take_steps(const ClusterMap& map, const MoveWords& words);

/// Begins what leads to the table that the present members are to have (placement_table.h). Nobody
/// who is full or not in `ready` is given anything new.
RingStep begin_moves(const ClusterMap& map, const std::set<MemberNumber>& ready,
                     const FullMembers& full = {});

/// Ends moves that would only be followed by moves back, as members have changed since they began.
/// Those that are read at their successor already come to their end.
RingStep turn_back_moves(const ClusterMap& map, const std::set<MemberNumber>& ready);

/// The moves that lead to the table of the present members.
struct MovePlan {
  size_t slots_moved = 0;
  std::map<MemberNumber, size_t> slots;  ///< That each will have.
  std::vector<Placement> placements;     ///< As they are, with who is to take over each slot.
  std::vector<std::string> warnings;
};
/// It includes the raises of N that are due by themselves, each with a warning.
/// A placement that lacks hosts gets a warning, and dead members keep the slots that nobody can
/// take (shortage.h). Errors: invalid (the members that stay are too few even so).
Result<MovePlan> plan_moves(const ClusterMap& map);

/// Moves that have begun and are not over.
struct MovesLeft {
  size_t slots = 0;    ///< Copies that move, or are being dropped.
  size_t leaving = 0;  ///< Members that still have to hand on hints, in each row.
};
MovesLeft moves_left(const ClusterMap& map);
/// Counts by member the copies that it began to fill and that are not read yet.
std::map<MemberNumber, size_t> copies_begun(const ClusterMap& map);

/// True if any partition lists the member: it may hold data or hints.
bool is_listed(const ClusterMap& map, MemberNumber member);

/// Nothing moves, leaves, or is about to: every member has what it is to have.
bool is_at_rest(const ClusterMap& map);

}  // namespace kv
