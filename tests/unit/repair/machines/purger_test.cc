#include "libkv/repair/machines/purger.h"

#include "tests/unit/repair/machines/leader_test.h"

namespace kv {
namespace {

constexpr PartitionKey kPartition{1, 3};

// The kv-nodes are sets of dead keys; all proposals are agreed.
class PurgerTest : public LeaderTest<Purger> {
 protected:
  PurgerTest() : LeaderTest(4) {
    for (const Slot& slot : map_.row(kPartition)->slots) slots_.push_back(slot.owner);
  }

  static msg::KeyDigest key(const std::string& name, uint64_t digest = 1) {
    return {7, SharedBytes::copy_of(name), {digest, digest}};
  }
  void answer(const RepairActions::Send& asked, RepairActions* actions) override {
    std::visit([&](const auto& ask) { tell(asked.to, ask, actions); }, asked.message);
  }
  void take(const msg::Propose& propose, RepairActions* actions) override {
    map_ = *propose.map;
    machine_.on_proposed({propose.id, Answer::ok, propose.map->epoch, ""}, now_);
    machine_.on_view(view(), now_, actions);
  }

  template <typename Other>
  void tell(MemberNumber, const Other&, RepairActions*) {
    ADD_FAILURE() << "a purger does not ask this";
  }
  void tell(MemberNumber member, const msg::PurgeStatus& ask, RepairActions* actions) {
    if (member == silent_) return;
    msg::PurgeStatusTold told;
    told.id = ask.id;
    told.epoch = map_.epoch;
    if (!dead_[member].empty()) told.dead.push_back({kPartition, dead_[member].size() + unlisted_});
    if (hints_.count(member) != 0) told.behind.push_back(kPartition);
    const PartitionRow& row = *map_.row(kPartition);
    if (row.round > row.floor && old_gossip_ != member) told.begun.push_back(kPartition);
    machine_.on_status(told, now_, actions);
  }
  void tell(MemberNumber member, const msg::DeadKeys& ask, RepairActions* actions) {
    msg::LeafKeysTold told;
    told.id = ask.id;
    told.epoch = ask.epoch + (member == listed_by_later_map_ ? 1 : 0);
    told.keys = dead_[member];
    told.clients = clients_;
    if (other_leads_ && member == slots_[0]) {
      for (PartitionRow& row : map_.placements[0].table) ++row.round;
      ++map_.epoch;
      machine_.on_view(view(), now_, actions);
    }
    machine_.on_keys(told, now_, actions);
  }
  void tell(MemberNumber member, const msg::Purge& ask, RepairActions* actions) {
    EXPECT_EQ(map_.row(kPartition)->floor, map_.row(kPartition)->round);
    for (const msg::KeyDigest& dropped : ask.keys)
      dropped_[member].emplace_back(dropped.key.view());
    if (member == silent_at_drops_) return;
    now_ += drop_time_;
    machine_.on_done({ask.id, Answer::ok, map_.epoch, ""}, now_, actions);
  }

