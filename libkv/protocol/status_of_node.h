// The fields of a kv-node's status, in the form of status_fields.h. NodeService::status() evaluates
// their values, and IntentSearch::report() adds those about intents.
#pragma once

// clang-format off
#define KV_NODE_STATUS(X) \
  X(Number, keys, counters.keys, \
    gauge("keys", "Records in its replicas, including deleted keys that are not yet purged.")) \
  X(Unread, dead_records, {}, \
    gauge("records", "An estimate of the deleted and expired records in one placement.", "index")) \
  X(Unread, dead_placement, {}, gauge("none", \
    "The id of the placement that kv_node_dead_records counts under the same index.", "index")) \
  X(Number, dead_bytes, engine.on_disk(dead_bytes), gauge("bytes", \
    "An estimate of the disk space that deleted and expired records take until they are purged.")) \
  X(Number, reclaimable_bytes, engine.on_disk(dead_bytes + engine.garbage_bytes), gauge("bytes", \
    "The same together with replaced, purged and dropped records that are still in its files.")) \
  X(Number, values_stripped, counters.values_stripped, counter("records", \
    "Expired values that it has replaced with tombstones while their purge had to wait.")) \
  X(Number, mints, counters.mints, \
    old_counter("writes", "Puts and deletes for which it made the new version.")) \
  X(Number, merges, counters.merges, \
    old_counter("writes", "Records that it merged into its replicas.")) \
  X(Number, prepares, counters.prepares, counter("writes", \
    "Rounds of cp keys that it has prepared. A coordinator that has made a key's last write " \
    "saves this step.")) \
  X(Number, accepts, counters.accepts, \
    counter("writes", "Records of cp keys that it has accepted.")) \
  X(Number, reads, counters.reads, old_counter("reads", "Keys that it was asked to read.")) \
  X(Number, reads_on_disk, counters.reads_on_disk, \
    old_counter("reads", "Reads of keys that had to wait for the disk.")) \
  X(Number, refused, counters.refused, \
    old_counter("requests", "Requests of coordinators and of repairs that it refused.")) \
  X(Number, watchers, counters.watchers, \
    gauge("polls", "Polls of watchers that wait for a change.")) \
  X(Number, intents, {}, gauge("intents", "Keys that transactions have locked.")) \
  X(bool, searches_intents, {}, \
    gauge("boolean", "1 while it searches for the intents from before its start.")) \
  X(Number, hints, counters.hints, gauge("hints", "Writes that it keeps for other members.")) \
  X(Number, hint_bytes, counters.hint_bytes, \
    gauge("bytes", "The size of the hints that it keeps.")) \
  X(Number, hints_struck, counters.hints_struck, \
    old_counter("hints", "Hints that it deleted after their delivery.")) \
  X(Number, hints_unreadable, counters.hints_unreadable, \
    gauge("hints", "Hints that are damaged.")) \
  X(Number, owed, counters.owed, \
    gauge("repairs", "Repairs that it owes to members that have missed writes.")) \
  X(Number, backlog_seconds, (now - backlog_since_.value_or(now)) / 1s, \
    gauge("seconds", "For how long it has had hints or owed repairs without a break.")) \
  X(Number, uptime_seconds, (now - started_) / 1s, gauge("seconds", "The time since it started.")) \
  X(Number, refilling, counters.refilling, \
    gauge("replicas", "Replicas that have lost data, and are getting it from the others.")) \
  X(Number, filling, counters.filling, gauge("replicas", \
    "Replicas that are moving to this member, or that it compares before another is given up.")) \
  X(Number, purged, counters.purged, \
    old_counter("records", "Deleted keys that it has removed for good.")) \
  X(Number, writes_shed, counters.writes_shed, \
    counter("requests", "Writes that it did not take, because too many waited for its disk.")) \
  X(Number, puts_near_sibling_limit, counters.puts_near_sibling_limit, counter("requests", \
    "Puts to keys that have over half of the permitted siblings, or of their bytes.")) \
  X(Number, clocks_trimmed, counters.clocks_trimmed, \
    old_counter("records", "Records whose version vectors a purge has shortened.")) \
  X(Number, records_ingested, counters.records_ingested, \
    counter("records", "Records that joins and refills have written straight into tables.")) \
  X(Number, trees_ready, counters.trees_ready, \
    gauge("replicas", "Replicas whose Merkle trees are ready.")) \
  X(Number, trees_building, counters.trees_building, \
    gauge("replicas", "Replicas whose Merkle trees are being built.")) \
  X(Number, trees_stored, counters.trees_stored, \
    gauge("replicas", "Replicas whose Merkle trees are on the disk.")) \
  X(Number, trees_unreadable, counters.trees_unreadable, \
    gauge("replicas", "Replicas with data that cannot be read.")) \
  X(Number, disk_bytes, engine.disk_bytes, \
    gauge("bytes", "The size of its tables and its commit log.")) \
  X(Number, disk_free_bytes, reserve_.free(), \
    gauge("bytes", "The free space of its file system.")) \
  X(bool, disk_is_full, disk_is_full_, \
    gauge("boolean", "Whether it refuses values for lack of disk space. It still takes deletes.")) \
  X(Number, writes_waiting_for_room, counters.waiting_for_room, \
    gauge("writes", "Writes that wait for the storage engine to take them.")) \
  X(bool, log_failed, replica_->log_has_failed(), gauge("boolean", \
    "Whether a write or sync of the commit log has failed. It then takes no writes until it " \
    "restarts.")) \
  X(Number, start, replica_->incarnation().start_number(), \
    gauge("none", "The number of its present start.")) \
  X(std::optional<bool>, start_judged, start_->check().is_judged(), \
    gauge("boolean", "Whether the voters have confirmed this start.")) \
  X(bool, verdict_is_overdue, replica_->doubt_is_overdue(), gauge("boolean", \
    "Whether it has waited more than three seconds for the voters to confirm its start.")) \
  X(Number, frames, frames_.frames, old_counter("frames", "Frames received.")) \
  X(Number, frames_refused, frames_.refused, \
    old_counter("frames", "Frames that were malformed or of another cluster.")) \
  X(Number, connections_dismissed, transport_.connections_dismissed(), \
    counter("connections", "Connections that were closed by a limit of kv-network(7).")) \
  X(Number, frames_dropped, transport_.frames_dropped(), \
    counter("frames", "Frames that it did not send, because the peer's queue was full.")) \
  X(std::string, cluster, directory_.cluster().to_hex()) \
  X(std::string, version, KV_VERSION) \
  X(Number, life, replica_->life()) \
  X(Number, last_judged_start, start_->check().lineage().judged) \
  X(std::vector<Refill>, copies_refilling, refills_report(*replica_)) \
  X(std::optional<Partitions>, copies_damaged, report_of_partitions(replica_->damaged())) \
  X(Partitions, copies_outdated, report_of_partitions(replica_->outdated())) \
  X(Partitions, copies_not_mended, report_of_partitions(replica_->not_mended())) \
  X(Unread, dead, dead) \
  X(std::vector<SizeLimit>, size_limits, size_limits()) \
  X(std::vector<Intent>, oldest_intents, {}) \
  X(std::optional<Texts>, pending_work, pending_work(engine, *replica_))

