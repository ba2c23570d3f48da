#include "libkv/base/assert.h"

#include <cstdio>
#include <cstdlib>

#include <poll.h>
#include <unistd.h>

namespace kv {

void assertion_failed(const char* what, const char* file, int line) noexcept {
  // The process must end even if nobody reads its stderr.
  if (pollfd output{STDERR_FILENO, POLLOUT, 0}; ::poll(&output, 1, 1000) != 0)
    std::fprintf(stderr, "assertion failed: %s at %s:%d\n", what, file, line);
  std::abort();
}

}  // namespace kv
