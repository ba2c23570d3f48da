#include "libkv/coordinator/plan/routing.h"

#include <gtest/gtest.h>

#include "libkv/coordinator/client_routes.h"
#include "libkv/coordinator/plan/put_layout.h"
#include "libkv/coordinator/plan/quorum.h"
#include "libkv/coordinator/read/get_messages.h"
#include "tests/kit/small_ring.h"

namespace kv {
namespace {

TEST(LatencyProfile, PercentilesAreNeverTooLow) {
  LatencyProfile profile;
  EXPECT_EQ(profile.percentile(95, 7ms), 7ms);
  for (int i = 1; i <= 100; ++i) profile.add(std::chrono::milliseconds(i));
  EXPECT_GE(profile.percentile(50, 7ms), 50ms);
  EXPECT_LE(profile.percentile(50, 7ms), 71ms);
  EXPECT_GE(profile.percentile(99, 7ms), 99ms);
  for (int i = 0; i < 20'000; ++i) profile.add(1ms);
  EXPECT_LE(profile.percentile(99, 7ms), 2ms);
  EXPECT_LE(profile.samples(), LatencyProfile::kSamplesMax);
}

TEST(Routing, AGetAsksItsOwnMemberAndTheNextUnlessOneWasClearlySlowOfLate) {
  testing::SmallRing ring(3, 3, 2, 2);
  Routing routing(2, {});
  routing.on_view(ring.publish());
  Instant now;
  const auto answer = [&](MemberNumber member, Duration latency) {
    for (int i = 0; i < 5000; ++i) routing.note({member, MemberNote::Kind::answered, latency}, now);
  };
  const auto order = [&] {
    const Plan plan = ring.plan(routing, now);
    std::string members;
    for (const Candidate* reader : readers_of(plan, 0b111))
      members += std::to_string(reader->member);
    return members;
  };
  answer(1, 200us);
  answer(2, 900us);
  answer(3, 600us);
  EXPECT_EQ(order(), "231");
  routing.note({3, MemberNote::Kind::answered, 80ms}, now);
  EXPECT_EQ(order(), "231") << "one slow answer does not count";
  answer(2, 30ms);
  EXPECT_EQ(order(), "312");
  now += 3s;
  EXPECT_EQ(order(), "231");
}

TEST(Routing, ALinkIsBadFromTwoSecondsOfLossesUntilItsTrialsSucceed) {
  testing::SmallRing ring(3, 3, 2, 2);
  Routing routing(2, {});
  const View view = ring.publish();
  routing.on_view(view);
  Instant now{1h};
  const auto suspect_after = [&](Duration time, const msg::Members& losing) {
    Transfers transfers;
    for (const MemberNumber member : losing) transfers.links[member].timeouts = 1;
    routing.on_transfers(transfers);
    for (const Instant end = now + time; now < end; now += 10ms)
      for (const MemberNumber member : routing.take_due_trials(now))
        routing.on_trial_answered(member, now);
    return sole_suspect(view, *view.map->member(2), routing);
  };
  EXPECT_EQ(suspect_after(1s, {3}), 0);
  EXPECT_EQ(suspect_after(2s, {3}), 3);
  EXPECT_TRUE(routing.candidate(3, now).live) << "no fallback may count for it";
  EXPECT_EQ(suspect_after(200ms, {}), 3);
  EXPECT_EQ(suspect_after(1s, {}), 0);
  EXPECT_EQ(suspect_after(200ms, {3}), 3) << "a relapse counts at once";
  EXPECT_EQ(suspect_after(2s, {}), 3) << "and needs more trials";
  EXPECT_EQ(suspect_after(3s, {1, 3}), 0) << "the bad link may be this member's own";
}

TEST(Routing, AMemberIsReportedWhileReadsHaveLongAvoidedIt) {
  testing::SmallRing ring(3, 3, 2, 2);
  Routing routing(2, {});
  routing.on_view(ring.publish());
  Instant now{1h};
  msg::ReadDone done;
  const auto avoided_after = [&](Duration time, Duration latency_of_third) {
    for (const Instant end = now + time; now < end; now += 1ms) {
      for (MemberNumber member = 1; member <= 3; ++member) {
        if (routing.candidate(member, now).slow) continue;
        routing.on_read_sent(member, ++done.id, now);
        routing.on_read_done(member, done, now + (member == 3 ? latency_of_third : 100us));
      }
    }
    return routing.long_avoided(now);
  };
  EXPECT_TRUE(avoided_after(8s, 10ms).empty());
  EXPECT_GT(avoided_after(8s, 10ms).at(3), 8ms);
  EXPECT_TRUE(avoided_after(15s, 100us).empty());
}

TEST(Routing, AMemberThatStallsAgainAndAgainIsReadLast) {
  testing::SmallRing ring(3, 3, 2, 2);
  Routing routing(2, {});
  routing.on_view(ring.publish());
  Instant now;
  msg::ReadDone done;
  for (int i = 0; i < 400; ++i) {
    for (MemberNumber member = 1; member <= 3; ++member) {
      routing.on_read_sent(member, ++done.id, now);
      now += member == 3 && i % 20 == 0 ? 90ms : 200us;
      routing.on_read_done(member, done, now);
    }
  }
  const Plan plan = ring.plan(routing, now);
  EXPECT_EQ(readers_of(plan, 0b111)[2]->member, 3);
  EXPECT_TRUE(plan.candidate(3).live);
}

TEST(Routing, TimeOutsBackOffAndAnAnswerEndsIt) {
  testing::SmallRing ring(3, 3, 2, 2);
  Routing routing(1, {});
  routing.on_view(ring.publish());
  Instant now;
  const auto time_out = [&] { routing.note({2, MemberNote::Kind::timed_out, {}}, now); };
  time_out();
  EXPECT_FALSE(routing.candidate(2, now).backed_off);
  time_out();
  EXPECT_TRUE(routing.candidate(2, now).backed_off);
  EXPECT_TRUE(routing.candidate(2, now).live) << "a back-off changes only the order";
  EXPECT_LT(read_rank(routing.candidate(3, now)), read_rank(routing.candidate(2, now)));
  time_out();  // Of a request that was under way: no further observation.
  now += 500ms;
  EXPECT_FALSE(routing.candidate(2, now).backed_off);
  time_out();
  now += 500ms;
  EXPECT_TRUE(routing.candidate(2, now).backed_off);
  EXPECT_FALSE(routing.candidate(2, now).up) << "it has been silent for the patience";
  routing.note({2, MemberNote::Kind::answered, 1ms}, now);
  EXPECT_FALSE(routing.candidate(2, now).backed_off);
  EXPECT_TRUE(routing.candidate(2, now).live);
  ring.set_up(2, false);
  routing.on_view(ring.publish());
  EXPECT_FALSE(routing.candidate(2, now).up);
  EXPECT_FALSE(routing.candidate(9, now).up);
}

TEST(Routing, OneThatStopsIsNotLiveForAWhileThoughItStillAnswers) {
  testing::SmallRing ring(3, 3, 2, 2);
  const RoutingSettings settings;
  Routing routing(1, settings);
  routing.on_view(ring.publish());
  Instant now;
  routing.note({2, MemberNote::Kind::stops, {}}, now);
  routing.note({2, MemberNote::Kind::answered, 1ms}, now);
  EXPECT_FALSE(routing.candidate(2, now).live);
  EXPECT_TRUE(routing.candidate(2, now + settings.shun_stopping).live);
  // Once it was seen to go and to come back, it is tried at once.
  for (const bool up : {false, true}) {
    ring.set_up(2, up);
    routing.on_view(ring.publish());
  }
  EXPECT_TRUE(routing.candidate(2, now).live);
}

TEST(Routing, AfterAnAnswerABackOffIsShortAgain) {
  testing::SmallRing ring(3, 3, 2, 2);
  const RoutingSettings settings;
  Routing routing(1, settings);
  routing.on_view(ring.publish());
  Instant now;
  const auto back_off = [&] {
    while (!routing.candidate(2, now).backed_off)
      routing.note({2, MemberNote::Kind::timed_out, {}}, now);
  };
  for (int i = 0; i < 3; ++i) {
    back_off();
    now += settings.back_off_max;
  }
  routing.note({2, MemberNote::Kind::answered, 1ms}, now);
  back_off();
  now += settings.back_off_min;
  EXPECT_FALSE(routing.candidate(2, now).backed_off);
}

TEST(Routing, OneThatIsNotUpIsLiveForAWhileOnceItAnswers) {
  testing::SmallRing ring(3, 3, 2, 2);
  RoutingSettings settings;
  Routing routing(1, settings);
  routing.on_view(ring.publish());
  Instant now = Instant() + 1h;
  const auto answer = [&] { routing.note({2, MemberNote::Kind::answered, 1ms}, now); };
  answer();
  ring.set_up(2, false);
  routing.on_view(ring.publish());
  // What it answered before it was lost proves nothing.
  EXPECT_FALSE(routing.candidate(2, now).up);
  EXPECT_EQ(routing.candidate(2, now).patience, settings.patience_not_up);
  EXPECT_EQ(routing.candidate(2, now).durable_patience, settings.patience_not_up);
  answer();
  EXPECT_TRUE(routing.candidate(2, now).live);
  EXPECT_EQ(routing.candidate(2, now).patience, settings.patience_min);
  now += settings.heard_for - 1ms;
  EXPECT_TRUE(routing.candidate(2, now).live);
  now += 1ms;
  EXPECT_FALSE(routing.candidate(2, now).up);
  answer();
  EXPECT_TRUE(routing.candidate(2, now).live);
  routing.note({2, MemberNote::Kind::timed_out, {}}, now);
  EXPECT_FALSE(routing.candidate(2, now).up);
  // Another loss, another proof.
  answer();
  ring.set_up(2, true);
  routing.on_view(ring.publish());
  ring.set_up(2, false);
  routing.on_view(ring.publish());
  EXPECT_FALSE(routing.candidate(2, now).up);
}

TEST(Routing, OneThatHasComeBackIsTheLastToBeAskedUntilItIsWarm) {
  testing::SmallRing ring(3, 3, 2, 2);
  const RoutingSettings settings;
  Routing routing(1, settings);
  const auto answer = [&](MemberNumber member) {
    for (unsigned i = 0; i < settings.answers_until_warm; ++i)
      routing.note({member, MemberNote::Kind::answered, member == 2 ? 1ms : 5ms}, Instant());
  };
  routing.on_view(ring.publish());
  answer(2);
  answer(3);
  for (const bool up : {false, true}) {
    ring.set_up(2, up);
    routing.on_view(ring.publish());
  }
  const auto first = [&] {
    std::vector<Candidate> both{routing.candidate(2, Instant()), routing.candidate(3, Instant())};
    sort_for_reading(&both);
    return both.front().member;
  };
  EXPECT_TRUE(routing.candidate(2, Instant()).live);
  EXPECT_EQ(first(), 3);
  answer(2);
  EXPECT_EQ(first(), 2);
}

TEST(Routing, AColdMemberMintsBeforeOneThatIsFar) {
  testing::SmallRing ring(3, 3, 2, 2);
  ring.member(3).labels.dc = "dc2";
  Routing routing(1, {});
  const auto sites = [&] {
    routing.on_view(ring.publish());
    std::vector<MemberNumber> members;
    for (const MintSite& site : mint_sites(ring.plan(routing, Instant()), true))
      members.push_back(site.member);
    return members;
  };
  sites();
  for (int i = 0; i < 100; ++i)
    for (const MemberNumber member : msg::Members{1, 2, 3})
      routing.hear_clock(member, {1, 1s}, Instant());
  EXPECT_EQ(sites(), (std::vector<MemberNumber>{1, 2, 3}));
  ring.set_up(1, false);
  sites();
  ring.set_up(1, true);
  EXPECT_EQ(sites(), (std::vector<MemberNumber>{2, 1, 3}));
  // It gets warm though nothing else is asked of it.
  for (int i = 0; i < 3; ++i) routing.hear_clock(1, {1, 1s}, Instant());
  EXPECT_EQ(sites(), (std::vector<MemberNumber>{1, 2, 3}));
}

// Gossip sees it alive through others.
TEST(Routing, WhoIsUpAndDoesNotAnswerIsSilent) {
  testing::SmallRing ring(3, 3, 2, 2);
  Routing routing(1, RoutingSettings());
  routing.on_view(ring.publish());
  Instant now(100s);
  const auto ask_all = [&] {
    for (const MemberNumber member : routing.clocks_to_ask(now))
      if (member != 3) routing.hear_clock(member, {1, now - Instant()}, now);
  };
  ask_all();
  EXPECT_TRUE(routing.silent(now).empty());
  for (int i = 0; i < 8; ++i) now += 1s, ask_all();
  EXPECT_EQ(routing.silent(now), std::vector<MemberNumber>{3});
  routing.hear_clock(3, {1, now - Instant()}, now);
  EXPECT_TRUE(routing.silent(now).empty());
}

TEST(Routing, ReadsGoToThoseThatAreNotUpLast) {
  std::vector<Candidate> candidates(4);
  for (size_t i = 0; i < 4; ++i) candidates[i].member = static_cast<MemberNumber>(i + 1);
  candidates[0].near = true;                     // Not up.
  candidates[1].up = true;                       // Doubted.
  candidates[2].up = candidates[2].live = true;  // Far.
  candidates[3].up = candidates[3].live = candidates[3].near = true;
  sort_for_reading(&candidates);
  std::vector<MemberNumber> order;
  for (const Candidate& candidate : candidates) order.push_back(candidate.member);
  EXPECT_EQ(order, (std::vector<MemberNumber>{4, 3, 2, 1}));
}

TEST(WriteQuorum, CountsASlotAndItsHintOnce) {
  const std::vector<Slot> slots{{1, 0, {}}, {2, 4, SlotStage::write_both}, {3, 0, {}}};
  WriteQuorum quorum(slots, QuorumRule(3, 3), true);
  quorum.acknowledge(1);
  quorum.acknowledge_hint(0);
  EXPECT_EQ(quorum.acknowledged(), 1u);
  quorum.acknowledge(2);
  EXPECT_EQ(quorum.acknowledged(), 1u);
  quorum.acknowledge(4);
  EXPECT_EQ(quorum.acknowledged(), 2u);
  quorum.rule_out(3);
  EXPECT_FALSE(quorum.may_be_met(0));
  EXPECT_TRUE(quorum.may_be_met(1));
  quorum.admit(3);
  EXPECT_TRUE(quorum.may_be_met(0));
  quorum.rule_out(3);
  quorum.acknowledge_hint(2);
  EXPECT_FALSE(quorum.met());
  quorum.give_up(3);
  EXPECT_TRUE(quorum.met());
  EXPECT_EQ(quorum.slots(), 2u);
  EXPECT_EQ(quorum.hints(), 1u);
}

TEST(WriteQuorum, FallbacksOnlyMakeUpWhatTheRemainingSlotsLack) {
  const std::vector<Slot> slots{{1, 0, {}}, {2, 0, {}}, {3, 0, {}}};
  WriteQuorum quorum(slots, QuorumRule(3, 2), true);
  quorum.give_up(3);
  quorum.acknowledge_hint(2);
  quorum.acknowledge(2, true);
  EXPECT_FALSE(quorum.met()) << "member 1 may still answer";
  quorum.acknowledge(1);
  EXPECT_TRUE(quorum.met());
  EXPECT_EQ(quorum.slots(), 1u);
  EXPECT_EQ(quorum.hints(), 1u);
}

TEST(WriteQuorum, AReplicaThatRefillsDoesNotCountWhileTheOthersSuffice) {
  const std::vector<Slot> slots{{1, 0, {}}, {2, 0, {}}, {3, 0, {}}};
  WriteQuorum quorum(slots, QuorumRule(3, 2), true);
  quorum.acknowledge(1);
  quorum.acknowledge(2, true);
  EXPECT_FALSE(quorum.met());
  quorum.acknowledge(3);
  EXPECT_TRUE(quorum.met());
  EXPECT_EQ(quorum.hints(), 0u);
}

// Slots 1 and 2 are here, 3 to 5 in another data centre.
TEST(QuorumRule, CountsByDataCentre) {
  testing::SmallRing ring(5, 5, 3, 3);
  for (const MemberNumber member : std::initializer_list<MemberNumber>{3, 4, 5})
    ring.member(member).labels.dc = "dc2";
  Routing routing(1, {});
  routing.on_view(ring.publish());
  const Plan plan = ring.plan(routing, Instant());
  const auto rule = [&plan](msg::Quorum quorum) {
    return *quorum_for(plan, static_cast<uint8_t>(quorum), 'W');
  };
  EXPECT_EQ(rule(msg::Quorum::majority).needed(), 3u);
  EXPECT_TRUE(rule(msg::Quorum::majority).is_met(0b11100));

  const QuorumRule local = rule(msg::Quorum::local);
  EXPECT_EQ(local.slots(), 0b00011);
  EXPECT_EQ(local.needed(), 2u);
  EXPECT_FALSE(local.is_met(0b11101));
  EXPECT_TRUE(local.is_met(0b00011));

  const QuorumRule each = rule(msg::Quorum::each);
  EXPECT_EQ(each.needed(), 4u);
  EXPECT_EQ(each.reached(0b11100), 2u) << "a third one there is not needed";
  EXPECT_FALSE(each.is_met(0b11101));
  EXPECT_TRUE(each.is_met(0b11101, 1));
  EXPECT_TRUE(each.is_met(0b01111));

  // A request that says nothing takes the keyspace's own.
  for (Keyspace& keyspace : ring.map.keyspaces) keyspace.w_quorum = Quorum::local;
  routing.on_view(ring.publish());
  const Plan usual = ring.plan(routing, Instant());
  EXPECT_EQ(quorum_for(usual, 0, 'W')->slots(), 0b00011);
  EXPECT_EQ(quorum_for(usual, 0, 'R')->slots(), 0b11111);
  EXPECT_EQ(quorum_for(usual, 3, 'W')->needed(), 3u);
}

TEST(Quorum, WhatIsAskedFor) {
  EXPECT_EQ(*replicas_needed({0, 2, 3, 'R'}), 2);
  EXPECT_EQ(*replicas_needed({0xff, 2, 3, 'R'}), 3);
  EXPECT_EQ(replicas_needed({4, 2, 3, 'R'}).error().what,
            "R=4 is more than the 3 replicas of a key");
  EXPECT_EQ(to_string(QuorumFacts{1, 2, "answered", 'R', 41}),
            "1 of 2 replicas answered (R=2, epoch 41)");
}

}  // namespace
}  // namespace kv
