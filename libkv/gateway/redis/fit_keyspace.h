// Which keyspaces can hold Redis's data. Pure.
#pragma once

#include <string>

#include "libkv/command/admin/keyspaces.h"
#include "libkv/command/report_path.h"

namespace kv::redis {

inline std::string no_redis_keyspace(const std::string& name) {
  return "there is no keyspace " + name + ": create it with kv-keyspace create " + name +
         " --kind cp --transactions";
}

/// Returns why a keyspace of list_keyspaces() cannot, or an empty text.
inline std::string unfit_for_redis(const Report& keyspace) {
  const std::string name = "keyspace " + text_at(keyspace, {"name"});
  if (text_at(keyspace, {"kind"}) != "cp")
    return name + " is not cp, so counters and locks would go wrong: use one made with --kind cp";
  if (has_ttl(keyspace))
    return name + " has a ttl, so no key could be without an expiry: use one that has none";
  return "";
}

}  // namespace kv::redis
