#include "tests/sim/slow_member_trial.h"

#include <deque>

#include "libkv/command/report_path.h"
#include "tests/sim/sim_application.h"

namespace kv {

namespace {

/// The writers record their results here. Each period of the trial resets it.
struct Observations {
  /// The shared keys are new in each period, so that siblings of earlier ones do not count.
  unsigned period = 0;
  uint64_t puts = 0, slow_puts = 0, shared_reads = 0, reads_with_siblings = 0;
};

/// Makes one request at a time: a put or a get, of one of its own keys or of a shared one.
class CheckingWriter final : public SimApplication {
 public:
  CheckingWriter(SimCluster& cluster, const SimApplicationOptions& options, Observations& seen)
      : SimApplication(cluster, options), seen_(seen) {
    run();
  }

 private:
  Instant own_wake() const override { return is_busy_ ? Instant::max() : next_; }

  void advance(Instant now) override {
    if (is_busy_ || now < next_) return;
    is_busy_ = true;
    const bool is_shared = random().chance(0.4);
    const std::string key =
        (is_shared ? "shared/" + std::to_string(seen_.period) : std::to_string(options().host)) +
        "/" + std::to_string(random().below(is_shared ? 6 : 12));
    random().chance(0.7) ? put(key, is_shared, now) : get(key, is_shared);
  }
  template <typename Request>
  static Request request_for(const std::string& key) {
    Request request;
    request.keyspace = "default";
    request.key = SharedBytes(key);
    request.time_left = 5s;
    return request;
  }
  void put(const std::string& key, bool is_shared, Instant now) {
    auto put = request_for<msg::ClientPut>(key);
    put.put = client().next_put_id();
    const std::string value = std::to_string(options().host) + "/" + std::to_string(++values_);
    put.value = SharedBytes(value);
    client().start(std::move(put), [=, this](const ClientReply& reply) {
      end(std::get<msg::PutDone>(reply).answer == Answer::ok, "a put of " + key + " has failed");
      if (!is_shared) last_values_[key] = value;
      ++seen_.puts;
      if (cluster().scheduler().now() - now > 25ms) ++seen_.slow_puts;
    });
  }
  void get(const std::string& key, bool is_shared) {
    client().start(request_for<msg::ClientGet>(key), [=, this](const ClientReply& reply) {
      const std::vector<Sibling>& siblings = std::get<msg::GetDone>(reply).record.siblings;
      const auto is_last = [&](const Sibling& each) {
        return each.value.view() == last_values_.at(key);
      };
      end(!last_values_.contains(key) || std::ranges::any_of(siblings, is_last),
          "the last acknowledged put of " + key + " is lost");
      if (!is_shared || !key.starts_with("shared/" + std::to_string(seen_.period) + "/")) return;
      ++seen_.shared_reads;
      if (siblings.size() > 1) ++seen_.reads_with_siblings;
    });
  }
  void end(bool is_right, const std::string& otherwise) {
    if (!is_right) cluster().history().violation(otherwise);
    is_busy_ = false;
    next_ = cluster().scheduler().now() + Duration(random().below(8'000'000));
  }

  Observations& seen_;
  std::map<std::string, std::string> last_values_;
  uint64_t values_ = 0;
  bool is_busy_ = false;
  Instant next_{};
};

class SlowMemberTrial {
 public:
  SlowMemberTrial(SimCluster& cluster, uint64_t seed)
      : cluster_(cluster), random_(seed), member_(minting_member()) {}

  void run() {
    for (const auto& member : cluster_.members())
      member->shift_wall(Duration(random_.below(400'000'000)) - 200ms);
    cluster_.run_for(5s);
    start_writers();
    observe("at first", 0);

    const size_t others = cluster_.members().size() - 1;
    set_slow(true);
    await_verdicts(others, 15s);
    observe("while it is skipped", others);
    const bool is_lww = cluster_.map().keyspace("default")->last_write_wins;
    expect((seen_.slow_puts * 50 > seen_.puts) == is_lww,
           std::to_string(seen_.slow_puts) + " of " + std::to_string(seen_.puts) + " puts wait");
    set_slow(false);
    await_verdicts(0, 15s);
    observe("after its recovery", 0);

    set_slow(true);
    await_verdicts(others, 15s);
    set_slow(false);
    cluster_.run_for(14s);
    expect(verdicts() == others, "the verdict after a relapse is too short");
    await_verdicts(0, 10s);
    observe("in the end", 0);
  }

