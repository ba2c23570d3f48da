#include "libkv/coordinator/request_traces.h"

#include <gtest/gtest.h>

namespace kv {
namespace {

constexpr PeerId kAsker{7}, kSecondAsker{8};
constexpr Instant kBegun{1h};

ToNode read_of(MemberNumber member, msg::RequestId id, bool digest_only) {
  msg::Read read;
  read.id = id;
  read.digest_only = digest_only;
  return {member, read};
}

TEST(RequestTraces, TellWhatWasAskedAndAnsweredSoFar) {
  RequestTraces traces;
  EXPECT_FALSE(traces.any());
  traces.begin(1, kAsker, 5, kBegun);
  EXPECT_TRUE(traces.any());
  traces.asked(1, {read_of(1, 100, false), read_of(2, 101, true)}, kBegun + 10us);
  traces.asked(2, {read_of(3, 200, false)}, kBegun);
  traces.answered(1, 101, Answer::refilling, kBegun + 90us);
  const auto told = traces.take(1, kAsker, 5, kBegun + 100us);
  ASSERT_TRUE(told);
  EXPECT_EQ(told->id, 5u);
  EXPECT_EQ(told->took, 100us);
  ASSERT_EQ(told->steps.size(), 2u) << "the other operation is nobody's";
  EXPECT_EQ(told->steps[0].member, 1);
  EXPECT_EQ(told->steps[0].what, "read");
  EXPECT_EQ(told->steps[0].asked, 10us);
  EXPECT_EQ(told->steps[0].answered, Duration::zero());
  EXPECT_EQ(told->steps[1].what, "read a digest");
  EXPECT_EQ(told->steps[1].answered, 90us);
  EXPECT_EQ(told->steps[1].answer, Answer::refilling);
  EXPECT_FALSE(traces.any());
}

// Rounds for a linearizable key do.
TEST(RequestTraces, AnOperationMayServeSeveralRequests) {
  RequestTraces traces;
  traces.begin(1, kAsker, 5, kBegun);
  traces.asked(1, {read_of(1, 100, false)}, kBegun);
  traces.answered(1, 100, Answer::ok, kBegun + 10us);
  traces.begin(1, kSecondAsker, 5, kBegun + 20us);
  traces.asked(1, {read_of(2, 101, false)}, kBegun + 30us);
  EXPECT_FALSE(traces.take(1, kSecondAsker, 6, kBegun)) << "it did not ask for a trace";
  EXPECT_EQ(traces.take(1, kAsker, 5, kBegun + 40us)->steps.size(), 2u);
  const auto later = traces.take(1, kSecondAsker, 5, kBegun + 40us);
  ASSERT_EQ(later->steps.size(), 1u) << "what was over before it came";
  EXPECT_EQ(later->steps[0].asked, 10us);
}

TEST(RequestTraces, ARequestTakesItsTraceAlongToAnotherOperation) {
  RequestTraces traces;
  traces.begin(1, kAsker, 5, kBegun);
  traces.asked(1, {read_of(1, 100, false)}, kBegun + 10us);
  traces.end(1);
  traces.begin(2, kSecondAsker, 5, kBegun + 50us);
  traces.begin(3, kAsker, 5, kBegun + 60us);
  traces.asked(3, {read_of(2, 200, false)}, kBegun + 70us);
  EXPECT_TRUE(traces.take(2, kSecondAsker, 5, kBegun + 80us)->steps.empty());
  const auto told = traces.take(3, kAsker, 5, kBegun + 90us);
  EXPECT_EQ(told->took, 90us);
  ASSERT_EQ(told->steps.size(), 2u);
  EXPECT_EQ(told->steps[0].asked, 10us);
  EXPECT_EQ(told->steps[1].asked, 70us);
}

}  // namespace
}  // namespace kv
