#include "libkv/node/requests/scan_merge.h"

#include "libkv/codec/record_codec.h"
#include "tests/unit/storage/engines/written_world.h"

namespace kv {
namespace {

class ScanMergeTest : public WrittenWorldTest {
 protected:
  /// Names that share their beginning stand in a table as what they add to the one before.
  static std::string name(int number) {
    return "a/long/beginning/that/all/names/share/" + std::to_string(1000 + number);
  }
  static StoredRecord stored(size_t value_bytes) {
    Random random(value_bytes);
    std::string value(value_bytes, '\0');
    for (char& byte : value) byte = static_cast<char>(random.next());
    Sibling sibling;
    sibling.dot = {Actor(1, 1), 1};
    sibling.attempt = 1;
    sibling.value = SharedBytes(std::move(value));
    StoredRecord stored;
    stored.record.context.see(sibling.dot);
    stored.record.siblings = {sibling};
    return stored;
  }
  std::unique_ptr<EngineIterator> walk(const EngineSnapshot& snapshot, PartitionId partition) {
    return snapshot.iterate(keyspace_range(Space::own, {1, partition}, 7), false,
                            Values::when_asked);
  }
};

// Their values stand in blocks of their own, which are read once they are asked for.
TEST_F(ScanMergeTest, NamesStayWhatTheyAreWhereValuesAreLarge) {
  for (int i = 0; i < 12; ++i)
    put(record_key(Space::own, {1, static_cast<PartitionId>(i % 2)}, 7, name(i)),
        encode_stored_record(stored(i % 3 == 0 ? 100 : 90'000)));
  world_.run_until_idle();
  const auto snapshot = world_.engine->snapshot();
  ScanMerge merge(false);
  for (const PartitionId partition : {0u, 1u})
    merge.add(Space::own, 1, 0, walk(*snapshot, partition));
  const auto page = merge.take({100, 64u << 20, 2u << 20, false});
  ASSERT_TRUE(page) << page.error().what;
  ASSERT_EQ(page->records.size(), 12u);
  for (int i = 0; i < 12; ++i) {
    const msg::KeyRecord& found = page->records[static_cast<size_t>(i)];
    EXPECT_EQ(found.key.view(), name(i));
    const auto record = decode_record(found.packed);
    ASSERT_TRUE(record);
    EXPECT_EQ(*record, stored(i % 3 == 0 ? 100 : 90'000).record);
  }
}

}  // namespace
}  // namespace kv
