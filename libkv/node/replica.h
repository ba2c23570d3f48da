// What one kv-node does with its engine, without sockets and threads: it mints, merges, reads and
// scans; keeps hints, Merkle leaves and owed repairs; and refuses by the map, the purge round,
// limits and its own losses.
//
//   on(request) ─▶ map gate ─▶ writes, reads, scans, … ─▶ ReplicaAnswers
//                                 │      ▲
//                               engine ──┘ (applied, durable, read from disk)
//
// A new request is a message with its answer's type (replica_answers.h names all of them), an `on`
// for it in the part that serves it, and a test.
//
// Single-threaded: every call on the loop, every answer from there; some answers come before the
// call returns. A request is answered exactly once (a mint: made, and if that is ok, durable),
// unless the replica ends before. What a request names is checked here, but that its messages
// decode is the caller's business.
//
// REQUIRES: environment, engine, metadata, answers and signals outlive it, and nobody else listens
// to the engine's durability or writes to it.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "libkv/base/limits.h"
#include "libkv/base/planted.h"
#include "libkv/node/core/replica_core.h"
#include "libkv/node/formats/node_limits.h"
#include "libkv/node/maintenance/copy_source.h"
#include "libkv/node/maintenance/copy_target.h"
#include "libkv/node/maintenance/damage.h"
#include "libkv/node/maintenance/dropped_keyspaces.h"
#include "libkv/node/maintenance/hint_answers.h"
#include "libkv/node/maintenance/hint_expiry.h"
#include "libkv/node/maintenance/hint_promotion.h"
#include "libkv/node/maintenance/intent_search.h"
#include "libkv/node/maintenance/keyspace_census.h"
#include "libkv/node/maintenance/mending.h"
#include "libkv/node/maintenance/moved_copies.h"
#include "libkv/node/maintenance/owed_answers.h"
#include "libkv/node/maintenance/partition_checks.h"
#include "libkv/node/maintenance/purges.h"
#include "libkv/node/maintenance/recount.h"
#include "libkv/node/maintenance/tree_answers.h"
#include "libkv/node/map_gate.h"
#include "libkv/node/requests/change_polls.h"
#include "libkv/node/requests/reads.h"
#include "libkv/node/requests/registers.h"
#include "libkv/node/requests/scans.h"
#include "libkv/node/requests/writes.h"
#include "libkv/protocol/messages/answer_to.h"

namespace kv {

class Replica {
 public:
  /// Settles the incarnation (only this waits for the metadata's file) and notes what the engine's
  /// recovery found damaged. Errors: corrupt (a row), io, no_space.
  static Result<std::unique_ptr<Replica>> open(Environment& environment, Engine& engine,
                                               MetaStore& meta, MemberNumber member,
                                               const ReplicaSettings& settings,
                                               ReplicaAnswers& answers, ReplicaSignals& signals);
  Replica(const Replica&) = delete;
  Replica& operator=(const Replica&) = delete;

  /// Takes a newer map; an older one or the same is passed over.
  /// REQUIRES: the map is valid, and of the same cluster as those before.
  void set_map(MapPointer map);
  Epoch epoch() const { return core_.epoch(); }
  /// The epoch of the last set_map(). That map takes effect once no copied table is being
  /// committed.
  Epoch newest_epoch() const { return newest_epoch_; }
  /// Bounds waits. Call it every 100 ms or so.
  void on_tick();
  /// When writes that wait for room are due: between two ticks. Then call on_room_time().
  Instant next_wake() const { return core_.store.write_gate.next_wake(); }
  void on_room_time(Instant now) { core_.store.write_gate.on_time(now); }

  /// Serves the request, at once or when the map has come that it was planned with.
  template <typename Request>
  void on(Asker asker, const Request& request);

  /// What to show to the voters at the start; until they have judged a kept incarnation (or the
  /// wait for it is over and a new one is drawn) every mint is answered `busy`.
  const Incarnation& incarnation() const { return core_.incarnation; }
  /// Changes with each start, and whenever the voters find that the directory is behind.
  uint64_t life() const { return core_.partitions.life; }
  /// The voters' word. Not known: another one is drawn, and signalled.
  void on_start_judged(bool known);

  /// Until the voters have confirmed this start, the node counts for no strict or cp request, and
  /// for no repair, move or purge. `has_counted`: the directory has counted at an earlier start.
  void begin_in_doubt(bool has_counted);
  /// `epoch`: of the newest map that is known to exist. If the directory has lost data, no copy
  /// counts until the replica has that map.
  void end_doubt(Epoch epoch = 0);
  bool doubt_is_overdue() const {
    return core_.partitions.in_doubt && core_.partitions.doubt_is_overdue;
  }
  /// The directory is behind: the doubt begins again, and every partition refills. Calls `done`
  /// once that is durable, or with the engine's error.
  void note_behind(std::function<void(const Status&)> done);
  /// An admin accepts what these partitions have lost. Copies that have missed a purge are kept,
  /// unless they are in `whole_elsewhere`.
  void accept_loss(const std::vector<PartitionKey>& partitions,
                   const std::set<PartitionKey>& whole_elsewhere = {});

