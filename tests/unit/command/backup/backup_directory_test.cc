#include "libkv/command/backup/backup_directory.h"

#include <filesystem>
#include <fstream>

#include <gtest/gtest.h>

#include "libkv/base/hash.h"
#include "libkv/codec/map_codec.h"
#include "libkv/command/backup/backup_retention.h"
#include "libkv/command/backup/backup_store.h"
#include "libkv/command/keys/shown_record.h"
#include "tests/unit/ring/moving_maps.h"

namespace kv {
namespace {

/// Makes backups of the empty keyspaces `default` and `cache`, at noon of days in January 2027.
class BackupDirectory : public ::testing::Test {
 protected:
  using Paths = std::vector<std::string>;

  SavedTransactions transactions_ = SavedTransactions::unrecorded;

  void SetUp() override { ASSERT_NE(::mkdtemp(root_.data()), nullptr); }
  void TearDown() override { std::filesystem::remove_all(root_); }

  std::string save(int day, std::optional<Omission> cache = {}, const std::string& below = "") {
    const auto store = BackupStore::open(root_ + below).value();
    const WallTime time = wall_time_of(int64_t{1'798'718'400} * 1'000'000) + day * 24h;
    Backup backup = store->begin(map_, time, list_backups(root_ + below).value()).value();
    if (cache) backup.omitted["cache"] = *cache;
    for (const Keyspace& keyspace : map_.keyspaces) {
      if (backup.omitted.contains(keyspace.name)) continue;
      StringSink dump;
      DumpWriter writer(dump);
      EXPECT_TRUE(writer.finish());
      backup.saved[keyspace.name].files = {writer.checksum()};
      backup.saved[keyspace.name].transactions = transactions_;
      std::ofstream(backup.file_path(keyspace.name, 0)) << dump.text;
    }
    EXPECT_TRUE(store->commit(&backup));
    return backup.path;
  }

  /// Returns a backup that a new host has made, and has copied into the directory.
  std::string save_on_new_host(int day) {
    const std::filesystem::path made = save(day, {}, "/host");
    std::filesystem::rename(made, root_ / made.filename());
    return root_ / made.filename();
  }

  /// Gives the backup the MANIFEST of version 0.3.0.
  std::string as_released(const std::string& path) const {
    const std::string text = "kv-backup 1\ntime " + time_text(read_backup(path)->time) + "\nmap " +
                             std::to_string(hash64(encode_map(map_))) +
                             "\nkeyspace cache 0\nkeyspace default 0\n";
    std::ofstream(path + "/MANIFEST") << text << "check " << hash64(text) << '\n';
    return path;
  }

  /// Returns the path, or the kind of the error.
  std::string found(BackupQuery query = {}) const {
    query.path = root_;
    const Result<Backup> backup = find_backup(query);
    return backup ? backup->path : to_string(backup.error().kind);
  }

  Paths surplus(uint64_t count) {
    ChainVerifier verifier;
    return surplus_backups(list_backups(root_).value(), map_, count, verifier,
                           Messages("", &warnings_));
  }

  std::string root_ = ::testing::TempDir() + "kv-backups-XXXXXX", warnings_;
  ClusterMap map_ = *with_keyspace(map_with(3, {}), {.name = "cache"});
};

TEST_F(BackupDirectory, TheLatestIsFoundAlthoughANewHostCountsFromOne) {
  const Paths old = {as_released(save(1)), save(2)};
  const std::string latest = save_on_new_host(3);
  EXPECT_EQ(found(), latest);
  EXPECT_EQ(surplus(1), old);
}

TEST_F(BackupDirectory, AWrongClockDoesNotChangeTheOrder) {
  const Paths old = {as_released(save(900)), save(2)};
  const std::string latest = save(-900);
  EXPECT_EQ(found(), latest);
  EXPECT_EQ(surplus(1), old);
  save_on_new_host(4);
  EXPECT_EQ(found(), "invalid") << "with a new host as well, the order is unknown";
}

TEST_F(BackupDirectory, ReleasedBackupsWhoseNumbersAndTimesDisagreeAreRefused) {
  as_released(save(5));
  as_released(save(2));
  EXPECT_EQ(found(), "invalid");
}

TEST_F(BackupDirectory, DamageNeverSelectsAnOlderBackup) {
  const std::string first = save(5);
  std::filesystem::remove(save(2) + "/MANIFEST");
  EXPECT_EQ(found(), "corrupt");
  const std::string latest = save(3);
  EXPECT_EQ(found(), latest);
  EXPECT_EQ(surplus(1), Paths{first});
}

TEST_F(BackupDirectory, AsOfSelectsTheLastBackupUpToThatTime) {
  const Paths made = {save(2), save(4), save(6)};
  EXPECT_EQ(found({"", "2027-01-04Z"}), made[1]);
  EXPECT_EQ(found({"", "2027-01-04T11:59Z"}), made[0]);
  EXPECT_EQ(found({"", "2027-01-01Z"}), "invalid");
}

TEST_F(BackupDirectory, ABackupIsSkippedOnlyIfItLacksTheKeyspaceOnPurpose) {
  const std::string whole = save(1);
  save(2, Omission::unselected);
  EXPECT_EQ(found({"", {}, "cache"}), whole);
  EXPECT_EQ(found({"", {}, {}, true}), "invalid");
  save(3, Omission::failed);
  EXPECT_EQ(found({"", {}, "cache"}), "invalid");
}

TEST_F(BackupDirectory, TheLastSoundCopyOfAKeyspaceStays) {
  const Paths made = {save(1), save(2), save(3), save(4, Omission::failed),
                      save(5, Omission::excluded)};
  EXPECT_EQ(surplus(1), (Paths{made[0], made[1], made[3]}));
  std::filesystem::resize_file(made[2] + "/cache.dump", 30);
  EXPECT_EQ(surplus(1), (Paths{made[0], made[3]}));
}

TEST_F(BackupDirectory, FailedRunsDoNotAgeAKeyspacesBackupsEvenIfItIsThenDropped) {
  const Paths made = {save(1), save(2), save(3, Omission::failed), save(4, Omission::failed)};
  EXPECT_EQ(surplus(2), Paths{});
  map_ = *without_keyspace(map_, "cache");
  save(5);
  EXPECT_EQ(surplus(2), (Paths{made[0], made[2]}));
  save(6);
  EXPECT_EQ(surplus(2), made);
}

TEST_F(BackupDirectory, ADamagedBackupDoesNotCount) {
  const Paths made = {save(1), save(2), save(3), save(4)};
  std::filesystem::resize_file(made[2] + "/default.dump", 30);
  EXPECT_EQ(surplus(2), Paths{made[0]});
  EXPECT_NE(warnings_.find(made[2]), std::string::npos);
  EXPECT_EQ(surplus(1).size(), 3u);
}

TEST_F(BackupDirectory, TornBackupsDoNotDisplaceTheLastWholeOne) {
  transactions_ = SavedTransactions::whole;
  const std::string oldest = save(1);
  const std::string whole = save(2);
  transactions_ = SavedTransactions::torn;
  const std::string torn = save(3);
  save(4);
  EXPECT_EQ(surplus(1), (Paths{oldest, torn}));
  EXPECT_FALSE(read_backup(whole).value().may_be_torn("cache"));
  EXPECT_TRUE(read_backup(torn).value().may_be_torn("cache"));
}

}  // namespace
}  // namespace kv
