#include "libkv/cli/memory_fit.h"

#include <gtest/gtest.h>

namespace kv {
namespace {

class MemoryFitTest : public ::testing::Test {
 protected:
  void set(const char* name, const char* text) {
    ASSERT_TRUE(settings_.set(*find_setting(name), text, "kv.toml:1"));
  }
  MemoryFit fit(const std::string& section, uint64_t limit_mebibytes, bool is_shared) const {
    return fit_memory(settings_, section + ".memory",
                      MemoryLimit{limit_mebibytes << 20, is_shared});
  }
  /// Returns the mebibytes of kv-node and kv-coordinator.
  std::pair<int, int> member(uint64_t limit_mebibytes, bool is_shared) const {
    return {fit("node", limit_mebibytes, is_shared).bytes >> 20,
            fit("coordinator", limit_mebibytes, is_shared).bytes >> 20};
  }

  Settings settings_ = load_settings({.environment = [](const char*) { return std::nullopt; },
                                      .file_places = std::vector<std::string>()})
                           .value();
};

TEST_F(MemoryFitTest, DefaultsFallWithTheLimit) {
  EXPECT_FALSE(fit_memory(settings_, "node.memory", std::nullopt).is_lowered);
  EXPECT_FALSE(fit("node", 2048, true).is_lowered);
  EXPECT_EQ(member(2048, true), std::pair(384, 512));
  EXPECT_EQ(member(1024, true), std::pair(384, 512));
  EXPECT_EQ(member(512, true), std::pair(269, 179));
  EXPECT_EQ(member(256, true), std::pair(64, 128));
  EXPECT_EQ(member(256, false), std::pair(192, 192));
  EXPECT_EQ(fit("node", 256, true).warning, "");
  EXPECT_EQ(fit("redis", 96, false).bytes, 32u << 20);
}

TEST_F(MemoryFitTest, ASettingStaysAndTheOtherDaemonTakesTheRest) {
  set("node.memory", "700MiB");
  EXPECT_EQ(member(1024, true), std::pair(700, 260));
  EXPECT_EQ(fit("node", 1024, true).warning, "");
}

TEST_F(MemoryFitTest, LargeValuesCount) {
  set("value_bytes_max", "20MiB");
  EXPECT_EQ(member(640, true).first, 640 - 64 - 16 * 20);
  EXPECT_EQ(fit("node", 640, true).warning, "");
  EXPECT_TRUE(fit("node", 512, true).warning.ends_with("value_bytes_max"));
  for (const char* daemon : {"node", "coordinator", "redis", "http"})
    EXPECT_NE(fit(daemon, 110, false).warning, "") << daemon;
  EXPECT_NE(fit("coordinator", 300, false).warning, "");
}

TEST_F(MemoryFitTest, TlsSessionsCount) {
  set("redis.certificate_file", "/etc/kv/certificate.pem");
  EXPECT_EQ(fit("redis", 512, false).warning, "");
  set("redis.memory", "300MiB");
  set("http.memory", "300MiB");
  EXPECT_NE(fit("redis", 512, false).warning, "");
  EXPECT_EQ(fit("http", 512, false).warning, "");
}

TEST_F(MemoryFitTest, WarnsIfTheSettingsOrTheirMinimumsCannotFit) {
  EXPECT_NE(fit("node", 128, true).warning, "");
  set("node.memory", "1GiB");
  set("http.memory", "1GiB");
  EXPECT_TRUE(fit("node", 1024, true).warning.starts_with("node.memory, coordinator.memory and "));
  EXPECT_EQ(fit("node", 1024, false).warning, "");
  EXPECT_TRUE(fit("node", 512, false).warning.starts_with("node.memory is "));
  EXPECT_EQ(fit("coordinator", 512, false).warning, "");
  EXPECT_TRUE(fit("http", 512, false).warning.starts_with("http.memory is "));
}

}  // namespace
}  // namespace kv
