// Puts kv-http together: its settings, the link to the cluster, the server, and their loop.
#pragma once

#include "libkv/gateway/gateway_process.h"

namespace kv::http {

/// Returns after a stop signal. Errors: invalid (a setting), and those of listen_at().
Status serve_http(GatewayProcess& process);

}  // namespace kv::http
