#include "libkv/cli/daemon_options.h"

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <limits>

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "libkv/base/limits.h"
#include "libkv/cli/memory_fit.h"

namespace kv {
namespace {

constexpr uint64_t kTimerSpeedupMax = 100;

Status failed(const std::string& what) {
  return fail(ErrorKind::io, what + ": " + std::strerror(errno));
}

// One datagram to the socket the service manager named; a leading @ means the abstract namespace.
Status notify(const std::string& path) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (path.empty() || path.size() >= sizeof address.sun_path) {
    return fail(ErrorKind::invalid, "NOTIFY_SOCKET: unusable path " + path);
  }
  path.copy(address.sun_path, path.size());
  if (path.front() == '@') address.sun_path[0] = '\0';
  const auto length = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + path.size());
  const int descriptor = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (descriptor < 0) return failed("NOTIFY_SOCKET");
  constexpr std::string_view kReady = "READY=1";
  const ssize_t sent = ::sendto(descriptor, kReady.data(), kReady.size(), MSG_NOSIGNAL,
                                reinterpret_cast<const sockaddr*>(&address), length);
  const Status status = sent < 0 ? failed("NOTIFY_SOCKET: " + path) : Status();
  ::close(descriptor);
  return status;
}

Status write_newline(uint64_t number) {
  if (number > std::numeric_limits<int>::max()) {
    return fail(ErrorKind::invalid, "--ready-fd: no descriptor has that number");
  }
  const int descriptor = static_cast<int>(number);
  const ssize_t written = ::write(descriptor, "\n", 1);
  const Status status = written != 1 ? failed("--ready-fd") : Status();
  ::close(descriptor);
  return status;
}

// The map has room for so much; a larger number must not come out as another one.
Status check_range(const Settings& settings, const char* name, uint64_t max) {
  const uint64_t number = settings.number(name);
  if (number >= 1 && number <= max) return {};
  return fail(ErrorKind::invalid, settings.find(name)->origin + ": " + name + " is " +
                                      std::to_string(number) + ", and must be from 1 to " +
                                      std::to_string(max));
}

Result<uint64_t> coordinator_memory_of(const Settings& settings, uint64_t value_bytes_max) {
  const uint64_t bytes = settings.size("coordinator.memory");
  if (bytes >= kCoordinatorMemoryBytesMin)
    return std::max(bytes, kCoordinatorValuesMin * value_bytes_max);
  return fail(ErrorKind::invalid, settings.find("coordinator.memory")->origin +
                                      ": coordinator.memory must be at least 128MiB");
}

Result<Duration> patience_of(const Settings& settings) {
  const Duration patience = settings.duration("coordinator.patience");
  if (patience >= limits::patience_min && patience <= limits::patience_max) return patience;
  return fail(ErrorKind::invalid, settings.find("coordinator.patience")->origin +
                                      ": coordinator.patience must be from 100ms to 1m");
}

}  // namespace

LogLevel log_level_of(const std::string& name) {
  for (const LogLevel level : {LogLevel::debug, LogLevel::warning, LogLevel::error}) {
    if (name == to_string(level)) return level;
  }
  return LogLevel::info;
}

void add_daemon_options(Program& program, DaemonFlags& flags, const std::string& whose) {
  program.options.push_back({.names = "--config",
                             .value_name = "FILE",
                             .help = whose + " settings (KV_CONFIG; ~/.config/kv/kv.toml, "
                                             "/etc/kv/kv.toml)",
                             .target = &flags.config});
  program.options.push_back({.names = "--check",
                             .value_name = "",
                             .help = "check the settings, and exit",
                             .target = &flags.only_checks});
  program.options.push_back({.names = "--log-level",
                             .value_name = "LEVEL",
                             .help = "the least to log (KV_LOG_LEVEL; info)",
                             .target = &flags.log_level,
                             .choices = {"debug", "info", "warning", "error"}});
  program.options.push_back({.names = "--ready-fd",
                             .value_name = "NUMBER",
                             .help = "write a newline to this open file descriptor when listening",
                             .target = &flags.ready_fd});
}

Result<Settings> load_daemon_settings(const DaemonFlags& flags) {
  SettingSources sources{.file = flags.config};
  if (flags.log_level) sources.flags.push_back({"log_level", "--log-level", *flags.log_level});
  return load_settings(sources);
}

Result<MemberSettings> member_settings_of(const Settings& settings) {
  MemberSettings member;
  KV_TRY(settings.required("member"));
  member.member = settings.number("member");
  member.weight = settings.number("weight");
  KV_TRY(check_range(settings, "member", std::numeric_limits<uint16_t>::max()));
  KV_TRY(check_range(settings, "weight", std::numeric_limits<uint32_t>::max()));
  KV_TRY(check_range(settings, "timer_speedup", kTimerSpeedupMax));
  member.timer_speedup = static_cast<uint32_t>(settings.number("timer_speedup"));
  KV_ASSIGN(member.patience, patience_of(settings));
  KV_ASSIGN(member.value_bytes_max, value_bytes_max(settings));
  KV_ASSIGN(member.node_memory_bytes, node_memory_bytes(settings));
  KV_ASSIGN(member.coordinator_memory_bytes,
            coordinator_memory_of(settings, member.value_bytes_max));
  member.node_compression = settings.text("node.compression");
  KV_ASSIGN(member.directory, settings.required("directory"));
  KV_ASSIGN(member.gossip_endpoint, settings.required("gossip.endpoint"));
  member.gossip_seeds = settings.endpoints("gossip.seeds");
  KV_ASSIGN(member.node_endpoint, settings.required("node.endpoint"));
  KV_ASSIGN(member.coordinator_endpoint, settings.required("coordinator.endpoint"));
  KV_ASSIGN(member.repair_endpoint, settings.required("repair.endpoint"));
  member.labels = settings.labels("labels");
  if (settings.has("key_file")) member.key_file = settings.text("key_file");
  member.log_level = log_level_of(settings.text("log_level"));
  return member;
}

Status announce_ready(const DaemonFlags& flags) {
  return flags.ready_fd ? write_newline(*flags.ready_fd) : Status();
}

Status notify_service_manager() {
  const char* path = std::getenv("NOTIFY_SOCKET");
  return path != nullptr ? notify(path) : Status();
}

}  // namespace kv
