// The patterns that web frameworks send, and their behaviour beside other clients.
#include <iterator>

#include "tests/unit/gateway/redis/transactional_cluster.h"

namespace kv::redis {
namespace {

constexpr const char* kFlushByPrefix =
    "eval \"local cursor, count = 0, 0 repeat local page = redis.call('scan', cursor, 'match', "
    "'entry:*') "
    "cursor = tonumber(page[1]) for _, key in ipairs(page[2]) do redis.call('del', key) count = "
    "count + 1 end "
    "until cursor == 0 return count\" 0";
constexpr const char* kFlushTag =
    "eval \"redis.call('del', unpack(redis.call('smembers', KEYS[1]))) return redis.call('del', "
    "KEYS[1])\" 1 tag";

class FrameworkTest : public KeyTransactionTest {
 protected:
  FrameworkTest() {
    shared_.queues.facts_of = [this](std::string_view) { return facts_; };
  }
  std::shared_ptr<Conversation> start_other(const std::string& lines) {
    auto other = std::make_shared<Conversation>(shared_, ++connections_, [] {});
    other->receive(lines + "\n");
    other->advance();
    shared_.advance();
    return other;
  }
  void store_entries(int count, const std::string& value = "old") {
    for (int i = 1; i <= count; ++i) cluster_.store("entry:" + std::to_string(i), value);
  }
  static std::string entry_names(int count, const std::string& after_each = "") {
    std::string names;
    for (int i = 1; i <= count; ++i)
      names.append(" entry:").append(std::to_string(i)).append(after_each);
    return names;
  }
  /// Runs a command that is too long for the inline form.
  std::string run_long(const std::string& line) {
    std::istringstream words(line);
    const Arguments arguments{std::istream_iterator<std::string>(words), {}};
    std::string bytes = "*" + std::to_string(arguments.size()) + "\r\n";
    for (const std::string& each : arguments)
      bytes.append("$")
          .append(std::to_string(each.size()))
          .append("\r\n")
          .append(each)
          .append("\r\n");
    return run(bytes);
  }
  /// Returns false if all requests are answered before the condition holds.
  bool step_until(const std::function<bool()>& condition) {
    while (!cluster_.sent.empty() && !condition()) step();
    return !cluster_.sent.empty();
  }
  template <typename Request>
  bool is_next() const {
    return std::holds_alternative<Request>(cluster_.sent.back().first);
  }
  /// Flushes a tag of 2,000 entries, up to the moment at which all of them have gone.
  void begin_flush() {
    facts_.cache_ttl = 1h;
    store_entries(2000);
    run("sadd tag" + entry_names(2000));
    send(kFlushTag);
    ASSERT_TRUE(step_until([this] { return cluster_.values.size() == 1; }));
  }
  /// Leaves a flush whose gateway has done nothing after the commit. "entry:1" has lost its tag.
  void leave_flush_after_commit() {
    begin_flush();
    cluster_.store("entry:1", "recomputed");
    ASSERT_TRUE(step_until([this] { return is_next<msg::ClientTxn>(); }));
    step([](ClientReply& reply) { std::get<msg::PutDone>(reply).answer = Answer::unknown; });
    ASSERT_EQ(finish(), "-UNKNOWN");
  }
  /// Lets a gateway look for abandoned flushes.
  void search_for(Duration time, SharedState& gateway) {
    for (const Instant end = cluster_.time + time; cluster_.time < end; cluster_.time += 500ms) {
      gateway.queues.flushes().finish_abandoned("redis");
      while (!cluster_.sent.empty()) {
        const auto [request, done] = std::move(cluster_.sent.back());
        cluster_.sent.pop_back();
        done(cluster_.carry_out(request));
        gateway.queues.advance();
      }
    }
  }
  /// Replies widen the connection's window, so that commands can overlap with a transaction.
  void widen_window() {
    for (int i = 0; i < 200; ++i) run("ping");
  }

