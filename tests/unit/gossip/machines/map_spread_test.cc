#include "libkv/gossip/machines/map_spread.h"

#include <set>

#include <gtest/gtest.h>

#include "libkv/gossip/machines/proposal_relay.h"
#include "tests/kit/gossip_maps.h"

namespace kv {
namespace {

class MapSpreadTest : public ::testing::Test {
 protected:
  const ClusterMap first_ = make_map(3, 3);
  const MapPointer held_ = shared(first_);
  const MapPointer second_ = next_of(first_, "a");
  MapSpread spread_{{1, first_store_of(1), 0}, Random(1), held_, Instant()};
  GossipActions actions_;
};

TEST_F(MapSpreadTest, WhoIsBehindPullsAtMostOnceAnInterval) {
  spread_.on_heard(2, AskerId{2}, 5, Instant(), actions_);
  spread_.on_heard(3, AskerId{3}, 5, Instant() + 10ms, actions_);
  ASSERT_EQ(actions_.size(), 1u);
  EXPECT_EQ(std::get<Send>(actions_[0]).to, 2);
  spread_.on_heard(3, AskerId{3}, 5, Instant() + 250ms, actions_);
  EXPECT_EQ(actions_.size(), 2u);
}

TEST_F(MapSpreadTest, WhoHasNoMapAsksOnTheConnectionOfWhoSpeaks) {
  MapSpread newcomer({1, 44, 0}, Random(1), nullptr, Instant());
  newcomer.on_heard(2, AskerId{77}, 5, Instant(), actions_);
  ASSERT_EQ(actions_.size(), 1u);
  EXPECT_EQ(std::get<ReplyTo>(actions_[0]).to, AskerId{77});
  // The map names another store: what it is told does not count, and it does not ask at once.
  newcomer.on_push({second_}, Instant() + 10ms, actions_);
  newcomer.on_heard(2, AskerId{77}, 5, Instant() + 1s, actions_);
  EXPECT_EQ(actions_.size(), 1u);
  newcomer.on_heard(2, AskerId{77}, 5, Instant() + 11s, actions_);
  EXPECT_EQ(actions_.size(), 2u);
}

TEST_F(MapSpreadTest, OneThatIsLevelPullsNothing) {
  spread_.on_heard(2, AskerId{2}, 1, Instant(), actions_);
  EXPECT_TRUE(actions_.empty());
}

TEST_F(MapSpreadTest, ANewerMapIsPersistedThenAdopted) {
  spread_.on_push({second_}, Instant(), actions_);
  ASSERT_GE(actions_.size(), 2u);
  EXPECT_TRUE(std::holds_alternative<Persist>(actions_[0]));
  EXPECT_TRUE(std::holds_alternative<Adopted>(actions_[1]));
  EXPECT_EQ(spread_.epoch(), 2u);
}

TEST_F(MapSpreadTest, WhoTakesAMapTellsOthersAtOnce) {
  spread_.on_decided(second_, Instant(), actions_);
  ASSERT_EQ(actions_.size(), 4u);
  std::set<MemberNumber> told;
  for (size_t i = 2; i < 4; ++i) {
    const Send& send = std::get<Send>(actions_[i]);
    told.insert(send.to);
    EXPECT_EQ(std::get<msg::Heartbeats>(send.message).epoch, 2u);
  }
  EXPECT_EQ(told, (std::set<MemberNumber>{2, 3}));
  // Of many, a few.
  const ClusterMap large = make_map(9, 3);
  MapSpread one({1, first_store_of(1), 0}, Random(1), shared(large), Instant());
  actions_.clear();
  one.on_decided(next_of(large, "a"), Instant(), actions_);
  EXPECT_EQ(actions_.size(), 2 + MapSpread::Settings{}.told_at_once);
}

TEST_F(MapSpreadTest, WhoWasServedMayPullAgain) {
  spread_.on_heard(2, AskerId{2}, 2, Instant(), actions_);
  spread_.on_push({second_}, Instant() + 1ms, actions_);
  actions_.clear();
  spread_.on_heard(2, AskerId{2}, 3, Instant() + 2ms, actions_);
  EXPECT_EQ(actions_.size(), 1u);
}

TEST_F(MapSpreadTest, AnOlderMapIsNeverApplied) {
  spread_.on_push({second_}, Instant(), actions_);
  actions_.clear();
  spread_.on_push({held_}, Instant(), actions_);
  spread_.on_decided(held_, Instant(), actions_);
  EXPECT_TRUE(actions_.empty());
  EXPECT_EQ(spread_.epoch(), 2u);
}

TEST_F(MapSpreadTest, AnUnsoundOrForeignMapIsNotTaken) {
  ClusterMap unsound = *second_;
  unsound.voters.clear();
  spread_.on_push({shared(unsound)}, Instant(), actions_);
  ClusterMap foreign = *second_;
  foreign.cluster = {8, 8};
  spread_.on_push({shared(foreign)}, Instant(), actions_);
  EXPECT_TRUE(actions_.empty());
}

TEST_F(MapSpreadTest, PushesAreBoundedInAnInterval) {
  for (int i = 0; i < 100; ++i) spread_.on_pull({0}, AskerId{5}, Instant(), actions_);
  EXPECT_EQ(actions_.size(), MapSpread::Settings{}.pushes_per_interval_max);
  spread_.on_tick(Instant() + 250ms, actions_);
  spread_.on_pull({0}, AskerId{5}, Instant() + 250ms, actions_);
  EXPECT_EQ(actions_.size(), MapSpread::Settings{}.pushes_per_interval_max + 1);
}

TEST_F(MapSpreadTest, WithoutAMapItAsksSeedsAndBelievesThem) {
  MapSpread fresh({1, 1, 2}, Random(1), nullptr, Instant());
  fresh.on_tick(Instant(), actions_);
  ASSERT_EQ(actions_.size(), 1u);
  EXPECT_TRUE(std::holds_alternative<SendToSeed>(actions_[0]));
  fresh.on_push({held_}, Instant(), actions_);
  EXPECT_EQ(fresh.epoch(), 1u);
  // One that is not in the map may yet be added to it.
  MapSpread outsider({9, 1, 2}, Random(1), nullptr, Instant());
  outsider.on_push({held_}, Instant(), actions_);
  EXPECT_EQ(outsider.epoch(), 0u);
}

TEST_F(MapSpreadTest, WithoutSeedsAFirstMapMustNameThisStore) {
  MapSpread other_store({1, 1, 0}, Random(1), nullptr, Instant());
  other_store.on_push({held_}, Instant(), actions_);
  EXPECT_EQ(other_store.epoch(), 0u);
  MapSpread named({1, first_store_of(1), 0}, Random(1), nullptr, Instant());
  named.on_push({held_}, Instant(), actions_);
  EXPECT_EQ(named.epoch(), 1u);
}

TEST_F(MapSpreadTest, OneThatHearsNobodyAsksASeed) {
  MapSpread alone({1, first_store_of(1), 1}, Random(1), held_, Instant());
  alone.on_tick(Instant() + 1s, actions_);
  EXPECT_TRUE(actions_.empty());
  alone.on_tick(Instant() + 2s, actions_);
  EXPECT_EQ(actions_.size(), 1u);
}

class ProposalRelayTest : public ::testing::Test {
 protected:
  const MapPointer map_ = next_of(make_map(5, 3), "a");
  ProposalRelay relay_{{}, Random(1)};
  GossipActions actions_;

