#include "libkv/repair/machines/damaged_copies.h"

#include <gtest/gtest.h>

namespace kv {
namespace {

/// Member 2's copy is damaged. Members 1 and 3 have the others.
class DamagedCopiesTest : public testing::Test {
 protected:
  DamagedCopiesTest() { copies_.set({partition_}, now_); }
  void salvage(DamagedCopies::Peer first, DamagedCopies::Peer third) {
    copies_.note_salvage(partition_, 1, first, now_);
    copies_.note_salvage(partition_, 3, third, now_);
  }
  bool may_mend() const { return copies_.may_mend(partition_, {1, 3}, now_); }

  const PartitionKey partition_{1, 0};
  const DamagedCopies::Settings settings_;
  Instant now_{100s};
  DamagedCopies copies_{2, settings_};
};

TEST_F(DamagedCopiesTest, NothingIsDroppedBeforeARecentSalvageWithEveryOtherCopy) {
  copies_.note_salvage(partition_, 1, {}, now_);
  EXPECT_FALSE(may_mend());
  EXPECT_FALSE(copies_.needs_salvage(partition_, 1, now_));
  EXPECT_TRUE(copies_.needs_salvage(partition_, 3, now_));
  now_ += settings_.salvage_holds;
  copies_.note_salvage(partition_, 3, {}, now_);
  EXPECT_FALSE(may_mend());
  salvage({}, {});
  EXPECT_TRUE(may_mend());
}

TEST_F(DamagedCopiesTest, TheLowestDamagedMemberIsFirstButNotForEver) {
  salvage({}, {.is_damaged = true});
  EXPECT_TRUE(may_mend());
  salvage({.is_damaged = true}, {});
  EXPECT_FALSE(may_mend());
  now_ += settings_.wait_for_others;
  salvage({.is_damaged = true}, {});
  EXPECT_TRUE(may_mend());
}

TEST_F(DamagedCopiesTest, BlocksThatNoOtherCopyCanReplaceStay) {
  constexpr DamagedCopies::Peer kSameDamage{.is_damaged = true, .overlaps = true};
  now_ += settings_.wait_for_others;
  salvage({.refills = true}, kSameDamage);
  EXPECT_FALSE(may_mend());
  EXPECT_FALSE(copies_.is_beyond_repair(partition_, {1, 3}));
  salvage(kSameDamage, kSameDamage);
  EXPECT_FALSE(may_mend());
  EXPECT_TRUE(copies_.is_beyond_repair(partition_, {1, 3}));
}

TEST_F(DamagedCopiesTest, ARequestIsRepeatedAtOnceOnlyIfTheNodeWasBusy) {
  salvage({}, {});
  copies_.note_asked(partition_, now_);
  copies_.note_busy({9, 9}, now_);
  EXPECT_FALSE(may_mend());
  copies_.note_busy(partition_, now_);
  EXPECT_TRUE(may_mend());
}

}  // namespace
}  // namespace kv
