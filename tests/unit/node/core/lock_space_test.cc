#include "libkv/node/core/lock_space.h"

#include <gtest/gtest.h>

#include "libkv/base/random.h"

namespace kv {
namespace {

TEST(LockSpace, LocksStayWithinTheRoomAndAllOfItReturns) {
  constexpr uint64_t kRoom = 4U << 20;
  Random random(1);
  LockSpace space;
  space.set_room(kRoom);
  std::map<std::string, uint64_t> locked;
  const auto is_locked = [&](const std::string& key) { return locked.contains(key); };
  unsigned refused = 0;
  Instant now{};
  for (int i = 0; i < 10'000; ++i, now += 100ms) {
    const std::string key = std::to_string(random.below(40));
    const uint64_t bytes = random.below(200'000);
    if (locked.erase(key) > 0) {
      space.release(key);
    } else if (!space.reserve(key, bytes, now + 2s)) {
      ++refused;
    } else if (random.chance(0.7)) {
      space.on_locked(key, locked[key] = bytes);
    }
    space.expire(now, is_locked);
    uint64_t total = 0;
    for (const auto& each : locked) total += each.second;
    ASSERT_LE(4 * total, kRoom);
    ASSERT_GE(space.bytes_needed(), 2 * total);
  }
  EXPECT_GT(refused, 0U);
  locked.clear();
  space.expire(now + 2s, is_locked);
  EXPECT_EQ(space.bytes_needed(), 0U);
}

TEST(LockSpace, AReservationHoldsAfterTheDiskHasFilled) {
  LockSpace space;
  ASSERT_TRUE(space.reserve("large", 1'000'000, {}));
  space.set_room(0);
  EXPECT_TRUE(space.reserve("large", 1'000'000, {}));
  EXPECT_FALSE(space.reserve("large", 1'000'001, {}));
  space.release("large");
  EXPECT_FALSE(space.reserve("large", 1'000'000, {}));
  EXPECT_TRUE(space.reserve("small", 1000, {}));
}

}  // namespace
}  // namespace kv
