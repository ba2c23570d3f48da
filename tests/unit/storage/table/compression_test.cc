#include <gtest/gtest.h>

#include "libkv/base/random.h"
#include "libkv/storage/table/compression_choice.h"

namespace kv {
namespace {

/// Records of few names and many numbers.
std::string text(size_t bytes) {
  Random random(1);
  std::string made;
  while (made.size() < bytes)
    made += R"({"account":)" + std::to_string(random.below(100'000'000)) + R"(,"balance":)" +
            std::to_string(random.below(10'000)) + R"(,"state":"active"},)";
  made.resize(bytes);
  return made;
}
std::string noise(size_t bytes) {
  Random random(2);
  std::string made(bytes, '\0');
  for (char& byte : made) byte = static_cast<char>(random.next());
  return made;
}

class CompressionTest : public ::testing::TestWithParam<Compression> {};

TEST_P(CompressionTest, GivesBackWhatItMadeSmaller) {
  for (const std::string& block : {text(4096), std::string(3 << 20, 'r'), text(1 << 20)}) {
    const std::string compressed = compress(block, GetParam());
    ASSERT_FALSE(compressed.empty());
    EXPECT_LE(compressed.size(), block.size() * 7 / 8);
    std::string raw(block.size(), '\0');
    ASSERT_TRUE(decompress(compressed, GetParam(), raw.data(), raw.size()));
    EXPECT_TRUE(raw == block);
  }
}

TEST_P(CompressionTest, LeavesWhatDoesNotPay) {
  for (const std::string& block : {std::string(), std::string("short"), noise(4096)})
    EXPECT_EQ(compress(block, GetParam()), "");
}

TEST_P(CompressionTest, RefusesWhatDoesNotFit) {
  const std::string block = text(4096), compressed = compress(block, GetParam());
  std::string raw(block.size() + 1, '\0');
  for (const size_t bytes : {raw.size(), block.size() - 1, size_t{0}})
    EXPECT_EQ(decompress(compressed, GetParam(), raw.data(), bytes).error().kind,
              ErrorKind::corrupt);
  for (size_t bytes = 0; bytes < compressed.size(); ++bytes)
    EXPECT_FALSE(decompress(compressed.substr(0, bytes), GetParam(), raw.data(), block.size()))
        << bytes;
}

INSTANTIATE_TEST_SUITE_P(Kinds, CompressionTest,
                         ::testing::Values(Compression::lz4, Compression::zstd),
                         [](const auto& kind) { return std::string(to_string(kind.param)); });

TEST(CompressionChoiceTest, TakesZstdOnlyWhereItLeavesMuchLess) {
  CompressionChoice choice(Compression::zstd);
  const auto after_many = [&choice](const std::string& block) {
    for (int i = 0; i < 100; ++i) (void)choice.of(block);
    return choice.of(block);
  };
  const std::string half = noise(2048);
  EXPECT_EQ(after_many(text(4096)), Compression::zstd);
  EXPECT_EQ(after_many(half + half), Compression::lz4);
  EXPECT_EQ(after_many(text(1 << 20)), Compression::zstd);
  EXPECT_EQ(after_many(noise(4096)), Compression::lz4);
  (void)after_many(noise(4096));
  EXPECT_EQ(after_many(noise(4096)), Compression::none);
  EXPECT_EQ(after_many(text(4096)), Compression::zstd);
}

TEST(CompressionChoiceTest, TakesNothingDenserThanIsAllowed) {
  for (const auto densest : {Compression::none, Compression::lz4})
    EXPECT_EQ(CompressionChoice(densest).of(text(4096)), densest);
}

}  // namespace
}  // namespace kv
