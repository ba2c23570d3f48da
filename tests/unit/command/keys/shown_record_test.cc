#include "libkv/command/keys/shown_record.h"

#include <gtest/gtest.h>

#include "libkv/model/value_outline.h"

namespace kv {
namespace {

Sibling sibling(std::string value, int64_t timestamp, std::optional<int64_t> expiry) {
  Sibling one;
  one.value = SharedBytes(std::move(value));
  one.timestamp = wall_time_of(timestamp * 1'000'000);
  if (expiry) one.expiry = wall_time_of(*expiry * 1'000'000);
  return one;
}

std::string meta(Record record, RecordFormat format) {
  outline_values(&record);
  StringSink sink;
  RecordWriter writer(sink, format, true);
  EXPECT_TRUE(show_meta("a\tb", record, writer));
  EXPECT_TRUE(writer.finish());
  return sink.text;
}

TEST(ShownRecord, MetaCoversAllSiblings) {
  Record record;
  record.siblings = {sibling("123", 20, 90), sibling("4567", 10, 100)};
  EXPECT_EQ(meta(record, RecordFormat::tsv),
            "a\\tb\t7\t1970-01-01T00:01:40.000000Z\t1970-01-01T00:00:20.000000Z\t2\n");
  EXPECT_EQ(meta(record, RecordFormat::json_lines),
            "{\"key\":\"a\\tb\",\"size\":7,\"expiry\":\"1970-01-01T00:01:40.000000Z\","
            "\"timestamp\":\"1970-01-01T00:00:20.000000Z\",\"siblings\":2}\n");
  // One that stays keeps the key.
  record.siblings.push_back(sibling("", 5, std::nullopt));
  EXPECT_EQ(meta(record, RecordFormat::tsv), "a\\tb\t7\t-\t1970-01-01T00:00:20.000000Z\t3\n");
  EXPECT_NE(meta(record, RecordFormat::json_lines).find("\"expiry\":null"), std::string::npos);
}

}  // namespace
}  // namespace kv
