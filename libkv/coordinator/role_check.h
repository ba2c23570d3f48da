// Decides which requests a client with a key of its own may make (kv-access(1)). Pure.
//
// Make one for each frame, from the current map, so that a revoked key also stops working on
// connections that are already open.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "libkv/protocol/messages/admin_messages.h"
#include "libkv/protocol/messages/route_messages.h"
#include "libkv/protocol/messages/transaction_request.h"
#include "libkv/ring/cluster_map.h"

namespace kv {

class RoleCheck {
 public:
  /// `access` is the client's entry in the map, and must outlive this. Null means that the key was
  /// revoked: nothing is allowed.
  explicit RoleCheck(const ClientAccess* access) : access_(access) {}

  /// Each returns nothing if the request is allowed, and otherwise the detail of `denied`.
  std::optional<std::string> objection(const msg::ClientPut& put) const {
    return check(ClientRole::write, put.keyspace, "write");
  }
  std::optional<std::string> objection(const msg::ClientGet& get) const {
    return check(ClientRole::read, get.keyspace, "read");
  }
  std::optional<std::string> objection(const msg::ClientScan& scan) const {
    return check(ClientRole::read, scan.keyspace, "read");
  }
  std::optional<std::string> objection(const msg::ClientTxn& txn) const {
    return writes(txn) ? check(ClientRole::write, txn.keyspace, "write")
                       : check(ClientRole::read, txn.keyspace, "read");
  }
  std::optional<std::string> objection(const msg::Ask& ask) const;
  std::optional<std::string> objection(const msg::GetRoutes& /*request*/) const {
    return check(ClientRole::monitor, "read the ring");
  }

  const ClientAccess* access() const { return access_; }

 private:
  std::optional<std::string> check(ClientRole role, std::string_view action) const;
  std::optional<std::string> check(ClientRole role, const std::string& keyspace,
                                   std::string_view action) const;

  const ClientAccess* access_;
};

}  // namespace kv
