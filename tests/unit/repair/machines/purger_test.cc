#include "libkv/repair/machines/purger.h"

#include "libkv/base/contains.h"
#include "libkv/base/random.h"
#include "libkv/model/value_strip.h"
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

  std::set<MemberNumber> waits_for() const {
    std::set<MemberNumber> members;
    for (const PurgeObstacle& obstacle : machine_.obstacles()) members.insert(obstacle.member);
    return members;
  }
  /// Every replica has a dead key in an ap keyspace, whose value has expired, and one in a cp one.
  void kill_keys_of_both_kinds() {
    Keyspace keyspace = map_.keyspaces.at(0);
    keyspace.id = 7;
    map_.keyspaces = {keyspace};
    keyspace.id = 8;
    keyspace.kind = KeyspaceKind::cp;
    map_.keyspaces.push_back(keyspace);
    for (const MemberNumber slot : slots_) {
      dead_[slot] = {key("ap"), key("cp")};
      dead_[slot][1].keyspace = 8;
    }
    purges_in_part_ = true;
  }
  /// For 20 s, `percent` of the samples find the links to `members` in their first timeout.
  void lose_packets(const std::vector<MemberNumber>& members, uint64_t percent, Random& random) {
    for (int sample = 0; sample < 200; ++sample) {
      Transfers transfers;
      for (const MemberNumber member : members)
        transfers.links[member].timeouts = random.below(100) < percent ? 1 : 0;
      machine_.on_transfers(transfers);
      pass(100ms);
    }
  }
  void stop_node(MemberNumber member) { up_[member] = {Liveness::alive, 0x8}; }
  static msg::KeyDigest key(const std::string& name, uint64_t digest = 1) {
    return {7, SharedBytes::copy_of(name), {digest, digest}};
  }
  void answer(const RepairActions::Send& asked, RepairActions* actions) override {
    std::visit([&](const auto& ask) { tell(asked.to, ask, actions); }, asked.message);
  }
  void take(const msg::Propose& propose, RepairActions* actions) override {
    if (refuses_cp_ && propose.map->row(kPartition)->ap_floor)
      return machine_.on_answer(msg::Proposed{propose.id, Answer::invalid, map_.epoch, ""}, now_,
                                actions);
    map_ = *propose.map;
    if (!loses_answers_)
      machine_.on_answer(msg::Proposed{propose.id, Answer::ok, propose.map->epoch, ""}, now_,
                         actions);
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
    told.purges_in_part = purges_in_part_;
    if (!dead_[member].empty() && !are_few_)
      told.dead.push_back({kPartition, dead_[member].size() + unlisted_, false, {7, 8}, {7}});
    if (hints_.count(member) != 0) told.behind.push_back(kPartition);
    const PartitionRow& row = *map_.row(kPartition);
    if (row.round > row.floor_for(RecordKind::causal) && old_gossip_ != member)
      told.begun.push_back(kPartition);
    machine_.on_answer(told, now_, actions);
  }
  void tell(MemberNumber member, const msg::DeadKeys& ask, RepairActions* actions) {
    msg::LeafKeysTold told;
    told.id = ask.id;
    told.epoch = ask.epoch + (member == listed_by_later_map_ ? 1 : 0);
    if (ask.partition == kPartition) told.keys = dead_[member];
    for (msg::KeyDigest& each : told.keys)
      if (contains(ask.expired_only, each.keyspace)) each.digest = strip_digest(each.digest);
    // A list of expired values has no cp keys, because those need a round instead.
    std::erase_if(told.keys, [&ask](const msg::KeyDigest& each) {
      return each.keyspace == 8 &&
             (!contains(ask.keyspaces, 8U) || contains(ask.expired_only, 8U)) &&
             !ask.keyspaces.empty();
    });
    told.clients = clients_;
    if (other_leads_ && member == slots_[0]) {
      for (PartitionRow& row : map_.placements[0].table) ++row.round;
      ++map_.epoch;
      machine_.on_view(view(), now_, actions);
    }
    machine_.on_answer(told, now_, actions);
  }
  void tell(MemberNumber member, const msg::Purge& ask, RepairActions* actions) {
    const PartitionRow& row = *map_.row(kPartition);
    for (const msg::KeyDigest& each : ask.keys) {
      const bool strips = each.digest == strip_digest({1, 1});
      (strips ? stripped_ : dropped_)[member].emplace_back(each.key.view());
      const RecordKind kind = each.keyspace == 8 ? RecordKind::linearizable : RecordKind::causal;
      EXPECT_TRUE(strips || (row.round > 0 && row.floor_for(kind) == row.round));
    }
    if (member == silent_at_drops_) return;
    now_ += drop_time_;
    machine_.on_answer(msg::Done{ask.id, Answer::ok, map_.epoch, ""}, now_, actions);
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
  std::map<MemberNumber, std::vector<std::string>> dropped_, stripped_;
  bool purges_in_part_ = false, refuses_cp_ = false, loses_answers_ = false;
  bool are_few_ = false;  ///< No kv-node finds them worth a purge.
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
  EXPECT_TRUE(waits_for().empty());
}

