#include "libkv/base/control_group.h"

#include <fstream>
#include <sstream>

namespace kv {

namespace {

bool lists_controller(const std::string& names, const std::string& controller) {
  return ("," + names + ",").find("," + controller + ",") != std::string::npos;
}

}  // namespace

/// Each line of the file is ID:CONTROLLERS:PATH. Where both versions are mounted, the controller
/// belongs to version 1.
std::optional<ControlGroup> control_group_of(const std::string& process_directory,
                                             const std::string& controller) {
  std::optional<ControlGroup> group;
  std::ifstream file(process_directory + "/cgroup");
  for (std::string id, controllers, path; std::getline(file, id, ':') &&
                                          std::getline(file, controllers, ':') &&
                                          std::getline(file, path);) {
    if (lists_controller(controllers, controller)) return ControlGroup{controller, path, true};
    if (id == "0") group = ControlGroup{controller, path, false};
  }
  return group;
}

/// A container often has only its own part of the hierarchy mounted (proc(5), mountinfo).
std::optional<GroupDirectory> directory_of(const ControlGroup& group, const std::string& root) {
  std::ifstream file(root + "/proc/self/mountinfo");
  std::optional<GroupDirectory> found;
  for (std::string line; std::getline(file, line);) {
    std::istringstream fields(line);
    std::string word, mounted, mount_point, type, options;
    fields >> word >> word >> word >> mounted >> mount_point;
    while (fields >> word && word != "-") continue;
    fields >> type >> word >> options;
    if (group.is_version_1 ? type != "cgroup" || !lists_controller(options, group.controller)
                           : type != "cgroup2")
      continue;
    if (mounted == "/") mounted.clear();
    const std::string path = group.path == "/" ? "" : group.path;
    if (path == mounted || path.starts_with(mounted + '/'))
      found = GroupDirectory{root + mount_point, path.substr(mounted.size())};
  }
  return found;
}

}  // namespace kv
