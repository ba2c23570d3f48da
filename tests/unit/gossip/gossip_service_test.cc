// Three kv-gossips on a simulated network and simulated disks: what the wiring must do. The rules
// themselves are tested at the machines.
#include "libkv/gossip/gossip_service.h"

#include <algorithm>
#include <optional>

#include <gtest/gtest.h>

#include "libkv/protocol/heartbeat_limits.h"
#include "libkv/ring/map_change.h"
#include "tests/sim/sim_environment.h"
#include "tests/sim/sim_network.h"

namespace kv {
namespace {

Endpoint endpoint_of(MemberNumber member) {
  return "sim://gossip" + std::to_string(member);
}

MemberInfo info_of(MemberNumber member) {
  MemberInfo info;
  info.number = member;
  info.labels = {"dc", "r" + std::to_string(member), "h" + std::to_string(member)};
  info.endpoints[static_cast<int>(DaemonKind::gossip)] = endpoint_of(member);
  return info;
}

class KeptLog final : public Log {
 public:
  void write(LogLevel, std::string_view line) override { lines_.emplace_back(line); }
  size_t count(std::string_view line) const {
    return static_cast<size_t>(std::count(lines_.begin(), lines_.end(), line));
  }

 private:
  std::vector<std::string> lines_;
};

/// One kv-gossip: a process with its disk, which outlives it.
struct Member {
  explicit Member(MemberNumber n) : number(n), disk(n) {}
  const MemberNumber number;
  SimDisk disk;
  std::unique_ptr<SimEnvironment> environment;
  std::unique_ptr<SimProcess> process;
  std::unique_ptr<DataDirectory> directory;
  std::unique_ptr<GossipService> service;

  void stop() {
    if (process) process->detach();
    service = nullptr;
    directory = nullptr;
    process = nullptr;
    environment = nullptr;
  }
};

/// A process that asks and keeps the answers.
class Questioner final : public LoopHandler {
 public:
  Questioner(SimNetwork& network, SimHost host)
      : process_(network, host, "sim://asker" + std::to_string(host)), outbox_(process_) {
    process_.drive(this);
  }
  ~Questioner() override { process_.detach(); }

  template <typename M>
  void ask(MemberNumber member, const M& message) {
    process_.in_turn(
        [this, member, message] { outbox_.add(process_.connect(endpoint_of(member)), message); });
  }
  void on(msg::Proposed&& m) { proposed = std::move(m); }
  void on(msg::ViewTold&& m) {
    if (m.map) map = m.map;
    if (!m.members.empty()) members = m.members;
    liveness_version = m.liveness_version;
    cluster_time = m.cluster_time;
  }
  void on(msg::StartJudged&& m) { judged = m; }
  void on(msg::Introduced&& m) { introduced = std::move(m); }
  void on(msg::Told&& m) { told = std::move(m); }

  void on_frame(PeerId, Frame frame, Instant) override {
    EXPECT_TRUE(FrameParser(frame).for_each(*this));
  }
  Instant next_wake() const override { return Instant::max(); }
  void on_tick(Instant) override {}
  void end_of_turn(Instant) override { outbox_.flush(); }

  std::optional<msg::Proposed> proposed;
  MapPointer map;
  std::vector<msg::MemberSeen> members;
  uint64_t liveness_version = 0;
  WallTime cluster_time{};
  std::optional<msg::StartJudged> judged;
  std::optional<msg::Introduced> introduced;
  std::optional<msg::Told> told;

 private:
  SimProcess process_;
  Outbox outbox_;
};

class GossipServiceTest : public ::testing::Test {
 protected:
  void SetUp() override {
    for (const auto& member : members_) start(*member);
  }
  void TearDown() override {
    for (const auto& member : members_) member->stop();
  }

