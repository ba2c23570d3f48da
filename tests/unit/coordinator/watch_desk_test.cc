#include "libkv/coordinator/watch_desk.h"

#include <span>

#include <gtest/gtest.h>

#include "libkv/coordinator/coordinator_limits.h"
#include "tests/unit/ring/moving_maps.h"

namespace kv {
namespace {

class WatchDeskTest : public ::testing::Test {
 protected:
  explicit WatchDeskTest(ClusterMap map = map_with(3, {.n = 3})) : map_(std::move(map)) {
    View view{std::make_shared<const ClusterMap>(map_), {}};
    for (const MemberInfo& member : map_.members)
      view.liveness[member.number] = {Liveness::alive, 15};
    routing_.on_view(view);
    request_.time_left = 20s;
    request_.watch.watcher = 1;
    begin();
    for (const MemberInfo& member : map_.members) answer(member.number, {}, true);
    request_.watch = {
        1, {}, reply().epoch, reply().keyspace, reply().watch.ring, reply().watch.cursors};
    actions_ = {};
  }
  void begin(uint32_t client = 1) {
    desk_.begin(PeerId{client}, client, request_, map_, map_.keyspaces[0], now_, &actions_);
  }
  /// Answers the member's newest poll, and moves its position by one.
  void answer(MemberNumber member, std::vector<std::string> keys, bool lost = false) {
    msg::PollChanges poll;
    for (const auto& [to, each] : actions_.to_nodes)
      if (to == member) poll = each;
    desk_.on_answer({poll.id, Answer::ok, 7, poll.position + 1, lost, false, std::move(keys)}, now_,
                    &actions_);
  }
  void pass(Duration time) { desk_.on_tick(now_ += time, &actions_); }
  const msg::ScanDone& reply() const {
    return actions_.replies.at(actions_.replies.size() - 1).second;
  }

  ClusterMap map_;
  Routing routing_{1, {}};
  uint64_t next_id_ = 1;
  WatchDesk desk_{routing_, next_id_};
  Instant now_{1h};
  msg::ClientScan request_;
  WatchDeskActions actions_;
};

TEST_F(WatchDeskTest, OneMembersNewsDoNotCrowdOutAnothers) {
  begin();
  answer(1, {"a"});
  answer(2, {"a", "b"});
  EXPECT_TRUE(actions_.replies.empty());
  answer(3, {});
  EXPECT_EQ(reply().watch.keys, (std::vector<std::string>{"a", "b"}));
  EXPECT_EQ(reply().watch.lost, "");
}

TEST_F(WatchDeskTest, AWaitingPollEndsWithTheFirstNews) {
  begin();
  for (MemberNumber member = 1; member <= 3; ++member) answer(member, {});
  EXPECT_EQ(actions_.to_nodes.back().second.wait, 5s);
  pass(4s);
  EXPECT_TRUE(actions_.replies.empty());
  answer(2, {"a"});
  EXPECT_EQ(reply().watch.keys.size(), 1u);
  EXPECT_EQ(desk_.watchers(), 0u);
}

TEST_F(WatchDeskTest, ASilentMemberKeepsItsCursor) {
  begin();
  answer(1, {"a"});
  answer(2, {});
  pass(1s);
  EXPECT_EQ(reply().watch.cursors.at(0).position, 2u);
  EXPECT_EQ(reply().watch.cursors.at(2).position, 1u);
}

TEST_F(WatchDeskTest, TheFirstPollWaitsForAPausedMember) {
  request_.watch.cursors.clear();
  begin();
  answer(1, {}, true);
  answer(2, {}, true);
  pass(999ms);
  routing_.silence().expect_event_by(now_);
  routing_.silence().on_event(now_ + 700ms);
  pass(700ms);
  EXPECT_TRUE(actions_.replies.empty());
  answer(3, {}, true);
  EXPECT_EQ(reply().watch.cursors.size(), 3u);
}

TEST_F(WatchDeskTest, ACoordinatorThatIsCutOffSaysSo) {
  begin();
  answer(1, {});
  pass(5s);
  EXPECT_EQ(reply().answer, Answer::unavailable);
}

class SplitWatchTest : public WatchDeskTest {
 protected:
  SplitWatchTest() : WatchDeskTest(map_with(6, {.n = 3, .strict = true})) {}

