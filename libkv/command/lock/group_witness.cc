#include "libkv/command/lock/group_witness.h"

#include <csignal>
#include <cstdint>
#include <fstream>
#include <string>

#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

namespace kv {

void GroupWitness::start() {
  const pid_t parent = ::getpid();
  child_ = ::fork();
  if (child_ != 0) return;
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() == parent) ::execlp("sleep", "sleep", "2147483647", nullptr);
  ::_exit(0);
}

void GroupWitness::stop() const {
  if (child_ < 0 || ::waitpid(child_, nullptr, WNOHANG) != 0) return;
  ::kill(child_, SIGKILL);
  ::waitpid(child_, nullptr, 0);
}

bool GroupWitness::take(int signal) {
  std::ifstream status("/proc/" + std::to_string(child_) + "/status");
  uint64_t pending = 0;
  for (std::string word; status >> word;)
    if (word == "ShdPnd:") status >> std::hex >> pending;
  if (((pending >> (signal - 1)) & 1) == 0) return false;
  stop();
  start();
  return true;
}

}  // namespace kv
