// One run of an engine on a recording disk: what it did to the disk, what it was told, and what it
// acknowledged after which operation. By the seed, a run is a plain one, or one whose disk fills up
// and has room again, or one whose metadata commits are refused now and then.
// Beside its writes, a run ingests tables, reclaims garbage, takes memory away, and checks
// snapshots.
#pragma once

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "libkv/base/random.h"
#include "libkv/storage/table_ingest.h"
#include "tests/crash/snapshot_check.h"
#include "tests/kit/engine_history.h"
#include "tests/kit/filler.h"
#include "tests/kit/storage_world.h"

namespace kv {

struct RunCounts {
  uint64_t operations = 0, batches = 0, flushes = 0, compactions = 0, refused = 0;
  uint64_t waits_for_room = 0, commits_refused = 0, drops = 0, ingests = 0;
};

class RecordedRun {
 public:
  static constexpr uint64_t kKeys = 120;
  static std::string key(uint64_t n) { return "k" + std::to_string(n); }

  RecordedRun(uint64_t seed, EngineType engine, MetaType meta)
      : random_(seed),
        trouble_(trouble_of(seed, meta)),
        steps_min_(meta == MetaType::sqlite ? 20 : 40),
        synced_of_16_(random_.chance(0.3) ? 1 : 8),
        is_large_(seed % 32 == 30),
        world_(seed, engine, meta) {
    world_.vary(seed);
    if (is_large_) world_.options.memtable_bytes = 4U << 20;
    // Such filters often admit a key that the table lacks.
    if (random_.chance(0.3)) world_.options.bloom_bits_per_key = 1;
    world_.disk.set_quota(random_.chance(0.2));
  }

  /// Nothing, or why the run could not be made.
  std::optional<std::string> record() {
    world_.disk.record(true);
    if (const Status opened = open(); !opened) return opened.error().what;
    for (uint64_t step = steps_min_ + random_.below(4 * steps_min_); step > 0; --step) {
      make_trouble();
      for (uint64_t i = batches_together(); i > 0 && write(); --i) {
      }
      for (uint64_t i = random_.below(6); i > 0; --i) world_.scheduler.run_one();
      if (random_.below(25) == 0) tidy();
      if (random_.below(40) == 0) reclaim();
      if (random_.below(20) == 0) take_memory();
      if (random_.below(8) == 0) begin_ingest();
      if (random_.below(3) == 0) commit_ingest();
      if (random_.below(8) == 0) read();
      if (problem_) return problem_;
      if (random_.below(80) != 0) continue;
      if (const Status opened = reopen(); !opened) return opened.error().what;
    }
    release_engine();
    if (random_.chance(0.5)) world_.run_until_idle();
    count_engine();
    counts_.operations = world_.disk.trace().size();
    counts_.waits_for_room = world_.log.count("log_waits_for_room");
    return std::nullopt;
  }

  /// True if its memtables hold thousands of keys, so that each crash state takes long.
  bool is_large() const { return is_large_; }
  size_t operations() const { return world_.disk.trace().size(); }
  const EngineHistory& history() const { return history_; }
  const RunCounts& counts() const { return counts_; }
  /// The sequence that had been acknowledged as durable by then; that a commit of metadata at just
  /// that moment has made so is meant too if `latest_meta`.
  Sequence promised_at(size_t operations, bool latest_meta) const {
    Sequence promised = 0;
    for (const Acknowledgement& ack : acknowledged_)
      if (ack.operations < operations || (latest_meta && ack.operations == operations))
        promised = std::max(promised, ack.durable);
    return promised;
  }
  /// Returns true if a power loss after so many operations may leave `state` at sequence `last`. A
  /// table whose commit was running may be there or not.
  bool may_leave(size_t operations, Sequence last, const EngineState& state) {
    for (size_t tables = 0; tables <= commits_.size(); ++tables) {
      if (tables > 0 && commits_[tables - 1].began > operations) break;
      if (tables < commits_.size() && commits_[tables].ended < operations) continue;
      std::optional<EngineState>& expected = states_[{last, tables}];
      if (!expected) expected = history_.state_at(last, tables);
      if (expected == state) return true;
    }
    return false;
  }
  /// The power fails after so many operations. Cheapest in rising order.
  DiskImage disk_at(size_t operations, CrashPolicy policy, Random& random) {
    return world_.disk.state_after(operations, policy, random);
  }
  const MetaRows& meta_at(size_t operations, bool latest) const {
    return world_.meta->rows_at(operations, latest);
  }

