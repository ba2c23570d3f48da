#include "libkv/node/core/promises.h"

#include <gtest/gtest.h>

namespace kv {
namespace {

// However many keys there are, none is promised less than it was.
TEST(Promises, NoneIsForgottenForOthers) {
  MemoryMeta rows;
  const auto meta = open_memory_meta(&rows);
  const auto promises =
      Promises::open(*meta, [](MetaTransaction, std::function<void(const Status&)>) {}).value();
  const PartitionKey partition{1, 3};
  const auto key = [](uint64_t number) { return std::to_string(number); };
  constexpr uint64_t kKeys = 100'000;
  for (uint64_t i = 1; i <= kKeys; ++i)
    promises->bind(Promises::name_of(partition, 7, key(i)), {1, i, 0, 0});
  for (uint64_t i = 1; i <= kKeys; ++i)
    ASSERT_GE(promises->of(Promises::name_of(partition, 7, key(i))).time, i) << "key " << i;
  // The last ones bind nobody else.
  EXPECT_EQ(promises->of(Promises::name_of(partition, 7, key(kKeys - 1000))).time, kKeys - 1000);
  EXPECT_EQ(promises->of(Promises::name_of({1, 4}, 7, key(kKeys))), Ballot());
}

}  // namespace
}  // namespace kv
