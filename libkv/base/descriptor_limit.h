// The limit on a process's open files and connections.
#pragma once

#include <cstddef>
#include <utility>

#include <sys/resource.h>

namespace kv {

/// Raises the soft limit to the hard one, and returns the limit that now holds. A shell sets the
/// soft limit to about 1,024.
inline size_t raise_descriptor_limit() {
  constexpr size_t kUsual = 1024;
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return kUsual;
  const rlim_t before = std::exchange(limit.rlim_cur, limit.rlim_max);
  return ::setrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_cur : before;
}

}  // namespace kv