  /// On a full disk values are refused with no_space, and deletes are taken.
  void note_full_disk(bool is_full) { core_.store.disk_is_full = is_full; }
  LockSpace& lock_space() { return core_.lock_space; }

  void note_waits(const EngineStats& stats) {
    core_.clients.on_waits(stats.waits, Duration(stats.wait_nanoseconds), core_.now());
  }
  /// While the time is disputed, nothing is purged, and mints that need the time are refused.
  void note_disputed_time(bool is_disputed) { core_.time_is_disputed = is_disputed; }

  /// The engine has met a broken block: all partitions are read through soon, and then mended.
  void look_for_damage() { core_.damage_met = true; }

  /// This process's clock, for coordinators.
  msg::NodeTime time() { return core_.time(); }

  /// True if large answers wait until their askers have taken earlier ones.
  bool awaits_askers() const { return reads_.awaits_asker() || registers_.awaits_asker(); }
  /// Some asker may have taken answers: what waits for that goes on. Call it at each turn's end.
  void on_answers_taken() {
    reads_.go_on();
    registers_.go_on();
    scans_.go_on();
  }

  /// Tells waiting watchers of this turn's writes. Call it at each turn's end.
  void answer_watchers() { polls_.answer_waiting(); }

  /// Facts of one key, when they are there.
  void explain(KeyspaceId keyspace, const SharedBytes& key,
               std::function<void(const KeyFacts&)> done) {
    reads_.explain(keyspace, key, std::move(done));
  }
  std::vector<PartitionKey> held() const { return core_.partitions.held(); }
  PartitionChecks& checks() { return checks_; }
  const IntentSearch& intents() const { return intents_; }
  HintExpiry& hint_expiry() { return hint_expiry_; }
  KeyspaceCensus& census() { return census_; }
  ReplicaCounters counters() const;
  bool has_counted_hints() const { return core_.partitions.hint_tally.is_counted(); }
  /// Returns true if it has hints to deliver or repairs that it owes.
  bool has_backlog() const {
    return core_.partitions.hint_tally.count() + core_.partitions.owed.size() > 0;
  }
  /// The partitions whose copy has lost something that is not here again yet; true: it is, and the
  /// copy only takes part in no round for linearizable keys yet.
  std::map<PartitionKey, bool> lacking() const;
  bool has_caught_up(const PartitionKey& copy) const {
    return core_.partitions.refilling.has_caught_up(copy);
  }
  bool log_has_failed() const { return core_.store.durable.failed(); }
  const std::set<PartitionKey>& damaged() const { return core_.partitions.damaged; }
  /// The copies that have missed a purge, and serve nothing until they are dropped or adopted.
  const std::set<PartitionKey>& outdated() const { return core_.partitions.outdated; }
  const std::set<PartitionKey>& not_mended() const { return mending_.not_mended(); }
  /// Returns what is deleted or has expired, by placement.
  std::map<PlacementId, RecordAmount> dead_records();
  /// Returns the bytes that count against the keyspace's size limit here, and this member's share.
  std::pair<uint64_t, uint64_t> use_of_limit(const Keyspace& keyspace) const {
    return {core_.partitions.tally.limited_bytes_of(keyspace.id),
            core_.partitions.share_of_limit(keyspace)};
  }
  Recount& recount() { return recount_; }
  /// Returns about how many bytes of the engine's keys and values are not garbage.
  uint64_t live_bytes() const;
  // Background work that runs, or will run without a further request.
  bool is_purge_pending() const { return purges_.is_pending(); }
  bool is_drop_pending() const { return moved_.is_pending() || dropped_.is_pending(); }
  /// Unlike is_drop_pending(), it is false while a drop that has failed waits for its retry.
  bool is_drop_running() const { return moved_.is_running() || dropped_.is_running(); }
  bool is_check_pending() const { return checks_.is_pending(); }

  /// Takes no more writes, and leaves the clean flag when the log has everything (but not where
  /// another incarnation is due). Then close the engine. Without it the next start counts as
  /// unclean.
  void stop(std::function<void(const Status&)> stopped);

 private:
  Replica(Environment& environment, Engine& engine, MetaStore& meta, MemberNumber member,
          const ReplicaSettings& settings, ReplicaAnswers& answers, ReplicaSignals& signals,
          Incarnation incarnation);

  Duration time_left(const msg::Mint& request);
  template <typename Request>
  Duration time_left(const Request& request) {
    if constexpr (requires { request.time_left; }) return request.time_left;
    return limits::repair_request_time;
  }
  template <typename Request>
  void take_up(Asker asker, const Request& request, Instant deadline);
  template <typename Request>
  void wait_for_map(Asker asker, const Request& request, Instant deadline);

