#include "libkv/gateway/http/response_text.h"

#include <array>

#include <gtest/gtest.h>

#include "libkv/base/random.h"

namespace kv::http {
namespace {

/// Returns text with characters of every length and escape, or bytes that are not UTF-8.
std::string drawn_value(Random& random, size_t bytes_max) {
  constexpr std::array kCharacters = {"a",        "\"",           "\\",   "\x01",
                                      "\xc2\x85", "\xe2\x82\xac", "\x7f", "\xf0\x9f\x98\x80"};
  std::string value = random.below(4) == 0 ? "\xff" : "";
  for (const size_t bytes = random.below(bytes_max); value.size() < bytes;)
    value += kCharacters.at(random.below(kCharacters.size()));
  return value;
}

TEST(ResponseTextTest, ItsPiecesAreShortAndMakeTheLinesOfTheCommands) {
  const KeyspaceName origin{{}, "carts"};
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    Random random(seed);
    const ShowOptions options{.siblings = true, .meta = seed % 2 == 0, .origin = &origin};
    ResponseText text;
    StringSink expected;
    RecordWriter writer(expected, RecordFormat::json_lines);
    size_t escapes = 0;
    for (int count = 0; count < 3; ++count) {
      const std::string key = drawn_value(random, 8) + R"("key":"k")";
      Record record;
      record.siblings.resize(1 + random.below(3));
      for (Sibling& sibling : record.siblings) {
        sibling.value = SharedBytes(drawn_value(random, random.below(2) == 0 ? 3 : 40'000));
        escapes += escape_bytes_max(sibling.value.view());
      }
      text.append_record(key, record, options);
      ASSERT_TRUE(show(key, record, options, writer));
    }
    EXPECT_LE(text.size(), expected.text.size());
    EXPECT_GE(text.size() + escapes, expected.text.size());
    EXPECT_EQ(text.length(), expected.text.size()) << seed;
    std::string whole;
    while (!text.empty()) {
      const std::string piece = text.take(1000);
      EXPECT_LE(piece.size(), 1000 + 12 * ResponseText::kSliceBytes) << seed;
      whole += piece;
    }
    ASSERT_TRUE(whole == expected.text) << seed;
    EXPECT_EQ(text.size(), 0U);
  }
}

}  // namespace
}  // namespace kv::http
