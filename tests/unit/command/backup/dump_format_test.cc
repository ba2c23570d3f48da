#include "libkv/command/backup/dump_format.h"

#include <gtest/gtest.h>

#include "libkv/base/hash.h"
#include "libkv/base/random.h"

namespace kv {
namespace {

DumpedSibling sibling(std::string value, int64_t expiry = 0) {
  DumpedSibling made{SharedBytes(std::move(value)), std::nullopt};
  if (expiry != 0) made.expiry = wall_time_of(expiry);
  return made;
}

DumpedKey key(std::string name, std::vector<DumpedSibling> siblings) {
  return {SharedBytes(std::move(name)), std::move(siblings)};
}

std::vector<DumpedKey> sample() {
  return {key("a", {sibling("")}),
          key("cart:7", {sibling("bread"), sibling("milk", 1'800'000'000'000'000)}),
          key(std::string("\0\xff\n", 3), {sibling(std::string(300, '\0'))})};
}

std::string dump_of(const std::vector<DumpedKey>& keys) {
  StringSink sink;
  DumpWriter writer(sink);
  for (const DumpedKey& key : keys) EXPECT_TRUE(writer.write(key));
  EXPECT_TRUE(writer.finish());
  return sink.text;
}

/// All keys up to the end, or to the error.
struct Read {
  std::vector<DumpedKey> keys;
  std::optional<Error> error;
};
Read read(std::string dump, size_t chunk_bytes = 1 << 16) {
  StringSource source(std::move(dump), chunk_bytes);
  DumpReader reader(source);
  Read read;
  while (true) {
    auto next = reader.next();
    if (!next) read.error = next.error();
    if (!next || !*next) return read;
    read.keys.push_back(std::move(**next));
  }
}

TEST(DumpFormat, WhatIsWrittenIsReadAgain) {
  const Read got = read(dump_of(sample()), 7);
  EXPECT_FALSE(got.error);
  EXPECT_EQ(got.keys, sample());
  const Read nothing = read(dump_of({}));
  EXPECT_FALSE(nothing.error);
  EXPECT_TRUE(nothing.keys.empty());
}

TEST(DumpFormat, SiblingsStandInOneOrderWhateverTheirDotsWere) {
  EXPECT_EQ(dump_of({key("k", {sibling("b"), sibling("a", 5), sibling("a")})}),
            dump_of({key("k", {sibling("a"), sibling("b"), sibling("a", 5)})}));
}

TEST(DumpFormat, ManyBlocksWithLargeValuesAmongSmallOnes) {
  Random random(7);
  std::vector<DumpedKey> keys;
  for (int i = 0; i < 3000; ++i) {
    const size_t size = i % 1000 == 500 ? 1'500'000 : random.below(1000);
    keys.push_back(key("key-" + std::to_string(i), {sibling(std::string(size, 'x'))}));
  }
  const Read got = read(dump_of(keys));
  EXPECT_FALSE(got.error);
  EXPECT_TRUE(got.keys == keys);
}

TEST(DumpFormat, EveryDamagedByteIsNoticedBeforeItsKeysAreUsed) {
  // Two blocks of keys, so that what stands before the damaged one is read.
  std::vector<DumpedKey> keys = sample();
  keys.push_back(key("large", {sibling(std::string(300'000, 'l'))}));
  keys.push_back(key("last", {sibling("value")}));
  const std::string dump = dump_of(keys);
  for (size_t at = 0; at < dump.size(); ++at) {
    // Of the large value a byte here and there.
    if (at > 1000 && at + 1000 < dump.size() && at % 5003 != 0) continue;
    for (const int flip : {1, 0x80}) {
      std::string damaged = dump;
      damaged[at] = static_cast<char>(damaged[at] ^ flip);
      const Read got = read(damaged);
      ASSERT_TRUE(got.error) << at;
      EXPECT_EQ(got.error->kind, ErrorKind::corrupt) << at << ": " << got.error->what;
      ASSERT_LE(got.keys.size(), keys.size()) << at;
      EXPECT_TRUE(std::equal(got.keys.begin(), got.keys.end(), keys.begin())) << at;
    }
  }
}

TEST(DumpFormat, ADumpThatIsCutAnywhereIsNoticed) {
  const std::string dump = dump_of(sample());
  for (size_t size = 0; size < dump.size(); ++size) {
    const Read got = read(dump.substr(0, size));
    ASSERT_TRUE(got.error) << size;
    EXPECT_EQ(got.error->kind, ErrorKind::corrupt) << size;
    EXPECT_NE(got.error->what.find("offset " + std::to_string(size)), std::string::npos)
        << got.error->what;
  }
  EXPECT_EQ(read(dump + "x").error->kind, ErrorKind::corrupt);
}

TEST(DumpFormat, ABlockThatIsMissingOrDoubledIsNoticed) {
  const std::string large(300'000, 'l');
  const std::string dump =
      dump_of({key("a", {sibling(large)}), key("b", {sibling(large)}), key("c", {sibling(large)})});
  // Header, three blocks of one size, and the end.
  constexpr size_t kHeader = 24, kEnd = 8 + 3 + 8;
  const size_t block = (dump.size() - kHeader - kEnd) / 3;
  ASSERT_EQ(kHeader + 3 * block + kEnd, dump.size());
  std::string missing = dump;
  missing.erase(kHeader + block, block);
  EXPECT_EQ(read(missing).keys.size(), 1u);
  EXPECT_EQ(read(missing).error->kind, ErrorKind::corrupt);
  std::string doubled = dump;
  doubled.insert(kHeader + block, dump.substr(kHeader, block));
  EXPECT_EQ(read(doubled).keys.size(), 1u);
  EXPECT_EQ(read(doubled).error->kind, ErrorKind::corrupt);
}

TEST(DumpFormat, WhatIsNoDumpIsToldFromADamagedOne) {
  EXPECT_EQ(read("{\"key\":\"a\"}\n").error->kind, ErrorKind::invalid);
  EXPECT_EQ(read(std::string(4096, 'x')).error->kind, ErrorKind::invalid);
  EXPECT_EQ(read("").error->kind, ErrorKind::corrupt);
}

TEST(DumpFormat, ANewerVersionIsRefusedAsSuch) {
  std::string dump = dump_of(sample()).substr(0, 16);
  dump[8] = 3;
  append_word(dump, hash64(dump));
  const Read got = read(dump + "whatever follows");
  ASSERT_TRUE(got.error);
  EXPECT_EQ(got.error->kind, ErrorKind::format);
}

}  // namespace
}  // namespace kv
