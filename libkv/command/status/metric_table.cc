#include "libkv/command/status/metric_table.h"

#include "libkv/protocol/status_fields.h"
#include "libkv/protocol/status_of_coordinator.h"
#include "libkv/protocol/status_of_gossip.h"
#include "libkv/protocol/status_of_node.h"
#include "libkv/protocol/status_of_repair.h"

namespace kv {

namespace {

constexpr MetricType kCounter = MetricType::counter, kGauge = MetricType::gauge,
                     kHistogram = MetricType::histogram;

constexpr Metric kClusterMetrics[] = {
    {"kv_cluster_reachable", kGauge, "boolean",
     "Whether any coordinator answered. If not, kv-http leaves the other metrics of the cluster "
     "out, and kv-metrics fails."},
    {"kv_cluster_health", kGauge, "state",
     "The verdict of kv-status --check: 0 is healthy, 1 degraded, and 2 failing."},
    {"kv_cluster_troubles", kGauge, "troubles", "Lines that kv-status begins with trouble."},
    {"kv_cluster_partitions", kGauge, "partitions", "The number of partitions."},
    {"kv_cluster_partitions_unreadable", kGauge, "partitions",
     "Partitions in which reads fail at a keyspace's own R, in any data centre."},
    {"kv_cluster_partitions_unwritable", kGauge, "partitions",
     "Partitions in which writes fail at a keyspace's own W, in any data centre."},
    {"kv_cluster_voters", kGauge, "members",
     "Members that are named as voters on the cluster map."},
    {"kv_cluster_voters_able", kGauge, "members",
     "Voters that answer and may vote. Starts and changes of the map need a majority of the "
     "voters."},
    {"kv_cluster_moving_replicas", kGauge, "replicas",
     "Replicas that are moving to another member."},
    {"kv_cluster_proof_age_seconds", kGauge, "seconds",
     "The longest time since a member found one of its replicas equal to the others. Replicas "
     "without a proof are left out."},
    {"kv_cluster_replicas_unproven", kGauge, "replicas",
     "Replicas that have not been found equal to the others since their kv-repair started."},
    {"kv_keyspace_keys", kGauge, "keys",
     "Keys that have a value. It is an estimate in a large keyspace, and while a member is down.",
     "keyspace"},
    {"kv_keyspace_bytes", kGauge, "bytes",
     "The size of the keys that have a value, and of their values, in one replica and before "
     "compression.",
     "keyspace"},
    {"kv_keyspace_bytes_max", kGauge, "bytes", "The keyspace's size limit, if it has one.",
     "keyspace"},
    {"kv_keyspace_limit_used_ratio", kGauge, "ratio",
     "How much of its share of the size limit the fullest member has used. From 1 on, writes that "
     "add data are refused there.",
     "keyspace"},
};

constexpr Metric kMemberMetrics[] = {
    {"kv_up", kGauge, "boolean",
     "Whether the member's kv-coordinator answered. If not, the metrics of its daemons are "
     "missing."},
    {"kv_daemon_up", kGauge, "boolean", "Whether the daemon runs.", "daemon"},
    {"kv_member_impaired", kGauge, "boolean",
     "Whether kv-status names the member for this cause: connections (at a limit), link (loses "
     "packets), slow, or log (cannot be written).",
     "cause"},
    {"kv_log_lines_dropped_total", kCounter, "lines", "Log lines that the daemon could not write.",
     "daemon"},
    {"kv_member_info", kGauge, "none",
     "Always 1. The labels say where the member is, and its state in the cluster map.",
     "dc, rack, host, state"},
    {"kv_member_release_info", kGauge, "none",
     "Always 1. The label is the release of the member's oldest daemon.", "release"},
    {"kv_member", kGauge, "none", "The number that the member reports as its own."},
    {"kv_epoch", kGauge, "epoch", "The epoch of the member's cluster map."},
    {"kv_gossip_lost", kGauge, "boolean",
     "Whether the kv-coordinator has stopped hearing from the member's kv-gossip."},
};

// These make the last column of the tables of status fields (protocol/status_fields.h).

constexpr Metric gauge(const char* unit, const char* help, const char* labels = "",
                       const char* suffix = "") {
  return {"", kGauge, unit, help, labels, suffix};
}
constexpr Metric counter(const char* unit, const char* help) {
  return {"", kCounter, unit, help, "", "_total"};
}
/// Describes a counter that was released without Prometheus's suffix `_total`.
constexpr Metric old_counter(const char* unit, const char* help) {
  return {"", kCounter, unit, help};
}

constexpr Metric with_name(const char* name, Metric metric) {
  metric.name = name;
  return metric;
}

// clang-format off
#define KV_METRIC_(prefix, type, name, value, ...) __VA_OPT__(with_name(prefix #name, __VA_ARGS__),)
#define KV_COORDINATOR_METRIC_(...) KV_METRIC_("kv_coordinator_", __VA_ARGS__)
#define KV_NODE_METRIC_(...) KV_METRIC_("kv_node_", __VA_ARGS__)
#define KV_GOSSIP_METRIC_(...) KV_METRIC_("kv_gossip_", __VA_ARGS__)
#define KV_REPAIR_METRIC_(...) KV_METRIC_("kv_repair_", __VA_ARGS__)

constexpr Metric kCoordinatorMetrics[] = {
    {"kv_requests_total", kCounter, "requests",
     "Requests that were answered. The outcome is ok (also for a missing key), conflict (a "
     "condition did not hold), rejected (invalid or denied), unknown (a write may have been "
     "stored) or failed.",
     "kind, outcome"},
    {"kv_request_duration_seconds", kHistogram, "seconds",
     "The time from a request's arrival to its answer. Requests that are refused at once are left "
     "out.",
     "kind"},
    {"kv_peer_duration_seconds", kHistogram, "seconds",
     "The time that another member's kv-node, or the member's own, took to answer. A timeout "
     "counts as the time waited.",
     "peer"},
    KV_COORDINATOR_STATUS(KV_COORDINATOR_METRIC_) KV_DAEMON_STATUS(KV_COORDINATOR_METRIC_)};
constexpr Metric kNodeMetrics[] = {
    KV_NODE_STATUS(KV_NODE_METRIC_) KV_DAEMON_STATUS(KV_NODE_METRIC_)};
constexpr Metric kStorageMetrics[] = {
    {"kv_node_sync_duration_seconds", kHistogram, "seconds",
     "The time of a sync of the commit log."},
    KV_STORAGE_STATUS(KV_NODE_METRIC_)};
constexpr Metric kGossipMetrics[] = {
    KV_GOSSIP_STATUS(KV_GOSSIP_METRIC_) KV_DAEMON_STATUS(KV_GOSSIP_METRIC_)};
constexpr Metric kRepairMetrics[] = {
    KV_REPAIR_STATUS(KV_REPAIR_METRIC_) KV_DAEMON_STATUS(KV_REPAIR_METRIC_)};
// clang-format on

constexpr Metric kHttpMetrics[] = {
    {"kv_http_responses_total", kCounter, "responses", "Responses, by status code.", "code"},
    {"kv_http_connections", kGauge, "connections", "Open connections."},
    {"kv_http_connections_rejected_total", kCounter, "connections",
     "Connections refused at http.connections_max."},
    {"kv_http_connections_dropped_total", kCounter, "connections",
     "Connections closed because they stalled, or to stay within a limit."},
    {"kv_http_streams", kGauge, "streams", "Scans, watches and bulk loads in progress."},
    {"kv_http_log_lines_dropped_total", kCounter, "lines", "Log lines that could not be written."},
    {"kv_http_certificate_expiry_timestamp_seconds", kGauge, "seconds",
     "When the TLS certificate expires, since 1970. It is absent without TLS."},
    {"kv_http_resident_bytes", kGauge, "bytes", "The resident memory of the process."},
};

constexpr Metric kRedisMetrics[] = {
    {"kv_redis_commands_total", kCounter, "commands", "Commands received."},
    {"kv_redis_errors_total", kCounter, "replies", "Error replies of all kinds."},
    {"kv_redis_unavailable_total", kCounter, "replies",
     "TRYAGAIN replies: the cluster did not answer, and nothing was stored."},
    {"kv_redis_unknown_total", kCounter, "replies",
     "UNKNOWN replies: a write may have been stored."},
    {"kv_redis_limit_refusals_total", kCounter, "replies",
     "Refusals for a limit that Redis does not have. The gateway's log names the cure.", "limit"},
    {"kv_redis_not_atomic_total", kCounter, "commands",
     "MULTI and MSET that were split into several transactions: too_large.", "reason"},
    {"kv_redis_gets_total", kCounter, "requests", "Gets sent to the cluster."},
    {"kv_redis_puts_total", kCounter, "requests",
     "Puts sent to the cluster. One may carry many commands on one key."},
    {"kv_redis_snapshots_total", kCounter, "requests", "Reads of several keys at one moment."},
    {"kv_redis_transactions_total", kCounter, "requests",
     "Attempts to commit changes to several keys. One may carry many commands."},
    {"kv_redis_conflicts_total", kCounter, "requests",
     "Puts and transactions that lost against another writer, and were repeated."},
    {"kv_redis_holds_total", kCounter, "requests",
     "Snapshots that kept their keys locked, after a conflict."},
    {"kv_redis_connections", kGauge, "connections", "Open connections."},
    {"kv_redis_connections_accepted_total", kCounter, "connections", "Connections accepted."},
    {"kv_redis_connections_rejected_total", kCounter, "connections",
     "Connections refused at redis.connections_max."},
    {"kv_redis_connections_dropped_total", kCounter, "connections",
     "Connections closed for a protocol error, or to stay within a limit."},
    {"kv_redis_log_lines_dropped_total", kCounter, "lines", "Log lines that could not be written."},
    {"kv_redis_certificate_expiry_timestamp_seconds", kGauge, "seconds",
     "When the TLS certificate expires, since 1970. It is absent without TLS."},
    {"kv_redis_resident_bytes", kGauge, "bytes", "The resident memory of the process."},
};

constexpr MetricGroup kMetricGroups[] = {
    {"The cluster", "These describe the cluster as a whole, as kv-status does.", kClusterMetrics},
    {"Members", "These, and those of the four daemons below, have the label `member`.",
     kMemberMetrics},
    {"kv-coordinator",
     "A client retries a request that fails, at the same coordinator or another, and each try "
     "counts. A delete counts as "
     "a put, and each page of a scan as a scan.",
     kCoordinatorMetrics},
    {"kv-node", "", kNodeMetrics},
    {"kv-node's storage engine", "", kStorageMetrics},
    {"kv-gossip", "", kGossipMetrics},
    {"kv-repair", "", kRepairMetrics},
    {"kv-http", "A kv-http adds these, about itself, to the metrics of the cluster.", kHttpMetrics},
    {"kv-redis", "A kv-redis serves only these, at the endpoint of its setting `redis.metrics`.",
     kRedisMetrics},
};

constexpr const char* kMetricsIntroduction = R"(# Metrics

`kv-metrics --describe` writes this page from the table in the code.

Any one of these gives Prometheus the metrics of the whole cluster: `/metrics` of a kv-http, the
unit `kv-metrics.socket` on port 9707, or the output of `kv-metrics` in the node exporter's textfile
directory. "Monitor" in [operations.md](operations.md#monitor) sets up scraping, the alert rules and
the dashboard.

A counter begins at 0 when its daemon starts. A boolean is 1 for yes and 0 for no. The upper edges
of a histogram's buckets are powers of two in nanoseconds. Released names never change, so the older
counters do not end in `_total`. A member of the previous release lacks the newer metrics.

The kv-nodes count the sizes of keyspaces in the background, and only for ten minutes after somebody
has asked. Each reads about 2 MiB a second for that, so a size can be some seconds old, and minutes
or more with hundreds of gigabytes on a member.
)";

}  // namespace

const char* to_string(MetricType type) {
  return type == kCounter ? "counter" : type == kGauge ? "gauge" : "histogram";
}

std::span<const MetricGroup> metric_groups() {
  return kMetricGroups;
}

std::string metrics_manual() {
  std::string page = kMetricsIntroduction;
  for (const MetricGroup& group : kMetricGroups) {
    page.append("\n## ").append(group.title).append("\n\n");
    if (*group.introduction != '\0') page.append(group.introduction).append("\n\n");
    page += "| name | type | unit | labels | meaning |\n|---|---|---|---|---|\n";
    for (const Metric& metric : group.metrics) {
      page.append("| `").append(metric.exported_name()).append("`");
      for (const char* cell : {to_string(metric.type), metric.unit, metric.labels, metric.help})
        page.append(" | ").append(cell);
      page += " |\n";
    }
  }
  return page;
}

}  // namespace kv
