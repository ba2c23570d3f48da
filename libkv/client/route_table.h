// A client's copy of the ring: which members of its data centre hold the keys of a request.
//
// It is only a hint, and may be out of date. Pure; immutable once it is made.
#pragma once

#include <optional>
#include <string>
#include <unordered_map>
#include <variant>
#include <vector>

#include "libkv/base/inline_vector.h"
#include "libkv/protocol/messages/client_messages.h"
#include "libkv/protocol/messages/route_messages.h"

namespace kv {

/// Where one request is served best.
struct Route {
  enum class Kind {
    any,     ///< Any of the replicas will do.
    ap_put,  ///< The same, but the first replica mints it.
    cp_put,  ///< The same, but it saves a round where the key was last written.
    stable,  ///< This client's requests for the key should keep to one coordinator.
    leader,  ///< The requests of all clients should meet at the first replica.
  };
  Kind kind = Kind::any;
  /// Positions in RouteTable::members(), in the order of the slots. Empty for a request that spans
  /// partitions.
  InlineVector<uint16_t, 8> replicas;
  std::optional<size_t>
      last_writer;        ///< Set by the router if it has just sent a put of the key there.
  uint64_t affinity = 0;  ///< Equal for requests that should share a coordinator.
  bool is_page = false;   ///< It is a page of a scan over many keys, and so a batch by itself.
  Epoch created = 0;      ///< A coordinator with an older map does not know the keyspace.
};

class RouteTable {
 public:
  /// Returns nothing if the ring contradicts itself.
  static std::optional<RouteTable> from(msg::RouteRing ring);

  const std::vector<msg::RouteMember>& members() const { return ring_.members; }
  /// Returns about the size of the message that it came in.
  size_t bytes() const;
  /// Returns false for a keyspace that the table lacks.
  bool is_linearizable(const std::string& keyspace) const;
  /// Returns nothing if the table lacks the request's keyspace.
  std::optional<Route> route(const ClientMessage& request) const;

 private:
  void find_replicas(const msg::RouteKeyspace& keyspace, BytesView key, Route* route) const;
  void find_replicas(const msg::RouteKeyspace& keyspace, size_t partition, Route* route) const;
  void describe(const msg::RouteKeyspace& keyspace, const msg::ClientPut& put, Route* route) const;
  void describe(const msg::RouteKeyspace& keyspace, const msg::ClientGet& get, Route* route) const;
  void describe(const msg::RouteKeyspace& keyspace, const msg::ClientScan& scan,
                Route* route) const;
  void describe(const msg::RouteKeyspace& keyspace, const msg::ClientTxn& txn, Route* route) const;

  msg::RouteRing ring_;
  std::unordered_map<std::string, size_t> by_name_;  ///< Positions in ring_.keyspaces.
};

}  // namespace kv
