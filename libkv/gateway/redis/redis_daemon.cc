#include "libkv/gateway/redis/redis_daemon.h"

#include <map>
#include <utility>

#include "libkv/cli/memory_fit.h"
#include "libkv/command/ask_coordinators.h"
#include "libkv/command/report_path.h"
#include "libkv/command/status/keyspace_sizes.h"
#include "libkv/gateway/client_link.h"
#include "libkv/gateway/redis/connection/redis_server.h"
#include "libkv/gateway/redis/fit_keyspace.h"
#include "libkv/gateway/redis/redis_metrics.h"
#include "libkv/gateway/refreshed.h"

namespace kv::redis {

namespace {

/// What kv-redis needs to know of the cluster, as of the last answer.
struct ClusterFacts {
  std::optional<Error> unknown_because = Error{ErrorKind::unavailable, "not asked yet"};
  /// By keyspace: why it cannot be served, or an empty text.
  std::map<std::string, std::string> objections;
  /// The cluster's time less this host's. None: it has been disputed since the first answer.
  std::optional<std::chrono::microseconds> clock_offset = 0us;
  std::vector<std::string> guarded = {};  ///< The keyspaces that are protected or read-only.
  std::map<std::string, DatabaseFacts, std::less<>> databases = {};
};

ClusterFacts ask_cluster(Client& client, Clock& clock, const RedisSettings& settings,
                         ClusterFacts before) {
  const WallTime asked = clock.wall();
  const Result<Informed> told = ask_first(client, clock, "cluster", Report(), 2s);
  if (!told && before.unknown_because) before.unknown_because = told.error();
  if (!told) return before;
  ClusterFacts facts{std::nullopt, {}};
  for (const Report& keyspace : elements_at(told->report, {"keyspaces"})) {
    const std::string name = text_at(keyspace, {"name"});
    const bool is_cache = std::ranges::count(settings.caches, name) > 0;
    facts.objections[name] = unfit_for_redis(keyspace, is_cache);
    if (std::ranges::count(settings.databases, name) > 0)
      facts.databases[name] = {is_cache ? ttl_of(keyspace) : Duration()};
    if (flag_at(keyspace, {"protected"}) || flag_at(keyspace, {"read_only"}))
      facts.guarded.push_back(name);
  }
  const bool is_disputed = number_at(told->report, {"cluster_time"}, 1) == 0;
  if (!is_disputed) {
    facts.clock_offset = clock_offset_of(told->report, asked, clock.wall());
  } else {
    facts.clock_offset = before.unknown_because ? std::nullopt : before.clock_offset;
  }
  return facts;
}

/// Keeps the earlier count of a keyspace for which no member has one.
KeyCounts ask_for_counts(Client& client, Clock& clock, KeyCounts counts) {
  const Result<ClusterSurvey> found =
      survey_with_sizes(client, clock, {.timeout = 1s, .unheard_timeout = 100ms});
  if (found)
    for (const auto& [name, size] : keyspace_sizes(*found))
      counts.by_keyspace[name] = {size.keys, size.expiring};
  counts.asked_at = clock.now();
  return counts;
}

Result<RedisSettings> redis_settings(const GatewayProcess& process) {
  RedisSettings settings;
  KV_ASSIGN(settings.gateway, gateway_settings(process.settings, "redis", "password_file"));
  settings.gateway.connections_max =
      std::min(settings.gateway.connections_max, process.connections_possible);
  settings.databases = process.settings.names("redis.databases");
  for (const std::string& keyspace : settings.databases)
    if (std::ranges::count(settings.databases, keyspace) > 1)
      return fail(ErrorKind::invalid, "redis.databases names " + keyspace +
                                          " twice: each database needs its own keyspace");
  if (process.settings.has("redis.caches"))
    settings.caches = process.settings.names("redis.caches");
  for (const std::string& keyspace : settings.caches)
    if (std::ranges::count(settings.databases, keyspace) == 0)
      return fail(ErrorKind::invalid, "redis.caches names " + keyspace +
                                          ", which is not served: add it to redis.databases");
  settings.script_time = process.settings.duration("redis.script_time");
  if (settings.script_time < 10ms || settings.script_time > 60s)
    return fail(ErrorKind::invalid, "redis.script_time must be from 10ms to 60s");
  settings.has_atomic_multi = process.settings.flag("redis.atomic_multi");
  settings.has_scripts = process.settings.flag("redis.scripts");
  settings.is_always_atomic = process.settings.flag("redis.always_atomic");
  settings.value_bytes_max = process.session.settings().value_bytes_max;
  // A value that was accepted must also fit when it is read.
  settings.gateway.memory_bytes_max = std::max<size_t>(
      settings.gateway.memory_bytes_max, kGatewayValuesMin * settings.value_bytes_max);
  if (process.settings.has("redis.certificate_file"))
    settings.gateway.connections_max =
        std::min(settings.gateway.connections_max,
                 settings.gateway.memory_bytes_max / TlsStream::kSessionBytes);
  settings.timeout = process.session.settings().timeout;
  return settings;
}

std::optional<Reply> objection_to(const ClusterFacts& facts, const std::string& keyspace) {
  if (facts.unknown_because)
    return cluster_error(
        facts.unknown_because->kind == ErrorKind::denied ? Answer::denied : Answer::unavailable,
        facts.unknown_because->what);
  const auto known = facts.objections.find(keyspace);
  if (known == facts.objections.end()) return misconfigured_error(no_redis_keyspace(keyspace));
  return known->second.empty() ? std::nullopt : std::optional(misconfigured_error(known->second));
}

/// A cluster that does not answer, or a keyspace that is missing, may be there later.
Status check_databases(const ClusterFacts& facts, const RedisSettings& settings, Log& log) {
  for (const std::string& keyspace : settings.databases) {
    const std::optional<Reply> objection = objection_to(facts, keyspace);
    if (objection && facts.objections.contains(keyspace))
      return fail(ErrorKind::invalid, facts.objections.at(keyspace));
    if (objection)
      log.warning("database_not_served", {{"keyspace", keyspace}, {"why", objection->text}});
    if (objection || std::ranges::count(settings.caches, keyspace) == 0) continue;
    // This is allowed, so that a database can become a cache without an outage.
    if (facts.databases.at(keyspace).cache_ttl == Duration())
      log.warning("cache_without_ttl", {{"cure", "kv-keyspace alter " + keyspace + " --ttl 7d"}});
  }
  return {};
}

}  // namespace

Status serve_redis(GatewayProcess& process) {
  KV_ASSIGN(const RedisSettings settings, redis_settings(process));
  KV_TRY(check_gateway_is_closed(process.settings, "redis", "password_file"));
  Credentials credentials(process.settings, "redis", process.log);
  KV_TRY(credentials.load_certificate(process.session.clock().wall()));
  const bool may_reach_out =
      !settings.gateway.secret.empty() &&
      (credentials.certificate() || process.settings.flag("redis.plaintext"));
  const std::string if_exposed =
      may_reach_out ? ""
                    : "reaches beyond this host: that needs password_file in [redis], and either "
                      "certificate_file and private_key_file, or plaintext = true; see kv-redis(8)";
  if (process.only_checks) return check_listening(settings.gateway.listen, if_exposed);
  KV_ASSIGN(std::vector<Listener> listeners, listen_at(settings.gateway.listen, if_exposed));
  const auto ask = [client = process.make_client(), &clock = process.session.clock(),
                    &settings](const ClusterFacts& before) {
    return ask_cluster(*client, clock, settings, before);
  };
  Refreshed<ClusterFacts> refreshed(ask({}), ask, 2s, 100ms);
  std::shared_ptr<const ClusterFacts> facts = refreshed.get();
  KV_TRY(check_databases(*facts, settings, process.log));

  ClientLink link(process.session, settings.gateway.memory_bytes_max);
  SharedState shared(settings, link, system_entropy());
  shared.check_keyspace = [&](const std::string& keyspace) {
    std::optional<Reply> objection = objection_to(*facts, keyspace);
    if (objection) refreshed.hurry();
    return objection;
  };
  shared.has_guard = [&](const std::string& keyspace) {
    return std::ranges::count(facts->guarded, keyspace) > 0;
  };
  shared.queues.facts_of = [&](std::string_view keyspace) {
    const auto found = facts->databases.find(keyspace);
    return found != facts->databases.end() ? found->second : DatabaseFacts();
  };
  const auto count = [client = process.make_client(),
                      &clock = process.session.clock()](const KeyCounts& before) {
    return ask_for_counts(*client, clock, before);
  };
  Refreshed<KeyCounts> counts({}, count, 24h, 100ms);
  shared.key_counts.refresh = [&counts] { counts.hurry(); };
  RedisServer server(shared, std::move(listeners), credentials, process);
  if (process.settings.has("redis.metrics")) {
    KV_ASSIGN(auto metrics,
              start_metrics_server(process.settings.text("redis.metrics"), shared, credentials,
                                   process.session.clock(), process.log));
    server.serve_too(std::move(metrics));
  }
  KV_TRY(process.announce(settings.gateway.listen));
  while (!server.has_stopped()) {
    const Instant now = link.now();
    const Instant wake = std::clamp(shared.queues.next_wake(), now,
                                    now + (shared.key_counts.is_awaited() ? 5ms : 500ms));
    process.session.client().turn(server.has_work() ? Duration::zero() : wake - now,
                                  server.descriptor());
    facts = refreshed.get();
    link.set_clock_offset(facts->clock_offset);
    if (!facts->clock_offset) refreshed.hurry();
    link.hand_on_replies();
    if (shared.key_counts.is_awaited()) shared.key_counts.update(*counts.get(), link.now());
    server.serve();
    shared.advance();
  }
  return {};
}

}  // namespace kv::redis
