#include "libkv/ring/quorum_change.h"

#include <gtest/gtest.h>

#include "libkv/base/random.h"
#include "libkv/codec/map_codec.h"
#include "libkv/ring/row_sync.h"
#include "tests/unit/ring/moving_maps.h"

namespace kv {
namespace {

std::pair<int, int> quorums_of(const ClusterMap& map) {
  return {map.keyspaces[0].r, map.keyspaces[0].w};
}

TEST(QuorumChangeTest, AHigherWAppliesAtOnceAndALowerRWhenAllReplicasAreInSync) {
  ClusterMap map = altered(map_with(3, {.strict = true}), {.r = 1, .w = 3});
  EXPECT_EQ(quorums_of(map), std::pair(2, 3));
  EXPECT_FALSE(is_at_rest(map));
  for (MemberNumber member = 1; member <= 3; ++member) {
    EXPECT_TRUE(must_sync(map, {1, 7}, member));
    MoveWords words = words_of_all(map);
    words[member].filling.insert({1, 7});
    EXPECT_FALSE(take_steps(map, words).next);
    words.erase(member);
    EXPECT_FALSE(take_steps(map, words).next);
  }
  ASSERT_TRUE(advance_moves(&map));
  EXPECT_EQ(quorums_of(map), std::pair(1, 3));
  EXPECT_TRUE(is_at_rest(map));
}

TEST(QuorumChangeTest, WeakerWritesApplyAtOnce) {
  const ClusterMap map = altered(map_with(3, {.strict = true}), {.w = 1, .strict = false});
  EXPECT_EQ(quorums_of(map), std::pair(2, 1));
  EXPECT_FALSE(map.keyspaces[0].strict);
  EXPECT_TRUE(is_at_rest(map));
}

TEST(QuorumChangeTest, StrictnessWaitsForTheHintsOfFallbacksAndThenForTheReplicas) {
  ClusterMap map = altered(map_with(4, {}), {.strict = true});
  const MemberNumber fallback = map.placements[0].table[2].fallbacks.at(0);
  MoveWords words = words_of_all(map);
  words[fallback].hints.insert({1, 2});
  EXPECT_FALSE(take_steps(map, words).next);
  EXPECT_FALSE(awaits_sync(map, 1));
  ASSERT_TRUE(advance_moves(&map));
  EXPECT_TRUE(awaits_sync(map, 1));
  EXPECT_EQ(map.placements[0].table[2].changed, map.epoch) << "earlier comparisons do not count";
  ASSERT_TRUE(advance_moves(&map));
  EXPECT_TRUE(is_at_rest(map));
}

TEST(QuorumChangeTest, LossesAreJudgedByTheEarlierWUntilTheEnd) {
  const ClusterMap map = altered(map_with(3, {.w = 1, .strict = true}), {.w = 3});
  EXPECT_EQ(write_quorums(map.keyspaces[0], map.placements[0]),
            (std::vector<QuorumSetting>{{3}, {1}}));
  const ClusterMap done = finished(map);
  EXPECT_EQ(write_quorums(done.keyspaces[0], done.placements[0]), std::vector<QuorumSetting>{{3}});
}

TEST(QuorumChangeTest, BesideThePreviousReleaseOnlyALowerRIsRefused) {
  ClusterMap map = map_with(3, {.strict = true});
  map.release = 7;
  map = altered(map, {.w = 3});
  EXPECT_EQ(with_changed_keyspace(map, "default", {.r = 1}).error().code, ErrorCode::old_release);
}

// The model counts the replicas that the least replicated write has. Only the end of a change of
// quorums brings that write to the others.
TEST(QuorumChangeTest, EveryGetMeetsEveryEarlierWriteWhileChangesInterruptEachOther) {
  for (uint64_t seed = 1; seed <= 500; ++seed) {
    SCOPED_TRACE(seed);
    Random random(seed);
    const uint64_t n = 2 + random.below(4);
    ClusterMap map = map_with(5, {.n = n, .strict = true});
    int fewest = map.keyspaces[0].w;
    for (int events = 0; events < 12; ++events) {
      if (random.below(3) == 0) {
        if (advance_moves(&map)) fewest = map.keyspaces[0].w;
      } else {
        const uint64_t w = 1 + random.below(n);
        const uint64_t r = n + 1 - w + random.below(w);
        map = altered(map, {.r = r, .w = w});
        ASSERT_EQ(map.keyspaces[0].w, w);
        ASSERT_EQ(map.keyspaces[0].wanted_r().number, r);
      }
      fewest = std::min<int>(fewest, map.keyspaces[0].w);
      ASSERT_GT(map.keyspaces[0].r + fewest, n);
      ASSERT_EQ(decode_map(encode_map(map)).value(), map);
    }
  }
}

TEST(QuorumChangeTest, AWaitingROutlastsAChangeOfN) {
  for (const uint64_t n : {2U, 5U}) {
    const ClusterMap held = altered(map_with(5, {.n = 3, .strict = true}), {.r = 1, .w = 3});
    const ClusterMap map = finished(altered(held, {.n = n}));
    EXPECT_TRUE(is_at_rest(map));
    EXPECT_EQ(map.keyspaces[0].r + map.keyspaces[0].w, n + 1);
  }
}

}  // namespace
}  // namespace kv
