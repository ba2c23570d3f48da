#include "libkv/coordinator/register_handover.h"

#include <gtest/gtest.h>

#include "tests/kit/kept_frames.h"
#include "tests/sim/sim_environment.h"
#include "tests/unit/ring/moving_maps.h"

namespace kv {
namespace {

// Member 1 has handed a put to member 2, which has not answered yet.
class RegisterHandoverTest : public ::testing::Test {
 protected:
  RegisterHandoverTest() {
    tell_liveness_of_leader(Liveness::alive);
    msg::ClientPut put;
    put.time_left = 4s;
    handover_.hand_on("key", PeerId{9}, RegisterRequest(put, now_), 2, now_);
  }

  void tell_liveness_of_leader(Liveness liveness) {
    constexpr uint8_t kAllDaemons = 15;
    watch_.on_view_told({map_->epoch, map_, ++liveness_version_, {{2, liveness, kAllDaemons}}},
                        now_);
    routing_.on_view(watch_.view());
  }

  /// Returns the answers that the client gets within `time`.
  std::vector<Answer> pass(Duration time) {
    std::vector<Answer> answers;
    for (now_ += time; handover_.next_wake() <= now_;) {
      if (node_answers_) routing_.silence().heard(2);
      for (const auto& [client, reply] : handover_.on_tick(handover_.next_wake()))
        answers.push_back(std::get<msg::PutDone>(reply).answer);
    }
    return answers;
  }

  const MapPointer map_ = std::make_shared<const ClusterMap>(map_with(3, {.n = 3}));
  SimScheduler scheduler_;
  SimDisk disk_{1};
  NullLog log_;
  SimEnvironment environment_{scheduler_, disk_, log_, {}};
  testing::KeptFrames transport_;
  Outbox outbox_{transport_};
  MapWatch watch_{environment_.environment(),
                  DaemonKind::coordinator,
                  map_->members[0],
                  nullptr,
                  transport_,
                  outbox_};
  Routing routing_{1, {}};
  RegisterHandover handover_{1, 100, transport_, watch_, routing_, outbox_};
  Instant now_{1h};
  bool node_answers_ = true;
  uint64_t liveness_version_ = 0;
};

// A second try of an increment would find the key changed, and could only report `unknown`.
TEST_F(RegisterHandoverTest, AChangeWaitsForALeaderWhoseDiskStalls) {
  EXPECT_TRUE(pass(3s).empty());
  msg::PutDone done;
  done.id = 100;
  EXPECT_TRUE(handover_.on_reply(done));
}

TEST_F(RegisterHandoverTest, AKeyStaysContendedUntilItsLastRequestHasEnded) {
  pass(3s);
  EXPECT_TRUE(handover_.is_contended("key", now_)) << "a later put would overtake the first";
  pass(3s);
  EXPECT_FALSE(handover_.is_contended("key", now_));
}

TEST_F(RegisterHandoverTest, AKeyChangesItsLeaderOnlyAfterItsRequestsHaveEnded) {
  EXPECT_FALSE(handover_.must_hold("key", 2));
  EXPECT_FALSE(handover_.must_hold("other", 3));
  EXPECT_TRUE(handover_.must_hold("key", std::nullopt));
  ASSERT_TRUE(handover_.must_hold("key", 3));
  handover_.hold("key", PeerId{10}, RegisterRequest(msg::ClientPut(), now_));
  EXPECT_TRUE(handover_.take_released().empty());
  msg::PutDone done;
  done.id = 100;
  handover_.on_reply(done);
  ASSERT_TRUE(handover_.must_hold("key", 2)) << "it would overtake the held request";
  handover_.hold("key", PeerId{11}, RegisterRequest(msg::ClientPut(), now_));
  EXPECT_LE(handover_.next_wake(), now_);
  EXPECT_EQ(handover_.open(), 2U);
  const RegisterHandover::Held released = handover_.take_released();
  EXPECT_EQ(released.at(0).first, PeerId{10});
  EXPECT_EQ(released.at(1).first, PeerId{11});
  EXPECT_EQ(handover_.open(), 0U);
  EXPECT_FALSE(handover_.is_contended("key", now_));
}

TEST_F(RegisterHandoverTest, AHeldRequestIsRefusedInTime) {
  msg::ClientPut put;
  put.time_left = 1s;
  handover_.hold("key", PeerId{10}, RegisterRequest(put, now_));
  EXPECT_TRUE(pass(500ms).empty());
  EXPECT_EQ(pass(450ms), std::vector{Answer::unavailable});
  EXPECT_EQ(handover_.open(), 1U);
}

TEST_F(RegisterHandoverTest, NoRequestIsHeldForALeaderThatIsDown) {
  tell_liveness_of_leader(Liveness::down);
  EXPECT_FALSE(handover_.must_hold("key", 3));
}

TEST_F(RegisterHandoverTest, RequestsAreHeldForALeaderThatIsOnlySilent) {
  routing_.silence().asked(2, now_ - 2s);
  ASSERT_FALSE(routing_.candidate(2, now_).up);
  EXPECT_TRUE(handover_.must_hold("key", 3));
}

TEST_F(RegisterHandoverTest, AChangeWaitsForTwoPausesBeyondItsTime) {
  EXPECT_TRUE(pass(5300ms).empty());
  EXPECT_EQ(pass(200ms), std::vector{Answer::unknown});
}

TEST_F(RegisterHandoverTest, ARefusalOfAChangeInDoubtKeepsItsRounds) {
  RegisterRequest request(msg::ClientPut(), now_);
  request.id = 7;
  request.in_doubt = true;
  request.made_in = {{1, 2, 3, 0}};
  handover_.hand_on("key", PeerId{9}, request, 2, now_);
  msg::PutDone busy;
  busy.id = 101;
  busy.answer = Answer::busy;
  const auto done = std::get<msg::PutDone>(handover_.on_reply(busy).value().second);
  EXPECT_EQ(done.id, 7U);
  EXPECT_EQ(done.answer, Answer::unknown);
  EXPECT_TRUE(done.from_rounds);
  EXPECT_EQ(done.made_in, request.made_in);
}

TEST_F(RegisterHandoverTest, AChangeIsGivenUpWhenTheLeaderIsSuspected) {
  EXPECT_TRUE(pass(1500ms).empty());
  tell_liveness_of_leader(Liveness::suspect);
  EXPECT_EQ(pass(200ms), std::vector{Answer::unknown});
}

TEST_F(RegisterHandoverTest, ASilentHostIsNoticedAlthoughNoOtherRequestAsksIt) {
  node_answers_ = false;
  EXPECT_TRUE(pass(1s).empty());
  EXPECT_EQ(pass(100ms), std::vector{Answer::unknown});
}

TEST_F(RegisterHandoverTest, NothingIsHandedToACoordinatorWhoseConnectionHasBroken) {
  Keyspace keyspace;
  keyspace.placement = map_->placements.at(0).id;
  const auto leads_any = [&] {
    for (int key = 0; key < 100; ++key)
      if (handover_.leader_of(keyspace, std::to_string(key), now_) == 2) return true;
    return false;
  };
  EXPECT_TRUE(leads_any());
  transport_.away = watch_.coordinator(2).peer;
  EXPECT_FALSE(leads_any());
}

TEST_F(RegisterHandoverTest, AChangeIsGivenUpAfterASecondIfTheConnectionHasBroken) {
  transport_.all_away = true;
  EXPECT_EQ(pass(1s), std::vector{Answer::unknown});
}

}  // namespace
}  // namespace kv
