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
#include "libkv/base/task_group.h"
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
    DamagedCopies::Settings damage;
    Duration second_look_after = 1s;  ///< Where only the trees tell that copies differ.
    /// A refill waits so long for what would make it cheaper: a near source that is suspected or
    /// fails, a suspected member whose votes on cp keys it needs, or its own member's kv-repair.
    Duration refill_wait = 3s;
    ExchangeSettings exchange;
  };
  /// `calls` must outlive it.
  AntiEntropy(MemberNumber self, Calls& calls, Settings settings, uint64_t seed);

  void on_view(const View& view);

  struct Counters {
    uint64_t comparisons = 0, exchanges = 0, failed = 0, debts_paid = 0;
    uint64_t records_moved = 0, bytes_moved = 0;
    uint64_t records_moved_between_dcs = 0, records_streamed = 0;
  };
  const Counters& counters() const { return counters_; }
  /// The own damaged copies whose blocks no other copy can replace.
  std::vector<PartitionKey> beyond_repair() const;
  /// Compares all shared partitions at once, and not only when that is due.
  void compare_now();
  /// When each partition was last found equal with every other slot; absent: never yet.
  std::map<PartitionKey, Instant> proven_equal() const;
  /// How many partitions this member has that others have too: those which can be proven equal.
  size_t shared_partitions() const;
  /// The same partitions, by peer.
  const std::map<MemberNumber, std::vector<PartitionKey>>& shared() const { return shared_; }

 private:
  /// Copies of which only the trees have told so far that they differ.
  struct Doubt {
    std::vector<uint32_t> leaves;  ///< That differed at the first look.
    Instant began{};               ///< That look.
    Instant look_at{};
  };

  bool is_active() const { return view_.map && view_.is_up(self_, DaemonKind::node); }
  void forget_changed_rows(const View& next);

  Task<> watch_own_node();
  void take_owed(const msg::OwedTold& owed);
  Task<> ask_for_consents(MemberNumber peer, std::vector<PartitionKey> partitions);
  void look_after_damage();
  Task<> mend(PartitionKey partition);
  void pay_debts(const PartitionKey& partition);

  Task<> watch_peer(MemberNumber peer);
  Task<> compare_roots(MemberNumber peer);
  void drop_outdated(const std::map<PartitionKey, msg::TreeRoot>& peers_roots);
  void compare_all_now();

  void enqueue(const RepairTask& task, bool urgent);
  Task<> run_exchanges();
  void begin_exchanges();
  bool is_stalled(const RepairTask& task) const;
  size_t working_exchanges() const;
  bool must_wait(const RepairTask& task);
  bool is_needless(const RepairTask& task) const;
  bool is_left_to_peer(const RepairTask& task) const;
  bool waits_for_nearer(const RepairTask& task) const;
  bool waits_for_voters(const PartitionKey& partition) const;
  bool restores_own_replica(const RepairTask& task) const;
  bool rests_for_full_disk(const RepairTask& task) const;
  bool lacks_something(const RepairTask& task) const;
  bool refills_beside_full_disk(const PartitionKey& partition) const;

  Task<> exchange(RepairTask task);
  PartitionSlots slots_of(const PartitionKey& partition) const;
  void conclude(const RepairTask& task, Instant began, ExchangeResult result);
  void note_refused_bytes(const RepairTask& task, const ExchangeResult& result);
  void note_failure(const RepairTask& task, Instant began, const ExchangeResult& result);
  void note_salvage(const RepairTask& task, Instant began, const ExchangeResult& result);

  const MemberNumber self_;
  Calls& calls_;
  const Settings settings_;
  Random random_;
  View view_;
  const PartitionPeers peers_{self_, view_};
  std::map<MemberNumber, std::vector<PartitionKey>> shared_;
  SyncProofs proofs_;
  RepairDebts debts_{peers_, proofs_};
  Refills refills_{peers_, proofs_, calls_};
  DamagedCopies damaged_;
  std::set<PartitionKey> outdated_;  ///< As the own kv-node has last listed them.
  std::set<MemberNumber> asked_for_consents_;

  std::map<MemberNumber, Instant> compare_at_;  ///< Each of these peers has a task.
  Signal schedule_changed_;                     ///< The view or `compare_at_` has changed.
  std::set<ReplicaName> refill_themselves_;     ///< Others' copies, as last told.

  std::deque<RepairTask> queue_;
  std::set<RepairTask> queued_;
  std::map<PartitionKey, RepairTask> running_;
  Signal may_begin_;  ///< An exchange was queued or has ended, or the view has changed.
  ExchangePace pace_;
  std::map<RepairTask, Doubt> doubts_;
  size_t fillers_ = 0;                    ///< Members that fill copies, by the map.
  std::set<PartitionKey> refills_begun_;  ///< Their nearest source was tried.
  std::map<MemberNumber, Instant> full_rests_until_;
  /// Until when refills wait for a suspected member, and for the kv-repair of one that refills.
  std::map<MemberNumber, Instant> suspect_awaited_until_, repair_awaited_until_;

  Counters counters_;
  TaskGroup tasks_;
};

}  // namespace kv
