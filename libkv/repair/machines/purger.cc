#include "libkv/repair/machines/purger.h"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

#include "libkv/base/contains.h"
#include "libkv/base/limits.h"
#include "libkv/base/planted.h"
#include "libkv/model/value_strip.h"
#include "libkv/repair/machines/pace.h"
#include "libkv/ring/map_change.h"
#include "libkv/ring/slot_members.h"

namespace kv {

namespace {

constexpr Duration kRoundsPoll = 20ms;
/// A connection has stalled for more than a second after this many retransmission timeouts.
constexpr unsigned kStalledTimeouts = 3;
/// A link is sampled ten times a second. Each sample that finds it in a retransmission timeout adds
/// this much to its debt, which passes with time. It grows if more than one sample in twenty does.
constexpr Duration kDebtPerLoss = 2s;
/// A link with this debt is lossy: it has lost about a second in a short time.
constexpr Duration kLossyDebt = 10 * kDebtPerLoss;

void unite(std::vector<KeyspaceId>* into, const std::vector<KeyspaceId>& more) {
  into->insert(into->end(), more.begin(), more.end());
  std::ranges::sort(*into);
  into->erase(std::unique(into->begin(), into->end()), into->end());
}

bool contains_kind(const std::set<PurgeObstacle>& obstacles, PurgeObstacle::Kind kind) {
  return std::ranges::count(obstacles, kind, &PurgeObstacle::kind) > 0;
}

bool owns_slot(const ClusterMap& map, MemberNumber member) {
  for (const Placement& placement : map.placements)
    for (const PartitionRow& row : placement.table)
      if (std::ranges::count(row.slots, member, &Slot::owner) > 0) return true;
  return false;
}

auto order_of(const msg::KeyDigest& key) {
  return std::make_tuple(key.keyspace, key.key.view(), key.digest.high, key.digest.low);
}

/// The keys that both lists have with the same digest. Both are in key order.
std::vector<msg::KeyDigest> common(const std::vector<msg::KeyDigest>& a,
                                   const std::vector<msg::KeyDigest>& b) {
  std::vector<msg::KeyDigest> both;
  std::ranges::set_intersection(a, b, std::back_inserter(both), {}, order_of, order_of);
  return both;
}

}  // namespace

void Purger::rest(Instant now, Duration pause) {
  phase_ = Phase::resting;
  asked_.clear();
  runs_.clear();
  to_list_.clear();
  to_drop_.clear();
  wake_ = now + (passes_left_ > 0 ? std::min(pause, settings_.retry_interval) : pause);
}

bool Purger::is_present(MemberNumber member) const {
  return view_.is_up(member, DaemonKind::node) && !silent_.contains(member);
}

void Purger::stop_waiting_for_absent(Instant now) {
  const auto is_absent = [this](const auto& each) { return !is_present(each.second.member); };
  if (phase_ == Phase::looking ? std::erase_if(asked_, is_absent) > 0 && asked_.empty()
                               : std::ranges::any_of(asked_, is_absent))
    wake_ = now;
}

/// Otherwise each run would wait for them again, and then leave out their partitions.
void Purger::note_unanswered(Instant now) {
  if (now - step_began_ < settings_.answer_timeout || phase_ == Phase::draining) return;
  for (const auto& [id, question] : asked_) silent_[question.member] = now + 6 * settings_.interval;
  stop_waiting_for_absent(now);
}

void Purger::on_view(const View& view, Instant now, RepairActions* actions) {
  view_ = view;
  // A member that was down is asked as soon as it is back.
  std::erase_if(silent_,
                [&](const auto& each) { return !view.is_up(each.first, DaemonKind::node); });
  stop_waiting_for_absent(now);
  if (runs_.empty()) return;
  std::erase_if(runs_, [this](const auto& entry) {
    const PartitionRow* row = view_.map->row(entry.first);
    // A list counts only if it was made before the round was raised: later, a record could be made
    // and deleted within the round, and come back.
    const bool has_proposed = phase_ != Phase::listing && phase_ != Phase::stripping;
    const bool is_raised =
        row != nullptr && row->round >= entry.second.round + (has_proposed ? 1 : 0);
    return row == nullptr || is_raised ||
           (row->changed != entry.second.changed && !KV_PLANTED(purge_changed_rows));
  });
  if (runs_.empty() && phase_ != Phase::stripping) return rest(now, settings_.interval);
  go_on(now, actions);
}

void Purger::on_tick(Instant now, RepairActions* actions) {
  if (now < wake_) return;
  note_unanswered(now);
  const bool may_give_up =
      phase_ != Phase::resting && phase_ != Phase::stripping && phase_ != Phase::dropping;
  if (may_give_up && now >= run_until_) return rest(now, settings_.interval);
  switch (phase_) {
    case Phase::resting:
      return look(now, actions);
    case Phase::looking:
      return choose(now, actions);
    case Phase::listing:  // Members that are silent so long are left out.
      return asked_.empty() ? list_more(now, actions) : end_listing(now, actions);
    case Phase::raising:
    case Phase::closing:
      return propose(now, actions);
    case Phase::draining:  // Silent members are asked again with the others.
      return asked_.empty() ? ask_all(now, actions) : judge_drained(now, actions);
    case Phase::stripping:
    case Phase::dropping:
      skip_pages_of_the_silent();
      return drop_more(now, actions);
  }
}

/// The time that an answer spends on a slow link counts neither for the step nor for the run.
void Purger::on_transfers(const Transfers& transfers, Instant now) {
  for (const auto& [id, question] : asked_) {
    const Instant until = transfers.busy_until(question.member);
    if (until > wake_) run_until_ += until - std::exchange(wake_, until);
  }
  for (const auto& [member, link] : transfers.links) {
    if (link.timeouts == 0 || !view_.is_up(member, DaemonKind::node)) continue;
    Instant& debt_ends = loss_debt_ends_[member];
    debt_ends = std::min(std::max(debt_ends, now) + kDebtPerLoss, now + 2 * kLossyDebt);
    if (link.timeouts < kStalledTimeouts && !can_spare_lossy(member, now)) continue;
    silent_[member] = now + settings_.answer_timeout;
    stop_waiting_for_absent(now);
  }
}

/// A lossy member answers, but delays each of the many steps of a run. It is left out only
/// if the other replicas are a majority and are all well, since a slow purge is better than none.
bool Purger::can_spare_lossy(MemberNumber member, Instant now) const {
  const auto has_debt = [&](MemberNumber each, Duration debt) {
    const auto found = loss_debt_ends_.find(each);
    return found != loss_debt_ends_.end() && found->second >= now + debt;
  };
  const auto is_well = [&](const MemberInfo& other) {
    if (other.number == member) return true;
    if (other.state == MemberState::dead) return !owns_slot(*view_.map, other.number);
    return is_present(other.number) && !view_.has_full_disk(other.number) &&
           !obstacles_.contains({PurgeObstacle::Kind::refilling, other.number}) &&
           !has_debt(other.number, kLossyDebt / 2);
  };
  // While a placement grows, the lossy member may have two slots of a row.
  const auto keeps_majority = [&](const Placement& placement) {
    return !is_used(*view_.map, placement) || (placement.n > 2 && !placement.grows);
  };
  return view_.map && has_debt(member, kLossyDebt) &&
         std::ranges::all_of(view_.map->placements, keeps_majority) &&
         std::ranges::all_of(view_.map->members, is_well);
}

// Looking for dead records.

void Purger::look(Instant now, RepairActions* actions) {
  wake_ = now + settings_.interval;
  std::erase_if(silent_, [now](const auto& each) { return each.second <= now; });
  share_ = own_share();
  if (!share_.any()) {
    obstacles_.clear();
    passes_left_ = 0;
    falls_behind_ = is_urgent_ = false;
    return;
  }
  // The keys that wait for their rounds would be listed again.
  if (rounds_ > 0 && now < rounds_until_) {
    wake_ = now + kRoundsPoll;
    return;
  }
  advance_asked_pass(now);
  phase_ = Phase::looking;
  run_until_ = now + settings_.run_max;
  ask_all(now, actions);
}

PurgeShare Purger::own_share() const {
  if (settings_.always_leads && view_.map) return PurgeShare::whole();
  const PurgeShare share = PurgeShare::of(view_, self_, settings_.members_per_leader);
  // A leader behind a bad link gets nothing done, so the next member in line stands in. If several
  // members are silent, that link is probably this member's own.
  if (!share.any() && silent_.size() == 1) {
    View view = view_;
    view.liveness.erase(silent_.begin()->first);
    if (PurgeShare::of(view, self_, settings_.members_per_leader).any())
      return PurgeShare::of(view_, silent_.begin()->first, settings_.members_per_leader);
  }
  return share;
}

void Purger::purge_now(Instant now) {
  if (!own_share().any()) return;
  passes_left_ = 2;
  pass_.clear();
  pass_at_ = now;
  asked_obstacles_.clear();
  if (phase_ == Phase::resting) wake_ = now;
}

size_t Purger::asked_left() const {
  return passes_left_ > 0 ? std::max<size_t>(pass_.size(), 1) : 0;
}

void Purger::advance_asked_pass(Instant now) {
  if (passes_left_ == 0) return;
  std::erase_if(pass_, [this](const PartitionKey& each) {
    return !share_.has(each) || view_.map->row(each) == nullptr;
  });
  if (!pass_.empty()) return;
  if (!pass_at_ && --passes_left_ > 0) pass_at_ = now + settings_.record_age * 11 / 10;
  if (!pass_at_ || now < *pass_at_) return;
  pass_at_.reset();
  cursors_.clear();
  asked_obstacles_.clear();
  for (const Placement& placement : view_.map->placements)
    for (PartitionId id = 0; id < placement.table.size(); ++id)
      if (share_.has({placement.id, id})) pass_.insert({placement.id, id});
}

void Purger::ask_all(Instant now, RepairActions* actions) {
  words_.clear();
  step_began_ = now;
  asked_.clear();
  wake_ =
      now + (phase_ == Phase::looking ? settings_.answer_timeout : settings_.retry_interval * 4);
  for (const MemberInfo& member : view_.map->members) {
    if (!is_present(member.number)) continue;
    const msg::RequestId id = ids_.next();
    asked_[id] = {member.number, {}, view_.epoch()};
    actions->sends.push_back({member.number, msg::PurgeStatus{id, view_.epoch()}});
  }
}

void Purger::on_status(const msg::PurgeStatusTold& told, Instant now, RepairActions* actions) {
  const auto asked = asked_.find(told.id);
  if (asked == asked_.end()) return;
  if (told.answer == Answer::ok) words_[asked->second.member] = told;
  actions->to_agree.insert(actions->to_agree.end(), told.old_intents.begin(),
                           told.old_intents.end());
  asked_.erase(asked);
  if (!asked_.empty()) return;
  if (phase_ == Phase::looking) return choose(now, actions);
  if (phase_ == Phase::draining) judge_drained(now, actions);
}

/// Returns them with the most dead records first.
std::vector<msg::DeadRecords> Purger::partitions_due() const {
  std::map<PartitionKey, msg::DeadRecords> due;
  for (const auto& [member, word] : words_) {
    for (const msg::DeadRecords& told : word.dead) {
      msg::DeadRecords& all = due.try_emplace(told.partition, told).first->second;
      all.records = std::max(all.records, told.records);
      all.is_whole_due |= told.is_whole_due;
      unite(&all.keyspaces, told.keyspaces);
      unite(&all.expired, told.expired);
    }
  }
  std::map<PlacementId, std::vector<KeyspaceId>> placed;
  for (const Keyspace& keyspace : view_.map->keyspaces)
    placed[keyspace.placement].push_back(keyspace.id);
  for (auto& [placement, keyspaces] : placed) std::ranges::sort(keyspaces);
  for (const PartitionKey& partition : pass_) {
    msg::DeadRecords& all = due[partition] = {partition, 1};
    all.expired = all.keyspaces = placed[partition.placement];
  }
  for (const auto& [partition, cursor] : cursors_) {
    const uint64_t records = due.contains(partition) ? due[partition].records : 1;
    (due[partition] = cursor.due).records = records;
  }
  std::vector<msg::DeadRecords> most;
  for (auto& [partition, all] : due)
    if (share_.has(partition) && view_.map->row(partition) != nullptr)
      most.push_back(std::move(all));
  std::ranges::sort(most, [](const msg::DeadRecords& a, const msg::DeadRecords& b) {
    return std::tie(a.records, a.partition) > std::tie(b.records, b.partition);
  });
  // Clients that keep writing must not keep an admin waiting.
  std::stable_partition(most.begin(), most.end(), [this](const msg::DeadRecords& each) {
    return pass_.contains(each.partition);
  });
  return most;
}

void Purger::choose(Instant now, RepairActions* actions) {
  obstacles_.clear();
  asked_.clear();
  std::erase_if(cursors_,
                [this](const auto& each) { return view_.map->row(each.first) == nullptr; });
  const PurgeStatuses earlier = std::exchange(earlier_words_, words_);
  const PurgeFacts facts{*view_.map, words_, earlier};
  uint64_t total = 0, all = 0;
  for (msg::DeadRecords& due : partitions_due()) {
    const PartitionKey partition = due.partition;
    std::optional<PurgeChoice> choice = choose_purge(facts, due, &obstacles_);
    if (!choice) {
      pass_.erase(partition);
      cursors_.erase(partition);
      continue;
    }
    all += due.records;
    if (runs_.size() >= settings_.partitions_max || total >= settings_.records_max) continue;
    total += std::min<uint64_t>(due.records, limits::purge_keys_max);
    const PartitionRow& row = *view_.map->row(partition);
    runs_[partition] = {.changed = row.changed,
                        .round = row.round + 1,
                        .choice = std::move(*choice),
                        .due = std::move(due),
                        .is_of_pass = pass_.contains(partition)};
    to_list_.push_back(partition);
  }
  name_causes();
  is_unagreed_ &= !runs_.empty();
  if (is_unagreed_) obstacles_.insert({PurgeObstacle::Kind::voters});
  if (passes_left_ > 0) asked_obstacles_.insert(obstacles_.begin(), obstacles_.end());
  // It hurries from when the backlog grows until it is gone.
  const uint64_t backlog_before = std::exchange(backlog_, all - total);
  falls_behind_ =
      backlog_before > 0 && backlog_ > 0 && (falls_behind_ || backlog_ > backlog_before);
  const uint64_t taken_before = std::exchange(taken_, total);
  keep_dying_ = taken_before > 0 && all > backlog_before + taken_before / 4;
  is_urgent_ = !runs_.empty() &&
               std::ranges::any_of(words_, [](const auto& each) { return each.second.is_urgent; });
  clients_ = 0;
  if (runs_.empty()) return rest(now, settings_.interval);
  phase_ = Phase::listing;
  list_more(now, actions);
}

/// Hints wait for a member that is away or full, so that one is the obstacle.
void Purger::name_causes() {
  using enum PurgeObstacle::Kind;
  for (const auto& [member, word] : words_)
    if (view_.has_full_disk(member) && contains_kind(obstacles_, hints))
      obstacles_.insert({full, member});
  if (contains_kind(obstacles_, away) || contains_kind(obstacles_, full))
    std::erase_if(obstacles_, [](const PurgeObstacle& each) {
      return each.kind == PurgeObstacle::Kind::hints;
    });
  for (const auto& [member, until] : silent_)
    if (obstacles_.erase({away, member}) > 0) obstacles_.insert({silent, member});
}

/// Ends the run, and with it a purge that an admin has asked for.
void Purger::give_up_pass(Instant now) {
  if (passes_left_ > 0) asked_obstacles_.insert(obstacles_.begin(), obstacles_.end());
  passes_left_ = 0;
  pass_.clear();
  rest(now, settings_.interval);
}

// Listing them.

size_t Purger::steps_at_once() const {
  return hurries() ? settings_.steps_in_a_hurry : 1;
}

void Purger::list_more(Instant now, RepairActions* actions) {
  wake_ = now + settings_.answer_timeout;
  step_began_ = now;
  // The next run takes the partitions that are left.
  if (now + settings_.run_max / 2 >= run_until_) backlog_ += std::exchange(to_list_, {}).size();
  if (!to_list_.empty() && rounds_ >= settings_.rounds_waiting_max) {
    wake_ = now + kRoundsPoll;
    return;
  }
  std::map<MemberNumber, size_t> walks;
  const auto is_busy = [&, most = settings_.lists_at_once * steps_at_once()](MemberNumber member) {
    return walks[member] >= most;
  };
  for (auto next = to_list_.begin(); next != to_list_.end();) {
    const auto run = runs_.find(*next);
    if (run != runs_.end() && std::ranges::any_of(run->second.choice.listers, is_busy)) {
      ++next;
      continue;
    }
    next = to_list_.erase(next);
    if (run == runs_.end()) continue;
    for (const MemberNumber member : run->second.choice.listers) ++walks[member];
    ask_for_lists(run->first, &run->second, actions);
  }
  if (asked_.empty()) end_listing(now, actions);
}

void Purger::ask_for_lists(const PartitionKey& partition, Run* run, RepairActions* actions) {
  msg::DeadKeys ask{0, view_.epoch(), partition, limits::purge_keys_max};
  if (const auto cursor = cursors_.find(partition); cursor != cursors_.end())
    ask.after = {cursor->second.after.first, SharedBytes::copy_of(cursor->second.after.second)};
  ask.walk_bytes_max = settings_.walk_bytes_max;
  ask.keyspaces = run->choice.keyspaces;
  ask.expired_only = run->choice.expired_only;
  for (const MemberNumber member : run->choice.listers) {
    if (KV_PLANTED(list_without_successors) &&
        std::ranges::count(view_.map->row(partition)->slots, member, &Slot::owner) == 0)
      continue;
    ask.id = ids_.next();
    asked_[ask.id] = {member, partition, view_.epoch()};
    ++run->lists_missing;
    if (view_.has_full_disk(member)) run->full.push_back(member);
    actions->sends.push_back({member, ask});
  }
}

void Purger::on_keys(msg::LeafKeysTold told, Instant now, RepairActions* actions) {
  const auto asked = asked_.find(told.id);
  if (asked == asked_.end()) return;
  const Question question = asked->second;
  asked_.erase(asked);
  if (told.more && backlog_ == 0) backlog_ = 1;  // The walk goes on in the next run.
  clients_ = std::max(clients_, told.clients);
  const auto run = runs_.find(question.partition);
  if (run != runs_.end()) {
    // Listed by another map it could be by another row.
    if (told.answer != Answer::ok || told.epoch != question.epoch) {
      // A replica that cannot be listed, as a damaged one, must not keep an admin waiting for ever.
      if (told.epoch == question.epoch && told.answer != Answer::busy &&
          pass_.erase(run->first) > 0)
        asked_obstacles_.insert({PurgeObstacle::Kind::refilling, question.member});
      runs_.erase(run);
    } else {
      take_list(question, std::move(told), now, actions);
    }
  }
  if (asked_.empty() && !gives_way(now)) list_more(now, actions);
}

void Purger::take_list(const Question& question, msg::LeafKeysTold told, Instant now,
                       RepairActions* actions) {
  Run& run = runs_.at(question.partition);
  if (told.end.key.empty() && !told.keys.empty())
    told.end = {told.keys.back().keyspace, told.keys.back().key};
  if (const Name end(told.end.keyspace, told.end.key.view()); told.more)
    run.end = std::min(run.end.value_or(end), end);
  // A full replica may list old values, whose successors no round can store there.
  if (contains(run.full, question.member) && run.full.size() < run.choice.listers.size()) {
    if (run.is_of_pass && !told.to_agree.empty())
      asked_obstacles_.insert({PurgeObstacle::Kind::full, question.member});
    told.to_agree.clear();
  }
  for (size_t i = 0; i < told.to_agree.size(); ++i) {
    if (!run.expiring.emplace(told.to_agree[i].keyspace, told.to_agree[i].key.view()).second)
      continue;
    const uint32_t bytes = i < told.to_agree_bytes.size() ? told.to_agree_bytes[i] : 0;
    actions->to_expire.push_back({std::move(told.to_agree[i]), bytes});
    ++rounds_;
    rounds_until_ = now + settings_.run_max;
  }
  const auto& slots = view_.map->row(question.partition)->slots;
  if (std::ranges::count(slots, question.member, &Slot::owner) > 0)
    run.owners_keys.insert(run.owners_keys.end(), told.keys.begin(), told.keys.end());
  run.agreed = run.agreed && !KV_PLANTED(purge_unagreed) ? common(*run.agreed, told.keys)
                                                         : std::move(told.keys);
  if (--run.lists_missing > 0) return;
  run.expiring.clear();
  if (run.agreed->empty()) move_cursor(question.partition, run);
  strip_unagreed(question.partition, &run);
}

/// A kv-node ignores the request to strip a cp record, or one that was listed to be trimmed.
void Purger::strip_unagreed(const PartitionKey& partition, Run* run) {
  std::vector<msg::KeyDigest> keys = std::exchange(run->owners_keys, {});
  const size_t slots = view_.map->row(partition)->slots.size();
  const size_t majority = majority_of(view_.map->row(partition)->slots);
  if (keys.size() == slots * run->agreed->size() && run->choice.listers.size() == slots) return;
  if (KV_PLANTED(wait_for_full_disks)) return;
  std::ranges::sort(keys, {}, order_of);
  std::vector<msg::KeyDigest> to_strip;
  bool is_any_left = false;
  for (size_t i = 0, copies = 0; i < keys.size(); i += copies) {
    const msg::KeyDigest& key = keys[i];
    if (run->end && Name(key.keyspace, key.key.view()) > *run->end) break;
    copies = 1;
    while (i + copies < keys.size() && order_of(keys[i + copies]) == order_of(key)) ++copies;
    if (std::ranges::binary_search(*run->agreed, order_of(key), {}, order_of)) continue;
    is_any_left = true;
    if (copies < majority) continue;
    to_strip.push_back(key);
    if (!contains(run->choice.expired_only, key.keyspace))
      to_strip.back().digest = strip_digest(key.digest);
  }
  if (!is_any_left) return;
  add_pages(partition, to_strip, run->choice.listers);
  for (const MemberNumber member : run->full) {
    obstacles_.insert({PurgeObstacle::Kind::full, member});
    if (run->is_of_pass) asked_obstacles_.insert({PurgeObstacle::Kind::full, member});
  }
}

void Purger::move_cursor(const PartitionKey& partition, const Run& run) {
  if (run.end && *run.end > cursors_[partition].after) {
    cursors_[partition] = {*run.end, run.due};
  } else {
    cursors_.erase(partition);
    if (run.is_of_pass) pass_.erase(partition);
  }
}

/// Strips the expired values that were listed, which needs no change of the map.
void Purger::end_listing(Instant now, RepairActions* actions) {
  asked_.clear();
  for (auto& [partition, run] : runs_) {
    if (run.lists_missing > 0 || !run.agreed || run.agreed->empty()) continue;
    std::vector<msg::KeyDigest> to_strip, to_purge;
    for (msg::KeyDigest& key : *run.agreed)
      (contains(run.choice.expired_only, key.keyspace) ? to_strip : to_purge)
          .push_back(std::move(key));
    add_pages(partition, to_strip, run.choice.listers);
    run.agreed = std::move(to_purge);
    if (run.agreed->empty()) move_cursor(partition, run);
  }
  phase_ = Phase::stripping;
  drop_more(now, actions);
}

Duration Purger::pause_after_run() const {
  if (backlog_ > 0) return settings_.retry_interval;
  return is_urgent_ ? settings_.interval / 5 : settings_.interval;
}

/// True if a rest follows the step that has ended.
bool Purger::gives_way(Instant now) {
  // Lists and drops rest only in the first part of their time, since the next run waits for them.
  const Duration resting_time = settings_.run_max / (keep_dying_ ? 40 : 4);
  const bool is_late = now + settings_.run_max - resting_time >= run_until_;
  wake_ = now + rest_after(now - step_began_, hurries() || is_late ? 0 : clients_);
  return wake_ > now;
}

// The rounds.

void Purger::begin_step(Phase phase, Instant now, RepairActions* actions) {
  phase_ = phase;
  run_until_ = now + settings_.run_max;
  asked_.clear();
  std::erase_if(runs_, [this](const auto& entry) {
    const Run& run = entry.second;
    // Closing a round for all records also removes `ap_floor`.
    const bool ends_ap_floor =
        run.choice.scope == PurgeScope::all && view_.map->row(entry.first)->ap_floor;
    return run.lists_missing > 0 || !run.agreed || (run.agreed->empty() && !ends_ap_floor);
  });
  if (runs_.empty()) return rest(now, pause_after_run());
  propose(now, actions);
}

/// The rounds that the present phase still has to raise, or to close.
PurgeStep Purger::step_left() const {
  PurgeStep step;
  for (const auto& [partition, run] : runs_) {
    const PartitionRow& row = *view_.map->row(partition);
    if (phase_ == Phase::raising && row.round < run.round) step.begun.push_back(partition);
    const bool is_of_all = run.choice.scope == PurgeScope::all;
    const Round floor = row.floor_for(is_of_all ? RecordKind::causal : RecordKind::linearizable);
    if (phase_ == Phase::closing && floor < run.round)
      (is_of_all ? step.closed : step.closed_for_cp).push_back(partition);
  }
  return step;
}

void Purger::propose(Instant now, RepairActions* actions) {
  wake_ = now + settings_.answer_timeout;
  const PurgeStep step = step_left();
  if (runs_.empty()) return rest(now, settings_.interval);
  if (step.is_empty()) return go_on(now, actions);
  proposal_ = ids_.next();
  actions->proposals.push_back({proposal_, settings_.answer_timeout,
                                std::make_shared<const ClusterMap>(with_purges(*view_.map, step))});
}

// The next map tells whether the change was agreed on.
void Purger::on_proposed(const msg::Proposed& proposed, Instant now) {
  if (proposed.id != proposal_ || (phase_ != Phase::raising && phase_ != Phase::closing)) return;
  wake_ = std::min(wake_, now + settings_.retry_interval);
  if (proposed.answer == Answer::ok || proposed.answer == Answer::conflict) return;
  if (std::exchange(is_unagreed_, true)) {
    obstacles_.insert({PurgeObstacle::Kind::voters});
    if (passes_left_ > 0) give_up_pass(now);
  }
}

void Purger::go_on(Instant now, RepairActions* actions) {
  const bool is_changing = phase_ == Phase::raising || phase_ == Phase::closing;
  if (!is_changing || !step_left().is_empty()) return;
  is_unagreed_ = false;
  obstacles_.erase({PurgeObstacle::Kind::voters});
  if (phase_ == Phase::closing) return drop(now, actions);
  phase_ = Phase::draining;
  ask_all(now, actions);
}

/// Records of earlier rounds that are still on their way are refused once the floor is raised.
/// Hints must have been delivered before, unless it is raised only for cp records.
bool Purger::is_drained(const PartitionKey& partition, const Run& run) const {
  if (KV_PLANTED(purge_undrained)) return true;
  const bool is_of_all = run.choice.scope == PurgeScope::all;
  const PartitionRow& row = *view_.map->row(partition);
  const std::vector<MemberNumber> listed = is_of_all ? members_of(row) : holders_of(row.slots);
  return std::all_of(listed.begin(), listed.end(), [&](MemberNumber member) {
    const auto word = words_.find(member);
    if (word == words_.end()) return KV_PLANTED(purge_without_the_absent);
    const msg::PurgeStatusTold& told = word->second;
    return contains(told.begun, partition) &&
           !contains(is_of_all ? told.behind : told.lagging, partition);
  });
}

void Purger::judge_drained(Instant now, RepairActions* actions) {
  const auto waits = [this](const auto& entry) { return !is_drained(entry.first, entry.second); };
  const auto waiting = static_cast<size_t>(std::ranges::count_if(runs_, waits));
  asked_.clear();
  // Hints usually go within a second or two. A few partitions must not hold up the others for
  // longer.
  const Duration patience = waiting == runs_.size() && !hurries() && silent_.empty()
                                ? settings_.run_max / 2
                                : settings_.run_max / 24;
  if (waiting > 0 && now + settings_.run_max - patience < run_until_) {
    wake_ = now + settings_.retry_interval;
    return;
  }
  std::erase_if(runs_, waits);
  if (KV_PLANTED(drop_before_the_floor)) return drop(now, actions);
  begin_step(Phase::closing, now, actions);
}

// Dropping.

void Purger::add_pages(const PartitionKey& partition, const std::vector<msg::KeyDigest>& keys,
                       const std::vector<MemberNumber>& holders) {
  for (size_t from = 0; from < keys.size(); from += settings_.keys_per_page) {
    const size_t to = std::min(keys.size(), from + settings_.keys_per_page);
    msg::Purge purge;
    purge.epoch = view_.epoch();
    purge.partition = partition;
    purge.keys.assign(keys.begin() + static_cast<std::ptrdiff_t>(from),
                      keys.begin() + static_cast<std::ptrdiff_t>(to));
    to_drop_.push_back({std::move(purge), holders});
  }
}

void Purger::drop(Instant now, RepairActions* actions) {
  phase_ = Phase::dropping;
  for (const auto& [partition, run] : runs_) {
    if (!run.agreed || run.agreed->empty()) continue;
    move_cursor(partition, run);
    add_pages(partition, *run.agreed, holders_of(view_.map->row(partition)->slots));
  }
  runs_.clear();
  drop_more(now, actions);
}

/// All copies drop a page at the same time, or anti-entropy would bring it back from the slowest.
void Purger::drop_more(Instant now, RepairActions* actions) {
  if (to_drop_.empty() && phase_ == Phase::stripping)
    return begin_step(Phase::raising, now, actions);
  if (to_drop_.empty()) return rest(now, pause_after_run());
  wake_ = now + settings_.answer_timeout;
  step_began_ = now;
  std::map<MemberNumber, size_t> pages;
  const auto is_busy = [&, most = steps_at_once()](MemberNumber member) {
    return pages[member] >= most;
  };
  for (auto page = to_drop_.begin(); page != to_drop_.end();) {
    if (std::ranges::any_of(page->holders, is_busy)) {
      ++page;
      continue;
    }
    msg::Purge& purge = page->purge;
    if (phase_ == Phase::dropping) purged_ += purge.keys.size();
    for (const MemberNumber member : page->holders) {
      ++pages[member];
      purge.id = ids_.next();
      asked_[purge.id] = {member, purge.partition, purge.epoch};
      actions->sends.push_back({member, purge});
    }
    page = to_drop_.erase(page);
  }
}

void Purger::skip_pages_of_the_silent() {
  for (const auto& asked : std::exchange(asked_, {})) {
    if (is_present(asked.second.member)) continue;
    if (passes_left_ > 0) asked_obstacles_.insert({PurgeObstacle::Kind::away, asked.second.member});
    std::erase_if(to_drop_, [&](const Page& page) {
      return contains(page.holders, asked.second.member) && !KV_PLANTED(wait_for_the_silent);
    });
  }
}

void Purger::on_done(const msg::Done& done, Instant now, RepairActions* actions) {
  if (asked_.erase(done.id) != 0 && asked_.empty() && !gives_way(now)) drop_more(now, actions);
}

}  // namespace kv
