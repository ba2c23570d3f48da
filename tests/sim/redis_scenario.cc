#include "tests/sim/redis_scenario.h"

#include <deque>
#include <utility>

#include <hiredis/hiredis.h>

#include "libkv/base/assert.h"
#include "tests/sim/redis_cache_workload.h"
#include "tests/sim/redis_reconnection.h"
#include "tests/sim/redis_time_workload.h"
#include "tests/sim/redis_workload.h"
#include "tests/sim/sim_gateway.h"

namespace kv {

namespace {

constexpr SimHost kFirstGatewayHost = 500'000;

redis::Reply reply_from(const redisReply& parsed) {
  const std::string text(parsed.str, parsed.len);
  switch (parsed.type) {
    case REDIS_REPLY_STRING:
      return redis::Reply::bulk(text);
    case REDIS_REPLY_STATUS:
      return redis::Reply::status(text);
    case REDIS_REPLY_ERROR:
      return redis::Reply::error(text);
    case REDIS_REPLY_INTEGER:
      return redis::Reply::integer(parsed.integer);
    case REDIS_REPLY_NIL:
      return {};
    default:
      redis::Reply all = redis::Reply::array();
      for (const redisReply* item : std::span(parsed.element, parsed.elements))
        all.items.push_back(reply_from(*item));
      return all;
  }
}

/// A connection with one pipeline at a time.
struct RedisClient {
  size_t gateway = 0;
  uint64_t connection = 0;  ///< 0 if it is not connected.
  std::unique_ptr<redisReader, void (*)(redisReader*)> reader{nullptr, redisReaderFree};
  RedisPipeline pipeline = {};
  std::vector<TimedReply> replies = {};
  uint64_t splits_before = 0;  ///< SimGateway::splits() when the pipeline was sent.
  bool reconnects = false;     ///< It only takes part in a RedisReconnection.

  bool is_idle() const { return pipeline.commands.empty(); }
  bool has_all_replies() const { return replies.size() == pipeline.commands.size(); }
};

}  // namespace

class RedisScenario::Impl {
 public:
  Impl(SimCluster& cluster, const Options& options);
  void finish();
  void check();
  std::string shape() const;

 private:
  SimGatewayOptions draw_settings(double cache_share);
  Duration below(Duration limit) { return Duration(1 + random_.below(limit.count())); }
  Instant now() const { return cluster_.scheduler().now(); }

  void start_gateway(size_t index);
  void strike();
  void kill_gateway(size_t index);
  void cut_gateway(size_t index);

  void begin_later(RedisClient& client);
  void reconnect_later();
  bool connect(RedisClient& client, std::optional<size_t> gateway = {});
  void disconnect(RedisClient& client);
  void send(RedisClient& client, RedisPipeline pipeline);
  void receive(RedisClient& client, BytesView bytes);
  void end_pipeline_later(RedisClient& client);

  bool run_until(const std::function<bool()>& is_done);
  redis::Reply call(redis::Arguments command);
  void read_finally(const std::function<RedisPipeline()>& next);
  void check_listings();

