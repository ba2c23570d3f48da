// Finds the memory limit of this process's control group, in version 1 or 2 of cgroups(7). The
// kernel kills a process without a message when its group exceeds that limit.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace kv {

struct MemoryLimit {
  uint64_t bytes = 0;
  /// It also covers the parent process or other groups, so the member's other daemons may count
  /// against it. That is so under kv-serve, but not for the MemoryMax of one systemd unit.
  bool is_shared = false;
};

/// Returns the readable limits of the group and its ancestors, the lowest first. A higher one still
/// matters if it is shared. `root` is put before every path.
std::vector<MemoryLimit> find_memory_limits(const std::string& root = "");

}  // namespace kv
