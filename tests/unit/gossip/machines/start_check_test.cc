// A directory's lineage, the check of its start, and a real voter, together.
#include "libkv/protocol/start_check.h"

#include <gtest/gtest.h>

#include "libkv/gossip/machines/start_registry.h"
#include "tests/kit/gossip_maps.h"

namespace kv {
namespace {

using Verdict = StartCheck::Verdict;

constexpr uint64_t kIncarnation = 70;

/// Member 4 starts in a cluster whose only voter is member 1.
class StartCheckTest : public ::testing::Test {
 protected:
  StartCheck start(Lineage directory) {
    directory.begin(++names_);
    StartCheck check(4, std::move(directory), Random(names_));
    check.on_map(map_);
    return check;
  }

  /// Carries the start to the voter, and its answer back.
  Verdict ask(StartCheck* check) {
    now_ += 3s;
    const auto shown = check->show(kIncarnation, true, now_);
    if (!shown) return Verdict::none;
    StartInquiry inquiry({}, Random(1), shared(map_));
    GossipActions sent, voted, judged;
    inquiry.on_shown(*shown, AskerId{9}, now_, sent);
    voter_.on_vote(std::get<msg::StartVote>(std::get<Send>(sent.at(0)).message), AskerId{9}, voted);
    inquiry.on_voted(std::get<msg::StartVoted>(std::get<ReplyTo>(voted.back()).message), judged);
    return check->on_judged(std::get<msg::StartJudged>(std::get<ReplyTo>(judged.at(0)).message),
                            now_);
  }

  /// Returns the directory after a start that the voter has confirmed.
  Lineage run(const Lineage& directory) {
    StartCheck check = start(directory);
    EXPECT_EQ(ask(&check), Verdict::continues);
    return check.lineage();
  }

  Verdict verdict_on(const Lineage& directory) {
    StartCheck check = start(directory);
    return ask(&check);
  }