  ReplicaCore core_;
  Writes writes_;
  Reads reads_;
  Scans scans_;
  ChangePolls polls_;
  TreeAnswers trees_;
  HintAnswers hints_;
  OwedAnswers owed_;
  Damage damage_;
  HintPromotion promotion_;
  HintExpiry hint_expiry_{core_};
  MovedCopies moved_;
  DroppedKeyspaces dropped_;
  Purges purges_;
  Registers registers_;
  Mending mending_;
  PartitionChecks checks_;
  KeyspaceCensus census_{core_};
  IntentSearch intents_{core_};
  Recount recount_{core_, intents_};
  const uint64_t bytes_at_start_ = core_.store.engine.stats().raw_bytes;
  CopySource copy_source_{core_};
  CopyTarget copy_target_{core_};
  Epoch newest_epoch_ = 0;
  MapGate gate_;
  const WaitingRequests waiting_;  // For a newer map.
  Epoch wanted_ = 0;               // The newest map that a waiting request was planned with.
  Instant doubt_began_{};
  Instant next_retry_{};  // Of partitions that could not be read through.
};

/// Whether `part` serves such requests.
template <typename Part, typename Request>
concept Serves = requires(Part& part, Asker asker, const Request& request, Instant deadline) {
  part.on(asker, request, deadline);
};

/// True for requests that coordinators make for clients, but for merges: kv-repairs send those,
/// too.
template <typename Request>
constexpr bool kIsOfClients =
    std::is_same_v<Request, msg::Mint> || std::is_same_v<Request, msg::Read> ||
    std::is_same_v<Request, msg::ScanPage> || std::is_same_v<Request, msg::RegisterStep>;

/// True for requests whose answers let a move, a purge or a refill go on.
template <typename Request>
constexpr bool kNeedsVerdict =
    std::is_same_v<Request, msg::MoveStatus> || std::is_same_v<Request, msg::PurgeStatus> ||
    std::is_same_v<Request, msg::DeadKeys> || std::is_same_v<Request, msg::OwedPaid>;

/// True for requests whose answers say which records have expired.
template <typename Request>
constexpr bool kNeedsTime =
    std::is_same_v<Request, msg::PurgeStatus> || std::is_same_v<Request, msg::DeadKeys>;

template <typename Request>
void Replica::on(Asker asker, const Request& request) {
  if constexpr (kIsOfClients<Request>) core_.clients.note();
  const Duration left = std::min(time_left(request), limits::request_timeout_max);
  const Instant deadline = core_.now() + left;
  // These do not depend on the map.
  if constexpr (std::is_same_v<Request, msg::OwedList> ||
                std::is_same_v<Request, msg::PollChanges>) {
    return take_up(asker, request, deadline);
  } else {
    if (!core_.partitions.map) {
      ++core_.counters.refused;
      return core_.answers.answer(asker, answer_to(request, Answer::no_map, 0));
    }
    if (request.epoch > core_.epoch() && !KV_PLANTED(serve_before_the_map))
      return wait_for_map(asker, request, deadline);
    take_up(asker, request, deadline);
  }
}

template <typename Request>
void Replica::take_up(Asker asker, const Request& request, Instant deadline) {
  if ((kNeedsVerdict<Request> && core_.partitions.in_doubt) ||
      (kNeedsTime<Request> && core_.time_is_disputed))
    return core_.answers.answer(asker, answer_to(request, Answer::busy, core_.epoch()));
  const auto offer = [&]<typename Part>(Part& part) {
    if constexpr (Serves<Part, Request>) part.on(asker, request, deadline);
  };
  const auto offer_all = [&]<typename... Parts>(Parts&... parts) {
    static_assert((Serves<Parts, Request> + ...) == 1, "one part serves it");
    (offer(parts), ...);
  };
  offer_all(writes_, reads_, scans_, trees_, hints_, owed_, purges_, registers_, mending_, polls_,
            copy_source_, copy_target_);
}

template <typename Request>
void Replica::wait_for_map(Asker asker, const Request& request, Instant deadline) {
  const Instant until = std::min(deadline, core_.now() + core_.settings.map_wait_max);
  const auto refuse = [this, asker](const Request& refused, Answer why) {
    ++core_.counters.refused;
    core_.answers.answer(asker, answer_to(refused, why, core_.epoch()));
  };
  const auto kept = waiting_.keep(request);
  const bool waits =
      kept != nullptr &&
      gate_.wait(request.epoch, until, [this, asker, kept, deadline, refuse](auto outcome) {
        if (outcome == MapGate::Outcome::map_came) return take_up(asker, *kept, deadline);
        refuse(*kept, core_.now() >= deadline ? Answer::late : Answer::busy);
      });
  if (!waits) return refuse(request, Answer::busy);
  wanted_ = std::max(wanted_ > core_.epoch() ? wanted_ : 0, request.epoch);
  core_.signals.map_wanted(request.epoch);
}

}  // namespace kv
