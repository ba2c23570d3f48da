#include "libkv/gateway/redis/redis_metrics.h"

#include "libkv/base/process_memory.h"
#include "libkv/command/status/metrics_page.h"

namespace kv::redis {

namespace {

HttpResponse metrics_response(const SharedState& shared, const Credentials& credentials,
                              const Log& log) {
  const RedisCounters& counters = shared.counters;
  const RequestCounters& requests = shared.queues.counters();
  MetricsPage page;
  page.add("kv_redis_commands_total", "", counters.commands);
  page.add("kv_redis_errors_total", "", counters.errors);
  page.add("kv_redis_unavailable_total", "", counters.unavailable);
  page.add("kv_redis_unknown_total", "", counters.unknown);
  for (size_t i = 0; i < kLimits.size(); ++i)
    page.add("kv_redis_limit_refusals_total", metric_label("limit", kLimits[i].name),
             counters.limit_refusals[i]);
  page.add("kv_redis_not_atomic_total", metric_label("reason", "too_large"),
           counters.not_atomic_too_large);
  page.add("kv_redis_gets_total", "", requests.gets);
  page.add("kv_redis_puts_total", "", requests.puts);
  page.add("kv_redis_snapshots_total", "", requests.snapshots);
  page.add("kv_redis_transactions_total", "", requests.transactions);
  page.add("kv_redis_conflicts_total", "", requests.conflicts);
  page.add("kv_redis_holds_total", "", requests.holds);
  page.add("kv_redis_connections", "", counters.connections);
  page.add("kv_redis_connections_accepted_total", "", counters.accepted);
  page.add("kv_redis_connections_rejected_total", "", counters.rejected);
  page.add("kv_redis_connections_dropped_total", "", counters.dropped);
  page.add("kv_redis_resident_bytes", "", resident_bytes());
  page.add("kv_redis_log_lines_dropped_total", "", log.health().dropped_lines);
  if (const auto& certificate = credentials.certificate())
    page.add("kv_redis_certificate_expiry_timestamp_seconds", "",
             static_cast<uint64_t>(certificate->expiry().time_since_epoch() / 1s));
  return {200, {{"Content-Type", kMetricsContentType}}, SharedBytes(page.text())};
}

}  // namespace

Result<std::unique_ptr<HttpServer>> start_metrics_server(const std::string& endpoint,
                                                         const SharedState& shared,
                                                         const Credentials& credentials,
                                                         Clock& clock, Log& log) {
  KV_ASSIGN(std::vector<Listener> listeners, listen_at({endpoint}, ""));
  const auto handle = [&shared, &credentials, &log](const std::shared_ptr<HttpExchange>& exchange) {
    const HttpRequest& request = exchange->request;
    const bool is_for_metrics = request.target.substr(0, request.target.find('?')) == "/metrics";
    exchange->respond(request.reads() && is_for_metrics
                          ? metrics_response(shared, credentials, log)
                          : text_response(404, "no_route", "this port has only GET /metrics"));
  };
  const GatewaySettings limits{{}, {}, 32, 1u << 20, std::chrono::minutes(5)};
  return HttpServer::start({.limits = limits, .handle = handle}, std::move(listeners), clock, log);
}

}  // namespace kv::redis
