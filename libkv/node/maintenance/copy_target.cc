#include "libkv/node/maintenance/copy_target.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "libkv/base/byte_coding.h"
#include "libkv/base/hash.h"
#include "libkv/base/planted.h"
#include "libkv/base/thresholds.h"
#include "libkv/codec/record_codec.h"
#include "libkv/model/clock_trim.h"
#include "libkv/node/formats/key_layout.h"
#include "libkv/protocol/messages/answer_to.h"
#include "libkv/storage/table_ingest.h"

namespace kv {

namespace {

constexpr size_t kOpenTablesMax = 8;
/// An open table keeps old memtables alive, and a crash loses it.
constexpr Duration kCopiedTableAgeMax = 3s;

}  // namespace

struct CopyTarget::Table {
  enum class Order : uint8_t { write, discard };
  struct Added {
    Token token;
    uint64_t leaf_hash;
    KeyspaceId keyspace;
    TalliedRecord tallied;
  };

  /// Appends the request's records, and finishes the table if it is full. Runs off the loop.
  Status append(const ClusterMap& map, const ReplicaSettings& settings);

  std::shared_ptr<TableIngest> ingest;
  Instant opened{};
  std::optional<Asker> asker;
  msg::CopyWrite request;  ///< The last one, with the lowest round of all.
  std::set<KeyspaceId> keyspaces;
  std::vector<Added> added;
  std::vector<std::string> keys_with_intents;
  bool has_long_clock = false;
  Wakeup<Order> idle;  ///< The table's task waits here between two pages.
  Wakeup<> tick;       ///< It waits here to retry a commit.
};

Status CopyTarget::Table::append(const ClusterMap& map, const ReplicaSettings& settings) {
  const SharedBytes records = std::exchange(request.records, {});
  if (!records.empty() && hash64(records.view()) != request.checksum &&
      !KV_PLANTED(copy_without_checksum))
    return fail(ErrorKind::corrupt, "a copied page fails its checksum");
  const Keyspace* keyspace = map.keyspace(request.keyspace);
  std::string key;
  MsgpackWriter encoded;
  for (ByteReader reader(records.view()); !reader.at_end();) {
    const BytesView name = reader.take_sized();
    StoredRecord stored;
    KV_ASSIGN(stored.record, decode_record(SharedBytes(nullptr, reader.take_sized())));
    if (keyspace == nullptr || name.empty() || name.size() > limits::key_bytes_max ||
        stored.record.kind != keyspace->record_kind() ||
        PartitionKey{keyspace->placement, partition_of(*keyspace, name, map.partition_bits)} !=
            request.partition)
      return fail(ErrorKind::invalid, "a copied record does not belong to its partition");
    const Token token = token_of(request.keyspace, name);
    const uint64_t hash = leaf_hash(request.keyspace, token, digest_of(stored.record));
    if (std::ranges::binary_search(request.unagreed, hash)) continue;
    if (KV_PLANTED(copy_birth_marks)) stored.mark = BirthMark{1, 1};

    set_record_key(&key, Space::own, request.partition, request.keyspace, name);
    encoded.clear();
    encode_stored_record(stored, encoded);
    KV_ASSIGN(const bool is_added, ingest->add(key, encoded.written()));
    if (!is_added) continue;
    if (stored.record.intent) keys_with_intents.push_back(key);
    added.push_back(
        {token, hash, request.keyspace, {stored.record, key.size() + encoded.written().size()}});
    has_long_clock |= kv::has_long_clock(stored.record, settings.clock_pairs_max);
  }
  request.ends |= added.size() >= settings.copied_table_keys ||
                  ingest->file_bytes() >= thresholds.copied_table_bytes;
  return request.ends ? ingest->finish() : Status();
}

Answer CopyTarget::admit(const msg::CopyWrite& request) const {
  Standing standing;
  const PartitionStates& states = core_.partitions;
  const Answer placed = states.place(request.epoch, request.partition, &standing);
  if (placed != Answer::ok) return placed;
  if (!standing.slot) return Answer::not_replica;
  if (!standing.filling && !states.refilling.contains(request.partition))
    return states.in_doubt && !states.doubt_is_overdue ? Answer::busy : Answer::not_replica;
  if (core_.store.stopping) return Answer::busy;
  if (core_.store.refuses_values()) return Answer::no_space;
  // A table may hold records of both kinds, so the higher floor counts.
  const Round floor = states.floor_of(request.partition, false, RecordKind::linearizable);
  return request.round < floor ? Answer::stale_round : Answer::ok;
}

Result<CopyTarget::TablePointer> CopyTarget::open_table(const PartitionKey& partition) {
  if (const auto found = tables_.find(partition); found != tables_.end()) {
    if (found->second->idle.is_awaited()) return found->second;
    return fail(ErrorKind::busy, "the previous page is being written");
  }
  if (tables_.size() >= kOpenTablesMax) return fail(ErrorKind::busy, "too many tables are open");
  auto table = std::make_shared<Table>();
  KV_ASSIGN(table->ingest, core_.store.engine.begin_ingest(partition_range(Space::own, partition)));
  KV_TRY(core_.store.leaves.begin_ingest(partition));
  table->opened = core_.now();
  table->request.round = ~Round{0};
  tables_[partition] = table;
  writers_.add(write_table(partition, table));
  return table;
}

void CopyTarget::on(Asker asker, const msg::CopyWrite& request, Instant /*deadline*/) {
  const auto refuse = [&](Answer why) {
    ++core_.counters.refused;
    core_.answers.answer(asker, answer_to(request, why, core_.epoch()));
  };
  if (const Answer admitted = admit(request); admitted != Answer::ok) return refuse(admitted);
  const auto previous = tables_.find(request.partition);
  if (request.begins && previous != tables_.end())
    previous->second->idle.notify(Table::Order::discard);
  const Result<TablePointer> opened = open_table(request.partition);
  if (!opened) return refuse(answer_of(opened.error()));

  const TablePointer& table = *opened;
  const Round round = std::min(table->request.round, request.round);
  table->asker = asker;
  table->request = request;
  table->request.round = round;
  if (!request.records.empty()) table->keyspaces.insert(request.keyspace);
  table->idle.notify(Table::Order::write);
}

/// Writes and answers one page after another, until the table ends, fails or is discarded. It then
/// closes the table, and releases a map that has waited for its commit.
Task<> CopyTarget::write_table(PartitionKey partition, TablePointer table) {
  while (co_await table->idle.next() == Table::Order::write) {
    const Answer outcome = co_await write_page(table);
    answer(*table, outcome);
    // The sender may only have asked where to resume.
    const bool is_unused = table->request.begins && table->added.empty();
    if (outcome != Answer::ok || table->request.ends || is_unused) break;
  }
  core_.store.leaves.end_ingest(partition);
  tables_.erase(partition);
  if (commits_ == 0 && map_waiter_) std::exchange(map_waiter_, nullptr)();
}

/// Appends the request's records. If the table ends with them, it syncs the log, and commits.
Task<Answer> CopyTarget::write_page(TablePointer table) {
  table->request.ends |= core_.now() - table->opened >= kCopiedTableAgeMax;
  auto append = [table, map = core_.partitions.map, settings = core_.settings] {
    return table->append(*map, settings);
  };
  const Status appended =
      co_await run_on_lane(core_.store.tasks, Lane::background, std::move(append));
  if (!appended) co_return give_up(*table, appended.error());
  if (!table->request.ends || table->added.empty()) co_return Answer::ok;
  // The removal of the leaves' mark must reach the disk before the table does.
  const Status durable = co_await core_.store.durable.all_durable();
  if (!durable) co_return give_up(*table, durable.error());
  co_return co_await commit(*table);
}

/// Checks the table against the map, and begins its commit; it retries at each tick while a map
/// waits or the engine is busy. It then waits for the commit, and counts the new records.
Task<Answer> CopyTarget::commit(Table& table) {
  Completion<Status> committed;
  for (;; co_await table.tick.next()) {
    if (map_waiter_) continue;
    // A purge or a move may have ended, or a keyspace been dropped, while the table was written.
    if (const Answer admitted = admit(table.request);
        admitted != Answer::ok && !KV_PLANTED(commit_copy_unchecked))
      co_return admitted;
    for (const KeyspaceId id : table.keyspaces)
      if (core_.partitions.map->keyspace(id) == nullptr) co_return Answer::not_found;
    const Status begun = core_.store.engine.commit_ingest(table.ingest, committed.callback());
    if (begun) break;
    if (begun.error().kind != ErrorKind::busy) co_return give_up(table, begun.error());
  }
  ++commits_;
  const Status status = co_await committed;
  --commits_;
  core_.store.recent_writes.note_all();
  if (!status) co_return give_up(table, status.error());
  // A write that has found its key absent must read it again.
  if (!KV_PLANTED(keep_reads_over_ingests)) core_.turns.forget_reads();
  count_records(table);
  co_return Answer::ok;
}

void CopyTarget::count_records(const Table& table) {
  const PartitionKey& partition = table.request.partition;
  Leaves& leaves = core_.store.leaves;
  core_.counters.records_ingested += table.added.size();
  for (const std::string& key : table.keys_with_intents)
    core_.intents.try_emplace(key, ReplicaCore::KnownIntent{core_.now()})
        .first->second.concerns_backups = true;
  if (table.ingest->met_drop()) {
    core_.partitions.tally.invalidate(partition);
    return leaves.rebuild(partition);
  }
  const auto& written = leaves.written_during_ingest(partition);
  const unsigned bits = core_.partitions.map->partition_bits;
  for (const Table::Added& each : table.added) {
    if (!written.empty() && written.contains(each.token) && !KV_PLANTED(count_hidden_records))
      continue;
    leaves.add_ingested({partition, MerkleTree::leaf_of(each.token, bits), {each.leaf_hash, 1}});
    core_.partitions.tally.changed(partition, each.keyspace, {}, each.tallied);
  }
  if (table.has_long_clock)
    core_.partitions.tally.note_long_clock(partition, core_.environment.clock.wall());
}

Answer CopyTarget::give_up(const Table& table, const Error& why) {
  const PartitionKey partition = table.request.partition;
  core_.environment.log.warning(
      "copied_table_discarded",
      {{"placement", partition.placement}, {"partition", partition.partition}, {"why", why.what}});
  return why.kind == ErrorKind::conflict ? Answer::conflict : answer_of(why);
}

void CopyTarget::answer(Table& table, Answer outcome) {
  // *busy* would make the sender repeat only its last page.
  msg::CopyWritten told =
      answer_to(table.request, outcome == Answer::busy ? Answer::conflict : outcome, core_.epoch());
  if (const auto last = parse_record_key(table.ingest->resumes_after()))
    told.resumes_after = {last->keyspace, SharedBytes::copy_of(last->name)};
  told.slowdown = core_.clients.slowdown_beside_copy(core_.now());
  if (const auto asker = std::exchange(table.asker, std::nullopt))
    core_.answers.answer(*asker, told);
}

void CopyTarget::on_time(Instant now) {
  for (const auto& [partition, table] : std::map(tables_)) {
    table->tick.notify();
    if (now - table->opened >= kCopiedTableAgeMax) table->idle.notify(Table::Order::write);
  }
}

}  // namespace kv
