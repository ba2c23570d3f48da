#include "libkv/repair/machines/anti_entropy.h"

#include <algorithm>
#include <ranges>
#include <set>

#include "libkv/base/planted.h"
#include "libkv/ring/ring_moves.h"
#include "libkv/ring/slot_members.h"

namespace kv {

namespace {

/// On average, a member offers a full disk a megabyte a second.
constexpr Duration kRestPerRefusedByte = 1us;
constexpr Duration kFullRestMax = 5min;
/// Exchanges that wait for a time to pass, or for a wider window, are reconsidered this often.
constexpr Duration kQueuePoll = 100ms;

/// Begins a wait for the member when its cause appears, and forgets it when the cause has gone.
void set_wait(std::map<MemberNumber, Instant>* waits, MemberNumber member, bool has_cause,
              Instant until) {
  if (has_cause) {
    waits->try_emplace(member, until);
  } else {
    waits->erase(member);
  }
}

bool is_awaited(const std::map<MemberNumber, Instant>& waits, MemberNumber member, Instant now) {
  const auto until = waits.find(member);
  return until != waits.end() && now < until->second;
}

std::map<PartitionKey, msg::TreeRoot> roots_of(const msg::TreeRootsTold& told) {
  std::map<PartitionKey, msg::TreeRoot> roots;
  for (const msg::TreeRoot& root : told.roots) roots[root.partition] = root;
  return roots;
}

}  // namespace

AntiEntropy::AntiEntropy(MemberNumber self, Calls& calls, Settings settings, uint64_t seed)
    : self_(self),
      calls_(calls),
      settings_(settings),
      random_(seed),
      damaged_(self, settings.damage) {
  tasks_.add(watch_own_node());
  tasks_.add(run_exchanges());
}

// Proofs of equality by an earlier row may concern other members.
void AntiEntropy::forget_changed_rows(const View& next) {
  const auto has_changed = [&](const PartitionKey& partition) {
    const PartitionRow* before = view_.map ? view_.map->row(partition) : nullptr;
    const PartitionRow* after = next.map ? next.map->row(partition) : nullptr;
    return before == nullptr || after == nullptr || before->changed != after->changed;
  };
  refills_.forget_if(has_changed);
  std::erase_if(doubts_, [&](const auto& entry) { return has_changed(entry.first.partition); });
}

void AntiEntropy::on_view(const View& view) {
  const bool map_changed = view.epoch() != view_.epoch();
  if (map_changed) {
    forget_changed_rows(view);
    refill_themselves_.clear();
  }
  for (const auto& [member, state] : view.liveness) {
    const bool returned = state.is_up(DaemonKind::node) && !view_.is_up(member, DaemonKind::node);
    if ((returned || map_changed) && compare_at_.contains(member))
      compare_at_[member] = calls_.now();
    set_wait(&suspect_awaited_until_, member, state.liveness == Liveness::suspect,
             calls_.now() + settings_.refill_wait);
  }
  view_ = view;
  shared_ = peers_.shared();
  if (map_changed && view_.map) fillers_ = copies_begun(*view_.map).size();
  schedule_changed_.notify();
  may_begin_.notify();
  for (const MemberNumber peer : shared_ | std::views::keys)
    if (compare_at_.emplace(peer, calls_.now()).second) tasks_.add(watch_peer(peer));
}

// Debts, refills and damage of the own kv-node.

/// Asks the own kv-node for its debts, refills and damage, after each `owed_interval`.
Task<> AntiEntropy::watch_own_node() {
  while (true) {
    while (!is_active()) co_await calls_.wait(schedule_changed_);
    const Instant next = calls_.now() + settings_.owed_interval;
    const msg::OwedTold owed = co_await calls_.ask(self_, msg::OwedList());
    if (owed.answer == Answer::ok) take_owed(owed);
    co_await calls_.sleep(next - calls_.now());
  }
}

void AntiEntropy::take_owed(const msg::OwedTold& owed) {
  // The node may have another directory now, of which earlier comparisons say nothing.
  if (refills_.life() != owed.life) {
    debts_.clear();
    damaged_.set({}, calls_.now());
  }
  outdated_ = {owed.outdated.begin(), owed.outdated.end()};
  if (!outdated_.empty()) compare_all_now();
  for (const RepairTask& task : debts_.on_listed(owed.owed, calls_.now()))
    if (!KV_PLANTED(leave_debts_to_the_schedule)) enqueue(task, true);
  for (const RepairTask& task : refills_.on_listed(owed)) enqueue(task, true);
  std::erase_if(refills_begun_, [this](const auto& each) { return !refills_.contains(each); });
  // Partitions whose roots were found equal meanwhile need no exchange, so report them now.
  for (const msg::OwedRepair& debt : owed.owed) pay_debts(debt.partition);
  for (const PartitionKey& partition : owed.refilling) refills_.tell_if_level(partition);
  refills_.record_losses();
  for (auto& [peer, partitions] : refills_.wanted_consents())
    if (!asked_for_consents_.contains(peer))
      tasks_.add(ask_for_consents(peer, std::move(partitions)));
  damaged_.set(owed.damaged, calls_.now());
  look_after_damage();
}

Task<> AntiEntropy::ask_for_consents(MemberNumber peer, std::vector<PartitionKey> partitions) {
  asked_for_consents_.insert(peer);
  const std::vector<RepairTask> needed =
      co_await refills_.ask_for_consents(peer, std::move(partitions));
  for (const RepairTask& task : needed) enqueue(task, true);
  asked_for_consents_.erase(peer);
}

void AntiEntropy::look_after_damage() {
  for (const PartitionKey& partition : damaged_.list()) {
    const std::set<MemberNumber> others = peers_.sources(partition);
    if (damaged_.may_mend(partition, others, calls_.now())) {
      tasks_.add(mend(partition));
      continue;
    }
    for (const MemberNumber member : others)
      if (damaged_.needs_salvage(partition, member, calls_.now()))
        enqueue({partition, self_, member}, true);
  }
}

/// Has the kv-node drop the damaged blocks. It is busy if it does so in another partition.
Task<> AntiEntropy::mend(PartitionKey partition) {
  damaged_.note_asked(partition, calls_.now());
  const msg::Done done = co_await calls_.ask(self_, msg::Mend{0, view_.epoch(), partition});
  if (done.answer == Answer::busy) damaged_.note_busy(partition, calls_.now());
}

void AntiEntropy::pay_debts(const PartitionKey& partition) {
  std::vector<msg::OwedRepair> paid = debts_.take_paid(partition);
  if (paid.empty()) return;
  counters_.debts_paid += paid.size();
  calls_.send(self_, msg::OwedPaid{0, view_.epoch(), std::move(paid), {}, refills_.life(), {}});
}

// Comparing roots.

/// Compares the roots with the peer whenever that is due, and both kv-nodes are up.
Task<> AntiEntropy::watch_peer(MemberNumber peer) {
  Instant& due = compare_at_.at(peer);
  while (true) {
    const bool is_up = is_active() && view_.is_up(peer, DaemonKind::node) && shared_.contains(peer);
    if (!is_up || calls_.now() < due) {
      co_await calls_.wait(schedule_changed_, is_up ? due : Instant::max());
      continue;
    }
    // A quarter of chance keeps members from comparing in step.
    const auto spread = static_cast<uint64_t>(settings_.interval.count() / 4) + 1;
    due = calls_.now() + settings_.interval + Duration(static_cast<int64_t>(random_.below(spread)));
    if (KV_PLANTED(compare_without_schedule)) due = Instant::max();
    co_await compare_roots(peer);
  }
}

/// Asks both kv-nodes for the roots of all partitions that they share. It notes those that are
/// equal, and queues an exchange for each other one.
Task<> AntiEntropy::compare_roots(MemberNumber peer) {
  ++counters_.comparisons;
  const Instant asked = calls_.now();
  const msg::TreeRoots request{0, view_.epoch(), shared_.at(peer)};
  Task<msg::TreeRootsTold> own_call = calls_.ask(self_, request);
  const msg::TreeRootsTold peers = co_await calls_.ask(peer, request);
  const msg::TreeRootsTold own = co_await own_call;
  if (own.answer == Calls::kNoAnswer || peers.answer == Calls::kNoAnswer) co_return;

  const std::map<PartitionKey, msg::TreeRoot> peers_roots = roots_of(peers);
  drop_outdated(peers_roots);
  // There is one wait for each refill, or a kv-repair that keeps crashing would renew it for ever.
  const bool peer_refills = std::ranges::any_of(peers.roots, &msg::TreeRoot::refilling);
  set_wait(&repair_awaited_until_, peer, peer_refills, calls_.now() + settings_.refill_wait);
  // A node that has just started takes a moment to know that it has lost nothing.
  const bool in_doubt = own.in_doubt || peers.in_doubt;
  if (in_doubt || peer_refills)
    compare_at_[peer] = std::min(compare_at_[peer], asked + settings_.owed_interval);
  for (const auto& [partition, mine] : roots_of(own)) {
    if (!peers_roots.contains(partition)) continue;
    const msg::TreeRoot& theirs = peers_roots.at(partition);
    const RepairTask task{partition, self_, peer};
    refill_themselves_.erase({partition, peer});
    if (theirs.refilling) refill_themselves_.insert({partition, peer});
    if (theirs.root != mine.root) {
      // The node lists a refill a moment after its roots show it. Only a listed refill waits for
      // nearer sources and for voters.
      const bool is_unlisted = mine.refilling && !refills_.contains(partition);
      if (!is_unlisted || !(peers_.has_nearer_source(task) || waits_for_voters(partition)))
        enqueue(task, false);
    } else if (!in_doubt) {
      proofs_.equal_at[task] = asked;
      if (!theirs.refilling) proofs_.whole_at[{partition, peer}] = asked;
      doubts_.erase(task);
    }
  }
}

void AntiEntropy::drop_outdated(const std::map<PartitionKey, msg::TreeRoot>& peers_roots) {
  msg::DropCopy drop;
  drop.epoch = view_.epoch();
  for (const PartitionKey& partition : outdated_)
    if (peers_roots.contains(partition) && !peers_roots.at(partition).refilling)
      drop.partitions.push_back(partition);
  if (!drop.partitions.empty()) calls_.send(self_, std::move(drop));
}

void AntiEntropy::compare_all_now() {
  for (auto& [peer, at] : compare_at_) at = calls_.now();
  schedule_changed_.notify();
}

void AntiEntropy::compare_now() {
  compare_all_now();
  full_rests_until_.clear();
  may_begin_.notify();
}

// The queue of exchanges.

void AntiEntropy::enqueue(const RepairTask& task, bool urgent) {
  const auto running = running_.find(task.partition);
  if (running != running_.end() && running->second == task) return;
  if (queued_.insert(task).second) urgent ? queue_.push_front(task) : queue_.push_back(task);
  may_begin_.notify();
}

/// Queues the second looks that are due, begins the exchanges that may run, and waits for a change.
Task<> AntiEntropy::run_exchanges() {
  while (true) {
    Instant next = Instant::max();
    for (const auto& [task, doubt] : doubts_) {
      if (doubt.look_at <= calls_.now()) enqueue(task, false);
      if (doubt.look_at > calls_.now()) next = std::min(next, doubt.look_at);
    }
    if (is_active()) begin_exchanges();
    if (!queue_.empty()) next = std::min(next, calls_.now() + kQueuePoll);
    co_await calls_.wait(may_begin_, next);
  }
}

void AntiEntropy::begin_exchanges() {
  // The queue may be long, so it is not searched once no window can have room. Stalled exchanges
  // are bounded, too, because this member's own link may be the congested one.
  const size_t widest = pace_.widest_window();
  for (size_t left = queue_.size();
       left > 0 && working_exchanges() < widest && running_.size() < 2 * widest; --left) {
    const RepairTask task = queue_.front();
    queue_.pop_front();
    if (must_wait(task)) {
      queue_.push_back(task);
      continue;
    }
    queued_.erase(task);
    if (!is_needless(task)) tasks_.add(exchange(task));
  }
}

bool AntiEntropy::is_stalled(const RepairTask& task) const {
  return calls_.link(task.one).timeouts > 0 || calls_.link(task.other).timeouts > 0;
}

size_t AntiEntropy::working_exchanges() const {
  return static_cast<size_t>(std::ranges::count_if(
      running_, [this](const auto& each) { return !is_stalled(each.second); }));
}

bool AntiEntropy::must_wait(const RepairTask& task) {
  // Exchanges that wait for retransmissions cause no load, so they hold back only their like.
  // Otherwise one lossy member would fill the window, and stop repair between all the others.
  const size_t load = is_stalled(task) ? running_.size() : working_exchanges();
  // A second source has little to add once the first is through.
  return running_.contains(task.partition) ||
         load >= std::min(pace_.of(task.one).window(), pace_.of(task.other).window()) ||
         waits_for_nearer(task) || rests_for_full_disk(task) ||
         (refills_.contains(task.partition) && waits_for_voters(task.partition));
}

bool AntiEntropy::is_needless(const RepairTask& task) const {
  // A peer that is away is compared again when it returns; a debt is listed again.
  if (!view_.is_up(task.one, DaemonKind::node) || !view_.is_up(task.other, DaemonKind::node) ||
      !peers_.other_slots(task.partition).contains(task.other) || is_left_to_peer(task))
    return true;
  // Another first look would postpone the second, and frequent ones would prevent it.
  const auto doubt = doubts_.find(task);
  return doubt != doubts_.end() && calls_.now() < doubt->second.look_at && !lacks_something(task);
}

/// The peer's copy refills, and its own kv-repair or that of a nearer source sees to it.
bool AntiEntropy::is_left_to_peer(const RepairTask& task) const {
  const bool is_own_whole =
      !refills_.contains(task.partition) && peers_.filled_slot(task.partition) == nullptr;
  if (task.one != self_ || !is_own_whole || damaged_.contains(task.partition) ||
      !refill_themselves_.contains({task.partition, task.other}))
    return false;
  // A member's daemons start one after another, and only its own kv-repair can copy tables.
  if (is_awaited(repair_awaited_until_, task.other, calls_.now())) return true;
  return std::ranges::any_of(peers_.other_slots(task.partition), [&](MemberNumber member) {
    const bool is_nearer = member == task.other ||
                           peers_.distance(member, task.other) < peers_.distance(self_, task.other);
    return is_nearer && view_.is_up(member, DaemonKind::node) &&
           view_.is_up(member, DaemonKind::repair);
  });
}

/// True if the copy has not begun to refill, and a source in the own rack or data centre is to
/// come.
bool AntiEntropy::waits_for_nearer(const RepairTask& task) const {
  if (!refills_.contains(task.partition) || refills_begun_.contains(task.partition)) return false;
  if (refills_.began_after(task.partition, calls_.now() - settings_.refill_wait))
    return peers_.has_nearer_source(task);
  return std::ranges::any_of(peers_.sources(task.partition), [&](MemberNumber source) {
    return peers_.distance(self_, source) < peers_.distance(self_, task.other) &&
           view_.is_up(source, DaemonKind::node) &&
           queued_.contains({task.partition, self_, source});
  });
}

/// Returns true if the partition may have cp keys, and the other slots have a majority only with
/// members that came under suspicion a moment ago. A kv-gossip that has just started suspects all.
/// An exchange counts on the members that are up when it begins, and without a majority it would
/// run a round for each cp key instead of copying it.
bool AntiEntropy::waits_for_voters(const PartitionKey& partition) const {
  const PartitionRow* row = view_.map ? view_.map->row(partition) : nullptr;
  if (row == nullptr) return false;
  size_t up = 0, suspected = 0;
  for (const Slot& slot : row->slots) {
    if (slot.owner == self_ || view_.map->is_dead(slot.owner)) continue;
    if (is_awaited(suspect_awaited_until_, slot.owner, calls_.now())) ++suspected;
    if (view_.is_up(slot.owner, DaemonKind::node)) ++up;
  }
  const size_t majority = majority_of(row->slots);
  return up < majority && up + suspected >= majority &&
         std::ranges::any_of(view_.map->keyspaces, [&partition](const Keyspace& keyspace) {
           return keyspace.placement == partition.placement && keyspace.kind == KeyspaceKind::cp;
         });
}

/// Returns true if the local replica is being filled, refilled or repaired from the peer.
bool AntiEntropy::restores_own_replica(const RepairTask& task) const {
  return task.one == self_ &&
         (refills_.contains(task.partition) || damaged_.contains(task.partition) ||
          peers_.filled_slot(task.partition) != nullptr);
}

/// A replica that needs only what a full peer has does not wait for that peer's rest.
bool AntiEntropy::rests_for_full_disk(const RepairTask& task) const {
  const auto rests = [&](MemberNumber member) {
    const auto until = full_rests_until_.find(member);
    return until != full_rests_until_.end() && calls_.now() < until->second &&
           view_.has_full_disk(member);
  };
  return rests(task.one) || (rests(task.other) && !restores_own_replica(task));
}

/// Returns true if more than the trees tells that one of the copies lacks something.
bool AntiEntropy::lacks_something(const RepairTask& task) const {
  const auto& [partition, one, other] = task;
  return one != self_ || refills_.contains(partition) || peers_.filled_slot(partition) != nullptr ||
         debts_.contains({partition, other}) || refill_themselves_.count({partition, other}) != 0;
}

/// Returns true if the own replica is to be filled or brought in sync, and has space, while another
/// one has none. Rounds may then be unable to succeed.
bool AntiEntropy::refills_beside_full_disk(const PartitionKey& partition) const {
  const auto is_full = [this](MemberNumber member) { return view_.has_full_disk(member); };
  return refills_.contains(partition) && !is_full(self_) &&
         std::ranges::any_of(peers_.other_slots(partition), is_full);
}

// One exchange.

/// Plans the exchange, runs it, and notes what it has shown.
Task<> AntiEntropy::exchange(RepairTask task) {
  ++counters_.exchanges;
  if (refills_.contains(task.partition)) refills_begun_.insert(task.partition);
  ExchangePlan plan{task.partition,           task.one,          task.other, view_.epoch(),
                    slots_of(task.partition), settings_.exchange};
  Instant began = calls_.now();
  auto doubt = doubts_.extract(task);
  plan.shortens_hashes = !lacks_something(task);
  plan.doubts_a_few = plan.shortens_hashes && !doubt;
  if (plan.shortens_hashes && doubt) {
    plan.suspected = std::move(doubt.mapped().leaves);
    began = doubt.mapped().began;
  }
  // The peer compares only with copies that count, and a refill must end with both being equal.
  plan.peer_compares = task.one == self_ && !refills_.contains(task.partition) &&
                       peers_.filled_slot(task.partition) == nullptr &&
                       view_.is_up(task.other, DaemonKind::repair);
  plan.refills_without_rounds = task.one == self_ && refills_beside_full_disk(task.partition);
  running_[task.partition] = task;
  ExchangeResult result = co_await exchange_partition(calls_, pace_, std::move(plan));
  running_.erase(task.partition);
  conclude(task, began, std::move(result));
  may_begin_.notify();
}

PartitionSlots AntiEntropy::slots_of(const PartitionKey& partition) const {
  PartitionSlots slots{view_.map->row(partition)->slots};
  for (const MemberNumber member : holders_of(slots.slots)) {
    if (!view_.is_up(member, DaemonKind::node))
      (view_.map->is_dead(member) ? slots.dead : slots.down).push_back(member);
    if (view_.has_full_disk(member)) slots.full.push_back(member);
  }
  slots.fillers = std::max<size_t>(fillers_, 1);
  slots.loss_is_accepted = refills_.has_consent(partition);
  return slots;
}

void AntiEntropy::conclude(const RepairTask& task, Instant began, ExchangeResult result) {
  using enum ExchangeResult::Outcome;
  counters_.records_moved += result.moved.records;
  counters_.records_streamed += result.records_copied;
  if (peers_.is_between_dcs(task)) counters_.records_moved_between_dcs += result.moved.records;
  counters_.bytes_moved += result.moved.bytes;
  note_refused_bytes(task, result);
  if (result.outcome == failed) return note_failure(task, began, result);
  if (result.outcome == salvaged) return note_salvage(task, began, result);
  if (result.outcome == in_doubt) {
    const Instant look_at = calls_.now() + settings_.second_look_after;
    doubts_[task] = {std::move(result.differing_leaves), began, look_at};
    return;
  }
  if (result.met_doubt || result.is_partial) return;
  (result.leaves_peer_behind ? proofs_.taken_at : proofs_.equal_at)[task] = began;
  if (task.one == self_ && !result.peer.refills)
    proofs_.whole_at[{task.partition, task.other}] = began;
  pay_debts(task.partition);
  refills_.tell_if_level(task.partition);
}

void AntiEntropy::note_failure(const RepairTask& task, Instant began,
                               const ExchangeResult& result) {
  const auto& [partition, one, other] = task;
  ++counters_.failed;
  if (refills_.began_after(partition, calls_.now() - settings_.refill_wait))
    refills_begun_.erase(partition);
  pace_.of(other).on_failure();
  if (result.only_lacks_agreement && !result.met_doubt && !result.is_partial)
    proofs_.caught_up[task] = {began, !result.peer.refills};
  // The kv-node then tries to repair the damage, and reports that it cannot.
  if (one == self_ && result.cannot_skip_own_damage)
    damaged_.note_salvage(partition, other, {.refills = result.peer.refills}, calls_.now());
}

/// A salvage pays no debt and proves nothing equal. A successor waits until its source is mended.
void AntiEntropy::note_salvage(const RepairTask& task, Instant began,
                               const ExchangeResult& result) {
  const auto& [partition, one, other] = task;
  if (one != self_ || result.met_doubt) return;
  damaged_.note_salvage(partition, other,
                        {.refills = result.peer.refills || result.peer.is_silent,
                         .is_damaged = result.peer.is_damaged,
                         .overlaps = result.peer_lacks_own_damaged_range(),
                         .is_behind = result.leaves_peer_behind},
                        calls_.now());
  if (peers_.filled_slot(partition) != nullptr || damaged_.contains(partition)) return;
  proofs_.taken_at[task] = began;
  if (!result.peer.refills &&
      (!result.peer_is_damaged_in_own_gap() || KV_PLANTED(trust_damaged_copies)))
    proofs_.whole_at[{partition, other}] = began;
  refills_.tell_if_level(partition);
}

/// A full disk refuses the same records in each exchange, so the next one waits until they amount
/// to a low rate.
void AntiEntropy::note_refused_bytes(const RepairTask& task, const ExchangeResult& result) {
  if (result.outcome == ExchangeResult::Outcome::equal && !result.leaves_peer_behind) return;
  const Duration rest = kRestPerRefusedByte * static_cast<int64_t>(result.moved.bytes);
  for (const MemberNumber member : {task.one, task.other}) {
    const bool was_source = member == task.other && restores_own_replica(task);
    if (!view_.has_full_disk(member) || was_source) continue;
    Instant& until = full_rests_until_[member];
    until = std::min(std::max(until, calls_.now()) + rest, calls_.now() + kFullRestMax);
  }
}

// Reports.

std::vector<PartitionKey> AntiEntropy::beyond_repair() const {
  std::vector<PartitionKey> partitions = damaged_.list();
  std::erase_if(partitions, [this](const PartitionKey& partition) {
    return !damaged_.is_beyond_repair(partition, peers_.sources(partition));
  });
  return partitions;
}

size_t AntiEntropy::shared_partitions() const {
  std::set<PartitionKey> all;
  for (const auto& [peer, partitions] : shared_) all.insert(partitions.begin(), partitions.end());
  return all.size();
}

std::map<PartitionKey, Instant> AntiEntropy::proven_equal() const {
  std::map<PartitionKey, Instant> proven;
  for (const auto& [peer, partitions] : shared_) {
    for (const PartitionKey& partition : partitions) {
      Instant oldest = Instant::max();
      bool all = true;
      for (const MemberNumber other : peers_.other_slots(partition)) {
        const auto equal = proofs_.equal_at.find({partition, self_, other});
        if (equal == proofs_.equal_at.end()) {
          all = false;
        } else {
          const bool replaces = KV_PLANTED(prove_with_the_last);
          oldest = replaces ? equal->second : std::min(oldest, equal->second);
        }
      }
      if (all) proven[partition] = oldest;
    }
  }
  return proven;
}

}  // namespace kv
