// What a client knows about a request when it chooses a coordinator (client/route_table.h).
#pragma once

#include <cstdint>
#include <optional>

#include "libkv/base/inline_vector.h"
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
  /// Set by the router if it has just sent a put of the key there.
  std::optional<size_t> last_writer;
  uint64_t affinity = 0;  ///< Equal for requests that should share a coordinator.
  bool is_page = false;   ///< It is a page of a scan over many keys, and so a batch by itself.
  Epoch created = 0;      ///< A coordinator with an older map does not know the keyspace.
};

}  // namespace kv
