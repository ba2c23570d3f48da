#include "libkv/base/stderr_log.h"

#include <algorithm>
#include <array>

#include <fcntl.h>
#include <gtest/gtest.h>

namespace kv {
namespace {

class StderrLogTest : public ::testing::Test {
 protected:
  void SetUp() override { ASSERT_EQ(::pipe2(pipe_.data(), O_CLOEXEC), 0); }
  void TearDown() override {
    for (const int end : pipe_) ::close(end);
  }
  int output() const { return pipe_[1]; }
  std::string read_until(std::string_view end) const {
    std::string text;
    std::array<char, 4096> buffer{};
    while (!text.ends_with(end)) {
      const ssize_t size = ::read(pipe_[0], buffer.data(), buffer.size());
      if (size <= 0) break;
      text.append(buffer.data(), static_cast<size_t>(size));
    }
    return text;
  }

 private:
  std::array<int, 2> pipe_{};
};

TEST_F(StderrLogTest, ALineHasTheTimeAndTheLevel) {
  StderrLog(output()).warning("event", {{"key", "a b"}});
  std::string line = read_until("\n");
  std::ranges::replace_if(
      line, [](char c) { return c >= '0' && c <= '9'; }, '0');
  EXPECT_EQ(line, "0000-00-00T00:00:00.000000Z warning event key=\"a b\"\n");
}

TEST_F(StderrLogTest, WithoutAReaderEachLineIsQueuedOrCounted) {
  constexpr uint64_t kLines = 3000;
  for (const int flags : {0, O_NONBLOCK}) {
    ASSERT_EQ(::fcntl(output(), F_SETFL, flags), 0);
    StderrLog log(output());
    for (uint64_t i = 0; i < kLines; ++i) log.info(std::string(1000, 'x'));
    EXPECT_FALSE(log.flush());
    const uint64_t dropped = log.health().dropped_lines;
    ASSERT_GT(dropped, 0U);
    const std::string text =
        read_until("log_lines_dropped lines=" + std::to_string(dropped) + "\n");
    EXPECT_EQ(static_cast<uint64_t>(std::ranges::count(text, '\n')), kLines - dropped + 1);
    while (!log.flush()) continue;
    EXPECT_EQ(log.health().stalled_for, Duration::zero());
  }
}

TEST(LogField, EscapesWhatATerminalWouldObey) {
  EXPECT_EQ(LogField("key", std::string_view("\x1b[2K\"")).value, R"("\x1b[2K\"")");
  EXPECT_EQ(LogField("key", std::string_view("\u009bK")).value, R"("\xc2\x9bK")");
  EXPECT_EQ(LogField("key", std::string_view("\x9bK")).value, R"("\x9bK")");
  EXPECT_EQ(LogField("key", std::string_view("\u00a9\u011b")).value, "\u00a9\u011b");
}

TEST_F(StderrLogTest, ALineThatCannotBeWrittenIsCounted) {
  StderrLog log(-1);
  log.info("event");
  while (!log.flush()) continue;
  EXPECT_EQ(log.health().dropped_lines, 1U);
  EXPECT_GT(log.health().stalled_for, Duration::zero());
}

}  // namespace
}  // namespace kv
