#include "libkv/ring/ring_moves.h"

#include <algorithm>

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "libkv/base/random.h"
#include "libkv/ring/map_change.h"
#include "libkv/ring/shortage.h"
#include "libkv/ring/voters.h"

namespace kv {
namespace {

MemberInfo labelled(MemberNumber number, Labels labels = {}) {
  MemberInfo info;
  info.number = number;
  info.labels = std::move(labels);
  info.endpoints[0] = "sim://" + std::to_string(number);
  return info;
}

ClusterMap map_of(const std::vector<MemberInfo>& members, uint64_t n = 3, uint8_t bits = 4) {
  ClusterMap map;
  map.cluster = {1, 2};
  map.epoch = 1;
  map.partition_bits = bits;
  map.members = members;
  map.voters = choose_voters(members);
  WantedKeyspace keyspace;
  keyspace.n = n;
  std::vector<std::string> warnings;
  EXPECT_TRUE(add_keyspace(keyspace, &map, &warnings));
  return map;
}

ClusterMap map_of(MemberNumber members) {
  std::vector<MemberInfo> infos;
  for (MemberNumber number = 1; number <= members; ++number) infos.push_back(labelled(number));
  return map_of(infos);
}

/// Everybody holds the map, is level, and has no hints.
MoveWords all_is_well(const ClusterMap& map) {
  MoveWords words;
  for (const MemberInfo& info : map.members)
    if (info.state != MemberState::dead) words[info.number] = {};
  return words;
}

std::set<MemberNumber> everybody(const ClusterMap& map) {
  std::set<MemberNumber> all;
  for (const auto& [number, word] : all_is_well(map)) all.insert(number);
  return all;
}

/// The next map; absent if nothing is to be done.
std::optional<ClusterMap> advance(const ClusterMap& map) {
  if (auto back = turn_back_moves(map, everybody(map)); back.next) return back.next;
  if (auto step = take_steps(map, all_is_well(map)); step.next) return step.next;
  return begin_moves(map, everybody(map)).next;
}

/// Takes all changes there are, each of which must be sound. Returns how many.
size_t run(ClusterMap* map) {
  size_t changes = 0;
  while (auto next = advance(*map)) {
    const Status sound = check(*next);
    EXPECT_TRUE(sound) << sound.error().what << " after " << next->reason;
    if (!sound || ++changes > 100) break;
    *map = std::move(*next);
  }
  EXPECT_TRUE(is_at_rest(*map));
  return changes;
}

std::map<MemberNumber, size_t> slots_of(const ClusterMap& map) {
  std::map<MemberNumber, size_t> slots;
  for (const PartitionRow& row : map.placements[0].table)
    for (const Slot& slot : row.slots) ++slots[slot.owner];
  return slots;
}

using Slots = std::map<MemberNumber, size_t>;

TEST(MapChange, ClientsComeAndGoByName) {
  const ClusterMap map = map_of(3);
  const ClientAccess web{"web", std::string(32, 'w'), ClientRole::write, {"default"}};
  const auto with = with_client(map, web);
  ASSERT_TRUE(with) << with.error().what;
  EXPECT_EQ(with->epoch, map.epoch + 1);
  EXPECT_EQ(*with->client(web.key), web);
  EXPECT_EQ(with->client(std::string(32, 'x')), nullptr);

  EXPECT_FALSE(with_client(*with, web));  // Twice.
  ClientAccess same_key = web;
  same_key.name = "other";
  EXPECT_FALSE(with_client(*with, same_key));
  EXPECT_FALSE(with_client(map, {"web", web.key, ClientRole::read, {"nowhere"}}));
  EXPECT_FALSE(with_client(map, {"web", "short", ClientRole::read, {}}));
  EXPECT_FALSE(with_client(map, {"", web.key, ClientRole::read, {}}));
  EXPECT_FALSE(with_client(map, {"web", web.key, ClientRole::admin, {"default"}}));

  EXPECT_FALSE(without_client(map, "web"));
  EXPECT_TRUE(without_client(*with, "web")->clients.empty());
}

TEST(RingMoves, ANewMemberGetsItsShareInFewMaps) {
  ClusterMap map = *with_member(map_of(3), labelled(4));
  const MovePlan plan = *plan_moves(map);
  EXPECT_EQ(plan.slots_moved, 12u);
  ClusterMap planned = map;
  planned.placements = plan.placements;
  EXPECT_EQ(moves_left(planned).slots, 12u);
  EXPECT_LT(run(&map), 5u);
  EXPECT_EQ(slots_of(map), (Slots{{1, 12}, {2, 12}, {3, 12}, {4, 12}}));
  for (const PartitionRow& row : map.placements[0].table) EXPECT_EQ(row.fallbacks.size(), 1u);
}

/// A cluster that began on one member.
TEST(RingMoves, MoreCopiesAreMadeOneAfterTheOther) {
  ClusterMap map = map_of({labelled(1)}, 1);
  map = *with_member(*with_member(map, labelled(2)), labelled(3));
  EXPECT_FALSE(with_changed_keyspace(map, "default", {.n = 4})) << "there are three hosts";
  map = *with_changed_keyspace(map, "default", {.n = 3});
  ASSERT_TRUE(check(map)) << check(map).error().what;
  map = *advance(map);
  EXPECT_TRUE(map.placements[0].grows);
  EXPECT_EQ(map.placements[0].n, 2);
  for (const Slot& slot : map.placements[0].table[0].slots) EXPECT_EQ(slot.owner, 1);
  EXPECT_LT(run(&map), 10u);
  EXPECT_EQ(map.keyspaces[0].r, 2);
  EXPECT_EQ(map.keyspaces[0].w, 2);
  EXPECT_EQ(slots_of(map), (Slots{{1, 16}, {2, 16}, {3, 16}}));
  EXPECT_FALSE(map.placements[0].grows);
}

TEST(RingMoves, NothingBeginsToMoveWhilePaused) {
  const ClusterMap map = with_moves_paused(*with_member(map_of(3), labelled(4)), true);
  EXPECT_FALSE(advance(map));
  EXPECT_FALSE(is_at_rest(map));
  EXPECT_TRUE(advance(with_moves_paused(map, false)));
}

TEST(RingMoves, OneThatLeavesIsGoneInTheEnd) {
  ClusterMap map = *with_state(map_of(4), 1, MemberState::leaving);
  EXPECT_LT(run(&map), 7u);
  EXPECT_EQ(map.member(1), nullptr);
  EXPECT_EQ(map.voters.size(), 3u);
  EXPECT_EQ(slots_of(map), (Slots{{2, 16}, {3, 16}, {4, 16}}));
}

TEST(RingMoves, ASlotIsReadAtItsSuccessorOnceThatIsLevel) {
  ClusterMap map = *begin_moves(*with_member(map_of(3), labelled(4)), {1, 2, 3, 4}).next;
  // The first slot that moves, and where it is.
  PartitionId at = 0;
  size_t index = 0;
  while (map.placements[0].table[at].slots[index].successor == 0)
    if (++index == 3) index = 0, ++at;
  const auto slot_in = [&](const ClusterMap& in) {
    return in.placements[0].table[at].slots[index];
  };
  const MemberNumber owner = slot_in(map).owner;
  ASSERT_EQ(slot_in(map), (Slot{owner, 4, SlotStage::write_both}));
  MoveWords words = all_is_well(map);
  for (PartitionId id = 0; id < map.partitions(); ++id) words[4].filling.insert({1, id});
  EXPECT_FALSE(take_steps(map, words).next);
  EXPECT_EQ(take_steps(map, words).waiting, 12u);
  words[4].filling.erase({1, at});
  map = *take_steps(map, words).next;
  ASSERT_EQ(slot_in(map), (Slot{owner, 4, SlotStage::read_new}));
  // Its owner must know that it is not read any more.
  words = all_is_well(map);
  words.erase(owner);
  EXPECT_EQ(slot_in(take_steps(map, words).next.value_or(map)), slot_in(map));
  words[owner] = {};
  // The owner keeps its copy while the successor refills.
  words[4].filling.insert({1, at});
  EXPECT_EQ(slot_in(take_steps(map, words).next.value_or(map)), slot_in(map));
  words[4] = {};
  EXPECT_EQ(slot_in(*take_steps(map, words).next), (Slot{4, 0, SlotStage::stable}));
}

TEST(RingMoves, NobodyIsGivenAnythingBeforeItHoldsTheMap) {
  const ClusterMap map = *with_member(map_of(3), labelled(4));
  EXPECT_FALSE(begin_moves(map, {1, 2, 3}).next);
  EXPECT_FALSE(is_at_rest(map));
}

TEST(RingMoves, AMoveIsUndoneStepByStep) {
  ClusterMap map = *begin_moves(*with_member(map_of(3), labelled(4)), {1, 2, 3, 4}).next;
  map = *take_steps(map, all_is_well(map)).next;
  map = *with_state(map, 4, MemberState::leaving);
  // Its owner is read again before the successor ceases to be written.
  map = *take_steps(map, all_is_well(map)).next;
  size_t written = 0;
  for (const PartitionRow& row : map.placements[0].table)
    for (const Slot& slot : row.slots) written += slot.stage == SlotStage::write_both ? 1 : 0;
  EXPECT_EQ(written, 12u);
  run(&map);
  EXPECT_EQ(map.member(4), nullptr);
  EXPECT_EQ(slots_of(map), (Slots{{1, 16}, {2, 16}, {3, 16}}));
}

TEST(RingMoves, WhatALeaverHasNotHandedOnYetStaysWhereItStaysAfterAll) {
  const ClusterMap before = map_of(4);
  ClusterMap map = *with_state(before, 1, MemberState::leaving);
  map = *begin_moves(map, everybody(map)).next;
  EXPECT_EQ(moves_left(map).slots, 12u);
  EXPECT_FALSE(turn_back_moves(map, everybody(map)).next);
  map = *with_state(map, 1, MemberState::active);
  EXPECT_EQ(plan_moves(map)->slots_moved, 0u);
  EXPECT_FALSE(turn_back_moves(map, {1}).next) << "its successors may be read, by older maps";
  map = *turn_back_moves(map, everybody(map)).next;
  for (PartitionId id = 0; id < map.partitions(); ++id)
    EXPECT_EQ(map.row({1, id})->slots, before.row({1, id})->slots) << id;
  run(&map);
}

TEST(RingMoves, ADeadMemberIsNotWaitedFor) {
  ClusterMap map = *with_state(map_of(4), 2, MemberState::dead);
  run(&map);
  EXPECT_EQ(map.member(2), nullptr);
  EXPECT_EQ(slots_of(map), (Slots{{1, 16}, {3, 16}, {4, 16}}));
}

TEST(RingMoves, WhoHoldsHintsStaysListed) {
  ClusterMap map = *with_state(map_of(5), 1, MemberState::leaving);
  while (auto next = advance(map)) {
    const auto& table = map.placements[0].table;
    const auto leaves = std::find_if(table.begin(), table.end(),
                                     [](const PartitionRow& row) { return !row.leaving.empty(); });
    if (leaves == table.end()) {
      map = std::move(*next);
      continue;
    }
    const PartitionKey partition{1, static_cast<PartitionId>(leaves - table.begin())};
    MoveWords words = all_is_well(map);
    words[leaves->leaving[0]].hints.insert(partition);
    const RingStep step = take_steps(map, words);
    EXPECT_GT(step.waiting, 0u);
    const ClusterMap& after = step.next ? *step.next : map;
    EXPECT_EQ(after.row(partition)->leaving, leaves->leaving);
    return;
  }
  FAIL() << "nobody was ever leaving";
}

TEST(RingMoves, TooFewMembersCannotBePlanned) {
  EXPECT_FALSE(plan_moves(*with_state(map_of(3), 1, MemberState::leaving)));
}

bool has_enough_hosts(const ClusterMap& map) {
  return plan_moves(map) && shortage_text(map, map.placements[0]).empty();
}

/// Labels, weights, and who comes and goes in the midst of moves, are random: each map is sound,
/// and in the end everybody has what the table of the present members says.
bool comes_to_rest(uint64_t seed) {
  Random random(seed);
  std::vector<MemberInfo> members;
  const auto labels = [&](MemberNumber number) {
    return Labels{"dc" + std::to_string(random.below(2)), "r" + std::to_string(random.below(3)),
                  "h" + std::to_string(random.chance(0.2) ? random.below(9) : 100 + number)};
  };
  const auto count = static_cast<MemberNumber>(4 + random.below(6));
  for (MemberNumber number = 1; number <= count; ++number)
    members.push_back(labelled(
        number, {"dc0", "r" + std::to_string(number % 3), "h" + std::to_string(100 + number)}));
  ClusterMap map = map_of(members, 1 + random.below(3));
  MemberNumber next_number = 20;
  for (int i = 0; i < 30; ++i) {
    Result<ClusterMap> next = fail(ErrorKind::invalid, "");
    const MemberNumber one = map.members[random.below(map.members.size())].number;
    const uint64_t what = random.below(8);
    if (what == 0) {
      next = with_member(map, labelled(next_number, labels(next_number)));
      ++next_number;
    } else if (what == 1) {
      next = with_weight(map, one, 1 + static_cast<uint32_t>(random.below(3)));
    } else if (what == 2) {
      next = with_state(map, one, random.chance(0.3) ? MemberState::dead : MemberState::leaving);
      if (next && !has_enough_hosts(*next)) continue;
    } else if (what == 3) {
      next = with_changed_keyspace(map, "default", {.n = map.placements[0].n + 1u});
    } else if (auto advanced = advance(map)) {
      next = std::move(*advanced);
    }
    if (!next) continue;
    const Status sound = check(*next);
    if (!sound && what < 3) continue;  // A host with two racks, say.
    if (!sound) return false;
    map = std::move(*next);
  }
  if (!has_enough_hosts(map)) return true;
  run(&map);
  return is_at_rest(map) && !map.placements[0].grows;
}

RC_GTEST_PROP(RingMoves, ComeToRestWhateverChanges, (uint64_t seed)) {
  RC_ASSERT(comes_to_rest(seed));
}

/// With this seed, a plan wants a move only as long as the move has not begun.
TEST(RingMoves, NoMoveIsBegunAndUndoneForEver) {
  EXPECT_TRUE(comes_to_rest(30980746979123399));
}

/// With this seed, a member has two slots of a row, and one of them goes to a member on its host.
TEST(RingMoves, AHostKeepsOneReplicaWhileNRises) {
  EXPECT_TRUE(comes_to_rest(8747736451831848));
}

}  // namespace
}  // namespace kv