  std::vector<MemberNumber> slots_;
  std::map<MemberNumber, std::vector<msg::KeyDigest>> dead_;
  std::set<MemberNumber> hints_;
  uint32_t clients_ = 0;
  uint64_t unlisted_ = 0;  ///< Dead records beyond the lists.
  Duration drop_time_{};
  MemberNumber silent_ = 0;
  MemberNumber silent_at_drops_ = 0;
  MemberNumber old_gossip_ = 0;
  bool other_leads_ = false;  ///< Another purger raises the rounds while this one lists.
  MemberNumber listed_by_later_map_ = 0;
  std::map<MemberNumber, std::vector<std::string>> dropped_;
};

TEST_F(PurgerTest, WhatAllSlotsListAlikeIsDropped) {
  dead_[slots_[0]] = {key("a"), key("b"), key("c")};
  dead_[slots_[1]] = {key("a"), key("b", 2), key("c")};
  dead_[slots_[2]] = {key("a"), key("b"), key("c"), key("d")};
  look();
  pass(10s);
  EXPECT_EQ(reasons_, (std::vector<std::string>{"purges: 1 partitions begun, 0 closed",
                                                "purges: 0 partitions begun, 1 closed"}));
  EXPECT_EQ(dropped_.size(), slots_.size());
  for (const MemberNumber slot : slots_)
    EXPECT_EQ(dropped_[slot], (std::vector<std::string>{"a", "c"}));
  EXPECT_EQ(machine_.purged(), 2u);
  EXPECT_TRUE(machine_.waits_for().empty());
}

TEST_F(PurgerTest, WhereNothingIsAgreedNoMapIsMade) {
  dead_[slots_[0]] = {key("a")};
  look();
  pass(10s);
  EXPECT_TRUE(reasons_.empty());
  EXPECT_TRUE(dropped_.empty());
}

TEST_F(PurgerTest, OnlyTheFirstKvRepairThatRunsLeads) {
  for (const MemberNumber slot : slots_) dead_[slot] = {key("a")};
  Purger second{2, RepairRequestIds(3), Purger::Settings{}};
  View view{std::make_shared<const ClusterMap>(map_), up_};
  RepairActions actions;
  second.on_view(view, now_, &actions);
  second.on_tick(now_ + 10s, &actions);
  EXPECT_TRUE(actions.sends.empty());
  view.liveness[1] = {Liveness::down, 0};
  second.on_view(view, now_, &actions);
  second.on_tick(now_ + 20s, &actions);
  EXPECT_FALSE(actions.sends.empty());
}

TEST_F(PurgerTest, AMemberThatIsDownHoldsItUp) {
  for (const MemberNumber slot : slots_) dead_[slot] = {key("a")};
  up_[slots_[2]] = {Liveness::down, 0};
  if (slots_[2] == 1) up_[1] = {Liveness::alive, 0x8};  // Its kv-repair leads.
  look();
  pass(10s);
  EXPECT_TRUE(reasons_.empty());
  EXPECT_EQ(machine_.waits_for(), std::set<MemberNumber>{slots_[2]});
  up_[slots_[2]] = {Liveness::alive, 0xf};
  look();
  pass(10s);
  EXPECT_EQ(reasons_.size(), 2u);
  EXPECT_TRUE(machine_.waits_for().empty());
}

// A kv-node of the first release passes the question over. Its member would lose the rounds,
// wherever it is listed.
TEST_F(PurgerTest, AMemberThatIsUpAndSilentHoldsItUp) {
  for (const MemberNumber slot : slots_) dead_[slot] = {key("a")};
  silent_ = map_.row(kPartition)->fallbacks.at(0);
  for (PartitionRow& row : map_.placements[0].table) row.fallbacks.clear();
  look();
  pass(10s);
  pass(30s);
  EXPECT_TRUE(reasons_.empty());
  EXPECT_EQ(machine_.waits_for(), std::set<MemberNumber>{silent_});
}

// Else a record that was made in the new round, deleted and purged could come back by a late merge.
TEST_F(PurgerTest, AListThatWasMadeAfterTheRoundWasRaisedCountsForNothing) {
  for (const MemberNumber slot : slots_) dead_[slot] = {key("a")};
  other_leads_ = true;
  look();
  pass(10s);
  EXPECT_TRUE(reasons_.empty());
  EXPECT_TRUE(dropped_.empty());
}

TEST_F(PurgerTest, AHintOfTheRoundBeforeHoldsItUp) {
  for (const MemberNumber slot : slots_) dead_[slot] = {key("a")};
  const std::vector<MemberNumber>& fallbacks = map_.row(kPartition)->fallbacks;
  ASSERT_FALSE(fallbacks.empty());
  hints_ = {fallbacks[0]};
  look();
  pass(10s);
  pass(1s);
  EXPECT_EQ(reasons_.size(), 1u);
  EXPECT_TRUE(dropped_.empty());
  hints_.clear();
  pass(1s);
  EXPECT_EQ(reasons_.size(), 2u);
  EXPECT_EQ(dropped_.size(), slots_.size());
}

TEST_F(PurgerTest, AMemberThatIsGivenTheMapWithoutRoundsHoldsItUp) {
  for (const MemberNumber slot : slots_) dead_[slot] = {key("a")};
  old_gossip_ = slots_[1];
  look();
  pass(10s);
  pass(1s);
  EXPECT_EQ(reasons_.size(), 1u);
  EXPECT_TRUE(dropped_.empty());
}

TEST_F(PurgerTest, ARowThatChangesMeanwhileBeginsAnew) {
  for (const MemberNumber slot : slots_) dead_[slot] = {key("a")};
  hints_ = {slots_[0]};
  look();
  pass(10s);
  ASSERT_EQ(reasons_.size(), 1u);
  for (PartitionRow& row : map_.placements[0].table) row.changed = ++map_.epoch;
  hints_.clear();
  look();
  pass(2s);
  EXPECT_EQ(reasons_.size(), 1u);
  EXPECT_TRUE(dropped_.empty());
  pass(10s);
  EXPECT_EQ(reasons_.size(), 3u);
  EXPECT_EQ(dropped_.size(), slots_.size());
}

TEST_F(PurgerTest, AListByAnotherMapCountsForNothing) {
  for (const MemberNumber slot : slots_) dead_[slot] = {key("a")};
  listed_by_later_map_ = slots_[1];
  look();
  pass(10s);
  EXPECT_TRUE(reasons_.empty());
  EXPECT_TRUE(dropped_.empty());
}

// Each page would wait for the member again, and anti-entropy would bring its records back.
TEST_F(PurgerTest, PagesOfAMemberThatFallsSilentAreLeftToTheNextRun) {
  for (const MemberNumber slot : slots_)
    for (int i = 100; i < 600; ++i) dead_[slot].push_back(key(std::to_string(i)));
  silent_at_drops_ = slots_[1];
  look();
  pass(10s);
  pass(30s);
  for (const MemberNumber slot : slots_) EXPECT_EQ(dropped_[slot].size(), 250u);
  EXPECT_EQ(machine_.purged(), 250u);
  silent_at_drops_ = 0;
  dropped_.clear();
  pass(10s);
  for (const MemberNumber slot : slots_) EXPECT_EQ(dropped_[slot].size(), 500u);
}

TEST_F(PurgerTest, ItGivesWayToClientsUntilItFallsBehind) {
  for (const MemberNumber slot : slots_)
    for (int i = 100; i < 600; ++i) dead_[slot].push_back(key(std::to_string(i)));
  clients_ = 1'000;
  drop_time_ = 1ms;
  unlisted_ = 100'000;
  look();
  pass(10s);
  pass(11ms);
  for (const MemberNumber slot : slots_) EXPECT_EQ(dropped_[slot].size(), 250u);
  pass(1ms);
  for (const MemberNumber slot : slots_) EXPECT_EQ(dropped_[slot].size(), 500u);
  pass(12ms);
  unlisted_ *= 2;
  pass(1s);
  EXPECT_EQ(dropped_[slots_[0]].size(), 1'000u);
}

}  // namespace
}  // namespace kv
