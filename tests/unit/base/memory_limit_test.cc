#include "libkv/base/memory_limit.h"

#include <filesystem>
#include <fstream>

#include <gtest/gtest.h>
#include <unistd.h>

namespace kv {
namespace {

class MemoryLimitTest : public ::testing::Test {
 protected:
  void SetUp() override { ASSERT_NE(::mkdtemp(root_.data()), nullptr); }
  void TearDown() override { std::filesystem::remove_all(root_); }

  void write(const std::string& path, const std::string& text) const {
    std::filesystem::create_directories(std::filesystem::path(root_ + path).parent_path());
    std::ofstream(root_ + path) << text << '\n';
  }
  void mount_version_2() const {
    write("/proc/self/mountinfo",
          "35 24 0:30 / /sys/fs/cgroup rw,nosuid shared:9 - cgroup2 cgroup2 rw");
  }
  std::string limit() const {
    std::string text;
    for (const MemoryLimit& each : find_memory_limits(root_))
      text += (text.empty() ? "" : ", ") + std::to_string(each.bytes) +
              (each.is_shared ? " shared" : " own");
    return text.empty() ? "none" : text;
  }

  std::string root_ = std::filesystem::temp_directory_path() / "kv-cgroup-XXXXXX";
};

TEST_F(MemoryLimitTest, EveryLimitOfAUnitAndItsSlicesCounts) {
  EXPECT_EQ(limit(), "none");
  mount_version_2();
  write("/proc/self/cgroup", "0::/kv.slice/kv-node@1.service");
  write("/sys/fs/cgroup/kv.slice/kv-node@1.service/memory.max", "max");
  EXPECT_EQ(limit(), "none");
  write("/sys/fs/cgroup/kv.slice/memory.max", "2000");
  EXPECT_EQ(limit(), "2000 shared");
  write("/sys/fs/cgroup/kv.slice/kv-node@1.service/memory.max", "1000");
  write("/sys/fs/cgroup/kv.slice/memory.high", "1500");
  EXPECT_EQ(limit(), "1000 own, 1500 shared, 2000 shared");
}

TEST_F(MemoryLimitTest, AContainersLimitIsSharedIfItHasTheParentProcess) {
  mount_version_2();
  write("/proc/self/cgroup", "0::/");
  write("/sys/fs/cgroup/memory.max", "1000");
  EXPECT_EQ(limit(), "1000 own");
  write("/proc/" + std::to_string(::getppid()) + "/cgroup", "0::/");
  EXPECT_EQ(limit(), "1000 shared");
}

TEST_F(MemoryLimitTest, Version1MayHaveOnlyTheContainersGroupMounted) {
  write("/proc/self/cgroup", "5:cpu,cpuacct:/other\n4:memory:/docker/ab\n0::/");
  write("/proc/self/mountinfo",
        "37 36 0:33 /other /sys/fs/cgroup/cpu ro - cgroup cgroup rw,cpu,cpuacct\n"
        "40 36 0:36 /docker/ab /sys/fs/cgroup/memory ro master:1 - cgroup cgroup rw,memory\n"
        "41 36 0:36 /docker/a /elsewhere ro - cgroup cgroup rw,memory\n"
        "46 36 0:42 / /sys/fs/cgroup/unified rw - cgroup2 cgroup2 rw");
  write("/sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712");
  EXPECT_EQ(limit(), "none");
  write("/sys/fs/cgroup/memory/memory.limit_in_bytes", "1000");
  write("/sys/fs/cgroup/memory/memory.stat", "cache 1\nhierarchical_memory_limit 1000");
  EXPECT_EQ(limit(), "1000 own");
  write("/sys/fs/cgroup/memory/memory.stat", "cache 1\nhierarchical_memory_limit 500");
  EXPECT_EQ(limit(), "500 shared, 1000 own");
}

}  // namespace
}  // namespace kv
