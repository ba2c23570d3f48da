#include "libkv/coordinator/plan/member_silence.h"

#include <gtest/gtest.h>

#include "libkv/coordinator/plan/patience.h"
#include "tests/kit/small_ring.h"

namespace kv {
namespace {

class MemberSilenceTest : public ::testing::Test {
 protected:
  using Members = std::vector<MemberNumber>;

  MemberSilenceTest() {
    routing_.on_view(ring_.publish());
    at_.now = Instant() + 1h;
    at_.routing = &routing_;
  }

  /// Lets the time pass, with every tick that is asked for. Returns the members that were probed.
  Members pass(Duration time) {
    const Instant end = at_.now + time;
    Members probed;
    while (silence_.next_wake() <= end) {
      for (const MemberNumber member : silence_.on_tick(silence_.next_wake()))
        probed.push_back(member);
    }
    at_.now = end;
    return probed;
  }
  void pause(Duration time) {
    silence_.expect_event_by(at_.now);
    at_.now += time;
    silence_.on_event(at_.now);
    at_.paused = silence_.paused();
  }
  bool is_up(MemberNumber member) const { return routing_.candidate(member, at_.now).up; }
  bool gives_up(Duration try_time, Asking* asking) const {
    return gives_up(Patience(1s, try_time), asking);
  }
  bool gives_up(const Patience& patience, Asking* asking) const {
    Candidate member;
    member.member = 2;
    member.live = true;
    return patience.is_over(member, 0, at_, asking);
  }

  testing::SmallRing ring_{3, 3, 2, 2};
  Routing routing_{1, {}};
  MemberSilence& silence_ = routing_.silence();
  Moment at_;
};

TEST_F(MemberSilenceTest, MembersThatAnswerInTimeAreNotProbed) {
  silence_.asked(2, at_.now);
  EXPECT_EQ(pass(40ms), Members());
  silence_.heard(2);
  EXPECT_EQ(pass(10s), Members());
  EXPECT_EQ(silence_.next_wake(), Instant::max());
}

TEST_F(MemberSilenceTest, MembersThatFailTogetherAreGivenUpTogether) {
  silence_.asked(2, at_.now);
  EXPECT_EQ(pass(100ms), (Members{1, 2, 3}));
  silence_.heard(1);
  pass(899ms);
  EXPECT_TRUE(is_up(2) && is_up(3));
  silence_.heard(1);
  pass(51ms);
  EXPECT_FALSE(is_up(2) || is_up(3));
  silence_.heard(1);
  EXPECT_EQ(pass(250ms), (Members{2, 3})) << "only they are probed from now on";
  silence_.heard(3);
  EXPECT_TRUE(is_up(1) && is_up(3));
}

TEST_F(MemberSilenceTest, AMemberWithoutAConnectionIsGivenUpUntilItHasOne) {
  silence_.disconnected(2, at_.now);
  EXPECT_FALSE(is_up(2));
  silence_.find_reconnected([](MemberNumber) { return true; }, at_.now);
  EXPECT_TRUE(is_up(2));
}

TEST_F(MemberSilenceTest, ATransferIsNotSilence) {
  silence_.asked(2, at_.now);
  Transfers transfers;
  transfers.links[2].busy_until = at_.now + 5s;
  silence_.on_transfers(transfers);
  pass(5999ms);
  EXPECT_TRUE(is_up(2));
  pass(1ms);
  EXPECT_FALSE(is_up(2));
}

TEST_F(MemberSilenceTest, ThePauseOfThisProcessIsNotSilence) {
  Asking asking;
  asking.begin_wait(at_);
  silence_.asked(2, at_.now);
  pass(600ms);
  pause(700ms);
  EXPECT_TRUE(is_up(2));
  EXPECT_FALSE(gives_up(1500ms, &asking));
  pass(400ms);
  EXPECT_TRUE(gives_up(1500ms, &asking));
}

TEST_F(MemberSilenceTest, ARequestCountsTheSilenceBeforeItWasSent) {
  silence_.asked(2, at_.now);
  pass(900ms);
  Asking asking;
  asking.begin_wait(at_);
  EXPECT_TRUE(gives_up(1200ms, &asking)) << "its patience is two thirds of its try";
  EXPECT_FALSE(gives_up(10s, &asking));
  pass(100ms);
  EXPECT_TRUE(gives_up(10s, &asking));
}

// Other requests still count such a member, and would not look at its fallback.
TEST_F(MemberSilenceTest, AMemberThatAnswersOnlyOthersIsNeverGivenUp) {
  Asking asking;
  asking.begin_wait(at_);
  pass(9s);
  EXPECT_FALSE(gives_up(10s, &asking));
  EXPECT_GT(asking.look_at, at_.now);
}

TEST_F(MemberSilenceTest, AShortRetryOfAReadHasTheWholePatience) {
  Asking asking;
  asking.begin_wait(at_);
  silence_.asked(2, at_.now);
  pass(999ms);
  EXPECT_FALSE(gives_up(Patience::of_read(1s, 1200ms, 5s), &asking));
  pass(1ms);
  EXPECT_TRUE(gives_up(Patience::of_read(1s, 1200ms, 30s), &asking));
}

// The times are those of the third try within a timeout of 5 seconds.
TEST_F(MemberSilenceTest, AShortRetryOfAPutHasTheWholePatienceWithAPausedMember) {
  const Patience third = Patience::of_retried_put(1s, 741ms, 2778ms, 5s);
  Asking asking;
  asking.begin_wait(at_);
  silence_.asked(2, at_.now);
  pass(999ms);
  EXPECT_FALSE(gives_up(third, &asking));
  pass(1ms);
  EXPECT_TRUE(gives_up(third, &asking));
}

// Such a client would never send a longer try.
TEST_F(MemberSilenceTest, ARetryWithoutATimeoutGivesUpAPausedMemberBeforeItEnds) {
  const Patience second = Patience::of_retried_put(1s, 1111ms, 1667ms, {});
  const Patience third = Patience::of_retried_put(1s, 741ms, 2778ms, {});
  Asking asking;
  asking.begin_wait(at_);
  silence_.asked(2, at_.now);
  pass(493ms);
  EXPECT_FALSE(gives_up(third, &asking));
  pass(1ms);
  EXPECT_TRUE(gives_up(third, &asking));
  pass(505ms);
  EXPECT_FALSE(gives_up(second, &asking));
  pass(1ms);
  EXPECT_TRUE(gives_up(second, &asking));
}

}  // namespace
}  // namespace kv