  void start(Member& member) {
    SimProcessOptions options;
    options.seed = ++starts_;
    member.environment = std::make_unique<SimEnvironment>(scheduler_, member.disk, log_, options);
    member.process =
        std::make_unique<SimProcess>(network_, member.number, endpoint_of(member.number));
    Environment& environment = member.environment->environment();
    auto directory = DataDirectory::open(environment, "data", DaemonKind::gossip, member.number);
    ASSERT_TRUE(directory) << directory.error().what;
    member.directory = std::move(*directory);
    auto service = GossipService::open(environment, *member.process, *member.directory,
                                       info_of(member.number), settings_);
    ASSERT_TRUE(service) << service.error().what;
    member.service = std::move(*service);
    member.process->drive(member.service.get());
  }

  void run(Duration span) { scheduler_.run_until(scheduler_.now() + span); }

  ClusterMap first_map() {
    ClusterMap map;
    map.cluster = {5, 6};
    map.epoch = 1;
    map.partition_bits = 0;
    for (const auto& member : members_) {
      MemberInfo info = info_of(member->number);
      info.store_id = member->directory->store_id();
      map.members.push_back(info);
      map.voters.push_back(member->number);
    }
    map.reason = "kv-init";
    return map;
  }

  Answer propose(MemberNumber at, ClusterMap map) {
    asker_.proposed.reset();
    asker_.ask(at, msg::Propose{1, 3s, std::make_shared<const ClusterMap>(std::move(map)),
                                kOwnCapabilities});
    run(4s);
    return asker_.proposed ? asker_.proposed->answer : Answer::late;
  }

  GossipSettings settings_;
  uint64_t starts_ = 0;
  SimScheduler scheduler_;
  SimNetwork network_{scheduler_, 1};
  KeptLog log_;
  std::unique_ptr<Member> members_[3] = {std::make_unique<Member>(MemberNumber{1}),
                                         std::make_unique<Member>(MemberNumber{2}),
                                         std::make_unique<Member>(MemberNumber{3})};
  Questioner asker_{network_, 1};
};

TEST_F(GossipServiceTest, IntroducesItself) {
  asker_.ask(2, msg::Introduce{7});
  run(10ms);
  ASSERT_TRUE(asker_.introduced);
  EXPECT_EQ(asker_.introduced->member.number, 2);
  EXPECT_EQ(asker_.introduced->member.store_id, members_[1]->directory->store_id());
  EXPECT_TRUE(asker_.introduced->cluster.is_none());
}

/// Hands each frame on as if the process had stalled for a second since its turn began.
class StallingLoop final : public LoopHandler {
 public:
  explicit StallingLoop(LoopHandler& service) : service_(service) {}
  void on_frame(PeerId from, Frame frame, Instant now) override {
    service_.on_frame(from, std::move(frame), now - 1s);
  }
  Instant next_wake() const override { return service_.next_wake(); }
  void on_tick(Instant now) override { service_.on_tick(now); }
  void end_of_turn(Instant now) override { service_.end_of_turn(now); }

