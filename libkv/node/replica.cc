#include "libkv/node/replica.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "libkv/base/assert.h"
#include "libkv/base/limits.h"
#include "libkv/base/planted.h"
#include "libkv/node/formats/node_limits.h"

namespace kv {

Result<std::unique_ptr<Replica>> Replica::open(Environment& environment, Engine& engine,
                                               MetaStore& meta, MemberNumber member,
                                               const ReplicaSettings& settings,
                                               ReplicaAnswers& answers, ReplicaSignals& signals) {
  KV_ASSERT(member != 0);
  const Instant deadline = environment.clock.now() + settings.judgement_wait_max;
  KV_ASSIGN(Incarnation incarnation,
            Incarnation::start(meta, engine.recovery(), environment.entropy, deadline));
  const uint64_t start_number = incarnation.start_number();
  std::unique_ptr<Replica> replica(new Replica(environment, engine, meta, member, settings, answers,
                                               signals, std::move(incarnation)));
  ReplicaCore& core = replica->core_;
  UnreadableRows unread;
  KV_ASSIGN(core.partitions.rounds, Rounds::load(engine, &unread));
  KV_ASSIGN(core.partitions.refilling, Refilling::load(engine, &unread));
  KV_ASSIGN(core.partitions.owed, Owed::load(engine, start_number, &unread));
  core.partitions.hint_tally.begin(
      engine, core.store.tasks,
      [self = replica.get()](const Status& counted, const UnreadableHints& unreadable) {
        self->core_.on_unreadable_hints(unreadable);
        if (counted) return self->promotion_.look();
        self->core_.environment.log.error("hints_unreadable", {{"why", counted.error().what}});
      });
  KV_TRY(replica->damage_.mark(engine.recovery().corruption, unread));
  if (!core.store.drops_leaves) core.store.leaves.start();
  KV_ASSIGN(core.promises, Promises::open(meta, [&core](MetaTransaction rows, auto done) {
              core.store.commit(std::move(rows), std::move(done));
            }));
  return replica;
}

Replica::Replica(Environment& environment, Engine& engine, MetaStore& meta, MemberNumber member,
                 const ReplicaSettings& settings, ReplicaAnswers& answers, ReplicaSignals& signals,
                 Incarnation incarnation)
    : core_(environment, engine, meta, member, settings, answers, signals, std::move(incarnation)),
      writes_(core_),
      reads_(core_),
      scans_(core_),
      polls_(core_, [this] { return !intents_.is_walking(); }),
      trees_(core_),
      hints_(core_),
      owed_(core_),
      damage_(core_),
      promotion_(core_, writes_),
      moved_(core_),
      dropped_(core_),
      purges_(core_),
      registers_(core_),
      mending_(core_),
      checks_(core_),
      gate_(limits::map_waiters_max),
      waiting_(core_.settings.waiting_bytes_max) {}

void Replica::set_map(MapPointer map) {
  KV_ASSERT(map != nullptr);
  if (map->epoch <= core_.epoch() || map->epoch < newest_epoch_) return;
  newest_epoch_ = map->epoch;
  if (copy_target_.pins_map()) return copy_target_.when_map_is_free([this, map] { set_map(map); });
  KV_ASSERT(!core_.partitions.map || core_.partitions.map->partition_bits == map->partition_bits);
  core_.partitions.note_new_standings(*map, core_.now());
  const MapPointer before = core_.partitions.map;
  core_.partitions.set_map(std::move(map));
  damage_.settle_pending();
  purges_.keep_up(before);
  core_.store.leaves.set_partitions(core_.partitions.map->partition_bits, core_.partitions.held());
  core_.partitions.filling.set_map(*core_.partitions.map, core_.partitions.member);
  owed_.return_to_rounds();
  owed_.forgive_who_left();
  moved_.look();
  dropped_.look();
  if (!before) intents_.begin();
  recount_.look();
  promotion_.look();
  gate_.reached(core_.epoch());
}

void Replica::on_tick() {
  census_.on_tick();
  const Instant now = core_.now();
  core_.clients.on_time(now);
  core_.incarnation.on_time(now);
  core_.draw_incarnation_if_due();
  core_.partitions.doubt_is_overdue = now - doubt_began_ >= core_.settings.judgement_wait_max;
  gate_.on_time(now);
  if (gate_.waiting() > 0 && wanted_ > core_.epoch()) core_.signals.map_wanted(wanted_);
  promotion_.on_time(now);
  hint_expiry_.on_time(purges_.old_enough());
  moved_.on_time(now);
  if (core_.partitions.map) dropped_.on_time(now);
  if (core_.partitions.map) purges_.on_time();
  if (core_.partitions.map) {
    recount_.on_time();
    core_.store.engine.note_live_bytes(live_bytes());
  }
  (void)core_.store.note_damage();
  if (core_.partitions.map) damage_.settle_pending();
  core_.store.leaves.check_doubted();
  if (core_.partitions.map) mending_.on_time();
  if (now >= next_retry_) {
    next_retry_ = now + limits::unreadable_retry_interval;
    core_.store.leaves.retry_unreadable();
    core_.partitions.hint_tally.retry_count();
  }
  checks_.on_time(now);
  polls_.on_time(now);
  intents_.on_time(now);
  copy_target_.on_time(now);
}

void Replica::on_start_judged(bool known) {
  core_.incarnation.judge(known);
  core_.draw_incarnation_if_due();
}

void Replica::begin_in_doubt(bool has_counted) {
  core_.partitions.in_doubt = true;
  core_.partitions.doubt_is_overdue = false;
  core_.partitions.has_counted = has_counted;
  core_.partitions.life = core_.random.next() | 1;
  doubt_began_ = core_.now();
}

void Replica::end_doubt(Epoch epoch) {
  core_.partitions.in_doubt = false;
  damage_.note_verdict(epoch);
  if (core_.partitions.map) purges_.keep_up(nullptr);
}

void Replica::note_behind(std::function<void(const Status&)> done) {
  begin_in_doubt(false);
  if (core_.store.stopping) return done(fail(ErrorKind::unavailable, "the node is stopping"));
  if (!core_.incarnation.is_new() && core_.incarnation.on_amnesia())
    core_.draw_incarnation_if_due();
  if (const Status marked = damage_.mark_all_refilling(); !marked) return done(marked);
  core_.store.durable.when_all_durable(std::move(done));
}

void Replica::accept_loss(const std::vector<PartitionKey>& partitions,
                          const std::set<PartitionKey>& whole_elsewhere) {
  for (const PartitionKey& partition : partitions) {
    core_.partitions.refilling.accept_loss(partition);
    core_.partitions.refilling.note_whole_elsewhere(
        partition, whole_elsewhere.contains(partition) && !KV_PLANTED(adopt_beside_whole_copies));
  }
  mending_.accept_loss(partitions);
  if (core_.partitions.map) purges_.keep_up(nullptr);
}

// The moment that the mint names, by this process's clock. One of an earlier run is past.
Duration Replica::time_left(const msg::Mint& request) {
  if (request.until.run == 0 || KV_PLANTED(mint_when_late)) return request.time_left;
  const Instant now = core_.now();
  return core_.instant_of(request.until).value_or(now) - now;
}

// Upkeep.

std::map<PartitionKey, bool> Replica::lacking() const {
  std::map<PartitionKey, bool> copies;
  for (const auto& [copy, changed] : core_.partitions.refilling.returning()) copies[copy] = true;
  for (const PartitionKey& copy : core_.partitions.refilling.list()) copies[copy] = false;
  return copies;
}

ReplicaCounters Replica::counters() const {
  ReplicaCounters counters = core_.counters;
  counters.hints = core_.partitions.hint_tally.count();
  counters.hints_unreadable = core_.partitions.hint_tally.unreadable();
  counters.hint_bytes = core_.partitions.hint_tally.bytes();
  counters.owed = core_.partitions.owed.size();
  counters.filling = core_.partitions.filling.list().size();
  counters.refilling =
      core_.partitions.refilling.list().size() + core_.partitions.refilling.returning().size();
  counters.trees_ready = core_.store.leaves.ready();
  counters.keys = core_.store.leaves.keys();
  counters.trees_stored = core_.store.leaves.stored();
  counters.trees_building = core_.store.leaves.building();
  counters.tree_walks = core_.store.leaves.walks();
  counters.trees_unreadable = core_.store.leaves.unreadable();
  counters.watchers = polls_.waiting();
  counters.waiting_for_map = gate_.waiting();
  counters.waiting_for_room = core_.store.write_gate.waiting();
  return counters;
}

std::map<PlacementId, RecordAmount> Replica::dead_records() {
  std::map<PlacementId, RecordAmount> all;
  const WallTime now = core_.expiry_time();
  for (const PartitionKey& partition : held())
    for (const auto& [keyspace, tally] : core_.partitions.tally.of(partition))
      if (const RecordAmount dead = tally.dead_by(now); dead.records > 0)
        all[partition.placement].add(dead);
  return all;
}

uint64_t Replica::live_bytes() const {
  constexpr uint64_t kHintKeyBytes = 48, kLeafRowBytes = 24, kPartitionRowsBytes = 64;
  const PartitionStates& states = core_.partitions;
  const uint64_t hints = states.hint_tally.bytes() + states.hint_tally.count() * kHintKeyBytes;
  // A leaf has a row if some key hashes to it.
  const auto partitions = static_cast<double>(core_.store.leaves.ready() + 1);
  const double leaves =
      std::ldexp(partitions, static_cast<int>(MerkleTree::kLeafBits - states.map->partition_bits));
  const double used =
      -leaves * std::expm1(-static_cast<double>(core_.store.leaves.keys()) / leaves);
  const auto rows = static_cast<uint64_t>(used * kLeafRowBytes + partitions * kPartitionRowsBytes);
  if (!recount_.is_pending() && states.hint_tally.is_counted())
    return states.tally.bytes() + hints + rows;
  // Until the records are counted again, all that the start found is taken for live.
  const int64_t records = static_cast<int64_t>(bytes_at_start_) + states.tally.growth();
  return static_cast<uint64_t>(std::max<int64_t>(records, 0)) + hints + rows;
}

void Replica::stop(std::function<void(const Status&)> stopped) {
  core_.store.stopping = true;
  core_.store.durable.when_all_durable([this, stopped = std::move(stopped)](const Status& durable) {
    if (!durable) return stopped(durable);
    MetaTransaction flag = core_.incarnation.stop(core_.store.durable.last_applied());
    if (flag.empty()) return stopped({});
    core_.store.commit(std::move(flag), stopped);
  });
}

}  // namespace kv
