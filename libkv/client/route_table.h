// A client's copy of the ring: which members of its data centre hold the keys of a request.
//
// It is only a hint, and may be out of date. Pure; immutable once it is made.
#pragma once

#include <optional>
#include <string>
#include <unordered_map>
#include <variant>
#include <vector>

#include "libkv/peers/route.h"
#include "libkv/protocol/messages/client_messages.h"
#include "libkv/protocol/messages/route_messages.h"

namespace kv {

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