 private:
  LoopHandler& service_;
};

TEST_F(GossipServiceTest, AStallWithinATurnDoesNotSetTheTimeAhead) {
  ASSERT_EQ(propose(1, first_map()), Answer::ok);
  Member& member = *members_[0];
  StallingLoop stalling(*member.service);
  member.process->drive(&stalling);
  run(1s);
  asker_.ask(1, msg::Watch{DaemonKind::coordinator, 1});
  run(10ms);
  const WallTime right = member.environment->environment().clock.wall();
  EXPECT_LE(std::chrono::abs(asker_.cluster_time - right), limits::clock_tolerance);
  member.stop();
}

TEST_F(GossipServiceTest, TheFirstMapReachesAllAndSurvivesARestart) {
  EXPECT_EQ(propose(1, first_map()), Answer::ok);
  for (const auto& member : members_) {
    ASSERT_NE(member->service->map(), nullptr);
    member->stop();
  }
  for (const auto& member : members_) start(*member);
  for (const auto& member : members_) {
    ASSERT_NE(member->service->map(), nullptr);
    EXPECT_EQ(member->service->map()->epoch, 1u);
  }
  ClusterMap second = *members_[0]->service->map();
  ++second.epoch;
  second.reason = "second";
  EXPECT_EQ(propose(3, second), Answer::ok);
  second.reason = "another second";
  EXPECT_EQ(propose(2, second), Answer::conflict);
}

// Started alone, it has counted as many starts as the others know, so their heartbeats tell
// nothing.
TEST_F(GossipServiceTest, AnOldStoreGetsANewIdBeforeItVotesAgain) {
  ASSERT_EQ(propose(1, first_map()), Answer::ok);
  Member& member = *members_[2];
  const uint64_t store = member.directory->store_id();
  const auto restart = [&](const DiskImage* image) {
    member.stop();
    if (image != nullptr) member.disk.restore(*image);
    start(member);
    run(4s);
  };
  const DiskImage backup = member.disk.snapshot();
  restart(nullptr);
  EXPECT_EQ(member.directory->store_id(), store);
  for (const size_t other : {0, 1}) members_[other]->stop();
  restart(&backup);
  restart(nullptr);
  for (const size_t other : {0, 1}) start(*members_[other]);
  run(10s);
  EXPECT_NE(member.directory->store_id(), store);
  EXPECT_EQ(members_[0]->service->map()->member(3)->store_id, member.directory->store_id());
}

TEST_F(GossipServiceTest, AMemberWithADaemonThatIsTooOldIsIgnoredUntilItIsUpgraded) {
  ASSERT_EQ(propose(1, first_map()), Answer::ok);
  const auto run_node_of_member_3 = [this](Capabilities capabilities) {
    asker_.ask(3, msg::Watch{DaemonKind::node, 3, 0, 0, false, capabilities});
    run(1s);
    asker_.ask(1, msg::Watch{DaemonKind::coordinator, 1, 0, 0, false, kOwnCapabilities});
    run(100ms);
    return asker_.members.at(2);
  };
  const msg::MemberSeen old = run_node_of_member_3(1022);
  EXPECT_EQ(old.liveness, Liveness::down);
  EXPECT_TRUE(is_too_old(old.release));
  const auto change_at = [this](MemberNumber member) {
    return propose(member, *with_weight(*members_[member - 1]->service->map(), 2, 6 + member));
  };
  EXPECT_NE(change_at(3), Answer::ok);
  EXPECT_EQ(change_at(1), Answer::ok);

  const msg::MemberSeen upgraded = run_node_of_member_3(kOwnCapabilities);
  EXPECT_EQ(upgraded.liveness, Liveness::alive);
  EXPECT_EQ(upgraded.release, kOwnRelease);
  run(5s);
  EXPECT_EQ(*members_[2]->service->map(), *members_[0]->service->map());
}

TEST_F(GossipServiceTest, AProposalThatLostWhileItsFirstVoterWasSilentIsAConflict) {
  ClusterMap map = first_map();
  map.voters = {1, 2};
  ASSERT_EQ(propose(1, map), Answer::ok);
  // Member 3 passes the proposal on to voter 1, which does not get it, and a second later to 2.
  network_.cut(3, 1);
  asker_.ask(3, msg::Propose{9, 3s, std::make_shared<const ClusterMap>(*with_weight(map, 3, 5)),
                             kOwnCapabilities});
  run(100ms);
  network_.heal_all();
  for (const uint32_t weight : {2u, 3u}) {
    map = *with_weight(map, 1, weight);
    asker_.ask(1, msg::Propose{1, 3s, std::make_shared<const ClusterMap>(map), kOwnCapabilities});
    run(300ms);
  }
  ASSERT_EQ(members_[1]->service->map()->epoch, 3u);
  run(1s);
  ASSERT_TRUE(asker_.proposed);
  EXPECT_EQ(asker_.proposed->id, 9u);
  EXPECT_EQ(asker_.proposed->answer, Answer::conflict);
}

TEST_F(GossipServiceTest, AProposalWaitsForTheMapThatItWasMadeFrom) {
  ASSERT_EQ(propose(1, first_map()), Answer::ok);
  const ClusterMap second = *with_weight(first_map(), 1, 2);
  const ClusterMap third = *with_weight(second, 1, 3);
  EXPECT_EQ(propose(2, third), Answer::unavailable);
  asker_.ask(2, msg::Propose{9, 3s, std::make_shared<const ClusterMap>(third), kOwnCapabilities});
  run(100ms);
  propose(1, second);
  EXPECT_EQ(*members_[0]->service->map(), third);
}

TEST_F(GossipServiceTest, AVoterWhoseDiskIsFullStillLeadsChanges) {
  ClusterMap map = first_map();
  ASSERT_EQ(propose(1, map), Answer::ok);
  members_[0]->disk.fail_nth(1, FaultKind::no_space, true);
  for (const uint32_t weight : {2u, 3u}) {
    map = *with_weight(map, 2, weight);
    EXPECT_EQ(propose(1, map), Answer::ok);
  }
  map = *with_weight(map, 2, 4);
  ASSERT_EQ(propose(2, map), Answer::ok);
  map = *with_weight(map, 2, 5);
  EXPECT_EQ(propose(1, map), Answer::ok);
  EXPECT_EQ(*members_[2]->service->map(), map);
}

TEST_F(GossipServiceTest, AWatcherIsToldTheMapAndWhoDied) {
  ASSERT_EQ(propose(1, first_map()), Answer::ok);
  asker_.ask(1, msg::Watch{DaemonKind::node, 1, 0, 0});
  run(100ms);
  ASSERT_NE(asker_.map, nullptr);
  ASSERT_EQ(asker_.members.size(), 3u);
  members_[2]->stop();
  for (int i = 0; i < 100; ++i) {
    asker_.ask(1, msg::Watch{DaemonKind::node, 1, 1, asker_.liveness_version});
    run(100ms);
    if (asker_.members[2].liveness == Liveness::down) return;
  }
  FAIL() << "nobody told that member 3 is down";
}

// One line an event, by each of the two who are left; what they knew already is not told again.
TEST_F(GossipServiceTest, SuspicionsAreLogged) {
  ASSERT_EQ(propose(1, first_map()), Answer::ok);
  EXPECT_EQ(log_.count("member_suspected member=3 by=1"), 0u);
  members_[2]->stop();
  run(20s);
  EXPECT_EQ(log_.count("member_suspected member=3 by=1"), 2u);
  EXPECT_EQ(log_.count("member_suspected member=3 by=2"), 2u);
  EXPECT_EQ(log_.count("member_liveness member=3 was=alive is=suspect"), 2u);
  EXPECT_EQ(log_.count("member_liveness member=3 was=suspect is=down"), 2u);
  EXPECT_EQ(log_.count("member_cleared member=3 suspected_by=1,2"), 0u);
  start(*members_[2]);
  run(5s);
  EXPECT_EQ(log_.count("member_cleared member=3 suspected_by=1,2"), 2u);
  EXPECT_EQ(log_.count("member_liveness member=3 was=down is=alive"), 2u);
}

TEST_F(GossipServiceTest, AStartIsJudgedByTheVoters) {
  ASSERT_EQ(propose(1, first_map()), Answer::ok);
  const auto show = [&](uint64_t start, bool is_new) {
    asker_.judged.reset();
    const uint64_t name = ++starts_;
    asker_.ask(2, msg::StartShown{9, 2, 77, start, is_new, name, 0, false, start - 1, {name}});
    run(3s);
    return asker_.judged && asker_.judged->known;
  };
  EXPECT_FALSE(show(1, false));
  EXPECT_TRUE(show(1, true));
  EXPECT_TRUE(show(2, false));
  EXPECT_FALSE(show(2, false));
  for (const auto& member : members_) member->stop();
  for (const auto& member : members_) start(*member);
  run(1s);
  EXPECT_FALSE(show(2, false));
  EXPECT_TRUE(show(3, false));
}

// The disk of member 2 was wiped. Its kv-node asks again, as the voters died before it was
// answered.
TEST_F(GossipServiceTest, AVoterStillKnowsAfterItsRestartThatAMemberIsBehind) {
  ASSERT_EQ(propose(1, first_map()), Answer::ok);
  const auto show = [&](uint64_t incarnation, uint64_t start, uint64_t run_number) {
    asker_.judged.reset();
    asker_.ask(
        2, msg::StartShown{9, 2, incarnation, start, true, run_number, 0, false, 0, {run_number}});
    run(3s);
    return asker_.judged.value_or(msg::StartJudged());
  };
  EXPECT_FALSE(show(77, 5, 900).behind);
  EXPECT_TRUE(show(78, 1, 901).behind);
  for (const auto& member : members_) member->stop();
  for (const auto& member : members_) start(*member);
  run(1s);
  const msg::StartJudged judged = show(78, 1, 901);
  EXPECT_TRUE(judged.behind);
  EXPECT_EQ(judged.latest, 5U);
}

TEST_F(GossipServiceTest, AWipedVoterDoesNotVoteButTheOthersDo) {
  ASSERT_EQ(propose(1, first_map()), Answer::ok);
  members_[2]->stop();
  members_[2] = std::make_unique<Member>(MemberNumber{3});
  start(*members_[2]);
  members_[1]->stop();
  ClusterMap second = *members_[0]->service->map();
  ++second.epoch;
  EXPECT_EQ(propose(1, second), Answer::unavailable);
  start(*members_[1]);
  EXPECT_EQ(propose(1, second), Answer::ok);
}

// The others remember that its kv-gossip was started more than once, so that a wiped one seems to
// be rolled back. It must come to vote again all the same, or one after the other is lost to the
// voters.
TEST_F(GossipServiceTest, VotersThatAreWipedInTurnAllVoteAgain) {
  ASSERT_EQ(propose(1, first_map()), Answer::ok);
  settings_.seeds = {endpoint_of(1), endpoint_of(2), endpoint_of(3)};
  for (const auto& member : members_) {
    member->stop();
    start(*member);
    run(2s);
  }
  for (auto& member : members_) {
    const MemberNumber number = member->number;
    member->stop();
    member = std::make_unique<Member>(number);
    start(*member);
    run(10s);
  }
  const ClusterMap map = *members_[0]->service->map();
  for (const auto& member : members_)
    EXPECT_EQ(map.member(member->number)->store_id, member->directory->store_id());
  members_[2]->stop();
  ClusterMap next = map;
  ++next.epoch;
  EXPECT_EQ(propose(1, next), Answer::ok);
}

TEST_F(GossipServiceTest, ReportsABrokenLinkUntilItIsRepaired) {
  ASSERT_EQ(propose(1, first_map()), Answer::ok);
  const auto unreachable_from = [this](MemberNumber member) {
    msg::Ask ask;
    ask.verb = "status";
    asker_.ask(member, ask);
    run(100ms);
    std::vector<uint64_t> members;
    if (const Report* list = asker_.told.value().report.find("unreachable"))
      for (const Report& each : list->elements()) members.push_back(each.as_unsigned().value());
    return members;
  };
  network_.cut(2, 3);
  run(5s);
  EXPECT_TRUE(unreachable_from(2).empty());
  run(15s);
  EXPECT_EQ(unreachable_from(2), std::vector<uint64_t>{3});
  EXPECT_TRUE(unreachable_from(1).empty());
  network_.heal_all();
  run(2s);
  EXPECT_TRUE(unreachable_from(2).empty());
  members_[2]->stop();
  run(30s);
  EXPECT_TRUE(unreachable_from(2).empty()) << "a member that is down is no broken link";
}

}  // namespace
}  // namespace kv
