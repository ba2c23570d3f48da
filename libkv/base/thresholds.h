// The sizes at which a request takes another path between a client and the disk: where a cache or a
// fast path begins, and where a page or a batch ends.
//
// Small tests would never reach most of these values, so the simulator and the crash tests draw
// lower ones from their seeds (tests/kit/drawn_thresholds.h), as FoundationDB's simulation does
// with its knobs. They are no settings: the programs never change them. The bounds that users and
// peers rely on are in limits.h.
#pragma once

#include <cstddef>

namespace kv {

struct Thresholds {
  // kv-redis.

  /// A smaller collection is decoded again for each batch.
  size_t redis_decoded_bytes_min;
  /// Smaller writes never wait for memory. Their number bounds it.
  size_t redis_uncounted_write_bytes;
  /// Other keys wait while a batch runs, so it ends when its replies have this size.
  size_t redis_batch_reply_bytes;
  /// A connection's window is such that replies like the latest one would take about this much.
  size_t redis_pipeline_bytes;
  /// A connection begins no command while this much of its replies is unread.
  size_t redis_unread_reply_bytes;
  /// A command or MULTI with more arguments runs alone on its connection.
  size_t redis_bulk_arguments;
  /// The keys that a flush, or a connection without order, has in flight.
  size_t redis_bulk_keys_at_once;
  /// Pipelined commands become a snapshot or a transaction only if they would otherwise take this
  /// many round trips.
  size_t redis_reading_run_min;
  size_t redis_writing_run_min;
  /// With this many commands waiting, a run also takes keys that other connections are writing.
  size_t redis_long_run;
  /// The arguments of a run on several keys. A transaction writes its values more than once.
  size_t redis_run_bytes;
  /// A script in a cache that needs more keys deletes them in parts.
  size_t redis_transaction_keys;
  /// The keys in one part of such a flush. They must be deleted long before another gateway takes
  /// over.
  size_t redis_flush_part_keys;
  /// The keys that are read for a script's first SCAN.
  size_t redis_first_listed_keys;
  /// A sorted set is sorted anew if a command adds more members.
  size_t redis_rank_insertions_max;

  // Watches and backups.

  /// The gets that a watcher has in flight.
  size_t watch_gets_at_once;
  /// A page of a watcher's first listing.
  size_t watch_listed_keys;
  /// A watcher stops polling while this many keys wait for their get.
  size_t watch_due_keys_max;
  /// A watcher remembers what it has reported for this many keys, and then begins anew.
  size_t watch_remembered_keys;
  /// The changed keys in one kv-node's answer.
  size_t changes_page_keys;
  /// The size of those keys.
  size_t changes_page_bytes;
  /// The changed keys in a coordinator's reply. Further pages wait for the next poll.
  size_t changes_reply_keys;
  /// A backup can read this many changed keys within one pause.
  size_t chase_few_keys;
  /// The gets with which it does that.
  size_t chase_gets_at_once;

  // The choice of members.

  /// A client with this many requests in flight sends its writes to few coordinators.
  size_t client_batch_requests;
  /// With this many it uses all coordinators, because each still gets full frames.
  size_t client_spread_requests;
  /// A client makes at least this many requests for each report of a coordinator's load.
  size_t requests_per_report;
  /// The members' latencies are compared only after this many answers.
  size_t compared_answers_min;

  // Frames.

  /// A client sends this many requests before its turn ends. Fewer are not worth a frame and a wake
  /// of their own.
  size_t client_early_requests;
  /// A frame of this size is sent without waiting for further messages.
  size_t frame_bytes;
  /// A smaller frame is not compressed.
  size_t packed_frame_bytes_min;

  // kv-coordinator.

  /// A replica first reports the size of a larger record, and is then given the time to send it.
  size_t large_record_bytes;
  /// The gets or puts that share a plan (coordinator/plan/request_group.h).
  size_t group_requests;
  /// A page of a scan, or of hints, ends at this size.
  size_t scan_page_bytes;
  /// A page also ends after this many keys, even if all were deleted.
  size_t scan_examined_keys;
  /// A coordinator remembers a cp key's value up to this size. Only then can a round that needs the
  /// value skip its prepare, and a transaction be staged.
  size_t lead_value_bytes_max;
  /// The memory for all such keys.
  size_t leads_bytes_max;
  /// The keys that a transaction locks or reads at a time.
  size_t transaction_steps_at_once;
  /// A transaction may read this much, and at most what value_bytes_max allows. Beyond that it is
  /// refused, and kv-redis reads fewer values or splits it.
  size_t transaction_read_bytes;
  /// A snapshot locks its keys if they keep changing for this many passes.
  size_t snapshot_passes;

  // kv-node.

  /// The memory of a larger write batch is not reused.
  size_t reused_batch_bytes_max;
  /// The delayed writes that resume in one turn of the loop.
  size_t paced_writes_at_once;
  /// The cp keys whose promises are kept exactly. As many older ones are kept, too.
  size_t recent_promises;
  /// The replaced puts that are recognised if they arrive again. As many older ones are kept, too.
  size_t dropped_puts;
  /// The puts whose earlier attempts are refused. A search for a further one gets no sure answer.
  size_t refused_puts;
  /// Large answers and pages of scans wait while their receiver has left this much unread.
  size_t untaken_bytes;
  /// An answer up to this size never waits.
  size_t small_answer_bytes;
  /// If more intents seem to be abandoned, kv-repair gets a random sample of this size.
  size_t sampled_intents;
  /// A walk over many keys releases the reading thread after this many.
  size_t walk_slice_keys;
  /// A page of a scan ends after reading this much, even if it returns no values.
  size_t scan_read_bytes;
  /// The records in one answer to kv-repair. A page of a stream has a quarter of this.
  size_t fetch_bytes;
  /// The hints that are handed off at a time.
  size_t hint_page_keys;
  /// The hints that are merged into the member's own data at a time.
  size_t promoted_hints;
  /// The dead keys of a partition that one purge takes.
  size_t purge_page_keys;
  /// Scans must pass at least this many dead records of a partition to cause a purge.
  size_t purge_passed_min;
  /// The keys of a dropped keyspace that are removed at a time.
  size_t removal_page_keys;
  /// A table of a copied partition ends at this size.
  size_t copied_table_bytes;
  /// A stop flushes the memtable if the Merkle trees of this many keys are not stored.
  size_t leaves_worth_a_flush;

  // The engine.

  /// Batches share a record of the log up to this size.
  size_t log_shared_record_bytes;
  /// A larger group of log records is written through the page cache.
  size_t log_direct_group_bytes;
  /// If a start finds more log segments, it flushes them.
  size_t log_old_segments_max;
  /// A larger piece of a memtable gets a block of its own.
  size_t arena_shared_bytes_max;
  /// A value of this size has a block of its own, so that a walk over keys can skip it.
  size_t table_large_value_bytes;
  /// A table is written in pieces of this size.
  size_t table_write_bytes;
  /// A section of a table ends after this many keys.
  size_t table_section_keys;
  /// A larger block is always read on another thread than the loop.
  size_t table_loop_read_bytes;
  /// A smaller block is read again as quickly as it is found, and hardly grows the heap.
  size_t cache_large_block_bytes;
  /// The compression of a table is chosen again after this many blocks.
  size_t compression_trial_blocks;
};

/// The values are in thresholds.cc, so that changing one recompiles only that file.
extern const Thresholds kDefaultThresholds;
/// Only tests write it, while no other thread runs, and never to a higher value.
extern Thresholds thresholds;

}  // namespace kv
