#include "libkv/base/processor_use.h"

#include <array>
#include <cstdlib>
#include <cstring>
#include <filesystem>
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

/// A thread can be moved to another group. The mounts are read only for a group that is new.
std::string cpu_stat_path(const std::string& thread_directory) {
  static std::map<std::string, std::string> paths;
  const auto group = control_group_of(thread_directory, "cpu");
  if (!group) return "";
  const auto [found, is_new] = paths.try_emplace(group->path);
  if (const auto directory = is_new ? directory_of(*group, "") : std::nullopt)
    found->second = directory->mount_point + directory->below + "/cpu.stat";
  return found->second;
}

ProcessorUse use_of_thread(const std::string& directory) {
  const auto times = start_of_file((directory + "/schedstat").c_str());
  const auto quota = start_of_file(cpu_stat_path(directory).c_str());
  char* rest = nullptr;
  const std::chrono::nanoseconds running(std::strtoll(times.data(), &rest, 10));
  return {running, std::chrono::nanoseconds(std::strtoll(rest, nullptr, 10)),
          number_after(quota.data(), "nr_periods "), number_after(quota.data(), "nr_throttled ")};
}

}  // namespace

ThreadUses processor_use() {
  ThreadUses uses;
  std::error_code error;
  for (std::filesystem::directory_iterator thread("/proc/self/task", error), end; thread != end;
       thread.increment(error))
    uses[thread->path().filename()] = use_of_thread(thread->path());
  return uses;
}

}  // namespace kv
