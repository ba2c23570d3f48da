#include "libkv/gateway/gateway_process.h"

#include <cerrno>
#include <csignal>
#include <cstdlib>

#include <sys/signalfd.h>

#include "libkv/base/descriptor_limit.h"
#include "libkv/base/planted.h"
#include "libkv/base/posix_error.h"
#include "libkv/base/stderr_log.h"
#include "libkv/cli/memory_fit.h"
#include "libkv/cli/message.h"
#include "libkv/cli/options.h"
#include "libkv/gateway/gateway_settings.h"

namespace kv {

namespace {

struct GatewayFlags {
  DaemonFlags daemon;
  std::optional<std::string> listen;
};

/// Threads that start later inherit the mask, so none of them takes these signals.
Result<Descriptor> take_signals(std::initializer_list<int> numbers) {
  sigset_t signals;
  sigemptyset(&signals);
  for (const int number : numbers) sigaddset(&signals, number);
  ::pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  Descriptor descriptor(::signalfd(-1, &signals, SFD_NONBLOCK | SFD_CLOEXEC));
  if (!descriptor.valid()) return fail(posix_error("signals", "signalfd", errno));
  return descriptor;
}

Status serve_as_gateway(const std::string& name, const std::string& section,
                        const GatewayFlags& flags,
                        const std::function<Status(GatewayProcess&)>& serve) {
  SettingSources sources{.file = flags.daemon.config};
  if (flags.daemon.log_level)
    sources.flags.push_back({"log_level", "--log-level", *flags.daemon.log_level});
  if (flags.listen) sources.flags.push_back({section + ".listen", "--listen", *flags.listen});
  KV_ASSIGN(Settings settings, load_settings(sources));
  KV_TRY(check_gateway_key(settings));
  // In a command, this variable overrides the client's key.
  if (!KV_PLANTED(gateway_takes_cluster_key)) ::unsetenv("KV_KEY_FILE");
  KV_ASSIGN(Session session,
            Session::open_for_gateway({.config = flags.daemon.config, .is_service = true}));
  if (session.settings().timeout < 10ms)
    return fail(ErrorKind::invalid, "client.timeout must be at least 10ms");
  session.client().learn_ring_now();
  static_cast<void>(std::signal(SIGPIPE, SIG_IGN));
  KV_ASSIGN(const Descriptor signals, take_signals({SIGTERM, SIGINT}));
  KV_ASSIGN(const Descriptor hangup, take_signals({SIGHUP}));
  StderrLog log;
  log.set_level(log_level_of(settings.text("log_level")));
  apply_memory_limit(section + ".memory", &settings, log);
  const auto announce = [&](const std::vector<std::string>& endpoints) -> Status {
    for (const std::string& endpoint : endpoints)
      log.info("listening", {{"daemon", name}, {"endpoint", endpoint}, {"version", KV_VERSION}});
    log.flush();
    KV_TRY(announce_ready(flags.daemon));
    if (const Status told = notify_service_manager(); !told)
      log.warning("service_manager_not_notified", {{"why", told.error().what}});
    return {};
  };
  const size_t descriptors = raise_descriptor_limit();
  const size_t kept = std::min<size_t>(descriptors / 2, 256);  // For the cluster's connections.
  GatewayProcess process{settings,     session,
                         log,          signals.get(),
                         hangup.get(), descriptors - kept,
                         announce,     flags.daemon.only_checks};
  KV_TRY(serve(process));
  if (!flags.daemon.only_checks) log.info("stopped");
  return {};
}

}  // namespace

std::shared_ptr<Client> GatewayProcess::make_client() const {
  const Client& first = session.client();
  return std::make_shared<Client>(
      ClientOptions{
          .endpoints = first.endpoints(), .keys = first.keys(), .contacts = first.contacts()},
      session.clock(), system_entropy());
}

int run_gateway(int argc, char** argv, Program program, const std::string& section,
                const std::function<Status(GatewayProcess&)>& serve) {
  // systemd would take an end by SIGHUP for a clean stop, and would not restart the gateway.
  static_cast<void>(std::signal(SIGHUP, SIG_IGN));
  GatewayFlags flags;
  program.options.push_back({"--listen", "LIST",
                             "where to listen: tcp://HOST:PORT or ipc://PATH, separated by commas",
                             &flags.listen});
  add_daemon_options(program, flags.daemon, "the client's and the gateway's");
  if (const auto code = parse_command_line(program, argc, argv)) return to_int(*code);
  const Status served = serve_as_gateway(program.name, section, flags, serve);
  if (served) return 0;
  if (stderr_has_room()) Messages(program.name).say(served.error().what);
  return to_int(exit_code_of(served.error().kind));
}

}  // namespace kv
