// What the coordinator itself decides: what it takes up at all. Its machines have their own tests.
#include "libkv/coordinator/coordinator_service.h"

#include <map>
#include <vector>

#include <gtest/gtest.h>

#include "libkv/protocol/messages/detail_codes.h"
#include "tests/kit/kept_frames.h"
#include "tests/kit/small_ring.h"
#include "tests/sim/sim_environment.h"

namespace kv {
namespace {

constexpr PeerId kClient{100};
constexpr PeerId kNode{101};

class CoordinatorServiceTest : public ::testing::Test {
 protected:
  void start(const CoordinatorSettings& settings) {
    for (MemberInfo& member : ring.map.members) {
      for (const DaemonKind daemon :
           {DaemonKind::node, DaemonKind::gossip, DaemonKind::coordinator}) {
        member.endpoints[static_cast<int>(daemon)] =
            "sim://" + std::string(to_string(daemon)) + std::to_string(member.number);
      }
    }
    ring.map.cluster = {1, 2};
    ring.map.voters = {1};
    ring.publish();
    MemberInfo own = ring.map.members[self <= ring.map.members.size() ? self - 1 : 0];
    own.number = self;
    service = std::make_unique<CoordinatorService>(process.environment(), transport, own, settings);
    msg::ViewTold told;
    told.epoch = ring.map.epoch;
    told.map = ring.view.map;
    told.liveness_version = 1;
    told.time_source = time_source;
    for (const MemberInfo& member : ring.map.members) {
      told.members.push_back({member.number, Liveness::alive, 0x0f});
    }
    give(kNode, told);
    service->on_tick(scheduler.now());
    EXPECT_EQ(hellos, ring.map.members.size()) << "each kv-node is asked for its clock";
    for (const MemberInfo& member : ring.map.members) {
      if (nodes_tell_time) give(kNode, msg::HelloDone{1, 0, "", member.number, 41, {7, 1s}});
    }
  }
  template <typename M>
  void give(PeerId from, const M& message) {
    service->on_frame(from, testing::frame_of(message), scheduler.now());
    end_turn();
  }
  void tick_after(Duration time) {
    service->on_tick(scheduler.now() + time);
    end_turn();
  }
  void end_turn() {
    service->end_of_turn(scheduler.now());
    for (auto& [to, frame] : std::exchange(transport.frames, {})) {
      receiver = to;
      ASSERT_TRUE(FrameParser(frame).for_each(*this));
    }
  }
  void put(msg::RequestId id, size_t value_bytes, Duration until = {}, uint64_t clock = 0) {
    msg::ClientPut put;
    put.until = until;
    put.clock = clock;
    put.id = id;
    put.time_left = 5s;
    put.keyspace = "t";
    put.key = SharedBytes("k");
    put.put = {1, id};
    put.value = SharedBytes(std::string(value_bytes, 'v'));
    give(kClient, put);
  }
  /// Every mint so far is refused for good, and with it its put.
  void refuse_all() {
    for (const msg::RequestId id : std::exchange(mints, {})) {
      msg::MintMade made;
      made.id = id;
      made.answer = Answer::too_many_siblings;
      give(kNode, made);
    }
  }

 public:
  void on(msg::Mint&& mint) {
    mints.push_back(mint.id);
    minter = receiver;
  }
  void on(msg::RegisterStep&& step) { steps.push_back(step.id); }
  void on(msg::ClientPut&& put) { handed_on.push_back(put.id); }
  void on(msg::Merge&& merge) { merges.push_back(merge.id); }
  void on(const msg::FrameNumber& last) { last_frames[receiver] = last.number; }
  void on(const msg::Stopping& notice) {
    (notice.is_acknowledgement ? stop_acknowledgements : stop_notices).push_back(receiver);
  }
  void on(msg::Hello&&) { ++hellos; }
  void on(msg::FindPut&&) { ++searches; }
  void on(msg::Read&& read) { reads.push_back(read.id); }
  void on(msg::PutDone&& done) { puts[done.id] = done; }
  void on(msg::GetDone&& done) { gets[done.id] = done; }
  void on(msg::ScanPage&& page) { reads.push_back(page.id); }
  void on(msg::ScanDone&& done) { pages[done.id] = done; }
  void on(msg::Ask&& ask) { asked.push_back(ask.id); }
  void on(msg::Told&& told) { answers.push_back(std::move(told)); }

