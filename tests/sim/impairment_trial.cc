#include "tests/sim/impairment_trial.h"

#include <deque>

#include "libkv/codec/record_codec.h"
#include "libkv/command/status/findings.h"
#include "libkv/node/formats/key_layout.h"
#include "libkv/wire/request_cost.h"
#include "tests/sim/sim_admin.h"
#include "tests/sim/sim_application.h"

namespace kv {

namespace {

/// The results of the requests that began at `since` or later.
struct ServiceRecord {
  Instant since = Instant::max();
  std::vector<Duration> latencies = {};
  uint64_t failed = 0;

  Duration p99() {
    std::ranges::sort(latencies);
    return latencies.at(latencies.size() * 99 / 100);
  }
  std::string text() {
    return std::to_string(failed) + " failed, p99 " + std::to_string(p99() / 1us) + " us";
  }
};

class MixedLoad final : public SimApplication {
 public:
  MixedLoad(SimCluster& cluster, const SimApplicationOptions& options, ServiceRecord& record)
      : SimApplication(cluster, options), record_(record) {
    run();
  }

 private:
  Instant own_wake() const override { return next_; }

  SharedBytes key(uint64_t number) const {
    return SharedBytes("mixed/" + std::to_string(options().host) + "/" + std::to_string(number));
  }
  SharedBytes value() {
    std::string bytes(2000, '\0');
    for (char& byte : bytes) byte = static_cast<char>(random().next());
    return SharedBytes(std::move(bytes));
  }
  ClientMessage next_request() {
    const uint64_t kind = random().below(5);
    if (kind == 0) {
      msg::ClientTxn txn;
      txn.keyspace = "cp";
      txn.put = client().next_put_id();
      for (int i = 0; i < 2; ++i)
        txn.keys.push_back({key(++keys_), msg::TxnAction::put, value(), 2s});
      return txn;
    }
    const char* const keyspace = kind % 2 == 0 ? "cp" : "default";
    if (kind <= 2) {
      msg::ClientGet get;
      get.keyspace = keyspace;
      get.key = key(keys_ - random().below(10));
      return get;
    }
    msg::ClientPut put;
    put.keyspace = keyspace;
    put.key = key(++keys_);
    put.put = client().next_put_id();
    put.value = value();
    put.ttl = 2s;
    return put;
  }
  void advance(Instant now) override {
    if (now < next_) return;
    next_ = now + 50ms;
    ClientMessage request = next_request();
    std::visit([](auto& each) { each.time_left = 5s; }, request);
    client().start(std::move(request), [this, now](const ClientReply& reply) {
      if (now < record_.since) return;
      record_.latencies.push_back(cluster().scheduler().now() - now);
      if (served_bytes(reply)) return;
      ++record_.failed;
      std::visit(
          [this](const auto& done) {
            cluster().trace().info("failed", {{"why", done.detail}});
          },
          reply);
    });
  }

  ServiceRecord& record_;
  Instant next_{};
  uint64_t keys_ = 10;
};

class ImpairmentTrial {
 public:
  ImpairmentTrial(SimCluster& cluster, uint64_t seed)
      : cluster_(cluster),
        seed_(seed),
        member_(*cluster.members()[seed / 4 % cluster.members().size()]),
        admin_(cluster, seed) {}

  void run() {
    start_load();
    member_.kill_all();
    ServiceRecord down = measure();
    loads_.clear();
    expect(member_.start_all().has_value(), "it does not start");
    expect_health();

    start_load();
    const std::string evidence = begin_fault();
    ServiceRecord impaired = measure();
    expect(troubles_.find(member_name(member_.number()) + evidence) != std::string::npos,
           "kv-status does not name it: " + troubles_);
    expect(impaired.failed <= down.failed && impaired.p99() <= 2 * down.p99(),
           "it costs more than while it is down: " + impaired.text() + ", against " + down.text());
    loads_.clear();
    cluster_.network().heal_all();
    cluster_.log_of(member_.number()).unblock();
    is_filling_ = false;
    member_.disk().set_capacity(std::nullopt);
    expect_health();
  }

 private:
  bool tries_limit() const { return seed_ % 8 == 4; }
  bool tries_stuck_log() const { return seed_ % 8 == 0; }

