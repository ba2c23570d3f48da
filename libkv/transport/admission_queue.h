// Decides when requests may start. Clients and gateways use it to keep their excess to themselves,
// and coordinators to share the cluster among their clients.
//
//   keyspace ── a window (load_limit.h)
//     ├─ client ──┬─ connection ── its waiting requests, in order
//     │           └─ connection
//     └─ client ──── connection
//
// - Each keyspace has a window of its own, so one that is slow or unavailable holds up no other.
// - When a window is full, its clients take turns by cost, and so do the connections of a client.
//   This is start-time fair queueing (Goyal, Vin and Cheng, 1996). A sender that has used less than
//   its share goes first.
// - A read is charged for a reply like the last ones of its connection, because most reads set no
//   `reply_bytes_max`. Without that charge, a flood of gets of 1 MB takes a coordinator 40% beyond
//   a memory of 128 MiB. A charge for the largest value makes small gets 2.7 times as expensive.
// - A keyspace gets at most as much of `cost_max` as it leaves free. While half of that is free,
//   it may have one request of any size.
//
// The caller keeps the requests, and names them by numbers. Pure; deterministic. Not thread-safe.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "libkv/transport/load_limit.h"

namespace kv {

class AdmissionQueue {
  struct Lane;
  struct Account;
  struct Flow;

 public:
  struct Settings {
    size_t first_window = LoadLimit::kModerate;
    size_t cost_max = SIZE_MAX;  ///< Of all requests in flight.
    Duration wall_offset{};      ///< See LoadLimit.
  };
  struct Sender {
    uint64_t keyspace = 0, client = 0, connection = 0;
    friend bool operator==(const Sender&, const Sender&) = default;
  };
  struct Demand {
    size_t cost = 0;             ///< Without the reply.
    size_t bytes = 0;            ///< The memory that it needs while it waits.
    uint32_t values = 0;         ///< The number of values that the reply may have.
    bool is_page = false;        ///< Its one value is a page of a scan.
    bool continues_run = false;  ///< See LoadLimit::allows_more().
  };
  /// Stands for a request in flight. Each must be passed to end() once.
  struct Ticket {
    Flow* flow = nullptr;
    LoadLimit::Load load;
    Demand demand;
  };
  struct Turn {
    uint64_t request = 0;
    std::optional<Ticket> ticket;  ///< Empty if the request has waited too long.
  };

  explicit AdmissionQueue(const Settings& settings);
  ~AdmissionQueue();

  /// Returns nothing if the request has to wait.
  std::optional<Ticket> try_start(const Sender& sender, const Demand& demand, Instant now);
  void wait(const Sender& sender, const Demand& demand, uint64_t request, Instant expiry);
  /// Removes and returns a request that may start, or one that has expired.
  std::optional<Turn> next(Instant now);
  /// `reply_bytes` is empty if the request has failed.
  void end(const Ticket& ticket, std::optional<size_t> reply_bytes, Instant now);
  /// Lets all requests that are waiting expire so much later.
  void postpone(Duration time);
  /// Call next() then, and after end().
  Instant next_wake() const { return waiting_ == 0 ? Instant::max() : next_sweep_; }

  /// Removes and returns some of the newest requests of the sender that has the most bytes waiting.
  /// REQUIRES: waiting() > 0, and next() has returned all that have expired.
  std::vector<uint64_t> shed();
  /// Sets the memory that requests really hold, which may exceed what they were charged.
  void set_held_bytes(size_t bytes) { held_bytes_ = bytes; }
  void set_cost_max(size_t cost) { settings_.cost_max = cost; }

  bool has_waiting(const Sender& sender) const;
  size_t waiting() const { return waiting_; }
  size_t waiting_bytes() const { return waiting_bytes_; }
  /// Returns the usual latency of a busy keyspace, or nothing if none of its requests was served in
  /// the last half second.
  std::optional<Duration> latency_of(uint64_t keyspace, Instant now) const;

 private:
  Flow& flow_of(const Sender& sender);
  std::optional<Ticket> start(Flow& flow, const Demand& demand, Instant now);
  void on_removed(Flow& flow, const Demand& demand);
  void find_expired(Flow& flow, Instant now);
  void sweep(Instant now);
  void forget_idle(Instant now);

  Settings settings_;
  std::map<uint64_t, std::unique_ptr<Lane>> lanes_;
  std::vector<Lane*> backlogged_;  ///< Has all lanes with waiting requests.
  Flow* last_flow_ = nullptr;
  std::vector<uint64_t> expired_;
  size_t cost_ = 0, held_bytes_ = 0, waiting_ = 0, waiting_bytes_ = 0;
  Instant next_sweep_{}, next_cleaning_{};
};

}  // namespace kv
