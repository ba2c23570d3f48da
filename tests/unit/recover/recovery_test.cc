#include <gtest/gtest.h>

#include "libkv/recover/recovery_files.h"
#include "libkv/recover/recovery_plan.h"
#include "tests/unit/ring/moving_maps.h"

namespace kv {
namespace {

/// Three members, all of them voters, with whole directories.
class RecoveryTest : public testing::Test {
 protected:
  RecoveryTest() {
    for (MemberInfo& member : map_.members) member.store_id = 100 + member.number;
  }
  Survivor whole(MemberNumber number) const {
    Survivor survivor;
    survivor.member = *map_.member(number);
    survivor.map = std::make_shared<const ClusterMap>(map_);
    survivor.has_counted = true;
    return survivor;
  }
  Survivor moved(MemberNumber number) const {
    Survivor survivor = whole(number);
    survivor.member.endpoints[0] += "/moved";
    return survivor;
  }
  Survivor empty(MemberNumber number) const {
    Survivor survivor;
    survivor.member = *map_.member(number);
    survivor.member.store_id = 0;
    return survivor;
  }
  RecoveryPlan plan(const std::vector<Survivor>& survivors, const RecoveryWishes& wishes = {}) {
    return plan_recovery(survivors, wishes, random_).value();
  }
  testing::AssertionResult is_refused(const char* reason, const std::vector<Survivor>& survivors,
                                      const RecoveryWishes& wishes = {}) {
    const Result<RecoveryPlan> made = plan_recovery(survivors, wishes, random_);
    if (made) return testing::AssertionFailure() << "it is accepted";
    if (made.error().what.find(reason) != std::string::npos) return testing::AssertionSuccess();
    return testing::AssertionFailure() << made.error().what;
  }

  ClusterMap map_ = map_with(3, {.n = 3, .kind = KeyspaceKind::cp});
  Random random_{1};
};

TEST_F(RecoveryTest, NewAddressesKeepTheIdAndLoseNothing) {
  const RecoveryPlan made = plan({moved(1), moved(2)});
  EXPECT_TRUE(made.recovery.keeps_id());
  EXPECT_TRUE(made.losses.empty());
  // With a higher epoch, a recovery that is applied late would replace maps agreed on meanwhile.
  EXPECT_EQ(made.recovery.map.epoch, map_.epoch);
  EXPECT_EQ(made.recovery.map.member(2)->endpoints[0], "sim://2/moved");
  EXPECT_EQ(*made.recovery.map.member(3), *map_.member(3));
}

TEST_F(RecoveryTest, AMapThatMayHaveBeenAgreedIsKept) {
  std::vector<Survivor> survivors = {moved(1), moved(2), moved(3)};
  for (const uint64_t counter : {2, 1}) {
    AcceptorRow& row = survivors[2 - counter].acceptor;
    row.accepted_ballot.counter = counter;
    row.accepted = std::make_shared<const ClusterMap>(
        with_keyspace(map_, {.name = "ballot" + std::to_string(counter)}).value());
  }
  const ClusterMap map = plan(survivors, {.lost = {}, .is_copy = true}).recovery.map;
  EXPECT_NE(map.keyspace("ballot2"), nullptr);
  EXPECT_EQ(map.keyspace("ballot1"), nullptr);
}

TEST_F(RecoveryTest, NewVotersGetANewIdAndTheLossIsAnnounced) {
  EXPECT_TRUE(is_refused("--lost 2,3", {whole(1)}));
  const RecoveryPlan made = plan({whole(1)}, {.lost = {2, 3}});
  EXPECT_FALSE(made.recovery.keeps_id());
  EXPECT_EQ(made.recovery.map.voters, std::vector<MemberNumber>{1});
  EXPECT_TRUE(made.recovery.map.is_dead(2) && made.recovery.map.is_dead(3));
  EXPECT_TRUE(made.losses.at(0).starts_with("keyspace default: in 8 of 8 partitions"));
}

TEST_F(RecoveryTest, EmptyDirectoriesDoNotCountAsWhole) {
  Survivor first = whole(1);
  first.starts = {{2, 77, 5, {}, 9}};
  const Recovery recovery = plan({first, empty(2), empty(3)}).recovery;
  EXPECT_FALSE(recovery.keeps_id());
  ASSERT_EQ(recovery.starts.size(), 2u);
  EXPECT_EQ(recovery.starts[0].start_number, 5u);
  EXPECT_EQ(recovery.starts[1].member, 3);
}

TEST_F(RecoveryTest, OnlyACopyIsRecoveredWhileTheClusterRuns) {
  std::vector<Survivor> survivors = {moved(1), moved(2), moved(3)};
  survivors[0].running = {2};
  EXPECT_TRUE(is_refused("member 2 of this cluster was running", survivors));
  const RecoveryPlan made = plan(survivors, {.lost = {}, .is_copy = true});
  EXPECT_FALSE(made.recovery.keeps_id());
  EXPECT_TRUE(made.losses.empty());
  survivors[1] = whole(2);
  survivors[1].running = {2};
  EXPECT_TRUE(is_refused("give the copy its own", survivors, {.lost = {}, .is_copy = true}));
}

TEST_F(RecoveryTest, MistakesAreRefused) {
  EXPECT_TRUE(is_refused("nothing to recover", {whole(1), whole(2)}));
  EXPECT_TRUE(is_refused("still have a majority", {whole(1), whole(2)}, {.lost = {3}}));
  EXPECT_TRUE(is_refused("given twice", {moved(1), moved(1)}));
  EXPECT_TRUE(is_refused("as a survivor, too", {whole(1)}, {.lost = {1, 2, 3}}));
  EXPECT_TRUE(is_refused("member 9 is not in the cluster", {whole(1)}, {.lost = {2, 9}}));
  EXPECT_TRUE(is_refused("none of these members has a cluster map", {empty(1)}));
  Survivor second = whole(2);
  second.member.endpoints[0] = "sim://3";
  EXPECT_TRUE(is_refused("would both have the endpoint", {whole(1), second}));
  second.member.endpoints[0] = "tcp://*:7000";
  EXPECT_TRUE(is_refused("tcp://*:7000", {whole(1), second}));
  map_.cluster = {8, 9};
  EXPECT_TRUE(is_refused("of two clusters", {whole(1), second}));
}

TEST_F(RecoveryTest, AFileIsReadWholeOrRefused) {
  const std::string text = encode_recovery(plan({whole(1)}, {.lost = {2, 3}}).recovery);
  std::string pasted = "\xef\xbb\xbf";
  for (const char c : text) pasted += c == '\n' ? std::string(" \r\n") : std::string(1, c);
  EXPECT_EQ(encode_recovery(decode_recovery(pasted).value()), text);
  EXPECT_EQ(decode_survivor(text).error().kind, ErrorKind::invalid);
  const size_t end = text.find_last_not_of("=\n");
  for (size_t at = 0; at < end; ++at) {
    EXPECT_FALSE(decode_recovery(BytesView(text).substr(0, at))) << at;
    std::string changed = text;
    changed[at] = changed[at] == 'A' ? 'B' : 'A';
    EXPECT_FALSE(decode_recovery(changed)) << at;
  }
}

}  // namespace
}  // namespace kv
