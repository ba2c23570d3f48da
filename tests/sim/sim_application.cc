#include "tests/sim/sim_application.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace kv {

namespace {
constexpr Duration kApplicationTimeout = 5s;
/// Nothing wakes an application when a coordinator dies or resumes, so it looks so often.
constexpr Duration kSocketCheckInterval = 50ms;
constexpr double kIdleSecondsMin = 0.2, kIdleSecondsMax = 300;
}  // namespace

SimApplication::SimApplication(SimCluster& cluster, const SimApplicationOptions& options)
    : cluster_(cluster),
      options_(options),
      random_(options.seed),
      process_(cluster.network(), options.host, ""),
      sockets_(cluster, options.host, options.sockets,
               {[this] { process_.in_turn([] {}); },
                [this](MemberNumber to, const Frame& frame) { on_written(to, frame); },
                [this](MemberNumber from, const Frame& frame) { on_read(from, frame); }}),
      client_(client_options(), *this, random_.next()) {
  if (options.is_daemon) client_.learn_ring_now();
}

ClientOptions SimApplication::client_options() {
  ClientOptions options;
  for (const MemberNumber member : options_.listed)
    options.endpoints.push_back(
        cluster_.members().at(member - 1u)->info().endpoint(DaemonKind::coordinator));
  options.routing.enabled = options_.routes;
  options.pauses_timeouts_between_turns = options_.pauses_timeouts;
  options.network = &sockets_;
  return options;
}

Instant SimApplication::next_wake() const {
  if (!takes_turns()) return own_wake();
  return std::min({own_wake(), client_.next_wake(), sockets_.next_step(),
                   cluster_.scheduler().now() + kSocketCheckInterval});
}

void SimApplication::end_of_turn(Instant now) {
  advance(now);
  if (!takes_turns()) return;
  on_turn();
  client_.flush();
  finish_poll();
  advance(now);
  client_.flush();
}

void SimApplication::finish_poll() {
  std::vector<pollfd> polled;
  client_.add_awaited(&polled);
  sockets_.poll(polled);
  client_.turn_after_poll(polled);
}

// --- SimWriter ----------------------------------------------------------------------------------

std::string SimWriter::key_name(const std::string& keyspace, SimHost writer) {
  return keyspace + "/of" + std::to_string(writer);
}

SimWriter::SimWriter(SimCluster& cluster, CentreChecker& checker,
                     const SimApplicationOptions& options, std::vector<SimHost> writers)
    : SimApplication(cluster, options),
      checker_(checker),
      places_(cluster, options.host, options.listed),
      writers_(std::move(writers)),
      burst_left_(random().below(60)) {
  run();
}

void SimWriter::finish() {
  is_finishing_ = true;
  last_reads_ = 2;
  wake_ = {};
  run();
}

Instant SimWriter::own_wake() const {
  return is_busy_ || is_done() ? Instant::max() : wake_;
}

void SimWriter::advance(Instant now) {
  if (now < own_wake()) return;
  is_busy_ = true;
  if (!is_finishing_) return begin_any(now);
  get(*cluster().map().keyspace(kKeyspaces.at(--last_reads_)), options().host, Quorum::keyspace);
}

void SimWriter::pause() {
  is_busy_ = false;
  double seconds = 0.05 * random().unit() + 1e-6;
  if (burst_left_ > 0) {
    --burst_left_;
  } else if (!is_finishing_) {
    burst_left_ = random().chance(0.5) ? 0 : random().below(12);
    seconds = kIdleSecondsMin * std::pow(kIdleSecondsMax / kIdleSecondsMin, random().unit());
  }
  wake_ = cluster().scheduler().now() + Duration(static_cast<int64_t>(seconds * 1e9));
}

void SimWriter::begin_any(Instant now) {
  const size_t choices = random().chance(0.5) ? 2 : kKeyspaces.size();
  const Keyspace& keyspace = *cluster().map().keyspace(kKeyspaces.at(random().below(choices)));
  Quorum quorum = Quorum::keyspace;
  if (keyspace.kind == KeyspaceKind::ap && random().chance(0.1))
    quorum = keyspace.r_quorum ? Quorum::each : Quorum::all;
  if (random().chance(0.5)) return put(keyspace, quorum, now);
  const SimHost other = writers_[random().below(writers_.size())];
  const SimHost writer = random().chance(0.7) ? options().host : other;
  const bool scans = keyspace.r_quorum && random().chance(quorum == Quorum::each ? 0.5 : 0.1);
  scans ? scan(keyspace, writer, quorum) : get(keyspace, writer, quorum);
}

