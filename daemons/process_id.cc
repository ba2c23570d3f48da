// Replaces the C library's getpid() in the daemons by one that asks the kernel only once.
//
// To detect a fork, libzmq calls getpid() whenever one of its threads signals another or looks for
// a signal. That is a third of a daemon's system calls, and libzmq has no option to turn it off.
#include <pthread.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace {

pid_t ask_kernel() {
  return static_cast<pid_t>(::syscall(SYS_getpid));
}

/// It is 0 until it is initialized, and in the child of a fork.
pid_t known_id = ::pthread_atfork(nullptr, nullptr, [] { known_id = 0; }) == 0 ? ask_kernel() : 0;

}  // namespace

extern "C" pid_t getpid() noexcept {
  return known_id != 0 ? known_id : ask_kernel();
}
