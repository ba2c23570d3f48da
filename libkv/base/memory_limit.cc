#include "libkv/base/memory_limit.h"

#include <algorithm>
#include <fstream>
#include <optional>
#include <sstream>

#include <unistd.h>

namespace kv {

namespace {

struct MemoryGroup {
  std::string path;
  bool is_version_1 = false;
  friend bool operator==(const MemoryGroup&, const MemoryGroup&) = default;
};

bool lists_memory(const std::string& names) {
  return ("," + names + ",").find(",memory,") != std::string::npos;
}

/// Each line of the file is ID:CONTROLLERS:PATH. Where both versions are mounted, the controller
/// belongs to version 1.
std::optional<MemoryGroup> memory_group_of(const std::string& process_directory) {
  std::optional<MemoryGroup> group;
  std::ifstream file(process_directory + "/cgroup");
  for (std::string id, controllers, path; std::getline(file, id, ':') &&
                                          std::getline(file, controllers, ':') &&
                                          std::getline(file, path);) {
    if (lists_memory(controllers)) return MemoryGroup{path, true};
    if (id == "0") group = MemoryGroup{path, false};
  }
  return group;
}

struct GroupDirectory {
  std::string mount_point;
  std::string below;  ///< Empty, or it begins with a slash.
};

/// A container often has only its own part of the hierarchy mounted (proc(5), mountinfo).
std::optional<GroupDirectory> directory_of(const MemoryGroup& group, const std::string& root) {
  std::ifstream file(root + "/proc/self/mountinfo");
  std::optional<GroupDirectory> found;
  for (std::string line; std::getline(file, line);) {
    std::istringstream fields(line);
    std::string word, mounted, mount_point, type, options;
    fields >> word >> word >> word >> mounted >> mount_point;
    while (fields >> word && word != "-") continue;
    fields >> type >> word >> options;
    if (group.is_version_1 ? type != "cgroup" || !lists_memory(options) : type != "cgroup2")
      continue;
    if (mounted == "/") mounted.clear();
    const std::string path = group.path == "/" ? "" : group.path;
    if (path == mounted || path.starts_with(mounted + '/'))
      found = GroupDirectory{root + mount_point, path.substr(mounted.size())};
  }
  return found;
}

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
  const std::optional<MemoryGroup> group = memory_group_of(root + "/proc/self");
  const std::optional<GroupDirectory> directory = group ? directory_of(*group, root) : std::nullopt;
  if (!directory) return {};
  bool is_shared = memory_group_of(root + "/proc/" + std::to_string(::getppid())) == group;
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
