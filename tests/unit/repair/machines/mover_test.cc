#include "libkv/repair/machines/mover.h"

#include "tests/unit/repair/machines/leader_test.h"

namespace kv {
namespace {

class MoverTest : public LeaderTest<Mover> {
 protected:
  MoverTest() : LeaderTest(3) {}

  void show(ClusterMap map) {
    map_ = std::move(map);
    look();
  }
  void answer(const RepairActions::Send& asked, RepairActions* actions) override {
    ++asked_;
    msg::MoveStatusTold told;
    told.id = std::get<msg::MoveStatus>(asked.message).id;
    told.epoch = behind_.count(asked.to) != 0 ? map_.epoch - 1 : map_.epoch;
    told.filling = filling_[asked.to];
    told.silent = silent_[asked.to];
    told.returning = returning_[asked.to];
    machine_.on_answer(told, now_, actions);
  }
  void take(const msg::Propose& propose, RepairActions* actions) override {
    proposed_ = *propose.map;
    machine_.on_answer(msg::Proposed{propose.id, Answer::ok, propose.map->epoch, ""}, now_,
                       actions);
  }

  std::map<MemberNumber, std::vector<PartitionKey>> filling_;
  std::map<MemberNumber, std::vector<PartitionKey>> silent_, returning_;
  std::set<MemberNumber> behind_;  // These hold the map before.
  size_t asked_ = 0;
  std::optional<ClusterMap> proposed_;
};

TEST_F(MoverTest, AClusterAtRestIsAskedEveryTenSeconds) {
  look();
  EXPECT_EQ(asked_, 3u);
  for (int i = 0; i < 9; ++i) pass(1s);
  EXPECT_EQ(asked_, 3u);
  for (int i = 0; i < 9; ++i) pass(1s);
  EXPECT_EQ(asked_, 6u);
  EXPECT_FALSE(proposed_);
}

TEST_F(MoverTest, ANewMemberIsGivenItsShareOnceItIsUp) {
  up_[4] = {};
  show(*with_member(map_, member(4)));
  EXPECT_FALSE(proposed_);
  up_[4] = {Liveness::alive, 0xf};
  look();
  ASSERT_TRUE(proposed_);
  for (int i = 0; i < 20 && proposed_; ++i) {
    show(*std::exchange(proposed_, std::nullopt));
    pass(1s);
  }
  EXPECT_TRUE(is_at_rest(map_));
  EXPECT_LT(reasons_.size(), 6u);
}

TEST_F(MoverTest, AMemberThatDoesNotHoldTheMapYetIsAskedAgain) {
  behind_ = {4};
  show(*with_member(map_, member(4)));
  pass(1s);
  EXPECT_FALSE(proposed_);
  behind_.clear();
  pass(1s);
  EXPECT_TRUE(proposed_);
}

// A kv-node has lost linearizable keys: what it had promised is void once their row has changed.
TEST_F(MoverTest, CopiesThatAreLevelAgainAreTakenBackByANewRow) {
  silent_[2] = {{1, 3}};
  look();
  pass(1s);
  EXPECT_FALSE(proposed_);
  silent_[2].clear();
  returning_[2] = {{1, 3}};
  pass(1s);
  ASSERT_TRUE(proposed_);
  EXPECT_EQ(proposed_->row({1, 3})->changed, proposed_->epoch);
  EXPECT_LT(proposed_->row({1, 2})->changed, proposed_->epoch);
  EXPECT_EQ(proposed_->row({1, 3})->slots, map_.row({1, 3})->slots);
}

TEST_F(MoverTest, ACopyThatIsLevelAgainDoesNotDelayMoves) {
  show(*with_member(map_, member(4)));
  ASSERT_TRUE(proposed_);
  returning_[2] = {{1, 3}};
  show(*std::exchange(proposed_, std::nullopt));
  EXPECT_TRUE(proposed_);
}

TEST_F(MoverTest, MovesThatWaitDoNotDelayACopyThatIsLevelAgain) {
  show(*with_member(map_, member(4)));
  ASSERT_TRUE(proposed_);
  for (PartitionId id = 0; id < map_.partitions(); ++id) filling_[4].push_back({1, id});
  returning_[2] = {{1, 3}};
  silent_[2] = {{1, 2}};
  show(*std::exchange(proposed_, std::nullopt));
  EXPECT_FALSE(proposed_) << "it shares a change with the copy that still refills";
  silent_[2].clear();
  pass(1s);
  ASSERT_TRUE(proposed_);
  EXPECT_EQ(proposed_->row({1, 3})->changed, proposed_->epoch);
}

// The quorums of such a row need the replica that has lost its data.
TEST_F(MoverTest, ADropIsUndoneAtOnceWhenAnotherReplicaLosesData) {
  show(with_changed_keyspace(map_, map_.keyspaces[0].name, {.n = 2}).value());
  ASSERT_TRUE(proposed_);
  const std::vector<Slot> slots = proposed_->row({1, 3})->slots;
  ASSERT_FALSE(std::ranges::all_of(slots, &Slot::is_stable));
  const MemberNumber staying = std::ranges::find_if(slots, &Slot::is_stable)->owner;
  silent_[staying] = filling_[staying] = {{1, 3}};
  show(*std::exchange(proposed_, std::nullopt));
  ASSERT_TRUE(proposed_);
  EXPECT_TRUE(std::ranges::all_of(proposed_->row({1, 3})->slots, &Slot::is_stable));
}

// Each change of rows makes requests plan anew.
TEST_F(MoverTest, WaitsForThoseThatStillFillButNotForever) {
  show(*with_member(map_, member(4)));
  ASSERT_TRUE(proposed_);
  const ClusterMap begun = *std::exchange(proposed_, std::nullopt);
  std::vector<PartitionKey> all;
  for (const PartitionRow& row : begun.placements[0].table)
    for (const Slot& slot : row.slots)
      if (slot.successor == 4)
        all.push_back({1, static_cast<PartitionId>(&row - begun.placements[0].table.data())});
  ASSERT_GT(all.size(), 1u);
  filling_[4] = {all.back()};
  show(begun);
  pass(1s);
  EXPECT_FALSE(proposed_);
  pass(10s);
  EXPECT_TRUE(proposed_);
}

TEST_F(MoverTest, AStoppedRepairHoldsUpOnlyTheCopiesOfItsMember) {
  const auto go_on = [this] {
    while (proposed_) show(*std::exchange(proposed_, std::nullopt));
  };
  show(*with_member(map_, member(4)));
  go_on();
  up_[3].daemons_up = 0x7;  // Its kv-repair does not run.
  for (PartitionId id = 0; id < map_.partitions(); ++id) filling_[3].push_back({1, id});
  show(*with_state(map_, 2, MemberState::leaving));
  go_on();
  const auto begun = copies_begun(map_);
  ASSERT_EQ(begun.size(), 1u);
  EXPECT_EQ(moves_left(map_).slots, begun.at(3));
  up_[3].daemons_up = 0xf;
  look();
  filling_.clear();
  pass(1s);
  go_on();
  EXPECT_TRUE(is_at_rest(map_));
}

TEST_F(MoverTest, MovesForAChangeThatIsUndoneAreTurnedBackAtOnce) {
  const auto go_on = [this] {
    while (proposed_) show(*std::exchange(proposed_, std::nullopt));
  };
  show(*with_member(map_, member(4)));
  go_on();
  const ClusterMap before = map_;
  for (PartitionId id = 0; id < before.partitions(); ++id)
    for (MemberNumber member = 1; member <= 4; ++member) filling_[member].push_back({1, id});
  show(*with_state(map_, 3, MemberState::leaving));
  go_on();
  EXPECT_GT(moves_left(map_).slots, 0u);
  show(*with_state(map_, 3, MemberState::active));
  ASSERT_TRUE(proposed_);
  for (PartitionId id = 0; id < before.partitions(); ++id)
    EXPECT_EQ(proposed_->row({1, id})->slots, before.row({1, id})->slots) << id;
}

TEST_F(MoverTest, OnlyTheFirstThatRunsLeads) {
  Driven<Mover> second(2);
  View view{std::make_shared<const ClusterMap>(map_), up_};
  RepairActions actions;
  second.on_view(view, now_, &actions);
  EXPECT_FALSE(second.leads());
  view.liveness[1].daemons_up = 0x7;  // Its kv-repair does not run.
  second.on_view(view, now_, &actions);
  EXPECT_TRUE(second.leads());
}

}  // namespace
}  // namespace kv
