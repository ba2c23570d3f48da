#include "libkv/cli/memory_fit.h"

#include <algorithm>

#include "libkv/base/limits.h"
#include "libkv/cli/units.h"

namespace kv {

namespace {

constexpr uint64_t kMebibyte = 1u << 20;
/// kv-gossip, kv-repair and the page cache get this much of a member's limit.
constexpr uint64_t kOthersBytes = 64 * kMebibyte;
constexpr uint64_t kGatewayBytesMin = 8 * kMebibyte;

uint64_t without(uint64_t bytes, uint64_t part) {
  return bytes - std::min(bytes, part);
}

bool is_default(const Settings& settings, const std::string& name) {
  return settings.find(name)->origin == "default";
}

uint64_t fitted(const Settings& settings, const std::string& name, uint64_t share, uint64_t least) {
  const uint64_t wanted = settings.size(name);
  if (!is_default(settings, name)) return wanted;
  return std::min(wanted, std::max(least, share / kMebibyte * kMebibyte));
}

/// Returns what a daemon uses with this value of its setting. Large values can raise it.
uint64_t used_with(const Settings& settings, const std::string& name, uint64_t bytes) {
  constexpr uint64_t kNodeBytesMin = 44 * kMebibyte, kNodeValues = 6;
  const uint64_t value = settings.size("value_bytes_max");
  if (name == "node.memory") return std::max(bytes, kNodeBytesMin + kNodeValues * value);
  if (name == "coordinator.memory") return std::max(bytes, kCoordinatorValuesMin * value);
  // Scripts, caches and buffers grow with a gateway's setting, but are not counted in it.
  // kv-redis's TLS sessions can take as much as the setting once more.
  const bool has_sessions = name == "redis.memory" && settings.has("redis.certificate_file");
  return std::max(bytes, kGatewayValuesMin * value) / 2 * (has_sessions ? 5 : 3);
}

struct MemberMemory {
  uint64_t node = 0, coordinator = 0;
};

MemberMemory divide_among_member(const Settings& settings, const MemoryLimit& limit) {
  const auto node_with = [&settings](uint64_t share) {
    return fitted(settings, "node.memory", share, limits::node_memory_bytes_min);
  };
  const auto coordinator_with = [&settings](uint64_t share) {
    return fitted(settings, "coordinator.memory", share, kCoordinatorMemoryBytesMin);
  };
  if (!limit.is_shared)
    return {node_with(limit.bytes / 4 * 3), coordinator_with(limit.bytes / 4 * 3)};
  const uint64_t both = without(limit.bytes, kOthersBytes);
  const uint64_t node = node_with(
      without(both, used_with(settings, "coordinator.memory", coordinator_with(both / 5 * 2))));
  return {node, coordinator_with(without(both, used_with(settings, "node.memory", node)))};
}

}  // namespace

MemoryFit fit_memory(const Settings& settings, const std::string& name,
                     const std::optional<MemoryLimit>& limit) {
  if (!limit) return {.bytes = settings.size(name)};
  MemoryFit fit;
  bool counts_member = false;
  uint64_t needed = 0;
  if (name == "node.memory" || name == "coordinator.memory") {
    const MemberMemory member = divide_among_member(settings, *limit);
    fit.bytes = name == "node.memory" ? member.node : member.coordinator;
    needed = limit->is_shared
                 ? used_with(settings, "node.memory", member.node) +
                       used_with(settings, "coordinator.memory", member.coordinator) + kOthersBytes
                 : used_with(settings, name, fit.bytes);
    counts_member = limit->is_shared;
  } else {
    // A gateway's setting covers its connections. It needs about as much again for other things.
    fit.bytes = fitted(settings, name, limit->bytes / 3, kGatewayBytesMin);
    needed = used_with(settings, name, fit.bytes);
  }
  std::string what = counts_member
                         ? "node.memory, coordinator.memory and the other daemons together need "
                         : name + " is ";
  if (!counts_member && needed != fit.bytes)
    what += size_text(fit.bytes) + ", and the whole daemon needs ";
  fit.is_lowered = fit.bytes < settings.size(name);
  if (needed > limit->bytes)
    fit.warning = what + size_text(needed) + ", but the control group allows " +
                  size_text(limit->bytes) +
                  ", so the kernel may kill the daemon: raise that limit, or lower the setting" +
                  (is_default(settings, "value_bytes_max") ? "" : " or value_bytes_max");
  return fit;
}

void apply_memory_limit(const std::string& name, Settings* settings, Log& log) {
  MemoryFit tightest{.bytes = settings->size(name)};
  uint64_t limit_bytes = 0;
  for (const MemoryLimit& limit : find_memory_limits()) {
    const MemoryFit fit = fit_memory(*settings, name, limit);
    if (!fit.warning.empty()) log.warning("memory_exceeds_limit", {{"what", fit.warning}});
    if (fit.bytes >= tightest.bytes) continue;
    tightest = fit;
    limit_bytes = limit.bytes;
  }
  if (tightest.is_lowered &&
      settings->set(*find_setting(name), std::to_string(tightest.bytes), "cgroup"))
    log.info("memory_fitted",
             {{"setting", name}, {"bytes", tightest.bytes}, {"limit", limit_bytes}});
}

}  // namespace kv
