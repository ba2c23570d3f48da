// What the two gateways share as processes: their options and settings, a client of the cluster,
// the log, readiness, and the signals that stop them.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "libkv/base/descriptor.h"
#include "libkv/base/log.h"
#include "libkv/cli/daemon_options.h"
#include "libkv/command/session.h"
#include "libkv/gateway/listeners.h"

namespace kv {

struct GatewayProcess {
  const Settings& settings;
  Session& session;
  Log& log;
  /// Becomes readable at SIGTERM or SIGINT.
  int stop_signals = -1;
  /// Becomes readable at SIGHUP.
  int reload_signal = -1;
  /// How many connections the limit on descriptors leaves room for.
  size_t connections_possible = 0;
  /// Logs the endpoints, and tells whoever has started the gateway that it is ready.
  std::function<Status(const std::vector<std::string>&)> announce;
  /// With --check, the gateway returns before it listens.
  bool only_checks = false;

  /// Returns a second client of the same cluster, for another thread.
  std::shared_ptr<Client> make_client() const;
};

/// The whole of a gateway's main. `section` is that of its settings. `serve` returns after a stop
/// signal. Returns the exit code.
int run_gateway(int argc, char** argv, Program program, const std::string& section,
                const std::function<Status(GatewayProcess&)>& serve);

}  // namespace kv
