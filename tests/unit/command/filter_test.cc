#include "libkv/command/filter.h"

#include <gtest/gtest.h>

namespace kv {
namespace {

Result<std::string> run(const std::string& command, BytesView input,
                        std::vector<std::string> arguments = {}) {
  return run_filter({command, std::move(arguments), 4u << 20}, input);
}

TEST(Filter, GivesBackWhatItWrites) {
  EXPECT_EQ(run("sort -u", "b\na\nb\n"), "a\nb\n");
  EXPECT_EQ(run("cat", std::string("\0\xff\n\0", 4)), std::string("\0\xff\n\0", 4));
  EXPECT_EQ(run("true", ""), "");
  EXPECT_EQ(run("printf '%s,' \"$@\"", "", {"a b", "*"}), "a b,*,");
}

TEST(Filter, MoreThanPipesHoldInBothDirections) {
  const std::string input(3'000'000, 'x');
  EXPECT_TRUE(run("cat", input) == input);
  // One that writes all before it reads, and one that reads nothing.
  EXPECT_EQ(run("head -c 2000000 /dev/zero; cat >/dev/null", input)->size(), 2'000'000u);
  EXPECT_EQ(run("echo enough", input), "enough\n");
}

TEST(Filter, AFailureIsToldWithItsStatus) {
  const auto failed = run("echo part; exit 3", "input");
  ASSERT_FALSE(failed);
  EXPECT_EQ(failed.error().kind, ErrorKind::io);
  EXPECT_TRUE(failed.error().what.starts_with("the filter ended with exit code 3;"));
  EXPECT_TRUE(run("kill -9 $$", "").error().what.starts_with("the filter was ended by signal 9;"));
}

TEST(Filter, FailsIfAnyStageFails) {
  EXPECT_FALSE(run("false | echo value", ""));
  EXPECT_FALSE(run("cat | grep tea | wc -l", "milk\n"));
  EXPECT_EQ(run("cat | sed -n /tea/p | wc -l", "milk\n"), "0\n");
}

TEST(Filter, EchoExpandsBackslashesAsInSh) {
  EXPECT_EQ(run(R"(echo 'a\tb')", ""), "a\tb\n");
}

TEST(Filter, EndlessOutputIsRefused) {
  const auto endless = run("cat /dev/zero", "");
  ASSERT_FALSE(endless);
  EXPECT_EQ(endless.error().kind, ErrorKind::invalid);
}

TEST(Filter, ItsPipelinesEndBySigpipeAsInAShell) {
  EXPECT_TRUE(run("yes | head -n 1", "").error().what.contains("exit code 141"));
}

}  // namespace
}  // namespace kv
