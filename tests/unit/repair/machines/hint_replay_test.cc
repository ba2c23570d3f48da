// Hints go back to their owners, and are struck only for what was acknowledged.
#include "libkv/repair/machines/hint_replay.h"

#include <gtest/gtest.h>

#include "tests/kit/small_ring.h"
#include "tests/unit/repair/machines/driven.h"

namespace kv {
namespace {

using testing::SmallRing;

constexpr Instant kStart{std::chrono::seconds(100)};

/// Member 4 holds hints for the slots 1, 2 and 3 of keyspace 7.
class HintReplayTest : public ::testing::Test {
 protected:
  HintReplayTest() : ring_(4, 3, 2, 2), replay_(4) { look(); }

  void look() {
    ring_.view.map = std::make_shared<const ClusterMap>(ring_.map);
    act([&](RepairActions* actions) { replay_.on_view(ring_.view, now_, actions); });
  }
  template <typename Act>
  void act(Act&& with) {
    RepairActions actions;
    with(&actions);
    for (RepairActions::Send& send : actions.sends) sent_.push_back(std::move(send));
  }
  void tick(Duration later) {
    now_ += later;
    act([&](RepairActions* actions) { replay_.on_tick(now_, actions); });
  }
  /// Takes the oldest message of that type out of what was sent.
  template <typename M>
  std::optional<std::pair<MemberNumber, M>> take() {
    for (auto it = sent_.begin(); it != sent_.end(); ++it) {
      const M* message = std::get_if<M>(&it->message);
      if (message == nullptr) continue;
      const std::pair<MemberNumber, M> taken{it->to, *message};
      sent_.erase(it);
      return taken;
    }
    return std::nullopt;
  }
  static msg::Hint hint(const std::string& key, msg::Members owners) {
    Record record;
    record.context.see(Dot{Actor(1, 1), 1});
    record.siblings.push_back(
        {Dot{Actor(1, 1), 1}, {1, 1}, 1, false, SharedBytes(std::string("value")), {}, {}});
    return {7, SharedBytes(key), std::move(owners), record, 5};
  }
  void answer_list(std::vector<msg::Hint> hints, bool more = false, uint64_t version = 1,
                   uint32_t clients = 0) {
    const auto list = take<msg::HintList>();
    ASSERT_TRUE(list);
    EXPECT_EQ(list->first, 4);
    const msg::HintsListed listed{list->second.id, Answer::ok, std::move(hints), more,
                                  version,         clients};
    act([&](RepairActions* actions) { replay_.on_answer(listed, now_, actions); });
  }
  void answer_merge(const msg::Merge& merge, Answer answer) {
    msg::Merged merged;
    merged.id = merge.id;
    merged.answer = answer;
    act([&](RepairActions* actions) { replay_.on_answer(merged, now_, actions); });
  }

