#include "libkv/base/processor_use.h"

#include <array>
#include <cstdlib>

#include <fcntl.h>
#include <unistd.h>

#include "libkv/base/descriptor.h"

namespace kv {

ProcessorUse processor_use() {
  const Descriptor file(::open("/proc/self/schedstat", O_RDONLY | O_CLOEXEC));
  std::array<char, 80> text{};
  if (file.get() < 0 || ::read(file.get(), text.data(), text.size() - 1) <= 0) return {};
  char* rest = nullptr;
  const std::chrono::nanoseconds running(std::strtoll(text.data(), &rest, 10));
  return {running, std::chrono::nanoseconds(std::strtoll(rest, nullptr, 10))};
}

}  // namespace kv
