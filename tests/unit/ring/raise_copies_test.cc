#include "libkv/ring/raise_copies.h"

#include <bit>

#include <gtest/gtest.h>

#include "libkv/ring/slot_members.h"
#include "tests/unit/ring/moving_maps.h"

namespace kv {
namespace {

using Members = std::set<MemberNumber>;

/// Returns the members of every choice of `size` slots of the first row.
std::vector<Members> quorums(const ClusterMap& map, int size) {
  const std::vector<Slot>& slots = map.placements[0].table[0].slots;
  std::vector<Members> all;
  for (unsigned chosen = 0; chosen < 1u << slots.size(); ++chosen) {
    if (std::popcount(chosen) != size) continue;
    Members& members = all.emplace_back();
    for (size_t i = 0; i < slots.size(); ++i)
      if ((chosen >> i & 1) != 0) members.insert(reader_of(slots[i]));
  }
  return all;
}

/// Follows every write that a quorum may have taken at any step of a raise. A new copy is filled
/// from all others, so it has them all.
void expect_quorums_to_meet(ClusterMap map, uint64_t n) {
  std::set<Members> writes;
  const auto look = [&writes](const ClusterMap& now) {
    for (const Members& written : quorums(now, now.keyspaces[0].w)) writes.insert(written);
    for (const Members& read : quorums(now, now.keyspaces[0].r))
      for (const Members& written : writes)
        ASSERT_NE(std::ranges::find_first_of(read, written), read.end()) << now.reason;
  };
  const auto readers = [](const ClusterMap& now) { return quorums(now, now.placements[0].n)[0]; };
  look(map);
  map = *with_changed_keyspace(map, "default", {.n = n});
  Members known = readers(map);
  do {
    for (const MemberNumber member : readers(map)) {
      if (!known.insert(member).second) continue;
      for (Members written : std::exchange(writes, {})) {
        written.insert(member);
        writes.insert(std::move(written));
      }
    }
    look(map);
  } while (advance_moves(&map));
  EXPECT_EQ(known.size(), n);
  EXPECT_TRUE(is_at_rest(map));
}

TEST(RaiseCopiesTest, EveryReadMeetsEveryEarlierWrite) {
  for (uint64_t n = 1; n <= 4; ++n)
    for (uint64_t w = 1; w <= n; ++w)
      for (uint64_t r = n + 1 - w; r <= n; ++r) {
        SCOPED_TRACE(::testing::Message() << "N " << n << " R " << r << " W " << w);
        expect_quorums_to_meet(map_with(6, {.n = n, .r = r, .w = w}), 6);
      }
}

TEST(RaiseCopiesTest, ASecondRaiseWaitsForTheMovesOfTheFirst) {
  ClusterMap map = *with_changed_keyspace(map_with(5, {.n = 3}), "default", {.n = 4});
  ASSERT_TRUE(advance_moves(&map));
  map = *with_changed_keyspace(map, "default", {.n = 5});
  EXPECT_EQ(map.placements[0].n, 4);
  do {
    for (const PartitionRow& row : map.placements[0].table) {
      Members owners;
      for (const Slot& slot : row.slots) owners.insert(slot.owner);
      ASSERT_GE(owners.size() + 1, row.slots.size()) << map.reason;
    }
  } while (advance_moves(&map));
  EXPECT_EQ(map.placements[0].n, 5);
  EXPECT_EQ(map.placements[0].target_n, 0);
  EXPECT_EQ(map.keyspaces[0].r, 3);
  EXPECT_EQ(map.keyspaces[0].w, 3);
}

TEST(RaiseCopiesTest, AQuorumThatIsSetDuringARaiseHoldsAtItsEnd) {
  ClusterMap map = *with_changed_keyspace(map_with(5, {.n = 3}), "default", {.n = 5});
  ASSERT_TRUE(advance_moves(&map));
  map = *with_changed_keyspace(map, "default", {.w = 5});
  while (advance_moves(&map)) {
  }
  EXPECT_EQ(map.keyspaces[0].w, 5);
}

// With two slots at a member that is down, the partition would have no quorum.
TEST(RaiseCopiesTest, NoStepIsTakenWhileAnOwnerDoesNotAnswer) {
  const ClusterMap map = *with_changed_keyspace(map_with(4, {.n = 3}), "default", {.n = 4});
  EXPECT_EQ(map.placements[0].n, 3);
  EXPECT_FALSE(take_steps(map, {{1, {}}, {2, {}}, {3, {}}}).next);
}

TEST(RaiseCopiesTest, RepeatingTheCommandKeepsTheWiderQuorums) {
  const KeyspaceChange change{.n = 4, .r = 2, .w = 3};
  ClusterMap map = *with_changed_keyspace(map_with(4, {.n = 3}), "default", change);
  ASSERT_TRUE(advance_moves(&map));
  EXPECT_EQ(with_changed_keyspace(map, "default", change)->keyspaces, map.keyspaces);
  EXPECT_EQ(map.keyspaces[0].r, 3);
}

TEST(RaiseCopiesTest, MoreCopiesThanHostsAreRefused) {
  EXPECT_FALSE(with_changed_keyspace(map_with(4, {.n = 3}), "default", {.n = 5}));
}

}  // namespace
}  // namespace kv
