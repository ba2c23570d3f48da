// The checker of the simulated Redis clients must accept each legal history, and no other.
#include "tests/sim/redis_history.h"

#include <gtest/gtest.h>

namespace kv {
namespace {

class RedisHistoryTest : public ::testing::Test {
 protected:
  using enum RedisStep::Verb;
  static constexpr int kUnknown = -1;

  static bool fits(std::vector<RedisOperation> operations, bool keeps_order = true) {
    RedisHistory history(keeps_order);
    for (RedisOperation& each : operations) history.add(std::move(each));
    return history.check().empty();
  }
  static RedisOperation during(int begun, int ended, std::vector<RedisStep> steps,
                               uint64_t pipeline = 0) {
    return {std::move(steps), Instant(begun * 1ms),
            ended == kUnknown ? Instant::max() : Instant(ended * 1ms), pipeline};
  }
  static RedisStep adds(size_t key, unsigned element) { return {insert, key, 0, element}; }
  static RedisStep sees(size_t key, uint64_t elements) { return {read, key, 0, 0, elements}; }
};

TEST_F(RedisHistoryTest, AReadMayMissAWriteOnlyWhileTheyOverlap) {
  EXPECT_TRUE(fits({during(1, 4, {adds(0, 0)}), during(2, 3, {sees(0, 0)})}));
  EXPECT_TRUE(fits({during(1, 4, {adds(0, 0)}), during(2, 3, {sees(0, 1)})}));
  EXPECT_FALSE(fits({during(1, 2, {adds(0, 0)}), during(3, 4, {sees(0, 0)})}));
}

TEST_F(RedisHistoryTest, ConcurrentWritesMustBothStay) {
  const RedisOperation one = during(1, 4, {adds(0, 0)}), other = during(2, 3, {adds(0, 1)});
  EXPECT_TRUE(fits({one, other, during(5, 6, {sees(0, 3)})}));
  EXPECT_FALSE(fits({one, other, during(5, 6, {sees(0, 2)})}));
}

TEST_F(RedisHistoryTest, AnUnknownWriteHappensOnceOrNever) {
  const RedisOperation write = during(1, kUnknown, {adds(0, 0)});
  const RedisOperation removal = during(4, 5, {{remove, 0, 0, 0, 1}});
  EXPECT_TRUE(fits({write, during(2, 3, {sees(0, 0)})}));
  EXPECT_TRUE(fits({write, during(2, 3, {sees(0, 0)}), removal}));
  EXPECT_FALSE(fits({write, removal, during(6, 7, {sees(0, 1)})}));
}

TEST_F(RedisHistoryTest, NobodySeesHalfOfATransaction) {
  const RedisOperation both = during(1, 9, {adds(0, 0), adds(1, 1)});
  EXPECT_TRUE(fits({both, during(2, 3, {sees(0, 0)}), during(4, 5, {sees(1, 2)})}));
  EXPECT_FALSE(fits({both, during(2, 3, {sees(0, 1), sees(1, 0)})}));
  EXPECT_FALSE(fits({both, during(2, 3, {sees(0, 1)}), during(4, 5, {sees(1, 0)})}));
}

TEST_F(RedisHistoryTest, APipelineKeepsItsOrder) {
  const RedisOperation first = during(1, 9, {adds(0, 0)}, 7);
  EXPECT_FALSE(fits({first, during(1, 9, {sees(0, 0)}, 7)}));
  EXPECT_TRUE(fits({first, during(1, 9, {sees(0, 0)}, 8)}));
  const std::vector overtaken{first, during(1, 9, {adds(1, 1)}, 7),
                              during(2, 3, {sees(0, 0), sees(1, 2)})};
  EXPECT_FALSE(fits(overtaken));
  EXPECT_TRUE(fits(overtaken, false));
  EXPECT_FALSE(fits({during(1, kUnknown, {adds(0, 0)}, 7), during(1, 9, {adds(1, 1)}, 7)}));
}

TEST_F(RedisHistoryTest, AnExpiryDoesNotExcuseTheLossOfALaterValue) {
  RedisHistory history;
  history.allow_expiry(0, Instant(3ms));
  history.add(during(1, 2, {adds(0, 0), {expire, 0}}));
  history.add(during(3, 4, {{replace, 0, 0, 1}}));
  history.add(during(5, 6, {sees(0, 0)}));
  EXPECT_NE(history.check(), "");
}

TEST_F(RedisHistoryTest, AKeyExpiresOnceAndNotEarly) {
  const auto is_legal = [](int expiry, bool expires_again) {
    RedisHistory history;
    history.allow_expiry(0, Instant(expiry * 1ms));
    history.add(during(1, 2, {adds(0, 0), {expire, 0}}));
    history.add(during(5, 6, {sees(0, 0)}));
    history.add(during(7, 8, {adds(0, 1), {expire, 0}}));
    history.add(during(9, 10, {sees(0, expires_again ? 0 : 2)}));
    return history.check().empty();
  };
  EXPECT_TRUE(is_legal(3, false));
  EXPECT_FALSE(is_legal(3, true));
  EXPECT_FALSE(is_legal(7, false));
}

}  // namespace
}  // namespace kv
