#include "libkv/client/numbered_table.h"

#include <map>
#include <string>

#include <gtest/gtest.h>

#include "libkv/base/random.h"

namespace kv {
namespace {

TEST(NumberedTableTest, IsAMapWhoseValuesStayInPlace) {
  NumberedTable<std::string> table;
  std::map<uint64_t, const std::string*> model;
  Random random(1);
  for (int step = 0; step < 5000; ++step) {
    const uint64_t next = table.next_number();
    const uint64_t number = next + 1 - random.below(std::min<uint64_t>(next + 2, 12));
    const auto found = model.find(number);
    ASSERT_EQ(table.find(number), found == model.end() ? nullptr : found->second);
    if (found == model.end()) {
      ASSERT_TRUE(model.emplace(next, &table.add(std::to_string(next))).second);
    } else {
      ASSERT_EQ(table.at(number), std::to_string(number));
      table.remove(number);
      model.erase(found);
    }
  }
  std::vector<uint64_t> numbers;
  numbers.reserve(model.size());
  for (const auto& [number, value] : model) numbers.push_back(number);
  EXPECT_EQ(table.numbers(), numbers);
  EXPECT_EQ(table.size(), model.size());
}

TEST(NumberedTableTest, ARemovedValueEndsAtOnceAndItsNumberIsNotUsedAgain) {
  NumberedTable<std::shared_ptr<int>> table;
  const auto value = std::make_shared<int>();
  table.add(value);
  table.remove(1);
  EXPECT_EQ(value.use_count(), 1);
  EXPECT_EQ(table.next_number(), 2u);
}

}  // namespace
}  // namespace kv
