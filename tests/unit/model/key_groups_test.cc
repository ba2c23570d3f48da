#include "libkv/model/key_groups.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "libkv/model/token.h"

namespace kv {
namespace {

TEST(KeyGroups, AGroupEndsWithItsLastSeparator) {
  EXPECT_EQ(KeyGroups{"/"}.group_of("cart:7/bread/1"), "cart:7/");
  EXPECT_EQ(KeyGroups{"/"}.group_of("/a"), "/");
  EXPECT_EQ((KeyGroups{"/", 2}).group_of("eu/ann/42"), "eu/ann/");
  EXPECT_EQ((KeyGroups{"/", 2}).group_of("eu/ann"), "eu/ann");
  EXPECT_EQ((KeyGroups{"::", 2}).group_of("a:::b::c"), "a:::b::");
  EXPECT_EQ(KeyGroups().group_of("a/b"), "a/b");
}

// On disk: the first number is that of token_test.cc.
TEST(KeyGroups, OnlyAKeyspaceWithGroupsPlacesKeysByThem) {
  Keyspace keyspace;
  keyspace.id = 1;
  EXPECT_EQ(partition_of(keyspace, "greeting", 8), 0x93u);
  keyspace.groups = {"g", 2};
  EXPECT_EQ(partition_of(keyspace, "greeting card", 8), 0x93u);
  EXPECT_EQ(partitions_of_range(keyspace, "greeting", "greetinh", 8), (PartitionSpan{0x93, 0x94}));
  EXPECT_EQ(partitions_of_range(keyspace, "greeting", "greetinh!", 8), (PartitionSpan{0, 256}));
  EXPECT_EQ(partitions_of_range(keyspace, "greeting", "", 8), (PartitionSpan{0, 256}));
}

RC_GTEST_PROP(KeyGroups, EveryKeyOfARangeHasTheRangesGroup, ()) {
  const auto text = rc::gen::resize(
      6, rc::gen::container<std::string>(rc::gen::elementOf(std::string("./0\xff"))));
  const KeyGroups groups{*rc::gen::element<std::string>("/", "//", "\xff", "./"),
                         *rc::gen::inRange<uint64_t>(1, 3)};
  const std::string start = *text;
  const std::string from = start + *text;
  const std::string to = *rc::gen::element(start + *text, after_prefix(start), std::string());
  const std::optional<BytesView> group = groups.group_of_range(from, to);
  for (const std::string& key : {from, from + *text, start + *text, *text})
    if (group && key >= from && (to.empty() || key < to)) RC_ASSERT(groups.group_of(key) == *group);
}

}  // namespace
}  // namespace kv
