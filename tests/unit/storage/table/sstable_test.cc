#include <algorithm>
#include <set>

#include <gtest/gtest.h>

#include "libkv/base/random.h"
#include "libkv/storage/table/block_cache.h"
#include "libkv/storage/table/sstable_reader.h"
#include "libkv/storage/table/sstable_writer.h"
#include "libkv/storage/table/table_output.h"
#include "tests/sim/sim_environment.h"
#include "tests/sim/sim_file_system.h"

namespace kv {
namespace {

class SstableTest : public ::testing::Test {
 public:
  SstableTest() : files_(disk_) { EXPECT_TRUE(files_.make_directories("data")); }

  void write(int keys) {
    TableInfo info;
    info.number = 12;
    info.salt = 3;
    SstableWriter writer(*files_.open(kPath, OpenMode::write_new), {.block_bytes = 400}, info);
    for (int i = 0; i < keys; ++i) {
      const auto kind = i % 7 == 0 ? EntryKind::removal : EntryKind::value;
      const std::string value = "value of " + key(i);
      ASSERT_TRUE(writer.add({key(i), sequence(i), kind, value}));
    }
    info_ = *writer.finish();
  }
  static std::string key(int i) {
    std::string number = std::to_string(i);
    return "key" + std::string(6 - number.size(), '0') + number;
  }
  static Sequence sequence(int i) { return static_cast<Sequence>(100'000 - i); }
  Result<std::shared_ptr<SstableReader>> open() {
    return SstableReader::open(files_, kPath, info_, cache_, counters_, {});
  }

  Result<TableLookup> find(const SstableReader& reader, BytesView wanted, Sequence at,
                           ReadMode mode) {
    const auto section = *reader.load(reader.section_for(wanted, at));
    return section->find({wanted, key_hash(wanted), at}, mode, counts_);
  }

  static constexpr int kManyKeys = 12'000;  // For several sections.
  static constexpr const char* kPath = "data/000012.sst";
  SimDisk disk_;
  SimFileSystem files_;
  BlockCache cache_{1 << 20};
  ReadCounters counters_;
  LookupCounts counts_;
  TableInfo info_;
};

TEST_F(SstableTest, FindsEveryKeyAndNoOther) {
  write(700);
  EXPECT_EQ(info_.entries, 700u);
  EXPECT_EQ(info_.removals, 100u);
  EXPECT_EQ(info_.first_key, key(0));
  EXPECT_EQ(info_.last_key, key(699));
  EXPECT_EQ(info_.sequence_min, 99'301u);
  EXPECT_EQ(info_.sequence_max, 100'000u);
  const auto reader = *open();
  EXPECT_EQ(reader->sections(), 1u);
  using Outcome = TableLookup::Outcome;
  EXPECT_EQ(find(*reader, key(5), kNewest, ReadMode::cached_only)->outcome, Outcome::needs_disk);
  for (int i = 0; i < 700; ++i) {
    const auto found = find(*reader, key(i), kNewest, ReadMode::fill_cache);
    ASSERT_TRUE(found);
    ASSERT_EQ(found->outcome, Outcome::found);
    ASSERT_EQ(found->sequence, sequence(i));
    ASSERT_EQ(found->value.view(), "value of " + key(i));
    ASSERT_EQ(found->kind == EntryKind::removal, i % 7 == 0);
    ASSERT_EQ(find(*reader, key(i) + "x", kNewest, ReadMode::fill_cache)->outcome, Outcome::absent);
    ASSERT_EQ(find(*reader, key(i), sequence(i) - 1, ReadMode::fill_cache)->outcome,
              Outcome::absent);
  }
  EXPECT_EQ(find(*reader, key(5), kNewest, ReadMode::cached_only)->outcome, Outcome::found);
  EXPECT_GT(counts_.bloom_negatives, 600u);
  EXPECT_GT(counts_.cache_hits, 600u);
}

TEST_F(SstableTest, AFullCacheAdmitsABlockUnlessTheReadBypassesIt) {
  write(700);
  const auto reader = *open();
  disk_.set_page_cache(100);
  const auto fill_cache = [&] {
    cache_.resize(0);
    cache_.resize(16 << 10);
    for (uint64_t i = 0; i < 500; ++i)
      cache_.insert({99, i * 4000}, std::make_shared<const Block>(std::string(400, 'b')));
  };
  const auto is_kept = [&] {
    const auto last = *reader->load(reader->sections() - 1);
    return cache_.find(last->cache_key(last->blocks() - 1)) != nullptr;
  };
  const auto is_kept_after = [&](ReadMode mode) {
    EXPECT_EQ(find(*reader, key(699), kNewest, mode)->outcome, TableLookup::Outcome::found);
    return is_kept();
  };
  fill_cache();
  EXPECT_FALSE(is_kept_after(ReadMode::bypass_cache));
  EXPECT_TRUE(is_kept_after(ReadMode::cached_only));
  fill_cache();
  EXPECT_TRUE(is_kept_after(ReadMode::fill_cache));
  fill_cache();
  reader->iterator(ReadMode::fill_cache)->seek_to_last();
  EXPECT_TRUE(is_kept()) << "a walk's";
}

TEST_F(SstableTest, FindsEveryKeyInItsSection) {
  write(kManyKeys);
  const auto reader = *open();
  ASSERT_GE(reader->sections(), 3u);
  std::set<size_t> sections;
  for (int i = 0; i < kManyKeys; i += 3) {
    const auto found = find(*reader, key(i), kNewest, ReadMode::fill_cache);
    ASSERT_TRUE(found);
    ASSERT_EQ(found->outcome, TableLookup::Outcome::found) << i;
    ASSERT_EQ(found->value.view(), "value of " + key(i));
    ASSERT_EQ(find(*reader, key(i) + "x", kNewest, ReadMode::fill_cache)->outcome,
              TableLookup::Outcome::absent);
    sections.insert(reader->section_for(key(i), kNewest));
  }
  EXPECT_EQ(sections.size(), reader->sections());
}

// One that has its versions in several sections is in the filter of each.
TEST_F(SstableTest, FindsEachVersionOfAKeyAcrossSections) {
  TableInfo info;
  info.number = 12;
  info.salt = 3;
  SstableWriter writer(*files_.open(kPath, OpenMode::write_new), {.block_bytes = 400}, info);
  constexpr Sequence kVersions = 20'000;
  for (Sequence at = kVersions; at > 0; --at)
    ASSERT_TRUE(writer.add({"key", at, EntryKind::value, std::to_string(at)}));
  info_ = *writer.finish();
  const auto reader = *open();
  ASSERT_GE(reader->sections(), 3u);
  for (Sequence at = 1; at <= kVersions; at += 37) {
    const auto found = find(*reader, "key", at, ReadMode::fill_cache);
    ASSERT_TRUE(found);
    ASSERT_EQ(found->outcome, TableLookup::Outcome::found) << at;
    ASSERT_EQ(found->value.view(), std::to_string(at));
  }
}

// Else a section of keys of a kilobyte would be a read of a quarter of a mebibyte.
TEST_F(SstableTest, ASectionOfLongKeysIsBounded) {
  TableInfo info;
  info.number = 12;
  info.salt = 3;
  const auto long_key = [](int i) { return key(i) + std::string(1000, 'k'); };
  SstableWriter writer(*files_.open(kPath, OpenMode::write_new), {.block_bytes = 400}, info);
  for (int i = 0; i < 400; ++i) ASSERT_TRUE(writer.add({long_key(i), 1, EntryKind::value, "v"}));
  info_ = *writer.finish();
  const auto reader = *open();
  EXPECT_GE(reader->sections(), 6u);
  for (int i = 0; i < 400; ++i)
    ASSERT_EQ(find(*reader, long_key(i), kNewest, ReadMode::fill_cache)->value.view(), "v");
}

// A filter is one read of some ten kilobytes, whatever fits into a block.
TEST_F(SstableTest, ASectionOfSmallEntriesIsBounded) {
  TableInfo info;
  info.number = 12;
  info.salt = 3;
  SstableWriter writer(*files_.open(kPath, OpenMode::write_new), {.block_bytes = 4096}, info);
  for (int i = 0; i < 20'000; ++i) ASSERT_TRUE(writer.add({key(i), 1, EntryKind::value, "v"}));
  info_ = *writer.finish();
  EXPECT_EQ((*open())->sections(), 3u);
}

// Else it could be larger than what a reader takes for damage.
TEST_F(SstableTest, ATopIndexIsBounded) {
  SimScheduler scheduler;
  NullLog log;
  SimEnvironment process(scheduler, disk_, log);
  constexpr TableOptions kOneEntryASection{.block_bytes = 1, .section_blocks = 1};
  TableOutput output(std::make_shared<TableDirectory>(files_, process.environment().clock, "data",
                                                      kOneEntryASection, 1),
                     OutputLevel{1}, 1 << 30, 3);
  const auto long_key = [](int i) { return key(i) + std::string(4000, 'k'); };
  constexpr int kKeys = 5000;
  for (int i = 0; i < kKeys; ++i) ASSERT_TRUE(output.add({long_key(i), 1, EntryKind::value, "v"}));
  ASSERT_TRUE(output.finish());
  ASSERT_EQ(output.tables().size(), 2u);
  info_ = output.tables()[0];
  const auto reader = SstableReader::open(files_, "data/000001.sst", info_, cache_, counters_, {});
  ASSERT_TRUE(reader) << reader.error().what;
  EXPECT_EQ((*reader)->sections(), info_.entries);
}

TEST_F(SstableTest, ABadBlockSparesKeysWithAnotherFirstByte) {
  info_.number = 12;
  SstableWriter writer(*files_.open(kPath, OpenMode::write_new), {.splits_by_first_byte = true},
                       info_);
  for (const char* name : {"a1", "a2", "b1"})
    ASSERT_TRUE(writer.add({name, 1, EntryKind::value, "v"}));
  info_ = *writer.finish();
  disk_.rot(kPath, 3);
  const auto reader = *open();
  EXPECT_FALSE(find(*reader, "a2", 1, ReadMode::bypass_cache));
  EXPECT_TRUE(find(*reader, "b1", 1, ReadMode::bypass_cache));
}

TEST_F(SstableTest, PassesOverADamagedSection) {
  write(kManyKeys);
  const auto reader = *open();
  disk_.rot(kPath, reader->name_of(1).offset + 3);
  const auto again = *open();
  EXPECT_EQ(again->load(1).error().kind, ErrorKind::corrupt);
  for (const bool backward : {false, true}) {
    const auto walk = again->iterator(ReadMode::bypass_cache);
    std::vector<std::string> seen;
    backward ? walk->seek_to_last() : walk->seek_to_first();
    do {
      for (; walk->valid(); backward ? walk->prev() : walk->next())
        seen.emplace_back(walk->entry().key);
    } while (walk->pass_over());
    EXPECT_TRUE(walk->status());
    if (backward) std::reverse(seen.begin(), seen.end());
    std::vector<std::string> others;
    for (int i = 0; i < kManyKeys; ++i)
      if (reader->section_for(key(i), sequence(i)) != 1) others.push_back(key(i));
    EXPECT_EQ(seen, others);
  }
}

TEST_F(SstableTest, WalksAndSeeksAcrossSections) {
  write(kManyKeys);
  const auto walk = (*open())->iterator(ReadMode::bypass_cache);
  int i = 0;
  for (walk->seek_to_first(); walk->valid(); walk->next(), ++i)
    ASSERT_EQ(walk->entry().key, key(i));
  EXPECT_EQ(i, kManyKeys);
  for (walk->seek_to_last(); walk->valid(); walk->prev()) ASSERT_EQ(walk->entry().key, key(--i));
  EXPECT_EQ(i, 0);
  for (i = 1; i < kManyKeys - 1; i += 7) {
    walk->seek(key(i) + "!", kNewest);
    ASSERT_EQ(walk->entry().key, key(i + 1));
    walk->prev();
    ASSERT_EQ(walk->entry().key, key(i));
    walk->seek_before(key(i));
    ASSERT_EQ(walk->entry().key, key(i - 1));
    walk->next();
    ASSERT_EQ(walk->entry().key, key(i));
  }
}

TEST_F(SstableTest, WalksAndSeeksAcrossBlocks) {
  write(300);
  const auto walk = (*open())->iterator(ReadMode::bypass_cache);
  int i = 0;
  for (walk->seek_to_first(); walk->valid(); walk->next(), ++i)
    ASSERT_EQ(walk->entry().key, key(i));
  EXPECT_EQ(i, 300);
  for (walk->seek_to_last(); walk->valid(); walk->prev()) ASSERT_EQ(walk->entry().key, key(--i));
  EXPECT_EQ(i, 0);
  for (i = 0; i < 300; ++i) {
    walk->seek(key(i) + "!", kNewest);
    ASSERT_EQ(walk->valid(), i < 299);
    if (walk->valid()) {
      ASSERT_EQ(walk->entry().key, key(i + 1));
    }
    walk->seek_before(key(i));
    ASSERT_EQ(walk->valid(), i > 0);
    if (walk->valid()) {
      ASSERT_EQ(walk->entry().key, key(i - 1));
    }
  }
  EXPECT_TRUE(walk->status());
  EXPECT_EQ(cache_.memory_bytes(), 0u);
}

TEST_F(SstableTest, AnotherTableUnderItsNameIsRefused) {
  write(10);
  info_.salt = 4;
  EXPECT_EQ(open().error().kind, ErrorKind::corrupt);
}

TEST_F(SstableTest, AnErrorNamesFileAndOffset) {
  write(300);
  disk_.rot(kPath, 10);
  const auto reader = *open();
  const auto found = find(*reader, key(0), kNewest, ReadMode::fill_cache);
  ASSERT_FALSE(found);
  EXPECT_EQ(found.error().kind, ErrorKind::corrupt);
  EXPECT_EQ(found.error().what, "data/000012.sst: offset 0: the block's checksum does not match");
}

TEST_F(SstableTest, WhatTheSystemHasInMemoryNeedsNoDisk) {
  write(300);
  const auto reader = *open();
  EXPECT_EQ(find(*reader, key(5), kNewest, ReadMode::cached_only)->outcome,
            TableLookup::Outcome::needs_disk);
  disk_.set_page_cache(100);
  EXPECT_EQ(find(*reader, key(5), kNewest, ReadMode::cached_only)->value.view(),
            "value of " + key(5));
  disk_.set_page_cache(0);
  EXPECT_EQ(find(*reader, key(5), kNewest, ReadMode::cached_only)->outcome,
            TableLookup::Outcome::found);
}

TEST_F(SstableTest, ARottenBlockIsCorruptAlsoWhereTheSystemHasIt) {
  write(300);
  disk_.rot(kPath, 10);
  disk_.set_page_cache(100);
  const auto found = find(**open(), key(0), kNewest, ReadMode::cached_only);
  ASSERT_FALSE(found);
  EXPECT_EQ(found.error().what, "data/000012.sst: offset 0: the block's checksum does not match");
}

TEST_F(SstableTest, AWalkStandsOnALargeValueBeforeItReadsIt) {
  Random random(7);
  std::string large(200'000, '\0');
  for (char& byte : large) byte = static_cast<char>(random.next());
  TableInfo info;
  info.number = 12;
  SstableWriter writer(*files_.open(kPath, OpenMode::write_new), {}, info);
  for (const char* key : {"a", "b", "c", "d", "e"}) {
    const bool is_large = *key == 'b' || *key == 'd';
    ASSERT_TRUE(writer.add({key, 5, EntryKind::value, is_large ? BytesView(large) : "small"}));
  }
  info_ = *writer.finish();
  const auto reader = *open();
  ASSERT_TRUE(reader->has_large_alone());

  const auto entries = reader->iterator(ReadMode::large_when_asked);
  std::string keys;
  const uint64_t before = counters_.disk_read_bytes;
  for (entries->seek_to_first(); entries->valid(); entries->next()) {
    keys += entries->entry().key;
    EXPECT_GE(entries->entry().value.size(), keys.back() == 'b' ? large.size() : 5);
  }
  EXPECT_EQ(keys, "abcde");
  EXPECT_LT(counters_.disk_read_bytes - before, large.size());

  entries->seek("aa", kNewest);
  const Entry* const stands_on = &entries->entry();
  ASSERT_EQ(stands_on->key, "b");
  ASSERT_TRUE(entries->load());
  EXPECT_EQ(stands_on->value, large);
  EXPECT_EQ(stands_on->key, "b");
  ASSERT_TRUE(entries->load());  // Nothing more happens.
  entries->next();
  EXPECT_EQ(entries->entry().value, "small");

  // The same holds backward.
  keys.clear();
  for (entries->seek_to_last(); entries->valid(); entries->prev()) keys += entries->entry().key;
  EXPECT_EQ(keys, "edcba");
  for (const auto& [key, expected] : {std::pair("b", "a"), {"bb", "b"}, {"c", "b"}, {"x", "e"}}) {
    entries->seek_before(key);
    ASSERT_TRUE(entries->valid()) << key;
    EXPECT_EQ(entries->entry().key, expected);
  }
  entries->seek_before("c");
  ASSERT_TRUE(entries->load());
  EXPECT_EQ(entries->entry().value, large);
}

}  // namespace
}  // namespace kv
