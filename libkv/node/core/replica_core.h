// The parts of a replica (writes, reads, scans, …) share this: the state of its partitions, the way
// to its store, and the rest. Replica owns it. Lives on the loop's thread.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>

#include "libkv/base/environment.h"
#include "libkv/base/limits.h"
#include "libkv/base/planted.h"
#include "libkv/base/random.h"
#include "libkv/base/task_group.h"
#include "libkv/base/thresholds.h"
#include "libkv/codec/msgpack_writer.h"
#include "libkv/node/core/client_load.h"
#include "libkv/node/core/incarnation.h"
#include "libkv/node/core/key_turns.h"
#include "libkv/node/core/lock_space.h"
#include "libkv/node/core/promises.h"
#include "libkv/node/core/put_memory.h"
#include "libkv/node/core/replica_answers.h"
#include "libkv/node/formats/node_limits.h"
#include "libkv/node/partitions/partition_states.h"
#include "libkv/node/store/change_ring.h"
#include "libkv/node/store/replica_store.h"

namespace kv {

struct ReplicaSettings {
  Durability durability = Durability::always;
  size_t value_bytes_max = limits::value_bytes_max_default;
  size_t siblings_max = limits::siblings_max;
  size_t siblings_bytes_max = limits::siblings_bytes_max;
  uint64_t hint_bytes_max = limits::hint_bytes_max_default;
  Duration check_interval = limits::partition_check_interval;
  Duration map_wait_max = limits::map_wait_max;
  Duration judgement_wait_max = limits::judgement_wait_max;
  size_t parked_steps_max = limits::parked_steps_max;
  /// Of keys and values of writes that wait, for room or for their key's turn.
  size_t waiting_bytes_max = limits::waiting_bytes_max;
  Duration purge_age = limits::purge_age;
  Duration purge_sweep_interval = limits::purge_sweep_interval;
  uint64_t purge_dead_min = limits::purge_dead_min;
  size_t clock_pairs_max = limits::clock_pairs_max;
  /// A page of a scan has a block of each source of each partition while it is read.
  size_t scan_pages_at_once = limits::scan_pages_at_once;
  /// An asker that leaves so much untaken gets no page of a scan.
  size_t untaken_bytes_max = thresholds.untaken_bytes;
  size_t change_ring_keys = limits::change_ring_keys;
  /// A table of a copied partition ends at about so many keys. Each needs 64 bytes of memory until
  /// then.
  size_t copied_table_keys = 100'000;
  /// Divides purge_age, and the pauses of the recount after a restart, of the checks after damage
  /// and of the census. The daily sweep and the routine checks begin at random places, so it leaves
  /// them alone: tests would meet them by chance.
  uint32_t timer_speedup = 1;
};

struct ReplicaCounters {
  uint64_t mints = 0, merges = 0, merges_unchanged = 0;
  uint64_t reads = 0, reads_on_disk = 0, scan_pages = 0;
  uint64_t refused = 0;  ///< What coordinators and exchanges of copies asked, and did not get.
  uint64_t refused_stale_round = 0;
  uint64_t prepares = 0, accepts = 0;
  uint64_t writes_shed = 0, puts_near_sibling_limit = 0;
  uint64_t hints_refused = 0, hints_struck = 0, hints_grown = 0, hints_promoted = 0;
  uint64_t purged = 0, clocks_trimmed = 0, values_stripped = 0;
  uint64_t leaves_differing = 0;
  uint64_t records_ingested = 0;
  // Of this moment.
  uint64_t hints = 0, hints_unreadable = 0, hint_bytes = 0, owed = 0, refilling = 0, filling = 0;
  uint64_t keys = 0, trees_ready = 0, trees_stored = 0, trees_building = 0, tree_walks = 0,
           trees_unreadable = 0;
  uint64_t waiting_for_map = 0, waiting_for_room = 0, watchers = 0;
};

struct ReplicaCore {
  ReplicaCore(Environment& the_environment, Engine& the_engine, MetaStore& the_meta,
              MemberNumber the_member, const ReplicaSettings& the_settings,
              ReplicaAnswers& the_answers, ReplicaSignals& the_signals,
              Incarnation the_incarnation);

  Epoch epoch() const { return partitions.epoch(); }
  Instant now() { return environment.clock.now(); }
  /// The time by which values expire: 1970 while the time is disputed.
  WallTime expiry_time() { return time_is_disputed ? WallTime() : environment.clock.wall(); }
  /// The present, as it is told to coordinators.
  msg::NodeTime time() { return {run, now() - began}; }
  /// A moment that a coordinator named. None: it is of another run.
  std::optional<Instant> instant_of(const msg::NodeTime& time) const {
    return time.run == run ? std::optional(began + time.at) : std::nullopt;
  }

  /// Every put that this member has had of the partition since then is known.
  Instant remembers_since(const PartitionKey& partition) const;
  /// The puts whose siblings `before` shows and `after` does not are remembered.
  void note_dropped(KeyspaceId keyspace, BytesView key, const Record& before, const Record& after);