/// A put that ends as unknown and is applied late cannot replace a later one, as it has a context.
void SimWriter::put(const Keyspace& keyspace, Quorum quorum, Instant now) {
  const std::string key = key_name(keyspace.name, options().host);
  const bool is_ap = keyspace.kind == KeyspaceKind::ap;
  msg::ClientPut put;
  put.time_left = kApplicationTimeout;
  put.keyspace = keyspace.name;
  put.key = SharedBytes::copy_of(key);
  put.value = SharedBytes(std::to_string(++last_value_));
  put.put = client().next_put_id();
  put.w = static_cast<uint8_t>(quorum);
  if (is_ap) {
    put.mode = PutMode::over_context;
    put.context = contexts_[key];
    const unsigned n = cluster().map().placement(keyspace.placement)->n;
    cluster().history().begin_put(key, put, {2, n, keyspace.strict || keyspace.w_quorum}, now);
  }
  places_.begin(keyspace, quorum);
  client().start(put, [this, &keyspace, key, put, quorum, is_ap](const ClientReply& reply) {
    const auto& done = std::get<msg::PutDone>(reply);
    if (is_ap) cluster().history().end_put(key, put, done, cluster().scheduler().now());
    if (const std::optional<unsigned> centre = places_.end(done.answer)) {
      contexts_[key] = done.context;
      checker_.saw_acknowledged({&keyspace, key, quorum, *centre}, last_value_, done.slots);
    }
    pause();
  });
}

void SimWriter::get(const Keyspace& keyspace, SimHost writer, Quorum quorum) {
  const std::string key = key_name(keyspace.name, writer);
  msg::ClientGet get;
  get.time_left = kApplicationTimeout;
  get.keyspace = keyspace.name;
  get.key = SharedBytes::copy_of(key);
  get.r = static_cast<uint8_t>(quorum);
  places_.begin(keyspace, quorum);
  const Instant begun = cluster().scheduler().now();
  client().start(get, [this, &keyspace, key, quorum, begun](const ClientReply& reply) {
    const auto& done = std::get<msg::GetDone>(reply);
    if (const std::optional<unsigned> centre = places_.end(done.answer)) {
      contexts_[key] = done.record.context;
      checker_.saw_get({&keyspace, key, quorum, *centre}, begun, done.record);
    }
    pause();
  });
}

/// Its range has one key, which it must show as a get would.
void SimWriter::scan(const Keyspace& keyspace, SimHost writer, Quorum quorum) {
  msg::ClientScan scan;
  scan.time_left = kApplicationTimeout;
  scan.keyspace = keyspace.name;
  scan.from = key_name(keyspace.name, writer);
  scan.to = after_prefix(scan.from);
  scan.r = static_cast<uint8_t>(quorum);
  places_.begin(keyspace, quorum);
  const Instant begun = cluster().scheduler().now();
  client().start(scan, [this, &keyspace, key = scan.from, quorum, begun](const ClientReply& reply) {
    const auto& page = std::get<msg::ScanDone>(reply);
    if (const std::optional<unsigned> centre = places_.end(page.answer))
      checker_.saw_get({&keyspace, key, quorum, *centre}, begun,
                       page.records.empty() ? Record() : page.records[0].record);
    pause();
  });
}

// --- SimFollower --------------------------------------------------------------------------------

SimFollower::SimFollower(SimCluster& cluster, CentreChecker& checker,
                         const SimApplicationOptions& options, WatchTarget target)
    : SimApplication(cluster, options),
      target_(std::move(target)),
      shown_(cluster, checker, target_, options.host),
      watcher_(std::in_place, target_, random().next() | 1) {
  run();
}

void SimFollower::advance(Instant now) {
  WatcherActions actions;
  watcher_->on_tick(now, &actions);
  for (auto& [number, reply] : std::exchange(replies_, {}))
    if (!actions.failure) watcher_->on_reply(number, std::move(reply), now, WallTime(), &actions);
  shown_.saw(actions);
  // A watch that cannot begin ends, and its user starts it again.
  if (actions.failure) {
    watcher_.emplace(target_, random().next() | 1);
    return;
  }
  for (auto& [number, message] : actions.requests)
    client().start(std::move(message), [this, number = number](ClientReply reply) {
      replies_.emplace_back(number, std::move(reply));
    });
}

}  // namespace kv
