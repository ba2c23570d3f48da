// tests/cluster/redis/differential.py compares these commands with Redis at large. Here are what it
// cannot show: exact times, limits, and what is stored.
#include "libkv/gateway/redis/commands/key_commands.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "libkv/gateway/redis/commands/pattern.h"

namespace kv::redis {
namespace {

class KeyCommandsTest : public ::testing::Test {
 protected:
  static std::string text_of(const Reply& reply, bool resp3 = false) {
    std::string text;
    append_reply(text, reply, resp3);
    return text;
  }
  Reply reply_to(const Arguments& arguments) {
    return find_key_command(arguments[0])->run(key_, arguments);
  }
  std::string run(const Arguments& arguments) { return text_of(reply_to(arguments)); }

  Random random_{1};
  KeyState key_{.now = WallTime(1000s), .stored_bytes_max = 20, .random = &random_};
};

TEST_F(KeyCommandsTest, RelativeAndAbsoluteTimesAreKeptApart) {
  run({"set", "k", "v", "px", "1500"});
  EXPECT_TRUE(key_.expiry.value().is_relative);
  EXPECT_EQ(run({"ttl", "k"}) + run({"pexpiretime", "k"}), ":2\r\n:1001500\r\n");
  EXPECT_EQ(run({"pexpireat", "k", "1001500", "gt"}), ":0\r\n");
  EXPECT_EQ(run({"expireat", "k", "2000", "gt"}), ":1\r\n");
  EXPECT_FALSE(key_.expiry.value().is_relative);
  run({"append", "k", "w"});
  run({"set", "k", "x", "keepttl"});
  EXPECT_EQ(run({"ttl", "k"}), ":1000\r\n");
  run({"pexpireat", "k", "9223372036854775807"});
  EXPECT_EQ(run({"expiretime", "k"}), ":7258118400\r\n");
  run({"expireat", "k", "1000"});
  EXPECT_FALSE(key_.exists());
}

TEST_F(KeyCommandsTest, ACommandThatFailsOrOnlyReadsWritesNothing) {
  run({"hset", "k", "f", "v"});
  for (const Arguments& arguments :
       std::vector<Arguments>{{"hset", "k", "a", "1", "f", "too long now"},
                              {"hincrby", "k", "f", "1"},
                              {"hdel", "k", "none"},
                              {"hsetnx", "k", "f", "w"},
                              {"set", "k", "v", "nx"},
                              {"set", "k", "v", "get"},
                              {"set", "k", std::string(21, 'x')},
                              {"persist", "k"},
                              {"incr", "k"}})
    reply_to(arguments);
  EXPECT_EQ(key_.writes, 1u);
  EXPECT_EQ(text_of(reply_to({"hgetall", "k"}), true), "%1\r\n$1\r\nf\r\n$1\r\nv\r\n");
}

TEST_F(KeyCommandsTest, AHashMayFillTheLimitExactlyAndEndsWithItsLastField) {
  EXPECT_EQ(run({"hset", "k", "f", "1234567"}), ":1\r\n");
  EXPECT_EQ(encode_value(key_.value),
            "\xffkv-redish\1f\7"
            "1234567");
  EXPECT_TRUE(reply_to({"hset", "k", "f", "12345678"}).is_error());
  run({"expire", "k", "5"});
  run({"hdel", "k", "f"});
  EXPECT_FALSE(key_.exists() || key_.expiry);
}

/// Returns the stored form of a type's letter, followed by less than 128 bytes of its elements.
std::string with_header(const std::string& tail) {
  return "\xffkv-redish\12\xffkv-redis" + tail.substr(0, 1) + static_cast<char>(tail.size() - 1) +
         tail.substr(1);
}

TEST_F(KeyCommandsTest, CollectionsFillTheLimitExactlyAndAreNotChangedByMore) {
  using std::string_literals::operator""s;
  key_.stored_bytes_max = 35;
  struct Case {
    Arguments fills;
    std::string stored;
    std::vector<Arguments> refused;
  };
  const std::vector<Case> cases = {
      {{"sadd", "k", "pear", "kiwi", "pear"}, "u\4kiwi\4pear", {{"sadd", "k", "pear", ""}}},
      {{"zadd", "k", "1", "m", "2", "m"},
       "z\0\0\0\0\0\0\0@\1m"s,
       {{"zadd", "k", "3", "m", "1", "n"}, {"zincrby", "k", "1", "n"}}},
      {{"rpush", "k", "pear", "kiwi"},
       "l\4pear\4kiwi",
       {{"lpush", "k", ""}, {"lset", "k", "0", "pears"}, {"linsert", "k", "after", "pear", ""}}}};
  for (const auto& [fills, stored, refused] : cases) {
    key_.remove();
    run(fills);
    const uint64_t writes = key_.writes;
    for (const Arguments& arguments : refused)
      EXPECT_EQ(run(arguments), text_of(key_.too_large_error()));
    EXPECT_EQ(key_.writes, writes);
    EXPECT_EQ(encode_value(key_.value), with_header(stored));
    EXPECT_EQ(decode_value(with_header(stored)).index(), key_.value.index());
  }
}

TEST(StoredValue, OtherBytesKeepTheirReleasedMeaning) {
  const std::string not_a_number(8, '\xff'), entry = std::string(8, '\0') + "\1m";
  const std::string twice = entry + entry;
  for (const std::string& tail : std::vector<std::string>{
           "l", "l\5kiwi", "u\1y\1x", "u\1x\1x", "z" + not_a_number + "\1m", "z" + twice, "zebra"})
    EXPECT_STREQ(type_name(decode_value(with_header(tail))), "hash") << tail;
  EXPECT_STREQ(type_name(decode_value(with_header("l\1x") + "\1f\1v")), "hash");
  EXPECT_STREQ(type_name(decode_value("\xffkv-redisl\1x")), "string");
}

TEST(StoredValue, AHashWithAReservedFieldRemainsAHash) {
  Hash hash;
  hash.set("\xffkv-redisl", "\1x");
  const std::string stored = encode_value(hash);
  EXPECT_EQ(stored.size(), hash.stored_bytes());
  EXPECT_EQ(std::get<Hash>(decode_value(stored)).fields(), hash.fields());
}

TEST_F(KeyCommandsTest, RandomFieldsRepeatOnlyForANegativeCount) {
  run({"hset", "k", "a", "1", "b", "2"});
  EXPECT_EQ(reply_to({"hrandfield", "k", "5"}).items.size(), 2u);
  EXPECT_EQ(reply_to({"hrandfield", "k", "-5"}).items.size(), 5u);
  EXPECT_TRUE(
      text_of(reply_to({"hrandfield", "k", "1", "withvalues"}), true).starts_with("*1\r\n*2\r\n"));
}

RC_GTEST_PROP(StoredValue, EveryStringComesBackAsThatString,
              (const std::string& tail, bool is_reserved)) {
  const std::string text = (is_reserved ? "\xffkv-redish" : "") + tail;
  const std::string stored = encode_value(text);
  RC_ASSERT(stored.size() == stored_bytes_of_string(text));
  RC_ASSERT(std::get<std::string>(decode_value(stored)) == text);
  RC_ASSERT(is_reserved || stored == text);
}

TEST(Patterns, MatchAsRedisDoes) {
  EXPECT_TRUE(Pattern("h?l*o[a-c]\\*").matches("hellob*"));
  EXPECT_FALSE(Pattern("h[^e]llo").matches("hello"));
  EXPECT_FALSE(Pattern("a*a*a*a*a*a*a*a*a*a*a*a*a*a*b").matches(std::string(1000, 'a')));
  const Pattern longest("*" + std::string(1022, '?') + "b");
  EXPECT_TRUE(longest.matches(std::string(1022, 'a') + "b"));
  EXPECT_FALSE(longest.matches(std::string(1021, 'a') + "b"));
  EXPECT_FALSE(longest.matches(std::string(1 << 20, 'a')));
  EXPECT_EQ(literal_prefix("user\\*:1*x"), "user*:1");
}

}  // namespace
}  // namespace kv::redis
