#include "libkv/gateway/redis/connection/closed_connections.h"

#include <format>
#include <ranges>

#include "tests/unit/gateway/redis/transactional_cluster.h"

namespace kv::redis {
namespace {

class ClosedConnectionsTest : public KeyTransactionTest {
 protected:
  ClosedConnectionsTest() { settings_.databases = {"redis", "other"}; }

  /// Another client sends more commands than a connection begins at once, then `last`, and closes.
  void abandon(const std::string& last) {
    const auto closed =
        closed_.emplace_back(std::make_shared<Conversation>(shared_, ++ids_, [] {}));
    for (int i = 0; i < 100; ++i) closed->receive(std::format("incr filler{}\n", ids_));
    closed->receive(last + "\n");
    closed->advance();
    closed->end_input();
  }
  /// Sends the commands on the test's own connection, and lets all connections end.
  std::string run_later(const std::string& lines) {
    send(lines);
    const auto is_busy = [](const auto& each) { return each->has_commands_in_flight(); };
    for (int i = 0; i < 1000 && std::ranges::any_of(closed_, is_busy); ++i) {
      for (const auto& each : closed_) each->advance();
      step();
    }
    std::string replies = finish();
    EXPECT_TRUE(shared_.closed->is_empty());
    return replies;
  }

  std::vector<std::shared_ptr<Conversation>> closed_;
  uint64_t ids_ = 1;
};

TEST_F(ClosedConnectionsTest, EachKindOfLaterCommandSeesEachKindOfAbandonedWrite) {
  for (const char* write : {"set k v", "mset j v k v", "multi\nset k v\nexec",
                            "eval \"redis.call('set', KEYS[1], 'v')\" 1 k", "set j v\nrename j k"})
    for (const auto& [later, reply] :
         std::map<std::string, std::string>{{"del k", ":1"},
                                            {"mget x k", "*2 $-1 v"},
                                            {"multi\nget k\nexec", "+OK +QUEUED *1 v"},
                                            {"eval \"return redis.call('get', KEYS[1])\" 1 k", "v"},
                                            {"keys k", "*1 k"}}) {
      cluster_.values.clear();
      abandon(write);
      EXPECT_EQ(run_later(later), reply) << write;
    }
}

TEST_F(ClosedConnectionsTest, FlushesKeepTheirPlace) {
  abandon("set k v");
  EXPECT_EQ(run_later("flushdb"), "+OK");
  EXPECT_EQ(cluster_.values, Values());
  abandon("flushdb");
  EXPECT_EQ(run_later("set k v"), "+OK");
  EXPECT_EQ(cluster_.values, (Values{{"k", "v"}}));
}

TEST_F(ClosedConnectionsTest, OtherKeysDoNotWait) {
  // The closed connections never advance again.
  abandon("get read\nselect 1\nset elsewhere v\nselect 0\nmulti\nset discarded v");
  send("set read 1\nset elsewhere 1\nset discarded 1\nset unnamed 1");
  for (int i = 0; i < 10; ++i) step();
  EXPECT_EQ(client_->output(), "+OK\r\n+OK\r\n+OK\r\n+OK\r\n");
}

TEST_F(ClosedConnectionsTest, ClosedConnectionsEndInTheOrderOfTheirCloses) {
  abandon("append k a\nappend j a");
  abandon("append j b\nappend k b");
  std::ranges::reverse(closed_);
  EXPECT_EQ(run_later("mget j k"), "*2 ab ab");
}

TEST_F(ClosedConnectionsTest, TheBegunWritesOfADroppedConnectionComeFirst) {
  auto dropped = std::make_shared<Conversation>(shared_, 2, [] {});
  dropped->receive("incr a\nincr b\nset k v\n");
  dropped->advance();
  dropped.reset();
  EXPECT_EQ(run("del k"), ":1");
}

TEST_F(ClosedConnectionsTest, SoDoThoseBeforeAQuitOrAProtocolError) {
  for (const std::string end : {"quit\n", "*x\r\n"}) {
    const auto ended = closed_.emplace_back(std::make_shared<Conversation>(shared_, ++ids_, [] {}));
    ended->receive("incr a\nincr b\nset k v\n" + end);
    ended->advance();
    EXPECT_EQ(run_later("del k"), ":1");
  }
}

TEST_F(ClosedConnectionsTest, AGatewayThatStopsFinishesThem) {
  abandon("set k v");
  closed_[0]->stop();
  EXPECT_EQ(run_later("get k"), "v");
}

TEST_F(ClosedConnectionsTest, ManyKeysTakeLittleMemory) {
  std::string writes;
  for (int i = 0; i < 3000; ++i) writes += std::format("del key{}\n", i);
  abandon(writes + "set k v");
  EXPECT_LT(closed_[0]->held_bytes(), 2 * writes.size());
  send("incr other");
  for (int i = 0; i < 10; ++i) step();
  EXPECT_EQ(client_->output(), ":1\r\n");
  EXPECT_EQ(run_later("del k"), ":1 :1");
}

TEST_F(ClosedConnectionsTest, LoneWritesToOneKeyShareTheirPutsAndKeepTheirOrder) {
  std::string expected;
  for (char letter = 'a'; letter <= 'z'; ++letter) {
    const auto each = closed_.emplace_back(std::make_shared<Conversation>(shared_, ++ids_, [] {}));
    each->receive(std::format("append k {}\n", letter));
    each->end_input();
    expected += letter;
  }
  for (size_t turn = 0; turn < closed_.size(); ++turn) {
    for (const auto& each : closed_ | std::views::reverse) each->advance();
    shared_.advance();
  }
  EXPECT_EQ(run_later("mget k j"), "*2 " + expected + " $-1");
  EXPECT_EQ(shared_.queues.counters().puts, 1U);
}

TEST_F(ClosedConnectionsTest, APipelineDoesNotPassALoneWriteByJoiningAnEarlierTransaction) {
  std::string rest;
  for (int i = 0; i < 100; ++i) rest += std::format("set x{} v\n", i);
  const auto open = [this](const std::string& lines) {
    const auto each = closed_.emplace_back(std::make_shared<Conversation>(shared_, ++ids_, [] {}));
    each->receive(lines);
    each->advance();
    shared_.advance();
    return each;
  };
  for (int i = 0; i < 2; ++i) open("get k\n" + rest);
  open("set k old\n")->end_input();
  run_later("set k new\n" + rest + "ping");
  EXPECT_EQ(cluster_.values["k"], "new");
}

TEST_F(ClosedConnectionsTest, ACommandWaitsNoLongerThanTheTimeout) {
  abandon("set k v");
  send("del k");
  cluster_.time += settings_.timeout;
  advance();
  EXPECT_TRUE(client_->output().starts_with("-TRYAGAIN "));
}

}  // namespace
}  // namespace kv::redis
