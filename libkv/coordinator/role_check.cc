#include "libkv/coordinator/role_check.h"

#include <algorithm>

#include "libkv/coordinator/admin_desk.h"

namespace kv {

bool RoleCheck::allows(const msg::Ask& ask) const {
  return has(AdminDesk::role_for(ask.verb));
}

bool RoleCheck::has(ClientRole role, const std::string& keyspace) const {
  if (!has(role)) return false;
  const auto& allowed = access_->keyspaces;
  return allowed.empty() || std::find(allowed.begin(), allowed.end(), keyspace) != allowed.end();
}

std::string RoleCheck::why_denied() const {
  if (access_ == nullptr) return "this client's key is no longer known";
  return "client " + access_->name + " may not do this here";
}

}  // namespace kv
