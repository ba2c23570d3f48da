// Records who causes a coordinator's load: the traffic of each client in the last five seconds, a
// sample of the keys, and the last slow requests. It keeps no values, and its memory is bounded.
// admin_messages.h describes the reports.
//
// Pure; deterministic from the seed. Not thread-safe.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <optional>

#include "libkv/base/log.h"
#include "libkv/base/random.h"
#include "libkv/model/report.h"
#include "libkv/protocol/messages/answer.h"
#include "libkv/ring/cluster_map.h"

namespace kv {

class TrafficStats {
 public:
  /// A hash of the client's name, or 0 for all who have the cluster's key or use a Unix socket.
  using ClientNumber = uint64_t;
  static ClientNumber number_of(const ClientAccess* client);

  enum class Kind : uint8_t { get, put, scan, transaction };
  struct Request {
    ClientNumber client = 0;
    KeyspaceId keyspace = 0;
    Kind kind = Kind::get;
    SharedBytes key;
    size_t bytes = 0, cost = 0;  ///< Both are without the reply.
    Duration client_wait{};      ///< The time that it has spent in its client's queue.
    Instant arrived{};
  };
  struct Outcome {
    Answer answer = Answer::ok;
    std::optional<size_t> reply_bytes;  ///< Empty if it was not served.
    Instant started{};                  ///< When it left the coordinator's queue.
  };
  /// Returns the replica for which a request that ends now has waited this long, or 0.
  using SlowReplica = std::function<MemberNumber(const Request&, Duration)>;

  TrafficStats(uint64_t seed, SlowReplica slow_replica)
      : random_(seed), slow_replica_(std::move(slow_replica)) {}

  void note(const Request& request, const Outcome& outcome, Instant now);
  /// The requests of a frame that was discarded unread count as refused.
  void note_discarded(ClientNumber client, size_t requests, size_t bytes, Instant now);

  /// Logs an overload with its largest client, at most once a minute.
  void log_overload(const ClusterMap& map, Instant now, Log& log);
  /// Sets `overloaded`, `delayed` and, if that is true, `clients`.
  void report_overload(const ClusterMap& map, Instant now, Report* status) const;
  /// Sets `clients`, `hot_keys` and `slow_requests`. The last two cover only the keyspaces that
  /// `reader` may read, which is null for the cluster's key.
  void report_details(const ClusterMap& map, const ClientAccess* reader, Instant now,
                      Report* status) const;

 private:
  struct Usage {
    uint64_t requests = 0, bytes_in = 0, bytes_out = 0, cost = 0, delayed = 0, refused = 0;
    void add(const Usage& other);
  };
  struct Subject {
    ClientNumber client = 0;
    KeyspaceId keyspace = 0;
    std::string key;
    Kind kind = Kind::get;
    friend auto operator<=>(const Subject&, const Subject&) = default;
  };
  struct Second {
    int64_t number = 0;
    uint64_t requests = 0, served = 0, held_back = 0;
    std::map<ClientNumber, Usage> clients = {};
    std::vector<std::pair<Subject, Usage>> samples = {};
  };
  struct SlowRequest {
    Subject subject;
    Answer answer = Answer::ok;
    Instant ended{};
    Duration client_wait{}, queue_wait{}, work{};
    MemberNumber replica = 0;
  };
  class Names;

  static Subject subject_of(const Request& request);
  Second& second_at(Instant now);
  void note_slow(const Request& request, const Outcome& outcome, Instant now);
  std::vector<const Second*> window(Instant now) const;
  bool is_overloaded(Instant now) const;
  std::map<ClientNumber, Usage> usage(Instant now) const;
  Report clients(const Names& names, Instant now) const;
  Report hot_keys(const Names& names, Instant now) const;
  Report slow_requests(const Names& names, Instant now) const;

  Random random_;
  SlowReplica slow_replica_;
  std::deque<Second> seconds_;
  std::deque<SlowRequest> slow_;
  uint64_t delayed_ = 0;
  Instant next_log_{};
};

}  // namespace kv