  const ClusterMap map_ = make_map(4, 1);
  GossipActions ignored_;
  StartRegistry voter_{{1, first_store_of(1)}, {}, shared(map_), ignored_};
  uint64_t names_ = 900;
  Instant now_{};
};

TEST_F(StartCheckTest, ADirectoryContinuesOverMoreStartsThanItRemembers) {
  Lineage directory;
  for (size_t i = 0; i < 3 * Lineage::kStartsMax; ++i) directory = run(directory);
  EXPECT_EQ(directory.starts.size(), Lineage::kStartsMax);
}

TEST_F(StartCheckTest, ACrashLoopWithoutVotersDoesNotMakeADirectoryLookOld) {
  Lineage directory = run({});
  for (size_t i = 0; i < 3 * Lineage::kStartsMax; ++i) directory = start(directory).lineage();
  EXPECT_EQ(verdict_on(directory), Verdict::continues);
}

TEST_F(StartCheckTest, ABackupIsBehindHoweverOftenItWasStartedAlone) {
  Lineage backup = run({});
  run(backup);
  for (size_t i = 0; i < 3 * Lineage::kStartsMax; ++i) {
    ASSERT_EQ(verdict_on(backup), Verdict::behind) << "after " << i << " starts";
    backup = start(backup).lineage();
  }
}

TEST_F(StartCheckTest, AVolumeIsBehindAfterItsMemberHasRunWithoutIt) {
  const Lineage volume = run(run(run({})));
  StartCheck empty = start({});
  ASSERT_EQ(ask(&empty), Verdict::behind);
  empty.restart(empty.after_reset());
  ASSERT_EQ(ask(&empty), Verdict::continues);

  StartCheck returned = start(volume);
  ASSERT_EQ(ask(&returned), Verdict::behind);
  EXPECT_EQ(ask(&returned), Verdict::none) << "nothing is shown before the reset is stored";
  returned.restart(returned.after_reset());
  EXPECT_EQ(ask(&returned), Verdict::continues);
  EXPECT_EQ(verdict_on(empty.lineage()), Verdict::behind);
}

TEST_F(StartCheckTest, AResetThatWasNotStoredLeavesTheDirectoryBehind) {
  run({});
  StartCheck check = start({});
  ASSERT_EQ(ask(&check), Verdict::behind);
  check.restart(check.lineage());
  EXPECT_EQ(ask(&check), Verdict::behind);
}

TEST_F(StartCheckTest, ACopyOfARunningDirectoryIsBehindOnceTheStartIsRenewed) {
  StartCheck check = start({});
  ASSERT_EQ(ask(&check), Verdict::continues);
  const Lineage copy = check.lineage();
  for (size_t i = 0; i < 3 * Lineage::kStartsMax; ++i) {
    check.end_renewal(check.begin_renewal());
    ASSERT_EQ(ask(&check), Verdict::none);
    ASSERT_TRUE(check.is_judged() && check.is_recorded());
    ASSERT_EQ(verdict_on(copy), Verdict::behind);
  }
  check.end_renewal(check.begin_renewal());
  EXPECT_EQ(verdict_on(check.lineage()), Verdict::continues) << "killed before it was shown";
}

TEST_F(StartCheckTest, AMinorityOfVotersEndsNoDoubt) {
  StartCheck check = start({});
  for (int i = 0; i < 100; ++i) {
    now_ += 1h;
    const auto shown = check.show(kIncarnation, true, now_);
    ASSERT_TRUE(shown);
    const msg::StartJudged judged{.id = shown->id, .yes = 1, .answered = 1, .voters = 3};
    ASSERT_EQ(check.on_judged(judged, now_), Verdict::none);
  }
  EXPECT_FALSE(check.is_judged());
}

TEST_F(StartCheckTest, AVerdictThatComesAfterAnAdminHasVouchedStillCounts) {
  const Lineage backup = run({});
  run(backup);
  StartCheck check = start(backup);
  check.vouch();
  ASSERT_TRUE(check.is_judged());
  EXPECT_EQ(ask(&check), Verdict::behind);
  EXPECT_FALSE(check.is_judged());
}

TEST_F(StartCheckTest, TheStartsOfAnOlderVersionCoverNoNamedOne) {
  const Lineage in_use = run(Lineage::inherited(1, 1));
  EXPECT_EQ(verdict_on(Lineage::inherited(5, 5)), Verdict::behind);
  EXPECT_EQ(verdict_on(in_use), Verdict::continues);
}

TEST_F(StartCheckTest, ADirectoryOfAnOlderVersionIsJudgedByItsNumberAndIncarnation) {
  const auto holds = [this](std::vector<uint64_t> retired) {
    voter_ = StartRegistry({1, first_store_of(1)}, {{4, 71, 5, std::move(retired), 800}},
                           shared(map_), ignored_);
  };
  holds({});
  EXPECT_EQ(verdict_on(Lineage::inherited(4, 4)), Verdict::behind);
  EXPECT_EQ(verdict_on(Lineage::inherited(5, 5)), Verdict::continues);
  holds({kIncarnation});
  EXPECT_EQ(verdict_on(Lineage::inherited(9, 9)), Verdict::behind);
}

TEST_F(StartCheckTest, AStartIsShownAgainAtOnceWhenAVoterIsNew) {
  StartCheck check = start({});
  ASSERT_EQ(ask(&check), Verdict::continues);
  check.on_map(*next_of(map_, "the same voters"));
  EXPECT_FALSE(check.show(kIncarnation, true, now_ + 30s));
  ClusterMap renewed = map_;
  renewed.members[0].store_id = 5;
  check.on_map(renewed);
  const auto shown = check.show(kIncarnation, true, now_);
  ASSERT_TRUE(shown);
  EXPECT_TRUE(shown->was_judged);
}

TEST_F(StartCheckTest, ANewVoterLearnsTheStartsOfMembersThatAreDown) {
  const Lineage backup = run({});
  run(backup);
  ClusterMap next = map_;
  next.voters = {2};
  GossipActions handed;
  voter_.on_map(shared(next), ignored_);
  voter_.on_tick(now_, handed);
  ASSERT_EQ(handed.size(), 1u);
  const Send& send = std::get<Send>(handed[0]);
  EXPECT_EQ(send.to, 2);

  voter_ = StartRegistry({1, first_store_of(1)}, {}, shared(map_), ignored_);
  voter_.on_records(std::get<msg::StartRecords>(send.message), ignored_);
  EXPECT_EQ(verdict_on(backup), Verdict::behind);
}

}  // namespace
}  // namespace kv
