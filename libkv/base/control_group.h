// Finds the control group of a process, and its directory, for version 1 and 2 (cgroups(7)).
#pragma once

#include <optional>
#include <string>

namespace kv {

struct ControlGroup {
  std::string controller;
  std::string path;
  bool is_version_1 = false;
  friend bool operator==(const ControlGroup&, const ControlGroup&) = default;
};

/// `process_directory` is one of /proc, and `controller` a name such as "memory".
std::optional<ControlGroup> control_group_of(const std::string& process_directory,
                                             const std::string& controller);

struct GroupDirectory {
  std::string mount_point;
  std::string below;  ///< Empty, or it begins with a slash.
};

/// Returns nothing if the group is not mounted. Tests put `root` in front of all paths.
std::optional<GroupDirectory> directory_of(const ControlGroup& group, const std::string& root);

}  // namespace kv
