// A lookup and its getent must not harm the process around them.
#include "libkv/zmtp/host_lookup.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <functional>

#include <fcntl.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

namespace kv {
namespace {

/// Puts a getent on the PATH that waits for answer(). It prints nothing if it has inherited
/// `inheritable_`.
class HostLookupTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_NE(::mkdtemp(directory_.data()), nullptr);
    const std::string fifo = directory_ + "/answers", program = directory_ + "/getent";
    ASSERT_EQ(::mkfifo(fifo.c_str(), 0600), 0);
    answers_ = Descriptor(::open(fifo.c_str(), O_RDWR | O_CLOEXEC));
    inheritable_ = Descriptor(::fcntl(STDERR_FILENO, F_DUPFD, 100));
    std::ofstream(program) << "#!/bin/sh\nread -r line <" << fifo << "\n"
                           << "[ \"$2\" = descriptors.test ] && [ -e /proc/self/fd/"
                           << inheritable_.get() << " ] || echo \"$line\"\n";
    ASSERT_EQ(::chmod(program.c_str(), 0700), 0);
    ::setenv("PATH", directory_.c_str(), 1);
  }
  void TearDown() override {
    ::setenv("PATH", path_.c_str(), 1);
    std::filesystem::remove_all(directory_);
  }

  void answer() { ASSERT_EQ(::write(answers_.get(), "127.0.0.1\n", 10), 10); }
  static void await_output(const HostLookup& lookup) {
    pollfd output{lookup.fd(), POLLIN, 0};
    ::poll(&output, 1, -1);
  }
  static std::vector<std::string> await_addresses(HostLookup& lookup) {
    while (!lookup.addresses()) await_output(lookup);
    return lookup.addresses().value_or(std::vector<std::string>());
  }
  /// Runs `body` in a child process, which then exits normally. Returns true if both succeed.
  static bool succeeds_in_child(const std::function<bool()>& body) {
    static_cast<void>(std::fflush(nullptr));
    const pid_t child = ::fork();
    if (child == 0) std::exit(body() ? 0 : 1);
    int status = -1;
    return ::waitpid(child, &status, 0) == child && status == 0;
  }

  const std::vector<std::string> loopback_ = {"127.0.0.1"};
  const std::string path_ = std::getenv("PATH");
  std::string directory_ = "/tmp/kv-lookup-test-XXXXXX";
  Descriptor answers_, inheritable_;
};

TEST_F(HostLookupTest, AChildThatExitsDoesNotEndTheLookupOfItsParent) {
  auto lookup = HostLookup::of("exit.test");
  EXPECT_TRUE(succeeds_in_child([&lookup] {
    lookup.reset();
    return true;
  }));
  answer();
  EXPECT_EQ(await_addresses(*lookup), loopback_);
}

TEST_F(HostLookupTest, AChildDoesNotTakeTheResultOfItsParent) {
  const auto lookup = HostLookup::of("shared.test");
  answer();
  await_output(*lookup);
  answer();
  EXPECT_TRUE(succeeds_in_child(
      [this] { return await_addresses(*HostLookup::of("shared.test")) == loopback_; }));
  EXPECT_EQ(await_addresses(*lookup), loopback_);
}

#if __GLIBC__ > 2 || (__GLIBC__ == 2 && __GLIBC_MINOR__ >= 34)
TEST_F(HostLookupTest, GetentKeepsNoDescriptorOfTheApplicationOpen) {
  answer();
  EXPECT_EQ(await_addresses(*HostLookup::of("descriptors.test")), loopback_);
}
#endif

}  // namespace
}  // namespace kv