  DatabaseFacts facts_;
  uint64_t connections_ = 1;
};

TEST_F(FrameworkTest, AMultiIsStoredByOneRequest) {
  cluster_.store("lock", "1");
  send("multi\nhset session items 1\ndel lock\nexec");
  while (client_->has_commands_in_flight()) {
    step();
    EXPECT_NE(cluster_.values.contains("lock"), cluster_.values.contains("session"));
  }
  EXPECT_EQ(finish(), "+OK +QUEUED +QUEUED *2 :1 :1");
}

TEST_F(FrameworkTest, AMultiMaySelectOnlyTheCurrentDatabase) {
  // This is what StackExchange.Redis sends for a transaction with a script.
  EXPECT_EQ(run("multi\neval \"return redis.call('incr', KEYS[1])\" 1 a\nselect 0\nincr b\nexec"),
            "+OK +QUEUED +QUEUED +QUEUED *3 :1 +OK :1");
  for (const std::string other : {"1", "00", "x"})
    EXPECT_EQ(run("multi\nselect " + other + "\nincr b\nexec"), "+OK -ERR +QUEUED -EXECABORT");
  // The INCR was meant for database 99, so it must not run in database 0.
  EXPECT_EQ(run("select 99\nmulti\nincr b\nselect 0\nexec"), "-ERR +OK +QUEUED -ERR -EXECABORT");
  EXPECT_EQ(run("select 0\nincr b"), "+OK :2");
}

TEST_F(FrameworkTest, AMultiThatFailsHasTheErrorForEachCommand) {
  send("multi\nincr a\nincr b\nexec");
  step([](ClientReply& reply) { std::get<msg::PutDone>(reply).answer = Answer::unavailable; });
  EXPECT_EQ(finish(), "+OK +QUEUED +QUEUED *2 -TRYAGAIN -TRYAGAIN");
}

TEST_F(FrameworkTest, AnMsetIsOneTransactionWithoutASnapshot) {
  EXPECT_EQ(run_long("mset" + entry_names(1024, " v")), "+OK");
  EXPECT_EQ(cluster_.values.size(), 1024U);
  EXPECT_EQ(shared_.queues.counters().transactions, 1U);
  EXPECT_EQ(shared_.queues.counters().snapshots, 0U);
}

TEST_F(FrameworkTest, AMultiThatOverwritesItsOneKeyMayRunAScriptOnOthers) {
  cluster_.store("other", "value");
  EXPECT_EQ(run("multi\nset k v\neval \"return redis.call('get', 'other')\" 1 k\nexec"),
            "+OK +QUEUED +QUEUED *2 +OK value");
  EXPECT_EQ(cluster_.values["k"], "v");
}

TEST_F(FrameworkTest, AScriptThatFailsForAnyLimitChangesNothing) {
  cluster_.store("a", "kept");
  for (const std::string call :
       {"'scan', 7", "'keys', ('x'):rep(1025)", "'sunion', ('x'):rep(1025):byte(1, 1025)"})
    EXPECT_EQ(run("eval \"redis.call('del', 'a') redis.call(" + call + ")\" 0"), "-LIMIT") << call;
  facts_.cache_ttl = 1h;
  EXPECT_EQ(run("eval \"redis.call('del', 'a') for i = 1, 1e5 do redis.call('del', ('x'):rep(900) "
                ".. i) end\" 0"),
            "-LIMIT");
  EXPECT_EQ(cluster_.values["a"], "kept");
}

TEST_F(FrameworkTest, RefusalsForLimitsHaveTheirCodeAndAreCounted) {
  const std::string long_key(1025, 'k');
  EXPECT_EQ(run("incr " + long_key + "\nsetrange a 2000000 x\nkeys " + long_key + "\nscan 7"),
            "-LIMIT -LIMIT -LIMIT -LIMIT");
  EXPECT_EQ(
      run("eval \"local _, text = pcall(redis.call, 'incr', ARGV[1]) error(text)\" 0 " + long_key),
      "-LIMIT");
  EXPECT_EQ(run("multi\nsetrange a 2000000 x\nexec"), "+OK +QUEUED *1 -LIMIT");
  EXPECT_EQ(run("eval \"for i = 1, 1025 do redis.call('incr', i) end\" 0"), "-LIMIT");
  EXPECT_EQ(run("eval \"while true do end\" 0\nnonsense"), "-LIMIT -ERR");
  run("eval \"return redis.error_reply('LIMIT of this application')\" 0");
  const std::array<uint64_t, kLimits.size()> expected{2, 2, 1, 0, 0, 1, 0, 1, 0, 1};
  EXPECT_EQ(shared_.counters.limit_refusals, expected);
  EXPECT_TRUE(cluster_.values.empty());
}

TEST_F(FrameworkTest, AScriptDeletesAThousandLargeValuesWithoutReadingThem) {
  store_entries(1000, std::string(10'000, 'x'));
  run("set count 5");
  EXPECT_EQ(run("eval \"return redis.call('incrby', 'count', redis.call('del', unpack(KEYS)) + "
                "#(redis.call('get', KEYS[1]) or ''))\" 1001 missing" +
                entry_names(1000)),
            ":1005");
  EXPECT_EQ(cluster_.values, (Values{{"count", "1005"}}));
  store_entries(1000, std::string(10'000, 'x'));
  EXPECT_EQ(run("eval \"return redis.call('strlen', KEYS[7])\" 1000" + entry_names(1000)),
            ":10000");
}

TEST_F(FrameworkTest, AScriptListsKeysAndSeesItsOwnWrites) {
  store_entries(3);
  run("sadd entry:set x\nset other 1");
  EXPECT_EQ(run("eval \"redis.call('del', 'entry:2') redis.call('set', 'entry:new', 1) "
                "return redis.call('keys', 'entry:*')\" 0"),
            "*4 entry:1 entry:3 entry:set entry:new");
  EXPECT_EQ(run("eval \"return redis.call('scan', 0, 'type', 'set')\" 1 other"),
            "*2 0 *1 entry:set");
}

TEST_F(FrameworkTest, PagesOfACollectionHaveEachElementOnceWhileOthersAreRemoved) {
  // A script cannot unpack more than about 8,000 values, so frameworks rely on COUNT.
  const std::string drain =
      "eval \"local cursor, pages, seen = '0', 0, 0 repeat "
      "local page = redis.call(ARGV[1], KEYS[1], cursor, 'count', ARGV[2]) cursor, pages = "
      "page[1], pages + 1 "
      "for i = 1, #page[2], ARGV[4] do seen = seen + 1 "
      "if seen % 2 == 0 then redis.call(ARGV[3], KEYS[1], page[2][i]) end end "
      "until cursor == '0' return {pages, seen}\" 1 c ";
  Random random(1);
  for (int round = 0; round < 12; ++round) {
    const uint64_t size = round == 0 ? 1000 : 1 + random.below(5000),
                   count = round == 0 ? 10 : 1 + random.below(2000);
    const bool is_set = round % 2 == 0;
    run("del c");
    run_long((is_set ? "sadd c" : "hset c") +
             entry_names(static_cast<int>(size), is_set ? "" : " v"));
    const uint64_t pages = 1 + (size - 1) / std::max<uint64_t>(count, 1000);
    EXPECT_EQ(run(drain + (is_set ? "sscan " : "hscan ") + std::to_string(count) +
                  (is_set ? " srem 1" : " hdel 2")),
              "*2 :" + std::to_string(pages) + " :" + std::to_string(size));
  }
}

TEST_F(FrameworkTest, AScriptsCursorIsValidInTheNextCall) {
  store_entries(2500);
  std::string cursor = "0";
  int calls = 0;
  do {
    cursor =
        run("eval \"local page = redis.call('scan', ARGV[1], 'count', 500) "
            "redis.call('del', unpack(page[2])) return page[1]\" 0 " +
            cursor);
  } while (cursor != "0" && ++calls < 10);
  EXPECT_EQ(calls, 4);
  EXPECT_TRUE(cluster_.values.empty());
}

TEST_F(FrameworkTest, OnlyInACacheMayAScriptDeleteMoreKeysThanATransactionHas) {
  store_entries(5000);
  cluster_.store("other", "kept");
  EXPECT_EQ(run(kFlushByPrefix), "-LIMIT");
  EXPECT_EQ(cluster_.values.size(), 5001U);
  facts_.cache_ttl = 1h;
  EXPECT_EQ(run("eval \"for i = 1, 2000 do redis.call('getdel', 'entry:' .. i) end\" 0"), "-LIMIT");
  EXPECT_EQ(
      run("eval \"for i = 1, 2000 do redis.call('del', 'entry:' .. i) end while true do end\" 0"),
      "-LIMIT");
  EXPECT_EQ(cluster_.values.size(), 5001U);
  EXPECT_EQ(run(kFlushByPrefix), ":5000");
  store_entries(2000);
  EXPECT_EQ(run("eval \"return redis.call('del', unpack(KEYS))\" 2000" + entry_names(2000)),
            ":2000");
  EXPECT_EQ(cluster_.values, (Values{{"other", "kept"}}));
}

TEST_F(FrameworkTest, AScriptThatDeletesInPartsCountsOnlyTheKeysThatExist) {
  facts_.cache_ttl = 1h;
  store_entries(3000);
  for (int i = 1; i <= 3000; i += 3) cluster_.values.erase("entry:" + std::to_string(i));
  // It stops at the 1,500th key that exists, so a wrong count would leave other keys.
  const std::string script =
      "eval \"local n = 0 for i = 1, 3000 do n = n + redis.call('del', 'entry:' .. i) "
      "if n == 1500 then redis.call('set', 'last', i) break end end return n\" 0";
  settings_.is_always_atomic = true;
  EXPECT_EQ(run(script), "-LIMIT");
  EXPECT_EQ(cluster_.values.size(), 2000U);
  settings_.is_always_atomic = false;
  EXPECT_EQ(run(script + "\nget last\nexists entry:2250 entry:2252"), ":1500 2250 :1");
  EXPECT_EQ(cluster_.values.size(), 501U);
}

TEST_F(FrameworkTest, AfterAFailureAmongTheDeletesARetryStillFindsTheTag) {
  facts_.cache_ttl = 1h;
  store_entries(2000);
  run("sadd tag" + entry_names(2000));
  send(kFlushTag);
  ASSERT_TRUE(
      step_until([this] { return cluster_.values.size() <= 1500 && is_next<msg::ClientPut>(); }));
  step([](ClientReply& reply) { std::get<msg::PutDone>(reply).answer = Answer::unknown; });
  EXPECT_EQ(finish(), "-UNKNOWN");
  EXPECT_EQ(run("scard tag"), ":2000");
  EXPECT_EQ(run(kFlushTag), ":1");
  EXPECT_TRUE(cluster_.values.empty());
}

TEST_F(FrameworkTest, AnEntryThatIsStoredAgainDuringTheDeletesDoesNotOutliveItsTag) {
  begin_flush();
  cluster_.store("entry:1", "recomputed");
  EXPECT_EQ(finish(), ":1");
  EXPECT_TRUE(cluster_.values.empty());
}

TEST_F(FrameworkTest, AFlushThatListsNoTagAlsoDeletesItsKeysAgainBeforeItReplies) {
  facts_.cache_ttl = 1h;
  store_entries(2000);
  send(
      "eval \"for i = 1, 2000 do redis.call('del', 'entry:' .. i) end return redis.call('incr', "
      "'flushes')\" 0");
  ASSERT_TRUE(step_until([this] { return cluster_.values.empty(); }));
  cluster_.store("entry:1", "recomputed");
  EXPECT_EQ(finish(), ":1");
  EXPECT_EQ(cluster_.values, (Values{{"flushes", "1"}}));
}

TEST_F(FrameworkTest, AnotherGatewayFinishesAFlushWhoseGatewayDiesAfterTheCommit) {
  begin_flush();
  cluster_.store("entry:1", "recomputed");
  ASSERT_TRUE(step_until([this] { return !cluster_.values.contains("tag"); }));
  cluster_.sent.clear();
  SharedState other(settings_, cluster_, 2);
  other.queues.facts_of = shared_.queues.facts_of;
  search_for(2s, other);
  EXPECT_TRUE(cluster_.values.contains("entry:1")) << "its own gateway may still be at work";
  search_for(3s, other);
  EXPECT_TRUE(cluster_.values.empty());
}

TEST_F(FrameworkTest, WhoeverListsATagFirstFinishesItsCommittedFlush) {
  for (const auto& [command, reply] :
       {std::pair{"eval \"return redis.call('smembers', 'tag')\" 0", "*0"},
        {"smembers tag", "*0"},
        {"scard tag", ":0"},
        {"exists tag", ":0"},
        {"exists other tag", ":0"},
        {"type tag", "+none"},
        {"eval \"return redis.call('exists', KEYS[1])\" 1 tag", ":0"},
        {"sunion other tag", "*0"},
        {"multi\nsscan tag 0\nexec", "+OK +QUEUED *1 *2 0 *0"}}) {
    leave_flush_after_commit();
    EXPECT_EQ(run("smembers other\nexists other\nsismember tag a"), "*0 :0 :0");
    EXPECT_TRUE(cluster_.values.contains("entry:1")) << "other commands do not wait for the flush";
    EXPECT_EQ(run(command), reply);
    EXPECT_TRUE(cluster_.values.empty()) << command;
  }
}

TEST_F(FrameworkTest, ATagIsNotListedIfItsFlushCannotBeFinished) {
  leave_flush_after_commit();
  send("smembers tag");
  ASSERT_TRUE(step_until([this] { return is_next<msg::ClientPut>(); }));
  step([](ClientReply& reply) { std::get<msg::PutDone>(reply).answer = Answer::unavailable; });
  EXPECT_EQ(finish(), "-TRYAGAIN");
}

TEST_F(FrameworkTest, AFlushWhoseCommitIsInDoubtIsFinishedLaterAndItsListIsHidden) {
  leave_flush_after_commit();
  EXPECT_EQ(cluster_.values.size(), 7U) << "the entry, four parts, the mark and the index";
  EXPECT_EQ(run("dbsize\nkeys *\nscan 0"), ":1 *1 entry:1 *2 0 *1 entry:1");
  search_for(5s, shared_);
  EXPECT_TRUE(cluster_.values.empty());
}

TEST_F(FrameworkTest, TheListOfAFlushThatHasNotCommittedGoesAfterAnHourAndAlone) {
  begin_flush();
  ASSERT_TRUE(step_until([this] { return is_next<msg::ClientTxn>(); }));
  cluster_.sent.clear();
  cluster_.store("entry:1", "recomputed");
  search_for(59min, shared_);
  EXPECT_EQ(cluster_.values.size(), 7U) << "the entry, its tag, four parts and the index";
  search_for(2min, shared_);
  EXPECT_EQ(cluster_.values.size(), 2U);
}

TEST_F(FrameworkTest, TheSecondPassSparesAKeyThatOnlyAnEarlierRunHasDeleted) {
  facts_.cache_ttl = 1h;
  store_entries(2000);
  send(
      "eval \"for i = 1, 2000 do redis.call('del', 'entry:' .. i) end redis.call('set', 'done', 1) "
      "if redis.call('get', 'flag') then redis.call('set', 'k', 1) else redis.call('del', 'k') "
      "end\" 0");
  ASSERT_TRUE(step_until([this] { return cluster_.values.empty(); }));
  cluster_.store("flag", "1");
  EXPECT_EQ(finish(), "$-1");
  EXPECT_EQ(cluster_.values["k"], "1");
}

TEST_F(FrameworkTest, AFlushThatHasNoRoomForItsListFreesTheEntriesAndKeepsTheTag) {
  begin_flush();
  cluster_.is_full = true;
  cluster_.store("entry:1", "recomputed");
  EXPECT_EQ(finish(), "-UNKNOWN");
  EXPECT_EQ(run("dbsize\nscard tag"), ":2 :2000");
  cluster_.is_full = false;
  EXPECT_EQ(run(kFlushTag), ":1");
  EXPECT_TRUE(cluster_.values.empty());
}

TEST_F(FrameworkTest, NoWriteToAnEntryLetsItOutliveItsTag) {
  facts_.cache_ttl = 1600s;
  for (const std::string write :
       {"set k 2", "setex k 200 2", "mset k 2 other 2", "incr k", "expire k 200", "persist k",
        "getex k ex 99999", "eval \"redis.call('set', 'k', 2, 'px', 200001)\" 0"}) {
    run("del k tag\nsetex k 200 1\nsadd tag k");
    const WallTime tag_expiry = cluster_.expiries["tag"];
    while (cluster_.wall() + 100s < cluster_.expiries["k"]) {
      cluster_.time += 90s;
      run(write);
      ASSERT_LT(cluster_.expiries["k"], tag_expiry) << write;
    }
    if (write != "incr k") {
      EXPECT_GT(cluster_.expiries["k"], tag_expiry - 250s) << write;
    }
  }
  run("multi\ndel k\nset k 3 ex 1000\nexec");
  EXPECT_EQ(run("ttl k"), ":1000");
}

TEST_F(FrameworkTest, ExecRepeatsAFailureForEachCommandUnlessFalseIsTrueToIt) {
  const auto exec_that_gets = [this](Answer answer, const std::string& before) {
    run(before + "multi\nincr k");
    send("exec");
    EXPECT_TRUE(step_until([this] { return is_next<msg::ClientPut>(); }));
    step([answer](ClientReply& reply) { std::get<msg::PutDone>(reply).answer = answer; });
    return finish();
  };
  EXPECT_EQ(exec_that_gets(Answer::unavailable, ""), "*1 -TRYAGAIN");
  EXPECT_EQ(exec_that_gets(Answer::unknown, ""), "*1 -UNKNOWN");
  EXPECT_EQ(exec_that_gets(Answer::unknown, "watch k\n"), "*1 -UNKNOWN");
  EXPECT_EQ(exec_that_gets(Answer::unavailable, "watch k\n"), "-TRYAGAIN");
  EXPECT_EQ(shared_.counters.unavailable, 2U);
  EXPECT_EQ(shared_.counters.unknown, 2U);
}

TEST_F(FrameworkTest, ACacheExpiresAllKeysButShowsOnlyTheClientsExpiries) {
  facts_.cache_ttl = 1600s;
  const auto life_of = [this](const char* key) {
    return std::chrono::ceil<std::chrono::seconds>(cluster_.expiries[key] - cluster_.wall());
  };
  run("set page x\nsadd tag page\nincr rate\nset long x ex 99999\nmset a 1 b 2");
  for (const char* key : {"page", "long", "b"}) EXPECT_EQ(life_of(key), 1500s) << key;
  EXPECT_EQ(life_of("tag"), 1600s);
  EXPECT_EQ(run("ttl page\nttl long\nexpire rate 60 nx\nttl rate"), ":-1 :1500 :1 :60");
  EXPECT_EQ(run("set cut x ex 99999\nttl cut"), "+OK :1500");
  cluster_.time += 30s;
  EXPECT_EQ(run("incr rate\nttl rate\npersist long\nttl long"), ":2 :30 :1 :-1");
  cluster_.time += 1000s;
  EXPECT_EQ(run("set page y\nsadd tag page"), "+OK :0");
  EXPECT_GT(life_of("tag"), life_of("page"));
  run("expire tag 99999");
  cluster_.time += 1000s;
  run("set page z\nsadd tag page");
  facts_.cache_ttl = 16s;
  run("sadd tag other");
  EXPECT_GT(life_of("tag"), life_of("page"));
}

TEST_F(FrameworkTest, AScriptOnBusyKeysHoldsThemAndCommits) {
  send("eval \"return redis.call('incr', KEYS[1]) + redis.call('incr', KEYS[2])\" 2 a b");
  for (int i = 0; i < 20 && client_->has_commands_in_flight(); ++i) {
    if (!cluster_.held.contains("a")) cluster_.store("a", "10");
    step();
  }
  EXPECT_EQ(client_->output(), ":12\r\n");
  EXPECT_TRUE(cluster_.held.empty());
}

TEST_F(FrameworkTest, AHoldEndsIfTheScriptThenChangesNothing) {
  send("renamenx a b");
  cluster_.store("a", "1");
  step();
  cluster_.store("b", "theirs");
  EXPECT_EQ(finish(), ":0");
  EXPECT_EQ(cluster_.held.size(), 2U);
  step();
  EXPECT_TRUE(cluster_.held.empty());
}

TEST_F(FrameworkTest, OtherConnectionsPassATransactionThatWaits) {
  widen_window();
  cluster_.store("a", "old");
  send("rename a unavailable\nget a");
  const auto stuck = std::exchange(cluster_.sent, {});
  const auto reader = start_other("get a");
  step();
  EXPECT_EQ(reader->output(), "$3\r\nold\r\n");
  const auto writer = start_other("append a +"), copier = start_other("copy a b");
  EXPECT_TRUE(cluster_.sent.empty());
  cluster_.time = shared_.queues.next_wake();
  for (int i = 0; i < 10; ++i) step();
  EXPECT_EQ(writer->output(), ":4\r\n");
  EXPECT_EQ(copier->output(), ":1\r\n");
  cluster_.sent = stuck;
  EXPECT_EQ(finish(), "+OK $-1");
  EXPECT_EQ(cluster_.values, (Values{{"b", "old+"}, {"unavailable", "old+"}}));
}

TEST_F(FrameworkTest, AVeryLargeDeleteTakesItsTimeAndLetsOthersIn) {
  store_entries(3000);
  send("del" + entry_names(3000));
  const auto reader = start_other("exists other");
  step();
  EXPECT_EQ(reader->output(), ":0\r\n");
  const Instant began = cluster_.time;
  for (; !cluster_.sent.empty(); step()) cluster_.time += 1s;
  EXPECT_GT(cluster_.time - began, settings_.timeout);
  EXPECT_EQ(finish(), ":3000");
}

TEST_F(FrameworkTest, ALargeCollectionIsDecodedOnlyWhenAnotherGatewayHasChangedIt) {
  run("sadd tag" + entry_names(2000));
  const std::string before = cluster_.values["tag"];
  for (const char* line : {"sismember tag new", "sadd tag new", "sscan tag 0 match new",
                           "pexpire tag 99999", "scard tag"})
    run(line);
  EXPECT_EQ(run("sismember tag new"), ":1");
  EXPECT_EQ(shared_.queues.decodes(), 0U);
  cluster_.store("tag", before);
  EXPECT_EQ(run("sismember tag new"), ":0");
  EXPECT_EQ(shared_.queues.decodes(), 1U);
}

TEST_F(FrameworkTest, ASnapshotDuringAPutDoesNotHideThatPut) {
  // After a relative expiry the queue does not know the key's state, and only the cache has it.
  for (const char* add : {"sadd tag new",
                          "eval \"redis.call('pexpire', KEYS[1], 99999) return redis.call('sadd', "
                          "KEYS[1], 'new')\" 1 tag"}) {
    run("del tag");
    run("sadd tag" + entry_names(2000));
    send(add);
    step();
    auto [put, on_put] = std::exchange(cluster_.sent, {}).at(0);
    // A script with an undeclared key does not wait in that key's queue.
    const auto reader = start_other("eval \"return redis.call('scard', ARGV[1])\" 0 tag");
    while (!cluster_.sent.empty()) step();
    ASSERT_EQ(reader->output(), ":2000\r\n");
    on_put(cluster_.carry_out(put));
    EXPECT_EQ(finish(), ":1");
    EXPECT_EQ(run("sismember tag new"), ":1");
    EXPECT_EQ(run("sadd tag newer"), ":1");
    EXPECT_EQ(run("scard tag"), ":2002");
  }
}

TEST_F(FrameworkTest, AValueWhosePutHasFailedIsNotRemembered) {
  run("sadd tag" + entry_names(2000));
  send("sadd tag new");
  step();
  msg::PutDone refused;
  refused.answer = Answer::unavailable;
  std::exchange(cluster_.sent, {}).at(0).second(refused);
  EXPECT_EQ(finish(), "-TRYAGAIN");
  EXPECT_EQ(run("sismember tag new"), ":0");
}

}  // namespace
}  // namespace kv::redis