 private:
  SimMember& any_member() { return *cluster_.members()[random_.below(cluster_.members().size())]; }

  /// With few partitions, some members mint nothing, and no put would have to skip them.
  SimMember& minting_member() {
    const MapPointer map = cluster_.newest_map_sent();
    const auto mints = [&map](const SimMember& member) {
      return std::ranges::any_of(map->placements[0].table, [&](const PartitionRow& row) {
        return row.slots[0].owner == member.number();
      });
    };
    SimMember* member = &any_member();
    while (!mints(*member)) member = &any_member();
    return *member;
  }

  MemberNumber healthy_member() {
    const size_t count = cluster_.members().size();
    return static_cast<MemberNumber>((member_.number() + random_.below(count - 1)) % count + 1);
  }

  /// In some runs, one coordinator gets all requests, and no other one has traffic to judge by.
  void start_writers() {
    const bool is_one_coordinator = random_.chance(0.3);
    const MemberNumber common = healthy_member();
    for (SimHost host = 800'000; host < 800'004; ++host) {
      SimApplicationOptions options;
      options.host = host;
      options.seed = random_.next();
      options.routes = !is_one_coordinator && random_.chance(0.5);
      // A client without routing keeps its coordinator, however slow that is.
      options.listed = {is_one_coordinator ? common
                        : options.routes   ? any_member().number()
                                           : healthy_member()};
      options.is_daemon = true;
      writers_.emplace_back(cluster_, options, seen_);
    }
  }

  void set_slow(bool is_slow) {
    ++*phase_;
    if (is_slow) keep_pausing();
  }
  void keep_pausing() {
    for (const DaemonKind kind : kAllDaemons) member_.stall(kind, 90ms);
    cluster_.scheduler().after(100ms, [this, phase = phase_, began = *phase_] {
      if (*phase == began) keep_pausing();
    });
  }

  /// Returns the number of other coordinators that pass the member over.
  size_t verdicts() {
    size_t count = 0;
    for (const auto& each : cluster_.members()) {
      if (each.get() == &member_) continue;
      const Report status = cluster_.ask(*each, DaemonKind::coordinator, "coordinator");
      for (const Report& member : elements_at(status, {"skipped"})) {
        ++count;
        expect(member.as_unsigned() == member_.number(), "a healthy member is skipped");
      }
    }
    return count;
  }
  void await_verdicts(size_t count, Duration limit) {
    const Instant end = cluster_.scheduler().now() + limit;
    while (verdicts() != count && cluster_.scheduler().now() < end) cluster_.run_for(250ms);
    expect(verdicts() == count,
           "the coordinators that skip it are not " + std::to_string(count) + " in time");
  }

  void observe(const std::string& when, size_t expected_verdicts) {
    // A client with little load hears of a verdict with its next probe.
    cluster_.run_for(6s);
    seen_ = {seen_.period + 1};
    cluster_.run_for(5s);
    expect(verdicts() == expected_verdicts, "the verdict is not steady " + when);
    expect(seen_.shared_reads > 0 && seen_.reads_with_siblings == 0,
           std::to_string(seen_.reads_with_siblings) + " of " + std::to_string(seen_.shared_reads) +
               " gets see siblings of plain puts " + when);
  }

  void expect(bool holds, const std::string& otherwise) {
    if (!holds) cluster_.history().violation(member_name(member_.number()) + ": " + otherwise);
  }

  SimCluster& cluster_;
  Random random_;
  SimMember& member_;
  Observations seen_;
  std::deque<CheckingWriter> writers_;
  const std::shared_ptr<unsigned> phase_ = std::make_shared<unsigned>();
};

}  // namespace

void try_slow_member(SimCluster& cluster, uint64_t seed) {
  cluster.network().observe({});
  cluster.network().observe_arrivals({});
  SlowMemberTrial(cluster, seed).run();
}

}  // namespace kv