TEST_F(PurgerTest, WhatAFullMemberHasMissedIsStrippedAndNotDropped) {
  up_[slots_[0]].daemons_up |= kNodeIsFull;
  purges_in_part_ = true;
  dead_[slots_[0]] = {key("all"), key("newer", 2)};
  dead_[slots_[1]] = {key("all"), key("missed"), key("newer")};
  dead_[slots_[2]] = {key("all"), key("missed"), key("newer"), key("single")};
  look();
  pass(10s);
  for (const MemberNumber slot : slots_) {
    EXPECT_EQ(dropped_[slot], std::vector<std::string>{"all"});
    EXPECT_EQ(stripped_[slot], (std::vector<std::string>{"missed", "newer"}));
  }
  EXPECT_EQ(machine_.obstacles(),
            (std::set<PurgeObstacle>{{PurgeObstacle::Kind::full, slots_[0]}}));
}

TEST_F(PurgerTest, AMemberThatFallsSilentCountsAsAbsentForAWhile) {
  look();
  pass(10s);
  kill_keys_of_both_kinds();
  silent_ = slots_[1];
  look();
  pass(10s);
  pass(30s);
  EXPECT_EQ(stripped_.size(), 2U);
  EXPECT_TRUE(dropped_.empty());
  EXPECT_EQ(machine_.obstacles(),
            (std::set<PurgeObstacle>{{PurgeObstacle::Kind::silent, silent_}}));
  silent_ = 0;
  pass(60s);
  EXPECT_EQ(dropped_.size(), 3U);
}

TEST_F(PurgerTest, TheOnlyMemberThatKeepsLosingPacketsCountsAsAbsent) {
  look();
  pass(10s);
  kill_keys_of_both_kinds();
  look();
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    Random random(seed);
    const bool is_heavy = seed % 3 != 0, is_alone = seed % 2 == 0;
    const MemberNumber member = slots_[1 + random.below(2)];
    lose_packets(is_alone ? std::vector{member} : slots_,
                 is_heavy ? 25 + random.below(50) : random.below(4), random);
    // Of several lossy members, the first may have been alone for a moment.
    if (!is_alone) lose_packets(slots_, is_heavy ? 50 : 0, random);
    if (!is_alone) lose_packets(slots_, is_heavy ? 50 : 0, random);
    std::set<PurgeObstacle> expected;
    if (is_heavy && is_alone) expected.insert({PurgeObstacle::Kind::silent, member});
    EXPECT_EQ(machine_.obstacles(), expected) << "seed " << seed;
    pass(45s);
    EXPECT_TRUE(machine_.obstacles().empty()) << "seed " << seed;
  }
}

class LossyMemberTest : public PurgerTest {
 protected:
  LossyMemberTest() {
    look();
    pass(10s);
    kill_keys_of_both_kinds();
  }

  void add_placement_of_two() {
    Placement pair = map_.placements.at(0);
    pair.id = 2;
    pair.n = 2;
    for (PartitionRow& row : pair.table) row.slots.pop_back();
    map_.placements.push_back(pair);
  }

  bool is_left_out() {
    Random random(1);
    look();
    lose_packets({slots_[1]}, 50, random);
    return machine_.obstacles().contains({PurgeObstacle::Kind::silent, slots_[1]});
  }
};

TEST_F(LossyMemberTest, IsWaitedForIfAKeyspaceHasNoMajorityWithoutIt) {
  add_placement_of_two();
  Keyspace keyspace = map_.keyspaces.at(0);
  keyspace.id = 9;
  keyspace.placement = 2;
  map_.keyspaces.push_back(keyspace);
  EXPECT_FALSE(is_left_out());
}

