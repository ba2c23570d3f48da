// The gateway acts on the cause of an error, and never on its text.
#include <format>

#include "tests/unit/gateway/redis/transactional_cluster.h"

namespace kv::redis {
namespace {

using ErrorCausesTest = KeyTransactionTest;

TEST_F(ErrorCausesTest, AScriptsOwnErrorArrivesUnchangedAndKeepsItsWrites) {
  int count = 0;
  for (const std::string text :
       {"TRYAGAIN later", "UNKNOWN user", "MISCONF x", "OOM x", "LIMIT a value of 5 is too high",
        "LIMIT a key must have 1 to 2"}) {
    send(std::format("eval \"redis.call('incr', 'n') return redis.error_reply('{}')\" 0\nget n",
                     text));
    while (client_->has_commands_in_flight()) step();
    EXPECT_EQ(client_->output(), std::format("-{}\r\n$1\r\n{}\r\n", text, ++count));
    finish();
  }
  const RedisCounters& counters = shared_.counters;
  EXPECT_EQ(counters.unavailable + counters.unknown + counters.misconfigured, 0U);
  EXPECT_EQ(counters.limit_refusals, decltype(counters.limit_refusals)());
}

TEST_F(ErrorCausesTest, AScriptThatFailsAfterALimitIsUndoneWhateverItSays) {
  const std::string start =
      "eval \"redis.call('set', 'k', 'v') redis.pcall('set', '', 'v') return ";
  EXPECT_EQ(run(start + "redis.error_reply('MINE no')\" 0\nget k"), "-LIMIT $-1");
  EXPECT_EQ(run(start + "1\" 0\nget k"), ":1 v");
}

TEST_F(ErrorCausesTest, AnImpossibleKeyIsMissingUnlessACommandWouldCreateIt) {
  for (const std::string& key : {std::string(1025, 'k'), std::string("\"\"")}) {
    const auto with_key = [&](std::string_view lines) {
      return run(std::vformat(lines, std::make_format_args(key)));
    };
    EXPECT_EQ(run("mset a 1 b 2\nsadd s m"), "+OK :1");
    EXPECT_EQ(with_key("get {0}\nttl {0}\nhgetall {0}\ngetdel {0}\nexpire {0} 5\nsrem {0} m"),
              "$-1 :-2 *0 $-1 :0 :0");
    EXPECT_EQ(with_key("mget a {0} b\nexists {0} a\nsunion {0} s"), "*3 1 $-1 2 :1 *1 m");
    EXPECT_EQ(with_key("eval \"return redis.call('mget', unpack(KEYS))\" 2 {0} a"), "*2 $-1 1");
    EXPECT_EQ(with_key("watch {0} a\nmulti\nget {0}\nexec"), "+OK +OK +QUEUED *1 $-1");
    EXPECT_EQ(with_key("set {0} v\nincr {0}\nsadd {0} m\nmset a 3 {0} v\nrename a {0}"),
              "-LIMIT -LIMIT -LIMIT -LIMIT -LIMIT");
    EXPECT_EQ(with_key("lmpop 1 {0} left\nsunionstore b {0}\nsunionstore {0} s\nsmove s {0} m"),
              "*-1 :0 -LIMIT -LIMIT");
    EXPECT_EQ(with_key("del a {0} b s"), ":2");
    EXPECT_EQ(cluster_.values, Values());
  }
}

TEST_F(ErrorCausesTest, InfoCountsTheKeysThatReadsHaveFoundAndMissed) {
  run("set a 1\nincr n");
  run("get a");
  run("mget a b c");
  run("eval \"return redis.call('get', 'a')\" 0");  // It runs twice, and counts once.
  send("info stats");
  EXPECT_TRUE(client_->output().contains("keyspace_hits:3\r\nkeyspace_misses:2\r\n"));
}

}  // namespace
}  // namespace kv::redis