  uint64_t relay() {
    relay_.on_propose({40, 5s, map_}, AskerId{9}, {2, 3}, Instant(), actions_);
    return std::get<msg::Propose>(std::get<Send>(actions_.at(0)).message).id;
  }
  Answer told(Answer answer, Epoch epoch, uint64_t id) {
    actions_.clear();
    relay_.on_proposed({id, answer, epoch, ""}, Instant() + 2s, actions_);
    const auto& reply = std::get<ReplyTo>(actions_.at(0));
    const auto& proposed = std::get<msg::Proposed>(reply.message);
    EXPECT_EQ(proposed.id, 40u);
    EXPECT_EQ(reply.to, AskerId{9});
    return proposed.answer;
  }
};

TEST_F(ProposalRelayTest, PassesTheAnswerBack) {
  EXPECT_EQ(told(Answer::ok, 2, relay()), Answer::ok);
  EXPECT_EQ(relay_.next_wake(), Instant::max());
}

TEST_F(ProposalRelayTest, ARefusalLeadsToTheNextVoterAndIsCertainOnceAllHaveRefused) {
  const uint64_t id = relay();
  relay_.on_proposed({id, Answer::no_map, 0, ""}, Instant() + 10ms, actions_);
  ASSERT_EQ(actions_.size(), 2u);
  const auto& second = std::get<Send>(actions_[1]);
  EXPECT_EQ(second.to, 3);
  const uint64_t second_id = std::get<msg::Propose>(second.message).id;
  EXPECT_EQ(told(Answer::unavailable, 1, second_id), Answer::unavailable);
}

TEST_F(ProposalRelayTest, AnEarlyRefusalDoesNotEndTheCopyOfAnotherVoter) {
  const uint64_t id = relay();
  relay_.on_tick(Instant() + 1s, actions_);
  relay_.on_proposed({id, Answer::unavailable, 1, ""}, Instant() + 1500ms, actions_);
  ASSERT_EQ(actions_.size(), 2u);
  const uint64_t second_id = std::get<msg::Propose>(std::get<Send>(actions_[1]).message).id;
  EXPECT_EQ(told(Answer::ok, 2, second_id), Answer::ok);
}

TEST_F(ProposalRelayTest, AnObjectionIsUncertainWhileAnotherVoterHasACopy) {
  const uint64_t id = relay();
  relay_.on_tick(Instant() + 1s, actions_);
  EXPECT_EQ(told(Answer::invalid, 1, id), Answer::unknown);
}

TEST_F(ProposalRelayTest, TriesAnotherVoterAndThenKnowsLess) {
  const uint64_t id = relay();
  relay_.on_tick(Instant() + 1s, actions_);
  ASSERT_EQ(actions_.size(), 2u);
  EXPECT_EQ(std::get<Send>(actions_[1]).to, 3);
  EXPECT_EQ(told(Answer::conflict, 7, id), Answer::unknown);
}

TEST_F(ProposalRelayTest, AConflictOfItsOwnEpochIsCertain) {
  const uint64_t id = relay();
  relay_.on_tick(Instant() + 1s, actions_);
  EXPECT_EQ(told(Answer::conflict, 2, id), Answer::conflict);
}

TEST_F(ProposalRelayTest, SilenceIsUnknownAndNoVoterIsUnavailable) {
  relay();
  actions_.clear();
  relay_.on_tick(Instant() + 5s, actions_);
  ASSERT_EQ(actions_.size(), 1u);
  const auto& silent = std::get<msg::Proposed>(std::get<ReplyTo>(actions_[0]).message);
  EXPECT_EQ(silent.answer, Answer::unknown);
  actions_.clear();
  relay_.on_propose({41, 5s, map_}, AskerId{9}, {}, Instant(), actions_);
  const auto& none = std::get<msg::Proposed>(std::get<ReplyTo>(actions_.at(0)).message);
  EXPECT_EQ(none.answer, Answer::unavailable);
}

TEST_F(MapSpreadTest, SeedsAreSilentAfterTenSecondsOfUnansweredPulls) {
  MapSpread newcomer({9, 44, 2}, Random(1), nullptr, Instant());
  Instant now;
  newcomer.on_tick(now, actions_);
  newcomer.on_tick(now += 1h, actions_);
  EXPECT_FALSE(newcomer.seeds_are_silent()) << "its own pause does not count";
  for (int i = 0; i < 40; ++i) newcomer.on_tick(now += 250ms, actions_);
  EXPECT_TRUE(newcomer.seeds_are_silent());
  newcomer.on_push({second_}, now, actions_);
  EXPECT_FALSE(newcomer.seeds_are_silent()) << "a seed answers, although the map lacks this member";
}

}  // namespace
}  // namespace kv