  void start_load(MemberNumber first_listed = 1) {
    for (int i = 0; i < 3; ++i) {
      SimApplicationOptions options;
      options.host = next_host_++;
      options.seed = seed_ * next_host_;
      options.listed = {first_listed, static_cast<MemberNumber>(first_listed % 5 + 1),
                        static_cast<MemberNumber>((first_listed + 1) % 5 + 1)};
      options.routes = options.is_daemon = true;
      loads_.emplace_back(cluster_, options, record_);
    }
    cluster_.run_for(3s);
  }

  /// Another program takes the space that the member frees.
  void keep_disk_full() {
    if (!is_filling_) return;
    SimDisk& disk = member_.disk();
    disk.set_capacity(disk.image().used_bytes() + member_.world().disk_reserve_bytes * 3 / 4);
    cluster_.scheduler().after(100ms, [this] { keep_disk_full(); });
  }

  /// Returns the words that kv-status must have after the member's name.
  std::string begin_fault() {
    if (seed_ % 4 == 3) {
      is_filling_ = true;
      keep_disk_full();
      return "'s kv-node takes";
    }
    if (tries_stuck_log()) {
      cluster_.log_of(member_.number()).block();
      return "'s kv-node has been unable to write its log";
    }
    if (tries_limit()) {
      cluster_.network().damage_link(member_.number(), {.is_at_limit = true});
      return "'s kv-coordinator turns connections away";
    }
    cluster_.network().damage_link(
        member_.number(), seed_ % 4 == 1 ? BadLink{.frame_bytes_max = 1400} : BadLink{.loss = 0.3});
    return " loses packets";
  }

  /// Returns how much older than the load's latest value its oldest is, on the other members'
  /// disks.
  Duration age_of_values() {
    std::set<WallTime> times;
    for (const auto& other : cluster_.members()) {
      if (other.get() == &member_) continue;
      Engine& engine = *other->daemon(DaemonKind::node)->engine();
      for (auto row = engine.iterate(space_range(Space::own)); row->valid(); row->next()) {
        if (row->key().find("mixed/") == BytesView::npos) continue;
        const Record record =
            decode_stored_record(SharedBytes::copy_of(row->value())).value().record;
        if (record.intent || record.value_bytes() == 0) continue;
        times.insert(record.newest_timestamp());
      }
    }
    return times.empty() ? Duration::max() : *times.rbegin() - *times.begin();
  }

  ServiceRecord measure() {
    cluster_.run_for(10s);
    record_ = {cluster_.scheduler().now()};
    cluster_.run_for(15s);
    // Only new clients meet a limit on connections.
    if (tries_limit()) start_load(member_.number());
    cluster_.scheduler().run_until(record_.since + 18s);
    read_troubles();
    cluster_.scheduler().run_until(record_.since + 40s);
    const Duration age = age_of_values();
    expect(age < 40s, "expiry has stopped for " + std::to_string(age / 1s) + " s");
    return std::exchange(record_, {});
  }

  void read_troubles() {
    Session session = admin_.session();
    const auto found = survey(session.client(), session.clock(), {.timeout = 5s});
    troubles_.clear();
    if (!found) troubles_ = found.error().what;
    for (const Finding& finding : found ? findings(*found) : std::vector<Finding>())
      if (finding.is_trouble) troubles_ += finding.text() + "; ";
  }

  void expect_health() {
    std::string why;
    const bool is_settled = cluster_.settle(180s, &why);
    expect(is_settled, "the cluster does not settle: " + why);
    read_troubles();
    for (int i = 0; i < 40 && !troubles_.empty(); ++i) {
      cluster_.run_for(1s);
      read_troubles();
    }
    expect(troubles_.empty(), "kv-status still reports: " + troubles_);
  }

  void expect(bool holds, const std::string& otherwise) {
    if (!holds) cluster_.history().violation(member_name(member_.number()) + ": " + otherwise);
  }

  SimCluster& cluster_;
  const uint64_t seed_;
  SimMember& member_;
  SimAdmin admin_;
  ServiceRecord record_;
  std::deque<MixedLoad> loads_;
  SimHost next_host_ = 700'000;
  std::string troubles_;
  bool is_filling_ = false;
};

}  // namespace

void try_impairment(SimCluster& cluster, uint64_t seed) {
  cluster.network().observe({});
  cluster.network().observe_arrivals({});
  ImpairmentTrial(cluster, seed).run();
}

}  // namespace kv
