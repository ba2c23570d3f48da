#include "libkv/node/disk_reserve.h"

#include <filesystem>
#include <optional>
#include <thread>

#include <gtest/gtest.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include "libkv/base/log.h"
#include "libkv/base/posix_file_system.h"
#include "tests/sim/sim_disk.h"
#include "tests/sim/sim_environment.h"

namespace kv {
namespace {

constexpr uint64_t kBytes = 1000;

class DiskReserveTest : public ::testing::Test {
 protected:
  /// Others leave so much of the disk, and time passes until the reserve has looked.
  bool is_full_with(uint64_t free) {
    const uint64_t reserved = disk_.image().used_bytes();
    disk_.set_capacity(reserved + free);
    for (int i = 0; i < 3; ++i) {
      reserve_->on_time(scheduler_.now());
      scheduler_.run_until(scheduler_.now() + 1s);
    }
    return reserve_->is_full();
  }
  uint64_t file_bytes() const { return disk_.image().used_bytes(); }

  SimScheduler scheduler_;
  SimDisk disk_;
  NullLog log_;
  SimEnvironment environment_{scheduler_, disk_, log_};
  uint64_t unflushed_ = 0;
  const DiskReserve::Settings settings_{"/data", kBytes, 1s, [this] { return unflushed_; }};
  std::optional<DiskReserve> reserve_{std::in_place, environment_.environment(), settings_};
};

TEST_F(DiskReserveTest, KeepsRoomAndGivesItUpWhenNothingElseIsLeft) {
  ASSERT_TRUE(environment_.environment().files.make_directories("/data"));
  EXPECT_FALSE(is_full_with(10 * kBytes));
  EXPECT_EQ(file_bytes(), kBytes);
  EXPECT_FALSE(is_full_with(kBytes));
  EXPECT_TRUE(is_full_with(kBytes - 1));
  EXPECT_EQ(file_bytes(), kBytes) << "there is some left without it";
  EXPECT_TRUE(is_full_with(kBytes / 4));
  EXPECT_EQ(file_bytes(), 0u);
  // What the file gave up is for deletes alone.
  EXPECT_TRUE(is_full_with(kBytes + kBytes / 4));
  EXPECT_FALSE(is_full_with(3 * kBytes));
  EXPECT_EQ(file_bytes(), kBytes);
}

TEST_F(DiskReserveTest, WhatIsYetToBeFlushedMustFit) {
  ASSERT_TRUE(environment_.environment().files.make_directories("/data"));
  unflushed_ = 5 * kBytes;
  EXPECT_FALSE(is_full_with(10 * kBytes));
  EXPECT_TRUE(is_full_with(6 * kBytes - 1));
  unflushed_ = 0;
  EXPECT_FALSE(is_full_with(5 * kBytes));
}

TEST_F(DiskReserveTest, KnowsTheFileOfAnEarlierRun) {
  ASSERT_TRUE(environment_.environment().files.make_directories("/data"));
  EXPECT_FALSE(is_full_with(10 * kBytes));
  reserve_.emplace(environment_.environment(), settings_);
  EXPECT_FALSE(is_full_with(kBytes + kBytes / 2));
  EXPECT_TRUE(is_full_with(kBytes / 4));
  EXPECT_EQ(file_bytes(), 0u);
}

// Earlier releases kept only the one file.
TEST_F(DiskReserveTest, TurnsAPartOfTheReleasedFileIntoLogSegments) {
  constexpr uint64_t kLarge = 2u << 20;
  FileSystem& files = environment_.environment().files;
  ASSERT_TRUE(files.make_directories("/data"));
  ASSERT_TRUE((*files.open("/data/reserve", OpenMode::write))->reserve(kLarge));
  reserve_.emplace(environment_.environment(), DiskReserve::Settings{"/data", kLarge});
  EXPECT_TRUE(is_full_with(0));
  EXPECT_EQ(file_bytes(), kLarge / 4);
  EXPECT_TRUE(is_full_with(0));
  EXPECT_EQ(file_bytes(), kLarge / 4) << "the segments are never released";

  ASSERT_TRUE(files.remove("/data/2.reserve"));
  EXPECT_TRUE(is_full_with(kLarge / 2));
  EXPECT_TRUE(*files.exists("/data/2.reserve"));
}

/// From now on, fallocate() in this thread does nothing, and returns `error` or success.
bool disable_fallocate(uint32_t error) {
  sock_filter steps[] = {{BPF_LD | BPF_W | BPF_ABS, 0, 0, offsetof(seccomp_data, nr)},
                         {BPF_JMP | BPF_JEQ | BPF_K, 0, 1, SYS_fallocate},
                         {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ERRNO | error},
                         {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ALLOW}};
  const sock_fprog program{std::size(steps), steps};
  return ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
         ::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0;
}

TEST_F(DiskReserveTest, WritesTheFileWhereTheFileSystemReservesNothing) {
  constexpr uint64_t kLarge = 3u << 19;
  for (const uint32_t error : {0, EOPNOTSUPP}) {
    std::string directory = std::filesystem::temp_directory_path() / "kv-reserve-XXXXXX";
    ASSERT_NE(::mkdtemp(directory.data()), nullptr);
    const std::string path = directory + "/reserve";
    PosixFileSystem files;
    ASSERT_TRUE((*files.open(path, OpenMode::write))->truncate(kLarge)) << "as ZFS leaves it";
    std::thread([&] {
      ASSERT_TRUE(disable_fallocate(error));
      const Environment& simulated = environment_.environment();
      Environment environment{files, simulated.clock, simulated.executor, log_, simulated.entropy};
      DiskReserve reserve(environment, {directory, kLarge});
      reserve.on_time(scheduler_.now());
      scheduler_.run_until(scheduler_.now() + 1s);
    }).join();
    struct stat status {};
    ASSERT_EQ(::stat(path.c_str(), &status), 0);
    EXPECT_GE(static_cast<uint64_t>(status.st_blocks) * 512, kLarge) << "errno " << error;
    std::filesystem::remove_all(directory);
  }
}

}  // namespace
}  // namespace kv
