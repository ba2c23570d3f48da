// The pages that a kv-node reads for a stream.
#include <string>
#include <vector>

#include "tests/unit/node/replica_fixture.h"

namespace kv::test {
namespace {

class StreamPagesTest : public ReplicaTest {
 protected:
  /// Writes keys of one partition, and returns them in order.
  std::vector<std::string> have(size_t count, const std::string& value = "v") {
    std::vector<std::string> keys;
    for (int i = 1000; keys.size() < count; ++i) {
      const std::string key = "k" + std::to_string(i);
      if (partition(key) != partition("k")) continue;
      merge(key, foreign(2, 1, value));
      keys.push_back(key);
    }
    return keys;
  }
  msg::StreamPage request_for(uint32_t records_max) {
    return {++requests, replica->epoch(), partition("k"), {}, {}, records_max, {}};
  }
  msg::StreamPageTold page(const msg::StreamPage& request) {
    replica->on({1}, request);
    run();
    return answers.last<msg::StreamPageTold>();
  }
  static std::vector<std::string> keys_of(const msg::StreamPageTold& told) {
    std::vector<std::string> keys;
    for (const msg::StreamedRecord& streamed : told.records) keys.emplace_back(streamed.key.view());
    return keys;
  }
};

TEST_F(StreamPagesTest, PagesFollowEachOtherInKeyOrder) {
  open();
  const std::vector<std::string> keys = have(5);
  msg::StreamPage request = request_for(3);
  const msg::StreamPageTold first = page(request);
  EXPECT_EQ(keys_of(first), std::vector(keys.begin(), keys.begin() + 3));
  EXPECT_EQ(first.records.at(0).record, foreign(2, 1, "v"));
  EXPECT_TRUE(first.more);
  request.after = first.end;
  const msg::StreamPageTold second = page(request);
  EXPECT_EQ(keys_of(second), std::vector(keys.begin() + 3, keys.end()));
  EXPECT_FALSE(second.more);
}

TEST_F(StreamPagesTest, WhatTheAskerHoldsIsLeftOut) {
  open();
  const std::vector<std::string> keys = have(5);
  const auto hash = [](const std::string& key, const Record& record) {
    return leaf_hash(kKeyspace, token_of(kKeyspace, key), digest_of(record));
  };
  msg::StreamPage request = request_for(100);
  request.held = {hash(keys[0], foreign(2, 1, "v")), hash(keys[1], foreign(3, 1, "other"))};
  request.last = {kKeyspace, bytes(keys[2])};
  const msg::StreamPageTold told = page(request);
  EXPECT_EQ(keys_of(told), (std::vector{keys[1], keys[2]}));
  EXPECT_TRUE(told.more);
  EXPECT_EQ(told.end.key.view(), keys[2]);
}

TEST_F(StreamPagesTest, AKeyspaceOfLinearizableKeysIsPassedOverInOneStep) {
  StoredRecord stored;
  stored.record = foreign(2, 1, "v");
  stored.record.kind = RecordKind::linearizable;
  for (const char* key : {"c", "d"})
    store.rows[record_key(Space::own, partition("k"), kCpKeyspace, key)] =
        encode_stored_record(stored);
  stored.record.kind = RecordKind::causal;
  store.rows[record_key(Space::own, partition("k"), kOtherKeyspace, "a")] =
      encode_stored_record(stored);
  open();
  const std::vector<std::string> keys = have(2);
  const msg::StreamPageTold first = page(request_for(100));
  EXPECT_EQ(keys_of(first), keys);
  ASSERT_TRUE(first.more);
  msg::StreamPage next = request_for(1);
  next.after = first.end;
  EXPECT_EQ(keys_of(page(next)), std::vector<std::string>{"a"});
}

TEST_F(StreamPagesTest, LargeRecordsEndAPageEarly) {
  open();
  have(5, std::string(limits::fetch_bytes_max / 8, 'v'));
  const msg::StreamPageTold told = page(request_for(100));
  EXPECT_EQ(told.records.size(), 2u);
  EXPECT_TRUE(told.more);
}

TEST_F(StreamPagesTest, APageWaitsUntilItsRecordsAreDurable) {
  open();
  engine->sync_by_itself = false;
  have(1);
  replica->on({1}, request_for(100));
  run();
  EXPECT_TRUE(answers.all<msg::StreamPageTold>().empty());
  engine->sync_now();
  run();
  EXPECT_EQ(answers.last<msg::StreamPageTold>().records.size(), 1u);
}

TEST_F(StreamPagesTest, ADamagedCopyTellsNoRecords) {
  open();
  engine->damaged.insert(own_key(have(3).back()));
  const msg::StreamPageTold told = page(request_for(100));
  EXPECT_EQ(told.answer, Answer::corrupt);
  EXPECT_TRUE(told.records.empty());
}

TEST_F(StreamPagesTest, RequestsThatMakeNoSenseAreRefused) {
  open();
  EXPECT_EQ(page(request_for(0)).answer, Answer::invalid);
  msg::StreamPage backwards = request_for(1);
  backwards.after = {kKeyspace, bytes("z")};
  backwards.last = {kKeyspace, bytes("a")};
  EXPECT_EQ(page(backwards).answer, Answer::invalid);
  open(4);
  EXPECT_EQ(page(request_for(1)).answer, Answer::not_replica);
}

}  // namespace
}  // namespace kv::test
