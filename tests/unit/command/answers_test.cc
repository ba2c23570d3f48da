#include "libkv/frontend/answers.h"

#include <gtest/gtest.h>

namespace kv {
namespace {

TEST(Answers, OneThatIsNotKnownIsUnavailableForAQuestionAndUnknownForAChange) {
  const auto newer = static_cast<Answer>(static_cast<unsigned>(Answer::too_large) + 1);
  EXPECT_EQ(error_of(newer, "").kind, ErrorKind::unavailable);
  EXPECT_EQ(error_of_change(newer, "").kind, ErrorKind::unknown);
  EXPECT_EQ(error_of_change(newer, "").what, "answer 20, of a newer version");
  EXPECT_EQ(error_of_change(newer, "a reason").what, "a reason");
  EXPECT_EQ(error_of_change(Answer::unavailable, "").kind, ErrorKind::unavailable);
  EXPECT_EQ(error_of_change(Answer::stale_round, "").kind, ErrorKind::unavailable);
  EXPECT_TRUE(is_refusal(Answer::stale_round));
  EXPECT_FALSE(is_refusal(newer));
}

TEST(Answers, AMissingKeyIsToldFromAMissingKeyspace) {
  EXPECT_EQ(error_of_read(Answer::not_found, "").kind, ErrorKind::not_found);
  EXPECT_EQ(error_of_read(Answer::not_found, "no keyspace x").kind, ErrorKind::invalid);
  EXPECT_EQ(error_of_change(Answer::not_found, "no keyspace x").kind, ErrorKind::invalid);
}

}  // namespace
}  // namespace kv
