// The fields of a kv-repair's status, in the form of status_fields.h. RepairService::status()
// evaluates their values.
#pragma once

// clang-format off
#define KV_REPAIR_STATUS(X) \
  X(Number, hints_delivered, hints.delivered, old_counter("hints", "Hints that it delivered.")) \
  X(Number, hints_refused, hints.refused, \
    old_counter("hints", "Hints that their member refused.")) \
  X(Number, hints_timed_out, hints.timed_out, \
    old_counter("hints", "Deliveries of hints that got no answer.")) \
  X(Number, hints_struck, hints.struck, \
    old_counter("hints", "Hints that it had deleted after their delivery.")) \
  X(Number, comparisons, trees.comparisons, \
    old_counter("comparisons", "Comparisons of Merkle roots with another member.")) \
  X(Number, exchanges, trees.exchanges, \
    old_counter("exchanges", "Exchanges of records between two replicas that differed.")) \
  X(Number, exchanges_failed, trees.failed, \
    old_counter("exchanges", "Exchanges that did not finish.")) \
  X(Number, debts_paid, trees.debts_paid, \
    old_counter("repairs", "Owed repairs that were completed.")) \
  X(Number, records_moved, trees.records_moved, \
    old_counter("records", "Records copied between replicas.")) \
  X(Number, records_moved_between_dcs, trees.records_moved_between_dcs, \
    old_counter("records", "Records copied between data centres.")) \
  X(Number, records_streamed, trees.records_streamed, \
    old_counter("records", "Records copied to an empty replica without a comparison.")) \
  X(Number, bytes_moved, trees.bytes_moved, \
    old_counter("bytes", "The size of the records that were copied.")) \
  X(Number, records_purged, purger_.purged(), \
    old_counter("records", "Deleted keys that its purges have removed.")) \
  X(Members, purges_wait_for, waits_for, \
    gauge("none", "The number of each member that purges wait for.", "index")) \
  X(Number, rounds_waiting, rounds_.size(), gauge("keys", \
    "Linearizable keys that wait for a round, mostly because their values have expired.")) \
  X(Number, partitions_to_prove, anti_entropy_.shared_partitions(), \
    gauge("replicas", "Its member's replicas of partitions that other members hold, too.")) \
  X(Number, partitions_proven, proven.size(), \
    gauge("replicas", "Replicas that it has found equal to the others since it started.")) \
  X(Real, seconds_since_proven_equal, seconds_of(oldest_proof), \
    gauge("seconds", "The longest time since it found one of its replicas equal to the others.")) \
  X(bool, leads_moves, mover_.leads(), \
    gauge("boolean", "Whether it is the one that advances moves.")) \
  X(Number, map_changes, mover_.changes(), \
    old_counter("changes", "Changes of the cluster map that it made for moves.")) \
  X(Number, frames_dropped, transport_.frames_dropped(), \
    counter("frames", "Frames that it did not send, because the peer's queue was full.")) \
  X(Number, resident_bytes, measured_by(resident_bytes_), \
    gauge("bytes", "The resident memory of the process.")) \
  X(std::vector<PurgeObstacle>, purge_obstacles, report_of(purger_.obstacles())) \
  X(std::optional<Texts>, pending_work, pending) \
  X(Partitions, copies_beyond_repair, report_of_partitions(anti_entropy_.beyond_repair()))
// clang-format on
