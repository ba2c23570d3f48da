// The messages for administration: a request has a verb and arguments, and its reply has a tree of
// values. kv-protocol(7) describes the verbs that applications need. This comment describes the
// other verbs and the remaining fields. On the wire: a report only gains fields.
//
// If a daemon that the coordinator asks fails or does not respond, the answer is still ok, and
// `error` and `detail` replace that daemon's report.
//
// Every role may use the following verbs. Apart from them, a monitor may send only GetRoutes.
//
// cluster
//   It also returns reason, asked_member, and capabilities (model/release.h). `release` is the
//   release in the cluster map, as text. `release_needed` is the minor number of the oldest release
//   that can read the map. `wall_time` is the host's time. `cluster_time` is 0 until a second clock
//   confirms this member's, and `time_is_disputed` is true if that takes too long. A displaced
//   coordinator gives the reason in `displaced`. Each member also has weight, daemons, slots,
//   first_slots, its `release` if it was heard, and `silent_seconds` unless it is alive.
// ring
//   It returns the same, and the placements. Each has placement, n, its recorded losses (partition,
//   epoch), and rows (slots, fallbacks, leaving, changed). A slot has an owner, a successor while
//   it moves, and successor_is_read in the move's last stage. A slot that is being dropped has
//   `dropping`, and `is_read` until reads leave it out.
// keyspaces
//   n, r and w are the final values. Each keyspace also has created_epoch. Where they apply, it has
//   r_quorum, w_quorum, group_by, group_fields, read_only and protected, and now, pending, n_origin
//   and has_loss as in kv-keyspace(1). transactions and large_transactions are true if it is cp.
// status
//   It also returns gossip_lost. `settings_differ` says where the member's kv.toml differs from the
//   cluster map, and `changed_labels` has the file's values of such labels. Besides its counters
//   (command/status/metric_table.cc), a daemon may report these fields:
//   - Any daemon: displaced (the reason), cannot_reach_itself, has_clone, misrouted (meant,
//     answered), misaddressed (meant, sender), strangers (members of another cluster), other_key
//     (members that refuse its key), and shared_settings (on which all members must agree).
//   - coordinator: the recent response times of the replicas (member, answers, mean_us, lasting_us,
//     typical_us), passed_over (as Routes::skipped), and asker_role for a client with its own key.
//   - node: start_judged, verdict_is_overdue, log_failed, storage.lacks_space, copies_damaged and
//     copies_not_mended (placement, partition), and size_limits (keyspace, bytes, share). `intents`
//     and oldest_intents (keyspace, age_us) are incomplete while searches_intents is true.
//   - gossip: cluster, start_judged, store_failed, store_error, store_is_retried, unreachable (live
//     members that answer no probes), silent_seeds, cluster_age_seconds, and other_cluster
//     (cluster, endpoint, members, age_seconds).
//   - repair: copies_beyond_repair (placement, partition), and purge_obstacles (member, and a kind:
//     away, hints, refilling or voters).
//   - node and repair: pending_work, the names of the background jobs that are running or due.
//   These arguments add details, whatever their values are:
//   - `traffic` adds what kv-top(1) shows: clients (client, requests, cost, bytes_in, bytes_out,
//     delayed, refused), hot_keys (client, kind, keyspace, key, requests, bytes, cost) and
//     slow_requests (client, kind, keyspace, key, answer, age_us, client_queue_us, queue_us,
//     work_us, replica). A monitor sees no keys.
//   - `histograms` adds the coordinator's outcomes by kind of request, and the latencies of gets,
//     puts, transactions, scans, peers and log syncs (model/latency_report.h).
//   - `probe` adds not_reached_by, the members for which `kv-wait --member` still waits.
//   - `sizes` adds the node's keyspaces (id, partitions that were read, live keys and bytes), and
//     keeps the count running for ten minutes. If this request has started the count, census_is_new
//     is true, and the keyspaces may be missing.
// coordinator
//   It returns only the coordinator's counters, and also takes `histograms`. `finishes_writes` is
//   present while writes are in flight that the cluster map would not let begin.
// settings
//   It returns member, and for each daemon the settings with which it was started, without secrets.
//   Each has `value` and `from`, as in kv-config(1).
// roots
//   It returns the Merkle root of each partition at this member.
// proofs
//   It returns when each of this member's replicas was last verified, and which of the members that
//   share them are down.
//
// The other verbs need the role admin.
//
// keyspace-create
//   r and w may also be 253 or 252. n_origin is a number as in kv-format(5); without it, a given n
//   counts as chosen. `transactions` has no effect on a cp keyspace, and true is invalid otherwise.
// map
//   It returns the encoded cluster map in `map`, and the coordinator's member and capabilities.
// propose
//   It proposes `map` as the next cluster map. `capabilities` names the proposer's release, which
//   must not be too old. A map that turns off the transactions of a cp keyspace is refused.
// explain
//   It takes keyspace and key. It returns epoch, keyspace, token, partition, slots, fallbacks, and
//   `replicas`, which maps member numbers to what they store. Key groups add group and group_token.
// repair
//   It starts a comparison of all replicas, and returns the same as `proofs`.
// verify
//   With `begin`, the kv-node reads its replicas from disk; placement and partition select some of
//   them. It returns the counts copies, left, damaged and alone (damaged, with no other replica),
//   and the kv-node's `start` number. A restart cancels the work.
// purge
//   With `begin`, kv-repair purges the partitions that it leads. The request must be repeated if
//   `begun` is false. `left` is 0 when the work is done, and `process` changes if a restart has
//   cancelled it. It also returns leads and obstacles.
// compact
//   kv-node removes its garbage, by the same rules. It also returns disk_bytes and failure.
// accept-loss
//   It takes an array of maps with placement and partition. Until the kv-node restarts, these
//   replicas may drop damaged blocks, and finish refilling without an intact source. Each other
//   replica must be intact or accepted too. An entry's optional `life` must match that in the
//   node's status. A replica that missed a purge is kept, unless its entry sets whole_elsewhere.
// vouch
//   It makes this member eligible for quorums without the voters' check of its start, and returns
//   the results as node and gossip.
// call-back
//   A coordinator sends its member and process to another (coordinator/reach_check.h). The answer
//   is ok if the receiver reaches a majority.
// called-back
//   The receiver of call-back sends this over its own connection, with its own number and the same
//   process.
//
// The coordinator forwards roots, proofs, repair, verify, purge, compact and accept-loss to its
// member's kv-node or kv-repair. It returns member, epoch, and that report under the verb's name.
//
// Only a kv-gossip answers the last three verbs.
//
// founder
//   It returns the kv-gossip's seeds, and the `partitions` that such a request has last named.
// known-members
//   It returns the members of all maps that the kv-gossip or its peers have had.
// other-cluster
//   The kv-gossips of two clusters send each other the fields of other_cluster.
#pragma once

#include <string>

#include "libkv/model/report.h"
#include "libkv/protocol/messages/node_messages.h"

namespace kv::msg {

/// Any daemon may be asked. Answered by Told.
struct Ask {
  RequestId id = 0;
  Duration time_left{};
  std::string verb;
  Report arguments;
  KV_FIELDS(a, b, c, d)
};
struct Told {
  RequestId id = 0;
  Answer answer = Answer::ok;
  std::string detail;
  Report report;
  KV_FIELDS(a, b, c, d)
};

}  // namespace kv::msg
