#include "libkv/ring/intact_replicas.h"

#include <gtest/gtest.h>

#include "libkv/codec/map_codec.h"
#include "tests/unit/ring/moving_maps.h"

namespace kv {
namespace {

IntactReplicas without(const std::vector<Slot>& slots, const std::set<MemberNumber>& lost) {
  return {slots, [&lost](MemberNumber member) { return !lost.contains(member); }};
}

/// Returns true if the keyspace has a known loss once that many replicas of a partition are gone.
bool is_known_loss(const WantedKeyspace& keyspace, size_t lost) {
  const ClusterMap map = map_with(5, keyspace);
  const std::vector<Slot>& slots = map.placements[0].table[0].slots;
  std::set<MemberNumber> members;
  for (size_t i = 0; i < lost; ++i) members.insert(slots[i].owner);
  return !keyspaces_with_loss(map, map.placements[0].id, without(slots, members)).empty();
}

TEST(IntactReplicasTest, ASuccessorStandsForItsOwnerOnceItIsFilled) {
  std::vector<Slot> slots = {{1}, {2}, {3, 4, SlotStage::write_both}};
  EXPECT_EQ(without(slots, {3}).count(), 2U);
  EXPECT_EQ(without(slots, {4}).count(), 3U);
  slots[2].stage = SlotStage::read_new;
  EXPECT_EQ(without(slots, {3}).holder(2), 4);
  EXPECT_EQ(without(slots, {4}).holder(2), 3);
  EXPECT_EQ(without(slots, {2, 3, 4}).lost(), 2U);
}

TEST(IntactReplicasTest, ARisingNLacksNoReplicaAndAMemberCountsOnce) {
  Placement placement;
  placement.n = 3;
  PartitionRow row;
  row.slots = {{1}, {2}, {1, 3, SlotStage::write_both}};
  EXPECT_EQ(without(row.slots, {}).count(), 2U);
  EXPECT_EQ(replicas_due(placement, row), 2U);
  row.slots[2].stage = SlotStage::read_new;
  EXPECT_EQ(replicas_due(placement, row), 3U);
  EXPECT_EQ(without(row.slots, {3}).count(), 2U);
}

TEST(IntactReplicasTest, ASloppyLossNeedsAWriteQuorumThatIsAMajority) {
  EXPECT_FALSE(is_known_loss({.n = 3, .w = 1}, 1));
  EXPECT_TRUE(is_known_loss({.n = 3, .w = 1}, 2));
  EXPECT_TRUE(is_known_loss({.n = 3, .w = 2}, 2));
  EXPECT_FALSE(is_known_loss({.n = 3, .w = 3}, 2));
  EXPECT_FALSE(is_known_loss({.n = 5, .w = 2}, 2));
  EXPECT_TRUE(is_known_loss({.n = 5, .w = 2, .strict = true}, 2));
  EXPECT_FALSE(is_known_loss({.n = 5, .kind = KeyspaceKind::cp}, 2));
  EXPECT_TRUE(is_known_loss({.n = 5, .kind = KeyspaceKind::cp}, 3));
}

TEST(IntactReplicasTest, AcceptingALossLeavesALaterOne) {
  const ClusterMap before = map_with(3, {});
  const PartitionKey first{1, 0}, second{1, 5};
  const std::set<KeyspaceId> keyspaces = {before.keyspaces[0].id};
  const ClusterMap shown = with_losses(before, {first, second}, keyspaces);
  EXPECT_EQ(decode_map(encode_map(shown)).value(), shown);
  EXPECT_EQ(shown.release_needed(), 8);

  const std::map<PartitionKey, Epoch> accepted = {{first, shown.epoch}, {second, shown.epoch}};
  const ClusterMap all_accepted = without_losses(shown, accepted);
  EXPECT_FALSE(all_accepted.keyspaces[0].has_loss);
  EXPECT_LT(all_accepted.release_needed(), 8);

  const ClusterMap left = without_losses(with_losses(shown, {second}, keyspaces), accepted);
  EXPECT_TRUE(left.keyspaces[0].has_loss);
  EXPECT_EQ(left.placements[0].losses.size(), 1U);
  EXPECT_TRUE(with_emptied_keyspace(left, "default").value().placements[0].losses.empty());
}

}  // namespace
}  // namespace kv
