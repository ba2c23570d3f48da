#include "libkv/repair/machines/anti_entropy.h"

#include <algorithm>
#include <set>

#include "libkv/base/planted.h"
#include "libkv/ring/ring_moves.h"
#include "libkv/ring/slot_members.h"

namespace kv {

namespace {

/// On average, a member offers a full disk a megabyte a second.
constexpr Duration kRestPerRefusedByte = 1us;
constexpr Duration kFullRestMax = 5min;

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

}  // namespace

AntiEntropy::AntiEntropy(MemberNumber self, RepairRequestIds ids, Settings settings, uint64_t seed)
    : self_(self), ids_(ids), settings_(settings), random_(seed), damaged_(self, settings.damage) {}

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

void AntiEntropy::on_view(const View& view, Instant now, RepairActions* actions) {
  const bool map_changed = view.epoch() != view_.epoch();
  if (map_changed) {
    forget_changed_rows(view);
    refill_themselves_.clear();
  }
  for (const auto& [member, state] : view.liveness) {
    const bool returned = state.is_up(DaemonKind::node) && !view_.is_up(member, DaemonKind::node);
    if (returned || map_changed) compare_at_[member] = now;
    set_wait(&suspect_awaited_until_, member, state.liveness == Liveness::suspect,
             now + settings_.refill_wait);
  }
  view_ = view;
  if (map_changed && view_.map) fillers_ = copies_begun(*view_.map).size();
  on_tick(now, actions);
}

void AntiEntropy::on_tick(Instant now, RepairActions* actions) {
  wake_ = now + settings_.interval;
  calls_.on_tick(now, actions);
  if (!view_.map || !view_.is_up(self_, DaemonKind::node)) {
    wake_ = now + 500ms;
    return;
  }
  ask_owed(now, actions);
  std::erase_if(comparing_, [&](const auto& each) {
    const Instant since = std::max(each.second.asked, transfers_.busy_until(each.first));
    return now - since > settings_.answer_timeout;
  });
  for (const auto& [peer, partitions] : peers_.shared()) {
    if (!view_.is_up(peer, DaemonKind::node) || comparing_.count(peer) != 0) continue;
    Instant& at = compare_at_[peer];
    if (now < at) {
      wake_ = std::min(wake_, at);
      continue;
    }
    // A quarter of chance keeps members from comparing in step.
    const auto spread = static_cast<uint64_t>(settings_.interval.count() / 4) + 1;
    at = now + settings_.interval + Duration(static_cast<int64_t>(random_.below(spread)));
    if (KV_PLANTED(compare_without_schedule)) at = Instant::max();
    compare_with(peer, partitions, now, actions);
  }
  look_again_if_due(now);
  reap(now, actions);
  pump(now, actions);
  const Instant owed_due = owed_id_ != 0 ? owed_at_ + settings_.answer_timeout : ask_owed_at_;
  wake_ = std::min({wake_, owed_due, now + settings_.answer_timeout / 4});
}

void AntiEntropy::on_transfers(const Transfers& transfers) {
  transfers_ = transfers;
  calls_.on_transfers(transfers);
}

void AntiEntropy::compare_now(Instant now, RepairActions* actions) {
  for (auto& [peer, at] : compare_at_) at = now;
  full_rests_until_.clear();
  on_tick(now, actions);
}

void AntiEntropy::ask_owed(Instant now, RepairActions* actions) {
  if (owed_id_ != 0 && now - owed_at_ >= settings_.answer_timeout) owed_id_ = 0;
  if (owed_id_ != 0 || now < ask_owed_at_) return;
  ask_owed_at_ = now + settings_.owed_interval;
  owed_at_ = now;
  owed_id_ = ids_.next();
  actions->sends.push_back({self_, msg::OwedList{owed_id_}});
}

void AntiEntropy::on_owed(const msg::OwedTold& answer, Instant now, RepairActions* actions) {
  if (answer.id != owed_id_) {
    for (const RepairTask& task : refills_.on_consents(answer, actions)) enqueue(task, true);
    return pump(now, actions);
  }
  owed_id_ = 0;
  if (answer.answer != Answer::ok) return;
  note_losses(answer, now);
  for (const RepairTask& task : debts_.on_listed(answer.owed, now))
    if (!KV_PLANTED(leave_debts_to_the_schedule)) enqueue(task, true);
  for (const RepairTask& task : refills_.on_listed(answer, now)) enqueue(task, true);
  std::erase_if(refills_begun_, [this](const auto& each) { return !refills_.contains(each); });
  // What a comparison of roots has found equal meanwhile needs no exchange, and is told here.
  for (const msg::OwedRepair& owed : answer.owed) pay_debts(owed.partition, actions);
  for (const PartitionKey& partition : answer.refilling) refills_.tell_if_level(partition, actions);
  refills_.record_losses(now, settings_.answer_timeout, actions);
  refills_.ask_for_consents(now, transfers_, settings_.answer_timeout, actions);
  damaged_.set(answer.damaged, now);
  look_after_damage(now, actions);
  pump(now, actions);
}

void AntiEntropy::note_losses(const msg::OwedTold& answer, Instant now) {
  // The node may have another directory now, of which earlier comparisons say nothing.
  if (refills_.life() != answer.life) {
    debts_.clear();
    damaged_.set({}, now);
  }
  outdated_ = {answer.outdated.begin(), answer.outdated.end()};
  if (outdated_.empty()) return;
  for (auto& [peer, at] : compare_at_) at = now;
  wake_ = now;
}

void AntiEntropy::compare_with(MemberNumber peer, const std::vector<PartitionKey>& partitions,
                               Instant now, RepairActions* actions) {
  ++counters_.comparisons;
  Comparison& comparison = comparing_[peer];
  comparison = Comparison{};
  comparison.asked = now;
  comparison.own_id = ids_.next();
  comparison.peer_id = ids_.next();
  actions->sends.push_back({self_, msg::TreeRoots{comparison.own_id, view_.epoch(), partitions}});
  actions->sends.push_back({peer, msg::TreeRoots{comparison.peer_id, view_.epoch(), partitions}});
}

void AntiEntropy::on_roots(const msg::TreeRootsTold& answer, Instant now, RepairActions* actions) {
  for (auto& [peer, comparison] : comparing_) {
    const bool own = answer.id == comparison.own_id;
    if (!own && answer.id != comparison.peer_id) continue;
    (own ? comparison.own_told : comparison.peer_told) = true;
    comparison.in_doubt = comparison.in_doubt || answer.in_doubt;
    auto& roots = own ? comparison.own : comparison.theirs;
    for (const msg::TreeRoot& root : answer.roots) {
      roots[root.partition] = root.root;
      if (root.refilling)
        (own ? comparison.own_refilling : comparison.refilling).insert(root.partition);
    }
    if (comparison.own_told && comparison.peer_told) finish_comparison(peer, now, actions);
    break;
  }
  pump(now, actions);
}

void AntiEntropy::drop_outdated(const Comparison& comparison, RepairActions* actions) {
  msg::DropCopy drop;
  for (const PartitionKey& partition : outdated_)
    if (comparison.theirs.contains(partition) && !comparison.refilling.contains(partition))
      drop.partitions.push_back(partition);
  if (drop.partitions.empty()) return;
  drop.id = ids_.next();
  drop.epoch = view_.epoch();
  actions->sends.push_back({self_, std::move(drop)});
}

void AntiEntropy::finish_comparison(MemberNumber peer, Instant now, RepairActions* actions) {
  const Comparison comparison = std::move(comparing_[peer]);
  comparing_.erase(peer);
  drop_outdated(comparison, actions);
  // There is one wait for each refill, or a kv-repair that keeps crashing would renew it for ever.
  set_wait(&repair_awaited_until_, peer, !comparison.refilling.empty(),
           now + settings_.refill_wait);
  if (comparison.in_doubt) {
    compare_at_[peer] = std::min(compare_at_[peer], comparison.asked + settings_.owed_interval);
    wake_ = std::min(wake_, compare_at_[peer]);
  }
  for (const auto& [partition, root] : comparison.own) {
    const auto theirs = comparison.theirs.find(partition);
    if (theirs == comparison.theirs.end()) continue;
    if (comparison.refilling.count(partition) != 0) {
      refill_themselves_.insert({partition, peer});
      // A node that has just started takes a moment to know that it has lost nothing.
      compare_at_[peer] = std::min(compare_at_[peer], comparison.asked + settings_.owed_interval);
      wake_ = std::min(wake_, compare_at_[peer]);
    } else {
      refill_themselves_.erase({partition, peer});
    }
    if (theirs->second == root) {
      if (comparison.in_doubt) continue;
      proofs_.equal_at[{partition, self_, peer}] = comparison.asked;
      if (!comparison.refilling.contains(partition))
        proofs_.whole_at[{partition, peer}] = comparison.asked;
      doubts_.erase({partition, self_, peer});
      continue;
    }
    // The node lists a refill a moment after its roots show it. Only a listed refill waits for
    // nearer sources and for voters.
    const RepairTask task{partition, self_, peer};
    const bool is_unlisted =
        comparison.own_refilling.contains(partition) && !refills_.contains(partition);
    if (is_unlisted && (peers_.has_nearer_source(task) || waits_for_voters(partition, now)))
      continue;
    enqueue(task, false);
  }
}

void AntiEntropy::enqueue(const RepairTask& task, bool urgent) {
  for (const Running& running : running_)
    if (running.task == task) return;
  if (!queued_.insert(task).second) return;
  if (urgent) {
    queue_.push_front(task);
  } else {
    queue_.push_back(task);
  }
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

/// The peer's copy refills, and its own kv-repair or that of a nearer source sees to it.
bool AntiEntropy::is_left_to_peer(const RepairTask& task, Instant now) const {
  const bool is_own_whole =
      !refills_.contains(task.partition) && peers_.filled_slot(task.partition) == nullptr;
  if (task.one != self_ || !is_own_whole || damaged_.contains(task.partition) ||
      !refill_themselves_.contains({task.partition, task.other}))
    return false;
  // A member's daemons start one after another, and only its own kv-repair can copy tables.
  if (is_awaited(repair_awaited_until_, task.other, now)) return true;
  return std::ranges::any_of(peers_.other_slots(task.partition), [&](MemberNumber member) {
    const bool is_nearer = member == task.other ||
                           peers_.distance(member, task.other) < peers_.distance(self_, task.other);
    return is_nearer && view_.is_up(member, DaemonKind::node) &&
           view_.is_up(member, DaemonKind::repair);
  });
}

/// True if the copy has not begun to refill, and a source in the own rack or data centre is to
/// come.
bool AntiEntropy::waits_for_nearer(const RepairTask& task, Instant now) const {
  if (!refills_.contains(task.partition) || refills_begun_.contains(task.partition)) return false;
  if (refills_.began_after(task.partition, now - settings_.refill_wait))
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
bool AntiEntropy::waits_for_voters(const PartitionKey& partition, Instant now) const {
  const PartitionRow* row = view_.map ? view_.map->row(partition) : nullptr;
  if (row == nullptr) return false;
  size_t up = 0, suspected = 0;
  for (const Slot& slot : row->slots) {
    if (slot.owner == self_ || view_.map->is_dead(slot.owner)) continue;
    if (is_awaited(suspect_awaited_until_, slot.owner, now)) ++suspected;
    if (view_.is_up(slot.owner, DaemonKind::node)) ++up;
  }
  const size_t majority = majority_of(row->slots);
  return up < majority && up + suspected >= majority &&
         std::ranges::any_of(view_.map->keyspaces, [&partition](const Keyspace& keyspace) {
           return keyspace.placement == partition.placement && keyspace.kind == KeyspaceKind::cp;
         });
}

Pace& AntiEntropy::pace_of(MemberNumber member) {
  return paces_.try_emplace(member, settings_.exchanges).first->second;
}

void AntiEntropy::pace_copies(MemberNumber source) {
  if (transfers_.of(source).bytes_per_second != 0) return;
  for (const MemberNumber member : {self_, source})
    copy_pace_.rests() ? pace_of(member).on_answer_beside_clients()
                       : pace_of(member).on_copy_at_full_speed();
}

void AntiEntropy::pump(Instant now, RepairActions* actions) {
  // This is asked after each answer, and the queue may be long.
  size_t most = settings_.exchanges.first;
  for (const auto& [member, pace] : paces_) most = std::max(most, pace.window());
  if (running_.size() >= most) return;
  for (size_t tries = queue_.size(); tries > 0 && running_.size() < settings_.exchanges.max;
       --tries) {
    const RepairTask task = queue_.front();
    queue_.pop_front();
    const size_t at_once = std::min(pace_of(task.one).window(), pace_of(task.other).window());
    // A second source has little to add once the first is through.
    const bool is_compared = std::any_of(
        running_.begin(), running_.end(),
        [&task](const Running& running) { return running.task.partition == task.partition; });
    if (is_compared || running_.size() >= at_once || waits_for_nearer(task, now) ||
        rests_for_full_disk(task, now) ||
        (refills_.contains(task.partition) && waits_for_voters(task.partition, now))) {
      queue_.push_back(task);
      continue;
    }
    queued_.erase(task);
    // A peer that is away is compared again when it returns; a debt is listed again.
    if (!view_.is_up(task.one, DaemonKind::node) || !view_.is_up(task.other, DaemonKind::node))
      continue;
    if (peers_.other_slots(task.partition).count(task.other) == 0 || is_left_to_peer(task, now))
      continue;
    // Another first look would postpone the second, and frequent ones would prevent it.
    const auto doubt = doubts_.find(task);
    if (doubt != doubts_.end() && now < doubt->second.look_at && !lacks_something(task)) continue;
    begin(task, now, actions);
  }
}

/// A full disk refuses the same records in each exchange, so the next one waits until they amount
/// to a low rate.
void AntiEntropy::note_refused_bytes(const RepairTask& task, const ExchangeResult& result,
                                     Instant now) {
  if (result.outcome == ExchangeResult::Outcome::equal && !result.leaves_peer_behind) return;
  const Duration rest = kRestPerRefusedByte * static_cast<int64_t>(result.moved.bytes);
  for (const MemberNumber member : {task.one, task.other}) {
    const bool was_source = member == task.other && restores_own_replica(task);
    if (!view_.has_full_disk(member) || was_source) continue;
    Instant& until = full_rests_until_[member];
    until = std::min(std::max(until, now) + rest, now + kFullRestMax);
  }
}

/// Returns true if the local replica is being filled, refilled or repaired from the peer.
bool AntiEntropy::restores_own_replica(const RepairTask& task) const {
  return task.one == self_ &&
         (refills_.contains(task.partition) || damaged_.contains(task.partition) ||
          peers_.filled_slot(task.partition) != nullptr);
}

/// A replica that needs only what a full peer has does not wait for that peer's rest.
bool AntiEntropy::rests_for_full_disk(const RepairTask& task, Instant now) const {
  const auto rests = [&](MemberNumber member) {
    const auto until = full_rests_until_.find(member);
    return until != full_rests_until_.end() && now < until->second && view_.has_full_disk(member);
  };
  return rests(task.one) || (rests(task.other) && !restores_own_replica(task));
}

/// Returns true if more than the trees tells that one of the copies lacks something.
bool AntiEntropy::lacks_something(const RepairTask& task) const {
  const auto& [partition, one, other] = task;
  return one != self_ || refills_.contains(partition) || peers_.filled_slot(partition) != nullptr ||
         debts_.contains({partition, other}) || refill_themselves_.count({partition, other}) != 0;
}

void AntiEntropy::look_again_if_due(Instant now) {
  for (const auto& [task, doubt] : doubts_) {
    if (now < doubt.look_at) {
      wake_ = std::min(wake_, doubt.look_at);
    } else {
      enqueue(task, false);
    }
  }
}

/// Returns true if the own replica is to be filled or brought in sync, and has space, while another
/// one has none. Rounds may then be unable to succeed.
bool AntiEntropy::refills_beside_full_disk(const PartitionKey& partition) const {
  const auto is_full = [this](MemberNumber member) { return view_.has_full_disk(member); };
  return refills_.contains(partition) && !is_full(self_) &&
         std::ranges::any_of(peers_.other_slots(partition), is_full);
}

void AntiEntropy::begin(const RepairTask& task, Instant now, RepairActions* actions) {
  ++counters_.exchanges;
  if (refills_.contains(task.partition)) refills_begun_.insert(task.partition);
  ExchangePlan plan{task.partition,           task.one,          task.other, view_.epoch(),
                    slots_of(task.partition), settings_.exchange};
  Instant began = now;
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
  calls_.enter(now, actions);
  running_.push_back({exchange_partition(calls_, copy_pace_, std::move(plan)), task, began});
}

void AntiEntropy::reap(Instant now, RepairActions* actions) {
  for (auto next = running_.begin(); next != running_.end();) {
    if (!next->exchange.is_done()) {
      ++next;
      continue;
    }
    Running ended = std::move(*next);
    next = running_.erase(next);
    conclude(ended, ended.exchange.take(), now, actions);
  }
  pump(now, actions);
}

void AntiEntropy::conclude(const Running& ended, ExchangeResult result, Instant now,
                           RepairActions* actions) {
  using enum ExchangeResult::Outcome;
  const RepairTask& task = ended.task;
  counters_.records_moved += result.moved.records;
  counters_.records_streamed += result.records_copied;
  if (peers_.is_between_dcs(task)) counters_.records_moved_between_dcs += result.moved.records;
  counters_.bytes_moved += result.moved.bytes;
  note_refused_bytes(task, result, now);
  if (result.outcome == failed) return note_failure(ended, result, now);
  if (result.outcome == salvaged) return note_salvage(ended, result, now, actions);
  if (result.outcome == in_doubt) {
    const Instant look_at = now + settings_.second_look_after;
    doubts_[task] = {std::move(result.differing_leaves), ended.began, look_at};
    wake_ = std::min(wake_, look_at);
    return;
  }
  if (result.met_doubt || result.is_partial) return;
  (result.leaves_peer_behind ? proofs_.taken_at : proofs_.equal_at)[task] = ended.began;
  if (task.one == self_ && !result.peer.refills)
    proofs_.whole_at[{task.partition, task.other}] = ended.began;
  pay_debts(task.partition, actions);
  refills_.tell_if_level(task.partition, actions);
}

void AntiEntropy::note_failure(const Running& ended, const ExchangeResult& result, Instant now) {
  const auto& [partition, one, other] = ended.task;
  ++counters_.failed;
  if (refills_.began_after(partition, now - settings_.refill_wait)) refills_begun_.erase(partition);
  pace_of(other).on_failure();
  if (result.only_lacks_agreement && !result.met_doubt && !result.is_partial)
    proofs_.caught_up[ended.task] = {ended.began, !result.peer.refills};
  // The kv-node then tries to mend it, and reports that it cannot.
  if (one == self_ && result.cannot_skip_own_damage)
    damaged_.note_salvage(partition, other, {.refills = result.peer.refills}, now);
}

/// A salvage pays no debt and proves nothing equal. A successor waits until its source is mended.
void AntiEntropy::note_salvage(const Running& ended, const ExchangeResult& result, Instant now,
                               RepairActions* actions) {
  const auto& [partition, one, other] = ended.task;
  if (one != self_ || result.met_doubt) return;
  damaged_.note_salvage(partition, other,
                        {.refills = result.peer.refills || result.peer.is_silent,
                         .is_damaged = result.peer.is_damaged,
                         .overlaps = result.peer_lacks_own_damaged_range(),
                         .is_behind = result.leaves_peer_behind},
                        now);
  if (peers_.filled_slot(partition) != nullptr || damaged_.contains(partition)) return;
  proofs_.taken_at[ended.task] = ended.began;
  if (!result.peer.refills &&
      (!result.peer_is_damaged_in_own_gap() || KV_PLANTED(trust_damaged_copies)))
    proofs_.whole_at[{partition, other}] = ended.began;
  refills_.tell_if_level(partition, actions);
}

void AntiEntropy::look_after_damage(Instant now, RepairActions* actions) {
  for (const PartitionKey& partition : damaged_.list()) {
    const std::set<MemberNumber> others = peers_.sources(partition);
    if (damaged_.may_mend(partition, others, now)) {
      const msg::RequestId id = ids_.next();
      damaged_.note_asked(partition, id, now);
      actions->sends.push_back({self_, msg::Mend{id, view_.epoch(), partition}});
      continue;
    }
    for (const MemberNumber member : others)
      if (damaged_.needs_salvage(partition, member, now)) enqueue({partition, self_, member}, true);
  }
}

std::vector<PartitionKey> AntiEntropy::beyond_repair() const {
  std::vector<PartitionKey> partitions = damaged_.list();
  std::erase_if(partitions, [this](const PartitionKey& partition) {
    return !damaged_.is_beyond_repair(partition, peers_.sources(partition));
  });
  return partitions;
}

/// A node mends one partition at a time.
void AntiEntropy::on_done(const msg::Done& answer, Instant now) {
  if (answer.answer == Answer::busy) damaged_.note_busy(answer.id, now);
}

void AntiEntropy::pay_debts(const PartitionKey& partition, RepairActions* actions) {
  std::vector<msg::OwedRepair> paid = debts_.take_paid(partition);
  if (paid.empty()) return;
  counters_.debts_paid += paid.size();
  actions->sends.push_back(
      {self_, msg::OwedPaid{ids_.next(), view_.epoch(), std::move(paid), {}, refills_.life(), {}}});
}

size_t AntiEntropy::shared_partitions() const {
  std::set<PartitionKey> all;
  for (const auto& [peer, partitions] : peers_.shared())
    all.insert(partitions.begin(), partitions.end());
  return all.size();
}

std::map<PartitionKey, Instant> AntiEntropy::proven_equal() const {
  std::map<PartitionKey, Instant> proven;
  for (const auto& [peer, partitions] : peers_.shared()) {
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
