// Simulated programs that use the real Client, with its connections and its router.
//
// Single-threaded. The cluster and the checker must outlive them.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "libkv/client/client.h"
#include "libkv/client/watcher.h"
#include "tests/sim/centre_checker.h"
#include "tests/sim/sim_sockets.h"

namespace kv {

struct SimApplicationOptions {
  uint64_t seed = 1;
  SimHost host = 0;
  std::vector<MemberNumber> listed;
  bool routes = false;
  /// It takes turns all the time, as a gateway does. Otherwise it takes them only during its
  /// requests, as kv::Db does.
  bool is_daemon = false;
  bool pauses_timeouts = false;  ///< ClientOptions::pauses_timeouts_between_turns.
  SimSockets::Options sockets;
};

class SimApplication : public LoopHandler, private Clock {
 public:
  void on_frame(PeerId /*from*/, Frame /*frame*/, Instant /*now*/) final {}
  Instant next_wake() const override;
  void on_tick(Instant /*now*/) final {}
  void end_of_turn(Instant now) override;

 protected:
  SimApplication(SimCluster& cluster, const SimApplicationOptions& options);

  /// The subclass calls it once it is constructed.
  void run() { process_.drive(this); }
  /// Gives the client the turn that follows a poll of its sockets.
  void finish_poll();
  /// May start requests. It is called before and after each turn of the client.
  virtual void advance(Instant now) = 0;
  virtual Instant own_wake() const = 0;
  virtual void on_turn() {}
  virtual void on_written(MemberNumber /*to*/, const Frame& /*frame*/) {}
  virtual void on_read(MemberNumber /*from*/, const Frame& /*frame*/) {}

  SimCluster& cluster() const { return cluster_; }
  Client& client() { return client_; }
  Random& random() { return random_; }
  const SimApplicationOptions& options() const { return options_; }

 private:
  Instant now() override { return cluster_.scheduler().now(); }
  WallTime wall() override { return {}; }
  bool takes_turns() const { return options_.is_daemon || client_.in_flight() > 0; }
  ClientOptions client_options();

  SimCluster& cluster_;
  const SimApplicationOptions options_;
  Random random_;
  SimProcess process_;
  SimSockets sockets_;
  Client client_;
};

/// Makes bursts of requests, one at a time, and is idle for up to minutes between them. It writes
/// only its own keys, with rising numbers as values, and reads those of all writers.
class SimWriter final : public SimApplication {
 public:
  /// The keyspaces in which each writer has a key. The first two have local quorums.
  static constexpr std::array<const char*, 5> kKeyspaces = {"near", "near_sloppy", "strict", "cp",
                                                            "default"};
  static std::string key_name(const std::string& keyspace, SimHost writer);

  SimWriter(SimCluster& cluster, CentreChecker& checker, const SimApplicationOptions& options,
            std::vector<SimHost> writers);

  /// Ends the idle time, and reads its own keys once more. Then it makes no further requests.
  void finish();
  bool is_done() const { return is_finishing_ && last_reads_ == 0 && !is_busy_; }

 private:
  void advance(Instant now) override;
  Instant own_wake() const override;
  void on_turn() override { places_.sample(); }
  void on_written(MemberNumber to, const Frame& frame) override { places_.saw_written(to, frame); }
  void on_read(MemberNumber from, const Frame& frame) override { places_.saw_read(from, frame); }

  void begin_any(Instant now);
  void put(const Keyspace& keyspace, Quorum quorum, Instant now);
  void get(const Keyspace& keyspace, SimHost writer, Quorum quorum);
  void scan(const Keyspace& keyspace, SimHost writer, Quorum quorum);
  void pause();

  CentreChecker& checker_;
  PlaceChecker places_;
  const std::vector<SimHost> writers_;
  std::map<std::string, CausalContext> contexts_;
  uint64_t last_value_ = 0;
  uint64_t burst_left_ = 0;
  size_t last_reads_ = 0;
  Instant wake_{};
  bool is_busy_ = false;
  bool is_finishing_ = false;
};

/// Is kv-watch of one key, or of a whole keyspace.
class SimFollower final : public SimApplication {
 public:
  SimFollower(SimCluster& cluster, CentreChecker& checker, const SimApplicationOptions& options,
              WatchTarget target);

  /// Reports the puts that it should have shown by now.
  void check() { shown_.check(); }
  /// The same in a healthy cluster, where it must not warn either.
  void check_at_rest() { shown_.check_at_rest(); }
  bool is_in_sync() const { return shown_.is_in_sync(); }

 private:
  void advance(Instant now) override;
  Instant own_wake() const override { return watcher_->next_wake(); }

  const WatchTarget target_;
  WatchChecker shown_;
  std::optional<Watcher> watcher_;
  std::vector<std::pair<uint64_t, ClientReply>> replies_;
};

}  // namespace kv
