#include "libkv/repair/machines/purger.h"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

#include "libkv/base/contains.h"
#include "libkv/base/limits.h"
#include "libkv/base/planted.h"
#include "libkv/repair/machines/map_leader.h"
#include "libkv/repair/machines/pace.h"
#include "libkv/ring/slot_members.h"

namespace kv {

namespace {

std::vector<MemberNumber> listed_in(const PartitionRow& row) {
  std::vector<MemberNumber> listed = holders_of(row.slots);
  listed.insert(listed.end(), row.fallbacks.begin(), row.fallbacks.end());
  listed.insert(listed.end(), row.leaving.begin(), row.leaving.end());
  return listed;
}

/// The keys that both lists have with the same digest. Both are in key order.
std::vector<msg::KeyDigest> common(const std::vector<msg::KeyDigest>& a,
                                   const std::vector<msg::KeyDigest>& b) {
  const auto order = [](const msg::KeyDigest& key) {
    return std::make_tuple(key.keyspace, key.key.view(), key.digest.high, key.digest.low);
  };
  std::vector<msg::KeyDigest> both;
  std::set_intersection(
      a.begin(), a.end(), b.begin(), b.end(), std::back_inserter(both),
      [&order](const auto& one, const auto& other) { return order(one) < order(other); });
  return both;
}

}  // namespace

void Purger::rest(Instant now, Duration pause) {
  phase_ = Phase::resting;
  asked_.clear();
  runs_.clear();
  to_list_.clear();
  to_drop_.clear();
  wake_ = now + pause;
}

void Purger::on_view(const View& view, Instant now, RepairActions* actions) {
  view_ = view;
  if (runs_.empty()) return;
  std::erase_if(runs_, [this](const auto& entry) {
    const PartitionRow* row = view_.map->row(entry.first);
    // A list counts only if it was made before the round was raised: later, a record could be made
    // and deleted within the round, and come back.
    const bool is_raised =
        row != nullptr && row->round >= entry.second.round + (phase_ == Phase::listing ? 0 : 1);
    return row == nullptr || is_raised ||
           (row->changed != entry.second.changed && !KV_PLANTED(purge_changed_rows));
  });
  if (runs_.empty()) return rest(now, settings_.interval);
  go_on(now, actions);
}

void Purger::on_tick(Instant now, RepairActions* actions) {
  if (now < wake_) return;
  const bool may_give_up = phase_ != Phase::resting && phase_ != Phase::dropping;
  if (may_give_up && now >= run_until_) return rest(now, settings_.interval);
  switch (phase_) {
    case Phase::resting:
      return look(now, actions);
    case Phase::looking:
      return choose(now, actions);
    case Phase::listing:  // Members that are silent so long are left out.
      return asked_.empty() ? list_more(now, actions) : begin_step(Phase::raising, now, actions);
    case Phase::raising:
    case Phase::closing:
      return propose(now, actions);
    case Phase::draining:  // Silent members are asked again with the others.
      return asked_.empty() ? ask_all(now, actions) : judge_drained(now, actions);
    case Phase::dropping:
      skip_pages_of_the_silent();
      return drop_more(now, actions);
  }
}

/// The time that an answer spends on a slow link counts neither for the step nor for the run.
void Purger::on_transfers(const Transfers& transfers) {
  for (const auto& [id, question] : asked_) {
    const Instant until = transfers.busy_until(question.member);
    if (until > wake_) run_until_ += until - std::exchange(wake_, until);
  }
}

// Looking for dead records.

void Purger::look(Instant now, RepairActions* actions) {
  wake_ = now + settings_.interval;
  const bool leads =
      settings_.always_leads ? view_.map != nullptr : leads_map_changes(view_, self_);
  if (!leads) return waits_for_.clear();
  phase_ = Phase::looking;
  run_until_ = now + settings_.run_max;
  ask_all(now, actions);
}

void Purger::ask_all(Instant now, RepairActions* actions) {
  words_.clear();
  asked_.clear();
  wake_ =
      now + (phase_ == Phase::looking ? settings_.answer_timeout : settings_.retry_interval * 4);
  for (const MemberInfo& member : view_.map->members) {
    if (!view_.is_up(member.number, DaemonKind::node)) continue;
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

/// A purge needs the answers of all members that the row lists.
bool Purger::is_whole(const PartitionRow& row) {
  bool whole = true;
  for (const MemberNumber member : listed_in(row)) {
    if (words_.count(member) != 0 || KV_PLANTED(purge_without_the_absent)) continue;
    waits_for_.insert(member);
    whole = false;
  }
  return whole;
}

void Purger::choose(Instant now, RepairActions* actions) {
  waits_for_.clear();
  // A kv-node that is up and silent is of the first release, and would lose the rounds.
  for (const auto& [id, question] : asked_) waits_for_.insert(question.member);
  asked_.clear();
  if (!waits_for_.empty()) return rest(now, settings_.interval);
  std::erase_if(cursors_,
                [this](const auto& each) { return view_.map->row(each.first) == nullptr; });
  std::map<PartitionKey, uint64_t> dead;
  for (const auto& [partition, cursor] : cursors_) dead[partition] = 1;
  for (const auto& [member, word] : words_)
    for (const msg::DeadRecords& told : word.dead)
      dead[told.partition] = std::max(dead[told.partition], told.records);
  std::vector<std::pair<uint64_t, PartitionKey>> most;
  for (const auto& [partition, records] : dead) most.emplace_back(records, partition);
  std::sort(most.begin(), most.end(), std::greater<>());
  uint64_t total = 0, all = 0;
  for (const auto& [records, partition] : most) {
    const PartitionRow* row = view_.map->row(partition);
    if (row == nullptr || !is_whole(*row)) continue;
    all += records;
    if (runs_.size() >= settings_.partitions_max || total >= settings_.records_max) continue;
    total += std::min<uint64_t>(records, limits::purge_keys_max);
    runs_[partition] = {row->changed, row->round + 1, 0, std::nullopt};
    to_list_.push_back(partition);
  }
  // It hurries from when the backlog grows until it is gone.
  const uint64_t earlier = std::exchange(backlog_, all - total);
  falls_behind_ = earlier > 0 && backlog_ > 0 && (falls_behind_ || backlog_ > earlier);
  clients_ = 0;
  if (runs_.empty()) return rest(now, settings_.interval);
  phase_ = Phase::listing;
  list_more(now, actions);
}

// Listing them.

void Purger::list_more(Instant now, RepairActions* actions) {
  wake_ = now + settings_.answer_timeout;
  step_began_ = now;
  // The next run takes the partitions that are left.
  if (now + settings_.run_max / 2 >= run_until_) backlog_ += std::exchange(to_list_, {}).size();
  size_t walked = 0;
  while (walked < settings_.lists_at_once && !to_list_.empty()) {
    const PartitionKey partition = to_list_.front();
    to_list_.pop_front();
    const auto run = runs_.find(partition);
    if (run == runs_.end()) continue;
    ++walked;
    msg::KeyName after;
    if (const auto cursor = cursors_.find(partition); cursor != cursors_.end())
      after = {cursor->second.first, SharedBytes::copy_of(cursor->second.second)};
    for (const MemberNumber member : holders_of(view_.map->row(partition)->slots)) {
      if (KV_PLANTED(list_without_successors) &&
          std::ranges::count(view_.map->row(partition)->slots, member, &Slot::owner) == 0)
        continue;
      const msg::RequestId id = ids_.next();
      asked_[id] = {member, partition, view_.epoch()};
      ++run->second.lists_missing;
      actions->sends.push_back(
          {member, msg::DeadKeys{id, view_.epoch(), partition, limits::purge_keys_max, after,
                                 settings_.walk_bytes_max}});
    }
  }
  if (asked_.empty()) begin_step(Phase::raising, now, actions);
}

void Purger::on_keys(msg::LeafKeysTold told, Instant now, RepairActions* actions) {
  const auto asked = asked_.find(told.id);
  if (asked == asked_.end()) return;
  const Question question = asked->second;
  asked_.erase(asked);
  if (told.more && backlog_ == 0) backlog_ = 1;  // No tally knows what died before a start.
  clients_ = std::max(clients_, told.clients);
  const auto run = runs_.find(question.partition);
  if (run != runs_.end()) {
    // Listed by another map it could be by another row.
    if (told.answer != Answer::ok || told.epoch != question.epoch) {
      runs_.erase(run);
    } else {
      Run& listed = run->second;
      if (told.end.key.empty() && !told.keys.empty())
        told.end = {told.keys.back().keyspace, told.keys.back().key};
      if (const Name end(told.end.keyspace, told.end.key.view()); told.more)
        listed.end = std::min(listed.end.value_or(end), end);
      const bool is_first = !listed.agreed;  // The others list the same.
      if (is_first)
        std::move(told.to_agree.begin(), told.to_agree.end(),
                  std::back_inserter(actions->to_agree));
      listed.agreed = listed.agreed && !KV_PLANTED(purge_unagreed)
                          ? common(*listed.agreed, told.keys)
                          : std::move(told.keys);
      if (--listed.lists_missing == 0 && listed.agreed->empty()) move_cursor(run->first, listed);
    }
  }
  if (asked_.empty() && !gives_way(now)) list_more(now, actions);
}

void Purger::move_cursor(const PartitionKey& partition, const Run& run) {
  // A kv-node of an earlier version always lists from the start, so its list may end before the
  // cursor.
  if (run.end && *run.end > cursors_[partition]) {
    cursors_[partition] = *run.end;
  } else {
    cursors_.erase(partition);
  }
}

/// True if a rest follows the step that has ended.
bool Purger::gives_way(Instant now) {
  // Records go on dying, so lists and drops rest only in the first quarter of their time.
  const bool is_late = now + settings_.run_max * 3 / 4 >= run_until_;
  wake_ = now + rest_after(now - step_began_, falls_behind_ || is_late ? 0 : clients_);
  return wake_ > now;
}

// The rounds.

void Purger::begin_step(Phase phase, Instant now, RepairActions* actions) {
  phase_ = phase;
  run_until_ = now + settings_.run_max;
  asked_.clear();
  std::erase_if(runs_, [](const auto& entry) {
    return entry.second.lists_missing > 0 || !entry.second.agreed || entry.second.agreed->empty();
  });
  if (runs_.empty()) return rest(now, settings_.interval);
  propose(now, actions);
}

/// The rounds that the present phase still has to raise, or to close.
PurgeStep Purger::step_left() const {
  PurgeStep step;
  for (const auto& [partition, run] : runs_) {
    const PartitionRow& row = *view_.map->row(partition);
    if (phase_ == Phase::raising && row.round < run.round) step.begun.push_back(partition);
    if (phase_ == Phase::closing && row.floor < run.round) step.closed.push_back(partition);
  }
  return step;
}

void Purger::propose(Instant now, RepairActions* actions) {
  wake_ = now + settings_.answer_timeout;
  const PurgeStep step = step_left();
  if (step.is_empty()) return go_on(now, actions);
  proposal_ = ids_.next();
  actions->proposals.push_back({proposal_, settings_.answer_timeout,
                                std::make_shared<const ClusterMap>(with_purges(*view_.map, step))});
}

// The next map tells whether the change was agreed on.
void Purger::on_proposed(const msg::Proposed& proposed, Instant now) {
  if (proposed.id == proposal_) wake_ = std::min(wake_, now + settings_.retry_interval);
}

void Purger::go_on(Instant now, RepairActions* actions) {
  const bool is_changing = phase_ == Phase::raising || phase_ == Phase::closing;
  if (!is_changing || !step_left().is_empty()) return;
  if (phase_ == Phase::closing) return drop(now, actions);
  phase_ = Phase::draining;
  ask_all(now, actions);
}

/// Records of earlier rounds that are still on their way are refused once the floor is raised.
/// Hints must have been delivered before.
bool Purger::is_drained(const PartitionKey& partition, const PartitionRow& row) const {
  if (KV_PLANTED(purge_undrained)) return true;
  const std::vector<MemberNumber> listed = listed_in(row);
  return std::all_of(listed.begin(), listed.end(), [&](MemberNumber member) {
    const auto word = words_.find(member);
    if (word == words_.end()) return KV_PLANTED(purge_without_the_absent);
    const auto& [behind, begun] = std::tie(word->second.behind, word->second.begun);
    return std::find(behind.begin(), behind.end(), partition) == behind.end() &&
           std::find(begun.begin(), begun.end(), partition) != begun.end();
  });
}

void Purger::judge_drained(Instant now, RepairActions* actions) {
  const bool all = std::all_of(runs_.begin(), runs_.end(), [this](const auto& entry) {
    return is_drained(entry.first, *view_.map->row(entry.first));
  });
  asked_.clear();
  const bool is_patient = now + settings_.run_max / 2 < run_until_;
  if (!all && is_patient) {
    wake_ = now + settings_.retry_interval;
    return;
  }
  std::erase_if(runs_, [this](const auto& entry) {
    return !is_drained(entry.first, *view_.map->row(entry.first));
  });
  if (KV_PLANTED(drop_before_the_floor)) return drop(now, actions);
  begin_step(Phase::closing, now, actions);
}

// Dropping.

void Purger::drop(Instant now, RepairActions* actions) {
  phase_ = Phase::dropping;
  for (auto& [partition, run] : runs_) {
    move_cursor(partition, run);
    const std::vector<msg::KeyDigest>& agreed = *run.agreed;
    for (size_t from = 0; from < agreed.size(); from += settings_.keys_per_page) {
      const size_t to = std::min(agreed.size(), from + settings_.keys_per_page);
      msg::Purge purge;
      purge.epoch = view_.epoch();
      purge.partition = partition;
      purge.keys.assign(agreed.begin() + static_cast<std::ptrdiff_t>(from),
                        agreed.begin() + static_cast<std::ptrdiff_t>(to));
      to_drop_.push_back({std::move(purge), holders_of(view_.map->row(partition)->slots)});
    }
  }
  runs_.clear();
  drop_more(now, actions);
}

/// All copies drop a page at the same time, or anti-entropy would bring it back from the slowest.
/// No member gets two pages at once.
void Purger::drop_more(Instant now, RepairActions* actions) {
  // One run may not have taken all dead records.
  if (to_drop_.empty())
    return rest(now, backlog_ > 0 ? settings_.retry_interval : settings_.interval);
  wake_ = now + settings_.answer_timeout;
  step_began_ = now;
  std::set<MemberNumber> busy;
  const auto is_busy = [&busy](MemberNumber member) { return busy.contains(member); };
  for (auto page = to_drop_.begin(); page != to_drop_.end();) {
    if (std::ranges::any_of(page->holders, is_busy)) {
      ++page;
      continue;
    }
    msg::Purge& purge = page->purge;
    purged_ += purge.keys.size();
    for (const MemberNumber member : page->holders) {
      busy.insert(member);
      purge.id = ids_.next();
      asked_[purge.id] = {member, purge.partition, purge.epoch};
      actions->sends.push_back({member, purge});
    }
    page = to_drop_.erase(page);
  }
}

void Purger::skip_pages_of_the_silent() {
  for (const auto& asked : std::exchange(asked_, {}))
    std::erase_if(to_drop_, [&](const Page& page) {
      return contains(page.holders, asked.second.member) && !KV_PLANTED(wait_for_the_silent);
    });
}

void Purger::on_done(const msg::Done& done, Instant now, RepairActions* actions) {
  if (asked_.erase(done.id) != 0 && asked_.empty() && !gives_way(now)) drop_more(now, actions);
}

}  // namespace kv