 private:
  enum class Trouble { none, full_disk, refused_commits };
  struct Acknowledgement {
    size_t operations;
    Sequence durable;
  };
  struct Ingest {
    std::shared_ptr<TableIngest> table;
    Sequence begun;
    EngineState pairs;
  };
  /// The numbers of disk operations before and after the commit of an ingested table.
  struct Commit {
    size_t began, ended;
  };

  /// The commits of SQLite are refused by the full disk.
  static Trouble trouble_of(uint64_t seed, MetaType meta) {
    if (seed % 3 == 2 && meta == MetaType::sqlite) return Trouble::full_disk;
    return static_cast<Trouble>(seed % 3);
  }

  Status open() {
    world_.disk.set_capacity(std::nullopt);
    KV_TRY(world_.open());
    world_.engine->on_durable([this](Result<Sequence> durable) {
      if (durable) acknowledged_.push_back({operations(), *durable});
    });
    return trouble_ == Trouble::full_disk && random_.chance(0.5) ? reserve_segments() : Status();
  }

  /// A kv-node makes these files, which the log uses when the disk is full.
  Status reserve_segments() {
    SimFileSystem files(world_.disk);
    for (uint64_t n = 1 + random_.below(12); n > 0; --n) {
      const std::string path = world_.directory + "/" + std::to_string(n) + ".reserve";
      KV_ASSIGN(const auto file, files.open(path, OpenMode::write));
      KV_TRY(file->reserve(4096));
    }
    return {};
  }

  /// Lets go of all that must not outlive the process.
  void release_engine() {
    world_.scheduler.run_until_true([this] { return !is_committing_; });
    ingests_.clear();
    snapshot_.reset();
  }

  Status reopen() {
    release_engine();
    count_engine();
    if (random_.chance(0.5) && world_.engine->close())
      acknowledged_.push_back({operations(), history_.last()});
    KV_TRY(open());
    history_.cut(world_.engine->recovery().last_sequence);
    return {};
  }

