#include "libkv/repair/machines/purger.h"

#include <algorithm>
#include <functional>
#include <ranges>
#include <tuple>
#include <utility>

#include "libkv/base/contains.h"
#include "libkv/base/planted.h"
#include "libkv/repair/machines/pace.h"
#include "libkv/ring/slot_members.h"

namespace kv {

namespace {

constexpr Duration kRoundsPoll = 20ms;

void unite(std::vector<KeyspaceId>* into, const std::vector<KeyspaceId>& more) {
  into->insert(into->end(), more.begin(), more.end());
  std::ranges::sort(*into);
  into->erase(std::unique(into->begin(), into->end()), into->end());
}

/// Removes and returns the first items that give none of their members more than `most` to do.
template <typename Item, typename Members>
std::list<Item> take_wave(std::list<Item>* items, Members members_of_item, size_t most) {
  std::list<Item> wave;
  std::map<MemberNumber, size_t> loads;
  for (auto next = items->begin(); next != items->end();) {
    const auto item = next++;
    const std::vector<MemberNumber>& members = std::invoke(members_of_item, *item);
    if (std::ranges::any_of(members, [&](MemberNumber each) { return loads[each] >= most; }))
      continue;
    for (const MemberNumber member : members) ++loads[member];
    wave.splice(wave.end(), *items, item);
  }
  return wave;
}

}  // namespace

/// One purge of up to `partitions_max` partitions. Each step leaves out those that cannot go on.
Task<> Purger::purge() {
  // Each kv-node says where much is dead.
  step_began_ = calls_.now();
  Parts parts = choose(co_await ask_for_statuses(/*is_draining=*/false));
  is_purging_ = !parts.empty();

  // All replicas list their dead records, once their logs are synced. Expired values that cannot be
  // dropped yet become tombstones, which needs no change of the map.
  Pages strips;
  parts = co_await list_dead_records(std::move(parts), &strips);
  co_await send_pages(std::move(strips), /*count=*/nullptr);

  // The map raises the partitions' rounds. Records that are read from now on carry the new round.
  forget_changed(&parts, /*may_be_raised=*/false);
  if (!co_await change_map(MapChange::raise_rounds, &parts)) co_return;

  // All their members come to hold that map, and deliver their hints.
  co_await drain(&parts);

  // The map makes the round the floor. Records that were read before it are refused from now on.
  if (!KV_PLANTED(drop_before_the_floor))
    if (!co_await change_map(MapChange::raise_floors, &parts)) co_return;

  // Each replica drops the agreed records that are still the same.
  Pages drops;
  for (const Part& part : parts) {
    if (part.to_drop.empty()) continue;
    move_cursor(part);
    const PartitionKey partition = part.due.partition;
    add_pages(partition, part.to_drop, holders_of(view_.map->row(partition)->slots), &drops);
  }
  parts.clear();
  co_await send_pages(std::move(drops), &purged_);
}

/// Purges while this member leads, waits for the rounds of the expired cp keys, and pauses.
Task<> Purger::run() {
  co_await calls_.yield();
  while (true) {
    silent_.expire(calls_.now());
    share_ = own_share();
    if (share_.any()) {
      co_await purge();
      is_purging_ = false;
    } else {
      obstacles_.clear();
      end_purge_all();
      falls_behind_ = is_urgent_ = false;
      backlog_ = 0;
    }
    const Instant ended = calls_.now();
    // The keys that wait for their rounds would be listed again.
    while (rounds_ > 0 && calls_.now() < rounds_until_) co_await calls_.sleep(kRoundsPoll);
    purge_ended_.notify();
    co_await calls_.wait(pass_begun_, ended + pause());
  }
}

Duration Purger::pause() const {
  if (backlog_ > 0) return settings_.retry_interval;
  const Duration usual = is_urgent_ ? settings_.interval / 5 : settings_.interval;
  return is_asked() ? std::min(usual, settings_.retry_interval) : usual;
}

void Purger::on_view(const View& view) {
  view_ = view;
  silent_.on_view();
  view_changed_.notify();
}

void Purger::on_transfers(const Transfers& transfers) {
  silent_.on_transfers(transfers, calls_.now(), calls_.now() + settings_.answer_timeout);
}

PurgeShare Purger::own_share() const {
  if (settings_.always_leads && view_.map) return PurgeShare::whole();
  const PurgeShare share = PurgeShare::of(view_, self_, settings_.members_per_leader);
  // A leader behind a bad link gets nothing done, so the next member in line stands in. If several
  // members are silent, that link is probably this member's own.
  if (!share.any() && silent_.all().size() == 1) {
    View view = view_;
    view.liveness.erase(silent_.all().begin()->first);
    if (PurgeShare::of(view, self_, settings_.members_per_leader).any())
      return PurgeShare::of(view_, silent_.all().begin()->first, settings_.members_per_leader);
  }
  return share;
}

// A purge that an admin has asked for.

void Purger::purge_now() {
  if (!own_share().any()) return;
  end_purge_all();
  asked_obstacles_.clear();
  purge_all_ = purge_all();
}

/// Goes through all partitions twice. The second pass takes the records that were too young for the
/// first, and the tombstones that it made.
Task<> Purger::purge_all() {
  co_await make_pass();
  co_await calls_.sleep(settings_.record_age * 11 / 10);
  co_await make_pass();
}

/// Makes all partitions of the own share due, and waits until purges have gone through them.
Task<> Purger::make_pass() {
  // A purge that has begun would leave its cursors in the middle of partitions.
  while (is_purging_) co_await calls_.wait(purge_ended_);
  cursors_.clear();
  asked_obstacles_.clear();
  const PurgeShare share = own_share();
  for (const Placement& placement : view_.map->placements)
    for (PartitionId id = 0; id < placement.table.size(); ++id)
      if (share.has({placement.id, id})) pass_.insert({placement.id, id});
  pass_begun_.notify();
  while (!pass_.empty()) {
    co_await calls_.wait(purge_ended_);
    std::erase_if(pass_, [this, present = own_share()](const PartitionKey& each) {
      return !present.has(each) || view_.map->row(each) == nullptr;
    });
  }
}

void Purger::end_purge_all() {
  purge_all_.reset();
  pass_.clear();
}

// Choosing the partitions.

/// The call ends if the member becomes absent. One that lets it time out counts as absent for a
/// while, or each purge would wait for it again, and then leave out its partitions.
template <typename Request>
Task<typename Request::Told> Purger::ask(MemberNumber member, Request request) {
  auto told = co_await calls_.ask(member, std::move(request),
                                  {settings_.answer_timeout, &silent_.absence(member)});
  if (told.answer == Calls::kNoAnswer && silent_.is_present(member))
    silent_.add(member, calls_.now() + 6 * settings_.interval);
  co_return told;
}

/// Asks all members that are present. A drain repeats the question, so it waits only briefly.
Task<PurgeStatuses> Purger::ask_for_statuses(bool is_draining) {
  const msg::PurgeStatus request{0, view_.epoch()};
  std::map<MemberNumber, Task<msg::PurgeStatusTold>> calls;
  for (const MemberNumber member :
       view_.map->members | std::views::transform(&MemberInfo::number)) {
    if (!silent_.is_present(member)) continue;
    const CallOptions briefly{4 * settings_.retry_interval, &silent_.absence(member)};
    calls.emplace(member,
                  is_draining ? calls_.ask(member, request, briefly) : ask(member, request));
  }
  PurgeStatuses statuses;
  for (auto& [member, call] : calls) {
    msg::PurgeStatusTold told = co_await call;
    calls_.actions.to_agree.append_range(told.old_intents);
    if (told.answer == Answer::ok) statuses[member] = std::move(told);
  }
  co_return statuses;
}

/// Returns them with the most dead records first.
std::vector<msg::DeadRecords> Purger::partitions_due(const PurgeStatuses& statuses) const {
  std::map<PartitionKey, msg::DeadRecords> due;
  for (const auto& [member, status] : statuses) {
    for (const msg::DeadRecords& told : status.dead) {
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

/// Also sets the obstacles and the pace.
Purger::Parts Purger::choose(PurgeStatuses statuses) {
  obstacles_.clear();
  std::erase_if(cursors_,
                [this](const auto& each) { return view_.map->row(each.first) == nullptr; });
  const PurgeFacts facts{*view_.map, statuses, earlier_statuses_};
  Parts parts;
  uint64_t total = 0, all = 0;
  for (msg::DeadRecords& due : partitions_due(statuses)) {
    const PartitionKey partition = due.partition;
    std::optional<PurgeChoice> choice = choose_purge(facts, due, &obstacles_);
    if (!choice) {
      pass_.erase(partition);
      cursors_.erase(partition);
      continue;
    }
    all += due.records;
    if (parts.size() >= settings_.partitions_max || total >= settings_.records_max) continue;
    total += std::min<uint64_t>(due.records, limits::purge_keys_max);
    const PartitionRow& row = *view_.map->row(partition);
    parts.push_back({std::move(due), std::move(*choice), row.changed, row.round + 1,
                     pass_.contains(partition)});
  }
  name_causes(statuses);
  is_unagreed_ &= !parts.empty();
  if (is_unagreed_) obstacles_.insert({PurgeObstacle::Kind::voters});
  if (is_asked()) asked_obstacles_.insert_range(obstacles_);
  // It hurries from when the backlog grows until it is gone.
  const uint64_t backlog_before = std::exchange(backlog_, all - total);
  falls_behind_ =
      backlog_before > 0 && backlog_ > 0 && (falls_behind_ || backlog_ > backlog_before);
  const uint64_t taken_before = std::exchange(taken_, total);
  keep_dying_ = taken_before > 0 && all > backlog_before + taken_before / 4;
  is_urgent_ = !parts.empty() &&
               std::ranges::any_of(statuses | std::views::values, &msg::PurgeStatusTold::is_urgent);
  clients_ = 0;
  earlier_statuses_ = std::move(statuses);
  return parts;
}

/// Hints wait for a member that is away or full, so that one is the obstacle.
void Purger::name_causes(const PurgeStatuses& statuses) {
  using Kind = PurgeObstacle::Kind;
  const auto has = [this](Kind kind) {
    return std::ranges::contains(obstacles_, kind, &PurgeObstacle::kind);
  };
  for (const MemberNumber member : statuses | std::views::keys)
    if (view_.has_full_disk(member) && has(Kind::hints)) obstacles_.insert({Kind::full, member});
  if (has(Kind::away) || has(Kind::full))
    std::erase_if(obstacles_, [](const PurgeObstacle& each) { return each.kind == Kind::hints; });
  for (const MemberNumber member : silent_.all() | std::views::keys)
    if (obstacles_.erase({Kind::away, member}) > 0) obstacles_.insert({Kind::silent, member});
}

// Listing their dead records.

/// Lists a few partitions of each member at a time. Returns those that need a change of the map.
Task<Purger::Parts> Purger::list_dead_records(Parts unlisted, Pages* strips) {
  const auto listers = [](const Part& part) -> const auto& {
    return part.choice.listers;
  };
  Parts listed;
  while (!unlisted.empty() && calls_.now() < step_began_ + settings_.run_max / 2) {
    if (rounds_ >= settings_.rounds_waiting_max) {
      co_await calls_.sleep(kRoundsPoll);
      continue;
    }
    const Instant began = calls_.now();
    Parts wave = take_wave(&unlisted, listers, settings_.lists_at_once * steps_at_once());
    std::vector<Task<bool>> lists;
    for (Part& part : wave) lists.push_back(list_partition(part, strips));
    for (Task<bool>& list : lists) {
      if (co_await list) listed.push_back(std::move(wave.front()));
      wave.pop_front();
    }
    co_await give_way(began);
  }
  backlog_ += unlisted.size();
  co_return listed;
}

/// Has all replicas list their dead records, and compares the lists. Returns true if the partition
/// needs a change of the map.
Task<bool> Purger::list_partition(Part& part, Pages* strips) {
  const PartitionKey partition = part.due.partition;
  const auto is_present = [this](MemberNumber member) { return silent_.is_present(member); };
  if (has_changed(part, false) || !std::ranges::all_of(part.choice.listers, is_present))
    co_return false;
  msg::DeadKeys request{0, view_.epoch(), partition, limits::purge_keys_max};
  if (const auto cursor = cursors_.find(partition); cursor != cursors_.end())
    request.after = {cursor->second.after.first, SharedBytes::copy_of(cursor->second.after.second)};
  request.walk_bytes_max = settings_.walk_bytes_max;
  request.keyspaces = part.choice.keyspaces;
  request.expired_only = part.choice.expired_only;
  std::map<MemberNumber, Task<msg::LeafKeysTold>> calls;
  for (const MemberNumber member : part.choice.listers)
    if (!KV_PLANTED(list_without_successors) ||
        std::ranges::contains(view_.map->row(partition)->slots, member, &Slot::owner))
      calls.emplace(member, ask(member, request));

  std::vector<DeadKeyList> lists;
  for (auto& [member, call] : calls) {
    msg::LeafKeysTold told = co_await call;
    if (told.more && backlog_ == 0) backlog_ = 1;  // The walk goes on in the next purge.
    clients_ = std::max(clients_, told.clients);
    // A list by another map could be by another row.
    if (told.epoch != request.epoch || told.answer == Answer::busy) continue;
    if (told.answer == Answer::ok) {
      lists.push_back({member, std::move(told)});
    } else if (pass_.erase(partition) > 0) {
      // A replica that cannot be listed, as a damaged one, must not keep an admin waiting for ever.
      asked_obstacles_.insert({PurgeObstacle::Kind::refilling, member});
    }
  }
  if (has_changed(part, false)) co_return false;
  queue_rounds(part, &lists);
  if (lists.empty() || lists.size() < calls.size()) co_return false;

  const PartitionRow& row = *view_.map->row(partition);
  DeadKeyVerdict verdict = compare_dead_keys(lists, row, part.choice);
  add_pages(partition, verdict.to_strip, part.choice.listers, strips);
  for (const MemberNumber member : part.choice.listers) {
    if (!verdict.has_unagreed || !view_.has_full_disk(member)) continue;
    obstacles_.insert({PurgeObstacle::Kind::full, member});
    if (part.is_of_pass) asked_obstacles_.insert({PurgeObstacle::Kind::full, member});
  }
  part.to_drop = std::move(verdict.to_drop);
  part.end = std::move(verdict.end);
  if (part.to_drop.empty()) move_cursor(part);
  // Closing a round for all records also removes `ap_floor`.
  co_return !part.to_drop.empty() || (part.choice.scope == PurgeScope::all && row.ap_floor);
}

/// Queues one round for each expired cp key that a replica has listed.
void Purger::queue_rounds(const Part& part, std::vector<DeadKeyList>* lists) {
  const auto is_full = [this](MemberNumber member) { return view_.has_full_disk(member); };
  std::set<KeyPosition> queued;
  for (auto& [member, told] : *lists) {
    // A full replica may list old values, whose successors no round can store there.
    if (is_full(member) && !std::ranges::all_of(part.choice.listers, is_full)) {
      if (part.is_of_pass && !told.to_agree.empty())
        asked_obstacles_.insert({PurgeObstacle::Kind::full, member});
      continue;
    }
    for (size_t i = 0; i < told.to_agree.size(); ++i) {
      if (!queued.emplace(told.to_agree[i].keyspace, told.to_agree[i].key.view()).second) continue;
      const uint32_t bytes = i < told.to_agree_bytes.size() ? told.to_agree_bytes[i] : 0;
      calls_.actions.to_expire.push_back({std::move(told.to_agree[i]), bytes});
      ++rounds_;
      rounds_until_ = calls_.now() + settings_.run_max;
    }
  }
}

void Purger::move_cursor(const Part& part) {
  const PartitionKey partition = part.due.partition;
  if (part.end && *part.end > cursors_[partition].after) {
    cursors_[partition] = {*part.end, part.due};
  } else {
    cursors_.erase(partition);
    if (part.is_of_pass) pass_.erase(partition);
  }
}

// Changing the map.

/// A list counts only if it was made before the round was raised. Later, a record could be made and
/// deleted within the round, and come back.
bool Purger::has_changed(const Part& part, bool may_be_raised) const {
  const PartitionRow* row = view_.map->row(part.due.partition);
  return row == nullptr || row->round >= part.round + (may_be_raised ? 1 : 0) ||
         (row->changed != part.changed && !KV_PLANTED(purge_changed_rows));
}

void Purger::forget_changed(Parts* parts, bool may_be_raised) const {
  parts->remove_if([&](const Part& part) { return has_changed(part, may_be_raised); });
}

/// Returns the part of the change that the map lacks.
PurgeStep Purger::step_left(MapChange change, Parts* parts) const {
  forget_changed(parts, true);
  PurgeStep step;
  for (const Part& part : *parts) {
    const PartitionKey partition = part.due.partition;
    const PartitionRow& row = *view_.map->row(partition);
    const bool is_of_all = part.choice.scope == PurgeScope::all;
    const Round floor = row.floor_for(is_of_all ? RecordKind::causal : RecordKind::linearizable);
    if (change == MapChange::raise_rounds && row.round < part.round)
      step.begun.push_back(partition);
    if (change == MapChange::raise_floors && floor < part.round)
      (is_of_all ? step.closed : step.closed_for_cp).push_back(partition);
  }
  return step;
}

Task<> Purger::propose(PurgeStep step, std::optional<Answer>* answer) {
  *answer = co_await calls_.propose(with_purges(*view_.map, step), settings_.answer_timeout);
  view_changed_.notify();
}

/// Proposes the change until the view shows it. Returns false if it gives up, or no part is left.
Task<bool> Purger::change_map(MapChange change, Parts* parts) {
  step_began_ = calls_.now();
  const auto is_changed = [&] { return step_left(change, parts).is_empty(); };
  while (!is_changed()) {
    if (calls_.now() >= step_began_ + settings_.run_max) co_return false;
    std::optional<Answer> answer;
    const Task<> proposal = propose(step_left(change, parts), &answer);
    co_await calls_.until(view_changed_, [&] { return answer || is_changed(); });
    const bool has_failed = answer != Answer::ok && answer != Answer::conflict && !is_changed();
    if (has_failed && std::exchange(is_unagreed_, true)) {
      obstacles_.insert({PurgeObstacle::Kind::voters});
      if (is_asked()) {
        asked_obstacles_.insert_range(obstacles_);
        end_purge_all();
        co_return false;
      }
    }
    co_await calls_.until(view_changed_, is_changed, calls_.now() + settings_.retry_interval);
  }
  if (parts->empty()) co_return false;
  is_unagreed_ = false;
  obstacles_.erase({PurgeObstacle::Kind::voters});
  co_return true;
}

/// Asks for the statuses until all parts are drained. Hints usually go within a second or two, and
/// a few partitions must not hold up the others for longer, so it then removes those.
Task<> Purger::drain(Parts* parts) {
  // Over a slow link, the first question alone may take longer than the limit.
  for (std::optional<Instant> first_answered;;) {
    const PurgeStatuses statuses = co_await ask_for_statuses(/*is_draining=*/true);
    first_answered = first_answered.value_or(calls_.now());
    forget_changed(parts, true);
    const auto waits = [&](const Part& part) { return !is_drained(part, statuses); };
    const bool is_patient =
        std::ranges::all_of(*parts, waits) && !hurries() && silent_.all().empty();
    if (std::ranges::none_of(*parts, waits) ||
        calls_.now() >= *first_answered + settings_.run_max / (is_patient ? 2 : 24)) {
      parts->remove_if(waits);
      co_return;
    }
    co_await calls_.sleep(settings_.retry_interval);
  }
}

/// Records of earlier rounds that are still on their way are refused once the floor is raised.
/// Hints must have been delivered before, unless it is raised only for cp records.
bool Purger::is_drained(const Part& part, const PurgeStatuses& statuses) const {
  if (KV_PLANTED(purge_undrained)) return true;
  const PartitionKey partition = part.due.partition;
  const bool is_of_all = part.choice.scope == PurgeScope::all;
  const PartitionRow& row = *view_.map->row(partition);
  const std::vector<MemberNumber> listed = is_of_all ? members_of(row) : holders_of(row.slots);
  return std::ranges::all_of(listed, [&](MemberNumber member) {
    const auto status = statuses.find(member);
    if (status == statuses.end()) return KV_PLANTED(purge_without_the_absent);
    const msg::PurgeStatusTold& told = status->second;
    return contains(told.begun, partition) &&
           !contains(is_of_all ? told.behind : told.lagging, partition);
  });
}

// Stripping and dropping.

void Purger::add_pages(const PartitionKey& partition, const std::vector<msg::KeyDigest>& keys,
                       const std::vector<MemberNumber>& holders, Pages* pages) const {
  for (const auto page : keys | std::views::chunk(settings_.keys_per_page))
    pages->push_back({{0, view_.epoch(), partition, {std::from_range, page}}, holders});
}

/// Sends each page to all its holders at the same time, or anti-entropy would bring its records
/// back from the slowest. It skips the pages of a member that is absent. `count` may be null.
Task<> Purger::send_pages(Pages pages, uint64_t* count) {
  const auto is_absent = [this](MemberNumber member) {
    if (silent_.is_present(member) || KV_PLANTED(wait_for_the_silent)) return false;
    if (is_asked()) asked_obstacles_.insert({PurgeObstacle::Kind::away, member});
    return true;
  };
  while (true) {
    pages.remove_if([&](const Page& page) { return std::ranges::any_of(page.holders, is_absent); });
    if (pages.empty()) co_return;
    const Instant began = calls_.now();
    std::vector<std::pair<MemberNumber, Task<msg::Done>>> calls;
    for (const Page& page : take_wave(&pages, &Page::holders, steps_at_once())) {
      if (count != nullptr) *count += page.purge.keys.size();
      for (const MemberNumber member : page.holders)
        calls.emplace_back(member, ask(member, page.purge));
    }
    for (auto& [member, call] : calls)
      if ((co_await call).answer == Calls::kNoAnswer && is_asked())
        asked_obstacles_.insert({PurgeObstacle::Kind::away, member});
    co_await give_way(began);
  }
}

/// Lists and drops rest only in the first part of their time, since the next purge waits for them.
Wait Purger::give_way(Instant wave_began) {
  const bool is_late = calls_.now() >= step_began_ + settings_.run_max / (keep_dying_ ? 40 : 4);
  return calls_.sleep(rest_after(calls_.now() - wave_began, hurries() || is_late ? 0 : clients_));
}

}  // namespace kv
