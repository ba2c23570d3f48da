// Decides which requests a client with a key of its own may make (kv-access(1)). Pure.
//
// Make one for each frame, from the current map, so that a revoked key also stops working on
// connections that are already open.
#pragma once

#include <string>

#include "libkv/protocol/messages/admin_messages.h"
#include "libkv/protocol/messages/client_messages.h"
#include "libkv/ring/cluster_map.h"

namespace kv {

class RoleCheck {
 public:
  /// `access` is the client's entry in the map, and must outlive this. Null means that the key was
  /// revoked: nothing is allowed.
  explicit RoleCheck(const ClientAccess* access) : access_(access) {}

  bool allows(const msg::ClientPut& put) const { return has(ClientRole::write, put.keyspace); }
  bool allows(const msg::ClientGet& get) const { return has(ClientRole::read, get.keyspace); }
  bool allows(const msg::ClientScan& scan) const { return has(ClientRole::read, scan.keyspace); }
  bool allows(const msg::Ask& ask) const;

  /// The detail of the answer `denied`.
  std::string why_denied() const;

 private:
  bool has(ClientRole role) const { return access_ != nullptr && access_->role >= role; }
  bool has(ClientRole role, const std::string& keyspace) const;

  const ClientAccess* access_;
};

}  // namespace kv
