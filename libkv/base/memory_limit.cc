#include "libkv/base/memory_limit.h"

#include <algorithm>
#include <fstream>
#include <optional>

#include <unistd.h>

#include "libkv/base/control_group.h"

namespace kv {

namespace {

/// Reads the first word of the file, or the one after `label`. Without a limit, version 2 has the
/// word "max", and version 1 a number near 2^63.
std::optional<uint64_t> limit_in(const std::string& path, const std::string& label = "") {
  std::ifstream file(path);
  for (std::string word; word != label && file >> word;) continue;
  uint64_t bytes = 0;
  if (file >> bytes && bytes < uint64_t{1} << 62) return bytes;
  return std::nullopt;
}

}  // namespace

std::vector<MemoryLimit> find_memory_limits(const std::string& root) {
  const std::optional<ControlGroup> group = control_group_of(root + "/proc/self", "memory");
  const std::optional<GroupDirectory> directory = group ? directory_of(*group, root) : std::nullopt;
  if (!directory) return {};
  bool is_shared =
      control_group_of(root + "/proc/" + std::to_string(::getppid()), "memory") == group;
  std::vector<MemoryLimit> limits;
  for (std::string below = directory->below;; below.erase(below.rfind('/')), is_shared = true) {
    // Above memory.high, a process without swap space almost stops.
    for (const char* name : {"/memory.limit_in_bytes", "/memory.max", "/memory.high"})
      if (const auto bytes = limit_in(directory->mount_point + below + name))
        limits.push_back({*bytes, is_shared});
    if (below.empty()) break;
  }
  // Version 1 also shows the limits of the ancestors that are not mounted.
  const auto inherited =
      limit_in(directory->mount_point + "/memory.stat", "hierarchical_memory_limit");
  if (inherited && inherited != limit_in(directory->mount_point + "/memory.limit_in_bytes"))
    limits.push_back({*inherited, true});
  std::ranges::stable_sort(limits, {}, &MemoryLimit::bytes);
  return limits;
}

}  // namespace kv
