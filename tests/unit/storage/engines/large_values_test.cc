// Walks that read large values when asked show what all others show.
#include <algorithm>
#include <string>

#include <gtest/gtest.h>

#include "tests/kit/filler.h"
#include "tests/unit/storage/engines/written_world.h"

namespace kv {
namespace {

class LargeValuesTest : public WrittenWorldTest, public ::testing::WithParamInterface<bool> {
 protected:
  /// Some values are large, so that keys have versions of both kinds in several tables.
  void write(Random& random) {
    const std::string key(1, static_cast<char>('a' + random.below(12)));
    if (random.chance(0.2)) return remove(key);
    std::string value(random.chance(0.4) ? 70'000 + random.below(90'000) : random.below(600), '\0');
    for (char& byte : value) byte = static_cast<char>(random.next());
    put(key, value);
  }
};

TEST_P(LargeValuesTest, AWalkThatReadsThemWhenAskedShowsTheSame) {
  const bool reverse = GetParam();
  Random random(5);
  uint64_t put_off = 0;
  for (int round = 0; round < 30; ++round) {
    for (int i = 0; i < 20; ++i) write(random);
    world_.run_until_idle();
    std::map<std::string, std::string> shown;
    std::string keys;
    const auto snapshot = world_.engine->snapshot();
    const auto walk = snapshot->iterate({"b", "k"}, reverse, Values::when_asked);
    for (; walk->valid(); walk->next()) {
      keys += walk->key();
      if (random.chance(0.3)) continue;  // Nobody has to ask.
      const BytesView unasked = walk->value();
      put_off += unasked.data() == nullptr || unasked.size() != walk->value_bytes() ? 1 : 0;
      ASSERT_TRUE(walk->read_value());
      EXPECT_EQ(walk->value(), state_.at(std::string(walk->key())));
    }
    ASSERT_TRUE(walk->status());
    std::string expected;
    for (const auto& [key, value] : state_)
      if (key >= "b" && key < "k") expected += key;
    if (reverse) std::reverse(expected.begin(), expected.end());
    EXPECT_EQ(keys, expected);
  }
  EXPECT_GT(put_off, 20u);
}

TEST_P(LargeValuesTest, AWalkThatCannotReadOneDoesNotSeemComplete) {
  put("a", filler(70'001));
  put("b", "This put begins the flush.");
  world_.run_until_idle();
  world_.disk.rot("data/000001.sst", 1'000);
  const auto snapshot = world_.engine->snapshot();
  const auto walk = snapshot->iterate({"a", "b"}, GetParam(), Values::when_asked);
  ASSERT_TRUE(walk->valid());
  ASSERT_FALSE(walk->read_value());
  EXPECT_FALSE(walk->valid());
  EXPECT_FALSE(walk->status());
}

INSTANTIATE_TEST_SUITE_P(BothWays, LargeValuesTest, ::testing::Bool());

}  // namespace
}  // namespace kv
