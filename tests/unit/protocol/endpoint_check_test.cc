#include "libkv/protocol/endpoint_check.h"

#include <gtest/gtest.h>

namespace kv {
namespace {

constexpr uint64_t kOwnProcess = 77;
constexpr uint64_t kOtherProcess = 78;

class EndpointCheckTest : public ::testing::Test {
 protected:
  msg::HelloDone answer_to_probe(MemberNumber member, uint64_t process) {
    now_ += 10s;
    msg::HelloDone answer;
    answer.id = check_.on_tick(now_).value_or(msg::Hello{}).id;
    answer.member = member;
    answer.process = process;
    return answer;
  }
  void is_answered_by(MemberNumber member, uint64_t process) {
    const msg::HelloDone answer = answer_to_probe(member, process);
    EXPECT_TRUE(check_.on_answer(answer, now_));
  }

  EndpointCheck check_{3, "tcp://here:1", kOwnProcess};
  Instant now_{};
};

TEST_F(EndpointCheckTest, ADaemonOutsideTheMapSendsNoProbe) {
  EXPECT_FALSE(check_.on_tick(now_ + 1h));
  EXPECT_FALSE(check_.is_displaced());
}

TEST_F(EndpointCheckTest, AtTheMapsEndpointItServesUntilARivalAnswers) {
  check_.on_map("tcp://here:1");
  EXPECT_FALSE(check_.is_displaced());
  is_answered_by(3, kOtherProcess);
  EXPECT_TRUE(check_.is_displaced());
  EXPECT_TRUE(check_.has_rival(now_));
  EXPECT_FALSE(check_.has_rival(now_ + 1min));
}

TEST_F(EndpointCheckTest, AtAnotherEndpointItServesOnlyIfTheMapsLeadsToIt) {
  check_.on_map("tcp://alias:1");
  EXPECT_TRUE(check_.is_displaced());
  is_answered_by(4, kOtherProcess);
  EXPECT_TRUE(check_.is_displaced());
  EXPECT_NE(check_.why_displaced(now_).find("kv-member endpoint"), std::string::npos);
  is_answered_by(3, kOwnProcess);
  EXPECT_FALSE(check_.is_displaced());
}

// The original of a clone may be down, or slow to answer.
TEST_F(EndpointCheckTest, WithTheNameOfAnotherMachineItServesOnlyOnceItHasReachedItself) {
  EndpointCheck check(3, "tcp://db3:1", kOwnProcess);
  check.note_named_elsewhere();
  check.on_map("tcp://db3:1");
  msg::HelloDone answer;
  answer.id = check.on_tick(now_).value_or(msg::Hello{}).id;
  answer.member = 3;
  answer.process = kOwnProcess;
  EXPECT_TRUE(check.is_displaced());
  ASSERT_TRUE(check.on_answer(answer, now_));
  EXPECT_FALSE(check.is_displaced());
}

TEST_F(EndpointCheckTest, AnAnswerFromAnEarlierEndpointProvesNothing) {
  check_.on_map("tcp://here:1");
  const msg::HelloDone late = answer_to_probe(3, kOwnProcess);
  check_.on_map("tcp://moved:1");
  EXPECT_FALSE(check_.on_answer(late, now_));
  EXPECT_TRUE(check_.is_displaced());
}

}  // namespace
}  // namespace kv
