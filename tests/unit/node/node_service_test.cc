// What kv-node decides beside its replica: by which map it serves, and when.
#include "libkv/node/node_service.h"

#include <map>
#include <optional>

#include <gtest/gtest.h>

#include "libkv/node/formats/stored_map.h"
#include "libkv/wire/frame_codec.h"
#include "tests/kit/kept_frames.h"
#include "tests/kit/memory_engine.h"
#include "tests/kit/small_ring.h"
#include "tests/sim/sim_environment.h"

namespace kv {
namespace {

constexpr PeerId kGossip{100};
constexpr PeerId kCoordinator{101};
constexpr Duration kShowInterval = 500ms;
constexpr Duration kShowAgainInterval = 2500ms;

class NodeServiceTest : public ::testing::Test {
 protected:
  NodeServiceTest() {
    ring.map.cluster = {1, 2};
    ring.map.voters = {1};
  }
  void SetUp() override { start(); }
  void TearDown() override { end(); }

  void start() {
    process.emplace(scheduler, disk, log);
    Environment& environment = process->environment();
    auto opened = DataDirectory::open(environment, "node", DaemonKind::node, 1);
    ASSERT_TRUE(opened) << opened.error().what;
    directory = std::move(*opened);
    engine = open_memory_engine(environment, directory->meta(), "node", {}).value();
    auto made = NodeService::open(environment, transport, *directory, *engine, ring.map.members[0],
                                  NodeSettings{});
    ASSERT_TRUE(made) << made.error().what;
    service = std::move(*made);
    run();
  }
  /// Killed.
  void end() {
    process->kill();
    service.reset();
    engine.reset();
    directory.reset();
    process.reset();
  }
  /// What was begun beside the loop ends.
  void run() {
    while (scheduler.run_one()) {
    }
    end_turn();
  }
  void tick_after(Duration time) {
    scheduler.run_until(scheduler.now() + time);
    service->on_tick(scheduler.now());
    end_turn();
  }
  template <typename M>
  void give(PeerId from, const M& message) {
    service->on_frame(from, testing::frame_of(message), scheduler.now());
    end_turn();
  }
  void end_turn() {
    service->end_of_turn(scheduler.now());
    for (auto& [to, frame] : std::exchange(transport.frames, {}))
      ASSERT_TRUE(FrameParser(frame).for_each(*this));
  }
  void tell_map(Epoch epoch) {
    ring.map.epoch = epoch;
    msg::ViewTold told;
    told.epoch = epoch;
    told.map = ring.publish().map;
    give(kGossip, told);
  }
  void read(msg::RequestId id, Epoch epoch) {
    msg::Read read;
    read.id = id;
    read.epoch = epoch;
    read.time_left = 5s;
    read.keyspace = 7;
    read.key = SharedBytes("k");
    give(kCoordinator, read);
  }
  Epoch kept_epoch() {
    const auto kept = read_stored_map(directory->meta());
    EXPECT_TRUE(kept);
    return *kept ? (*kept)->epoch : 0;
  }

 public:
  void on(msg::ReadDone&& done) {
    reads[done.id] = done.answer;
    refilling = done.refilling;
  }
  void on(msg::Misaddressed&& refusal) { misaddressed = refusal.meant; }
  void on(msg::StartShown&& start) {
    shown = start.id;
    was_judged = start.was_judged;
  }

