#include "libkv/gateway/redis/connection/request_parser.h"

#include <gtest/gtest.h>

namespace kv::redis {
namespace {

/// An error ends the list, as a command of one word.
std::vector<Arguments> parse_in_pieces(BytesView bytes, size_t piece_bytes) {
  RequestParser parser;
  std::vector<Arguments> commands;
  for (size_t at = 0; at < bytes.size(); at += piece_bytes)
    for (BytesView piece = bytes.substr(at, piece_bytes); !piece.empty();) {
      const auto parsed = parser.next(&piece, {200, 4});
      if (!parsed) {
        const bool is_limit = parsed.error().code == ErrorCode::size_limit;
        commands.push_back({(is_limit ? "LIMIT " : "") + parsed.error().what});
        return commands;
      }
      if (*parsed) commands.push_back(parsed->value());
    }
  return commands;
}

TEST(RequestParser, TakesArraysAndInlineCommandsInPiecesOfAnySize) {
  const BytesView bytes =
      "*2\r\n$3\r\nGET\r\n$2\r\n\r\n\r\n*0\r\n\r\nset \"a\\x41\\n\" 'b\\'c' \"\"\n*1\r\n$0\r\n\r\n";
  for (size_t size = 1; size <= bytes.size(); ++size)
    EXPECT_EQ(parse_in_pieces(bytes, size),
              (std::vector<Arguments>{{"GET", "\r\n"}, {"set", "aA\n", "b'c", ""}, {""}}));
}

TEST(RequestParser, RefusesALengthBeforeItsBytesHaveCome) {
  for (const BytesView bytes : {"*5\r\n", "*1\r\n$201\r\n"})
    EXPECT_TRUE(parse_in_pieces(bytes, 3).at(0).at(0).starts_with("LIMIT Protocol error: invalid"))
        << bytes;
  for (const BytesView bytes :
       {"*3000000000\r\n", "*1\r\n$600000000\r\n", "*1\r\n$-1\r\n", "*x\r\n"})
    EXPECT_TRUE(parse_in_pieces(bytes, 3).at(0).at(0).starts_with("ERR Protocol error: invalid"))
        << bytes;
  EXPECT_EQ(parse_in_pieces(std::string(201, 'x'), 7).at(0).at(0),
            "ERR Protocol error: too big inline request");
  EXPECT_EQ(parse_in_pieces("GET / HTTP/1.1\r\n", 1).at(0).at(0), "the client speaks HTTP");
}

}  // namespace
}  // namespace kv::redis