TEST_F(LossyMemberTest, IsWaitedForWhileAPlacementGrows) {
  map_.placements.at(0).grows = true;
  EXPECT_FALSE(is_left_out());
}

TEST_F(LossyMemberTest, IsLeftOutDespiteThePlacementOfADroppedKeyspace) {
  add_placement_of_two();
  EXPECT_TRUE(is_left_out());
}

TEST_F(PurgerTest, ALossyMemberIsWaitedForWhileAnotherIsDown) {
  Random random(1);
  look();
  pass(10s);
  kill_keys_of_both_kinds();
  stop_node(slots_[1]);
  for (const MemberState state : {MemberState::active, MemberState::dead}) {
    map_.members.at(slots_[1] - 1U).state = state;
    look();
    lose_packets({slots_[2]}, 50, random);
    stripped_.clear();
    lose_packets({slots_[2]}, 50, random);
    EXPECT_EQ(stripped_.size(), 2U);
    EXPECT_EQ(waits_for(), std::set<MemberNumber>{slots_[1]});
  }
}

TEST_F(PurgerTest, AFallbackThatIsLossyBeforeItsFirstAnswerHoldsUpNoCpTombstone) {
  Random random(1);
  kill_keys_of_both_kinds();
  const MemberNumber fallback = map_.row(kPartition)->fallbacks.at(0);
  look();
  for (int i = 0; i < 2; ++i) lose_packets({fallback}, 100, random);
  EXPECT_EQ(machine_.obstacles(),
            (std::set<PurgeObstacle>{{PurgeObstacle::Kind::silent, fallback}}));
  for (const MemberNumber slot : slots_) EXPECT_TRUE(contains(dropped_[slot], std::string("cp")));
}

TEST_F(PurgerTest, ItGoesOnWhenTheViewShowsAChangeWhoseAnswerIsLost) {
  for (const MemberNumber slot : slots_) dead_[slot] = {key("a")};
  loses_answers_ = true;
  look();
  pass(10s);
  EXPECT_EQ(dropped_.size(), slots_.size());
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
  Driven<Purger> second(2);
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
  EXPECT_EQ(waits_for(), std::set<MemberNumber>{slots_[2]});
  up_[slots_[2]] = {Liveness::alive, 0xf};
  look();
  pass(10s);
  EXPECT_EQ(reasons_.size(), 2u);
  EXPECT_TRUE(waits_for().empty());
}

