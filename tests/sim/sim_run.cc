#include "tests/sim/sim_run.h"

#include <algorithm>
#include <memory>

#include <sqlite3.h>

#include "libkv/base/contains.h"
#include "libkv/codec/record_codec.h"
#include "libkv/node/formats/key_layout.h"
#include "tests/kit/drawn_thresholds.h"
#include "tests/sim/advice_follower.h"
#include "tests/sim/centre_scenario.h"
#include "tests/sim/impairment_trial.h"
#include "tests/sim/interrupted_change.h"
#include "tests/sim/mishaps.h"
#include "tests/sim/operator_chores.h"
#include "tests/sim/overload_trial.h"
#include "tests/sim/recovery_trials.h"
#include "tests/sim/redis_scenario.h"
#include "tests/sim/relocations.h"
#include "tests/sim/repair_trials.h"
#include "tests/sim/roaming_client.h"
#include "tests/sim/sim_backup.h"
#include "tests/sim/sim_bank.h"
#include "tests/sim/sim_client.h"
#include "tests/sim/sim_command.h"
#include "tests/sim/sim_dumper.h"
#include "tests/sim/sim_watcher.h"
#include "tests/sim/slow_member_trial.h"
#include "tests/sim/transaction_faults.h"
#include "tests/sim/verdict_trial.h"

namespace kv {

namespace {

/// How long a healed cluster may take to become equal.
constexpr Duration kSettleLimit = 180s;
/// The nemesis' faults that pass by themselves have done so after this time.
constexpr Duration kPassingFaultMax = 13s;
constexpr SimHost kFirstClientHost = 200'000;
constexpr SimHost kFirstWatcherHost = 300'000;
constexpr SimHost kBackupHost = 400'000;
constexpr SimHost kDumperHost = 450'000;
constexpr SimHost kFirstRoamingHost = 480'000;
constexpr SimHost kFirstCommandHost = 600'000;

const SimWorld& world_for(const SimRunOptions& options) {
  if (options.world != nullptr) return *options.world;
  return options.only.empty() ? world_of(options.seed) : *find_world("any");
}

/// Returns the classes of faults in place of the world's; empty: the world's.
std::string faults_for(const SimRunOptions& options) {
  const SimWorld& world = world_for(options);
  if (!options.only.empty() || !world.has_mishaps) return options.only;
  return *world.faults != '\0' ? world.faults : draw_mishaps(options.seed);
}

class SimRun {
 public:
  explicit SimRun(const SimRunOptions& options)
      : options_(options),
        world_(world_for(options)),
        faults_(faults_for(options)),
        random_(options.seed),
        cluster_(cluster_options()),
        began_(cluster_.scheduler().now()) {}

  SimRunResult run();

 private:
  SimClusterOptions cluster_options();
  unsigned between(unsigned min, unsigned max);
  void make_clients();
  void begin_transactions();
  void check_intents();
  void finish_clients();
  void read_everything();
  void check_leaves();
  void check_moved_copies();
  SimRunResult result() const;

  bool run_faults();
  bool run_mishaps();
  void run_darkness();
  bool settle();
  bool try_recovery();
  void make_watchers();
  void check_mirrors();
  void try_watches();
  void begin_backups();
  void finish_backups();
  void check_dump(const SimDumper::Dump& dump);
  void finish_dumps();
  void begin_relocations();
  void check_roaming_clients();

