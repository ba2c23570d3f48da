#include "libkv/gateway/redis/execution/walk_position.h"

#include <map>
#include <ranges>
#include <set>

#include <gtest/gtest.h>

#include "libkv/base/random.h"

namespace kv::redis {
namespace {

/// Keys in random partitions, which are paged as a coordinator does.
struct PartitionedKeys {
  PartitionedKeys(Random& random, uint32_t partition_count, size_t count)
      : partitions(partition_count) {
    while (keys.size() < count) keys[std::to_string(random.next())] = random.below(partitions);
  }

  msg::ScanDone page_for(const msg::ClientScan& request) {
    msg::ScanDone page;
    page.partitions = partitions;
    page.span = {0, partitions};
    const PartitionSpan span = page.span.limited_to(request.span);
    seeks += span.size();
    for (auto each = keys.lower_bound(request.from); each != keys.end() && !page.more; ++each) {
      if (each->second < span.first || each->second >= span.end) continue;
      page.records.emplace_back(SharedBytes::copy_of(each->first));
      page.more = page.records.size() == request.records_max;
      if (page.more) page.next = each->first + '\0';
    }
    return page;
  }

  uint32_t partitions;
  std::map<std::string, uint64_t> keys;
  size_t seeks = 0;
};

/// Returns the keys of all pages. The position passes through its bytes, as it does in a cursor.
std::multiset<std::string> walk_over(PartitionedKeys& cluster, uint32_t records_max) {
  msg::ClientScan whole;
  whole.records_max = records_max;
  std::multiset<std::string> listed;
  for (WalkPosition position;; position = WalkPosition::from_bytes(position.to_bytes())) {
    const msg::ScanDone page = cluster.page_for(position.next_page(whole));
    for (const msg::KeyRecord& row : page.records) listed.emplace(row.key.view());
    if (!position.advance(page, records_max)) return listed;
    const auto is_below = [&position](const auto& each) { return each.first < position.floor(); };
    for (const auto& [key, partition] : cluster.keys | std::views::take_while(is_below))
      EXPECT_TRUE(listed.contains(key));
  }
}

TEST(WalkPosition, ListsEachKeyOnce) {
  Random random(1);
  for (int round = 0; round < 100; ++round) {
    const uint32_t partitions = 1U << random.below(11);
    PartitionedKeys cluster(random, partitions, random.below(300));
    const auto listed = walk_over(cluster, static_cast<uint32_t>(1 + random.below(100)));
    ASSERT_TRUE(std::ranges::equal(listed, cluster.keys | std::views::keys)) << round;
  }
}

TEST(WalkPosition, SeeksInEachPartitionAboutTwice) {
  Random random(2);
  PartitionedKeys cluster(random, 1024, 5000);
  EXPECT_EQ(walk_over(cluster, 100).size(), 5000U);
  EXPECT_LT(cluster.seeks, 3U * 1024);
}

}  // namespace
}  // namespace kv::redis
