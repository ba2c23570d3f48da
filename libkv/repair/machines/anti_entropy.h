// Anti-entropy: keeps its member's partitions equal with the other slots' copies.
//
// When a peer returns, where a repair is owed or a partition is refilling, and every few seconds
// while idle, one message a peer asks for the root hashes of all partitions shared with it; those
// that differ (or are owed) are exchanged (partition_exchange.h), a few at a time.
// What they show (sync_proofs.h) pays debts (repair_debts.h) and ends refills (refills.h).
//
// Where only the trees tell of a difference, puts may be on their way: only leaves that still
// differ at a second look, a second later, are mended. Each leaf has then been equal once since the
// first.
//
// A copy with a block that cannot be read is salvaged with every other one, and then drops what the
// block may hold (damaged_copies.h). A refill can end beside such a copy, which counts as whole if
// it can read the ranges that were lost.
//
// Of two members, both compare: each one's own kv-repair. A copy that refills is compared by its
// member's alone, and one that a successor fills by that successor's, with its slot's owner: so
// nothing comes twice. Of several sources the nearest comes first, and leaves little to the others.
// Over a slow link, too, each copy fetches what it lacks, or every source would send the same.
// If the kv-repair of a refilling copy stays down, the nearest sources refill it record by record.
//
// Pure.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <vector>

#include "libkv/base/random.h"
#include "libkv/repair/machines/damaged_copies.h"
#include "libkv/repair/machines/pace.h"
#include "libkv/repair/machines/partition_exchange.h"
#include "libkv/repair/machines/refills.h"
#include "libkv/repair/machines/repair_debts.h"
#include "libkv/ring/view.h"

namespace kv {

class AntiEntropy {
 public:
  struct Settings {
    Duration interval = 5s;       ///< Between comparisons with a peer while idle.
    Duration owed_interval = 1s;  ///< Between looks at what the own node owes.
    Duration answer_timeout = 5s;
    DamagedCopies::Settings damage;
    Pace::Bounds exchanges = {1, 2, 8};  ///< At once: fewer while the nodes have much to do.
    Duration second_look_after = 1s;     ///< Where only the trees tell that copies differ.
    /// A refill waits so long for what would make it cheaper: a near source that is suspected or
    /// fails, a suspected member whose votes on cp keys it needs, or its own member's kv-repair.
    Duration refill_wait = 3s;
    ExchangeSettings exchange;
  };
  AntiEntropy(MemberNumber self, RepairRequestIds ids, Settings settings, uint64_t seed);
  AntiEntropy(const AntiEntropy&) = delete;
  AntiEntropy& operator=(const AntiEntropy&) = delete;

  void on_view(const View& view, Instant now, RepairActions* actions);
  void on_tick(Instant now, RepairActions* actions);
  void on_transfers(const Transfers& transfers);
  void on_roots(const msg::TreeRootsTold& answer, Instant now, RepairActions* actions);
  void on_owed(const msg::OwedTold& answer, Instant now, RepairActions* actions);
  /// Takes an answer for an exchange.
  template <typename Told>
  void on_answer(Told answer, Instant now, RepairActions* actions) {
    const std::optional<Calls::Trip> trip = calls_.on_answer(std::move(answer), now, actions);
    if (trip && std::is_same_v<Told, msg::Fetched>) pace_of(trip->member).on_answer(trip->time);
    if (trip && std::is_same_v<Told, msg::CopyPage>) pace_copies(trip->member);
    reap(now, actions);
  }
  void on_done(const msg::Done& answer, Instant now);
  Instant next_wake() const { return std::min(wake_, calls_.next_wake()); }

  struct Counters {
    uint64_t comparisons = 0, exchanges = 0, failed = 0, debts_paid = 0;
    uint64_t records_moved = 0, bytes_moved = 0;
    uint64_t records_moved_between_dcs = 0, records_streamed = 0;
  };
  const Counters& counters() const { return counters_; }
  /// The own damaged copies whose blocks no other copy can replace.
  std::vector<PartitionKey> beyond_repair() const;
  /// Compares all shared partitions at once, and not only when that is due.
  void compare_now(Instant now, RepairActions* actions);
  /// When each partition was last found equal with every other slot; absent: never yet.
  std::map<PartitionKey, Instant> proven_equal() const;
  /// How many partitions this member has that others have too: those which can be proven equal.
  size_t shared_partitions() const;
  /// The same partitions, by peer.
  std::map<MemberNumber, std::vector<PartitionKey>> shared() const { return peers_.shared(); }