  const SimRunOptions options_;
  const SimWorld& world_;
  const std::string faults_;
  Random random_;
  std::string shape_;
  SimCluster cluster_;
  const Instant began_;
  std::unique_ptr<TransactionWorkload> transactions_;
  TransactionFaults step_faults_{cluster_, options_.seed};
  std::vector<std::unique_ptr<SimClient>> clients_;
  std::vector<std::unique_ptr<SimWatcher>> watchers_;
  std::vector<std::unique_ptr<SimTeller>> tellers_;
  std::unique_ptr<SimBackup> backup_;
  std::unique_ptr<SimDumper> dumper_;
  CentreChecker centre_checker_{cluster_};
  std::unique_ptr<RedisScenario> redis_;
  std::vector<std::unique_ptr<SimCommand>> commands_;
  std::optional<OperatorChores> chores_;
  std::unique_ptr<Nemesis> nemesis_;
  std::optional<Relocations> relocations_;
  std::vector<std::unique_ptr<RoamingClient>> roaming_;
  unsigned keys_ = 0;
};

SimClusterOptions SimRun::cluster_options() {
  SimClusterOptions options;
  options.seed = random_.next();
  options.members = between(world_.members_min, world_.members_max);
  options.partitions = random_.chance(0.5) ? 16 : 4;
  options.memory_engine = random_.chance(world_.memory_engine);
  if (options_.faults && random_.chance(world_.clocks_apart_share)) {
    options.clocks_apart = 10s;
    options.drift_max = 1e-3;
  }
  // Drawn apart, so that what a seed draws else stays the same.
  const bool is_any = std::string(world_.name) == "any";
  options.outsiders = is_any && Random(options_.seed ^ 77).chance(0.5) ? 2 : world_.outsiders;
  if (options_.moves) options.outsiders = 2;
  options.tells_breaks = is_any && Random(options_.seed ^ 78).chance(0.5);
  if (world_.has_centres || world_.relocates) options.centres = between(2, 3);
  options.relocates = world_.relocates;
  options.has_late_centre = world_.relocates && random_.chance(0.7);
  if (world_.tries_verdicts) options.centres = 1 + static_cast<unsigned>(options_.seed % 3);
  options.registers = world_.registers;
  options.transactions = world_.transactions;
  options.has_slow_processors = world_.tries_overload;
  options.full_reserve = options.long_walks = world_.tries_impairment;
  options.full_reserve |= world_.disks_stay_full;
  options.hasty_purges = world_.hasty_purges;
  options.all_purge = world_.all_purge;
  options.lone = world_.lone;
  options.grouped = world_.grouped;
  options.grows = world_.grows;
  options.rises = world_.rises;
  options.last_write_wins = world_.last_write_wins;
  options.has_small_budgets = world_.has_small_budgets;
  if (world_.has_centres) options.tells_breaks = random_.chance(0.5);
  if (world_.has_mishaps) {
    options.tells_breaks = random_.chance(0.5);
    options.full_reserve = true;
    options.rises = faults_.find(to_string(FaultClass::raise_copies)) != std::string::npos;
    // Only tables can rot.
    if (faults_.find(to_string(FaultClass::rot)) != std::string::npos)
      options.memory_engine = false;
  }
  if (world_.interrupts_changes) prepare_cluster_for(change_of_seed(options_.seed), &options);
  options.trace = options_.trace;
  options.watched = options_.watched;
  shape_ = std::string(world_.name) + ": " + std::to_string(options.members) + " members, " +
           (options.outsiders > 0 ? std::to_string(options.outsiders) + " more, " : "") +
           (options.centres > 1 ? std::to_string(options.centres) + " data centres, " : "") +
           (options.memory_engine ? "memory" : "lsm") + " engine" +
           (options.tells_breaks ? ", closed sockets" : "") +
           (options.drift_max > 0 ? ", clocks apart" : "");
  return options;
}

unsigned SimRun::between(unsigned min, unsigned max) {
  return min + static_cast<unsigned>(random_.below(max - min + 1));
}

void SimRun::make_clients() {
  const auto count = between(world_.clients_min, world_.clients_max);
  if (clients_.empty()) keys_ = between(world_.keys_min, world_.keys_max);
  if (world_.transactions) begin_transactions();
  Duration pause_max = random_.chance(0.3) ? 10ms : 60ms;
  if (world_.client_pause_max != Duration::zero()) pause_max = world_.client_pause_max;
  for (SimHost i = 0; i < world_.commands; ++i)
    commands_.push_back(
        std::make_unique<SimCommand>(cluster_, kFirstCommandHost + i, random_.next()));
  for (unsigned i = 0; i < count; ++i) {
    SimClientOptions options;
    options.seed = random_.next();
    options.host = kFirstClientHost + static_cast<SimHost>(clients_.size());
    options.keys = keys_;
    options.writes = world_.writes > 0 ? world_.writes : 0.3 + 0.5 * random_.unit();
    options.pause_max = pause_max;
    options.deletes = world_.deletes;
    options.siblings = world_.siblings;
    options.contexts = world_.contexts;
    options.scans = world_.scans;
    options.overrides = world_.overrides;
    options.big_values = world_.big_values;
    options.expiries = world_.expiries;
    options.keyspace = world_.keyspace;
    options.routes = options_.routes;
    options.limits_replies = options_.limits_replies;
    options.sets_deadlines = world_.sets_deadlines;
    options.extension = world_.extension;
    options.only_pauses = world_.only_pauses;
    options.only_restarts = world_.only_restarts;
    options.transactions = transactions_.get();
    options.huge_values = world_.huge_values;
    if (world_.watched) options.ttl_max = 2s;  // No value may expire while mirrors are compared.
    if (!commands_.empty()) options.command = commands_[i % commands_.size()].get();
    clients_.push_back(std::make_unique<SimClient>(cluster_, options));
    clients_.back()->run();
  }
}

void SimRun::begin_transactions() {
  transactions_ = std::make_unique<TransactionWorkload>(cluster_.history(), keys_, world_.expiries,
                                                        world_.ranges, random_.next());
  step_faults_.set_share(options_.faults ? world_.step_faults : 0);
  cluster_.observe_accepts([this](SimHost from, const msg::RegisterStep& accept) {
    transactions_->saw_proposed(accept.record);
    step_faults_.saw_accept(from, accept);
  });
}

/// A settled cluster has no intent on any disk.
void SimRun::check_intents() {
  for (auto& member : cluster_.members()) {
    SimDaemon* node = member->daemon(DaemonKind::node);
    if (node == nullptr) continue;
    for (auto row = node->engine()->iterate(space_range(Space::own)); row->valid(); row->next())
      if (has_intent(row->value()))
        return cluster_.history().violation(member_name(member->number()) + ": an intent is left");
  }
}

void SimRun::finish_clients() {
  for (auto& command : commands_) command->unblock();
  for (auto& client : clients_) client->finish();
  const auto idle = [this] {
    for (const auto& client : clients_)
      if (!client->idle()) return false;
    return true;
  };
  // After a slow link a try may have several times as long as its transfer took.
  const int ticks = cluster_.network().was_throttled() ? 3000 : 100;
  for (int i = 0; i < ticks && !idle(); ++i) cluster_.run_for(100ms);
  if (!idle()) cluster_.history().violation("a client never had its answer");
}

void SimRun::read_everything() {
  SimClient& client = world_.tries_recovery ? *clients_.back() : *clients_.front();
  for (const SimKeyspace& keyspace : cluster_.keyspaces())
    for (unsigned number = 0; number < keys_; ++number) {
      const std::string key = SimClient::key_name(keyspace, number);
      if (keyspace.linearizable) {
        client.read_register(keyspace, key);
        cluster_.run_for(1ms);
        while (!client.idle()) cluster_.run_for(1ms);
        continue;
      }
      client.read_all(keyspace, key);
      cluster_.run_for(1ms);
      while (!client.idle()) cluster_.run_for(1ms);
      const msg::GetDone& got = client.last_get();
      if (got.answer != Answer::ok && got.answer != Answer::not_found) {
        cluster_.history().stale(key + ": cannot be read from all its slots: " +
                                 to_string(got.answer) + ": " + got.detail);
        continue;
      }
      cluster_.history().judge(key, got.record);
    }
}

/// The leaves that writes kept up to date are those that the data gives.
void SimRun::check_leaves() {
  for (auto& member : cluster_.members()) {
    // The kv-node of a removed member may stop while the cluster runs.
    const size_t partitions = cluster_.map().placements.size() * cluster_.map().partitions();
    for (size_t i = 0; i < partitions && member->replica() != nullptr; ++i) {
      (void)member->replica()->checks().check_next();  // Its own check may be running.
      cluster_.run_for(5ms);
    }
    Replica* replica = member->replica();
    if (replica == nullptr) continue;
    if (const uint64_t differing = replica->counters().leaves_differing; differing != 0)
      cluster_.history().violation("member " + std::to_string(member->number()) + ": " +
                                   std::to_string(differing) +
                                   " leaves differ from what the data gives");
  }
}

/// No member keeps records of a partition that has moved away.
void SimRun::check_moved_copies() {
  const MapPointer map = cluster_.newest_map();
  for (auto& member : cluster_.members()) {
    SimDaemon* node = member->daemon(DaemonKind::node);
    if (map == nullptr || node == nullptr || member->replica()->epoch() != map->epoch) continue;
    for (auto row = node->engine()->iterate(space_range(Space::own)); row->valid(); row->next()) {
      const PartitionKey partition = partition_of_key(row->key()).value();
      if (contains(holders_of(map->row(partition)->slots), member->number())) continue;
      return cluster_.history().stale(member_name(member->number()) + ": kept: partition " +
                                      std::to_string(partition.partition) + " has moved away");
    }
  }
}

/// False: stopped at a violation.
bool SimRun::run_faults() {
  constexpr Duration kStep = 500ms;
  for (Duration done{}; done < options_.time; done += kStep) {
    cluster_.run_for(std::min(kStep, options_.time - done));
    if (options_.stop && !cluster_.history().violations().empty()) return false;
  }
  return true;
}

/// Cuts off up to half of the members from each other, from the others and from all clients.
void SimRun::run_darkness() {
  cluster_.run_for(2s);
  const auto members = static_cast<unsigned>(cluster_.members().size());
  std::set<SimHost> dark;
  for (const unsigned count = between(1, members / 2); dark.size() < count;)
    dark.insert(between(1, members));
  const auto cut_off = [&](SimHost other) {
    for (const SimHost host : dark) {
      cluster_.network().cut(host, other);
      cluster_.network().cut(other, host);
    }
  };
  for (SimHost member = 1; member <= members; ++member) cut_off(member);
  for (SimHost client = 0; client < clients_.size(); ++client) cut_off(kFirstClientHost + client);
  cluster_.wait_judge().begin(std::move(dark));
  cluster_.run_for(options_.time);
  cluster_.wait_judge().end(cluster_.scheduler().now());
  cluster_.network().heal_all();
}

/// Returns false if the advice has not led to a settled cluster.
bool SimRun::run_mishaps() {
  SimAdmin admin(cluster_, random_.next());
  Mishaps mishaps(*nemesis_, admin, cluster_);
  std::optional<AdviceFollower> advised;
  if (world_.interrupts_changes) {
    advised.emplace(admin, cluster_, random_.next(), true);
    shape_ += "; " + InterruptedChange(mishaps, *advised, admin, cluster_, random_.next())
                         .run(change_of_seed(options_.seed));
  } else {
    nemesis_->start();
    mishaps.run(options_.time);
    nemesis_->stop();
    advised.emplace(admin, cluster_, random_.next());
  }
  AdviceFollower& follower = *advised;
  // The clients go on while the operator takes the first steps.
  cluster_.scheduler().after(8s, [this] {
    for (auto& client : clients_) client->finish();
  });
  const Instant calm =
      cluster_.scheduler().now() + (world_.interrupts_changes ? 0s : kPassingFaultMax);
  if (!follower.follow_until_settled()) return false;
  if (cluster_.scheduler().now() < calm) {
    cluster_.scheduler().run_until(calm);
    if (!follower.follow_until_settled()) return false;
  }
  // The cluster must now serve everything, with whatever kv-status has not asked to repair.
  const MapPointer map = cluster_.newest_map();
  std::set<MemberNumber> others;
  for (const auto& member : cluster_.members()) {
    if (map->member(member->number()) != nullptr) continue;
    member->switch_off();
    others.insert(member->number());
  }
  finish_clients();
  cluster_.leave_out(std::move(others));
  cluster_.renew_keyspaces();
  for (auto& client : clients_) client->run();
  cluster_.run_for(1s);
  finish_clients();
  return follower.follow_until_settled();
}

bool SimRun::settle() {
  std::string why;
  if (cluster_.settle(kSettleLimit, &why)) return true;
  cluster_.history().stale("not settled after " +
                           std::to_string(static_cast<int>(seconds_of(kSettleLimit))) +
                           " s: " + why);
  return false;
}

/// Returns false after a violation. New clients are needed, as the coordinators change.
bool SimRun::try_recovery() {
  const auto use = [this] {
    make_clients();
    cluster_.run_for(5s);
    finish_clients();
  };
  RecoveryTrials trials(cluster_, random_.next());
  if (!trials.change_addresses()) return false;
  finish_clients();
  use();
  return !world_.tries_new_voters || (settle() && trials.replace_voters(use));
}

/// Each keyspace gets a watcher of all its keys, and one of three single keys.
void SimRun::make_watchers() {
  for (const SimKeyspace& keyspace : cluster_.keyspaces()) {
    if (world_.transactions && !keyspace.linearizable) continue;
    WatchTarget target;
    target.keyspace = keyspace.name;
    for (int i = 0; i < 2; ++i) {
      const SimHost host = kFirstWatcherHost + static_cast<SimHost>(watchers_.size());
      watchers_.push_back(
          std::make_unique<SimWatcher>(cluster_, host, keyspace, target, random_.next()));
      target.keys = {SimClient::key_name(keyspace, 0), SimClient::key_name(keyspace, 1),
                     SimClient::key_name(keyspace, 2)};
    }
  }
}

void SimRun::check_mirrors() {
  // This outlasts a watcher's longest pause, a poll that was lost, and one that waits.
  cluster_.run_for(20s);
  SimClient& client = *clients_.front();
  for (const auto& watcher : watchers_)
    for (unsigned number = 0; number < keys_; ++number) {
      const std::string key = SimClient::key_name(watcher->keyspace(), number);
      if (!watcher->watches(key)) continue;
      const Record* stored = nullptr;
      for (int tries = 0; stored == nullptr && tries < 5; ++tries) {
        client.read_all(watcher->keyspace(), key);
        cluster_.run_for(1ms);
        while (!client.idle()) cluster_.run_for(1ms);
        const msg::GetDone& got = client.last_get();
        if (got.answer == Answer::ok || got.answer == Answer::not_found) stored = &got.record;
      }
      if (stored == nullptr) return cluster_.history().stale(key + ": cannot be read");
      watcher->check(key, *stored);
    }
}

/// Only the last writes before a rest can show that a watcher misses some, so there are several.
void SimRun::try_watches() {
  for (int rests = 0; rests < 3; ++rests) {
    for (auto& client : clients_) client->run();
    cluster_.run_for(3s);
    finish_clients();
    if (!settle()) return;
    check_mirrors();
  }
}

void SimRun::begin_backups() {
  backup_ = std::make_unique<SimBackup>(cluster_, kBackupHost, random_.next());
  for (SimHost i = between(2, 6); i > 0; --i)
    tellers_.push_back(std::make_unique<SimTeller>(cluster_, kBackupHost + i, random_.next()));
}

/// In a healed cluster, a backup must become whole while the transfers go on.
void SimRun::finish_backups() {
  const uint64_t before = backup_->whole();
  for (int i = 0; i < 600 && backup_->whole() == before; ++i) cluster_.run_for(100ms);
  if (backup_->whole() == before) cluster_.history().stale("no backup becomes whole");
  backup_->finish();
  for (const auto& teller : tellers_) teller->finish();
  // This outlasts a teller's last read and write.
  cluster_.run_for(5s);
}

void SimRun::check_dump(const SimDumper::Dump& dump) {
  const Keyspace& keyspace = *dump.keyspace;
  History& history = cluster_.history();
  history.saw_backup(keyspace.name, keyspace.w, dump.began, dump.rows);
  centre_checker_.saw_backup(keyspace, dump.began, dump.rows);
  for (std::string& what : cluster_.linear_history().unsaved(keyspace.name, dump.began, dump.rows))
    history.stale(std::move(what));
}

/// In a healed cluster, a dump must be complete.
void SimRun::finish_dumps() {
  const auto checked = [this] { return cluster_.history().figures().backups_checked; };
  const uint64_t before = checked();
  for (int i = 0; i < 600 && checked() == before; ++i) cluster_.run_for(100ms);
  if (checked() == before) cluster_.history().stale("no dump is complete");
  dumper_->finish();
}

void SimRun::begin_relocations() {
  relocations_.emplace(cluster_, nemesis_->destroys() ? 2 : 1, random_.next());
  for (SimHost i = 0; i < 4 && !world_.transactions; ++i)
    roaming_.push_back(std::make_unique<RoamingClient>(cluster_, centre_checker_,
                                                       kFirstRoamingHost + i, random_.next()));
}

void SimRun::check_roaming_clients() {
  for (const auto& client : roaming_) client->read_all_keys();
  for (int i = 0; i < 600 && !std::ranges::all_of(roaming_, &RoamingClient::is_done); ++i)
    cluster_.run_for(100ms);
  if (!std::ranges::all_of(roaming_, &RoamingClient::is_done))
    cluster_.history().stale("a key with local quorums cannot be read from all its replicas");
}

SimRunResult SimRun::run() {
  if (const Status formed = cluster_.form(); !formed) {
    cluster_.history().violation("the cluster did not form: " + formed.error().what);
    return result();
  }
  make_clients();
  if (world_.has_chores) chores_.emplace(cluster_, world_.keyspace, random_.next());
  if (world_.watched) make_watchers();
  if (world_.backed_up) begin_backups();
  if (world_.dumped || options_.dumps)
    dumper_ =
        std::make_unique<SimDumper>(cluster_, kDumperHost, random_.next(),
                                    [this](const SimDumper::Dump& dump) { check_dump(dump); });
  if (world_.has_gateways)
    redis_ = std::make_unique<RedisScenario>(
        cluster_, RedisScenario::Options{random_.next(), world_.cache_share, options_.faults});
  if (!world_.has_centres)
    nemesis_ = std::make_unique<Nemesis>(cluster_, random_.next(), world_, faults_);
  if (nemesis_ && options_.faults && !world_.has_mishaps && !world_.goes_dark) {
    if (nemesis_->destroys()) cluster_.history().set_copies_lost(1);
    if (nemesis_->beyond_budget()) cluster_.history().judge_falsehood_only();
    nemesis_->start();
  }
  if (world_.relocates) begin_relocations();
  if (options_.faults && world_.has_mishaps) {
    if (!run_mishaps()) return result();
  } else if (options_.faults && world_.goes_dark) {
    run_darkness();
  } else if (world_.has_centres) {
    run_centres(cluster_, centre_checker_,
                {random_.next(), options_.time, options_.faults, options_.stop});
    if (options_.stop && !cluster_.history().violations().empty()) return result();
  } else {
    if (!run_faults()) return result();
    step_faults_.set_share(0);
    nemesis_->stop_and_heal();
  }
  if (world_.tries_recovery && !try_recovery()) return result();
  if (relocations_) relocations_->finish();
  for (const auto& client : roaming_) client->finish();
  finish_clients();
  if (backup_) finish_backups();
  if (redis_) redis_->finish();
  if (chores_) chores_->finish();
  if (dumper_) finish_dumps();
  if (settle() && world_.watched) {
    check_mirrors();
    try_watches();
  }
  if (transactions_) check_intents();
  read_everything();
  check_roaming_clients();
  if (transactions_) transactions_->check();
  for (const std::string& what : cluster_.linear_history().violations())
    cluster_.history().violation(what);
  if (redis_) redis_->check();
  check_leaves();
  check_moved_copies();
  if (world_.tries_repair) try_repair(cluster_);
  if (world_.tries_damage) try_damage(cluster_, random_.next());
  if (world_.tries_overload) try_overload(cluster_, options_.seed);
  if (world_.tries_impairment) try_impairment(cluster_, options_.seed);
  if (world_.tries_slow_member) try_slow_member(cluster_, options_.seed);
  if (world_.tries_verdicts) try_verdicts(cluster_, options_.seed);
  return result();
}

SimRunResult SimRun::result() const {
  SimRunResult result;
  auto& cluster = const_cast<SimCluster&>(cluster_);
  result.trace_hash = cluster.trace().hash();
  result.simulated = cluster.scheduler().now() - began_;
  result.shape = shape_ + (nemesis_ && options_.faults ? "; " + nemesis_->classes() : "");
  if (relocations_) result.shape += "; " + relocations_->shape();
  if (redis_) result.shape += "; " + redis_->shape();
  if (!lowered_thresholds().empty()) result.shape += ";" + lowered_thresholds();
  result.figures = cluster.history().figures();
  if (nemesis_) result.faults = nemesis_->counts();
  const SimNetwork::Counters& network = cluster.network().counters();
  result.faults[static_cast<size_t>(FaultClass::loss)] = network.lost;
  result.faults[static_cast<size_t>(FaultClass::duplication)] = network.duplicated;
  result.faults[static_cast<size_t>(FaultClass::straggling)] = network.straggled;
  result.violations = cluster.history().violations();
  return result;
}

}  // namespace

SimRunResult run_seed(const SimRunOptions& options) {
  // SQLite's own randomness, so that a seed repeats.
  sqlite3_initialize();
  sqlite3_test_control(SQLITE_TESTCTRL_PRNG_SEED, static_cast<int>(options.seed | 1),
                       static_cast<sqlite3*>(nullptr));
  // Those scenarios measure speed, which the values of production are there to provide.
  const bool draws = options.draws_thresholds && !world_for(options).tries_overload &&
                     !world_for(options).tries_impairment && !world_for(options).tries_verdicts;
  Thresholds values = draws ? draw_thresholds(options.seed, world_for(options).favoured_thresholds)
                            : kDefaultThresholds;
  // Its watches have a deadline, which one get at a time cannot meet over a long link.
  if (world_for(options).has_centres)
    values.watch_gets_at_once = kDefaultThresholds.watch_gets_at_once;
  // A replica that forgets its puts within one pause must leave a strict retry in doubt.
  if (world_for(options).only_pauses) values.dropped_puts = kDefaultThresholds.dropped_puts;
  const ScopedThresholds drawn(values);
  return SimRun(options).run();
}

}  // namespace kv
