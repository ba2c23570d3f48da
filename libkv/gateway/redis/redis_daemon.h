// Puts kv-redis together: its settings, the link to the cluster, the server, and their loop.
#pragma once

#include "libkv/gateway/gateway_process.h"

namespace kv::redis {

/// Returns after a stop signal. Errors: invalid (a setting, or a keyspace of the wrong kind), and
/// those of listen_at().
Status serve_redis(GatewayProcess& process);

}  // namespace kv::redis
