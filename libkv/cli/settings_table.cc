#include "libkv/cli/settings.h"

namespace kv {
namespace {

using enum SettingType;

// The [gossip], [node], [coordinator] and [repair] endpoints are where that daemon listens and how
// the others reach it: gossip tells them to the other members together with labels and weight.
constexpr Setting kSettings[] = {
    {"", "member", number, "", "", "This member's number, from 1; unique in the cluster."},
    {"", "directory", text, "", "",
     "Where the member's daemons keep what must survive, each in a directory of its own within."},
    {"", "labels", labels, "", "",
     "Where the member stands: dc, rack and host. Copies of a key are kept apart by them."},
    {"", "weight", number, "1", "", "The member's share of the data, relative to the others'."},
    {"", "log_level", log_level, "info", "KV_LOG_LEVEL",
     "The least a daemon logs: debug, info, warning or error."},
    {"", "value_bytes_max", size, "1MiB", "KV_VALUE_BYTES_MAX",
     "The largest value that is taken, up to 64MiB; the same for all members."},
    {"", "key_file", text, "", "KV_KEY_FILE",
     "The file with the cluster's key, which encrypts tcp. Who has it may do everything."},
    {"", "timer_speedup", number, "1", "KV_TIMER_SPEEDUP",
     "For tests: divides the intervals between purges, idle flushes and repairs. From 1 to 100."},
    {"gossip", "endpoint", endpoint, "", "", "Where kv-gossip listens."},
    {"gossip", "seeds", endpoints, "", "",
     "Where other members' kv-gossips listen: asked while this one has no map, as after a wipe."},
    {"node", "endpoint", endpoint, "", "", "Where kv-node listens."},
    {"node", "memory", size, "384MiB", "KV_NODE_MEMORY",
     "What kv-node may have in memory, from 64MiB on: the whole process. Its storage gets what the "
     "rest of it leaves."},
    {"node", "compression", compression, "lz4", "KV_NODE_COMPRESSION",
     "What kv-node compresses most of its data by: lz4, or zstd, which leaves less of text and "
     "takes longer to read."},
    {"coordinator", "endpoint", endpoint, "", "",
     "Where kv-coordinator listens: what clients are given as KV_ENDPOINT."},
    {"coordinator", "memory", size, "512MiB", "KV_COORDINATOR_MEMORY",
     "The memory that kv-coordinator may use, at least 128MiB. It takes 16 times value_bytes_max "
     "if that is more."},
    {"coordinator", "patience", duration, "1s", "KV_COORDINATOR_PATIENCE",
     "How long kv-coordinator waits for a silent replica before a fallback may count in its place. "
     "From 100ms to 1m."},
    {"repair", "endpoint", endpoint, "", "", "Where kv-repair listens."},
    {"client", "endpoint", endpoints, "", "KV_ENDPOINT",
     "The coordinators a command tries, in this order."},
    {"client", "routing", flag, "", "KV_ROUTING",
     "Whether clients learn the ring, and spread their requests over the members. If it is not "
     "set, "
     "they do so for endpoints from a file."},
    {"client", "cluster_key", text, "", "",
     "The cluster's public key, for tcp; kv-access prints it with the next one."},
    {"client", "secret_key", secret, "", "",
     "This client's own key. A file that has one must be its owner's alone."},
    {"client", "keyspace", text, "default", "KV_KEYSPACE", "The keyspace a command works in."},
    {"client", "timeout", duration, "5s", "KV_TIMEOUT",
     "How long a command waits for an operation before it gives up."},
    {"redis", "listen", endpoints, "tcp://127.0.0.1:6379", "", "Where kv-redis listens."},
    {"redis", "databases", names, "redis", "",
     "The cp keyspaces that kv-redis serves as the databases 0, 1, and so on."},
    {"redis", "password_file", text, "", "", "The file with the password that clients must give."},
    {"redis", "allow_local_users", flag, "false", "KV_ALLOW_LOCAL_USERS",
     "Whether every user of this host may use kv-redis without a password."},
    {"redis", "certificate_file", text, "", "",
     "The file with the TLS certificate and its chain, in PEM."},
    {"redis", "private_key_file", text, "", "", "The file with that certificate's key, in PEM."},
    {"redis", "plaintext", flag, "false", "",
     "Whether kv-redis may listen beyond the loopback without TLS."},
    {"redis", "scripts", flag, "true", "", "Whether clients may run Lua scripts."},
    {"redis", "always_atomic", flag, "false", "",
     "Whether a command that is too large for a transaction is always refused, and never split."},
    {"redis", "atomic_multi", flag, "true", "",
     "Whether commands on several keys are atomic, and pipelines keep their order."},
    {"redis", "caches", names, "", "",
     "Those of the databases' keyspaces whose keys all expire within the keyspace's ttl."},
    {"redis", "script_time", duration, "2s", "",
     "The processor time after which a script is stopped."},
    {"redis", "metrics", endpoint, "", "", "Where kv-redis serves its metrics to Prometheus."},
    {"redis", "connections_max", number, "10000", "", "How many clients may be connected."},
    {"redis", "memory", size, "256MiB", "",
     "What all connections together may hold in requests and unread replies."},
    {"redis", "idle_timeout", duration, "1h", "", "A connection that is idle this long is closed."},
    {"http", "listen", endpoints, "tcp://127.0.0.1:7080", "", "Where kv-http listens."},
    {"http", "token_file", text, "", "", "The file with the token that clients must send."},
    {"http", "allow_local_users", flag, "false", "KV_ALLOW_LOCAL_USERS",
     "Whether every user of this host may use kv-http without a token."},
    {"http", "certificate_file", text, "", "",
     "The file with the TLS certificate and its chain, in PEM."},
    {"http", "private_key_file", text, "", "", "The file with that certificate's key, in PEM."},
    {"http", "origins", names, "", "", "The origins of the web pages that may use kv-http (CORS)."},
    {"http", "connections_max", number, "2000", "", "How many clients may be connected."},
    {"http", "memory", size, "256MiB", "",
     "What all connections together may hold in requests and unread responses."},
    {"http", "idle_timeout", duration, "2m", "", "A connection that is idle this long is closed."},
};

}  // namespace

std::span<const Setting> all_settings() {
  return kSettings;
}

std::string Setting::full_name() const {
  return section.empty() ? std::string(name) : std::string(section).append(".").append(name);
}

const char* to_string(SettingType type) {
  switch (type) {
    case text:
      return "text";
    case secret:
      return "a secret text";
    case number:
      return "a whole number";
    case duration:
      return "a duration such as \"5s\"";
    case size:
      return "a size such as \"64MiB\"";
    case endpoint:
      return "an endpoint such as \"ipc:///run/kv/node\" or \"tcp://127.0.0.1:7001\"";
    case endpoints:
      return "an endpoint or a list of endpoints";
    case labels:
      return "a table of labels such as {dc=\"dc1\", host=\"h1\"}";
    case log_level:
      return "one of debug, info, warning, error";
    case compression:
      return "one of lz4, zstd";
    case flag:
      return "true or false";
    case names:
      return "a name or a list of names";
  }
  return "";
}

}  // namespace kv
