// The router against a model of a cluster, whose coordinators answer probes from a real map.
#include "libkv/client/router.h"

#include <deque>
#include <map>
#include <set>

#include <gtest/gtest.h>

#include "libkv/base/contains.h"
#include "libkv/client/client_request.h"
#include "libkv/coordinator/client_routes.h"
#include "libkv/coordinator/read/get_messages.h"
#include "libkv/ring/map_change.h"
#include "libkv/ring/slot_members.h"

namespace kv {
namespace {

/// With two data centres, the odd members are in one, and the even members in the other.
ClusterMap routed_map(unsigned members, unsigned dcs = 1) {
  ClusterMap map;
  map.cluster = {1, 2};
  map.epoch = members;
  for (unsigned number = 1; number <= members; ++number) {
    MemberInfo& member = map.members.emplace_back();
    member.number = static_cast<MemberNumber>(number);
    member.labels.dc = "dc" + std::to_string(number % dcs);
    member.endpoints[static_cast<int>(DaemonKind::coordinator)] = std::to_string(number);
  }
  map.voters = {1, 2, 3};
  std::vector<std::string> warnings;
  EXPECT_TRUE(add_keyspace({.name = "ap", .n = 3}, &map, &warnings));
  map.keyspaces[0].created = 1;
  map.keyspaces.push_back(map.keyspaces[0]);
  map.keyspaces[1].name = "cp";
  map.keyspaces[1].kind = KeyspaceKind::cp;
  return map;
}

template <typename Request>
Request request_for(unsigned key, const std::string& keyspace = "ap") {
  Request request;
  request.time_left = 3s;
  request.keyspace = keyspace;
  request.key = SharedBytes(std::to_string(key));
  return request;
}

using Shares = std::map<MemberNumber, unsigned>;

double largest_over_mean(const Shares& shares) {
  double largest = 0;
  double total = 0;
  for (const auto& [member, count] : shares) {
    largest = std::max<double>(largest, count);
    total += count;
  }
  return largest / total * static_cast<double>(shares.size());
}

/// Member M has the endpoint "M", and a clock named M that is M hours ahead of the client's.
struct RoutedClient {
  static constexpr uint64_t kOwnClock = 9999;

  explicit RoutedClient(ClusterMap first_map, const RouterSettings& settings = {.enabled = true},
                        uint64_t seed = 1)
      : map(std::move(first_map)), router({"1", "2", "3"}, settings, seed, kOwnClock) {}

  MemberNumber member_at(size_t coordinator) const {
    return static_cast<MemberNumber>(std::stoi(router.endpoint(coordinator)));
  }
  bool connect(size_t coordinator) {
    if (unreachable.contains(member_at(coordinator))) {
      close(coordinator);
      return false;
    }
    open.insert(coordinator);
    router.on_connected(coordinator, member_at(coordinator) == own_host, now);
    return true;
  }
  void close(size_t coordinator) {
    open.erase(coordinator);
    router.on_disconnected(coordinator, now);
  }
  void answer(size_t coordinator, const msg::GetRoutes& probe) {
    ++probes;
    const MemberNumber member = member_at(coordinator);
    if (member == loses_large_packets && probe.padding.size() > 1400) frozen.insert(member);
    if (!connect(coordinator) || frozen.contains(member) || old.contains(member)) return;
    msg::Routes routes;
    routes.id = probe.id;
    routes.epoch = map.epoch;
    routes.cluster = map.cluster;
    routes.member = member;
    routes.dc = map.member(member)->labels.dc;
    routes.clock = member == own_host ? kOwnClock : member;
    routes.now = now.time_since_epoch() + 1h * member;
    routes.has_ring = probe.with_ring;
    if (probe.with_ring) routes.ring = ring_for_client(map, routes.dc, nullptr);
    routes.requests = (*served)[member] + 1;
    alter(routes);
    router.on_heard(coordinator, routes.epoch);
    router.on_routes(coordinator, routes, now + latencies[member] + probe_delay);
  }
  void pass(Duration time) {
    const Instant end = now + time;
    while (router.next_wake() <= end) {
      now = std::max(now, router.next_wake());
      RouterActions actions;
      router.on_tick(now, &actions);
      for (const auto& [coordinator, probe] : actions.probes) answer(coordinator, probe);
      for (const size_t coordinator : actions.connect) connect(coordinator);
      for (const size_t coordinator : actions.close) close(coordinator);
    }
    now = end;
  }