 private:
  struct Running {
    Task<ExchangeResult> exchange;
    RepairTask task;
    Instant began;
  };
  /// Copies of which only the trees have told so far that they differ.
  struct Doubt {
    std::vector<uint32_t> leaves;  ///< That differed at the first look.
    Instant began{};               ///< That look.
    Instant look_at{};
  };

  struct Comparison {  ///< Roots asked of both sides, for one peer.
    msg::RequestId own_id = 0, peer_id = 0;
    std::map<PartitionKey, uint64_t> own, theirs;
    std::set<PartitionKey> refilling;  ///< Theirs.
    std::set<PartitionKey> own_refilling;
    bool own_told = false, peer_told = false;
    bool in_doubt = false;  ///< The start of one of the two has no verdict.
    Instant asked{};
  };
  void compare_with(MemberNumber peer, const std::vector<PartitionKey>& partitions, Instant now,
                    RepairActions* actions);
  void finish_comparison(MemberNumber peer, Instant now, RepairActions* actions);
  void drop_outdated(const Comparison& comparison, RepairActions* actions);
  void note_losses(const msg::OwedTold& answer, Instant now);
  void enqueue(const RepairTask& task, bool urgent);
  PartitionSlots slots_of(const PartitionKey& partition) const;
  bool is_left_to_peer(const RepairTask& task, Instant now) const;
  bool waits_for_nearer(const RepairTask& task, Instant now) const;
  bool waits_for_voters(const PartitionKey& partition, Instant now) const;
  Pace& pace_of(MemberNumber member);
  void pace_copies(MemberNumber source);
  void note_refused_bytes(const RepairTask& task, const ExchangeResult& result, Instant now);
  bool restores_own_replica(const RepairTask& task) const;
  bool rests_for_full_disk(const RepairTask& task, Instant now) const;
  bool lacks_something(const RepairTask& task) const;
  bool refills_beside_full_disk(const PartitionKey& partition) const;
  void look_again_if_due(Instant now);
  void begin(const RepairTask& task, Instant now, RepairActions* actions);
  void pay_debts(const PartitionKey& partition, RepairActions* actions);
  void pump(Instant now, RepairActions* actions);
  void reap(Instant now, RepairActions* actions);
  void conclude(const Running& ended, ExchangeResult result, Instant now, RepairActions* actions);
  void note_failure(const Running& ended, const ExchangeResult& result, Instant now);
  void note_salvage(const Running& ended, const ExchangeResult& result, Instant now,
                    RepairActions* actions);
  void look_after_damage(Instant now, RepairActions* actions);
  void forget_changed_rows(const View& next);
  void ask_owed(Instant now, RepairActions* actions);

  const MemberNumber self_;
  RepairRequestIds ids_;
  const Settings settings_;
  Random random_;
  View view_;
  const PartitionPeers peers_{self_, view_};
  SyncProofs proofs_;
  RepairDebts debts_{peers_, proofs_};
  Refills refills_{peers_, proofs_, ids_};
  Transfers transfers_;
  Instant wake_{};
  std::map<MemberNumber, Instant> compare_at_;
  std::map<MemberNumber, Comparison> comparing_;
  std::deque<RepairTask> queue_;
  std::set<RepairTask> queued_;
  Calls calls_{ids_, settings_.answer_timeout};
  CopyPace copy_pace_;
  std::vector<Running> running_;
  std::map<RepairTask, Doubt> doubts_;
  std::map<MemberNumber, Pace> paces_;       ///< By how quickly each node answers.
  std::set<ReplicaName> refill_themselves_;  ///< Others' copies, as last told.
  size_t fillers_ = 0;                       ///< Members that fill copies, by the map.
  std::set<PartitionKey> refills_begun_;     ///< Their nearest source was tried.
  std::map<MemberNumber, Instant> full_rests_until_;
  /// Until when refills wait for a suspected member, and for the kv-repair of one that refills.
  std::map<MemberNumber, Instant> suspect_awaited_until_, repair_awaited_until_;
  DamagedCopies damaged_;
  std::set<PartitionKey> outdated_;  ///< As the own kv-node has last listed them.
  msg::RequestId owed_id_ = 0;
  Instant owed_at_{};
  Instant ask_owed_at_{};
  Counters counters_;
};

}  // namespace kv
