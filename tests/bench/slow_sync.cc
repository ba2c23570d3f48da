// A library for LD_PRELOAD that adds 5 ms to each sync, and to each write with O_DSYNC.
#include <chrono>
#include <thread>

#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace {

void wait_for_disk() {
  std::this_thread::sleep_for(std::chrono::milliseconds(5));
}

}  // namespace

extern "C" int fsync(int file) {
  wait_for_disk();
  return static_cast<int>(::syscall(SYS_fsync, file));
}

extern "C" int fdatasync(int file) {
  wait_for_disk();
  return static_cast<int>(::syscall(SYS_fdatasync, file));
}

extern "C" ssize_t pwrite64(int file, const void* bytes, size_t size, off64_t offset) {
  if ((::fcntl(file, F_GETFL) & O_DSYNC) != 0) wait_for_disk();
  return ::syscall(SYS_pwrite64, file, bytes, size, offset);
}
