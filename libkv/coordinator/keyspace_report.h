// Keyspaces as reports: how an administrator asks for one, and how one is shown. Pure.
#pragma once

#include "libkv/model/report.h"
#include "libkv/ring/map_change.h"

namespace kv {

/// `arguments`: name, and optionally n, r, w, strict, lww, ttl (microseconds).
WantedKeyspace wanted_keyspace(const Report& arguments);

Report report_of(const ClusterMap& map, const Keyspace& keyspace);

}  // namespace kv
