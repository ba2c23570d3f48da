// The pure parts that decide where a daemon listens, who may stay, and whose message comes next.
#include <algorithm>
#include <map>

#include <gtest/gtest.h>

#include "libkv/net/inbox.h"
#include "libkv/net/listen_plan.h"
#include "libkv/net/open_connections.h"

namespace kv {
namespace {

using Descriptors = std::vector<int>;
using Addresses = std::vector<std::string>;

TEST(Inbox, SendersTakeTurnsAndEachKeepsItsOrder) {
  Inbox<int, char> inbox(10'000);
  for (const char message : {'a', 'b', 'c'}) inbox.push(1, 1, message);
  inbox.push(2, 1, 'x');
  std::string order;
  while (!inbox.empty()) order += inbox.pop();
  EXPECT_EQ(order, "axbc");
  EXPECT_EQ(inbox.backlog_bytes(), 0U);
}

TEST(Inbox, TheLargestBacklogIsDiscardedWhoeverFindsItFull) {
  constexpr size_t kBytes = 1000 - Inbox<int, char>::kOverheadBytes;
  Inbox<int, char> inbox(10'000);
  for (int i = 0; i < 10; ++i) EXPECT_FALSE(inbox.push(1, kBytes, 'f'));
  for (const char message : {'a', 'b'}) EXPECT_FALSE(inbox.push(2, kBytes, message));
  EXPECT_EQ(inbox.push(2, kBytes, 'c'), 1);
  std::string left;
  while (!inbox.empty()) left += inbox.pop();
  EXPECT_EQ(left, "abc");
}

TEST(Inbox, AMessageAboveTheBoundIsNoBacklog) {
  Inbox<int, char> inbox(1000);
  EXPECT_FALSE(inbox.push(1, 1'000'000, 'a'));
  EXPECT_FALSE(inbox.push(2, 1, 'b'));
}

/// Its descriptor is enough to name a connection where none is used twice.
ConnectionName named(int descriptor) {
  return {descriptor, UINT64_MAX};
}

TEST(OpenConnections, ALaterConnectionWithTheSameDescriptorIsAnotherOne) {
  const NetOptions options;
  OpenConnections connections(options);
  connections.open(5, "a");
  const ConnectionName first{5, connections.let_in("a")};
  EXPECT_EQ(connections.state(first), OpenConnections::State::open);
  connections.close(5);
  connections.open(5, "a");
  EXPECT_EQ(connections.state(first), OpenConnections::State::closed);
  connections.dismiss(first);
  EXPECT_EQ(connections.state({5, connections.let_in("a")}), OpenConnections::State::open);
}

TEST(OpenConnections, AFloodDisplacesItselfAndANewcomerDisplacesTheFlood) {
  NetOptions options;
  options.tcp_connections_max = 4;
  OpenConnections connections(options);
  connections.open(1, "member");
  connections.on_message(named(1), 100);
  connections.open(2, "slow client");
  for (const int descriptor : {3, 4, 5}) connections.open(descriptor, "flood");
  EXPECT_EQ(connections.take_dismissed(), Descriptors{3});
  connections.on_message(named(2), 100);
  connections.open(6, "member");
  EXPECT_EQ(connections.take_dismissed(), Descriptors{4});
}

TEST(OpenConnections, WhereAllHaveSpokenTheNewcomerIsRefused) {
  NetOptions options;
  options.tcp_connections_max = 1;
  OpenConnections connections(options);
  connections.open(1, "a");
  connections.on_message(named(1), 100);
  connections.open(2, "b");
  EXPECT_EQ(connections.take_dismissed(), Descriptors{2});
  connections.open(3, "b");
  connections.close(3);
  EXPECT_EQ(connections.take_dismissed(), Descriptors{}) << "its number may be a file's by now";
}

TEST(OpenConnections, TheLargestUnfinishedMessagesAreCutOff) {
  NetOptions options;
  options.unfinished_bytes_max = 1'000'000;
  OpenConnections connections(options);
  std::map<int, uint64_t> received = {{1, 700'000}, {2, 400'000}, {3, 50'000'000}};
  for (const auto& [descriptor, bytes] : received) connections.open(descriptor, "client");
  connections.let_in("client");
  connections.on_message(named(3), 50'000'000);
  connections.look([&](int descriptor) { return received[descriptor]; });
  EXPECT_EQ(connections.take_dismissed(), Descriptors{1});
}

Result<ListenPlan> plan_for(const std::string& host, const Addresses& addresses = {}) {
  return plan_listening({ParsedEndpoint::Scheme::tcp, "", host, 7001},
                        [&](const std::string&) { return addresses; });
}

// 192.0.2.1 is reserved for documentation, so no host has it.
TEST(ListenPlan, ANameStandsForThoseOfItsAddressesThatAreHere) {
  const auto plan = plan_for("db1", {"192.0.2.1", "127.0.0.2", "127.0.0.3"});
  EXPECT_EQ(plan->addresses, (Addresses{"127.0.0.2", "127.0.0.3"}));
  EXPECT_NE(plan->warning.find("no other host can connect"), std::string::npos);
  EXPECT_FALSE(plan->is_named_elsewhere);
}

TEST(ListenPlan, AllInterfacesAreForANameOutsideAndForDebiansOwnName) {
  const auto outside = plan_for("db1", {"192.0.2.1"});
  EXPECT_TRUE(outside->addresses.empty() && outside->is_named_elsewhere);
  const auto debian = plan_for("db1", {"127.0.1.1"});
  EXPECT_TRUE(debian->addresses.empty() && !debian->is_named_elsewhere);
  EXPECT_EQ(plan_for("127.0.1.1")->addresses, Addresses{"127.0.1.1"});
}

TEST(ListenPlan, WhatMayComeSoonIsUnavailable) {
  EXPECT_EQ(plan_for("db1").error().kind, ErrorKind::unavailable);
  EXPECT_EQ(plan_for("192.0.2.1").error().kind, ErrorKind::unavailable);
}

}  // namespace
}  // namespace kv
