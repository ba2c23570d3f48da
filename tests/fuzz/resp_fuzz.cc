// Arbitrary bytes as a Redis client's connection: the parser, and the commands that it finds.
#include "libkv/base/assert.h"
#include "libkv/gateway/redis/connection/request_parser.h"
#include "libkv/gateway/redis/execution/key_set.h"
#include "tests/fuzz/fuzz_target.h"

namespace {

using namespace kv::redis;

constexpr RequestLimits kLimits{4096, 16};

/// An error ends the list, as an empty command.
std::vector<Arguments> parse_all(kv::BytesView bytes, size_t piece_bytes) {
  RequestParser parser;
  std::vector<Arguments> commands;
  for (size_t at = 0; at < bytes.size(); at += piece_bytes)
    for (kv::BytesView piece = bytes.substr(at, piece_bytes); !piece.empty();) {
      const auto parsed = parser.next(&piece, kLimits);
      KV_ASSERT(parser.held_bytes() <= 2 * kLimits.bytes_max);
      if (!parsed || *parsed) commands.push_back(parsed ? parsed->value() : Arguments());
      if (!parsed) return commands;
    }
  return commands;
}

/// What a command leaves must be within the limit, and come back from its stored form.
void run_command(const Arguments& arguments, KeySet& keys) {
  const KeyCommand* command =
      arguments.empty() ? nullptr : find_key_command(lower_case(arguments[0]));
  if (command == nullptr || check_arguments(*command, arguments)) return;
  const uint64_t writes = keys.writes();
  const Reply reply = keys.run(*command, arguments);
  KV_ASSERT(keys.writes() == writes || (command->writes && !reply.is_error()));
  const KeyState& key = keys.use("k");
  if (!key.exists()) return;
  const std::string stored = encode_value(key.value);
  KV_ASSERT(stored.size() <= key.stored_bytes_max);
  KV_ASSERT(decode_value(stored).index() == key.value.index());
  KV_ASSERT(encode_value(decode_value(stored)) == stored);
}

}  // namespace

std::vector<std::string> fuzz_samples() {
  return {
      "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$2\r\n10\r\nINCRBY k 5\r\nINCRBYFLOAT k 1e3\r\n",
      "set k text\r\nGETRANGE k -3 9\r\n",
      "set k \"\\xffkv-redish\" ex 10 nx get\r\nsetrange k 20 'x'\r\nexpire k 5 lt\r\npttl k\r\n",
      "hset k a 1 b 2\r\nhincrby k a 7\r\nhrandfield k -3 withvalues\r\n",
      "hset k a 1\r\nhscan k 0 match [a-c]*\\?\r\n",
      "sadd k a b\r\nsmove k j a\r\nsintercard 2 k j limit 1\r\nsunionstore k k j\r\nspop k 1\r\n",
      "rpush j a b a\r\nlmove j k left right\r\nlpos j a rank -1\r\nlmpop 2 k j left count 2\r\n",
      "zadd j ch 1 a inf b\r\nzunionstore k 2 j j weights 0 -1\r\nzpopmax k 1\r\nrename j k\r\n",
      "zadd j 1 a 2 b\r\nzrangestore k j (3 0 byscore rev limit 1 1\r\nzlexcount k [a +\r\n",
      "\xffkv-redish\12\xffkv-redisz\12-score--\1a",
      "\xffkv-redish\12\xffkv-redisu\4\1a\1b",
      "\xffkv-redish\1a\1b"};
}

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* bytes, size_t size) {
  const kv::BytesView input(reinterpret_cast<const char*>(bytes), size);
  const std::vector<Arguments> commands = parse_all(input, size + 1);
  KV_ASSERT(parse_all(input, 3) == commands);
  kv::Random random(1);
  const KeyState absent{
      .now = kv::wall_time_of(1'800'000'000'000'000), .stored_bytes_max = 8192, .random = &random};
  KeySet keys(absent, {.may_guess = true});
  keys.add("k", absent, true);
  for (const Arguments& arguments : commands) run_command(arguments, keys);
  static_cast<void>(decode_value(input));
  return 0;
}