 protected:
  testing::SmallRing ring{1, 1, 1, 1};
  SimScheduler scheduler;
  SimDisk disk;
  NullLog log;
  SimEnvironment process{scheduler, disk, log};
  testing::KeptFrames transport;
  std::unique_ptr<CoordinatorService> service;
  MemberNumber self = 1;
  bool nodes_tell_time = true;
  msg::TimeSource time_source = msg::TimeSource::host;
  size_t hellos = 0, searches = 0;
  std::vector<msg::RequestId> mints, merges, reads, asked, steps, handed_on;
  PeerId receiver = PeerId::none, minter = PeerId::none;  ///< Of the latest frame and mint.
  std::vector<PeerId> stop_notices, stop_acknowledgements;
  std::map<PeerId, uint64_t> last_frames;
  std::vector<msg::Told> answers;
  std::map<msg::RequestId, msg::PutDone> puts;
  std::map<msg::RequestId, msg::GetDone> gets;
  std::map<msg::RequestId, msg::ScanDone> pages;
};

TEST_F(CoordinatorServiceTest, RequestsBeyondTheWindowWaitAndThoseBeyondTheMemoryAreRefusedLater) {
  CoordinatorSettings settings;
  settings.memory_bytes = 8'000'000;
  start(settings);
  for (const msg::RequestId id : {1, 2, 3}) put(id, 600'000);
  EXPECT_EQ(mints.size(), 1U);
  EXPECT_TRUE(puts.empty());
  refuse_all();
  EXPECT_EQ(mints.size(), 1U);
  refuse_all();
  EXPECT_EQ(puts.at(2).answer, Answer::too_many_siblings);
  EXPECT_FALSE(puts.contains(3));
  scheduler.run_until(scheduler.now() + 1s);
  end_turn();
  EXPECT_EQ(puts.at(3).answer, Answer::busy);
  EXPECT_TRUE(mints.empty());
}

TEST_F(CoordinatorServiceTest, AStopRefusesTheRequestsThatWait) {
  start({});
  for (const msg::RequestId id : {1, 2, 3}) put(id, 600'000);
  service->take_no_more();
  end_turn();
  EXPECT_EQ(puts.size(), 2U);
  EXPECT_EQ(puts.at(2).detail, "this coordinator is stopping");
}

TEST_F(CoordinatorServiceTest, AGetWhoseTimeEndedInTheSocketAsksNoReplica) {
  CoordinatorSettings settings;
  settings.clock = 5;
  start(settings);
  give(kClient, msg::ClientGet{.id = 1,
                               .time_left = 5s,
                               .keyspace = "t",
                               .key = SharedBytes("k"),
                               .until = scheduler.now().time_since_epoch(),
                               .clock = 5});
  EXPECT_EQ(gets.at(1).answer, Answer::late);
  EXPECT_TRUE(reads.empty());
}

TEST_F(CoordinatorServiceTest, HedgesBeyondTheBudgetWaitUntilTheReplicasAreSilent) {
  ring = testing::SmallRing(3, 3, 2, 2);
  start({});
  for (msg::RequestId id = 1; id <= 50; ++id)
    give(kClient,
         msg::ClientGet{.id = id, .time_left = 5s, .keyspace = "t", .key = SharedBytes("k")});
  for (Duration time = 10ms; time <= 50ms; time += 10ms) tick_after(time);
  EXPECT_EQ(reads.size(), 2 * 50 + 32U);
  for (Duration time = 60ms; time <= 90ms; time += 10ms) tick_after(time);
  EXPECT_EQ(reads.size(), 3 * 50U);
}

TEST_F(CoordinatorServiceTest, APutThatWasMintedBeforeAPurgeIsReadAgain) {
  ring = testing::SmallRing(3, 3, 2, 2);
  start({});
  put(1, 10);
  msg::MintMade made;
  made.id = mints.at(0);
  made.record.siblings.emplace_back().dot = {Actor(1, 7), 1};
  made.record.context.see(made.record.siblings[0].dot);
  give(kNode, made);
  for (const msg::RequestId id : std::exchange(merges, {})) {
    msg::Merged merged;
    merged.id = id;
    merged.answer = Answer::stale_round;
    give(kNode, merged);
  }
  EXPECT_GT(searches, 0U);
  EXPECT_TRUE(puts.empty());
}

TEST_F(CoordinatorServiceTest, ItReportsEarlierWritesToAKeyspaceThatHasBecomeReadOnly) {
  const auto finishes_writes = [this] {
    give(kClient, msg::Ask{9, 1s, "coordinator", Report()});
    return answers.back().report.find("finishes_writes") != nullptr;
  };
  for (const KeyspaceKind kind : {KeyspaceKind::ap, KeyspaceKind::cp}) {
    ring = testing::SmallRing(3, 3, 2, 2);
    ring.map.keyspaces[0].kind = kind;
    hellos = 0;
    puts.clear();
    start({});
    put(1, 10);
    EXPECT_FALSE(finishes_writes());
    ring.map.keyspaces[0].is_read_only = true;
    msg::ViewTold told;
    told.epoch = ++ring.map.epoch;
    told.map = std::make_shared<const ClusterMap>(ring.map);
    told.liveness_version = 1;
    give(kNode, told);
    put(2, 10);
    EXPECT_EQ(puts[2].answer, Answer::denied);
    EXPECT_TRUE(finishes_writes());
    service->abandon_all();
    EXPECT_FALSE(finishes_writes());
  }
}

TEST_F(CoordinatorServiceTest, AGetInAGroupEndsWhenAReplicaReportsASizeThatIsNotAccepted) {
  for (const KeyspaceKind kind : {KeyspaceKind::ap, KeyspaceKind::cp}) {
    ring = testing::SmallRing(3, 3, 2, 2);
    ring.map.keyspaces[0].kind = kind;
    hellos = 0;
    gets.clear();
    start({});
    give(kClient, msg::ClientGet{.id = 1,
                                 .time_left = 5s,
                                 .keyspace = "t",
                                 .key = SharedBytes("k"),
                                 .reply_bytes_max = 10});
    msg::ReadDone size;
    size.id = std::exchange(reads, {}).at(0);
    size.record_bytes = 11;
    give(kNode, size);
    EXPECT_EQ(gets[1].answer, Answer::too_large);
    EXPECT_EQ(gets[1].needed_bytes, 11U);
    EXPECT_TRUE(reads.empty());
    EXPECT_FALSE(service->owes_answers());
  }
}

TEST_F(CoordinatorServiceTest, BeforeItStopsItAnswersWhatItHasTaken) {
  start({});
  put(1, 10);
  service->take_no_more();
  EXPECT_TRUE(service->owes_answers());
  put(2, 10);
  EXPECT_EQ(puts[2].answer, Answer::busy);
  EXPECT_EQ(puts[2].detail, "this coordinator is stopping");
  refuse_all();
  EXPECT_EQ(puts[1].answer, Answer::too_many_siblings);
  EXPECT_FALSE(service->owes_answers());
}

TEST_F(CoordinatorServiceTest, ALateCopyOfAPutThatIsAnsweredHoldsUpNoStop) {
  ring = testing::SmallRing(3, 3, 2, 2);
  start({});
  put(1, 1);
  ASSERT_EQ(mints.size(), 1u);
  msg::MintMade made;
  made.id = mints[0];
  Sibling sibling;
  sibling.dot = {Actor(1, 7), 1};
  sibling.put = {1, 1};
  sibling.value = SharedBytes("v");
  made.record.context.see(sibling.dot);
  made.record.siblings.push_back(sibling);
  give(kNode, made);
  give(kNode, msg::MintDurable{mints[0]});
  ASSERT_EQ(merges.size(), 2u);
  EXPECT_TRUE(service->owes_answers());
  msg::Merged merged;
  merged.id = merges[0];
  give(kNode, merged);
  EXPECT_EQ(puts[1].answer, Answer::ok);
  EXPECT_FALSE(service->owes_answers());
}

TEST_F(CoordinatorServiceTest, AGroupsPutsGoOnAloneWhenTheirMintsAreLate) {
  ring = testing::SmallRing(3, 3, 2, 2);
  start({});
  put(1, 1);
  put(2, 1);
  EXPECT_LE(service->next_wake(), scheduler.now() + 100ms);
  tick_after(99ms);
  EXPECT_EQ(searches, 0u);
  tick_after(100ms);
  EXPECT_EQ(searches, 6u) << "each asks all three";
}

TEST_F(CoordinatorServiceTest, AKeyLeavesABadLinkOnlyWhenNoMintOfItIsInFlight) {
  ring = testing::SmallRing(3, 3, 2, 2);
  self = 3;
  start({});
  const PeerId first_replica = transport.connect("sim://kv-node1");
  transport.lossy = first_replica;
  const auto tick = [this] {
    scheduler.run_until(scheduler.now() + 10ms);
    tick_after({});
    for (const MemberInfo& member : ring.map.members)
      give(kNode, msg::HelloDone{1, 0, "", member.number, 41, {7, 1s}});
  };
  // The link becomes bad after two seconds. The key has a mint in flight all the time.
  for (msg::RequestId id = 1; id <= 300; ++id) {
    const std::vector<msg::RequestId> earlier = std::exchange(mints, {});
    put(id, 1);
    ASSERT_EQ(minter, first_replica) << id << ": " << puts[id].detail;
    const std::vector<msg::RequestId> latest = std::exchange(mints, earlier);
    refuse_all();
    mints = latest;
    tick();
  }
  refuse_all();
  put(301, 1);
  EXPECT_EQ(minter, transport.connect("sim://kv-node2"));
}

TEST_F(CoordinatorServiceTest, ACpPutIsNotHandedOnWhileAnEarlierOneHasItsRoundsHere) {
  ring = testing::SmallRing(3, 3, 2, 2);
  ring.map.keyspaces[0].kind = KeyspaceKind::cp;
  self = 2;
  start({});
  put(1, 1);
  for (const msg::RequestId id : std::exchange(steps, {})) {
    msg::RegisterTold outbid;
    outbid.id = id;
    outbid.answer = Answer::conflict;
    give(kNode, outbid);
  }
  ASSERT_EQ(handed_on.size(), 1U) << puts[1].detail;
  transport.away = transport.connect("sim://kv-coordinator1");
  put(2, 1);
  ASSERT_FALSE(steps.empty());
  transport.away.reset();
  put(3, 1);
  msg::PutDone done;
  done.id = handed_on[0];
  give(kNode, done);
  tick_after({});
  put(4, 1);
  EXPECT_EQ(handed_on.size(), 1U);
}

TEST_F(CoordinatorServiceTest, NothingIsHandedOnToACoordinatorThatIsStopping) {
  ring = testing::SmallRing(3, 3, 2, 2);
  ring.map.keyspaces[0].kind = KeyspaceKind::cp;
  self = 2;
  start({});
  const auto outbid_all = [this] {
    for (const msg::RequestId id : std::exchange(steps, {})) {
      msg::RegisterTold outbid;
      outbid.id = id;
      outbid.answer = Answer::conflict;
      give(kNode, outbid);
    }
  };
  const PeerId first = transport.connect("sim://kv-coordinator1");
  give(kNode, msg::Stopping{1, false});
  EXPECT_EQ(stop_acknowledgements, std::vector{first});
  put(1, 1);
  outbid_all();
  EXPECT_TRUE(handed_on.empty());

  // It has stopped, and started again.
  transport.away = first;
  tick_after(10ms);
  transport.away.reset();
  outbid_all();
  EXPECT_EQ(handed_on.size(), 1U);
}

TEST_F(CoordinatorServiceTest, AStopWaitsForTheOtherCoordinatorsWithinThePatience) {
  ring = testing::SmallRing(4, 3, 2, 2);
  ring.map.keyspaces[0].kind = KeyspaceKind::cp;
  start({});
  transport.away = transport.connect("sim://kv-coordinator4");
  service->take_no_more();
  end_turn();
  EXPECT_EQ(stop_notices.size(), 2U);
  give(kNode, msg::Stopping{2, true});
  EXPECT_TRUE(service->owes_answers());
  give(kNode, msg::Stopping{3, true});
  EXPECT_FALSE(service->owes_answers());

  service->take_no_more();
  EXPECT_TRUE(service->owes_answers());
  scheduler.run_until(scheduler.now() + limits::patience_default);
  EXPECT_FALSE(service->owes_answers());
}

TEST_F(CoordinatorServiceTest, AStopWaitsForAnOpenChangeOfTheMapAndRefusesOthers) {
  start({});
  const Report wanted = Report::object().set("name", "new");
  give(kClient, msg::Ask{1, 5s, "keyspace-create", wanted});
  service->take_no_more();
  give(kClient, msg::Ask{2, 5s, "keyspace-create", wanted});
  ASSERT_EQ(answers.size(), 1U);
  EXPECT_EQ(answers[0].answer, Answer::busy) << answers[0].detail;
  EXPECT_TRUE(service->owes_answers());
  tick_after(5s);
  EXPECT_FALSE(service->owes_answers());
}

TEST_F(CoordinatorServiceTest, AStopReturnsTheLastFrameNumberOfEachRecentClient) {
  start({});
  const PeerId forgotten{1000}, idle{1001};
  uint64_t next_client = 2000;
  const auto serve_others = [&] {
    for (int i = 0; i < 20'000; ++i) give(PeerId{next_client++}, msg::FrameNumber{1});
  };
  give(forgotten, msg::FrameNumber{3});
  serve_others();
  give(idle, msg::FrameNumber{4});
  give(kClient, msg::FrameNumber{5});
  serve_others();
  give(kClient, msg::FrameNumber{6});
  service->abandon_all();
  end_turn();
  EXPECT_FALSE(last_frames.contains(forgotten));
  EXPECT_EQ(last_frames[idle], 4U);
  EXPECT_EQ(last_frames[kClient], 6U);
  put(1, 1);
  EXPECT_TRUE(mints.empty());
}

TEST_F(CoordinatorServiceTest, AStopAnswersTheRequestsOfGroups) {
  start({});
  put(1, 1);
  msg::ClientGet get;
  get.id = 2;
  get.time_left = 5s;
  get.keyspace = "t";
  get.key = SharedBytes("k");
  give(kClient, get);
  service->abandon_all();
  end_turn();
  EXPECT_EQ(puts.at(1).answer, Answer::unknown);
  EXPECT_EQ(gets.at(2).answer, Answer::unavailable);
  EXPECT_FALSE(service->owes_answers());
}

/// What it would be sent might wait for it for long, and leave the put in doubt.
TEST_F(CoordinatorServiceTest, ANodeToWhichThereIsNoConnectionIsNotAsked) {
  start({});
  transport.all_away = true;
  put(1, 10);
  EXPECT_TRUE(mints.empty());
  ASSERT_EQ(puts.count(1), 1u);
  EXPECT_EQ(puts[1].answer, Answer::unavailable);
  transport.all_away = false;
  put(2, 10);
  EXPECT_EQ(mints.size(), 1u);
}

TEST_F(CoordinatorServiceTest, WhatAnEarlierTryMadeIsAskedForThoughThereIsNoConnection) {
  start({});
  transport.all_away = true;
  msg::ClientPut again;
  again.id = 1;
  again.time_left = 5s;
  again.keyspace = "t";
  again.key = SharedBytes("k");
  again.put = {1, 1};
  again.try_number = 1;
  again.in_doubt = true;
  again.earlier_left = 1s;
  give(kClient, again);
  EXPECT_EQ(searches, 1u);
  EXPECT_TRUE(mints.empty() && puts.empty()) << "the kv-node may still make the earlier try";
}

// Its record may have siblings of the keyspace that was emptied.
TEST_F(CoordinatorServiceTest, APutFromBeforeAKeyspaceWasEmptiedIsNotPlannedAnew) {
  start({});
  for (const bool is_emptied : {false, true}) {
    put(1, 10);
    ASSERT_EQ(mints.size(), 1u);
    ring.map.epoch += 1;
    if (is_emptied) {
      ring.map.keyspaces[0].id += 1;
      ring.map.keyspaces[0].created = ring.map.epoch;
    }
    msg::MintMade late;
    late.id = std::exchange(mints, {})[0];
    late.answer = Answer::stale_epoch;
    late.epoch = ring.map.epoch;
    give(kNode, late);
    msg::ViewTold told;
    told.epoch = ring.map.epoch;
    told.map = ring.publish().map;
    told.liveness_version = 1;
    give(kNode, told);
    EXPECT_EQ(mints.size(), is_emptied ? 0u : 1u);
    refuse_all();
    EXPECT_EQ(std::exchange(puts, {})[1].answer,
              is_emptied ? Answer::unavailable : Answer::too_many_siblings);
  }
}

// It would take all others for dead, and answer with what stand-ins have: nothing.
TEST_F(CoordinatorServiceTest, AMemberThatHasLeftServesNobody) {
  self = 9;
  start({});
  put(1, 10);
  ASSERT_EQ(puts.count(1), 1u);
  EXPECT_EQ(puts[1].answer, Answer::no_map);
  EXPECT_EQ(puts[1].detail, "member 9 is not in the cluster any more");
}

TEST_F(CoordinatorServiceTest, NothingIsMintedBeforeTheNodesClockIsKnown) {
  nodes_tell_time = false;
  start({});
  put(1, 10);
  EXPECT_TRUE(mints.empty());
  EXPECT_EQ(puts[1].answer, Answer::unavailable);
  give(kNode, msg::HelloDone{1, 0, "", 1, 41, {7, 1s}});
  put(2, 10);
  EXPECT_EQ(mints.size(), 1u);
}

// It lay in this coordinator's socket while its client turned to another.
TEST_F(CoordinatorServiceTest, APutWhoseTimeIsOverIsNotBegun) {
  CoordinatorSettings settings;
  settings.clock = 5;
  start(settings);
  const Duration now = scheduler.now().time_since_epoch();
  put(1, 10, now, 5);
  EXPECT_EQ(puts[1].answer, Answer::late);
  EXPECT_TRUE(mints.empty());
  put(4, 10, now + 1250ms, 5);
  EXPECT_EQ(puts[4].answer, Answer::late) << "three quarters of its time have passed";
  put(2, 10, now + 1251ms, 5);
  EXPECT_EQ(mints.size(), 1u);
  put(3, 10, now, 6);
  EXPECT_EQ(mints.size(), 2u) << "another host's clock says nothing here";
}

TEST_F(CoordinatorServiceTest, AfterAPauseAPutWithoutADeadlineCountsAsSentBeforeIt) {
  CoordinatorSettings settings;
  settings.clock = 5;
  start(settings);
  scheduler.run_until(scheduler.now() + 10s);
  put(1, 10);
  put(2, 10, 100h, 6);
  EXPECT_EQ(puts[1].answer, Answer::late);
  EXPECT_EQ(puts[2].answer, Answer::late);
  put(3, 10, scheduler.now().time_since_epoch() + 5s, 5);
  EXPECT_EQ(mints.size(), 1U) << "its deadline proves that it is new";
  refuse_all();
  for (int i = 0; i < 51; ++i) {
    scheduler.run_until(scheduler.now() + 10ms);
    tick_after(0s);
  }
  put(4, 10);
  EXPECT_NE(puts[4].answer, Answer::late) << "the backlog has been read";
}

TEST_F(CoordinatorServiceTest, APauseThatLeavesAPutEnoughTimeDoesNotRefuseIt) {
  start({});
  scheduler.run_until(scheduler.now() + 3s);
  put(1, 10);
  EXPECT_EQ(mints.size(), 1U);
}

TEST(PauseBacklog, APauseAtTheEndOfAWindowGetsItsOwn) {
  PauseBacklog backlog;
  const Instant first(1h), second = first + 10s + 499ms;
  backlog.on_pause(first, 10s, first + 10s);
  backlog.on_pause(second, 9s, second + 9s);
  EXPECT_EQ(backlog.since(second + 9s), first);
  EXPECT_EQ(backlog.since(second + 9s + 400ms), second);
}

TEST(PauseBacklog, OutlastsFurtherPausesButNotSteadyThrottling) {
  PauseBacklog backlog;
  const Instant begin(1h);
  backlog.on_pause(begin, 10s, begin + 10s);
  backlog.on_pause(begin + 10s, 20s, begin + 30s);
  backlog.on_pause(begin + 30s, 1s, begin + 31s);
  Instant now = begin + 31s;
  EXPECT_EQ(backlog.since(now + 400ms), begin);
  for (int i = 0; i < 7; ++i) {
    now += 100ms;
    backlog.on_pause(now - 90ms, 90ms, now);
  }
  EXPECT_FALSE(backlog.since(now));
}

TEST_F(CoordinatorServiceTest, RecordsThatCameForGetsCount) {
  CoordinatorSettings settings;
  settings.memory_bytes = 4'000'000;
  ring = testing::SmallRing(3, 3, 2, 2);
  start(settings);
  msg::ClientGet get;
  get.id = 1;
  get.time_left = 5s;
  get.keyspace = "t";
  get.key = SharedBytes("k");
  give(kClient, get);
  ASSERT_EQ(reads.size(), 2u);
  msg::ReadDone done;
  done.id = reads[0];
  done.epoch = 41;
  done.has_record = true;
  Sibling sibling;
  sibling.dot = {Actor(1, 7), 1};
  sibling.value = SharedBytes(std::string(999'000, 'v'));
  done.record.context.see(sibling.dot);
  done.record.siblings.push_back(sibling);
  done.digest = digest_of(done.record);
  give(kNode, done);
  put(2, 200'000);
  EXPECT_TRUE(mints.empty());
  msg::ReadDone same;
  same.id = reads[1];
  same.epoch = 41;
  same.digest = done.digest;
  give(kNode, same);
  EXPECT_EQ(gets[1].answer, Answer::ok);
  EXPECT_EQ(mints.size(), 1u);
}

TEST_F(CoordinatorServiceTest, WhileSlowClientsHoldAQuarterOfTheMemoryOnlySmallReadsAreServed) {
  const CoordinatorSettings settings;
  start(settings);
  msg::RequestId id = 0;
  // Returns the answers to a get and to a scan of one value.
  const auto read = [&](PeerId client, size_t bytes) {
    Record record;
    Sibling& sibling = record.siblings.emplace_back();
    sibling.dot = {Actor(1, 7), 1};
    sibling.value = SharedBytes(std::string(bytes, 'v'));
    record.context.see(sibling.dot);
    const SharedBytes key("k");
    give(client, msg::ClientGet{.id = ++id, .time_left = 5s, .keyspace = "t", .key = key});
    msg::ReadDone done;
    done.id = reads.back();
    done.epoch = 41;
    done.digest = digest_of(record);
    done.has_record = true;
    done.record = record;
    give(kNode, done);
    msg::ClientScan scan;
    scan.id = ++id;
    scan.time_left = 5s;
    scan.keyspace = "t";
    give(client, scan);
    msg::ScanPageDone page;
    page.id = reads.back();
    page.epoch = 41;
    page.records.push_back({key, record});
    page.exhausted = true;
    give(kNode, page);
    return std::pair(gets.at(id - 1).answer, pages.at(id).answer);
  };
  constexpr std::pair kServed(Answer::ok, Answer::ok), kRefused(Answer::busy, Answer::busy);
  transport.lagging = PeerId{99};
  EXPECT_EQ(read(PeerId{99}, 100), kServed);
  Instant now = scheduler.now();
  for (const size_t missing : {1U, 0U, 1U}) {
    transport.lagging_bytes = settings.memory_bytes / 4 - missing;
    service->end_of_turn(now += 100ms);
    EXPECT_EQ(read(kClient, 100), kServed);
    EXPECT_EQ(read(kClient, 100'000), missing > 0 ? kServed : kRefused);
    EXPECT_FALSE(pages.at(id).detail.starts_with(kOverloadedMark)) << "the client would stay here";
  }
}

// A client gives each of five endpoints a fifth of its five seconds.
TEST_F(CoordinatorServiceTest, WhatExplainGathersIsToldWhileItsAskerListens) {
  ring = testing::SmallRing(5, 3, 2, 2);
  start({});
  msg::Ask ask;
  ask.id = 1;
  ask.time_left = 1s;
  ask.verb = "explain";
  ask.arguments = Report::object().set("keyspace", "t").set("key", "k");
  give(kClient, ask);
  ASSERT_EQ(asked.size(), 5u);
  for (size_t member = 1; member <= 3; ++member) {
    msg::Told answer;
    answer.id = asked[member - 1];
    answer.report = Report::object().set("found_in", "nowhere");
    give(kNode, answer);
  }
  tick_after(600ms);
  ASSERT_EQ(answers.size(), 1u);
  EXPECT_EQ(answers[0].answer, Answer::ok);
  const Report& replicas = *answers[0].report.find("replicas");
  EXPECT_EQ(replicas.find("3")->find("error"), nullptr);
  EXPECT_EQ(replicas.find("4")->find("error")->as_text(), "unavailable");
  EXPECT_EQ(replicas.find("5")->find("error")->as_text(), "unavailable");
}

TEST_F(CoordinatorServiceTest, InADisputeOnlyPutsThatNeedTheTimeAreRefused) {
  time_source = msg::TimeSource::disputed;
  for (const std::string_view kind : {"ttl", "lww", "plain"}) {
    ring = testing::SmallRing(3, 3, 2, 2);
    ring.map.keyspaces[0].last_write_wins = kind == "lww";
    if (kind == "ttl") ring.map.keyspaces[0].ttl = 1h;
    hellos = 0;
    puts.clear();
    start({});
    put(1, 1);
    EXPECT_EQ(mints.size(), kind == "plain" ? 1u : 0u) << kind;
    if (kind == "plain") continue;
    EXPECT_EQ(puts[1].answer, Answer::unavailable);
    EXPECT_EQ(puts[1].detail, kTimeIsDisputed);
  }
}

}  // namespace
}  // namespace kv
