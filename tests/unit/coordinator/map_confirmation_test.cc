#include "libkv/coordinator/map_confirmation.h"

#include <gtest/gtest.h>

namespace kv {
namespace {

class MapConfirmationTest : public ::testing::Test {
 protected:
  void answer(msg::RequestId id, MemberNumber member, Epoch epoch) {
    confirmation.on_answer({.id = id, .software = {}, .member = member, .epoch = epoch});
  }
  bool is_confirmed(Epoch own_epoch, Duration after = {}) const {
    return confirmation.is_confirmed(own_epoch, start + after);
  }

  const Instant start = Instant() + 1h;
  MapConfirmation confirmation;
};

TEST_F(MapConfirmationTest, AMajorityMustAnswerTheLatestQuestion) {
  EXPECT_FALSE(is_confirmed(7));
  const msg::RequestId earlier = confirmation.begin({1, 2, 3, 4, 5}, start + 1s);
  const msg::RequestId latest = confirmation.begin({1, 2, 3, 4, 5}, start + 1s);
  answer(earlier, 2, 7);
  answer(latest, 1, 7);
  answer(latest, 3, 7);
  answer(latest, 3, 7);
  EXPECT_FALSE(is_confirmed(7));
  answer(latest, 4, 6);
  EXPECT_TRUE(is_confirmed(7));
}

TEST_F(MapConfirmationTest, ANewerMapIsNeededEvenAfterTheDeadline) {
  answer(confirmation.begin({1, 2, 3}, start + 1s), 2, 8);
  EXPECT_FALSE(is_confirmed(7, 1h));
  EXPECT_TRUE(is_confirmed(8, 1h));
}

TEST_F(MapConfirmationTest, AMemberThatIsAloneServes) {
  answer(confirmation.begin({1}, start + 1s), 1, 7);
  EXPECT_TRUE(is_confirmed(7));
  answer(confirmation.begin({1, 2, 3}, start + 1s), 1, 7);
  EXPECT_FALSE(is_confirmed(7, 999ms));
  EXPECT_TRUE(is_confirmed(7, 1s));
}

}  // namespace
}  // namespace kv
