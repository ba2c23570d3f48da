// The fields of a kv-gossip's status, in the form of status_fields.h. GossipService::status()
// evaluates their values.
#pragma once

// clang-format off
#define KV_GOSSIP_STATUS(X) \
  X(std::optional<bool>, voter, is_named && !store_failed_ && !identity_.is_displaced(), \
    gauge("boolean", "Whether it is a voter and may vote.")) \
  X(bool, proposing, !proposer_.is_idle(), \
    gauge("boolean", "Whether it is proposing a change of the cluster map.")) \
  X(bool, store_failed, store_failed_, gauge("boolean", "Whether it cannot store its votes.")) \
  X(bool, store_was_rolled_back, store_was_old_, \
    gauge("boolean", "Whether its directory was found to be an old copy.")) \
  X(Number, start_number, detector_.start_number(), \
    gauge("none", "The number of its present start.")) \
  X(std::optional<bool>, start_judged, own_start_.is_judged(), \
    gauge("boolean", "Whether the voters have confirmed this start.")) \
  X(Number, ill_health, detector_.ill_health(), gauge("score", \
    "How much it doubts its own connection; 0 is healthy. It waits 1 + this many times as long " \
    "before it suspects others.")) \
  X(Number, seeds, seeds_.size(), gauge("endpoints", "Seeds in its settings.")) \
  X(Number, frames, counters_.frames, old_counter("frames", "Frames received.")) \
  X(Number, frames_refused, counters_.refused, \
    old_counter("frames", "Frames that were malformed.")) \
  X(Number, frames_of_another_cluster, counters_.wrong_cluster, \
    old_counter("frames", "Frames from members of another cluster.")) \
  X(Number, frames_sent, outbox_.frames_sent(), old_counter("frames", "Frames sent.")) \
  X(Number, frames_dropped, outbox_.frames_dropped(), \
    old_counter("frames", "Frames that could not be sent.")) \
  X(Number, resident_bytes, measured_by(settings_.resident_bytes), \
    gauge("bytes", "The resident memory of the process.")) \
  X(std::optional<std::string>, store_error, only_if(store_failed_, store_error_)) \
  X(bool, store_is_retried, only_if(store_failed_, store_error_is_passing_)) \
  X(std::string, cluster, directory_.cluster().to_hex()) \
  /* The time since this member's first map. */ \
  X(uint64_t, cluster_age_seconds, cluster_age_seconds()) \
  X(std::optional<ClusterSummary>, other_cluster, \
    only_if(now < other_cluster_until_, other_cluster_)) \
  X(Members, unreachable, unless_empty(status_list(links_.unreachable()))) \
  X(Texts, silent_seeds, \
    only_if(spread_.seeds_are_silent(), unless_empty(status_list(settings_.seeds))))
// clang-format on
