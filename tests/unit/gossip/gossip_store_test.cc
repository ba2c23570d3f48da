// What a voter promised, accepted and recorded must be the same after its restart.
#include "libkv/gossip/gossip_store.h"

#include <gtest/gtest.h>

#include "tests/kit/small_ring.h"

namespace kv {
namespace {

class GossipStoreTest : public ::testing::Test {
 protected:
  template <typename Row>
  void keep(const Row& row) {
    ASSERT_TRUE(GossipStore(*meta_).commit(Persist{row}, WallTime()));
  }
  GossipStore::Contents reopened() { return GossipStore(*meta_).open(1).value(); }
  static MapPointer map_of(Epoch epoch) {
    testing::SmallRing ring(1, 1, 1, 1);
    ring.map.cluster = {1, 2};
    ring.map.voters = {1};
    ring.map.epoch = epoch;
    return ring.publish().map;
  }

  MemoryMeta durable_;
  std::unique_ptr<MetaStore> meta_ = open_memory_meta(&durable_);
};

TEST_F(GossipStoreTest, AVoteComesBackWhole) {
  keep(AcceptorRow{3, {9, 2}, {8, 1}, map_of(3)});
  const AcceptorRow row = reopened().acceptor;
  EXPECT_EQ(row.epoch, 3u);
  EXPECT_EQ(row.promised, (msg::Ballot{9, 2}));
  EXPECT_EQ(row.accepted_ballot, (msg::Ballot{8, 1}));
  ASSERT_NE(row.accepted, nullptr);
  EXPECT_EQ(*row.accepted, *map_of(3));
}

TEST_F(GossipStoreTest, AStartComesBackWhole) {
  for (const bool flag : {false, true}) {
    keep(StartRow{4, 70, 5, {68, 69}, 900, flag, !flag});
    const auto starts = reopened().starts;
    ASSERT_EQ(starts.size(), 1u);
    EXPECT_EQ(starts[0].member, 4);
    EXPECT_EQ(starts[0].incarnation, 70u);
    EXPECT_EQ(starts[0].start_number, 5u);
    EXPECT_EQ(starts[0].retired, (std::vector<uint64_t>{68, 69}));
    EXPECT_EQ(starts[0].run, 900u);
    EXPECT_EQ(starts[0].knew, flag);
    EXPECT_EQ(starts[0].behind, !flag);
  }
}

TEST_F(GossipStoreTest, TheHistoryHasTheFirstAndTheLastEpochs) {
  const Epoch last = GossipStore::kHistoryMax + 5;
  for (Epoch epoch = 1; epoch <= last; ++epoch) keep(DecidedRow{map_of(epoch)});
  const auto history = GossipStore(*meta_).history().value();
  ASSERT_EQ(history.size(), GossipStore::kHistoryMax);
  EXPECT_EQ(history.front().epoch, 1U);
  EXPECT_EQ(history[1].epoch, 7U);
  EXPECT_EQ(history.back().epoch, last);
}

TEST_F(GossipStoreTest, AMemberStaysKnownAfterItHasLeftTheMap) {
  ClusterMap larger = *map_of(1);
  larger.members.push_back(larger.members[0]);
  larger.members.back().number = 7;
  keep(DecidedRow{std::make_shared<const ClusterMap>(larger)});
  keep(DecidedRow{map_of(2)});
  EXPECT_EQ(GossipStore(*meta_).known_members().value(), (std::set<MemberNumber>{1, 7}));
}

}  // namespace
}  // namespace kv