  SmallRing ring_;
  Driven<HintReplay> replay_;
  Instant now_ = kStart;
  std::vector<RepairActions::Send> sent_;
};

TEST_F(HintReplayTest, AnOwnerThatAcknowledgedIsStruckWithTheDigestOfWhatItWasSent) {
  const msg::Hint held = hint("k", {2});
  answer_list({held});
  const auto merge = take<msg::Merge>();
  ASSERT_TRUE(merge);
  EXPECT_EQ(merge->first, 2);
  EXPECT_EQ(merge->second.record, held.record);
  EXPECT_EQ(merge->second.round, held.round);
  EXPECT_TRUE(merge->second.hint_for.empty());
  EXPECT_FALSE(take<msg::HintStrikes>());
  answer_merge(merge->second, Answer::ok);
  const auto strikes = take<msg::HintStrikes>();
  ASSERT_TRUE(strikes);
  EXPECT_EQ(strikes->first, 4);
  ASSERT_EQ(strikes->second.strikes.size(), 1u);
  EXPECT_EQ(strikes->second.strikes[0].owner, 2);
  EXPECT_EQ(strikes->second.strikes[0].digest, digest_of(held.record));
}

TEST_F(HintReplayTest, ARefusalStrikesNothingAndTheHintIsListedAgain) {
  answer_list({hint("k", {2})});
  answer_merge(take<msg::Merge>()->second, Answer::busy);
  EXPECT_FALSE(take<msg::HintStrikes>());
  tick(1s);
  EXPECT_TRUE(take<msg::HintList>());
}

TEST_F(HintReplayTest, AnOwnerWhoseStartIsNotConfirmedGetsTheValueAndTheHintStays) {
  answer_list({hint("k", {2})});
  answer_merge(take<msg::Merge>()->second, Answer::refilling);
  const auto copy = take<msg::Merge>();
  ASSERT_TRUE(copy);
  EXPECT_TRUE(copy->second.tentative);
  answer_merge(copy->second, Answer::ok);
  EXPECT_FALSE(take<msg::HintStrikes>());
}

TEST_F(HintReplayTest, AHintOfAnEarlierPurgeRoundIsStruck) {
  answer_list({hint("k", {2})});
  answer_merge(take<msg::Merge>()->second, Answer::stale_round);
  EXPECT_TRUE(take<msg::HintStrikes>()) << "it was delivered before the purge";
}

TEST_F(HintReplayTest, ASilentOwnerDelaysTheOthersHintsOnlyOnceInARound) {
  std::vector<msg::Hint> page;
  for (int i = 100; i < 356; ++i) page.push_back(hint(std::to_string(i), {2}));
  answer_list(page, true);
  sent_.clear();
  tick(6s);
  answer_list({hint("k", {2, 3})});
  const auto merge = take<msg::Merge>();
  ASSERT_TRUE(merge);
  EXPECT_EQ(merge->first, 3);
  answer_merge(merge->second, Answer::ok);
  EXPECT_FALSE(take<msg::Merge>());
  tick(1s);
  answer_list({hint("k", {2})});
  EXPECT_TRUE(take<msg::Merge>());
}

TEST_F(HintReplayTest, AnAnswerThatNeverComesDoesNotStopTheReplay) {
  answer_list({hint("k", {2})});
  ASSERT_TRUE(take<msg::Merge>());
  tick(6s);
  tick(1s);
  EXPECT_FALSE(take<msg::HintStrikes>());
  EXPECT_TRUE(take<msg::HintList>());
}

TEST_F(HintReplayTest, AnOwnerThatIsDownIsSentNothing) {
  ring_.set_up(2, false);
  look();
  answer_list({hint("k", {2})});
  EXPECT_FALSE(take<msg::Merge>());
  EXPECT_FALSE(take<msg::HintStrikes>());
}

TEST_F(HintReplayTest, HintsForOneThatIsDownAreReadOnceUntilThereIsNews) {
  ring_.set_up(2, false);
  look();
  answer_list({hint("k", {2})}, true, 7);
  answer_list({hint("l", {2})}, false, 7);
  for (int i = 0; i < 5; ++i) {
    tick(500ms);
    answer_list({hint("k", {2})}, true, 7);
    EXPECT_TRUE(sent_.empty()) << "one page is enough to see that nothing is new";
  }
  tick(500ms);
  answer_list({hint("k", {2})}, true, 8);
  answer_list({hint("l", {2}), hint("m", {3})}, false, 8);
  EXPECT_TRUE(take<msg::Merge>());  // For member 3.
  ring_.set_up(2, true);
  look();
  tick(6s);  // The merge to member 3 is given up.
  tick(1s);
  answer_list({hint("k", {2})}, false, 8);
  EXPECT_TRUE(take<msg::Merge>());
}

// An owner's word counts by the map that made it one.
TEST_F(HintReplayTest, AStrikeSaysByWhichMapItsHintWasSent) {
  answer_list({hint("k", {2})});
  const auto merge = take<msg::Merge>();
  ++ring_.map.epoch;
  look();
  answer_merge(merge->second, Answer::ok);
  const auto strikes = take<msg::HintStrikes>();
  ASSERT_TRUE(strikes);
  EXPECT_EQ(strikes->second.epoch, ring_.map.epoch - 1);
}

TEST_F(HintReplayTest, EachOwnerIsStruckForItself) {
  answer_list({hint("k", {2, 3})});
  const auto first = take<msg::Merge>();
  const auto second = take<msg::Merge>();
  ASSERT_TRUE(first && second);
  answer_merge(first->second, Answer::ok);
  answer_merge(second->second, Answer::corrupt);
  const auto strikes = take<msg::HintStrikes>();
  ASSERT_TRUE(strikes);
  ASSERT_EQ(strikes->second.strikes.size(), 1u);
  EXPECT_EQ(strikes->second.strikes[0].owner, first->first);
}

TEST_F(HintReplayTest, AHintForSomeoneNoLongerAnOwnerGoesToAllPresentOwners) {
  answer_list({hint("k", {9})});
  std::vector<msg::Merge> merges;
  std::vector<MemberNumber> to;
  while (const auto merge = take<msg::Merge>()) {
    to.push_back(merge->first);
    merges.push_back(merge->second);
  }
  EXPECT_EQ(to, (std::vector<MemberNumber>{1, 2, 3}));
  answer_merge(merges[0], Answer::ok);
  answer_merge(merges[1], Answer::ok);
  EXPECT_FALSE(take<msg::HintStrikes>());
  answer_merge(merges[2], Answer::ok);
  const auto strikes = take<msg::HintStrikes>();
  ASSERT_TRUE(strikes);
  EXPECT_EQ(strikes->second.strikes[0].owner, 9);
}

TEST_F(HintReplayTest, PagesFollowOneAnotherWithoutWaiting) {
  answer_list({hint("a", {2})}, true);
  answer_merge(take<msg::Merge>()->second, Answer::ok);
  const auto next = take<msg::HintList>();
  ASSERT_TRUE(next);
  EXPECT_EQ(next->second.after, "a");
  EXPECT_EQ(next->second.after_keyspace, 7u);
}

TEST_F(HintReplayTest, RestsBetweenPagesWhereClientsAreServed) {
  answer_list({hint("a", {2})}, true, 1, 1000);
  const auto merge = take<msg::Merge>();
  ASSERT_TRUE(merge);
  tick(10ms);
  answer_merge(merge->second, Answer::ok);
  EXPECT_FALSE(take<msg::HintList>());
  EXPECT_EQ(replay_.next_wake(), now_ + 40ms);
  tick(39ms);
  EXPECT_FALSE(take<msg::HintList>());
  tick(1ms);
  EXPECT_TRUE(take<msg::HintList>());
}

TEST_F(HintReplayTest, AReturnIsNoticedAtOnce) {
  ring_.set_up(2, false);
  look();
  answer_list({});
  EXPECT_FALSE(take<msg::HintList>());
  ring_.set_up(2, true);
  look();
  EXPECT_TRUE(take<msg::HintList>());
}

// The window shrinks where an owner refuses, and what is over leaves it.
TEST_F(HintReplayTest, AnOwnerThatRefusedMuchIsSentTheRest) {
  for (const bool answers : {true, false}) {
    std::vector<msg::Hint> hints;
    for (int i = 0; i < 40; ++i) hints.push_back(hint("k" + std::to_string(i), {2}));
    answer_list(hints);
    std::vector<msg::Merge> merges;
    while (const auto merge = take<msg::Merge>()) merges.push_back(merge->second);
    ASSERT_LT(merges.size(), 40u) << "not all at once";
    if (answers) {
      for (const msg::Merge& merge : merges) answer_merge(merge, Answer::busy);
    } else {
      // A silent owner gets all its hints in the next round.
      tick(6s);
      tick(1s);
      answer_list(hints);
      merges.clear();
    }
    size_t sent = merges.size();
    while (const auto merge = take<msg::Merge>()) {
      ++sent;
      answer_merge(merge->second, Answer::ok);
    }
    EXPECT_EQ(sent, 40u) << answers;
    tick(1s);
  }
}

TEST_F(HintReplayTest, AHintGoesToASuccessorAsWell) {
  for (PartitionRow& row : ring_.map.placements[0].table)
    row.slots[1] = {2, 4, SlotStage::write_both};
  ++ring_.map.epoch;
  look();
  answer_list({hint("k", {9})});
  std::vector<MemberNumber> to;
  while (const auto merge = take<msg::Merge>()) to.push_back(merge->first);
  EXPECT_EQ(to, (std::vector<MemberNumber>{1, 2, 3, 4}));
}

// The others may have been compared with that replica already.
TEST_F(HintReplayTest, AHintForASlotThatIsBeingDroppedGoesToAllOwners) {
  for (PartitionRow& row : ring_.map.placements[0].table)
    row.slots[1].stage = SlotStage::drop_syncing;
  ++ring_.map.epoch;
  look();
  answer_list({hint("k", {2})});
  std::vector<MemberNumber> to;
  while (const auto merge = take<msg::Merge>()) to.push_back(merge->first);
  EXPECT_EQ(to, (std::vector<MemberNumber>{1, 2, 3}));
}

// Struck for the owner alone, it would be missing where the slot is read next.
TEST_F(HintReplayTest, AHintForASlotThatMovesIsStruckOnceBothHaveIt) {
  for (PartitionRow& row : ring_.map.placements[0].table)
    row.slots[1] = {2, 4, SlotStage::write_both};
  ++ring_.map.epoch;
  look();
  answer_list({hint("k", {2})});
  const auto first = take<msg::Merge>();
  const auto second = take<msg::Merge>();
  ASSERT_TRUE(first && second);
  EXPECT_EQ(first->first, 2);
  EXPECT_EQ(second->first, 4);
  answer_merge(first->second, Answer::ok);
  answer_merge(second->second, Answer::busy);
  EXPECT_FALSE(take<msg::HintStrikes>());
}

TEST_F(HintReplayTest, AListThatNeverComesIsAskedForAgain) {
  ASSERT_TRUE(take<msg::HintList>());
  tick(4s);
  EXPECT_FALSE(take<msg::HintList>());
  tick(1s);
  EXPECT_TRUE(take<msg::HintList>());
}

// Those behind the first page may be for somebody who is up.
TEST_F(HintReplayTest, ARoundThatFailedOnTheWayIsNotTakenForVain) {
  ring_.set_up(2, false);
  look();
  answer_list({hint("k", {2})}, true, 7);
  const auto second = take<msg::HintList>();
  ASSERT_TRUE(second);
  const msg::HintsListed failed{second->second.id, Answer::busy, {}, false, 7};
  act([&](RepairActions* actions) { replay_.on_answer(failed, now_, actions); });
  tick(500ms);
  answer_list({hint("k", {2})}, true, 7);
  EXPECT_TRUE(take<msg::HintList>());
}

TEST_F(HintReplayTest, ARoundIsVainThoughOneBeforeItWasNot) {
  answer_list({hint("k", {2})}, false, 7);
  answer_merge(take<msg::Merge>()->second, Answer::busy);
  ring_.set_up(2, false);
  look();
  tick(500ms);
  answer_list({hint("k", {2})}, false, 7);
  tick(500ms);
  answer_list({hint("k", {2})}, true, 7);
  EXPECT_FALSE(take<msg::HintList>());
}

TEST_F(HintReplayTest, AnOwnerThatReturnsDuringAPassGetsTheHintsThatItHasSkipped) {
  ring_.set_up(2, false);
  look();
  answer_list({hint("k", {2})}, true, 7);
  ring_.set_up(2, true);
  look();
  answer_list({}, false, 7);
  tick(500ms);
  answer_list({hint("k", {2})}, true, 7);
  EXPECT_TRUE(take<msg::Merge>());
}

TEST_F(HintReplayTest, AnOwnerThatKeepsAnsweringLetsNoHintTimeOut) {
  answer_list({hint("a", {2}), hint("b", {2}), hint("c", {2})});
  while (const auto merge = take<msg::Merge>()) {
    tick(4s);
    answer_merge(merge->second, Answer::ok);
  }
  EXPECT_EQ(replay_.counters().struck, 3U);
}

TEST_F(HintReplayTest, AnsweredHintsDoNotKeepALostCallOfAnotherTaskWaiting) {
  const Task<msg::TreeRootsTold> lost = replay_.calls.ask(2, msg::TreeRoots());
  for (int pass = 0; pass < 6; ++pass) {
    answer_list({hint("k", {2})});
    answer_merge(take<msg::Merge>().value().second, Answer::busy);
    tick(1s);
  }
  EXPECT_TRUE(lost.is_done());
}

TEST_F(HintReplayTest, WhatWasReadInVainIsSentWhenItsOwnerReturns) {
  ring_.set_up(2, false);
  look();
  answer_list({hint("k", {2})}, false, 7);
  ring_.set_up(2, true);
  look();
  answer_list({hint("k", {2})}, false, 7);
  EXPECT_TRUE(take<msg::Merge>());
}

}  // namespace
}  // namespace kv
