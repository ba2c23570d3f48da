// Serves the metrics of a kv-redis to Prometheus.
#pragma once

#include <memory>
#include <string>

#include "libkv/gateway/credentials.h"
#include "libkv/gateway/http_server.h"
#include "libkv/gateway/redis/shared_state.h"

namespace kv::redis {

/// The last four must outlive the server. Errors: those of listen_at().
Result<std::unique_ptr<HttpServer>> start_metrics_server(const std::string& endpoint,
                                                         const SharedState& shared,
                                                         const Credentials& credentials,
                                                         Clock& clock, Log& log);

}  // namespace kv::redis
