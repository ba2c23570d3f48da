#include "libkv/gateway/redis/execution/key_transaction.h"

#include "tests/unit/gateway/redis/transactional_cluster.h"

namespace kv::redis {
namespace {

TEST_F(KeyTransactionTest, APipelineKeepsItsOrderOnEachKey) {
  EXPECT_EQ(run("set a 1\nrename a b\nincr b\nrename b c\nrename c a\nget a\nget b"),
            "+OK +OK :2 +OK +OK 2 $-1");
  const std::string script = "eval \"return redis.call('incr', 'a')\" 1 other\n";
  EXPECT_EQ(run(script + "incr a\n" + script + "incr a"), ":3 :4 :5 :6");
}

TEST_F(KeyTransactionTest, AScriptThatSeldomUsesAnUndeclaredKeyKeepsItsPlaceInAPipeline) {
  const std::string script = "eval \"if ARGV[1] then return redis.call('del', ARGV[1]) end\" 1 a";
  // Replies widen the connection's window, so that commands can overlap with a script.
  for (int i = 0; i < 100; ++i) run(script);
  EXPECT_EQ(run(script + " b\nset b new\nget b"), ":0 +OK new");
  EXPECT_EQ(cluster_.values["b"], "new");
}

TEST_F(KeyTransactionTest, ScriptsTakeTurnsAtAnUndeclaredKey) {
  const std::string script = "eval \"return redis.call('incr', 'total')\" 0\n";
  const auto other = std::make_shared<Conversation>(shared_, 2, [] {});
  other->receive(script);
  other->advance();
  send(script);
  EXPECT_EQ(cluster_.sent.size(), 1u);
  EXPECT_EQ(finish(), ":2");
}

TEST_F(KeyTransactionTest, AScriptMayReadUndeclaredKeysInAnotherOrderEachTime) {
  for (int i = 1; i <= 60; ++i) cluster_.store(std::to_string(i), "1");
  send(
      "eval \"local first, sum = redis.call('get', KEYS[1]) or 0, 0 for i = 1, 60 do "
      "sum = sum + redis.call('get', (first + i) % 60 + 1) end return sum\" 1 first");
  for (int i = 0; i < 100; ++i) {
    cluster_.store("first", std::to_string(7 * i));
    step();
  }
  EXPECT_EQ(client_->output(), ":60\r\n");
}

TEST_F(KeyTransactionTest, CommandsOnTheSameKeysShareOneCommit) {
  EXPECT_EQ(run("rpush a x y\nrpoplpush a b\nrpoplpush a b\nrpoplpush b a"), ":2 y x y");
  EXPECT_EQ(shared_.queues.counters().transactions, 1u);
}

TEST_F(KeyTransactionTest, ACommandIsNeverAnsweredFromASnapshotThatBeganBeforeIt) {
  // The second command needs another connection, or it would wait for the first one's reply.
  const auto other = std::make_shared<Conversation>(shared_, 2, [] {});
  send("copy a b");
  step([this, &other](ClientReply&) {
    cluster_.store("a", "new");
    other->receive("copy a b\n");
    other->advance();
    advance();
  });
  for (int i = 0; i < 100 && other->has_commands_in_flight(); ++i) {
    step();
    other->advance();
  }
  EXPECT_EQ(finish(), ":0");
  EXPECT_EQ(other->output(), ":1\r\n");
}

TEST_F(KeyTransactionTest, ACopyMayNameOnlyTheSelectedDatabase) {
  EXPECT_EQ(run("set db x\ncopy db 0 db 1\ncopy db 0 db 0\ncopy db 0 db 0\ncopy db 0 DB 0 replace"),
            "+OK -ERR :1 :0 :1");
}

TEST_F(KeyTransactionTest, AChangeOfAKeyThatWasOnlyReadRunsItAgain) {
  cluster_.store("a", "old");
  send("copy a b");
  step();
  cluster_.store("a", "new");
  EXPECT_EQ(finish(), ":1");
  EXPECT_EQ(cluster_.values["b"], "new");
}

TEST_F(KeyTransactionTest, AChangeOfAWatchedKeyJustBeforeTheCommitAbortsIt) {
  run("watch a b\nmulti\nset c 1");
  send("exec");
  step();
  cluster_.store("b", "theirs");
  EXPECT_EQ(finish(), "*-1");
  EXPECT_EQ(cluster_.values, (Values{{"b", "theirs"}}));
}

TEST_F(KeyTransactionTest, AWatchNoticesAKeyThatOneBatchCreatesAndDeletes) {
  const auto on_two_keys = [](const std::string& call) {
    return "eval \"return redis.call(" + call + ")\" 2 a b";
  };
  const std::vector<std::vector<std::string>> batches = {
      {"incr a", "get a", "del a"},
      {"set a 1", "get a", "del a"},
      {on_two_keys("'incr', 'a'"), on_two_keys("'get', 'a'"), on_two_keys("'del', 'a'")}};
  for (const std::vector<std::string>& batch : batches) {
    run("watch a");
    std::vector<std::shared_ptr<Conversation>> others;
    for (const std::string& command : batch) {
      others.push_back(std::make_shared<Conversation>(shared_, 2 + others.size(), [] {}));
      others.back()->receive(command + "\n");
      others.back()->advance();
    }
    for (int i = 0; i < 20; ++i) step();
    EXPECT_EQ(others[1]->output(), "$1\r\n1\r\n") << batch[0];
    EXPECT_EQ(run("multi\nget a\nexec"), "+OK +QUEUED *-1") << batch[0];
  }
}

TEST_F(KeyTransactionTest, CommandsThatCreateAndDeleteAKeyStillShareCommits) {
  const auto commits_for = [this](const std::vector<std::string>& commands) {
    const uint64_t before = shared_.queues.counters().transactions;
    std::vector<std::shared_ptr<Conversation>> clients;
    for (size_t i = 0; i < 100; ++i) {
      clients.push_back(std::make_shared<Conversation>(shared_, 2 + i, [] {}));
      clients.back()->receive(commands[i % commands.size()] + "\n");
      clients.back()->advance();
    }
    for (int i = 0; i < 20; ++i) step();
    return shared_.queues.counters().transactions - before;
  };
  run("rpush a x y");
  EXPECT_EQ(commits_for({"rpoplpush a b", "rpoplpush b a"}), 1U);
  EXPECT_EQ(run("llen a\nexists b"), ":2 :0");
  EXPECT_EQ(commits_for({"eval \"redis.call('set', KEYS[2], 1) redis.call('del', KEYS[2]) "
                         "return redis.call('incr', KEYS[1])\" 2 n scratch"}),
            1U);
  EXPECT_EQ(run("get n"), "100");
}

TEST_F(KeyTransactionTest, ACommitThatMayBeStoredIsReportedAndNotMadeAgain) {
  run("rpush a x y");
  send("rpoplpush a b\nexists a b");
  step();
  step([](ClientReply& reply) { std::get<msg::PutDone>(reply).answer = Answer::unknown; });
  EXPECT_EQ(finish(), "-UNKNOWN -TRYAGAIN");
  cluster_.time += 1s;
  EXPECT_EQ(run("llen b"), ":1");
}

TEST_F(KeyTransactionTest, AScriptFollowsUndeclaredKeysAndTakesEffectOnce) {
  run("mset a b b c c end");
  EXPECT_EQ(run("eval \"redis.call('incr', KEYS[1]) local key = 'a' "
                "for i = 1, 3 do key = redis.call('getdel', key) end return key\" 1 runs"),
            "end");
  EXPECT_EQ(cluster_.values, (Values{{"runs", "1"}}));
}

TEST_F(KeyTransactionTest, AScriptMayNameAKeyByTheTimeAndByChance) {
  EXPECT_EQ(run("eval \"return redis.call('incr', redis.call('time')[2] .. math.random())\" 0"),
            ":1");
  EXPECT_EQ(shared_.queues.counters().snapshots, 2u) << "the second is for its planned time";
}

TEST_F(KeyTransactionTest, AScriptWithTooManyKeysChangesNothing) {
  const std::string script = "eval \"for i = 1, ARGV[1] + 0 do redis.call('incr', i) end\" 0 ";
  EXPECT_EQ(run(script + "1025"), "-LIMIT");
  EXPECT_EQ(run("eval \"for i = 1, 1025 do redis.pcall('incr', i) end\" 0"), "-LIMIT");
  EXPECT_TRUE(cluster_.values.empty());
  run(script + "1024");
  EXPECT_EQ(cluster_.values.size(), 1024U);
  EXPECT_EQ(run("eval \"for i = 9, 999 do if redis.call('get', i) then return i end end\" 0"),
            ":9");
}

TEST_F(KeyTransactionTest, KeysWhoseErrorsAScriptCatchesLeaveRoomForTheOthers) {
  EXPECT_EQ(run("eval \"local done = 0 for i = 1, 1500 do "
                "if pcall(redis.call, 'incr', i) then done = done + 1 end end "
                "return redis.call('incrby', 'last', done)\" 0"),
            ":1023");
  EXPECT_EQ(cluster_.values.size(), 1024U);
}

TEST_F(KeyTransactionTest, TheKeysOfAWrongGuessCountTowardsNoLimit) {
  const std::string start = "eval \"local prefix = redis.call('get', 'prefix') or 'old' ";
  cluster_.store("prefix", "new");
  for (int i = 1; i <= 100; ++i) cluster_.store("new" + std::to_string(i), "x");
  run(start + "for i = 1, 100 do pcall(redis.call, 'del', prefix .. i) end\" 0");
  EXPECT_EQ(cluster_.values.size(), 1u);
  for (const char* key : {"old1", "old2", "old3", "new1", "new2", "new3"})
    cluster_.store(key, std::string(900'000, 'x'));
  EXPECT_EQ(run(start + "return redis.call('del', prefix .. 1, prefix .. 2, prefix .. 3)\" 0"),
            ":3");
}

// Redis would have carried out the second command, so nobody expects the first one alone.
TEST_F(KeyTransactionTest, AScriptOrTransactionThatMeetsASizeLimitIsUndone) {
  const std::string element(20'000, 'e');
  run("rpush from " + element + "\neval \"redis.call('rpush', 'to', ('x'):rep(1040000))\" 1 to");
  const Values before = cluster_.values;
  ASSERT_EQ(before.size(), 2u);
  const std::string script = "eval \"local e = redis.call('lpop', 'from') redis.call(";
  const char* many_copies =
      "'rpush', 'to', unpack((function(t) for i = 1, 900 do t[i] = e end return t end){}))\" 0";
  for (const char* rest : {"'rpush', 'to', e)\" 2 from to", "'rpush', 'to', e)\" 1 from",
                           "'set', 'from', e:rep(60))\" 1 from", "'set', e, 1)\" 0", many_copies}) {
    EXPECT_EQ(run(script + rest), "-LIMIT") << rest;
    EXPECT_TRUE(std::exchange(cluster_.values, before) == before) << rest;
  }
  for (const std::string& second :
       {"rpush to " + element, "eval \"redis.call('set', ARGV[1], 1)\" 0 " + element}) {
    EXPECT_EQ(run("watch from\nmulti\nlpop from\n" + second + "\nexec").substr(0, 40),
              "+OK +OK +QUEUED +QUEUED *2 -LIMIT -LIMIT");
    EXPECT_TRUE(std::exchange(cluster_.values, before) == before);
  }
  EXPECT_EQ(run("watch to\nmulti\nllen to\nrpush to " + element + "\nexec"),
            "+OK +OK +QUEUED +QUEUED *2 :1 -LIMIT");
}

TEST_F(KeyTransactionTest, AResultOverALimitChangesNoKey) {
  const std::string fill =
      "eval \"redis.call(ARGV[1], KEYS[1], KEYS[1]:sub(1, 1):rep(600000))\" 1 ";
  for (const char* rest : {"a sadd", "b sadd", "a-list rpush", "b-list rpush"})
    ASSERT_EQ(run(fill + rest), "$-1");
  const Values before = cluster_.values;
  EXPECT_EQ(run("sunionstore a a b\nzunionstore a 2 a b\nrpoplpush a-list b-list\n"
                "eval \"redis.call('smove', 'a', 'b', ('a'):rep(600000))\" 0\n"
                "eval \"for i = 1, 8 do redis.call('copy', 'a', i) end\" 0\n"
                "eval \"redis.call('del', 'a', 'b') while true do end\" 2 a b"),
            "-LIMIT -LIMIT -LIMIT -LIMIT -LIMIT -LIMIT");
  EXPECT_TRUE(cluster_.values == before);
  EXPECT_EQ(run("zintercard 9 a a a a a a a a a"), "-LIMIT");
}

/// Each command comes from a connection of its own.
class OverloadTest : public KeyTransactionTest {
 protected:
  std::shared_ptr<Conversation> start(const std::string& line) {
    auto client = std::make_shared<Conversation>(shared_, 2 + clients_.size(), [] {});
    clients_.push_back(client);
    client->receive(line + "\n");
    client->advance();
    shared_.advance();
    return client;
  }
  void answer_oldest(Answer answer = Answer::ok) {
    const auto [request, done] = std::move(cluster_.sent.at(0));
    cluster_.sent.erase(cluster_.sent.begin());
    ClientReply failed = msg::PutDone();
    if (std::holds_alternative<msg::ClientGet>(request)) failed = msg::GetDone();
    std::visit([answer](auto& each) { each.answer = answer; }, failed);
    done(answer == Answer::ok ? cluster_.carry_out(request) : failed);
    shared_.advance();
  }
  void answer_all() {
    while (!cluster_.sent.empty()) answer_oldest();
  }
  Duration time_of_oldest() const {
    return std::visit([](const auto& each) { return each.time_left; }, cluster_.sent.at(0).first);
  }
  size_t bytes_in_flight() const {
    size_t bytes = 0;
    for (const auto& [request, done] : cluster_.sent) {
      if (const auto* put = std::get_if<msg::ClientPut>(&request)) bytes += put->value.size();
      if (const auto* txn = std::get_if<msg::ClientTxn>(&request)) bytes += transaction_bytes(*txn);
    }
    return bytes;
  }
  /// Lets the time pass, and advances the queues only when they ask for it.
  void pass(Duration time) {
    const Instant end = cluster_.time + time;
    while (shared_.queues.next_wake() <= end) {
      cluster_.time = shared_.queues.next_wake();
      shared_.advance();
    }
    cluster_.time = end;
  }
  /// Stores 500 values of this size, and returns a command that reads them.
  std::string store_many(size_t bytes) {
    std::string line = "exists";
    for (int i = 0; i < 500; ++i) {
      cluster_.store(std::to_string(i), std::string(bytes, 'x'));
      line += " " + std::to_string(i);
    }
    return line;
  }

  std::vector<std::shared_ptr<Conversation>> clients_;
  /// Without the reserve, small commands show how any command waits for memory.
  std::shared_ptr<void> reserve_ = shared_.reserve.take_now(1u << 30);
};

TEST_F(OverloadTest, RewritesOfLargeValuesTakeTurnsAndEachTakesEffectOnce) {
  for (int i = 0; i < 20; ++i) {
    const std::string key = std::to_string(i);
    cluster_.store(key, std::string(900'000, 'x'));
    start(i % 2 == 0 ? "append " + key + " y" : ("copy " + key).append(" to").append(key));
  }
  for (; !cluster_.sent.empty(); answer_oldest()) ASSERT_LT(bytes_in_flight(), 3u << 20);
  for (size_t i = 0; i < clients_.size(); ++i)
    EXPECT_EQ(clients_[i]->output(), i % 2 == 0 ? ":900001\r\n" : ":1\r\n");
  EXPECT_LE(shared_.queues.counters().gets + shared_.queues.counters().snapshots, 2 * 20u);
  EXPECT_EQ(shared_.queues.held_bytes(), 0u);
}

TEST_F(OverloadTest, ScriptsThatNameTheirKeysByChanceGetTheirMemory) {
  for (int i = 0; i < 20; ++i)
    start("eval \"return redis.call('setrange', math.random(1e9), 999999, 'x')\" 0");
  for (int i = 0; i < 100 && !cluster_.sent.empty(); ++i) answer_oldest();
  EXPECT_EQ(cluster_.values.size(), 20u);
}

TEST_F(OverloadTest, CommandsWaitForTheWindowOfTheirOwnKeyspaceOnly) {
  cluster_.window = 10;
  settings_.has_atomic_multi = false;
  const auto client = start(store_many(1));
  for (int i = 0; i < 250; ++i) answer_oldest();
  EXPECT_EQ(cluster_.sent.size(), 10u);
  KeyOperation get;
  get.steps.push_back({find_key_command("get"), {"get", "k"}});
  get.done = [](const KeyOutcome&) {};
  shared_.queues.add("other", "k", std::move(get));
  shared_.advance();
  EXPECT_EQ(cluster_.sent.size(), 11u);
  answer_all();
  EXPECT_EQ(client->output(), ":500\r\n");
}

TEST_F(OverloadTest, ABusyKeyKeepsItsPlaceInTheLineForMemoryWhenItsFirstCommandFails) {
  for (const std::string key : {"a", "b", "c"}) start("setrange " + key + " 1000000 x");
  for (int i = 0; i < 3; ++i) answer_oldest();
  pass(1s);
  const auto second = start("setrange c 1000000 y");
  pass(4s);
  EXPECT_EQ(cluster_.sent.size(), 2u);
  answer_all();
  EXPECT_EQ(second->output(), ":1000001\r\n");
  EXPECT_EQ(shared_.queues.counters().gets, 4u);
}

TEST_F(OverloadTest, ReadsAndOverwritesDoNotInheritTheWaitOfAFailedRewrite) {
  for (const std::string key : {"a", "b", "c", "d"}) start("setrange " + key + " 1000000 x");
  for (int i = 0; i < 4; ++i) answer_oldest();
  pass(1s);
  const auto read = start("get c"), behind = start("set c 1"), write = start("set d 1");
  pass(4s);
  while (cluster_.sent.size() > 2) step();
  EXPECT_EQ(read->output(), "$-1\r\n");
  EXPECT_EQ(behind->output(), "+OK\r\n");
  EXPECT_EQ(write->output(), "+OK\r\n");
}

TEST_F(OverloadTest, AReadOfSeveralKeysDoesNotWaitForATransactionOnThem) {
  cluster_.store("c", std::string(1'000'000, 'x'));
  for (const char* line : {"setrange a 1000000 x", "setrange b 1000000 x", "get d", "copy c d"})
    start(line);
  pass(1s);
  const auto read = start("sunion c d");
  step();
  EXPECT_TRUE(read->output().starts_with("-WRONGTYPE"));
}

TEST_F(OverloadTest, ACommandDoesNotInheritTheWaitOfARefusedOne) {
  const std::shared_ptr<void> most = shared_.work.take_now((24u << 20) - 10'000);
  send("set a " + std::string(10'000, 'x') + "\nget b");
  cluster_.time += 5s;
  EXPECT_EQ(finish(), "-UNAVAILABLE $-1");
}

TEST_F(OverloadTest, OneSmallCommandOfEachConnectionPassesTheLineForMemory) {
  reserve_.reset();
  const std::shared_ptr<void> all = shared_.work.take_now(1u << 30);
  start("set large " + std::string(50'000, 'x'));
  EXPECT_TRUE(cluster_.sent.empty());
  start("get a\nget b");
  start("get c");
  EXPECT_EQ(cluster_.sent.size(), 2u);
}

TEST_F(OverloadTest, ARequestSaysHowLongItsCommandHasWaitedForTheWindow) {
  cluster_.window = 1;
  for (const char* line : {"get a", "get b", "rename c d"}) start(line);
  for (const Duration waited : {1s, 2s}) {
    pass(1s);
    answer_oldest();
    EXPECT_EQ(std::visit([](const auto& each) { return each.queued; }, cluster_.sent.at(0).first),
              waited);
  }
}

TEST_F(OverloadTest, AWatchWaitsForMemoryAndItsRefusalAbortsTheTransaction) {
  std::shared_ptr<void> all = shared_.work.take_now(1u << 30);
  send("watch a");
  cluster_.time += 5s;
  EXPECT_EQ(finish(), "-TRYAGAIN");
  all.reset();
  EXPECT_EQ(run("multi\nincr a\nexec"), "+OK +QUEUED -EXECABORT");
}

TEST_F(OverloadTest, AnOverdueWriteDoesNotJoinTheBatchOfANewerCommand) {
  start("get a");
  const KeyStep increment{find_key_command("incr"), {"incr", "a"}};
  shared_.queues.add("redis", "a", {1, {increment}, {}, [](const KeyOutcome&) {}}, 4s);
  cluster_.time += 4s;
  answer_all();
  EXPECT_TRUE(cluster_.values.empty());
}

TEST_F(OverloadTest, OnlyLargeWritesWaitForMemoryAndNotBeyondTheirDeadline) {
  for (const std::string key : {"a", "b", "c"}) start("setrange " + key + " 1000000 x");
  for (int i = 0; i < 3; ++i) answer_oldest();
  const auto small = start("set small 1");
  step();
  EXPECT_EQ(small->output(), "+OK\r\n");
  const auto behind = start("exists c");
  pass(4999ms);
  step();
  EXPECT_EQ(behind->output(), ":0\r\n");
  EXPECT_TRUE(clients_[2]->output().starts_with("-TRYAGAIN"));
  answer_all();
  EXPECT_FALSE(cluster_.values.contains("c"));
}

TEST_F(OverloadTest, TheWaitTheReadAndTheWriteShareOneAndAHalfTimeouts) {
  for (const char* line : {"incr a", "rename a b"}) {
    const Instant began = cluster_.time;
    start("copy none a");
    const auto client = start(line);
    for (; !cluster_.sent.empty(); answer_oldest()) {
      EXPECT_GE(time_of_oldest(), 1250ms);
      cluster_.time += time_of_oldest() - 1ms;
    }
    EXPECT_NE(client->output().at(0), '-');
    EXPECT_LE(cluster_.time - began, 7500ms);
  }
}

TEST_F(OverloadTest, TheWaitForAShareOfMemoryCountsTowardsTheTimeout) {
  for (const char* line : {"get a", "watch a", "rename a b"}) {
    std::shared_ptr<void> all = shared_.work.take_now(1u << 30);
    const auto client = start(line);
    cluster_.time += 4s;
    all.reset();
    client->advance();
    shared_.advance();
    EXPECT_EQ(time_of_oldest(), 2250ms);
    answer_all();
  }
}

TEST_F(OverloadTest, ACommandThatGetsItsMemoryTooLateNamesTheSetting) {
  for (const char* line : {"get a", "mget a b", "watch a", "rename a b"})
    for (const Duration wait : {4999ms, 5001ms}) {
      std::shared_ptr<void> all = shared_.work.take_now(1u << 30);
      const auto client = start(line);
      cluster_.time += wait;
      all.reset();
      client->advance();
      cluster_.window = 0;
      shared_.advance();
      cluster_.time += 1ms;
      shared_.advance();
      EXPECT_TRUE(client->output().ends_with("redis.memory\r\n")) << client->output();
    }
}

TEST_F(OverloadTest, AnOverdueRewriteSaysWhatItHasWaitedFor) {
  cluster_.store("d", std::string(1'000'000, 'x'));
  for (const std::string key : {"a", "b"}) start("setrange " + key + " 1000000 x");
  const auto large = {start("setrange c 1000000 x"), start("copy d e")};
  for (int i = 0; i < 4; ++i) answer_oldest();
  const auto behind = start("append a x");
  pass(5s);
  answer_all();
  for (const auto& client : large)
    EXPECT_TRUE(client->output().ends_with("redis.memory\r\n")) << client->output();
  EXPECT_TRUE(behind->output().ends_with("its turn\r\n")) << behind->output();
}

TEST_F(OverloadTest, AConflictDoesNotHideALaterWaitForMemory) {
  cluster_.store("a", "small");
  const auto client = start("copy a b");
  answer_oldest();
  cluster_.store("a", std::string(1'000'000, 'x'));
  for (const std::string key : {"c", "d"}) start("setrange " + key + " 1000000 x");
  for (int i = 0; i < 4; ++i) answer_oldest();
  pass(5s);
  EXPECT_TRUE(client->output().ends_with("redis.memory\r\n")) << client->output();
  answer_all();
}

TEST_F(OverloadTest, ACommandDoesNotFailBecauseAnOlderOneHasRunOutOfTime) {
  for (const char* line : {"incr a", "copy a b replace"})
    for (const bool is_read : {false, true}) {
      cluster_.store("a", "0");
      start("get a");
      const auto older = start(line);
      cluster_.time += 4s;
      const auto newer = start(line);
      answer_oldest(Answer::unavailable);
      if (is_read) answer_oldest();
      answer_oldest(Answer::unavailable);
      answer_all();
      EXPECT_TRUE(older->output().starts_with("-TRYAGAIN"));
      EXPECT_EQ(newer->output(), ":1\r\n");
    }
}

TEST_F(KeyTransactionTest, AFlushWhoseScanFailsSaysWhetherItHasDeletedKeys) {
  const auto flush_until = [this](size_t keys_left) {
    send("flushdb");
    while (client_->has_commands_in_flight())
      step([&](ClientReply& reply) {
        auto* page = std::get_if<msg::ScanDone>(&reply);
        if (page != nullptr && cluster_.values.size() == keys_left)
          page->answer = Answer::unavailable;
      });
    return finish();
  };
  cluster_.store("a", "1");
  EXPECT_EQ(flush_until(1), "-TRYAGAIN");
  EXPECT_EQ(flush_until(0), "-UNKNOWN");
}

TEST_F(OverloadTest, ACommandEndsInTimeWhileNoMoreRequestsMayBeSent) {
  for (int i = 0; i < 1024; ++i) start("get " + std::to_string(i));
  pass(2100ms);
  ASSERT_EQ(cluster_.sent.size(), 1024u);
  const auto single = start("incr a"), several = start("rename b c");
  pass(5s);
  EXPECT_TRUE(single->output().starts_with("-TRYAGAIN"));
  EXPECT_TRUE(several->output().starts_with("-TRYAGAIN"));
}

TEST_F(OverloadTest, AScriptEndsInTimeWhileAnotherHasItsUndeclaredKey) {
  for (int i = 0; i < 2; ++i) start("eval \"return redis.call('incr', 'total')\" 0");
  pass(5s);
  EXPECT_TRUE(clients_[1]->output().starts_with("-TRYAGAIN"));
  answer_all();
  EXPECT_EQ(cluster_.values["total"], "1");
  EXPECT_TRUE(shared_.queues.is_idle());
}

}  // namespace
}  // namespace kv::redis