  /// Runs one request to its end. Returns the member that has served it, or 0.
  MemberNumber run(const ClientMessage& message) {
    ClientRequest request({}, {&router, 0, &random}, message);
    ClientActions actions;
    router.on_waiting(waiting, now);
    request.start(now, &actions);
    while (!actions.reply) {
      const ClientActions last = std::exchange(actions, {});
      const size_t to = last.send ? last.send->endpoint : 0;
      if (last.send && !connect(to)) {
        request.on_connect_failed(to, {ErrorKind::unavailable, "refused"}, now, &actions);
      } else if (!last.send || frozen.contains(member_at(to))) {
        pass(*last.wake_at - now);
        request.on_tick(now, &actions);
      } else {
        sent = last.send->message;
        ++(*served)[member_at(to)];
        now += latencies[member_at(to)];
        router.on_heard(to, map.epoch);
        request.on_reply(reply_to_sent(member_at(to)), now, &actions);
        if (!misses_quorum(member_at(to))) return member_at(to);
      }
      ++setbacks;
    }
    return 0;
  }
  bool misses_quorum(MemberNumber member) const {
    const bool is_cp = std::visit([](const auto& asked) { return asked.keyspace == "cp"; }, sent);
    return isolated.contains(member) || (is_cp && minority.contains(member));
  }
  ClientReply reply_to_sent(MemberNumber member) const {
    ClientReply reply;
    std::get<msg::PutDone>(reply).was_handed_on = hands_on;
    if (std::holds_alternative<msg::ClientGet>(sent)) reply = msg::GetDone();
    std::visit(
        [&](auto& done, const auto& asked) {
          done.id = asked.id;
          if (misses_quorum(member)) done.answer = Answer::unavailable;
        },
        reply, sent);
    return reply;
  }
  template <typename Request = msg::ClientGet>
  Shares load(unsigned requests = 2000, Duration pause = 200us) {
    Shares shares;
    for (unsigned key = 0; key < requests; ++key) {
      ++shares[run(request_for<Request>(key))];
      pass(pause);
    }
    return shares;
  }
  std::vector<MemberNumber> replicas_of(unsigned key) const {
    const PreferenceList list = preference_list(map, map.keyspaces[0], std::to_string(key));
    return holders_of({list.slots.begin(), list.slots.end()});
  }