  void make_trouble() {
    if (trouble_ == Trouble::refused_commits && random_.below(8) == 0) {
      world_.meta->refuse_nth_commit(1 + random_.below(3),
                                     random_.chance(0.5) ? ErrorKind::no_space : ErrorKind::busy);
      ++counts_.commits_refused;
    }
    if (trouble_ != Trouble::full_disk || random_.below(8) != 0) return;
    if (random_.chance(0.5)) {
      world_.disk.set_capacity(world_.disk.image().used_bytes() + random_.below(5'000));
    } else {
      world_.disk.set_capacity(std::nullopt);
    }
  }

  /// Sometimes so many that their group needs more than one segment of the log, of which the first
  /// may find room and the second none.
  uint64_t batches_together() {
    return trouble_ == Trouble::full_disk && random_.below(15) == 0 ? 80 : 1;
  }

  /// False: it was refused.
  bool write() {
    if (random_.below(25) == 0) return drop();
    WriteBatch batch;
    for (uint64_t i = random_.below(4) + 1; i > 0; --i) {
      if (random_.below(4) == 0) {
        batch.remove(key(random_.below(kKeys)));
      } else {
        batch.put(key(random_.below(kKeys)), random_value());
      }
    }
    // The long common prefix does not fit into the inner nodes of the memtable's tree.
    for (int i = 0; is_large_ && i < 40; ++i)
      batch.put(std::string(40, 'j') + std::to_string(random_.below(4000)), key(history_.last()));
    const auto last = world_.engine->apply(batch, random_durability());
    if (!last) {
      wait();
      return false;
    }
    history_.add(*last, batch);
    ++counts_.batches;
    return true;
  }
  Durability random_durability() {
    if (random_.below(16) < synced_of_16_) return Durability::always;
    return Durability::none;
  }
  /// A range of keys: narrow, wide, or all from a key on.
  bool drop() {
    const uint64_t width = random_.chance(0.7) ? random_.below(12) : random_.below(kKeys);
    KeyRange range{key(random_.below(kKeys)), ""};
    if (random_.below(12) != 0) range.to = range.from + static_cast<char>('0' + width % 10);
    if (width > 10) range.to = key(random_.below(kKeys));
    if (!range.to.empty() && range.to <= range.from) std::swap(range.from, range.to);
    const auto last = world_.engine->drop_range(range, Durability::always);
    if (!last) {
      wait();
      return false;
    }
    // An empty range is nothing to do.
    if (*last != history_.last()) history_.add(*last, range);
    ++counts_.drops;
    return true;
  }
  std::string random_value() {
    return std::to_string(random_.next()) +
           filler(random_.below(random_.below(12) == 0 ? 4000 : 90));
  }
  /// Until it is worth trying again: what has no room is tried by the clock.
  void wait() {
    ++counts_.refused;
    world_.run_until_idle();
    world_.scheduler.run_until(world_.scheduler.now() + 1s);
  }

  /// Nothing is written for a while.
  void tidy() {
    for (uint64_t i = random_.below(12); i > 0; --i) {
      world_.scheduler.run_until(world_.scheduler.now() + 3s);
      world_.engine->on_tick(world_.scheduler.now());
      for (uint64_t steps = random_.below(8); steps > 0; --steps) world_.scheduler.run_one();
    }
  }

  /// Where the disk may fill up, it is left too little room for most merges, so tables are pruned.
  void reclaim() {
    Engine& engine = *world_.engine;
    const bool is_full = trouble_ == Trouble::full_disk;
    engine.note_live_bytes(random_.below(engine.stats().raw_bytes + 1));
    engine.want_room(is_full && random_.chance(0.5));
    engine.reclaim_now();
    for (uint64_t i = random_.below(12); i > 0; --i) {
      world_.scheduler.run_until(world_.scheduler.now() + 100ms);
      engine.on_tick(world_.scheduler.now());
      if (random_.chance(0.3)) begin_ingest();
      for (uint64_t steps = random_.below(20); steps > 0; --steps) world_.scheduler.run_one();
      commit_ingest();
      if (is_full)
        world_.disk.set_capacity(world_.disk.image().used_bytes() + random_.below(5'000));
    }
  }

  void take_memory() {
    world_.engine->withhold_memory(random_.below(2) * world_.options.memory_bytes);
    random_.chance(0.8) ? world_.engine->empty_cache() : world_.engine->trim_memory();
  }

  KeyRange random_range() {
    KeyRange range{key(random_.below(kKeys)), key(random_.below(kKeys))};
    if (range.to <= range.from) range.to.clear();
    return range;
  }

  /// Writes a table. Its commit comes later, so that writes, merges and another table interfere.
  void begin_ingest() {
    if (ingests_.size() == 2) return;
    const std::string prefix = key(1 + random_.below(9));
    const auto table = world_.engine->begin_ingest({prefix, prefix + "~"});
    if (!table) return;
    Ingest ingest{*table, history_.last(), {}};
    for (uint64_t digit = random_.below(4); digit < 10; digit += 1 + random_.below(2)) {
      const std::string name = prefix + std::to_string(digit), value = random_value();
      if (name <= ingest.table->resumes_after()) continue;
      const Result<bool> added = ingest.table->add(name, value);
      if (!added) return;
      if (*added) ingest.pairs[name] = value;
    }
    if (!ingest.pairs.empty() && ingest.table->finish()) ingests_.push_back(std::move(ingest));
  }

  void commit_ingest() {
    if (ingests_.empty() || is_committing_) return;
    const Ingest& ingest = ingests_.front();
    const Status taken = world_.engine->commit_ingest(
        ingest.table, [this, ingest, began = operations()](const Status& done) {
          is_committing_ = false;
          if (!done) return;
          history_.add_table(ingest.begun, ingest.pairs);
          commits_.push_back({began, operations()});
          ++counts_.ingests;
        });
    is_committing_ = taken.has_value();
    if (taken || taken.error().kind != ErrorKind::busy) ingests_.pop_front();
  }

  /// The snapshot is a new one, or has been held through writes and compactions.
  void read() {
    if (!snapshot_) {
      snapshot_ = world_.engine->snapshot();
      snapshot_state_ = *history_.state_at(history_.last());
    }
    for (const KeyRange& range : {KeyRange(), random_range(), random_range()})
      if (const Status same = check_snapshot(*snapshot_, snapshot_state_, range, random_); !same)
        problem_ = "a snapshot: " + same.error().what;
    if (random_.chance(0.6)) snapshot_.reset();
  }

  void count_engine() {
    counts_.flushes += world_.engine->stats().flushes;
    counts_.compactions += world_.engine->stats().compactions;
  }

  Random random_;
  const Trouble trouble_;
  const uint64_t steps_min_;  // Fewer with SQLite, each of whose commits is dozens of operations.
  const uint64_t synced_of_16_;  // Batches: half, or so few that segments fill between two syncs.
  const bool is_large_;
  StorageWorld world_;
  EngineHistory history_;
  std::vector<Acknowledgement> acknowledged_;
  RunCounts counts_;
  std::deque<Ingest> ingests_;
  bool is_committing_ = false;
  std::vector<Commit> commits_;
  std::map<std::pair<Sequence, size_t>, std::optional<EngineState>> states_;  // A cache.
  std::shared_ptr<const EngineSnapshot> snapshot_;
  EngineState snapshot_state_;
  std::optional<std::string> problem_;
};

}  // namespace kv
