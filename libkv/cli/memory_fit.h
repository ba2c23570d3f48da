// Fits the daemons' memory settings into the limit of their control group. Only a default is
// lowered; a value that the user has set stays, and gets a warning if it cannot fit.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "libkv/base/log.h"
#include "libkv/base/memory_limit.h"
#include "libkv/cli/settings.h"

namespace kv {

inline constexpr uint64_t kCoordinatorMemoryBytesMin = 128u << 20;
/// Whatever their memory settings are, these daemons take so many times value_bytes_max.
inline constexpr uint64_t kCoordinatorValuesMin = 16, kGatewayValuesMin = 4;

struct MemoryFit {
  uint64_t bytes = 0;  ///< The setting's value now.
  bool is_lowered = false;
  std::string warning = {};
};

/// `name` is node.memory, coordinator.memory, redis.memory or http.memory. A shared limit is
/// divided between kv-node and kv-coordinator in the same way by both.
MemoryFit fit_memory(const Settings& settings, const std::string& name,
                     const std::optional<MemoryLimit>& limit);

/// Fits the setting into this process's limits, and logs the result.
void apply_memory_limit(const std::string& name, Settings* settings, Log& log);

}  // namespace kv
