// Opening the LSM engine: the manifest says which tables live, the log brings what was not flushed.
#include <algorithm>

#include "libkv/base/limits.h"
#include "libkv/base/planted.h"
#include "libkv/storage/engines/empty_directory.h"
#include "libkv/storage/engines/log_opening.h"
#include "libkv/storage/engines/log_replay.h"
#include "libkv/storage/engines/lsm_engine.h"
#include "libkv/storage/file_names.h"
#include "libkv/storage/log/log_recovery.h"

namespace kv {

namespace {

class LsmOpener {
 public:
  LsmOpener(Environment& environment, MetaStore& meta, const std::string& directory,
            const EngineOptions& options)
      : environment_(environment),
        parts_{.directory = directory,
               .options = with_memory_shares(options),
               .manifest = Manifest(meta),
               .cache = nullptr,
               .obsolete = std::make_shared<ObsoleteTables>(),
               .table_directory = nullptr,
               .view = nullptr,
               .log = {},
               .report = {}} {
    const auto budget = std::make_shared<MemoryBudget>(parts_.options.memory_bytes,
                                                       parts_.options.block_cache_bytes);
    parts_.cache = std::make_shared<TableCache>(
        environment.files, directory, budget,
        TableCache::Options{options.open_tables_max, options.direct_reads});
  }

  Result<std::unique_ptr<Engine>> open() {
    KV_TRY(environment_.files.make_directories(parts_.directory));
    KV_ASSIGN(state_, parts_.manifest.open(environment_.entropy()));
    KV_ASSIGN(const auto names, environment_.files.list(parts_.directory));
    if (state_.created) KV_TRY(check_empty(parts_.directory, names));
    KV_TRY(check_levels());
    KV_TRY(remove_strangers(names));
    for (const TableInfo& info : state_.tables) KV_TRY(open_table(info));
    KV_TRY(replay_log());
    parts_.cache->balance();
    auto engine = std::make_unique<LsmEngine>(environment_, std::move(parts_));
    KV_TRY(engine->start(state_.flushed));
    return engine;
  }

 private:
  Status check_levels() {
    const auto wrong = misplaced_tables(state_.tables);
    return wrong.empty() ? Status() : fail(ErrorKind::corrupt, "manifest: " + wrong.front());
  }

  /// Removes tables that a flush or compaction wrote but the manifest never named.
  Status remove_strangers(const std::vector<std::string>& names) {
    std::vector<uint64_t> numbers;  // Ascending, as they come.
    for (const TableInfo& info : state_.tables) numbers.push_back(info.number);
    uint64_t next_number = numbers.empty() ? 1 : numbers.back() + 1;
    for (const std::string& name : names) {
      const auto number = numbered_file(name, ".sst");
      if (!number) continue;
      next_number = std::max(next_number, *number + 1);
      const bool named = std::binary_search(numbers.begin(), numbers.end(), *number);
      if (!named && !KV_PLANTED(keep_nameless_tables))
        KV_TRY(environment_.files.remove(parts_.directory + "/" + name));
    }
    const EngineOptions& options = parts_.options;
    parts_.table_directory = std::make_shared<TableDirectory>(
        environment_.files, environment_.clock, parts_.directory,
        TableOptions{options.block_bytes, options.bloom_bits_per_key, Compression::lz4,
                     options.section_blocks, options.group_prefix_bytes > 0},
        next_number, options.last_level_compression);
    return {};
  }

  Status open_table(const TableInfo& info) {
    auto table = std::make_shared<TableFile>(
        info, std::make_shared<TableLife>(info.number, parts_.obsolete, info.file_bytes));
    KV_TRY(check_table(*table));
    levels_[info.level].push_back(std::move(table));
    return {};
  }

  /// A damaged table stays where it is: reads of its range fail, and only they.
  Status check_table(const TableFile& table) {
    Status opened = parts_.cache->open(table);
    // What is told here is repaired at length: a read that failed once is not enough.
    if (!opened) opened = parts_.cache->open(table);
    if (opened) return {};
    if (opened.error().kind != ErrorKind::corrupt) return fail(opened.error());
    const TableInfo& info = table.info();
    corruption_.push_back(
        {parts_.cache->path_of(info.number), 0, opened.error().what, range_of(info)});
    return {};
  }
  static KeyRange range_of(const TableInfo& info) { return {info.first_key, info.last_key + '\0'}; }

  Status replay_log() {
    LogReplay replay(parts_.cache->budget(), parts_.options.memtable_bytes);
    KV_ASSIGN(LogRecovery log,
              recover_log(environment_.files, log_to_recover(parts_.directory, state_),
                          [&replay](const RecoveredSegment& segment) { replay.take(segment); }));
    view_->version = std::make_shared<const Version>(std::move(levels_), state_.drops);
    view_->waiting = replay.finish();
    view_->active = view_->waiting.front();
    view_->waiting.erase(view_->waiting.begin());
    view_->drops = merge_drops(*view_);
    view_->flushed = state_.flushed;
    parts_.view = view_;
    report(log);
    parts_.log = log_behind(parts_.directory, parts_.options, parts_.manifest, state_, log);
    parts_.log.forming_bytes_max = log_forming_bytes_max(parts_.options);
    return {};
  }

  /// What the tables had to tell comes first.
  void report(const LogRecovery& log) {
    RecoveryReport report = report_of(state_, log);
    report.corruption.insert(report.corruption.begin(), corruption_.begin(), corruption_.end());
    report.clean = report.clean && corruption_.empty();
    for (const CorruptRange& range : report.corruption)
      environment_.log.error(
          "storage_corrupt",
          {{"file", range.file}, {"offset", range.offset}, {"what", range.what}});
    parts_.report = std::move(report);
  }

  Environment& environment_;
  LsmEngine::Parts parts_;
  ManifestState state_;
  Version::Levels levels_ = Version::Levels(kLevels);
  std::vector<CorruptRange> corruption_;  // Of tables.
  std::shared_ptr<ReadView> view_ = std::make_shared<ReadView>();
};

}  // namespace

Result<std::unique_ptr<Engine>> open_lsm_engine(Environment& environment, MetaStore& meta,
                                                const std::string& directory,
                                                const EngineOptions& options) {
  return LsmOpener(environment, meta, directory, options).open();
}

}  // namespace kv
