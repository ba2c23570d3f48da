#include "libkv/gateway/redis/connection/server_info.h"

#include <algorithm>
#include <numeric>

#include <unistd.h>

#include "libkv/base/contains.h"
#include "libkv/base/process_memory.h"
#include "libkv/cli/setting_text.h"
#include "libkv/gateway/redis/commands/pattern.h"

namespace kv::redis {

namespace {

using Facts = std::vector<std::pair<std::string, std::string>>;

/// Like Redis, it leaves out empty databases, and gives an average that it does not know as 0.
Facts database_sizes(const SharedState& shared) {
  using std::to_string;
  const auto& counts = shared.key_counts.counts().by_keyspace;
  Facts sizes;
  for (size_t i = 0; i < shared.settings.databases.size(); ++i) {
    const auto found = counts.find(shared.settings.databases[i]);
    if (found == counts.end() || found->second.keys == 0) continue;
    sizes.emplace_back("db" + to_string(i), "keys=" + to_string(found->second.keys) + ",expires=" +
                                                to_string(found->second.expiring) + ",avg_ttl=0");
  }
  return sizes;
}

std::vector<std::pair<std::string, Facts>> info_sections(SharedState& shared) {
  using std::to_string;
  const RedisCounters& counters = shared.counters;
  const RequestCounters& requests = shared.queues.counters();
  return {{"Server",
           {{"redis_version", kRedisVersion},
            {"kv_version", KV_VERSION},
            {"redis_mode", "standalone"},
            {"arch_bits", "64"},
            {"process_id", to_string(::getpid())},
            {"uptime_in_seconds", to_string((shared.link.now() - shared.began) / 1s)}}},
          {"Clients",
           {{"connected_clients", to_string(counters.connections)},
            {"maxclients", to_string(shared.settings.gateway.connections_max)},
            {"blocked_clients", "0"}}},
          {"Memory",
           {{"used_memory", to_string(resident_bytes())},
            {"maxmemory", "0"},
            {"maxmemory_policy", "noeviction"}}},
          {"Persistence", {{"loading", "0"}, {"async_loading", "0"}}},
          {"Stats",
           {{"total_connections_received", to_string(counters.accepted)},
            {"rejected_connections", to_string(counters.rejected)},
            {"total_commands_processed", to_string(counters.commands)},
            {"total_error_replies", to_string(counters.errors)},
            {"evicted_keys", "0"},
            {"keyspace_hits", to_string(counters.lookups.hits)},
            {"keyspace_misses", to_string(counters.lookups.misses)},
            {"kv_dropped_connections", to_string(counters.dropped)},
            {"kv_unavailable_replies", to_string(counters.unavailable)},
            {"kv_unknown_replies", to_string(counters.unknown)},
            {"kv_limit_replies", to_string(std::reduce(counters.limit_refusals.begin(),
                                                       counters.limit_refusals.end()))},
            {"kv_not_atomic", to_string(counters.not_atomic_too_large)},
            {"kv_gets", to_string(requests.gets)},
            {"kv_puts", to_string(requests.puts)},
            {"kv_snapshots", to_string(requests.snapshots)},
            {"kv_transactions", to_string(requests.transactions)},
            {"kv_conflicts", to_string(requests.conflicts)},
            {"kv_holds", to_string(requests.holds)},
            {"kv_decodes", to_string(shared.queues.decodes())}}},
          {"Replication", {{"role", "master"}, {"connected_slaves", "0"}}},
          {"Cluster", {{"cluster_enabled", "0"}}},
          {"Keyspace", database_sizes(shared)}};
}

Facts parameters(const RedisSettings& settings) {
  using std::to_string;
  return {{"appendfsync", "always"},
          {"appendonly", "yes"},
          {"databases", to_string(settings.databases.size())},
          {"maxclients", to_string(settings.gateway.connections_max)},
          {"maxmemory", "0"},
          {"maxmemory-policy", "noeviction"},
          {"notify-keyspace-events", ""},
          {"proto-max-bulk-len", to_string(settings.value_bytes_max)},
          {"save", ""},
          {"timeout", to_string(settings.gateway.idle_timeout / 1s)}};
}

/// These choose Redis's encodings in memory, which no command's result depends on.
bool is_about_encoding(const std::string& parameter) {
  return Pattern("*-max-*list*").matches(parameter) || parameter == "set-max-intset-entries" ||
         parameter == "list-compress-depth";
}

const char* reason_for_lack(const std::string& name) {
  static const std::pair<const char*, const char*> kReasons[] = {
      {"move swapdb", "each database is a keyspace of its own, and no transaction spans two"},
      {"subscribe psubscribe ssubscribe unsubscribe punsubscribe publish spublish pubsub",
       "kv-redis has no pub/sub; kv-watch follows keys"},
      {"blpop brpop blmove blmpop brpoplpush bzpopmin bzpopmax bzmpop",
       "kv-redis has no blocking commands, and is no job queue"},
      {"xadd xread xreadgroup xgroup pfadd pfcount geoadd setbit getbit bitcount bitfield",
       "kv-redis has only strings, hashes, sets, sorted sets and lists"}};
  for (const auto& [names, reason] : kReasons)
    if (contains(split_list(names), name)) return reason;
  return nullptr;
}

}  // namespace

bool asks_for_section(const Arguments& arguments, BytesView section) {
  return arguments.size() == 1 ||
         std::any_of(arguments.begin() + 1, arguments.end(), [section](const std::string& each) {
           return is_word(each, section) || is_word(each, "all") || is_word(each, "default") ||
                  is_word(each, "everything");
         });
}

Reply info_command(const Arguments& arguments, SharedState& shared) {
  Reply reply{Reply::Kind::verbatim};
  for (const auto& [section, facts] : info_sections(shared)) {
    if (!asks_for_section(arguments, lower_case(section))) continue;
    reply.text.append(reply.text.empty() ? "# " : "\r\n# ").append(section).append("\r\n");
    for (const auto& [name, value] : facts) reply.text.append(name + ":").append(value + "\r\n");
  }
  return reply;
}

Reply config_command(const Arguments& arguments, SharedState& shared) {
  if (is_word(arguments[1], "set")) {
    if (arguments.size() == 4 && is_about_encoding(lower_case(arguments[2]))) return Reply::ok();
    return Reply::error("ERR CONFIG SET is not supported: the settings of kv-redis are in kv.toml");
  }
  if (!is_word(arguments[1], "get")) return unknown_subcommand_error(arguments[0], arguments[1]);
  if (arguments.size() < 3) return arity_error("config|get");
  constexpr size_t kPatternsMax = 256;
  std::vector<Pattern> patterns;
  for (size_t i = 2; i < arguments.size(); ++i) {
    if (arguments[i].size() > Pattern::kBytesMax || patterns.size() == kPatternsMax)
      return limit_error(Limit::request, "CONFIG GET takes at most 256 patterns of 1024 bytes");
    patterns.emplace_back(lower_case(arguments[i]));
  }
  Reply found = Reply::map();
  for (const auto& [name, value] : parameters(shared.settings)) {
    const auto is_asked = [&name = name](const Pattern& pattern) { return pattern.matches(name); };
    if (std::ranges::any_of(patterns, is_asked))
      found.items.insert(found.items.end(), {Reply::bulk(name), Reply::bulk(value)});
  }
  return found;
}

Reply unknown_command_error(const std::string& name, const Arguments& arguments) {
  constexpr size_t kQuotedBytesMax = 128;
  const std::string start = "ERR unknown command '" + arguments[0].substr(0, kQuotedBytesMax) + "'";
  if (const char* reason = reason_for_lack(name)) return Reply::error(start + ": " + reason);
  std::string quoted;
  for (size_t i = 1; i < arguments.size() && quoted.size() < kQuotedBytesMax; ++i)
    quoted.append("'" + arguments[i].substr(0, kQuotedBytesMax - quoted.size())).append("' ");
  return Reply::error(start + ", with args beginning with: " + quoted);
}

}  // namespace kv::redis
