// What the four daemons share at their start: --config, --log-level, --ready-fd, and the member's
// settings; and how readiness is announced.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "libkv/base/log.h"
#include "libkv/base/result.h"
#include "libkv/cli/program.h"
#include "libkv/cli/settings.h"

namespace kv {

/// Filled by the parse; must outlive it.
struct DaemonFlags {
  std::optional<std::string> config = std::nullopt;
  std::optional<std::string> log_level = std::nullopt;
  std::optional<uint64_t> ready_fd = std::nullopt;
  bool only_checks = false;
};

/// `whose` says in the help whose settings the file has.
void add_daemon_options(Program& program, DaemonFlags& flags,
                        const std::string& whose = "the member's");

LogLevel log_level_of(const std::string& name);

/// What every daemon needs to know of its member.
struct MemberSettings {
  uint64_t member = 0;
  std::string directory;
  std::string key_file;  ///< Empty: none.
  LabelTable labels;
  uint64_t weight = 1;
  uint64_t value_bytes_max = 0;
  uint64_t node_memory_bytes = 0;
  uint64_t coordinator_memory_bytes = 0;
  std::string node_compression;  ///< lz4 or zstd.
  uint32_t timer_speedup = 1;
  Duration patience{};
  LogLevel log_level = LogLevel::info;
  std::string gossip_endpoint;
  std::vector<std::string> gossip_seeds;
  std::string node_endpoint;
  std::string coordinator_endpoint;
  std::string repair_endpoint;
};

Result<Settings> load_daemon_settings(const DaemonFlags& flags);
/// invalid, naming file and setting, if anything is missing or malformed.
Result<MemberSettings> member_settings_of(const Settings& settings);
inline Result<MemberSettings> load_member_settings(const DaemonFlags& flags) {
  return load_daemon_settings(flags).and_then(member_settings_of);
}

/// Tells whoever started the daemon that it listens: a newline to --ready-fd (then closed; the
/// protocol of s6). No error if nobody asked. Call once.
Status announce_ready(const DaemonFlags& flags);
/// The same to a service manager: READY=1 to $NOTIFY_SOCKET (the protocol of sd_notify(3)).
Status notify_service_manager();

}  // namespace kv
