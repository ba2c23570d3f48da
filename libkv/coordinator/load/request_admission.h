// A coordinator's admission: which of its clients' requests start, wait or are refused
// (transport/admission_queue.h).
//
// A request waits only while it could still finish before its client retries it. It is then refused
// with *busy*, before it has done anything. If the waiting requests outgrow their memory, those of
// the sender with the most bytes are dropped.
//
// Clients without a window may retry each refusal at once at the next coordinator. That
// would multiply an overload. So a refusal is held back for up to a second, and a read that waits
// gets an interim response (msg::Underway), which delays its retry. A backlog of such a client's
// frames is moved into the queue (input_backlog.h).
//
// Pure. Not thread-safe.
#pragma once

#include <map>
#include <memory_resource>
#include <unordered_map>

#include "libkv/coordinator/load/flood_gate.h"
#include "libkv/coordinator/load/input_backlog.h"
#include "libkv/coordinator/load/traffic_stats.h"
#include "libkv/transport/transport.h"
#include "libkv/wire/request_cost.h"

namespace kv {

class RequestAdmission {
 public:
  struct Settings {
    AdmissionQueue::Settings queue;
    size_t waiting_bytes_max = 0;
  };
  struct Origin {
    PeerId connection = PeerId::none;
    TrafficStats::ClientNumber client = 0;
  };
  /// A request that is to start now, with its wait taken off its time, or a message for its client.
  struct Turn {
    PeerId connection = PeerId::none;
    std::variant<ClientMessage, ClientReply, msg::Underway> message;
  };

  /// `traffic` learns of every request that ends, and must outlive it.
  RequestAdmission(const Settings& settings, TrafficStats& traffic)
      : waiting_bytes_max_(settings.waiting_bytes_max), traffic_(traffic), queue_(settings.queue) {}

  /// Call it for each frame. Returns true if the frame is to be discarded (flood_gate.h).
  bool discards_frame(PeerId connection, Instant now);
  /// Call it after a turn's last frame, and before next().
  void end_of_input(Instant now) { input_.end_of_turn(now); }
  /// Returns true if the request may start now. Otherwise takes it over, and next() returns it.
  template <typename Request>
  bool admit(const Origin& origin, KeyspaceId keyspace, Request& request, Instant now);
  /// Call it until it returns nothing, in each turn of the loop.
  std::optional<Turn> next(Instant now);
  Instant next_wake() const;
  /// Ends the request. Replies to requests that were not admitted here are ignored.
  void on_reply(PeerId connection, const ClientReply& reply, Instant now);

  /// Sets the memory that the running requests hold.
  void set_held_bytes(size_t bytes) { queue_.set_held_bytes(bytes); }
  /// From now on, next() refuses all waiting requests at once.
  void stop() { is_stopping_ = true; }

  size_t waiting() const { return waiting_.size() + dropped_.size(); }
  size_t waiting_bytes() const { return queue_.waiting_bytes(); }

 private:
  using Name = std::pair<PeerId, msg::RequestId>;
  struct NameHash {
    size_t operator()(const Name& name) const {
      return static_cast<size_t>(name.first) * 0x9e3779b97f4a7c15U + name.second;
    }
  };
  struct Running {
    TrafficStats::Request facts;
    AdmissionQueue::Ticket ticket;
  };
  struct Waiting {
    PeerId connection = PeerId::none;
    TrafficStats::Request facts;
    ClientMessage request;
    Instant refusal_due;
    bool may_wait_longer = false;
  };

  void drop_some(Instant now);
  bool is_serving(const Waiting& waiting, Instant now) const;
  void drop(Waiting waiting);
  Turn wait_longer(Waiting waiting, Instant now);
  Turn start(Waiting waiting, const AdmissionQueue::Ticket& ticket, Instant now);
  Turn refuse(const Waiting& waiting, Instant now);

  const size_t waiting_bytes_max_;
  TrafficStats& traffic_;
  AdmissionQueue queue_;
  FloodGate floods_;
  InputBacklog input_;
  std::pmr::unsynchronized_pool_resource pool_;
  /// A client may use one id twice. Never iterated.
  std::pmr::unordered_multimap<Name, Running, NameHash> running_{&pool_};
  std::unordered_map<uint64_t, Waiting> waiting_;  ///< Never iterated.
  std::multimap<Instant, Waiting> dropped_;        ///< Without their values, by refusal_due.
  uint64_t next_number_ = 1;
  bool is_stopping_ = false;
};

}  // namespace kv
