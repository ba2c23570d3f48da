// A simulated client: one request after another through the client library's own machine
// (client/client_request.h), at a random pace, on few keys so that clients meet. What it
// is told goes to the judge.
//
// Keys are `KEYSPACE/NUMBER`; those of odd numbers are never deleted, so that a scan can be held to
// show them.
//
// Single-threaded. Network, history and trace must outlive it.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "libkv/client/client_request.h"
#include "tests/sim/sim_cluster.h"
#include "tests/sim/sim_routing.h"
#include "tests/sim/transaction_workload.h"

namespace kv {

class SimCommand;

struct SimClientOptions {
  uint64_t seed = 1;
  SimHost host = 0;
  unsigned keys = 8;  ///< Of each keyspace.
  Duration pause_max = 60ms;
  double writes = 0.5;
  double deletes = 0.15;  ///< Of the writes.
  double siblings = 0.05;
  double contexts = 0.5;
  double scans = 0.05;  ///< Of the reads.
  double overrides = 0.15;
  double big_values = 0.1;                      ///< Of the writes.
  double expiries = 0.05;                       ///< Of the values of keys that may be deleted.
  bool only_restarts = false;                   ///< Then no request may count a fallback.
  bool only_pauses = false;                     ///< Then no request may fail, or count a fallback.
  std::string keyspace = {};                    ///< To which most requests go.
  TransactionWorkload* transactions = nullptr;  ///< If set, it makes all requests.
  bool sets_deadlines = true;
  Duration extension{};    ///< See ClientPut::extension.
  bool routes = false;     ///< It learns the ring (sim_routing.h).
  double huge_values = 0;  ///< The share of values that have over 64 KiB.
  Duration ttl_max = 30s;
  SimCommand* command = nullptr;  ///< If set, its Client carries the requests.
  bool limits_replies = false;    ///< Most of its gets and scans set `reply_bytes_max`.
};

class SimClient final : public LoopHandler {
 public:
  SimClient(SimCluster& cluster, const SimClientOptions& options);

  /// Begins requests until finish().
  void run();
  void finish() { running_ = false; }
  bool idle() const { return !request_ && !awaits_command_; }
  /// Reads a key from all its slots, once idle.
  void read_all(const SimKeyspace& keyspace, const std::string& key);
  void read_register(const SimKeyspace& keyspace, const std::string& key);
  /// The last get's answer.
  const msg::GetDone& last_get() const { return last_get_; }

  static std::string key_name(const SimKeyspace& keyspace, unsigned number);

  void on_frame(PeerId from, Frame frame, Instant now) override;
  Instant next_wake() const override { return std::min(wake_, routing_.next_wake()); }
  void on_tick(Instant now) override;
  void end_of_turn(Instant now) override;

  void on(msg::Underway&& underway);
  void on(msg::PutDone&& done) { on_reply(done); }
  void on(msg::GetDone&& done) { on_reply(done); }
  void on(msg::ScanDone&& done) { on_reply(done); }

 private:
  struct Scan {
    std::set<std::string> unshown;  // The keys in its range that are never deleted.
    std::string last;
    History::Read terms;
  };

  void begin_something(Instant now);
  void begin_register(const SimKeyspace& keyspace, unsigned number, Instant now);
  void get_register(const SimKeyspace& keyspace, Instant now);
  void register_over(const ClientReply& reply, Instant now);
  bool rests(unsigned number, Instant now) const;
  void begin_put(const SimKeyspace& keyspace, unsigned number, Instant now);
  void begin_get(const SimKeyspace& keyspace, unsigned number, Instant now);
  void begin_scan(const SimKeyspace& keyspace, Instant now);
  void begin(ClientMessage message, Instant now);
  void start(ClientMessage message, Instant now);
  bool asks_again(const ClientReply& reply, Instant now);
  void on_reply(const ClientReply& reply);
  void perform(ClientActions actions, Instant now);
  void over(const ClientReply& reply, Instant now);
  void put_over(const msg::PutDone& done, Instant now);
  void get_over(const msg::GetDone& done, Instant now);
  void scan_page_over(const msg::ScanDone& done, Instant now);
  void pause(Instant now);
  unsigned quorum(unsigned usual, const SimKeyspace& keyspace, uint8_t* asked);

  SimCluster& cluster_;
  const SimClientOptions options_;
  Random random_;
  SimProcess process_;
  SimRouting routing_;
  bool running_ = false;
  Instant now_{};
  Instant wake_ = Instant::max();

  std::optional<ClientRequest> request_;
  bool awaits_command_ = false;
  ClientMessage message_;
  std::string key_;
  History::Read get_terms_;  // n is 0 if the get is not judged.
  Scan scan_;
  msg::RequestId next_base_ = 1;
  PutId next_put_;
  std::map<std::string, CausalContext> contexts_;  // Of the last get of each key.
  msg::GetDone last_get_;
  std::optional<size_t> place_;              // In the history of linearizable keys.
  std::map<std::string, Version> versions_;  // That were seen last.
};

}  // namespace kv