// A kv-node of the first release passes the question over. Its member would lose the rounds,
// wherever it is listed.
TEST_F(PurgerTest, ASilentMemberOfOtherRowsDoesNotHoldItUp) {
  for (const MemberNumber slot : slots_) dead_[slot] = {key("a")};
  silent_ = map_.row(kPartition)->fallbacks.at(0);
  for (PartitionRow& row : map_.placements[0].table) row.fallbacks.clear();
  look();
  pass(10s);
  pass(30s);
  EXPECT_FALSE(reasons_.empty());
  EXPECT_TRUE(waits_for().empty());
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
  pass(60s);  // The member counts as absent for this time.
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

using Names = std::vector<std::string>;

TEST_F(PurgerTest, WithoutAFallbackCpRecordsAreDroppedAndExpiredValuesStripped) {
  kill_keys_of_both_kinds();
  const MemberNumber fallback = map_.row(kPartition)->fallbacks.at(0);
  stop_node(fallback);
  look();
  pass(10s);
  for (const MemberNumber slot : slots_) {
    EXPECT_EQ(dropped_[slot], Names{"cp"});
    EXPECT_EQ(stripped_[slot], Names{"ap"});
  }
  EXPECT_EQ(map_.row(kPartition)->ap_floor, 0U) << "the fallback's hints stay valid";
  EXPECT_EQ(waits_for(), std::set<MemberNumber>{fallback});
  up_[fallback] = {Liveness::alive, 0xf};
  look();
  pass(10s);
  EXPECT_EQ(dropped_[slots_[0]], (Names{"cp", "ap", "cp"}));
  EXPECT_FALSE(map_.row(kPartition)->ap_floor);
}

TEST_F(PurgerTest, AnAdminsPurgeEndsAnApFloorEvenIfNothingIsDead) {
  kill_keys_of_both_kinds();
  const MemberNumber fallback = map_.row(kPartition)->fallbacks.at(0);
  stop_node(fallback);
  look();
  pass(10s);
  ASSERT_TRUE(map_.row(kPartition)->ap_floor);
  dead_.clear();
  up_[fallback] = {Liveness::alive, 0xf};
  look();
  machine_.purge_now();
  for (int i = 0; i < 100 && machine_.asked_left() > 0; ++i) pass(100ms);
  EXPECT_FALSE(map_.row(kPartition)->ap_floor);
}

TEST_F(PurgerTest, WithoutAReplicaOnlyValuesAreStrippedAndWithoutAMajorityNothing) {
  kill_keys_of_both_kinds();
  stop_node(slots_[2]);
  look();
  pass(10s);
  EXPECT_EQ(stripped_, (decltype(stripped_){{slots_[0], {"ap"}}, {slots_[1], {"ap"}}}));
  stripped_.clear();
  stop_node(slots_[1]);
  look();
  pass(10s);
  EXPECT_TRUE(stripped_.empty());
  EXPECT_TRUE(dropped_.empty());
  EXPECT_TRUE(reasons_.empty());
}

// A replica with a full disk refuses the hints for it, so they would keep its disk full for ever.
TEST_F(PurgerTest, HintsThatStayDoNotKeepExpiredValuesOnTheDisk) {
  kill_keys_of_both_kinds();
  const MemberNumber fallback = map_.row(kPartition)->fallbacks.at(0);
  hints_ = {fallback};
  look();
  for (int i = 0; i < 200 && stripped_.empty(); ++i) pass(500ms);
  EXPECT_EQ(stripped_[slots_[0]], Names{"ap"});
  EXPECT_EQ(dropped_[slots_[0]], Names{"cp"});
  EXPECT_EQ(machine_.obstacles(),
            (std::set<PurgeObstacle>{{PurgeObstacle::Kind::hints, fallback}}));
}

TEST_F(PurgerTest, AnAdminsPurgeTakesEvenAFewRecordsAndEnds) {
  for (const MemberNumber slot : slots_) dead_[slot] = {key("a")};
  are_few_ = true;
  look();
  pass(10s);
  EXPECT_TRUE(dropped_.empty());
  machine_.purge_now();
  const Instant began = now_;
  for (int i = 0; i < 100 && machine_.asked_left() > 0; ++i) pass(100ms);
  EXPECT_EQ(machine_.asked_left(), 0U);
  EXPECT_GT(now_ - began, limits::purge_age) << "the latest deletes were too young at first";
  EXPECT_EQ(dropped_[slots_[0]], (Names{"a", "a"}));
  EXPECT_TRUE(machine_.asked_obstacles().empty());
}

TEST_F(PurgerTest, AnAdminsPurgeGoesOnWithoutAMemberThatDiesDuringIt) {
  look();
  kill_keys_of_both_kinds();
  silent_ = slots_[2];
  machine_.purge_now();
  pass(100ms);
  ASSERT_TRUE(stripped_.empty()) << "it waits for the member's status";
  stop_node(silent_);
  look();
  pass(100ms);
  EXPECT_FALSE(stripped_[slots_[0]].empty());
  EXPECT_GT(machine_.asked_left(), 0U);
}

TEST_F(PurgerTest, AnAdminsPurgeEndsIfTheMapCannotBeChanged) {
  kill_keys_of_both_kinds();
  stop_node(map_.row(kPartition)->fallbacks.at(0));
  refuses_cp_ = true;
  look();
  machine_.purge_now();
  for (int i = 0; i < 20 && machine_.asked_left() > 0; ++i) pass(100ms);
  EXPECT_EQ(machine_.asked_left(), 0U);
  EXPECT_TRUE(machine_.asked_obstacles().contains({PurgeObstacle::Kind::voters}));
  EXPECT_TRUE(dropped_.empty());
}

TEST_F(PurgerTest, ALargeClusterHasALeaderForEachShareOfThePartitions) {
  stop_node(1);
  up_[2] = {Liveness::down, 0};
  for (PartitionId id = 0; id < map_.partitions(); ++id) {
    std::vector<MemberNumber> leaders;
    for (MemberNumber member = 1; member <= 4; ++member)
      if (PurgeShare::of(view(), member, 2).has({1, id})) leaders.push_back(member);
    EXPECT_EQ(leaders, std::vector<MemberNumber>{id % 2 == 0 ? MemberNumber{1} : MemberNumber{3}});
  }
}

}  // namespace
}  // namespace kv
