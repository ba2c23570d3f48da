#include "libkv/command/status/metric_table.h"

namespace kv {

namespace {

constexpr MetricType kCounter = MetricType::counter, kGauge = MetricType::gauge,
                     kHistogram = MetricType::histogram;

constexpr Metric kClusterMetrics[] = {
    {"kv_cluster_reachable", kGauge, "boolean",
     "Whether any coordinator answered. If not, kv-http leaves the other metrics of the cluster "
     "out, and kv-metrics fails."},
    {"kv_cluster_health", kGauge, "state",
     "The verdict of kv-status --check: 0 is healthy, 1 degraded, and 2 failing."},
    {"kv_cluster_troubles", kGauge, "troubles", "Lines that kv-status begins with trouble."},
    {"kv_cluster_partitions", kGauge, "partitions", "The number of partitions."},
    {"kv_cluster_partitions_unreadable", kGauge, "partitions",
     "Partitions in which reads fail at a keyspace's own R, in any data centre."},
    {"kv_cluster_partitions_unwritable", kGauge, "partitions",
     "Partitions in which writes fail at a keyspace's own W, in any data centre."},
    {"kv_cluster_voters", kGauge, "members",
     "Members that are named as voters on the cluster map."},
    {"kv_cluster_voters_able", kGauge, "members",
     "Voters that answer and may vote. Starts and changes of the map need a majority of the "
     "voters."},
    {"kv_cluster_moving_replicas", kGauge, "replicas",
     "Replicas that are moving to another member."},
    {"kv_cluster_proof_age_seconds", kGauge, "seconds",
     "The longest time since a member found one of its replicas equal to the others. Replicas "
     "without a proof are left out."},
    {"kv_cluster_replicas_unproven", kGauge, "replicas",
     "Replicas that have not been found equal to the others since their kv-repair started."},
    {"kv_keyspace_keys", kGauge, "keys",
     "Keys that have a value. It is an estimate in a large keyspace, and while a member is down.",
     "keyspace"},
    {"kv_keyspace_bytes", kGauge, "bytes",
     "The size of the keys that have a value, and of their values, in one replica and before "
     "compression.",
     "keyspace"},
    {"kv_keyspace_bytes_max", kGauge, "bytes", "The keyspace's size limit, if it has one.",
     "keyspace"},
    {"kv_keyspace_limit_used_ratio", kGauge, "ratio",
     "How much of its share of the size limit the fullest member has used. From 1 on, writes that "
     "add data are refused there.",
     "keyspace"},
};

constexpr Metric kMemberMetrics[] = {
    {"kv_up", kGauge, "boolean",
     "Whether the member's kv-coordinator answered. If not, the metrics of its daemons are "
     "missing."},
    {"kv_daemon_up", kGauge, "boolean", "Whether the daemon runs.", "daemon"},
    {"kv_member_impaired", kGauge, "boolean",
     "Whether kv-status names the member for this cause: connections (at a limit), link (loses "
     "packets), slow, or log (cannot be written).",
     "cause"},
    {"kv_log_lines_dropped_total", kCounter, "lines", "Log lines that the daemon could not write.",
     "daemon"},
    {"kv_member_info", kGauge, "none",
     "Always 1. The labels say where the member is, and its state in the cluster map.",
     "dc, rack, host, state"},
    {"kv_member_release_info", kGauge, "none",
     "Always 1. The label is the release of the member's oldest daemon.", "release"},
    {"kv_member", kGauge, "none", "The number that the member reports as its own."},
    {"kv_epoch", kGauge, "epoch", "The epoch of the member's cluster map."},
    {"kv_gossip_lost", kGauge, "boolean",
     "Whether the kv-coordinator has stopped hearing from the member's kv-gossip."},
};

constexpr Metric kCoordinatorMetrics[] = {
    {"kv_requests_total", kCounter, "requests",
     "Requests that were answered. The outcome is ok (also for a missing key), conflict (a "
     "condition did not hold), rejected (invalid or denied), unknown (a write may have been "
     "stored) or failed.",
     "kind, outcome"},
    {"kv_request_duration_seconds", kHistogram, "seconds",
     "The time from a request's arrival to its answer. Requests that are refused at once are left "
     "out.",
     "kind"},
    {"kv_peer_duration_seconds", kHistogram, "seconds",
     "The time that another member's kv-node, or the member's own, took to answer. A timeout "
     "counts as the time waited.",
     "peer"},
    {"kv_coordinator_gets", kCounter, "requests", "Gets that arrived."},
    {"kv_coordinator_puts", kCounter, "requests", "Puts and deletes that arrived."},
    {"kv_coordinator_scans", kCounter, "requests", "Requests for a page of a scan that arrived."},
    {"kv_coordinator_ok", kCounter, "requests",
     "Requests answered with success, or with the fact that the key is missing."},
    {"kv_coordinator_unavailable", kCounter, "requests",
     "Requests that failed for lack of replicas, and stored nothing."},
    {"kv_coordinator_unknown", kCounter, "requests",
     "Writes that failed and may have been stored."},
    {"kv_coordinator_refused", kCounter, "requests",
     "Requests with any other answer, such as a conflict or invalid input."},
    {"kv_coordinator_busy", kCounter, "requests",
     "Requests that were refused because too many were in progress."},
    {"kv_coordinator_delayed_total", kCounter, "requests",
     "Requests that waited for 250 ms or more in its queue and their client's.", "",
     "kv_coordinator_delayed"},
    {"kv_coordinator_denied_total", kCounter, "requests",
     "Requests and connections that a client's key did not permit.", "", "kv_coordinator_denied"},
    {"kv_coordinator_overloaded", kGauge, "boolean",
     "1 if it has delayed or refused requests in three of the last five seconds."},
    {"kv_coordinator_waiting", kGauge, "requests", "Requests that wait for their turn."},
    {"kv_coordinator_waiting_bytes", kGauge, "bytes", "The memory that waiting requests hold."},
    {"kv_coordinator_unsent_bytes", kGauge, "bytes", "Replies that clients have not read yet."},
    {"kv_coordinator_memory_limit_bytes", kGauge, "bytes", "The limit from coordinator.memory."},
    {"kv_coordinator_operations", kGauge, "requests", "Requests in progress."},
    {"kv_coordinator_operations_bytes", kGauge, "bytes",
     "The memory that requests in progress hold."},
    {"kv_coordinator_watchers", kGauge, "watchers", "Watchers whose polls it serves."},
    {"kv_coordinator_get_us_p50", kGauge, "microseconds",
     "The median latency of the last one to two thousand gets."},
    {"kv_coordinator_get_us_p99", kGauge, "microseconds",
     "The 99th percentile of the latency of the last one to two thousand gets."},
    {"kv_coordinator_put_us_p50", kGauge, "microseconds",
     "The median latency of the last one to two thousand puts."},
    {"kv_coordinator_put_us_p99", kGauge, "microseconds",
     "The 99th percentile of the latency of the last one to two thousand puts."},
    {"kv_coordinator_grouped", kCounter, "requests",
     "Gets and puts that began in a request group, which is the fast path."},
    {"kv_coordinator_handed_over", kCounter, "requests",
     "Requests that left their group because a replica failed or differed."},
    {"kv_coordinator_fallback_answers_total", kCounter, "requests",
     "Gets and puts whose quorum needed a fallback, or a replica that refills.", "",
     "kv_coordinator_fallback_answers"},
    {"kv_coordinator_transaction_commits_total", kCounter, "transactions",
     "Transactions that it has committed.", "", "kv_coordinator_transaction_commits"},
    {"kv_coordinator_transaction_conflicts_total", kCounter, "attempts",
     "Attempts that it gave up, because another request held a lock or aborted them.", "",
     "kv_coordinator_transaction_conflicts"},
    {"kv_coordinator_transaction_pauses_total", kCounter, "pauses",
     "Times that it has delayed new transactions for a backup.", "",
     "kv_coordinator_transaction_pauses"},
    {"kv_coordinator_intents_settled_total", kCounter, "intents",
     "Intents that it removed for other requests, because their transaction was slow or had lost "
     "its coordinator.",
     "", "kv_coordinator_intents_settled"},
    {"kv_coordinator_replans", kCounter, "requests",
     "Requests that were planned again with a newer cluster map."},
    {"kv_coordinator_late_answers", kCounter, "messages",
     "Answers of kv-nodes that came after their request had ended."},
    {"kv_coordinator_not_sent", kCounter, "messages",
     "Messages for kv-nodes that could not be sent."},
    {"kv_coordinator_silent", kGauge, "none",
     "The number of each member whose kv-node is said to run, and does not answer this "
     "coordinator.",
     "index"},
    {"kv_coordinator_skipped_member", kGauge, "none",
     "The number of each member that this coordinator's ap puts skip, because it is slow.", "index",
     "kv_coordinator_skipped"},
    {"kv_coordinator_frames", kCounter, "frames", "Frames received."},
    {"kv_coordinator_frames_refused", kCounter, "frames",
     "Frames that were malformed or of another cluster."},
    {"kv_coordinator_connections_dismissed_total", kCounter, "connections",
     "Connections that were closed by a limit of kv-network(7).", "",
     "kv_coordinator_connections_dismissed"},
    {"kv_coordinator_frames_dropped_total", kCounter, "frames",
     "Frames that it did not send, because the peer's queue was full.", "",
     "kv_coordinator_frames_dropped"},
    {"kv_coordinator_resident_bytes", kGauge, "bytes", "The resident memory of the process."},
    {"kv_coordinator_epoch", kGauge, "epoch", "The epoch of its cluster map."},
    {"kv_coordinator_member", kGauge, "none", "Its member's number."},
};

constexpr Metric kNodeMetrics[] = {
    {"kv_node_keys", kGauge, "keys",
     "Records in its replicas, including deleted keys that are not yet purged."},
    {"kv_node_dead_records", kGauge, "records",
     "An estimate of the deleted and expired records in one placement.", "index"},
    {"kv_node_dead_placement", kGauge, "none",
     "The id of the placement that kv_node_dead_records counts under the same index.", "index"},
    {"kv_node_dead_bytes", kGauge, "bytes",
     "An estimate of the disk space that deleted and expired records take until they are purged."},
    {"kv_node_reclaimable_bytes", kGauge, "bytes",
     "The same together with replaced, purged and dropped records that are still in its files."},
    {"kv_node_values_stripped_total", kCounter, "records",
     "Expired values that it has replaced with tombstones while their purge had to wait.", "",
     "kv_node_values_stripped"},
    {"kv_node_mints", kCounter, "writes", "Puts and deletes for which it made the new version."},
    {"kv_node_merges", kCounter, "writes", "Records that it merged into its replicas."},
    {"kv_node_prepares_total", kCounter, "writes",
     "Rounds of cp keys that it has prepared. A coordinator that has made a key's last write saves "
     "this step.",
     "", "kv_node_prepares"},
    {"kv_node_accepts_total", kCounter, "writes", "Records of cp keys that it has accepted.", "",
     "kv_node_accepts"},
    {"kv_node_reads", kCounter, "reads", "Keys that it was asked to read."},
    {"kv_node_reads_on_disk", kCounter, "reads", "Reads of keys that had to wait for the disk."},
    {"kv_node_refused", kCounter, "requests",
     "Requests of coordinators and of repairs that it refused."},
    {"kv_node_watchers", kGauge, "polls", "Polls of watchers that wait for a change."},
    {"kv_node_intents", kGauge, "intents", "Keys that transactions have locked."},
    {"kv_node_searches_intents", kGauge, "boolean",
     "1 while it searches for the intents from before its start."},
    {"kv_node_hints", kGauge, "hints", "Writes that it keeps for other members."},
    {"kv_node_hint_bytes", kGauge, "bytes", "The size of the hints that it keeps."},
    {"kv_node_hints_struck", kCounter, "hints", "Hints that it deleted after their delivery."},
    {"kv_node_hints_unreadable", kGauge, "hints", "Hints that are damaged."},
    {"kv_node_owed", kGauge, "repairs", "Repairs that it owes to members that have missed writes."},
    {"kv_node_backlog_seconds", kGauge, "seconds",
     "For how long it has had hints or owed repairs without a break."},
    {"kv_node_uptime_seconds", kGauge, "seconds", "The time since it started."},
    {"kv_node_refilling", kGauge, "replicas",
     "Replicas that have lost data, and are getting it from the others."},
    {"kv_node_filling", kGauge, "replicas",
     "Replicas that are moving to this member, or that it compares before another is given up."},
    {"kv_node_purged", kCounter, "records", "Deleted keys that it has removed for good."},
    {"kv_node_writes_shed_total", kCounter, "requests",
     "Writes that it did not take, because too many waited for its disk.", "",
     "kv_node_writes_shed"},
    {"kv_node_puts_near_sibling_limit_total", kCounter, "requests",
     "Puts to keys that have over half of the permitted siblings, or of their bytes.", "",
     "kv_node_puts_near_sibling_limit"},
    {"kv_node_clocks_trimmed", kCounter, "records",
     "Records whose version vectors a purge has shortened."},
    {"kv_node_records_ingested_total", kCounter, "records",
     "Records that joins and refills have written straight into tables.", "",
     "kv_node_records_ingested"},
    {"kv_node_trees_ready", kGauge, "replicas", "Replicas whose Merkle trees are ready."},
    {"kv_node_trees_building", kGauge, "replicas", "Replicas whose Merkle trees are being built."},
    {"kv_node_trees_stored", kGauge, "replicas", "Replicas whose Merkle trees are on the disk."},
    {"kv_node_trees_unreadable", kGauge, "replicas", "Replicas with data that cannot be read."},
    {"kv_node_disk_bytes", kGauge, "bytes", "The size of its tables and its commit log."},
    {"kv_node_disk_free_bytes", kGauge, "bytes", "The free space of its file system."},
    {"kv_node_disk_is_full", kGauge, "boolean",
     "Whether it refuses values for lack of disk space. It still takes deletes."},
    {"kv_node_writes_waiting_for_room", kGauge, "writes",
     "Writes that wait for the storage engine to take them."},
    {"kv_node_log_failed", kGauge, "boolean",
     "Whether a write or sync of the commit log has failed. It then takes no writes until it "
     "restarts."},
    {"kv_node_start", kGauge, "none", "The number of its present start."},
    {"kv_node_start_judged", kGauge, "boolean", "Whether the voters have confirmed this start."},
    {"kv_node_verdict_is_overdue", kGauge, "boolean",
     "Whether it has waited more than three seconds for the voters to confirm its start."},
    {"kv_node_frames", kCounter, "frames", "Frames received."},
    {"kv_node_frames_refused", kCounter, "frames",
     "Frames that were malformed or of another cluster."},
    {"kv_node_connections_dismissed_total", kCounter, "connections",
     "Connections that were closed by a limit of kv-network(7).", "",
     "kv_node_connections_dismissed"},
    {"kv_node_frames_dropped_total", kCounter, "frames",
     "Frames that it did not send, because the peer's queue was full.", "",
     "kv_node_frames_dropped"},
    {"kv_node_epoch", kGauge, "epoch", "The epoch of its cluster map."},
    {"kv_node_member", kGauge, "none", "Its member's number."},
};

constexpr Metric kStorageMetrics[] = {
    {"kv_node_sync_duration_seconds", kHistogram, "seconds",
     "The time of a sync of the commit log."},
    {"kv_node_syncs", kCounter, "syncs", "Syncs of the commit log."},
    {"kv_node_groups", kCounter, "groups",
     "Groups of writes that went to the commit log together."},
    {"kv_node_flushes", kCounter, "flushes", "Memtables written to tables."},
    {"kv_node_compactions", kCounter, "compactions", "Compactions finished."},
    {"kv_node_log_bytes", kGauge, "bytes", "The size of the commit log."},
    {"kv_node_memtable_bytes", kGauge, "bytes", "The data in memtables."},
    {"kv_node_sstables", kGauge, "tables", "Tables on all levels."},
    {"kv_node_storage_levels_tables", kGauge, "tables", "Tables on the level that the index names.",
     "index"},
    {"kv_node_storage_levels_bytes", kGauge, "bytes",
     "The size of the tables on the level that the index names.", "index"},
    {"kv_node_storage_reclaims_total", kCounter, "runs",
     "Times that it has merged its tables to remove garbage.", "", "kv_node_storage_reclaims"},
    {"kv_node_storage_tables_open", kGauge, "tables", "Tables that are open."},
    {"kv_node_storage_tables_opened", kCounter, "tables", "Times that a table was opened."},
    {"kv_node_storage_sections_read", kCounter, "reads",
     "Times that a part of a table's index and filter was read. If this rises with gets, they do "
     "not fit into memory."},
    {"kv_node_storage_damaged_at_open", kGauge, "places",
     "Damaged places that it found in the log and the tables when it started."},
    {"kv_node_storage_memory_limit", kGauge, "bytes", "The setting node.memory."},
    {"kv_node_storage_memory_resident", kGauge, "bytes", "The resident memory of the process."},
    {"kv_node_storage_memory_budget", kGauge, "bytes", "The storage engine's part of the limit."},
    {"kv_node_storage_memory_withheld", kGauge, "bytes",
     "The part of the budget that the rest of the process has taken."},
    {"kv_node_storage_memory_used", kGauge, "bytes", "The part of the budget that is in use."},
    {"kv_node_storage_memory_memtables", kGauge, "bytes", "Memory of memtables."},
    {"kv_node_storage_memory_cache", kGauge, "bytes", "Memory of the block cache."},
    {"kv_node_storage_memory_filters", kGauge, "bytes", "Memory of Bloom filters."},
    {"kv_node_storage_memory_indexes", kGauge, "bytes", "Memory of the tables' indexes."},
    {"kv_node_storage_reads_gets", kCounter, "lookups",
     "Keys looked up, for reads and for writes."},
    {"kv_node_storage_reads_from_memtables", kCounter, "lookups",
     "Lookups that a memtable answered."},
    {"kv_node_storage_reads_cache_hits", kCounter, "blocks", "Blocks found in the block cache."},
    {"kv_node_storage_reads_cache_misses", kCounter, "blocks",
     "Blocks not found in the block cache."},
    {"kv_node_storage_reads_filter_checks", kCounter, "checks",
     "Times that a Bloom filter was consulted."},
    {"kv_node_storage_reads_filter_negatives", kCounter, "checks",
     "Times that a filter ruled a table out."},
    {"kv_node_storage_reads_filter_false_positives", kCounter, "checks",
     "Times that a filter let a lookup through to a table without the key."},
    {"kv_node_storage_reads_disk_reads", kCounter, "reads",
     "Reads of files, without the data that compactions read. The page cache may have answered "
     "them."},
    {"kv_node_storage_reads_disk_reads_of_gets", kCounter, "reads",
     "Reads of files that were made for lookups."},
    {"kv_node_storage_reads_disk_read_bytes", kCounter, "bytes",
     "Data read from files, without what compactions read."},
    {"kv_node_storage_written_user_bytes", kCounter, "bytes",
     "Keys and values given to the engine."},
    {"kv_node_storage_written_log_bytes", kCounter, "bytes",
     "Data written to the commit log, including padding and preallocation."},
    {"kv_node_storage_written_flush_bytes", kCounter, "bytes", "Data written by flushes."},
    {"kv_node_storage_written_compaction_bytes", kCounter, "bytes", "Data written by compactions."},
    {"kv_node_storage_amplification_write", kGauge, "ratio",
     "Bytes written to files for each byte given to the engine, since the start."},
    {"kv_node_storage_amplification_write_without_log", kGauge, "ratio",
     "Write amplification without the commit log."},
    {"kv_node_storage_amplification_read", kGauge, "ratio",
     "Reads of files for each lookup, since the start."},
    {"kv_node_storage_amplification_space", kGauge, "ratio",
     "The size of all tables over that of the lowest level."},
    {"kv_node_storage_compaction_share", kGauge, "ratio",
     "The share of time that compactions may run. It falls while they slow down syncs and reads."},
    {"kv_node_storage_compaction_rest_seconds", kCounter, "seconds",
     "The time that compactions have paused for the sake of syncs and reads."},
    {"kv_node_storage_waits_count", kCounter, "stalls",
     "Write stalls: no write was taken, because the log, flushes or compactions were behind."},
    {"kv_node_storage_waits_seconds", kCounter, "seconds", "The time of all write stalls."},
    {"kv_node_storage_waits_seconds_max", kGauge, "seconds",
     "The longest write stall since the start."},
    {"kv_node_storage_delays_count", kCounter, "delays",
     "Short delays by which writes are slowed before they stall."},
    {"kv_node_storage_delays_seconds", kCounter, "seconds", "The time of all delays."},
    {"kv_node_storage_delays_seconds_max", kGauge, "seconds", "The longest delay since the start."},
    {"kv_node_cache_hits", kCounter, "blocks", "The same as kv_node_storage_reads_cache_hits."},
    {"kv_node_cache_misses", kCounter, "blocks", "The same as kv_node_storage_reads_cache_misses."},
    {"kv_node_bloom_checks", kCounter, "checks",
     "The same as kv_node_storage_reads_filter_checks."},
    {"kv_node_bloom_negatives", kCounter, "checks",
     "The same as kv_node_storage_reads_filter_negatives."},
    {"kv_node_write_stalls", kCounter, "stalls", "The same as kv_node_storage_waits_count."},
    {"kv_node_write_stall_ns_max", kGauge, "nanoseconds",
     "The longest write stall since the start."},
    {"kv_node_write_delays", kCounter, "delays", "The same as kv_node_storage_delays_count."},
    {"kv_node_write_delay_ns_max", kGauge, "nanoseconds", "The longest delay since the start."},
};

constexpr Metric kGossipMetrics[] = {
    {"kv_gossip_voter", kGauge, "boolean", "Whether it is a voter and may vote."},
    {"kv_gossip_proposing", kGauge, "boolean",
     "Whether it is proposing a change of the cluster map."},
    {"kv_gossip_store_failed", kGauge, "boolean", "Whether it cannot store its votes."},
    {"kv_gossip_store_was_rolled_back", kGauge, "boolean",
     "Whether its directory was found to be an old copy."},
    {"kv_gossip_start_number", kGauge, "none", "The number of its present start."},
    {"kv_gossip_start_judged", kGauge, "boolean", "Whether the voters have confirmed this start."},
    {"kv_gossip_ill_health", kGauge, "score",
     "How much it doubts its own connection; 0 is healthy. It waits 1 + this many times as long "
     "before it suspects others."},
    {"kv_gossip_seeds", kGauge, "endpoints", "Seeds in its settings."},
    {"kv_gossip_frames", kCounter, "frames", "Frames received."},
    {"kv_gossip_frames_refused", kCounter, "frames", "Frames that were malformed."},
    {"kv_gossip_frames_of_another_cluster", kCounter, "frames",
     "Frames from members of another cluster."},
    {"kv_gossip_frames_sent", kCounter, "frames", "Frames sent."},
    {"kv_gossip_frames_dropped", kCounter, "frames", "Frames that could not be sent."},
    {"kv_gossip_resident_bytes", kGauge, "bytes", "The resident memory of the process."},
    {"kv_gossip_epoch", kGauge, "epoch", "The epoch of its cluster map."},
    {"kv_gossip_member", kGauge, "none", "Its member's number."},
};

constexpr Metric kRepairMetrics[] = {
    {"kv_repair_hints_delivered", kCounter, "hints", "Hints that it delivered."},
    {"kv_repair_hints_refused", kCounter, "hints", "Hints that their member refused."},
    {"kv_repair_hints_timed_out", kCounter, "hints", "Deliveries of hints that got no answer."},
    {"kv_repair_hints_struck", kCounter, "hints",
     "Hints that it had deleted after their delivery."},
    {"kv_repair_comparisons", kCounter, "comparisons",
     "Comparisons of Merkle roots with another member."},
    {"kv_repair_exchanges", kCounter, "exchanges",
     "Exchanges of records between two replicas that differed."},
    {"kv_repair_exchanges_failed", kCounter, "exchanges", "Exchanges that did not finish."},
    {"kv_repair_debts_paid", kCounter, "repairs", "Owed repairs that were completed."},
    {"kv_repair_records_moved", kCounter, "records", "Records copied between replicas."},
    {"kv_repair_records_moved_between_dcs", kCounter, "records",
     "Records copied between data centres."},
    {"kv_repair_records_streamed", kCounter, "records",
     "Records copied to an empty replica without a comparison."},
    {"kv_repair_bytes_moved", kCounter, "bytes", "The size of the records that were copied."},
    {"kv_repair_records_purged", kCounter, "records", "Deleted keys that its purges have removed."},
    {"kv_repair_purges_wait_for", kGauge, "none", "The number of each member that purges wait for.",
     "index"},
    {"kv_repair_rounds_waiting", kGauge, "keys",
     "Linearizable keys that wait for a round, mostly because their values have expired."},
    {"kv_repair_partitions_to_prove", kGauge, "replicas",
     "Its member's replicas of partitions that other members hold, too."},
    {"kv_repair_partitions_proven", kGauge, "replicas",
     "Replicas that it has found equal to the others since it started."},
    {"kv_repair_seconds_since_proven_equal", kGauge, "seconds",
     "The longest time since it found one of its replicas equal to the others."},
    {"kv_repair_leads_moves", kGauge, "boolean", "Whether it is the one that advances moves."},
    {"kv_repair_map_changes", kCounter, "changes",
     "Changes of the cluster map that it made for moves."},
    {"kv_repair_frames_dropped_total", kCounter, "frames",
     "Frames that it did not send, because the peer's queue was full.", "",
     "kv_repair_frames_dropped"},
    {"kv_repair_resident_bytes", kGauge, "bytes", "The resident memory of the process."},
    {"kv_repair_epoch", kGauge, "epoch", "The epoch of its cluster map."},
    {"kv_repair_member", kGauge, "none", "Its member's number."},
};

constexpr Metric kHttpMetrics[] = {
    {"kv_http_responses_total", kCounter, "responses", "Responses, by status code.", "code"},
    {"kv_http_connections", kGauge, "connections", "Open connections."},
    {"kv_http_connections_rejected_total", kCounter, "connections",
     "Connections refused at http.connections_max."},
    {"kv_http_connections_dropped_total", kCounter, "connections",
     "Connections closed because they stalled, or to stay within a limit."},
    {"kv_http_streams", kGauge, "streams", "Scans, watches and bulk loads in progress."},
    {"kv_http_log_lines_dropped_total", kCounter, "lines", "Log lines that could not be written."},
    {"kv_http_certificate_expiry_timestamp_seconds", kGauge, "seconds",
     "When the TLS certificate expires, since 1970. It is absent without TLS."},
    {"kv_http_resident_bytes", kGauge, "bytes", "The resident memory of the process."},
};

constexpr Metric kRedisMetrics[] = {
    {"kv_redis_commands_total", kCounter, "commands", "Commands received."},
    {"kv_redis_errors_total", kCounter, "replies", "Error replies of all kinds."},
    {"kv_redis_unavailable_total", kCounter, "replies",
     "TRYAGAIN replies: the cluster did not answer, and nothing was stored."},
    {"kv_redis_unknown_total", kCounter, "replies",
     "UNKNOWN replies: a write may have been stored."},
    {"kv_redis_limit_refusals_total", kCounter, "replies",
     "Refusals for a limit that Redis does not have. The gateway's log names the cure.", "limit"},
    {"kv_redis_not_atomic_total", kCounter, "commands",
     "MULTI and MSET that were split into several transactions: too_large.", "reason"},
    {"kv_redis_gets_total", kCounter, "requests", "Gets sent to the cluster."},
    {"kv_redis_puts_total", kCounter, "requests",
     "Puts sent to the cluster. One may carry many commands on one key."},
    {"kv_redis_snapshots_total", kCounter, "requests", "Reads of several keys at one moment."},
    {"kv_redis_transactions_total", kCounter, "requests",
     "Attempts to commit changes to several keys. One may carry many commands."},
    {"kv_redis_conflicts_total", kCounter, "requests",
     "Puts and transactions that lost against another writer, and were repeated."},
    {"kv_redis_holds_total", kCounter, "requests",
     "Snapshots that kept their keys locked, after a conflict."},
    {"kv_redis_connections", kGauge, "connections", "Open connections."},
    {"kv_redis_connections_accepted_total", kCounter, "connections", "Connections accepted."},
    {"kv_redis_connections_rejected_total", kCounter, "connections",
     "Connections refused at redis.connections_max."},
    {"kv_redis_connections_dropped_total", kCounter, "connections",
     "Connections closed for a protocol error, or to stay within a limit."},
    {"kv_redis_log_lines_dropped_total", kCounter, "lines", "Log lines that could not be written."},
    {"kv_redis_certificate_expiry_timestamp_seconds", kGauge, "seconds",
     "When the TLS certificate expires, since 1970. It is absent without TLS."},
    {"kv_redis_resident_bytes", kGauge, "bytes", "The resident memory of the process."},
};

constexpr MetricGroup kMetricGroups[] = {
    {"The cluster", "These describe the cluster as a whole, as kv-status does.", kClusterMetrics},
    {"Members", "These, and those of the four daemons below, have the label `member`.",
     kMemberMetrics},
    {"kv-coordinator",
     "A client retries a request that fails, at the same coordinator or another, and each try "
     "counts. A delete counts as "
     "a put, and each page of a scan as a scan.",
     kCoordinatorMetrics},
    {"kv-node", "", kNodeMetrics},
    {"kv-node's storage engine", "", kStorageMetrics},
    {"kv-gossip", "", kGossipMetrics},
    {"kv-repair", "", kRepairMetrics},
    {"kv-http", "A kv-http adds these, about itself, to the metrics of the cluster.", kHttpMetrics},
    {"kv-redis", "A kv-redis serves only these, at the endpoint of its setting `redis.metrics`.",
     kRedisMetrics},
};

constexpr const char* kMetricsIntroduction = R"(# Metrics

`kv-metrics --describe` writes this page from the table in the code.

Any one of these gives Prometheus the metrics of the whole cluster: `/metrics` of a kv-http, the
unit `kv-metrics.socket` on port 9707, or the output of `kv-metrics` in the node exporter's textfile
directory. "Monitor" in [operations.md](operations.md#monitor) sets up scraping, the alert rules and
the dashboard.

A counter begins at 0 when its daemon starts. A boolean is 1 for yes and 0 for no. The upper edges
of a histogram's buckets are powers of two in nanoseconds. Released names never change, so the older
counters do not end in `_total`. A member of the previous release lacks the newer metrics.

The kv-nodes count the sizes of keyspaces in the background, and only for ten minutes after somebody
has asked. Each reads about 2 MiB a second for that, so a size can be some seconds old, and minutes
or more with hundreds of gigabytes on a member.
)";

}  // namespace

const char* to_string(MetricType type) {
  return type == kCounter ? "counter" : type == kGauge ? "gauge" : "histogram";
}

std::span<const MetricGroup> metric_groups() {
  return kMetricGroups;
}

std::string metrics_manual() {
  std::string page = kMetricsIntroduction;
  for (const MetricGroup& group : kMetricGroups) {
    page.append("\n## ").append(group.title).append("\n\n");
    if (*group.introduction != '\0') page.append(group.introduction).append("\n\n");
    page += "| name | type | unit | labels | meaning |\n|---|---|---|---|---|\n";
    for (const Metric& metric : group.metrics) {
      page.append("| `").append(metric.name).append("`");
      for (const char* cell : {to_string(metric.type), metric.unit, metric.labels, metric.help})
        page.append(" | ").append(cell);
      page += " |\n";
    }
  }
  return page;
}

}  // namespace kv