  /// Polls while so many replicas of partition 0 are silent.
  const msg::ScanDone& poll_without(size_t silent, const std::vector<std::string>& news = {}) {
    const std::vector<Slot>& slots = map_.placements[0].table[0].slots;
    actions_ = {};
    begin();
    for (const MemberInfo& member : map_.members)
      if (std::ranges::count(std::span(slots).first(silent), member.number, &Slot::owner) == 0)
        answer(member.number, news);
    pass(5s);
    return reply();
  }
};

TEST_F(SplitWatchTest, EachPartitionNeedsTheReplicasOfAGet) {
  EXPECT_EQ(poll_without(1).answer, Answer::ok);
  EXPECT_EQ(poll_without(2).answer, Answer::unavailable);
  EXPECT_EQ(reply().detail,
            "4 of 6 members answered, and too few of them are replicas of partition 0");
  request_.r = static_cast<uint8_t>(Quorum::all);
  EXPECT_EQ(poll_without(1).answer, Answer::unavailable);
  request_.r = static_cast<uint8_t>(Quorum::local);
  EXPECT_EQ(poll_without(1).answer, Answer::ok);
  EXPECT_EQ(poll_without(2).answer, Answer::unavailable);
}

TEST_F(SplitWatchTest, ASloppyWatchNeedsOneReplica) {
  map_.keyspaces[0].strict = false;
  EXPECT_EQ(poll_without(2).answer, Answer::ok);
  EXPECT_EQ(poll_without(3).answer, Answer::unavailable);
}

TEST_F(SplitWatchTest, TheNewsOfOtherPartitionsComeWithTheShortageUnlessItIsRefused) {
  EXPECT_EQ(poll_without(3, {"a"}).answer, Answer::ok);
  EXPECT_EQ(reply().watch.keys.size(), 1u);
  EXPECT_NE(reply().watch.shortage, "");
  request_.watch.reads_shortage = true;
  EXPECT_EQ(poll_without(3).answer, Answer::ok);
  EXPECT_NE(reply().watch.shortage, "");
  request_.watch.refuses_shortage = true;
  EXPECT_EQ(poll_without(3, {"a"}).answer, Answer::unavailable);
  EXPECT_EQ(poll_without(0, {"a"}).answer, Answer::ok);
}

TEST_F(WatchDeskTest, AChangedRingLosesChangesAndAnOlderMapServesNobody) {
  map_.placements[0].table[0].changed = ++map_.epoch;
  begin();
  for (MemberNumber member = 1; member <= 3; ++member) answer(member, {});
  EXPECT_EQ(reply().watch.lost, "partitions have moved");
  request_.watch.epoch = map_.epoch + 1;
  begin();
  EXPECT_EQ(reply().answer, Answer::stale_epoch);
}

TEST_F(WatchDeskTest, ClientsShareAFullDeskEvenly) {
  for (const uint32_t client : {1, 2})
    for (size_t i = 0; i < limits::watchers_max; ++i) begin(client);
  std::map<PeerId, size_t> refused;
  for (const auto& [client, done] : actions_.replies)
    refused[client] += done.answer == Answer::busy ? 1 : 0;
  EXPECT_EQ(refused[PeerId{1}], limits::watchers_max / 2);
  EXPECT_EQ(refused[PeerId{2}], limits::watchers_max / 2);
}

TEST_F(WatchDeskTest, WatchersAreBounded) {
  for (size_t i = 0; i <= limits::watchers_max; ++i) begin();
  EXPECT_EQ(desk_.watchers(), limits::watchers_max);
  EXPECT_EQ(reply().answer, Answer::busy);
}

TEST_F(WatchDeskTest, APollForIntentsCountsOnlyMembersThatCanHaveToldAllOfThem) {
  request_.intents = msg::IntentPoll::plain;
  const auto poll_with = [this](const std::function<void(msg::ChangesPolled*)>& change_third) {
    actions_ = {};
    begin();
    for (const auto& [member, poll] : std::exchange(actions_.to_nodes, {})) {
      msg::ChangesPolled told{poll.id, Answer::ok, 7, 1, false, false, {}, true, true, map_.epoch};
      if (member == 3) change_third(&told);
      desk_.on_answer(told, now_, &actions_);
    }
    return reply().intents;
  };
  EXPECT_EQ(poll_with([](auto*) {}).answered, (msg::Members{1, 2, 3}));
  EXPECT_EQ(poll_with([](auto* told) { ++told->epoch; }).answered, (msg::Members{1, 2}));
  EXPECT_EQ(poll_with([](auto* told) { told->knows_intents = false; }).answered,
            (msg::Members{1, 2}));
  EXPECT_EQ(poll_with([](auto* told) { told->lost = true; }).reset, msg::Members{3});
  EXPECT_TRUE(reply().intents.partitions.empty());
  request_.watch.ring = 0;
  EXPECT_EQ(poll_with([](auto*) {}).partitions.size(), map_.partitions());
}

}  // namespace
}  // namespace kv
