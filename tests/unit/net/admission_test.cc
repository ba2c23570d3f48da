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

TEST(Inbox, ConnectionsTakeTurnsAndEachKeepsItsOrder) {
  Inbox<char> inbox(10'000);
  for (const char message : {'a', 'b', 'c'}) inbox.push(1, 1, message);
  inbox.push(2, 1, 'x');
  std::string order;
  while (!inbox.empty()) order += inbox.pop();
  EXPECT_EQ(order, "axbc");
  EXPECT_EQ(inbox.bytes(), 0U);
}

TEST(Inbox, AFloodIsDroppedWhileOthersGetInUpToTwiceTheBound) {
  constexpr size_t kBytes = 1000 - Inbox<int>::kOverheadBytes;
  Inbox<int> inbox(10'000);
  int flooded = 0, others = 0;
  for (int i = 0; i < 100; ++i) flooded += inbox.push(1, kBytes, i) ? 1 : 0;
  for (int i = 0; i < 100; ++i) others += inbox.push(2 + i, kBytes, i) ? 1 : 0;
  EXPECT_EQ(flooded, 10);
  EXPECT_EQ(others, 10);
}

TEST(Inbox, AMessageAboveTheBoundIsTaken) {
  EXPECT_TRUE(Inbox<int>(1000).push(1, 1'000'000, 0));
}

TEST(OpenConnections, AFloodDisplacesItselfAndANewcomerDisplacesTheFlood) {
  NetOptions options;
  options.tcp_connections_max = 4;
  OpenConnections connections(options);
  connections.open(1, "member");
  connections.on_message(1, 100);
  connections.open(2, "slow client");
  for (const int descriptor : {3, 4, 5}) connections.open(descriptor, "flood");
  EXPECT_EQ(connections.take_dismissed(), Descriptors{3});
  connections.on_message(2, 100);
  connections.open(6, "member");
  EXPECT_EQ(connections.take_dismissed(), Descriptors{4});
}

TEST(OpenConnections, WhereAllHaveSpokenTheNewcomerIsRefused) {
  NetOptions options;
  options.tcp_connections_max = 1;
  OpenConnections connections(options);
  connections.open(1, "a");
  connections.on_message(1, 100);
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
  connections.on_message(3, 50'000'000);
  connections.look([&](int descriptor) { return received[descriptor]; }, true);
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
