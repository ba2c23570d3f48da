#include "libkv/storage/table/block_cache.h"

#include <gtest/gtest.h>

#include "libkv/base/random.h"
#include "libkv/storage/table/block.h"

namespace kv {
namespace {

TEST(BlockCacheTest, AScanDoesNotPushOutWhatIsUsed) {
  BlockCache cache(16 << 16);  // 64 KiB a shard.
  const auto block = std::make_shared<const Block>(std::string(4000, 'b'));
  for (uint64_t i = 0; i < 40; ++i) cache.insert({1, i * 4000}, block);
  for (uint64_t i = 0; i < 40; ++i) EXPECT_NE(cache.find({1, i * 4000}), nullptr);
  for (uint64_t i = 0; i < 5000; ++i) cache.insert({2, i * 4000}, block);
  int left = 0;
  for (uint64_t i = 0; i < 40; ++i) left += cache.find({1, i * 4000}) != nullptr;
  EXPECT_EQ(left, 40);
  EXPECT_LE(cache.memory_bytes(), uint64_t{16} << 16);
  EXPECT_EQ(cache.find({3, 0}), nullptr);
}

// It would push out all others. But walks that begin in the same one read it once.
TEST(BlockCacheTest, ABlockThatIsTooLargeIsLentWhileItIsRead) {
  BlockCache cache(16 << 16);
  auto block = std::make_shared<const Block>(std::string(1 << 20, 'b'));
  cache.insert({1, 5}, block);
  EXPECT_EQ(cache.find({1, 5}), block);
  EXPECT_EQ(cache.find({1, 6}), nullptr);
  EXPECT_EQ(cache.memory_bytes(), 0u);
  block.reset();
  EXPECT_EQ(cache.find({1, 5}), nullptr);
}

TEST(BlockCacheTest, AdmitsNothingWhileItMayNotGrow) {
  BlockCache cache(16 << 16);
  const auto block = std::make_shared<const Block>(std::string(4000, 'b'));
  for (const uint64_t bytes : {0u, 1u << 20}) {
    cache.limit_growth(bytes);
    cache.insert({1, 0}, block);
    EXPECT_EQ(cache.find({1, 0}) != nullptr, bytes > 0);
  }
}

TEST(BlockCacheTest, LargeBlocksCountTowardsItsGrowth) {
  constexpr uint64_t kMiB = 1U << 20U;
  BlockCache cache(256 * kMiB);
  const auto block = std::make_shared<const Block>(std::string(kMiB, 'b'));
  for (const uint64_t table : {1U, 2U}) {
    cache.limit_growth(4 * kMiB);
    for (uint64_t i = 0; i < 20; ++i) cache.insert({table, i * kMiB}, block);
    EXPECT_EQ(cache.memory_bytes() / kMiB, 4 * table);
  }
}

TEST(BlockCacheTest, GivesWayAndGrowsAgain) {
  BlockCache cache(16 << 16);
  const auto block = std::make_shared<const Block>(std::string(4000, 'b'));
  const auto fill = [&](uint64_t table) {
    for (uint64_t i = 0; i < 500; ++i) cache.insert({table, i * 4000}, block);
    return cache.memory_bytes();
  };
  const uint64_t before = fill(1);
  EXPECT_GT(before, uint64_t{12} << 16);
  cache.resize(16 << 14);
  EXPECT_LE(cache.memory_bytes(), uint64_t{16} << 14);
  EXPECT_GT(cache.memory_bytes(), 0u);
  EXPECT_LE(fill(2), uint64_t{16} << 14);
  cache.resize(0);
  EXPECT_EQ(fill(3), 0u);
  cache.resize(16 << 16);
  EXPECT_GT(fill(4), uint64_t{12} << 16);
}

// Against a map, while blocks come and go: what is found is what was put there.
TEST(BlockCacheTest, FindsTheRightBlockOrNone) {
  BlockCache cache(16 << 16);
  Random random(3);
  size_t found = 0;
  for (int i = 0; i < 20'000; ++i) {
    const BlockCache::Key key{1 + random.below(3), random.below(300) * 4000};
    const std::string content = std::to_string(key.table) + "/" + std::to_string(key.offset);
    if (const auto block = cache.find(key)) {
      ++found;
      ASSERT_EQ(block->bytes().substr(0, content.size()), content);
    } else {
      cache.insert(key, std::make_shared<const Block>(content + std::string(4000, 'b')));
    }
    ASSERT_LE(cache.memory_bytes(), uint64_t{16} << 16);
  }
  EXPECT_GT(found, 2000u);
}

}  // namespace
}  // namespace kv
