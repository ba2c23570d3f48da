// Anti-entropy: keeps its member's partitions equal with the other slots' copies.
//
// When a peer returns, where a repair is owed or a partition is refilling, and every few seconds
// while idle, one message a peer asks for the root hashes of all partitions shared with it; those
// that differ (or are owed) are exchanged (partition_exchange.h), a few at a time. A debt is paid
// when an exchange that began after the debt was listed ends equal; a refilling partition is level
// when exchanges with every other slot ended equal since it was listed. A fallback owes, too (for
// slots that its hint was not for, or hints that it lost), and has no copy to compare: it has the
// slot compared with every other one, and its node lists the debt when its hints have left.
//
// One of those slots must have a whole copy. If none has, the refill goes on, and the loss stays
// visible, until an admin accepts it. A copy that has missed a purge is dropped only once a whole
// one was seen. Being equal to a node whose start has no verdict counts for nothing. A peer whose
// disk is full need not become equal: a copy has caught up once it has all that the peer has.
//
// An admin's consent covers only the loss that was shown. It is stored at each replica that had
// lost data, and a kv-node forgets it when it loses more. So a refill ends on consent only if every
// other replica is whole, or still has its own consent after its data was copied.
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
// While the kv-repair of a refilling copy is down, the nearest sources refill it.
//
// Pure.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "libkv/base/random.h"
#include "libkv/repair/machines/damaged_copies.h"
#include "libkv/repair/machines/pace.h"
#include "libkv/repair/machines/partition_exchange.h"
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
    /// At the start of a refill, far sources wait so long for a near one that is suspected or
    /// fails.
    Duration near_source_wait = 3s;
    PartitionExchange::Settings exchange;
  };
  AntiEntropy(MemberNumber self, RepairRequestIds ids, Settings settings, uint64_t seed);

  void on_view(const View& view, Instant now, RepairActions* actions);
  void on_tick(Instant now, RepairActions* actions);
  void on_transfers(const Transfers& transfers);
  void on_roots(const msg::TreeRootsTold& answer, Instant now, RepairActions* actions);
  void on_leaves(const msg::TreeLeavesTold& answer, Instant now, RepairActions* actions);
  void on_keys(msg::LeafKeysTold answer, Instant now, RepairActions* actions);
  void on_fetched(msg::Fetched answer, Instant now, RepairActions* actions);
  void on_page(msg::StreamPageTold answer, Instant now, RepairActions* actions);
  void on_merged(const msg::Merged& answer, Instant now, RepairActions* actions);
  void on_owed(const msg::OwedTold& answer, Instant now, RepairActions* actions);
  void on_done(const msg::Done& answer, Instant now);
  Instant next_wake() const { return wake_; }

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
  /// Them, with whom: members that are away keep them from being proven equal.
  std::map<MemberNumber, std::vector<PartitionKey>> shared() const;

 private:
  using Pair = std::pair<PartitionKey, MemberNumber>;  ///< A partition and a slot of it.
  struct Task {                                        ///< Two slots of a partition to compare.
    PartitionKey partition;
    MemberNumber one = 0, other = 0;
    friend auto operator<=>(const Task&, const Task&) = default;
  };
  struct Debt {
    uint64_t mark = 0;
    Instant since{};  ///< When it was first listed with this mark.
  };

  struct Running {
    std::unique_ptr<PartitionExchange> exchange;
    Task task;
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
  struct ConsentQuery {  ///< An OwedList to a peer's kv-node, whose answer lists its consents.
    msg::RequestId id = 0;
    Instant asked{};
    std::vector<PartitionKey> partitions;  ///< These were in sync with all sources by then.
  };
  void ask_for_consents(Instant now, RepairActions* actions);
  void on_consents(const msg::OwedTold& answer, Instant now, RepairActions* actions);
  bool is_covered_by_consent(const Pair& copy, Instant since) const;
  bool is_loss_accepted(const PartitionKey& partition, Instant since) const;
  bool is_level_with_all(const PartitionKey& partition, Instant since) const;
  void compare_with(MemberNumber peer, const std::vector<PartitionKey>& partitions, Instant now,
                    RepairActions* actions);
  void finish_comparison(MemberNumber peer, RepairActions* actions);
  void drop_outdated(const Comparison& comparison, RepairActions* actions);
  void note_losses(const msg::OwedTold& answer, Instant now);
  bool needs_whole_source(const PartitionKey& partition) const;
  bool has_caught_up(const PartitionKey& partition, Instant since) const;
  bool is_whole_since(const Pair& copy, Instant since) const;
  bool has_whole_sources(const PartitionKey& partition, Instant since) const;
  void enqueue(const Task& task, bool urgent);
  void enqueue_debt(const Pair& debt, Instant since);
  bool is_slot(const PartitionKey& partition) const;
  void pay_debts(const PartitionKey& partition, RepairActions* actions);
  bool is_equal_since(const Task& task, Instant since) const;
  PartitionExchange::Slots slots_of(const PartitionKey& partition) const;
  bool is_left_to_peer(const Task& task) const;
  void tell_of_links(const Task& task, PartitionExchange& exchange) const;
  bool is_between_dcs(const Task& task) const;
  int distance(MemberNumber a, MemberNumber b) const;
  bool has_just_begun(const PartitionKey& partition, Instant now) const;
  bool has_nearer_source(const Task& task) const;
  bool waits_for_nearer(const Task& task, Instant now) const;
  Pace& pace_of(MemberNumber member);
  bool lacks_something(const Task& task) const;
  bool refills_beside_full_disk(const PartitionKey& partition) const;
  void look_again_if_due(Instant now);
  void begin(const Task& task, Instant now, RepairActions* actions);
  void pump(Instant now, RepairActions* actions);
  void reap(Instant now, RepairActions* actions);
  void tell_if_level(const PartitionKey& partition, RepairActions* actions);
  void note_salvage(const Running& ended, Instant now, RepairActions* actions);
  void look_after_damage(Instant now, RepairActions* actions);
  bool is_level_since(const Task& task, Instant since) const;
  /// The other members whose copies count: none that is being filled, and no dead one.
  std::set<MemberNumber> other_slots(const PartitionKey& partition) const;
  /// The slot that this member fills as a successor; null if it has none there.
  const Slot* filled_slot(const PartitionKey& partition) const;
  /// The members that a copy must be level with before it is complete.
  std::set<MemberNumber> sources(const PartitionKey& partition) const;
  void forget_changed_rows(const View& next);
  PartitionExchange* awaiting(msg::RequestId id);
  void ask_owed(Instant now, RepairActions* actions);

  const MemberNumber self_;
  RepairRequestIds ids_;
  const Settings settings_;
  Random random_;
  View view_;
  Transfers transfers_;
  Instant wake_{};
  std::map<MemberNumber, Instant> compare_at_;
  std::map<MemberNumber, Comparison> comparing_;
  std::deque<Task> queue_;
  std::set<Task> queued_;
  std::vector<Running> running_;
  std::map<Task, Doubt> doubts_;
  std::map<MemberNumber, Pace> paces_;         ///< By how quickly each node answers.
  std::set<Pair> refill_themselves_;           ///< Others' copies, as last told.
  std::map<Pair, Debt> debts_;                 ///< What is owed to whom, as last listed.
  size_t fillers_ = 0;                         ///< Members that fill copies, by the map.
  std::map<PartitionKey, Instant> refilling_;  ///< Since when it is known to refill.
  std::set<PartitionKey> refills_begun_;       ///< Their nearest source was tried.
  DamagedCopies damaged_;
  /// The last exchanges that made all but linearizable keys equal.
  struct CatchUp {
    Instant began{};
    bool peer_is_whole = false;
  };
  std::map<Task, CatchUp> caught_up_;
  /// When the last exchange began that took all that the peer could read, and proved no equality.
  std::map<Task, Instant> taken_at_;
  std::map<Task, Instant> equal_at_;  ///< When the exchange or comparison began.
  std::map<Pair, Instant> whole_at_;  ///< The same, for peers with a whole copy.
  std::map<MemberNumber, ConsentQuery> consent_queries_;
  std::map<Pair, Instant> consent_at_;  ///< When a peer was asked that then had a consent.
  uint64_t life_ = 0;  ///< Of the own node; this and the next three as last listed.
  std::set<PartitionKey> incomplete_, accepted_, outdated_;
  msg::RequestId owed_id_ = 0;
  Instant owed_at_{};
  Instant ask_owed_at_{};
  Counters counters_;
};

}  // namespace kv