  /// Tells watchers of a write. A round that only accepts a linearizable value again is no change;
  /// otherwise a watcher's own gets would wake it. A new change in an intent counts, because it may
  /// be committed without another write here.
  void note_written(KeyspaceId keyspace, BytesView key, const Record& before, const Record& after) {
    if (changes.run() == 0) return;
    const bool is_locked = after.intent && after.intent->change &&
                           !(before.intent.is_of(after.intent->attempt) && before.intent->change) &&
                           !KV_PLANTED(txn_intent_wakes_nobody);
    if (after.kind != RecordKind::linearizable || is_locked ||
        version_of(before, 0) != version_of(after, 0))
      changes.add(keyspace, key);
  }

  /// Keeps `intents` and `ended_intents` up to date with a write of own data.
  void note_intent(const std::string& engine_key, const Record& before, const Record& after);
  /// Call it when data is lost, so that watchers and backups read their keys again.
  void forget_changes() {
    changes.switch_off();
    ended_intents.switch_off();
  }
  /// Returns an empty batch, with the memory of the last small one that keep_batch() was given.
  WriteBatch take_batch();
  void keep_batch(WriteBatch batch);
  /// Adds the record to the batch, and returns its encoded size.
  size_t put_record(const std::string& engine_key, const StoredRecord& stored, WriteBatch* batch);
  /// Replaces a record of own data, or removes it if `after` is null, and updates the leaves, the
  /// tally and `intents`. `before_bytes` is the size of the value that `before` was decoded from.
  /// REQUIRES: it is the key's turn. Errors: the engine's.
  Status replace_record(const std::string& engine_key, const StoredRecord& before,
                        size_t before_bytes, const StoredRecord* after);
  /// Drops ranges of own data and leaves, one after the other. Errors: the engine's.
  Status drop(const std::vector<KeyRange>& ranges);
  /// Drops the own data of a partition, its leaves first: without their data they would be
  /// believed. Errors: the engine's.
  Status drop_copy(const PartitionKey& partition);

  /// Own data could not be read. If it is damaged, the whole copy is read through, so that it
  /// counts as refilling, and not as one that is merely behind.
  void note_unread(const PartitionKey& partition, const Error& why);

  /// False: the asker leaves so much untaken that more would fill the memory.
  bool has_taken(Asker asker) const {
    return answers.untaken_bytes(asker) < settings.untaken_bytes_max;
  }

  /// Waits for the steps of a request, and then until their writes are durable. It answers with
  /// msg::Done, which has the last failure among the steps.
  Task<> answer_after(Asker asker, msg::RequestId id, std::vector<Task<Answer>> steps);

  /// Hints whose stored bytes do not decode: each is told of once and left where it is, and what it
  /// may have been for is owed to all slots of its partition.
  void on_unreadable_hints(const UnreadableHints& hints);

  /// Its own amnesia was met: until another incarnation is drawn nothing is minted.
  void on_amnesia();
  /// Draws another incarnation if one is due, and tells the service. Call it with each tick, should
  /// that fail.
  void draw_incarnation_if_due();

  Environment& environment;
  const ReplicaSettings settings;
  ReplicaAnswers& answers;
  ReplicaSignals& signals;

  const uint64_t run;   ///< The number of this process's run; not 0.
  const Instant began;  ///< When the run began.

  MsgpackWriter encoder;    ///< For put_record().
  WriteBatch reused_batch;  ///< For take_batch().
  Random random;
  Incarnation incarnation;
  KeyTurns turns;
  PutMemory puts;
  std::unique_ptr<Promises> promises;  ///< Set when the replica opens.
  ReplicaCounters counters;
  ClientLoad clients;
  struct KnownIntent {
    Instant since{};
    bool concerns_backups = true;
  };
  /// By engine key: the own records that may have an intent (intent_search.h).
  std::map<std::string, KnownIntent> intents;
  LockSpace lock_space;
  ChangeRing changes{settings.change_ring_keys, limits::change_ring_bytes};  ///< For watchers.
  /// The keys whose intent was removed, for backups. Plain writes cannot overflow it.
  ChangeRing ended_intents{settings.change_ring_keys, limits::change_ring_bytes};
  bool time_is_disputed = false;   ///< See protocol/cluster_time.h.
  bool damage_met = false;         ///< A copy that was thought whole is not.
  size_t checks_after_damage = 0;  ///< So many partitions remain to be checked because of that.
  size_t walks = 0;  ///< Scans and listings that run or wait, at most limits::range_walks_max.
  PartitionStates partitions;
  ReplicaStore store;
  TaskGroup requests;  ///< The tasks that serve the requests of kv-repairs.

 private:
  Leaves::Hooks leaves_hooks();
  void on_unreadable(const PartitionKey& partition, const Error& error);
  std::optional<Instant> draw_again_at_;  // The last draw has failed, and that was told.
};

/// How an engine's failure is told to askers.
Answer answer_of(const Error& error);

}  // namespace kv