  SimCluster& cluster_;
  Random random_;
  const bool has_faults_;
  const SimGatewayOptions settings_;
  const Duration pause_max_, strike_pause_max_;
  /// A write confirms the reads of its batch, so stale ones show at a gateway that seldom writes.
  const double first_write_factor_ = random_.chance(0.5) ? 0.3 : 1;
  RedisWorkload workload_;
  std::optional<RedisCacheWorkload> cache_workload_;
  std::optional<RedisTimeWorkload> time_workload_;
  std::deque<RedisClient>
      clients_;  // The last two are the connections of the client that reconnects.
  uint64_t reconnections_ = 0;
  std::vector<std::unique_ptr<SimGateway>> gateways_;  // One that is down is null.
  bool is_finished_ = false;
};

RedisScenario::Impl::Impl(SimCluster& cluster, const Options& options)
    : cluster_(cluster),
      random_(options.seed),
      has_faults_(options.has_faults),
      settings_(draw_settings(options.cache_share)),
      pause_max_(random_.chance(0.5) ? 10ms : 30ms),
      strike_pause_max_(random_.chance(0.5) ? 1s : 5s),
      workload_(cluster.history(), settings_.settings, random_.next()),
      clients_(4 + random_.below(7)),
      gateways_(random_.chance(0.6)    ? 2
                : random_.chance(0.75) ? 3
                                       : 1) {
  if (!settings_.settings.caches.empty())
    cache_workload_.emplace(cluster.history(), random_.next());
  for (size_t i = 0; i < gateways_.size(); ++i) start_gateway(i);
  for (RedisClient& client : clients_) begin_later(client);
  // Both would break up the races of the other clients, so most runs go without them.
  if (random_.chance(0.2)) time_workload_.emplace(cluster.history(), random_.next());
  for (int i = 0; i < 2; ++i) clients_.push_back({.reconnects = true});
  if (random_.chance(0.2)) reconnect_later();
  if (has_faults_) cluster_.scheduler().after(below(strike_pause_max_), [this] { strike(); });
}

SimGatewayOptions RedisScenario::Impl::draw_settings(double cache_share) {
  SimGatewayOptions options;
  redis::RedisSettings& settings = options.settings;
  settings.databases = {"cp"};
  settings.timeout = random_.chance(0.5) ? 1s : 3s;
  settings.gateway.memory_bytes_max =
      random_.chance(0.6) ? 256U << 20 : (256U << 10) << random_.below(3);
  settings.is_always_atomic = random_.chance(0.15);
  if (cluster_.history().allows_denials()) {
    if (random_.chance(0.5)) settings.value_bytes_max = 2048U << random_.below(2);
    settings.gateway.memory_bytes_max = (32U << 10) << random_.below(4);
  }
  if (random_.chance(0.3)) options.window = 1 + random_.below(4);
  if (random_.chance(cache_share)) {
    settings.caches = settings.databases;
    settings.is_always_atomic = false;  // It would refuse the flushes in parts.
    options.facts = {24h};
    return options;
  }
  settings.has_atomic_multi = random_.chance(0.8);
  return options;
}

std::string RedisScenario::Impl::shape() const {
  const redis::RedisSettings& settings = settings_.settings;
  return std::to_string(gateways_.size()) + " gateways with " +
         std::to_string(settings.gateway.memory_bytes_max >> 10) + " KiB" +
         (settings.caches.empty() ? "" : ", a cache") +
         (settings.has_atomic_multi ? "" : ", no atomic_multi") +
         (settings.is_always_atomic ? ", always_atomic" : "");
}

// Gateways.

void RedisScenario::Impl::start_gateway(size_t index) {
  SimGatewayOptions options = settings_;
  // Many races need one gateway to finish a write while another waits for a single reply.
  if (index == 0 || random_.chance(0.3))
    for (auto* shares : {&options.delayed_requests, &options.delayed_replies})
      for (double& share : *shares) share = std::array{0.0, 0.05, 0.8}.at(random_.below(3));
  // A write that is slow after its read meets the other gateways' writes.
  if (index == 0 && random_.chance(0.7)) {
    options.delayed_requests.at(ClientMessage(msg::ClientPut()).index()) = 0.8;
    options.delayed_requests.at(ClientMessage(msg::ClientTxn()).index()) = 0.8;
  }
  options.delay_max = random_.chance(0.3) ? 10ms : 40ms;
  if (random_.chance(0.2)) options.lacks_time_until = now() + below(300ms);
  options.on_flush_commit = [this, index] {
    if (!has_faults_ || !random_.chance(0.3)) return;
    cluster_.scheduler().after(below(5ms), [this, index] {
      if (gateways_[index] != nullptr && !is_finished_) kill_gateway(index);
    });
  };
  gateways_[index] =
      std::make_unique<SimGateway>(cluster_, kFirstGatewayHost + static_cast<SimHost>(index),
                                   random_.next(), std::move(options));
}

void RedisScenario::Impl::strike() {
  if (is_finished_) return;
  cluster_.scheduler().after(below(strike_pause_max_), [this] { strike(); });
  const size_t index = random_.below(gateways_.size());
  RedisClient& client = clients_[random_.below(clients_.size())];
  const double kind = random_.unit();
  if (gateways_[index] == nullptr) return;
  if (kind < 0.4) return kill_gateway(index);
  if (kind < 0.65) return gateways_[index]->pause(random_.chance(0.8) ? 300ms : 3s);
  kind < 0.8 ? cut_gateway(index) : disconnect(client);
}

void RedisScenario::Impl::kill_gateway(size_t index) {
  cluster_.trace().info("killed", {{"gateway", index}});
  for (RedisClient& client : clients_)
    if (client.gateway == index) disconnect(client);
  gateways_[index].reset();
  cluster_.scheduler().after(below(300ms), [this, index] { start_gateway(index); });
}

/// For a while, the gateway's requests to about half of the members are lost, or their replies.
void RedisScenario::Impl::cut_gateway(size_t index) {
  const Duration time = below(2s);
  for (const auto& member : cluster_.members()) {
    if (random_.chance(0.5)) continue;
    SimHost from = member->number(), to = kFirstGatewayHost + static_cast<SimHost>(index);
    if (random_.chance(0.3)) std::swap(from, to);
    cluster_.network().cut(from, to);
    cluster_.scheduler().after(time, [this, from, to] { cluster_.network().heal(from, to); });
  }
}

// Clients.

void RedisScenario::Impl::begin_later(RedisClient& client) {
  if (client.reconnects) return disconnect(client);
  cluster_.scheduler().after(below(pause_max_), [this, &client] {
    if (is_finished_) return;
    if (!connect(client)) return begin_later(client);
    RedisPipeline pipeline =
        time_workload_ && random_.chance(0.5) ? time_workload_->next()
        : cache_workload_ && random_.chance(0.8)
            ? cache_workload_->next(now())
            : workload_.next(now(), client.gateway == 0 ? first_write_factor_ : 1);
    pipeline.commands.empty() ? begin_later(client) : send(client, std::move(pipeline));
  });
}

void RedisScenario::Impl::reconnect_later() {
  cluster_.scheduler().after(below(50ms), [this] {
    if (is_finished_) return;
    RedisClient &first = clients_[clients_.size() - 2], &second = clients_.back();
    if (!first.is_idle() || !second.is_idle() || !connect(first)) return reconnect_later();
    auto [abandoned, later] = draw_reconnection("n:" + std::to_string(++reconnections_) + ":",
                                                cluster_.history(), random_);
    send(first, std::move(abandoned));
    cluster_.scheduler().after(below(10ms), [this, &first, &second, later] {
      if (first.connection != 0) gateways_[first.gateway]->end_input(first.connection);
      if (!is_finished_ && connect(second, first.gateway)) send(second, later);
      reconnect_later();
    });
  });
}

/// Without a gateway, it draws one. Returns false if that is down.
bool RedisScenario::Impl::connect(RedisClient& client, std::optional<size_t> gateway) {
  if (client.connection != 0) return true;
  client.gateway = gateway ? *gateway : random_.below(gateways_.size());
  if (gateways_[client.gateway] == nullptr) return false;
  client.reader.reset(redisReaderCreate());
  client.connection =
      gateways_[client.gateway]->open([this, &client](BytesView bytes) { receive(client, bytes); });
  return true;
}

void RedisScenario::Impl::disconnect(RedisClient& client) {
  if (client.connection != 0) gateways_[client.gateway]->close(std::exchange(client.connection, 0));
  if (client.has_all_replies()) return;
  client.replies.resize(
      client.pipeline.commands.size(),
      {redis::Reply::error("UNKNOWN the connection has broken"), now(), has_small_transactions()});
  end_pipeline_later(client);
}

void RedisScenario::Impl::send(RedisClient& client, RedisPipeline pipeline) {
  client.pipeline = std::move(pipeline);
  if (client.connection == 0) return disconnect(client);
  std::string bytes;
  for (const redis::Arguments& command : client.pipeline.commands) {
    redis::Reply words = redis::Reply::array();
    for (const std::string& word : command) words.items.push_back(redis::Reply::bulk(word));
    redis::append_reply(bytes, words, false);
  }
  client.splits_before = gateways_[client.gateway]->splits();
  gateways_[client.gateway]->write(client.connection, bytes);
}

void RedisScenario::Impl::receive(RedisClient& client, BytesView bytes) {
  KV_ASSERT(redisReaderFeed(client.reader.get(), bytes.data(), bytes.size()) == REDIS_OK);
  while (true) {
    void* parsed = nullptr;
    KV_ASSERT(redisReaderGetReply(client.reader.get(), &parsed) == REDIS_OK);
    if (parsed == nullptr) return;
    KV_ASSERT(!client.has_all_replies());
    const bool may_be_split =
        has_small_transactions() && gateways_[client.gateway]->splits() != client.splits_before;
    client.replies.push_back(
        {reply_from(*static_cast<redisReply*>(parsed)), now(), may_be_split, client.gateway});
    freeReplyObject(parsed);
    if (client.has_all_replies()) end_pipeline_later(client);
  }
}

void RedisScenario::Impl::end_pipeline_later(RedisClient& client) {
  cluster_.scheduler().after(10us, [this, &client] {
    const RedisPipeline ended = std::exchange(client.pipeline, {});
    RedisPipeline next = ended.on_replies(std::exchange(client.replies, {}));
    next.commands.empty() ? begin_later(client) : send(client, std::move(next));
  });
}

// The end of a run.

/// Returns false if that takes far longer than any command may.
bool RedisScenario::Impl::run_until(const std::function<bool()>& is_done) {
  for (const Instant end = now() + 60s; !is_done(); cluster_.run_for(1ms))
    if (now() >= end) return false;
  return true;
}

void RedisScenario::Impl::finish() {
  is_finished_ = true;
  const auto is_quiet = [this] {
    return std::ranges::all_of(clients_, &RedisClient::is_idle) &&
           std::ranges::all_of(gateways_, [](const auto& each) { return each && each->is_idle(); });
  };
  if (!run_until(is_quiet))
    cluster_.history().violation("a gateway never ends a command, or keeps its memory");
}

void RedisScenario::Impl::read_finally(const std::function<RedisPipeline()>& next) {
  RedisClient& client = clients_.front();
  const auto has_read_all = [&] {
    if (!client.is_idle() || !connect(client)) return false;
    RedisPipeline pipeline = next();
    if (pipeline.commands.empty()) return true;
    send(client, std::move(pipeline));
    return false;
  };
  if (!run_until(has_read_all)) cluster_.history().violation("a gateway fails in a healed cluster");
}

redis::Reply RedisScenario::Impl::call(redis::Arguments command) {
  const auto reply = std::make_shared<redis::Reply>(redis::Reply::error("TRYAGAIN"));
  const auto keep = [reply](const std::vector<TimedReply>& replies) {
    *reply = replies[0].reply;
    return RedisPipeline();
  };
  read_finally([&] {
    return reply->is_error() ? RedisPipeline{{command}, keep} : RedisPipeline();
  });
  return *reply;
}

/// SCAN must list exactly the keys that the final reads have found, and FLUSHDB must leave none.
void RedisScenario::Impl::check_listings() {
  std::set<std::string> listed;
  for (std::string cursor; cursor != "0";) {
    const redis::Reply page = call({"scan", cursor.empty() ? "0" : cursor, "match",
                                    std::string(RedisWorkload::kPrefix) + "*"});
    if (page.items.size() != 2) return;
    cursor = page.items[0].text;
    for (const redis::Reply& key : page.items[1].items) listed.insert(key.text);
  }
  if (listed != workload_.final_keys())
    cluster_.history().violation("SCAN lists other keys than the reads have found");
  call({"flushdb"});
  if (call({"dbsize"}).number != 0) cluster_.history().violation("FLUSHDB has left keys");
}

void RedisScenario::Impl::check() {
  // Short ttls end meanwhile, and a live gateway takes over each flush of a dead one.
  cluster_.run_for(cache_workload_ ? 20s : 1s);
  finish();
  read_finally([this] { return workload_.next_final_read(now()); });
  if (cache_workload_) read_finally([this] { return cache_workload_->next_final_read(); });
  if (time_workload_) read_finally([this] { return time_workload_->next_final_script(); });
  workload_.check(cluster_.trace().prints());
  check_listings();
}

RedisScenario::RedisScenario(SimCluster& cluster, const Options& options)
    : impl_(std::make_unique<Impl>(cluster, options)) {}

RedisScenario::~RedisScenario() = default;

void RedisScenario::finish() {
  impl_->finish();
}

void RedisScenario::check() {
  impl_->check();
}

std::string RedisScenario::shape() const {
  return impl_->shape();
}

}  // namespace kv
