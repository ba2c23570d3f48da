// What every command that talks to a cluster begins with: its settings, the clock, a client.
//
//   const Result<Session> session = Session::open(flags);   // settings are wrong: exit 2
//   session->client().get(…)
#pragma once

#include <memory>
#include <string>

#include "libkv/base/posix_environment.h"
#include "libkv/cli/client_options.h"
#include "libkv/client/client.h"
#include "libkv/frontend/keyspace_name.h"

namespace kv {

/// The keys in the settings' key_file, for a command that talks to members before there is a
/// cluster; none if there is no such setting. Errors: invalid; denied (others may read the file).
Result<CurveKeys> member_keys();

class Session {
 public:
  /// Errors: invalid (settings), denied, io (the settings' file). Connects to nobody yet.
  /// A command may block on its input or output, so its timeouts run only during a turn.
  static Result<Session> open(const ClientFlags& flags) { return open(flags, true); }
  /// The same, but the timeouts always run, because a gateway's own clients rely on them.
  static Result<Session> open_for_gateway(const ClientFlags& flags) { return open(flags, false); }
  /// A session whose admin questions go through `network`, which must outlive it.
  static Session over(AdminNetwork& network, ClientSettings settings, std::unique_ptr<Clock> clock);

  Client& client() { return *client_; }
  Clock& clock() { return *clock_; }
  const ClientSettings& settings() const { return settings_; }
  /// The cluster is known once it has answered a request.
  KeyspaceName origin() const { return {client_->cluster(), settings_.keyspace}; }
  /// Returns the cluster's id. If no reply has shown it yet, it sends a get.
  /// Errors: unavailable, denied.
  Result<ClusterId> learn_cluster();
  void use_keyspace(std::string name) { settings_.keyspace = std::move(name); }

  /// A get, put or scan of this session's keyspace and timeout, its other fields unset.
  template <typename Request>
  Request request() const {
    Request request;
    request.keyspace = settings_.keyspace;
    request.time_left = settings_.timeout;
    return request;
  }

  /// Returns the cluster's time, by which values expire. The first call asks a coordinator.
  /// Errors: unavailable, if the time is disputed or no coordinator answers within the timeout.
  Result<WallTime> agreed_time();
  /// The same for uses that a wrong time does not harm. On an error it returns this host's clock.
  WallTime cluster_time();

 private:
  Session() = default;
  static Result<Session> open(const ClientFlags& flags, bool pauses_timeouts);
  ClientSettings settings_;
  std::unique_ptr<Clock> clock_;
  std::unique_ptr<Client> client_;
  std::optional<std::chrono::microseconds> clock_offset_;  ///< The cluster's time less this host's.
};

}  // namespace kv