 protected:
  testing::SmallRing ring{1, 1, 1, 1};
  SimScheduler scheduler;
  SimDisk disk;
  NullLog log;
  std::optional<SimEnvironment> process;
  testing::KeptFrames transport;
  std::unique_ptr<DataDirectory> directory;
  std::unique_ptr<Engine> engine;
  std::unique_ptr<NodeService> service;
  std::map<msg::RequestId, Answer> reads;
  bool refilling = false;         ///< By the last read's answer.
  msg::RequestId shown = 0;       ///< The last start that was shown.
  bool was_judged = false;        ///< As it was shown.
  MemberNumber misaddressed = 0;  ///< Whom the last refused frame was meant for.
};

// The metadata's file may be held by a flush, or by somebody who reads it.
TEST_F(NodeServiceTest, ReadsDoNotWaitWhileANewerMapIsBeingKept) {
  tell_map(41);
  run();
  tell_map(42);
  read(1, 41);
  EXPECT_EQ(reads.count(1), 1u);
  EXPECT_EQ(reads[1], Answer::ok);
  EXPECT_EQ(kept_epoch(), 41u);
  // One that was planned with it does: served now, it could not be held to after a crash.
  read(2, 42);
  EXPECT_EQ(reads.count(2), 0u);
  run();
  EXPECT_EQ(reads[2], Answer::ok);
  EXPECT_EQ(service->replica().epoch(), 42u);
  EXPECT_EQ(kept_epoch(), 42u);
}

TEST_F(NodeServiceTest, OfMapsThatComeWhileOneIsBeingKeptTheNewestIsTaken) {
  for (Epoch epoch = 41; epoch <= 44; ++epoch) tell_map(epoch);
  EXPECT_EQ(service->replica().epoch(), 0u);
  run();
  EXPECT_EQ(service->replica().epoch(), 44u);
  EXPECT_EQ(kept_epoch(), 44u);
}

TEST_F(NodeServiceTest, ARestartServesByTheMapThatItServedByBefore) {
  tell_map(41);
  run();
  tell_map(42);  // Not kept, and nobody was served by it.
  end();
  start();
  EXPECT_EQ(service->replica().epoch(), 41u);
  EXPECT_EQ(directory->cluster(), ring.map.cluster);
}

TEST_F(NodeServiceTest, AMapThatCouldNotBeKeptIsTriedAgain) {
  disk.fail_nth(1, FaultKind::no_space, false);
  tell_map(41);
  run();
  EXPECT_EQ(service->replica().epoch(), 0u);
  EXPECT_TRUE(directory->cluster().is_none());
  tick_after(limits::metadata_retry_interval);
  run();
  EXPECT_EQ(service->replica().epoch(), 41u);
  EXPECT_EQ(kept_epoch(), 41u);
}

/// Whether the disk was wiped is known to the voters. Until they have said, its copies count for no
/// strict read.
class DoubtTest : public NodeServiceTest {
 protected:
  void SetUp() override {
    NodeServiceTest::SetUp();
    tell_map(41);
    run();
    EXPECT_TRUE(is_in_doubt());
  }
  bool is_in_doubt() { return refills() && !service->start().is_judged(); }
  bool refills() {
    read(1, service->replica().epoch());
    return refilling;
  }
  void judge_if_shown() {
    tick_after(kShowInterval);
    give(kGossip, msg::StartJudged{shown, true, 4, 4, 4, false});
  }
  /// The start is shown, and so many of four voters answer.
  void judge(uint8_t answered) {
    shown = 0;
    tick_after(kShowAgainInterval);
    ASSERT_NE(shown, 0u);
    msg::StartJudged judged;
    judged.id = shown;
    judged.answered = judged.yes = answered;
    judged.voters = 4;
    judged.known = answered > 2;
    give(kGossip, judged);
  }
};

TEST_F(DoubtTest, HalfOfTheVotersDoNotEndIt) {
  judge(2);
  EXPECT_TRUE(is_in_doubt());
  judge(3);
  EXPECT_FALSE(refills());
}

TEST_F(DoubtTest, NoLengthOfTimeEndsIt) {
  for (int i = 0; i < 200; ++i) judge(2);
  EXPECT_TRUE(is_in_doubt());
}

TEST_F(DoubtTest, AVoterThatAnswersLateCanStillReportTheDirectoryAsBehind) {
  judge(3);
  tick_after(kShowAgainInterval);
  give(kGossip, msg::StartJudged{shown, true, 3, 4, 4, true, 9});
  run();
  judge(4);
  EXPECT_TRUE(service->start().is_judged());
  EXPECT_EQ(service->start().lineage().base, 9u);
  EXPECT_TRUE(refills());
}

TEST_F(DoubtTest, AVerdictThatOvertakesTheMapCoversThePartitionsOfThatMap) {
  tick_after(kShowAgainInterval);
  give(kGossip, msg::StartJudged{shown, false, 0, 4, 4, true, 9});
  run();
  tick_after(kShowAgainInterval);
  FrameBuilder builder;
  builder.add(msg::StartJudged{shown, true, 4, 4, 4, false});
  service->on_frame(kGossip, builder.take({ring.map.cluster, 42}), scheduler.now());
  run();
  ASSERT_TRUE(service->start().is_judged());
  const size_t before = service->replica().lacking().size();
  ring.map.placements.push_back(ring.map.placements[0]);
  ++ring.map.placements.back().id;
  tell_map(42);
  run();
  ASSERT_GT(before, 0u);
  EXPECT_EQ(service->replica().lacking().size(), 2 * before);
}

TEST_F(DoubtTest, WhoDidNotAnswerIsShownTheStartAgain) {
  judge(3);
  EXPECT_FALSE(service->start().is_held_by_all());
  tick_after(kShowInterval);  // At once, and then from time to time.
  EXPECT_TRUE(was_judged);
  for (int i = 0; i < 2; ++i) {
    shown = 0;
    tick_after(kShowAgainInterval);
    ASSERT_NE(shown, 0u);
    msg::StartJudged judged{shown, true, 3, 3, 4, false};
    if (i == 1) judged.yes = judged.answered = 4;
    give(kGossip, judged);
  }
  shown = 0;
  tick_after(kShowAgainInterval);
  EXPECT_EQ(shown, 0u) << "all hold it";
}

// Else a voter with an empty disk would take this directory, wiped later, for that of a new member.
TEST_F(DoubtTest, VotersWithNewStoresAreShownTheStartOnceMore) {
  judge(4);
  EXPECT_TRUE(service->start().is_held_by_all());
  tell_map(42);
  run();
  shown = 0;
  tick_after(kShowInterval);
  EXPECT_EQ(shown, 0u) << "the voters are the same";
  ring.map.members[0].store_id += 1;
  tell_map(43);
  run();
  EXPECT_FALSE(service->start().is_held_by_all());
  judge(4);
  EXPECT_TRUE(was_judged);
  EXPECT_TRUE(service->start().is_held_by_all());
  EXPECT_FALSE(refills()) << "what it holds counts all the while";
}

TEST_F(DoubtTest, TheStartIsRenewedOnlyAfterWrites) {
  judge(4);
  const auto start_after = [this](Duration time) {
    tick_after(time);
    run();
    return service->start().lineage().present().number;
  };
  start_after(10s);
  judge_if_shown();
  const uint64_t idle = start_after(10s);
  EXPECT_EQ(start_after(10s), idle);
  WriteBatch batch;
  batch.put("\xff", "v");
  ASSERT_TRUE(engine->apply(batch, Durability::always));
  end_turn();
  run();
  EXPECT_EQ(start_after(10s), idle + 1);
}

TEST_F(NodeServiceTest, ARequestForAnotherMemberIsRefused) {
  tell_map(41);
  run();
  for (const MemberNumber meant : msg::Members{2, 1}) {
    FrameBuilder builder;
    msg::Read read;
    read.id = meant;
    read.epoch = 41;
    read.time_left = 5s;
    read.keyspace = 7;
    read.key = SharedBytes("k");
    builder.add(read);
    service->on_frame(kCoordinator, builder.take({ring.map.cluster, 41, 1, meant}),
                      scheduler.now());
    end_turn();
  }
  EXPECT_EQ(reads, (std::map<msg::RequestId, Answer>{{1, Answer::ok}}));
  EXPECT_EQ(misaddressed, 2);
}

TEST_F(NodeServiceTest, AMapOfAnotherClusterIsNotTaken) {
  tell_map(41);
  run();
  ring.map.cluster = {3, 4};
  tell_map(42);
  run();
  EXPECT_EQ(service->replica().epoch(), 41u);
}

}  // namespace
}  // namespace kv
