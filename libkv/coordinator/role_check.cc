#include "libkv/coordinator/role_check.h"

#include "libkv/base/contains.h"
#include "libkv/coordinator/admin_desk.h"

namespace kv {

std::optional<std::string> RoleCheck::objection(const msg::Ask& ask) const {
  return check(AdminDesk::role_for(ask.verb), "do this");
}

std::optional<std::string> RoleCheck::check(ClientRole role, std::string_view action) const {
  if (access_ == nullptr) return "this client's key is no longer known";
  if (allows(access_->role, role)) return std::nullopt;
  return "client " + access_->name + " may not " + std::string(action) + ": its role is " +
         to_string(access_->role) + ", and that needs " + to_string(role) + " (kv-access)";
}

std::optional<std::string> RoleCheck::check(ClientRole role, const std::string& keyspace,
                                            std::string_view action) const {
  if (auto refusal = check(role, action)) return refusal;
  if (access_->keyspaces.empty() || contains(access_->keyspaces, keyspace)) return std::nullopt;
  std::string text =
      "client " + access_->name + " may not use keyspace " + keyspace + ": it is limited to";
  for (const std::string& allowed : access_->keyspaces)
    text += (&allowed == access_->keyspaces.data() ? " " : ", ") + allowed;
  return text + " (kv-access)";
}

}  // namespace kv
