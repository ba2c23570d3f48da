#include "daemons/daemon.h"

#include <algorithm>
#include <csignal>
#include <optional>
#include <utility>

#include <sys/stat.h>

#include "libkv/base/descriptor_limit.h"
#include "libkv/base/posix_environment.h"
#include "libkv/base/stderr_log.h"
#include "libkv/base/thread_executor.h"
#include "libkv/cli/daemon_options.h"
#include "libkv/cli/memory_fit.h"
#include "libkv/cli/message.h"
#include "libkv/cli/options.h"
#include "libkv/cli/units.h"
#include "libkv/transport/endpoint.h"

namespace kv {

namespace {

MemberInfo member_of(const MemberSettings& settings) {
  MemberInfo member;
  member.number = static_cast<MemberNumber>(settings.member);
  for (const auto& [label, value] : settings.labels) {
    if (label == "dc") member.labels.dc = value;
    if (label == "rack") member.labels.rack = value;
    if (label == "host") member.labels.host = value;
  }
  member.weight = static_cast<uint32_t>(settings.weight);
  member.endpoints[static_cast<int>(DaemonKind::node)] = settings.node_endpoint;
  member.endpoints[static_cast<int>(DaemonKind::gossip)] = settings.gossip_endpoint;
  member.endpoints[static_cast<int>(DaemonKind::coordinator)] = settings.coordinator_endpoint;
  member.endpoints[static_cast<int>(DaemonKind::repair)] = settings.repair_endpoint;
  return member;
}

/// Bounds the frames that wait to be handled or sent.
void bound_queues(DaemonKind kind, const MemberSettings& settings, NetOptions* net) {
  constexpr size_t kInboxLeast = size_t{16} << 20, kQueuedLeast = size_t{32} << 20;
  if (kind == DaemonKind::coordinator) {
    const size_t memory = settings.coordinator_memory_bytes;
    net->inbox_bytes_max = net->queued_bytes_per_peer_max = memory / 8;
    net->queued_bytes_max = memory / 3;
    net->unfinished_bytes_max = memory / 2;
    return;
  }
  // kv-gossip and kv-repair are asked for little, and kv-repair sends records.
  const size_t memory = kind == DaemonKind::node ? settings.node_memory_bytes : 0;
  net->inbox_bytes_max = std::clamp(memory / 16, kInboxLeast, net->inbox_bytes_max);
  if (kind != DaemonKind::repair) {
    net->queued_bytes_max = std::clamp(memory / 4, kQueuedLeast, net->queued_bytes_max);
  } else if (const std::vector<MemoryLimit> limits = find_memory_limits(); !limits.empty()) {
    net->queued_bytes_max =
        std::clamp<size_t>(limits.front().bytes / 8, kQueuedLeast, net->queued_bytes_max);
  }
}

/// No number of connections may keep the storage from opening a file.
EventLoopOptions loop_options(DaemonKind kind, const MemberSettings& settings, size_t descriptors,
                              std::vector<KeyPair> keys) {
  EventLoopOptions options;
  if (!keys.empty()) {
    options.net.keys = std::move(keys.front());
    options.net.other_keys.assign(keys.begin() + 1, keys.end());
  }
  options.net.ipc_connections_max = std::min(options.net.ipc_connections_max, descriptors / 2);
  // libzmq accepts a connection before it can be refused, so TCP needs more room to spare.
  options.net.tcp_connections_max = std::min(options.net.tcp_connections_max, descriptors / 3);
  bound_queues(kind, settings, &options.net);
  // A daemon's check that its own endpoint leads to itself must cross TCP.
  const MemberInfo self = member_of(settings);
  for (const Endpoint& endpoint : self.endpoints)
    if (endpoint != self.endpoint(kind)) options.net.member_endpoints.push_back(endpoint);
  return options;
}

/// Returns nothing for an endpoint that is not tcp.
Result<std::optional<ListenPlan>> check_endpoint(const Endpoint& endpoint, bool encrypts,
                                                 Log& log) {
  KV_ASSIGN(const ParsedEndpoint parsed, parse_endpoint(endpoint));
  if (!is_loopback(parsed) && !encrypts)
    return fail(ErrorKind::invalid, endpoint +
                                        ": reaches beyond this host, and there is no key_file to "
                                        "encrypt with: see kv-access(1)");
  if (parsed.scheme != ParsedEndpoint::Scheme::tcp) return std::nullopt;
  KV_ASSIGN(ListenPlan plan, plan_listening(parsed, look_up_host));
  if (!plan.warning.empty()) log.warning("name_is_loopback", {{"what", plan.warning}});
  return plan;
}

Result<Settings> load_fitted_settings(const DaemonFlags& flags, DaemonKind kind, Log& log) {
  KV_ASSIGN(Settings settings, load_daemon_settings(flags));
  KV_ASSIGN(const MemberSettings as_given, member_settings_of(settings));
  log.set_level(as_given.log_level);
  if (kind == DaemonKind::node) apply_memory_limit("node.memory", &settings, log);
  if (kind == DaemonKind::coordinator) apply_memory_limit("coordinator.memory", &settings, log);
  return settings;
}

/// Returns the settings at the top of the file, and those of the daemon's own section.
std::vector<RunningSetting> running_settings(const Settings& settings, DaemonKind kind) {
  std::vector<RunningSetting> running;
  for (const Setting& setting : all_settings()) {
    const std::string name = setting.full_name();
    const SettingValue* value = settings.find(name);
    if (value == nullptr || setting.type == SettingType::secret ||
        (!setting.section.empty() && "kv-" + std::string(setting.section) != to_string(kind)))
      continue;
    // Only these two daemons check the sizes of values.
    const bool must_agree =
        name == "value_bytes_max" && (kind == DaemonKind::node || kind == DaemonKind::coordinator);
    const bool is_size = setting.type == SettingType::size;
    running.push_back({name, is_size ? format_size(settings.size(name)) : value->text,
                       value->origin, must_agree});
  }
  return running;
}

Status serve(const DaemonFlags& flags, const DaemonKindInfo& info,
             const std::function<Result<std::unique_ptr<Daemon>>(const DaemonWorld&)>& open) {
  // What is stored is its owner's alone, as the sockets are.
  ::umask(0077);
  // The daemon goes on if the reader of its log ends.
  std::signal(SIGPIPE, SIG_IGN);
  StderrLog log;
  KV_ASSIGN(const Settings all, load_fitted_settings(flags, info.kind, log));
  KV_ASSIGN(const MemberSettings settings, member_settings_of(all));
  if (flags.only_checks) return {};
  PosixEnvironment posix;
  const MemberInfo self = member_of(settings);
  const Endpoint& endpoint = self.endpoint(info.kind);
  ThreadExecutor executor;
  const size_t descriptors = raise_descriptor_limit();
  std::vector<KeyPair> keys;
  if (!settings.key_file.empty()) {
    KV_ASSIGN(keys, read_key_file(settings.key_file));
  }
  // Before the directory is opened: a daemon that waits for its address is started every second.
  KV_ASSIGN(const auto listening, check_endpoint(endpoint, !keys.empty(), log));
  EventLoop loop(posix.clock(), &executor,
                 loop_options(info.kind, settings, descriptors, std::move(keys)));
  Environment environment = posix.with(executor, log);
  environment.settings = running_settings(all, info.kind);
  Status given_up;
  const auto give_up = [&](const Error& error) {
    given_up = fail(error);
    loop.stop();
  };
  // The directory is locked by open(), before the endpoint is bound: a second daemon on it must
  // not steal the first one's socket.
  KV_ASSIGN(const auto daemon,
            open(DaemonWorld{
                environment, loop.transport(), self, settings.directory, settings.gossip_seeds,
                settings.value_bytes_max, settings.node_memory_bytes,
                settings.coordinator_memory_bytes, settings.node_compression,
                settings.timer_speedup, settings.patience, descriptors, give_up,
                [&loop](Admission admission) { loop.transport().admit(std::move(admission)); }}));
  KV_TRY(loop.transport().bind(endpoint, listening));
  if (const Status bound = listening ? loop.transport().bind_shortcut(endpoint) : Status(); !bound)
    log.warning("no_unix_socket",
                {{"why", bound.error().what},
                 {"effect", "the member's other daemons use TCP, which is slower"}});
  log.info("listening", {{"daemon", to_string(info.kind)},
                         {"member", self.number},
                         {"endpoint", endpoint},
                         {"version", KV_VERSION}});
  log.flush();
  KV_TRY(announce_ready(flags));
  // A service manager that is gone, or a socket that was inherited, is no reason not to serve.
  if (const Status told = notify_service_manager(); !told)
    log.warning("service_manager_not_notified", {{"why", told.error().what}});
  loop.run(daemon->handler());
  log.info("stopping", {{"signal", loop.stop_signal()}});
  const Status stopped = daemon->stop(loop);
  log.info("stopped", {{"clean", stopped ? "yes" : "no"}});
  return given_up ? stopped : given_up;
}

}  // namespace

bool finish(EventLoop& loop, LoopHandler& handler, Clock& clock, Duration limit,
            const std::function<bool()>& is_over, const std::function<uint64_t()>& refused) {
  constexpr Duration kQuiet = 10ms, kQuietTimeout = 300ms;
  const Instant deadline = clock.now() + limit;
  while (!is_over()) {
    if (clock.now() >= deadline) return false;
    loop.turn(handler, 50ms);
  }
  Instant quiet_since = clock.now();
  const Instant end = quiet_since + kQuietTimeout;
  for (uint64_t before = refused(); clock.now() < std::min(end, quiet_since + kQuiet);) {
    loop.turn(handler, kQuiet);
    if (refused() != std::exchange(before, refused())) quiet_since = clock.now();
  }
  return true;
}

int run_daemon(int argc, char** argv, const DaemonKindInfo& info,
               const std::function<Result<std::unique_ptr<Daemon>>(const DaemonWorld&)>& open) {
  // systemd would take an end by SIGHUP for a clean stop, and would not restart the daemon.
  std::signal(SIGHUP, SIG_IGN);
  DaemonFlags flags;
  Program program{.name = to_string(info.kind), .summary = info.summary};
  program.examples = {{program.name + " --config /etc/kv/kv.toml", "run in the foreground"}};
  add_daemon_options(program, flags);
  if (const auto code = parse_command_line(program, argc, argv)) return to_int(*code);
  const Messages messages(program.name);
  if (const Status served = serve(flags, info, open); !served) {
    if (stderr_has_room()) messages.say(served.error().what);
    return to_int(exit_code_of(served.error().kind));
  }
  return 0;
}

}  // namespace kv