  ClusterMap map;
  Router router;
  Random random{1};
  Instant now{1s};
  std::set<MemberNumber> unreachable, frozen, isolated, minority, old;
  MemberNumber own_host = 0, loses_large_packets = 0;
  std::function<void(msg::Routes&)> alter = [](msg::Routes&) {};
  std::set<size_t> open;
  size_t waiting = 1000;  ///< Further requests, which make it a heavy client.
  bool hands_on = false;
  std::map<MemberNumber, Duration> latencies;
  Duration probe_delay{};  ///< At every member, in addition to its latency.
  std::shared_ptr<Shares> served = std::make_shared<Shares>();  ///< Clients may share it.
  ClientMessage sent;
  unsigned probes = 0, setbacks = 0;
};

TEST(Router, ASingleRequestOrAClientWithoutRoutingAsksForNothing) {
  RoutedClient single(routed_map(9));
  EXPECT_EQ(single.load(1, 60s), (Shares{{1, 1}}));
  RoutedClient unrouted(routed_map(9), {});
  EXPECT_EQ(unrouted.load(), (Shares{{1, 2000}}));
  EXPECT_EQ(single.probes + unrouted.probes, 0U);
}

// The client's request and the read of one other replica cross between hosts, and their replies.
TEST(Router, AGetIsCoordinatedBesideItsFirstReaderAndTheLoadIsEven) {
  for (const unsigned members : {3U, 9U, 24U}) {
    RoutedClient client(routed_map(3));
    client.load();
    client.map = routed_map(members);
    client.load(4000);
    View view{std::make_shared<ClusterMap>(client.map), {}};
    std::vector<Routing> coordinators;
    for (const MemberInfo& each : client.map.members)
      view.liveness[each.number] = {Liveness::alive, 0x0f};
    for (const MemberInfo& each : client.map.members)
      coordinators.emplace_back(each.number, RoutingSettings()).on_view(view);
    Shares reads;
    for (unsigned key = 0; key < 4000 * members; ++key) {
      const MemberNumber member = client.run(request_for<msg::ClientGet>(key));
      const Plan plan = plan_for(view.map, view.map->keyspaces[0], std::to_string(key),
                                 coordinators[member - 1U], client.now);
      const Readers readers = readers_of(plan, 0b111);
      ASSERT_EQ(readers[0]->member, member);
      ++reads[member];
      ++reads[readers[1]->member];
    }
    EXPECT_EQ(reads.size(), members);
    EXPECT_LT(largest_over_mean(reads), 1.3) << members;
    EXPECT_LT(largest_over_mean(client.load<msg::ClientPut>(1000 * members)), 1.2) << members;
  }
}

TEST(Router, ConsecutiveGetsShareACoordinatorIfEachMemberHasAllKeys) {
  RoutedClient client(routed_map(3));
  client.load();
  EXPECT_LE(client.load(200).size(), 2U);
}

/// Returns the number of coordinators that a hundred puts of new keys use.
size_t writers_of(RoutedClient& client, const std::string& keyspace) {
  std::set<MemberNumber> members;
  for (int i = 0; i < 100; ++i) {
    const auto key = static_cast<unsigned>(client.random.next());
    members.insert(client.run(request_for<msg::ClientPut>(key, keyspace)));
  }
  return members.size();
}

TEST(Router, ABatchStaysWholeUnlessItIsLargeEnoughForAllCoordinators) {
  RoutedClient client(routed_map(3));
  for (const auto& [waiting, readers, writers] :
       {std::array<size_t, 3>{0, 1, 3}, {60, 1, 1}, {500, 3, 3}, {60, 1, 1}}) {
    client.waiting = waiting;
    client.load(2000, 5ms);
    EXPECT_EQ(client.load().size(), readers) << waiting;
    EXPECT_EQ(writers_of(client, "ap"), writers) << waiting;
    EXPECT_EQ(writers_of(client, "cp"), writers) << waiting;
  }
}

TEST(Router, BatchesOfLwwOrContendedWritesGoToTheFirstReplicas) {
  ClusterMap map = routed_map(3);
  map.keyspaces[0].last_write_wins = true;
  RoutedClient client(map);
  client.waiting = 60;
  client.load();
  EXPECT_EQ(writers_of(client, "ap"), 3U);
  client.hands_on = true;
  const Random same_keys = client.random;
  EXPECT_EQ(writers_of(client, "cp"), 1U) << "its own change of order has each key handed on once";
  client.pass(300ms);
  client.random = same_keys;
  EXPECT_EQ(writers_of(client, "cp"), 3U);
  client.hands_on = false;
  client.load(7000, 10ms);
  EXPECT_EQ(writers_of(client, "cp"), 1U);
}

TEST(Router, PutsAndGetsWithTheirOwnRFollowAPutThatHasJustEnded) {
  RoutedClient client(routed_map(3));
  client.waiting = 60;
  client.load();
  unsigned key = 0;
  const MemberNumber favourite = client.run(request_for<msg::ClientGet>(key));
  while (client.replicas_of(key)[0] == favourite) ++key;
  ASSERT_EQ(client.run(request_for<msg::ClientPut>(key)), favourite);
  client.waiting = 500;
  client.pass(900ms);
  auto get = request_for<msg::ClientGet>(key);
  get.r = 1;
  EXPECT_EQ(client.run(get), favourite);
  EXPECT_EQ(client.run(request_for<msg::ClientPut>(key)), favourite);
  client.pass(3s);
  EXPECT_EQ(client.run(get), client.replicas_of(key)[0]);
}

TEST(Router, ASlowFavouriteIsLeftUntilItHasRecovered) {
  RoutedClient client(routed_map(3));
  client.waiting = 60;
  client.load();
  const MemberNumber favourite = client.run(request_for<msg::ClientGet>(0));
  client.latencies[favourite] = 10ms;
  client.load(6000, 1ms);
  EXPECT_LT(client.load(10'000, 1ms)[favourite], 50U);
  EXPECT_EQ(client.load<msg::ClientPut>()[favourite], 0U);
  client.latencies = {};
  client.load(20'000, 1ms);
  EXPECT_EQ(client.load(), (Shares{{favourite, 2000}}));
}

TEST(Router, DelayedProbesSpreadABatchOnlyForATrial) {
  RoutedClient client(routed_map(3));
  client.waiting = 60;
  client.load();
  const MemberNumber favourite = client.run(request_for<msg::ClientGet>(0));
  client.probe_delay = 8ms;
  EXPECT_EQ(client.load(5000, 1ms).size(), 3U);
  EXPECT_EQ(client.load(20'000, 1ms), (Shares{{favourite, 20'000}}));
  client.latencies[favourite] = 40ms;
  client.load(6000, 1ms);
  EXPECT_LT(client.load(10'000, 1ms)[favourite], 50U) << "a longer delay gets a new trial";
}

TEST(Router, ABatchIsSpreadWhileItsCoordinatorIsSaturated) {
  RoutedClient client(routed_map(3));
  client.waiting = 60;
  client.load();
  const MemberNumber favourite = client.run(request_for<msg::ClientGet>(0));
  client.alter = [&](msg::Routes& routes) { routes.is_saturated = routes.member == favourite; };
  client.load(5000);
  EXPECT_EQ(client.load(150).size(), 3U);
  client.alter = [](msg::Routes& routes) { routes.is_saturated = true; };
  client.load(2000, 5ms);
  EXPECT_EQ(client.load(150).size(), 3U) << "its own load saturates all members";
  client.alter = [](msg::Routes& routes) {
    routes.is_saturated = true;
    routes.requests += static_cast<uint64_t>(routes.now / 10us);
  };
  client.load(2000, 5ms);
  EXPECT_EQ(client.load().size(), 1U) << "other clients do";
}

// A client's own change of order has effects that look like further reasons to spread its batches.
TEST(Router, ABatchBecomesWholeAgainAfterAnySeriesOfReasonsToSpread) {
  std::set<size_t> seen_writers;
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE(seed);
    RoutedClient client(routed_map(3), {.enabled = true}, seed);
    Random random(seed);
    uint64_t saturated_quarters = 0;
    client.alter = [&](msg::Routes& routes) {
      routes.is_saturated = random.below(4) < saturated_quarters;
    };
    client.load();
    for (int phase = 0; phase < 12; ++phase) {
      saturated_quarters = random.below(2) * random.below(5);
      client.waiting = size_t{2} << random.below(8);
      client.probe_delay = 1ms * (random.below(2) * random.below(30));
      client.hands_on = random.below(2) == 0;
      const auto keys = static_cast<unsigned>(1 + random.below(400));
      for (auto puts = static_cast<unsigned>(random.below(2000)); puts > 0; --puts) {
        ASSERT_NE(client.run(request_for<msg::ClientPut>(puts % keys, "cp")), 0);
        client.pass(3ms);
      }
      if (client.waiting == 64) seen_writers.insert(writers_of(client, "cp"));
    }
    EXPECT_EQ(client.setbacks, 0U);
    saturated_quarters = 0;
    client.probe_delay = {};
    client.hands_on = false;
    client.waiting = 64;
    client.load(7000, 10ms);
    EXPECT_EQ(writers_of(client, "cp"), 1U);
  }
  EXPECT_TRUE(seen_writers.contains(1) && seen_writers.contains(3));
}

TEST(Router, SingleReportsOfSaturationDoNotKeepABatchSpread) {
  RoutedClient client(routed_map(3));
  client.load();
  client.waiting = 60;
  unsigned reports = 0;
  client.alter = [&](msg::Routes& routes) {
    routes.is_saturated = routes.member == 1 && ++reports % 3 == 0;
  };
  client.load(6000, 1ms);
  size_t fewest = SIZE_MAX;
  for (int step = 0; step < 100; ++step) fewest = std::min(fewest, client.load(100, 1ms).size());
  EXPECT_EQ(fewest, 1U);
}

TEST(Router, AFollowerConnectsOnlyToTheMembersThatItSendsTo) {
  for (uint64_t seed = 0; seed < 12; ++seed) {
    const auto shared = std::make_shared<LoadSpread::Shared>(seed);
    RoutedClient client(
        routed_map(3),
        {.enabled = true, .connections_min = 1, .shared = shared, .is_follower = true});
    client.waiting = 0;
    client.load();
    const MemberNumber favourite = client.run(request_for<msg::ClientGet>(0));
    EXPECT_EQ(client.open.size(), favourite == 1 ? 1U : 2U);
    if (seed % 2 == 0) {
      shared->spreads_until = client.now + 1h;
      EXPECT_EQ(client.load().size(), 3U);
    } else {
      client.frozen.insert(favourite);
      EXPECT_FALSE(client.load().contains(0));
      client.setbacks = 0;
      client.load();
      EXPECT_EQ(client.setbacks, 0U);
    }
  }
}

// Each of them alone has too little load for further connections.
TEST(Router, ClientsOfAPoolCountTheirLoadTogether) {
  const auto shared = std::make_shared<LoadSpread::Shared>(1);
  std::deque<RoutedClient> pool;
  for (int i = 0; i < 40; ++i)
    pool.emplace_back(
        routed_map(3),
        RouterSettings{
            .enabled = true, .connections_min = 1, .shared = shared, .is_follower = true});
  Shares shares;
  unsigned key = 0;
  for (int round = 0; round < 8; ++round) {
    for (RoutedClient& client : pool) {
      const MemberNumber member = client.run(request_for<msg::ClientPut>(key++));
      if (round >= 4) ++shares[member];
      client.pass(100ms);
    }
  }
  ASSERT_EQ(shares.size(), 3U);
  EXPECT_LT(largest_over_mean(shares), 1.3);
}

TEST(Router, ABatchIsSpreadAsSoonAsAnotherCoordinatorReportsSpareTime) {
  RoutedClient client(routed_map(3));
  client.waiting = 60;
  client.load();
  client.alter = [](msg::Routes& routes) { routes.is_saturated = true; };
  client.waiting = 0;
  client.load(1500, 10ms);
  client.waiting = 60;
  const Shares before = client.load(20);
  ASSERT_EQ(before.size(), 1U);
  const MemberNumber favourite = before.begin()->first;
  client.alter = [&](msg::Routes& routes) { routes.is_saturated = routes.member == favourite; };
  client.load(1000, 1ms);
  EXPECT_EQ(client.load(150).size(), 3U);
}

TEST(Router, BusyClientsLoadAllMembersEvenlyWithinTenSeconds) {
  for (unsigned seed = 0; seed < 12; ++seed) {
    const unsigned members = seed % 2 == 0 ? 12 : 3;
    const ClusterMap map = routed_map(members);
    std::deque<RoutedClient> clients;
    for (unsigned i = 0; i < 12; ++i) {
      clients.emplace_back(map, RouterSettings{.enabled = true}, 12 * seed + i).waiting = 30;
      clients.back().served = clients.front().served;
    }
    Shares shares;
    for (unsigned step = 0; step < 5500; ++step) {
      for (RoutedClient& client : clients) {
        shares[client.run(request_for<msg::ClientGet>(step))] += step >= 5000 ? 1 : 0;
        client.pass(2ms);
      }
    }
    EXPECT_EQ(shares.size(), members);
    EXPECT_LT(largest_over_mean(shares), 1.4) << seed;
  }
}

TEST(Router, ClientsPreferMembersByTheirWeightsAndChildProcessesChooseAgain) {
  ClusterMap map = routed_map(3);
  map.members[0].weight *= 2;
  RoutedClient client(map);
  client.waiting = 0;
  client.load();
  Shares shares;
  for (unsigned seed = 0; seed < 1000; ++seed) {
    client.router.reseed(seed);
    ++shares[client.run(request_for<msg::ClientGet>(0))];
  }
  EXPECT_NEAR(shares[1], 500, 60);
  EXPECT_NEAR(shares[2], 250, 60);
}

TEST(Router, TheOwnHostComesFirstButCpWritesMeetAtTheFirstReplica) {
  RoutedClient client(routed_map(6));
  client.own_host = 5;
  client.load();
  for (unsigned key = 0; key < 200; ++key) {
    const std::vector<MemberNumber> replicas = client.replicas_of(key);
    const bool is_here = contains(replicas, client.own_host);
    EXPECT_EQ(client.run(request_for<msg::ClientGet>(key)) == 5, is_here);
    EXPECT_EQ(client.run(request_for<msg::ClientPut>(key)), is_here ? 5 : replicas[0]);
    EXPECT_EQ(client.run(request_for<msg::ClientPut>(key, "cp")), replicas[0]);
  }
}

TEST(Router, KeysAndScansOfAGroupGoToItsReplicas) {
  ClusterMap map = routed_map(9);
  map.keyspaces[0].groups = {"7", 1};
  RoutedClient client(map);
  client.load();
  for (unsigned group = 17; group < 77; group += 10) {
    msg::ClientScan scan;
    scan.keyspace = "ap";
    scan.from = std::to_string(group);
    scan.to = after_prefix(scan.from);
    const std::vector<MemberNumber> replicas = client.replicas_of(group);
    EXPECT_TRUE(contains(replicas, client.member_at(client.router.begin(scan, client.now))));
    EXPECT_EQ(client.run(request_for<msg::ClientPut>(group * 100)), replicas[0]);
  }
}

TEST(Router, RequestsFollowAPutOfTheirKeyThatIsInFlight) {
  RoutedClient client(routed_map(9));
  unsigned key = 5000;
  while (contains(client.replicas_of(key), MemberNumber{1})) ++key;
  const auto put = request_for<msg::ClientPut>(key);
  ASSERT_EQ(client.router.begin(put, client.now), 0U);
  client.load();
  EXPECT_EQ(client.run(put), 1);
  EXPECT_EQ(client.run(request_for<msg::ClientGet>(key)), 1);
  client.router.on_failed({}, 0, client.now);
  EXPECT_EQ(client.run(put), 1) << "a request for another key has failed";
  client.router.end(put);
  EXPECT_EQ(client.run(put), client.replicas_of(key)[0]);
}

TEST(Router, OverlappingGetsOfOneLargeValueUseAllReplicas) {
  RoutedClient client(routed_map(3));
  client.waiting = 0;
  client.load();
  msg::GetDone large;
  large.record.siblings.emplace_back().value = SharedBytes(std::string(1'000'000, 'v'));
  Shares shares;
  for (int i = 0; i < 30; ++i) {
    const size_t chosen = client.router.begin(request_for<msg::ClientGet>(1), client.now);
    client.router.on_latency(msg::ClientGet(), large, chosen, 1ms, client.now);
    ++shares[client.member_at(chosen)];
  }
  EXPECT_EQ(shares.size(), 3U);
  EXPECT_LT(largest_over_mean(shares), 1.2);
}

TEST(Router, AMemberThatComesBackGetsOnlyItsShare) {
  RoutedClient client(routed_map(3));
  client.load();
  client.frozen = {2};
  client.load(15'000);
  client.frozen = {};
  client.pass(20s);
  const Shares shares = client.load(3000);
  EXPECT_EQ(shares.size(), 3U);
  EXPECT_LT(largest_over_mean(shares), 1.4);
}

TEST(Router, OnlyTheExpectedMemberOfTheSameClusterGetsRequests) {
  RoutedClient client(routed_map(9));
  client.unreachable = {2};
  client.frozen = {3};
  client.old = {4};
  client.map.keyspaces[0].created = 2;
  client.alter = [](msg::Routes& routes) {
    if (routes.member == 5) routes.cluster = {7, 7};
    if (routes.member == 6) routes.member = 1;
    if (routes.member == 7) routes.answer = Answer::no_map;
    if (routes.member == 8) routes.is_degraded = true;
    if (routes.member == 9) routes.epoch = 1;
  };
  EXPECT_EQ(client.load(20'000, 2ms), (Shares{{1, 20'000}}));
  EXPECT_EQ(client.setbacks, 0U);
}

TEST(Router, AnOldCoordinatorOrAMalformedRingLeavesTheClientWithItsList) {
  RoutedClient client(routed_map(9));
  client.old = {1};
  EXPECT_EQ(client.load(2000, 10ms), (Shares{{1, 2000}}));
  EXPECT_LT(client.probes, 20U);
  client.old = {};
  client.alter = [](msg::Routes& routes) { ++routes.ring.partition_bits; };
  EXPECT_EQ(client.load(2000, 10ms), (Shares{{1, 2000}}));
  client.alter = [](msg::Routes&) {};
  EXPECT_EQ(client.load(2000, 5ms).size(), 9U);
}

TEST(Router, LightClientsKeepFewConnectionsAndTogetherUseAllMembers) {
  const ClusterMap map = routed_map(9);
  Shares all;
  for (unsigned seed = 0; seed < 200; ++seed) {
    RoutedClient client(map, {.enabled = true}, seed);
    client.load(10, 200ms);
    for (unsigned key = 20 * seed; key < 20 * (seed + 1); ++key)
      ++all[client.run(request_for<msg::ClientPut>(key))];
    EXPECT_LE(client.open.size(), 3U);
  }
  EXPECT_LT(largest_over_mean(all), 1.4);
  EXPECT_EQ(all.size(), 9U);
}

TEST(Router, ConnectionsAreBoundedAndEndWithTheLoad) {
  RoutedClient client(routed_map(40), {.enabled = true, .connections_max = 10});
  client.load(5000);
  EXPECT_EQ(client.open.size(), 11U);
  client.pass(70s);
  EXPECT_LE(client.open.size(), 3U);
}

TEST(Router, AnIdleDaemonOutlivesAllListedMembers) {
  RoutedClient client(routed_map(3));
  client.router.start(client.now);
  client.pass(1s);
  client.map = routed_map(6);
  client.pass(6s);
  client.unreachable = {1, 2, 3};
  EXPECT_GT(client.load().begin()->first, 3);
  EXPECT_GT(client.router.healthy_endpoints().at(0), "3");
}

TEST(Router, TheClientLeavesItsDataCentreOnlyWhenAllOfItFails) {
  RoutedClient client(routed_map(8, 2));
  for (const auto& [member, count] : client.load()) EXPECT_EQ(member % 2, 1);
  client.unreachable = {1, 3, 5};
  EXPECT_EQ(client.load(), (Shares{{7, 2000}}));
  client.unreachable.insert(7);
  EXPECT_EQ(client.run(request_for<msg::ClientGet>(1)), 2);
  client.unreachable = {};
  const Shares shares = client.load(20'000, 1ms);
  EXPECT_EQ(shares.size(), 4U);
  for (const auto& [member, count] : shares) EXPECT_EQ(member % 2, 0);
}

TEST(Router, AKeyspaceThatFailsOverDoesNotTakeTheOthersAlong) {
  const auto cp_get = request_for<msg::ClientGet>(1, "cp");
  for (const bool routing : {false, true}) {
    for (const unsigned earlier : {1, 2000}) {
      RoutedClient client(routed_map(6, 2), {.enabled = routing});
      client.load<msg::ClientPut>(earlier);
      client.minority = {1, 3, 5};
      for (int round = 0; round < 200; ++round) {
        ASSERT_EQ(client.run(cp_get) % 2, 0);
        ASSERT_EQ(client.run(request_for<msg::ClientGet>(1)) % 2, 1);
        client.pass(100ms);
      }
      EXPECT_LT(client.setbacks, 20U);
      client.minority = {};
      client.pass(60s);
      EXPECT_EQ(client.run(cp_get) % 2, routing ? 1 : 0);
    }
  }
}

TEST(Router, ALateReplyDoesNotMoveAKeyspaceBack) {
  Router router({"1", "2"}, {}, 0, 0);
  const auto get = request_for<msg::ClientGet>(1);
  router.on_failed(get, 0, {});
  router.on_served(get, 1, Answer::ok, {});
  router.on_served(get, 0, Answer::ok, {});
  EXPECT_EQ(router.begin(get, {}), 1U);
}

TEST(Router, ALightClientReconnectsInItsDataCentreBeforeItTriesAnother) {
  RoutedClient client(routed_map(10, 2));
  client.load(10, 200ms);
  client.unreachable = {1, 3};
  client.router.forget_connections(client.now);
  EXPECT_EQ(client.run(request_for<msg::ClientGet>(1)) % 2, 1);

  // An outage that no request has met changes nothing.
  client.unreachable = {1, 3, 5, 7, 9};
  client.pass(20s);
  client.unreachable = {};
  client.pass(20s);
  client.router.forget_connections(client.now);
  EXPECT_EQ(client.run(request_for<msg::ClientGet>(1)), 1);
}

TEST(Router, AnIdleClientGetsTimeToReconnectInItsDataCentre) {
  RoutedClient client(routed_map(10, 2));
  client.load(10, 200ms);
  client.unreachable = {1, 3};
  client.router.forget_connections(client.now);
  client.now += 10min;
  client.router.on_resumed(client.now);
  auto get = request_for<msg::ClientGet>(1);
  get.time_left = 300ms;
  EXPECT_EQ(client.run(get) % 2, 1);
}

TEST(Router, AKeyspaceThatIsServedElsewhereDoesNotMoveAHomeThatIsBeingReconnected) {
  const auto cp_put = request_for<msg::ClientPut>(1, "cp");
  RoutedClient client(routed_map(6, 2));
  client.load(10, 200ms);
  client.minority = {1, 3, 5};
  ASSERT_EQ(client.run(cp_put), 2);
  client.router.forget_connections(client.now);
  ASSERT_EQ(client.run(cp_put), 2);
  EXPECT_EQ(client.run(request_for<msg::ClientGet>(1)) % 2, 1);
}

TEST(Router, TheEndOfAnIdleConnectionDoesNotMoveTheClientOn) {
  Router router({"1", "2"}, {}, 0, 0);
  router.on_connected(0, false, {});
  router.on_disconnected(0, {});
  EXPECT_EQ(router.begin(request_for<msg::ClientGet>(1), {}), 0U);
}

TEST(Router, TheFirstRequestDecidesTheDataCentreOfADaemonThatStartedEarly) {
  RoutedClient client(routed_map(6, 2));
  client.unreachable = {1};
  client.router.start(client.now);
  client.pass(10s);
  client.unreachable = {};
  for (const auto& [member, count] : client.load()) EXPECT_EQ(member % 2, 1);
}

TEST(Router, TransactionsLeaveAFrozenCoordinator) {
  msg::ClientTxn txn;
  txn.keyspace = "cp";
  txn.time_left = 3s;
  txn.keys = {{.key = SharedBytes(std::string("k")), .action = msg::TxnAction::put}};
  for (const bool routing : {false, true}) {
    RoutedClient client(routed_map(6), {.enabled = routing});
    client.load();
    client.frozen = {client.run(txn)};
    EXPECT_EQ(client.run(txn), 0);
    for (int i = 0; i < 100; ++i) {
      ASSERT_NE(client.run(txn), 0);
      client.pass(1s);
    }
  }
}

TEST(Router, ASilentCoordinatorIsLeftBeforeATryEndsAndIsUsedAgainLater) {
  RoutedClient client(routed_map(6));
  client.load();
  const auto put = request_for<msg::ClientPut>(9999);
  const size_t first = client.router.begin(put, client.now);
  client.router.on_sent(first, client.now);
  client.frozen = {client.member_at(first)};
  client.pass(200ms);
  EXPECT_EQ(client.load<msg::ClientPut>().size(), 5U);
  EXPECT_EQ(client.setbacks, 0U);
  EXPECT_EQ(client.router.begin(put, client.now), first) << "a pause must not reorder a key's puts";
  client.frozen = {};
  client.pass(2s);
  EXPECT_EQ(client.load<msg::ClientPut>().size(), 6U);
}

TEST(Router, ANewConnectionDoesNotRestoreTrustInALinkThatLosesLargePackets) {
  RoutedClient client(routed_map(6));
  client.load();
  client.loses_large_packets = 5;
  client.frozen = {5};
  client.load<msg::ClientPut>();
  const auto reconnect = [&client] {
    client.frozen = {};
    for (const size_t coordinator : std::set(client.open))
      if (client.member_at(coordinator) == 5) client.close(coordinator);
  };
  client.setbacks = 0;
  for (int i = 0; i < 3; ++i) {
    reconnect();
    EXPECT_FALSE(client.load<msg::ClientPut>(10'000, 1ms).contains(5));
  }
  EXPECT_EQ(client.setbacks, 0U);
  client.loses_large_packets = 0;
  reconnect();
  EXPECT_FALSE(client.load<msg::ClientPut>(5000, 1ms).contains(5)) << "relapses need more trials";
  EXPECT_TRUE(client.load<msg::ClientPut>(10'000, 1ms).contains(5));
}

TEST(Router, AMemberThatOthersSuspectIsAvoidedFromTheStart) {
  RoutedClient client(routed_map(6));
  client.alter = [](msg::Routes& routes) { routes.suspect = routes.member == 5 ? 1 : 5; };
  const Shares shares = client.load<msg::ClientPut>(20'000, 1ms);
  EXPECT_EQ(shares.size(), 5U);
  EXPECT_FALSE(shares.contains(5));
  client.alter = [](msg::Routes&) {};
  client.pass(10s);
  EXPECT_EQ(client.load<msg::ClientPut>().size(), 6U);
}

TEST(Router, ACoordinatorThatFailsWhereAnotherSucceedsIsAvoided) {
  RoutedClient client(routed_map(6));
  client.load();
  client.isolated = {4};
  EXPECT_FALSE(client.load<msg::ClientPut>(10'000, 1ms).contains(0));
  EXPECT_LT(client.setbacks, 20U);
}

TEST(Router, CoordinatorsAreUsedAgainSoonAfterAnOutageInWhichNoneServed) {
  RoutedClient client(routed_map(3));
  client.load();
  for (int i = 0; i < 100; ++i) {
    client.pass(50ms);
    for (const size_t coordinator : {0U, 1U})
      client.router.on_failed(request_for<msg::ClientGet>(1), coordinator, client.now);
  }
  client.pass(300ms);
  EXPECT_EQ(client.load().size(), 3U);
}

TEST(Router, AWriteHasItsDeadlineOnItsCoordinatorsClock) {
  RoutedClient client(routed_map(6));
  client.load();
  for (unsigned key = 0; key < 20; ++key) {
    const MemberNumber member = client.run(request_for<msg::ClientPut>(key));
    const auto& put = std::get<msg::ClientPut>(client.sent);
    const Duration exact = client.now.time_since_epoch() + 1h * member + put.time_left;
    EXPECT_EQ(put.clock, member);
    EXPECT_LE(put.until, exact);
    EXPECT_GT(put.until, exact - 10ms);
  }
}

TEST(Router, ASecondAddressOfANameComesBeforeTheNextEndpoint) {
  Router router({"dc1", "dc1", "dc2", "dc2"}, {}, 1, 1);
  const auto get = request_for<msg::ClientGet>(1);
  EXPECT_EQ(router.alternatives(0), (std::vector<size_t>{2}));
  ASSERT_EQ(router.enable_twin(0), 1U);
  router.on_served({}, 1, Answer::ok, {});
  EXPECT_EQ(router.alternatives(1), (std::vector<size_t>{0, 2}));
  for (const size_t expected : {1U, 0U, 2U, 0U}) {
    ASSERT_EQ(router.begin(get, {}), expected);
    router.on_failed({}, expected, {});
  }
}

TEST(ClockOffset, AReplyThatWasReadLateCostsOneRefusalAndThenHalfOfTheTimeAtMost) {
  ClockOffset offset;
  offset.add({7, 100s, Instant(0s), Instant(30s)});
  EXPECT_EQ(offset.convert(Instant(32s), Instant(30s)), 102s) << "the coordinator may have paused";
  offset.on_refusal();
  EXPECT_EQ(offset.convert(Instant(32s), Instant(30s)), 131s);
  offset.add({7, 140s, Instant(40s), Instant(40s + 2ms)});
  EXPECT_EQ(offset.convert(Instant(42s), Instant(40s + 2ms)), 142s - 2ms);
  offset.add({7, 900s, Instant(50s), Instant(50s)});
  EXPECT_EQ(offset.convert(Instant(52s), Instant(50s)), 902s) << "the client was suspended";
  EXPECT_EQ(offset.convert(Instant(24h + 4s), Instant(24h)), 24h + 853s) << "it was idle";
}

TEST(ClientRoutes, HaveOnlyActiveMembersNearbyAndPermittedKeyspaces) {
  ClusterMap map = routed_map(6, 2);
  map.members[0].state = MemberState::leaving;
  const ClientAccess access{"shop", "", ClientRole::read, {"cp"}};
  const msg::RouteRing ring = ring_for_client(map, "dc1", &access);
  ASSERT_EQ(ring.members.size(), 2U);
  EXPECT_EQ(ring.members[0].number, 3);
  ASSERT_EQ(ring.keyspaces.size(), 1U);
  EXPECT_EQ(ring.keyspaces[0].name, "cp");
}

}  // namespace
}  // namespace kv