#define KV_STORAGE_STATUS(X) \
  X(Number, syncs, engine.syncs, old_counter("syncs", "Syncs of the commit log.")) \
  X(Number, groups, engine.groups, \
    old_counter("groups", "Groups of writes that went to the commit log together.")) \
  X(Number, flushes, engine.flushes, old_counter("flushes", "Memtables written to tables.")) \
  X(Number, compactions, engine.compactions, old_counter("compactions", "Compactions finished.")) \
  X(Number, log_bytes, engine.log_bytes, gauge("bytes", "The size of the commit log.")) \
  X(Number, memtable_bytes, engine.memtable_bytes, gauge("bytes", "The data in memtables.")) \
  X(Number, sstables, engine.sstables, gauge("tables", "Tables on all levels.")) \
  X(Unread, storage_levels_tables, {}, \
    gauge("tables", "Tables on the level that the index names.", "index")) \
  X(Unread, storage_levels_bytes, {}, \
    gauge("bytes", "The size of the tables on the level that the index names.", "index")) \
  X(Number, storage_reclaims, engine.reclaims, \
    counter("runs", "Times that it has merged its tables to remove garbage.")) \
  X(Number, storage_tables_open, engine.tables_open, gauge("tables", "Tables that are open.")) \
  X(Number, storage_tables_opened, engine.tables_opened, \
    old_counter("tables", "Times that a table was opened.")) \
  X(Number, storage_sections_read, engine.sections_read, old_counter("reads", \
    "Times that a part of a table's index and filter was read. If this rises with gets, they do " \
    "not fit into memory.")) \
  X(Number, storage_damaged_at_open, engine.damaged_at_open, \
    gauge("places", "Damaged places that it found in the log and the tables when it started.")) \
  X(Number, storage_memory_limit, memory_.bytes_max(), gauge("bytes", "The setting node.memory.")) \
  X(Number, storage_memory_resident, memory_.resident(), \
    gauge("bytes", "The resident memory of the process.")) \
  X(Number, storage_memory_budget, engine.memory_bytes, \
    gauge("bytes", "The storage engine's part of the limit.")) \
  X(Number, storage_memory_withheld, engine.memory_withheld, \
    gauge("bytes", "The part of the budget that the rest of the process has taken.")) \
  X(Number, storage_memory_used, engine.memory_used(), \
    gauge("bytes", "The part of the budget that is in use.")) \
  X(Number, storage_memory_memtables, engine.memory_memtables, \
    gauge("bytes", "Memory of memtables.")) \
  X(Number, storage_memory_cache, engine.memory_cache, \
    gauge("bytes", "Memory of the block cache.")) \
  X(Number, storage_memory_filters, engine.memory_filters, \
    gauge("bytes", "Memory of Bloom filters.")) \
  X(Number, storage_memory_indexes, engine.memory_indexes, \
    gauge("bytes", "Memory of the tables' indexes.")) \
  X(Number, storage_reads_gets, engine.gets, \
    old_counter("lookups", "Keys looked up, for reads and for writes.")) \
  X(Number, storage_reads_from_memtables, engine.memtable_hits, \
    old_counter("lookups", "Lookups that a memtable answered.")) \
  X(Number, storage_reads_cache_hits, engine.cache_hits, \
    old_counter("blocks", "Blocks found in the block cache.")) \
  X(Number, storage_reads_cache_misses, engine.cache_misses, \
    old_counter("blocks", "Blocks not found in the block cache.")) \
  X(Number, storage_reads_filter_checks, engine.bloom_checks, \
    old_counter("checks", "Times that a Bloom filter was consulted.")) \
  X(Number, storage_reads_filter_negatives, engine.bloom_negatives, \
    old_counter("checks", "Times that a filter ruled a table out.")) \
  X(Number, storage_reads_filter_false_positives, engine.bloom_false_positives, \
    old_counter("checks", "Times that a filter let a lookup through to a table without the key.")) \
  X(Number, storage_reads_disk_reads, engine.disk_reads, old_counter("reads", \
    "Reads of files, without the data that compactions read. The page cache may have answered " \
    "them.")) \
  X(Number, storage_reads_disk_reads_of_gets, engine.disk_reads_of_gets, \
    old_counter("reads", "Reads of files that were made for lookups.")) \
  X(Number, storage_reads_disk_read_bytes, engine.disk_read_bytes, \
    old_counter("bytes", "Data read from files, without what compactions read.")) \
  X(Number, storage_written_user_bytes, engine.bytes_written_user, \
    old_counter("bytes", "Keys and values given to the engine.")) \
  X(Number, storage_written_log_bytes, engine.bytes_written_log, \
    old_counter("bytes", "Data written to the commit log, including padding and preallocation.")) \
  X(Number, storage_written_flush_bytes, engine.bytes_written_flush, \
    old_counter("bytes", "Data written by flushes.")) \
  X(Number, storage_written_compaction_bytes, engine.bytes_written_compaction, \
    old_counter("bytes", "Data written by compactions.")) \
  X(Real, storage_amplification_write, engine.write_amplification(true), \
    gauge("ratio", "Bytes written to files for each byte given to the engine, since the start.")) \
  X(Real, storage_amplification_write_without_log, engine.write_amplification(false), \
    gauge("ratio", "Write amplification without the commit log.")) \
  X(Real, storage_amplification_read, engine.read_amplification(), \
    gauge("ratio", "Reads of files for each lookup, since the start.")) \
  X(Real, storage_amplification_space, engine.space_amplification(), \
    gauge("ratio", "The size of all tables over that of the lowest level.")) \
  X(Real, storage_compaction_share, engine.compaction_share, gauge("ratio", \
    "The share of time that compactions may run. It falls while they slow down syncs and reads.")) \
  X(Real, storage_compaction_rest_seconds, \
    seconds_of(Duration(engine.compaction_rest_nanoseconds)), old_counter("seconds", \
    "The time that compactions have paused for the sake of syncs and reads.")) \
  X(Number, storage_waits_count, engine.stalls, old_counter("stalls", \
    "Write stalls: no write was taken, because the log, flushes or compactions were behind.")) \
  X(Real, storage_waits_seconds, seconds_of(Duration(engine.stall_nanoseconds)), \
    old_counter("seconds", "The time of all write stalls.")) \
  X(Real, storage_waits_seconds_max, seconds_of(Duration(engine.stall_nanoseconds_max)), \
    gauge("seconds", "The longest write stall since the start.")) \
  X(Number, storage_delays_count, engine.delays, \
    old_counter("delays", "Short delays by which writes are slowed before they stall.")) \
  X(Real, storage_delays_seconds, seconds_of(Duration(engine.delay_nanoseconds)), \
    old_counter("seconds", "The time of all delays.")) \
  X(Real, storage_delays_seconds_max, seconds_of(Duration(engine.delay_nanoseconds_max)), \
    gauge("seconds", "The longest delay since the start.")) \
  X(Number, cache_hits, engine.cache_hits, \
    old_counter("blocks", "The same as kv_node_storage_reads_cache_hits.")) \
  X(Number, cache_misses, engine.cache_misses, \
    old_counter("blocks", "The same as kv_node_storage_reads_cache_misses.")) \
  X(Number, bloom_checks, engine.bloom_checks, \
    old_counter("checks", "The same as kv_node_storage_reads_filter_checks.")) \
  X(Number, bloom_negatives, engine.bloom_negatives, \
    old_counter("checks", "The same as kv_node_storage_reads_filter_negatives.")) \
  X(Number, write_stalls, engine.stalls, \
    old_counter("stalls", "The same as kv_node_storage_waits_count.")) \
  X(Number, write_stall_ns_max, engine.stall_nanoseconds_max, \
    gauge("nanoseconds", "The longest write stall since the start.")) \
  X(Number, write_delays, engine.delays, \
    old_counter("delays", "The same as kv_node_storage_delays_count.")) \
  X(Number, write_delay_ns_max, engine.delay_nanoseconds_max, \
    gauge("nanoseconds", "The longest delay since the start.")) \
  X(Number, bytes_ingested, engine.bytes_written_ingest) \
  X(Number, sync_us_total, engine.sync_nanoseconds / 1000) \
  X(Number, sync_us_recent, microseconds_of(recent_syncs_.of(now).mean())) \
  X(Unread, storage_levels, levels_report(engine)) \
  /* Why the engine refuses writes, and whether that is for lack of disk space. */ \
  X(std::string, storage_refusing, engine.refusing) \
  X(bool, storage_lacks_space, engine.lacks_space)
// clang-format on
