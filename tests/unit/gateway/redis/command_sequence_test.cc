#include "libkv/gateway/redis/execution/command_sequence.h"

#include "libkv/wire/request_cost.h"
#include "tests/unit/gateway/redis/transactional_cluster.h"

namespace kv::redis {
namespace {

class CommandSequenceTest : public KeyTransactionTest {
 protected:
  static std::string repeated(int count, const std::string& before, const std::string& after = "") {
    std::string text;
    for (int i = 1; i <= count; ++i) text.append(before).append(std::to_string(i)).append(after);
    return text;
  }
  const RequestCounters& counters() const { return shared_.queues.counters(); }
};

TEST_F(CommandSequenceTest, NoWriteIsStoredBeforeAnEarlierOne) {
  for (int length = 2; length < 40; ++length) {
    cluster_.values.clear();
    send(repeated(length, "incr k", "\n"));
    while (client_->has_commands_in_flight()) {
      step();
      for (size_t i = 1; i <= cluster_.values.size(); ++i)
        ASSERT_TRUE(cluster_.values.contains("k" + std::to_string(i))) << length;
    }
    finish();
  }
}

TEST_F(CommandSequenceTest, AReadNeverSeesAnOlderStateThanAnEarlierRead) {
  for (const char* reads : {"get a\nget b", "get a\nget b\nget c\nget d", "mget a b"}) {
    cluster_.values.clear();
    send(reads);
    step([this](ClientReply&) {
      cluster_.store("b", "new");
      cluster_.store("a", "new");
    });
    EXPECT_EQ(finish().find("new $-1"), std::string::npos) << reads;
  }
}

TEST_F(CommandSequenceTest, AScriptListsTheKeysThatAnEarlierCommandHasSeen) {
  for (int delay = 0; delay < 8; ++delay) {
    cluster_.values.clear();
    send("incr n\neval \"return #redis.call('keys', 'a')\" 0");
    for (int i = 0; i < delay; ++i) step();
    cluster_.store("a", "1");
    cluster_.store("n", "5");
    EXPECT_NE(finish(), ":6 :0") << delay;
  }
}

TEST_F(CommandSequenceTest, ALongPipelineTakesOneRequestAndCommandsOnOneKeyShareAPut) {
  run(repeated(16, "set k", " v\n"));
  run(repeated(16, "get k", "\n"));
  EXPECT_EQ(run("incr n\nincr n\nget n\nincr n"), ":1 :2 2 :3");
  EXPECT_EQ(counters().transactions, 1U);
  EXPECT_EQ(counters().snapshots, 1U);
  EXPECT_EQ(counters().puts, 1U);
}

TEST_F(CommandSequenceTest, AKeyThatOthersAreWritingStaysOutOfShortRuns) {
  const auto other = std::make_shared<Conversation>(shared_, 2, [] {});
  other->receive("incr total\n");
  other->advance();
  shared_.advance();
  send("incr total\n" + repeated(5, "set k", " v\n"));
  EXPECT_EQ(finish(), ":2 +OK +OK +OK +OK +OK");
  EXPECT_EQ(counters().puts, 1U);
  EXPECT_EQ(counters().transactions, 1U);
}

TEST_F(CommandSequenceTest, AFullKeyspaceFailsOnlyTheCommandsThatAddKeys) {
  run("mset a 1 b 1 c 1");
  cluster_.is_full = true;
  EXPECT_EQ(run("incr a\nset new 1\ndel b\nget a\nset newer 1\nincr c"), ":2 -OOM :1 2 -OOM :2");
}

TEST_F(CommandSequenceTest, UnavailableKeysFailOnlyTheirCommandsAndShareTheirTimeout) {
  cluster_.unavailable = {"x", "y", "z"};
  send("incr a\nincr x\nget y\nincr a\nmget a z\nincr b\nget z");
  step();
  EXPECT_EQ(cluster_.sent.size(), 5U);
  EXPECT_EQ(finish(), ":1 -UNAVAILABLE -UNAVAILABLE :2 -UNAVAILABLE :1 -TRYAGAIN");
}

TEST_F(CommandSequenceTest, TheCommandsBehindAnUnknownWriteFailUntilTheClientKnowsOfIt) {
  send("set a 1\nget b\nping\n" + repeated(30, "set k", " v\n") + "flushdb\nwatch a");
  step();
  step([](ClientReply& reply) { std::get<msg::PutDone>(reply).answer = Answer::unknown; });
  const size_t stored = cluster_.values.size();
  const std::string replies = finish();
  EXPECT_TRUE(replies.starts_with("-UNKNOWN -UNAVAILABLE +PONG -UNKNOWN")) << replies;
  EXPECT_TRUE(replies.ends_with("-UNAVAILABLE -UNAVAILABLE -TRYAGAIN")) << replies;
  EXPECT_EQ(replies.find("+OK"), std::string::npos);
  EXPECT_EQ(cluster_.values.size(), stored);
  EXPECT_EQ(run("set late 1"), "-TRYAGAIN");
  cluster_.time += 100ms;
  EXPECT_EQ(run("get a"), "1");
}

TEST_F(CommandSequenceTest, AClientThatDoesNotPipelineMayReadItsUnknownWriteAtOnce) {
  send("set a 1");
  step([](ClientReply& reply) { std::get<msg::PutDone>(reply).answer = Answer::unknown; });
  EXPECT_EQ(finish(), "-UNKNOWN");
  EXPECT_EQ(run("get a"), "1");
}

TEST_F(CommandSequenceTest, AFloodBehindAnUnknownWriteFailsButNotForEver) {
  const std::string flood = repeated(500, "set k", " v\n");
  send(flood);
  step([](ClientReply& reply) { std::get<msg::PutDone>(reply).answer = Answer::unknown; });
  const Instant began = cluster_.time;
  finish();
  while (run(flood).starts_with("-UNAVAILABLE") && cluster_.time < began + 1min)
    cluster_.time += 50ms;
  EXPECT_GT(cluster_.time, began + 900ms);
  EXPECT_LT(cluster_.time, began + 2s);
}

TEST_F(CommandSequenceTest, InAnOutageAPipelineEndsWithinTwoTimeouts) {
  for (const int variant : {0, 1, 2, 3}) {
    const bool reads_work = variant % 2 == 1;
    shared_.writes_in_flight = variant < 2 ? 100 : 0;  // Only an idle gateway makes a run of them.
    const Instant began = cluster_.time;
    send(repeated(16, "set k", " v\n"));
    while (!cluster_.sent.empty()) {
      Duration time{};
      for (const auto& [request, done] : cluster_.sent)
        if (!reads_work || !std::holds_alternative<msg::ClientGet>(request))
          time = std::visit([](const auto& each) { return each.time_left; }, request);
      cluster_.time += time;
      EXPECT_TRUE(!client_->output().empty() || cluster_.time - began <= settings_.timeout * 3 / 2)
          << variant;
      for (const auto& [request, done] : std::exchange(cluster_.sent, {}))
        done(time > Duration() ? refusal_to(request, Answer::unavailable, "")
                               : cluster_.carry_out(request));
      advance();
    }
    EXPECT_LT(cluster_.time - began, 2 * settings_.timeout) << variant;
    EXPECT_EQ(finish().find('+'), std::string::npos);
  }
}

TEST_F(CommandSequenceTest, TheTimeoutOfACommandCoversAllOfItsTries) {
  send(repeated(16, "incr k", "\n"));
  const Instant began = cluster_.time;
  // Each read succeeds at its last moment, and each write fails then.
  while (client_->output().empty()) {
    cluster_.time +=
        std::visit([](const auto& each) { return each.time_left; }, cluster_.sent.at(0).first);
    for (const auto& [request, done] : std::exchange(cluster_.sent, {})) {
      const auto* txn = std::get_if<msg::ClientTxn>(&request);
      const bool is_write =
          txn != nullptr ? writes(*txn) : std::holds_alternative<msg::ClientPut>(request);
      done(is_write ? refusal_to(request, Answer::unavailable, "") : cluster_.carry_out(request));
    }
    advance();
  }
  EXPECT_LE(cluster_.time - began, settings_.timeout * 3 / 2);
  EXPECT_TRUE(finish().starts_with("-UNAVAILABLE"));
}

TEST_F(CommandSequenceTest, ACommandOnAnUnavailableKeyLeavesTimeForThoseBehindIt) {
  cluster_.unavailable = {"x"};
  send("incr x\nincr a");
  cluster_.time += settings_.timeout;
  EXPECT_EQ(finish(), "-UNAVAILABLE :1");
  EXPECT_EQ(run("multi\nincr x\nexec\nincr a"), "+OK +QUEUED *1 -UNAVAILABLE :2");
}

TEST_F(CommandSequenceTest, InALongPipelineNoCommandRunsOutOfTimeBehindUnavailableKeys) {
  cluster_.unavailable = {"x"};
  send(repeated(40, "incr k", "\nincr x\n"));
  while (client_->has_commands_in_flight()) {
    const Duration time_left = cluster_.sent.empty()
                                   ? Duration()
                                   : std::visit([](const auto& each) { return each.time_left; },
                                                cluster_.sent.back().first);
    step([&](ClientReply& reply) {
      if (std::visit([](const auto& done) { return done.answer != Answer::ok; }, reply))
        cluster_.time += time_left;
    });
  }
  EXPECT_EQ(cluster_.values.size(), 40U);
}

TEST_F(CommandSequenceTest, ARunThatReadsTooMuchFailsNoCommandThatHasJoinedIt) {
  settings_.is_always_atomic = true;
  for (int i = 1; i <= 5; ++i) cluster_.store("k" + std::to_string(i), std::string(1'000'000, 'x'));
  const auto other = std::make_shared<Conversation>(shared_, 2, [] {});
  client_->receive(repeated(5, "strlen k", "\n"));
  client_->advance();
  other->receive("exists" + repeated(5, " k") + "\n");
  other->advance();
  advance();
  EXPECT_EQ(cluster_.sent.size(), 1U);
  while (!cluster_.sent.empty()) step();
  EXPECT_EQ(other->output(), ":5\r\n");
  EXPECT_EQ(finish(), ":1000000 :1000000 :1000000 :1000000 :1000000");
}

TEST_F(CommandSequenceTest, EachCommandOfARunHasTheLimitsForItself) {
  for (int i = 0; i < 600; ++i) run("ping");
  for (int i = 1; i <= 12; ++i)
    cluster_.store("k" + std::to_string(i), std::string(1'000'000, 'x'));
  std::string lengths;
  for (int i = 0; i < 12; ++i) lengths += " :1000001";
  EXPECT_EQ(" " + run(repeated(12, "append k", " y\n")), lengths);
  EXPECT_EQ(run("incr a\nsetrange b 2000000 x\nincr c\nincr d\nincr e"), ":1 -LIMIT :1 :1 :1");
  const std::string many = "eval \"for i = 1, 600 do redis.call('incr', ARGV[1] .. i) end\" 0 ";
  EXPECT_EQ(run(many + "p\n" + many + "q"), "$-1 $-1");
  EXPECT_EQ(cluster_.values["q600"], "1");
}

TEST_F(CommandSequenceTest, AWatchNoticesAKeyThatIsCreatedAndDeletedAtOnce) {
  for (const char* pipeline : {"set a 1\ndel a\n", "incr b\nincr a\nincr c\ndel a\nincr d\n",
                               "multi\nincr a\ndel a\nexec\n", "multi\nmset a 1 b 1\ndel a\nexec\n",
                               "eval \"redis.call('set', 'a', 1) redis.call('del', 'a')\" 1 a\n"}) {
    run("watch a");
    const auto other = std::make_shared<Conversation>(shared_, 2, [] {});
    other->receive(pipeline);
    other->advance();
    while (other->has_commands_in_flight()) step();
    EXPECT_EQ(run("multi\nget a\nexec"), "+OK +QUEUED *-1") << pipeline;
  }
}

TEST_F(CommandSequenceTest, ARunIsABatchUnlessOneOfItsCommandsWritesSeveralKeys) {
  const auto is_batch_with = [this](const std::string& command) {
    send(command + "\n" + repeated(8, "incr k", "\n"));
    step();
    const bool is_batch = std::get<msg::ClientTxn>(cluster_.sent.at(0).first).is_batch;
    finish();
    return is_batch;
  };
  for (const char* command : {"set a 1", "mget a b", "del a", "multi\nget b\nincr a\nincr a\nexec"})
    EXPECT_TRUE(is_batch_with(command)) << command;
  for (const char* command : {"mset a 1 b 1", "del a b", "rpoplpush a b",
                              "multi\nincr a\nincr b\nexec", "eval \"return 1\" 1 a"})
    EXPECT_FALSE(is_batch_with(command)) << command;
}

TEST_F(CommandSequenceTest, AReadOrDeleteIsOneRequestUnlessItIsTooLarge) {
  for (int i = 1; i <= 3000; ++i) cluster_.store("k" + std::to_string(i), "v");
  EXPECT_EQ(run("exists k1 k2 k1\ndel k1 k2"), ":3 :2");
  EXPECT_EQ(counters().gets + counters().puts, 0U);
  settings_.is_always_atomic = true;
  EXPECT_EQ(run("del" + repeated(3000, " k")), "-LIMIT");
  settings_.is_always_atomic = false;
  EXPECT_EQ(run("del k3" + repeated(3000, " k")), ":2998");
  EXPECT_EQ(counters().transactions, 4U);
  for (int i = 1; i <= 6; ++i) cluster_.store("k" + std::to_string(i), std::string(1'000'000, 'x'));
  EXPECT_EQ(run("mget" + repeated(6, " k")).size(), 2 + 6 * 1'000'001U);
}

TEST_F(CommandSequenceTest, ASplitDeleteThatFailsMidwayIsUnknown) {
  for (int i = 1; i <= 3000; ++i) cluster_.store("k" + std::to_string(i), "v");
  cluster_.unavailable = {"k2000"};
  EXPECT_EQ(run("del" + repeated(3000, " k") + "\nget other"), "-UNKNOWN -TRYAGAIN");
}

TEST_F(CommandSequenceTest, OnlyACacheSplitsAnMsetOrAMulti) {
  const std::string mset = "mset" + repeated(1025, " k", " v");
  const std::string multi = "multi\n" + repeated(5, "setrange large", " 1000000 x\n") + "exec";
  send(mset);
  EXPECT_NE(client_->output().find("redis.caches"), std::string::npos);
  EXPECT_EQ(finish(), "-LIMIT");
  EXPECT_TRUE(run(multi).ends_with("*5 -LIMIT -LIMIT -LIMIT -LIMIT -LIMIT"));
  EXPECT_TRUE(cluster_.values.empty());
  settings_.caches = settings_.databases;
  EXPECT_EQ(run(mset), "+OK");
  EXPECT_TRUE(run(multi + "\ndel large5").ends_with(":1000001 :1000001 :1"));
  EXPECT_EQ(cluster_.values.size(), 1025U + 4);
  EXPECT_EQ(shared_.counters.not_atomic_too_large, 2U);
}

TEST_F(CommandSequenceTest, WithoutAtomicMultiKeysGoSideBySide) {
  settings_.has_atomic_multi = false;
  send("mset a 1 b 2\nset c 3\nmulti\nincr a\nincr d\nincr a\nexec\nrename a e\nget e");
  EXPECT_EQ(cluster_.sent.size(), 4U);
  EXPECT_EQ(finish(), "+OK +OK +OK +QUEUED +QUEUED +QUEUED *3 :2 :1 :3 +OK 3");
  EXPECT_EQ(counters().transactions, 1U);
}

TEST(KeySetTest, TheWriteThatExceedsATransactionIsRefusedAtOnce) {
  KeySet keys({.stored_bytes_max = limits::value_bytes_max_default}, {.may_guess = true});
  const auto store = [&keys](const std::string& key) {
    return keys.run(*find_key_command("set"), {"set", key, std::string(1'000'000, 'x')});
  };
  for (const char* key : {"a", "b", "a", "c", "d", "a"}) EXPECT_FALSE(store(key).is_error());
  EXPECT_EQ(limit_of(store("e")), Limit::transaction_bytes);
  EXPECT_EQ(limit_of(store("f")), Limit::transaction_bytes);
  EXPECT_EQ(keys.size(), 5U);
}

}  // namespace
}  // namespace kv::redis
