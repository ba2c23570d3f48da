#include "libkv/base/processor_use.h"

#include <array>
#include <cstdlib>
#include <cstring>
#include <optional>
#include <string>

#include <fcntl.h>
#include <unistd.h>

#include "libkv/base/control_group.h"
#include "libkv/base/descriptor.h"

namespace kv {

namespace {

/// Returns the start of the file with a NUL after it, or only NULs.
std::array<char, 512> start_of_file(const char* path) {
  std::array<char, 512> text{};
  const Descriptor file(::open(path, O_RDONLY | O_CLOEXEC));
  if (file.get() < 0 || ::read(file.get(), text.data(), text.size() - 1) < 0) return {};
  return text;
}

uint64_t number_after(const char* text, const char* label) {
  const char* const found = std::strstr(text, label);
  return found != nullptr ? std::strtoull(found + std::strlen(label), nullptr, 10) : 0;
}

/// A process can be moved to another group. The mounts are read only then.
const std::string& cpu_stat_path() {
  static std::optional<ControlGroup> known;
  static std::string path;
  if (auto group = control_group_of("/proc/self", "cpu"); group != known) {
    const auto directory = group ? directory_of(*group, "") : std::nullopt;
    path = directory ? directory->mount_point + directory->below + "/cpu.stat" : "";
    known = std::move(group);
  }
  return path;
}

}  // namespace

ProcessorUse processor_use() {
  const auto times = start_of_file("/proc/self/schedstat");
  const auto quota = start_of_file(cpu_stat_path().c_str());
  char* rest = nullptr;
  const std::chrono::nanoseconds running(std::strtoll(times.data(), &rest, 10));
  return {running, std::chrono::nanoseconds(std::strtoll(rest, nullptr, 10)),
          number_after(quota.data(), "nr_periods "), number_after(quota.data(), "nr_throttled ")};
}

}  // namespace kv
