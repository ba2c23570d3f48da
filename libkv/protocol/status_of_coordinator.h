// The fields of a kv-coordinator's status, in the form of status_fields.h.
// CoordinatorService::status() evaluates their values. TrafficStats::report_overload() adds those
// about overload, and RequestStats::report_percentiles() the latencies.
#pragma once

// clang-format off
#define KV_COORDINATOR_STATUS(X) \
  X(Number, gets, counters_.gets, old_counter("requests", "Gets that arrived.")) \
  X(Number, puts, counters_.puts, old_counter("requests", "Puts and deletes that arrived.")) \
  X(Number, scans, counters_.scans, \
    old_counter("requests", "Requests for a page of a scan that arrived.")) \
  X(Number, ok, counters_.answers_ok, old_counter("requests", \
    "Requests answered with success, or with the fact that the key is missing.")) \
  X(Number, unavailable, counters_.answers_unavailable, \
    old_counter("requests", "Requests that failed for lack of replicas, and stored nothing.")) \
  X(Number, unknown, counters_.answers_unknown, \
    old_counter("requests", "Writes that failed and may have been stored.")) \
  X(Number, refused, counters_.answers_refused, old_counter("requests", \
    "Requests with any other answer, such as a conflict or invalid input.")) \
  X(Number, busy, counters_.busy, \
    old_counter("requests", "Requests that were refused because too many were in progress.")) \
  X(Number, delayed, {}, counter("requests", \
    "Requests that waited for 250 ms or more in its queue and their client's.")) \
  X(Number, denied, denials_.total(), \
    counter("requests", "Requests and connections that a client's key did not permit.")) \
  X(bool, overloaded, {}, gauge("boolean", \
    "1 if it has delayed or refused requests in three of the last five seconds.")) \
  X(Number, waiting, admission_.waiting(), \
    gauge("requests", "Requests that wait for their turn.")) \
  X(Number, waiting_bytes, admission_.waiting_bytes(), \
    gauge("bytes", "The memory that waiting requests hold.")) \
  X(Number, unsent_bytes, unsent_.bytes(), \
    gauge("bytes", "Replies that clients have not read yet.")) \
  X(Number, memory_limit_bytes, settings_.memory_bytes, \
    gauge("bytes", "The limit from coordinator.memory.")) \
  X(Number, operations, operations(), gauge("requests", "Requests in progress.")) \
  X(Number, operations_bytes, operations_bytes(), \
    gauge("bytes", "The memory that requests in progress hold.")) \
  X(Number, watchers, watchers_.watchers(), gauge("watchers", "Watchers whose polls it serves.")) \
  X(Unread, get_us_p50, {}, \
    gauge("microseconds", "The median latency of the last one to two thousand gets.")) \
  X(Unread, get_us_p99, {}, gauge("microseconds", \
    "The 99th percentile of the latency of the last one to two thousand gets.")) \
  X(Unread, put_us_p50, {}, \
    gauge("microseconds", "The median latency of the last one to two thousand puts.")) \
  X(Unread, put_us_p99, {}, gauge("microseconds", \
    "The 99th percentile of the latency of the last one to two thousand puts.")) \
  X(Number, grouped, counters_.grouped, old_counter("requests", \
    "Gets and puts that began in a request group, which is the fast path.")) \
  X(Number, handed_over, counters_.handed_over, old_counter("requests", \
    "Requests that left their group because a replica failed or differed.")) \
  X(Number, fallback_answers, counters_.fallback_answers, counter("requests", \
    "Gets and puts whose quorum needed a fallback, or a replica that refills.")) \
  X(Number, transaction_commits, transactions_.counters().commits, \
    counter("transactions", "Transactions that it has committed.")) \
  X(Number, transaction_conflicts, transactions_.counters().conflicts, counter("attempts", \
    "Attempts that it gave up, because another request held a lock or aborted them.")) \
  X(Number, transaction_pauses, transactions_.counters().pauses, \
    counter("pauses", "Times that it has delayed new transactions for a backup.")) \
  X(Number, intents_settled, transactions_.counters().intents_settled, counter("intents", \
    "Intents that it removed for other requests, because their transaction was slow or had lost " \
    "its coordinator.")) \
  X(Number, replans, counters_.replans, \
    old_counter("requests", "Requests that were planned again with a newer cluster map.")) \
  X(Number, late_answers, counters_.late_answers, \
    old_counter("messages", "Answers of kv-nodes that came after their request had ended.")) \
  X(Number, not_sent, counters_.not_sent, \
    old_counter("messages", "Messages for kv-nodes that could not be sent.")) \
  X(Members, silent, status_list(routing_.silent(now)), gauge("none", \
    "The number of each member whose kv-node is said to run, and does not answer this " \
    "coordinator.", "index")) \
  X(Members, skipped, status_list(routing_.verdict().skipped()), gauge("none", \
    "The number of each member that this coordinator's ap puts skip, " \
    "because it is slow.", "index", "_member")) \
  X(Number, frames, frames_.frames, old_counter("frames", "Frames received.")) \
  X(Number, frames_refused, frames_.refused, \
    old_counter("frames", "Frames that were malformed or of another cluster.")) \
  X(Number, connections_dismissed, transport_.connections_dismissed(), \
    counter("connections", "Connections that were closed by a limit of kv-network(7).")) \
  X(Number, frames_dropped, transport_.frames_dropped(), \
    counter("frames", "Frames that it did not send, because the peer's queue was full.")) \
  X(Number, resident_bytes, measured_by(settings_.resident_bytes), \
    gauge("bytes", "The resident memory of the process.")) \
  X(Unread, asker_role, asker != nullptr ? to_string(asker->role) : Report()) \
  X(Unread, finishes_writes, only_if(finishes_writes, true)) \
  X(std::vector<ReplicaTimes>, replicas, replica_times_report(routing_, now)) \
  /* Reads have avoided these for a long time. Their only time is `mean_us`. */ \
  X(std::vector<ReplicaTimes>, avoided, avoided_report(routing_, now)) \
  X(std::vector<Stalls>, stalling, stalls_report(routing_, watch_.view()))
// clang-format on
