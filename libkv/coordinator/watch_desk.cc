#include "libkv/coordinator/watch_desk.h"

#include <algorithm>

#include "libkv/base/hash.h"
#include "libkv/base/planted.h"
#include "libkv/base/thresholds.h"
#include "libkv/coordinator/coordinator_limits.h"
#include "libkv/coordinator/plan/coordinator_plan.h"
#include "libkv/model/token.h"
#include "libkv/ring/slot_members.h"

namespace kv {

namespace {

size_t bytes_of_watch(const msg::ClientScan& request) {
  size_t bytes = request.from.size() + request.to.size() +
                 request.watch.cursors.size() * sizeof(msg::ChangeCursor);
  for (const std::string& key : request.watch.keys) bytes += sizeof(std::string) + key.size();
  return bytes;
}

/// A poll counts for its size, and at least for one of the places.
size_t weight_of_poll(size_t bytes) {
  return std::max(bytes, limits::watchers_bytes_max / limits::watchers_max);
}

std::string full_desk_text(size_t watchers) {
  return "it has " + std::to_string(watchers) +
         " watchers, and takes no more: use another coordinator";
}

/// Says why the changes since a member's cursor are unknown.
std::string loss_text(MemberNumber member, const msg::ChangeCursor& cursor,
                      const msg::ChangesPolled& told) {
  const std::string name = "member " + std::to_string(member);
  if (told.overflowed) return "the watcher fell too far behind the changes at " + name;
  if (cursor.run == 0) return name + " answers for the first time";
  return name + " has restarted, has lost data, or was not polled for a minute";
}

size_t key_bytes_of(const std::vector<std::string>& keys) {
  size_t bytes = 0;
  for (const std::string& key : keys) bytes += key.size();
  return bytes;
}

std::vector<msg::PartitionReplicas> replicas_of_partitions(const Placement& placement) {
  std::vector<msg::PartitionReplicas> partitions;
  for (const PartitionRow& row : placement.table) {
    msg::PartitionReplicas& replicas = partitions.emplace_back();
    replicas.version = hash64(std::to_string(placement.id), row.changed);
    replicas.majority = static_cast<uint8_t>(majority_of(row.slots));
    for (const Slot& slot : row.slots) {
      replicas.owners.push_back(slot.owner);
      replicas.successors.push_back(slot.successor != 0 ? slot.successor : slot.owner);
    }
  }
  return partitions;
}

}  // namespace

std::optional<std::pair<Answer, std::string>> WatchDesk::objection(const msg::ClientScan& request,
                                                                   Epoch epoch) {
  const auto is_bad = [](const std::string& key) {
    return key.empty() || key.size() > limits::key_bytes_max;
  };
  if (request.watch.keys.size() > limits::watched_keys_max)
    return {{Answer::invalid, "a watch has at most " + std::to_string(limits::watched_keys_max) +
                                  " keys: watch a prefix instead"}};
  if (std::ranges::any_of(request.watch.keys, is_bad) ||
      std::max(request.from.size(), request.to.size()) > limits::key_bytes_max)
    return {{Answer::invalid,
             "a key must have 1 to " + std::to_string(limits::key_bytes_max) + " bytes"}};
  if (request.watch.epoch > epoch)
    return {{Answer::stale_epoch, "its cluster map is older than the watcher's"}};
  return std::nullopt;
}

bool WatchDesk::make_room(uint64_t owner, size_t bytes, WatchDeskActions* actions) {
  const size_t wanted = weight_of_poll(bytes) + (shares_.contains(owner) ? shares_[owner] : 0);
  while (polls_.size() >= limits::watchers_max || bytes_ + bytes > limits::watchers_bytes_max) {
    const auto largest =
        std::ranges::max_element(shares_, {}, [](const auto& each) { return each.second; });
    if (largest == shares_.end() || largest->second <= wanted) return false;
    auto& [number, poll] = *std::find_if(polls_.rbegin(), polls_.rend(), [&](const auto& each) {
      return each.second.owner == largest->first;
    });
    poll.reply.answer = Answer::busy;
    poll.reply.detail = full_desk_text(polls_.size());
    finish(number, actions);
  }
  return true;
}

WatchDesk::Holders WatchDesk::holders_of_keys(const ClusterMap& map, const Keyspace& keyspace,
                                              const msg::ClientScan& request) {
  const std::vector<std::string>& keys = request.watch.keys;
  const PartitionSpan span =
      partitions_of_range(keyspace, request.from, request.to, map.partition_bits);
  const bool is_of_all = keys.empty() && span.size() == map.partitions();
  if (std::exchange(holders_epoch_, map.epoch) != map.epoch) holders_.clear();
  if (is_of_all && holders_.contains(keyspace.id)) return holders_[keyspace.id];
  Holders holders;
  Epoch changed = 0;
  const auto partitions = std::make_shared<Partitions>();
  const std::vector<PartitionRow>& table = map.placement(keyspace.placement)->table;
  const auto add = [&](PartitionId id) {
    const PartitionRow& row = table[id];
    partitions->emplace(id, row.slots);
    for (const Slot& slot : row.slots)
      for (const MemberNumber member : members_of(slot)) holders.members.insert(member);
    holders.members.insert(row.fallbacks.begin(), row.fallbacks.end());
    changed = std::max(changed, row.changed);
  };
  for (const std::string& key : keys) add(partition_of(keyspace, key, map.partition_bits));
  for (PartitionId id = span.first; keys.empty() && id < span.end; ++id) add(id);
  holders.partitions = partitions;
  std::erase_if(holders.members, [&map](MemberNumber member) { return map.is_dead(member); });
  holders.ring = hash64(std::to_string(keyspace.placement), changed);
  if (is_of_all) holders_[keyspace.id] = holders;
  return holders;
}

void WatchDesk::begin(PeerId client, uint64_t owner, msg::ClientScan request, const ClusterMap& map,
                      const Keyspace& keyspace, Instant now, WatchDeskActions* actions) {
  msg::ScanDone reply;
  reply.id = request.id;
  reply.epoch = map.epoch;
  const size_t bytes = bytes_of_watch(request);
  const bool is_cp = keyspace.kind == KeyspaceKind::cp;
  const uint8_t r = is_cp ? static_cast<uint8_t>(Quorum::majority) : request.r;
  auto refusal = objection(request, map.epoch);
  const Holders holders = refusal ? Holders() : holders_of_keys(map, keyspace, request);
  // The rules change only with the ring.
  if (!refusal && (request.watch.ring != holders.ring || request.watch.cursors.empty()))
    for (const auto& [id, slots] : *holders.partitions)
      if (const auto rule = rule_of(keyspace, r, slots, now); !rule)
        refusal = {Answer::invalid, rule.error().what};
  if (!refusal && !make_room(owner, bytes, actions))
    refusal = {Answer::busy, full_desk_text(polls_.size())};
  if (refusal) {
    std::tie(reply.answer, reply.detail) = std::move(*refusal);
    actions->replies.emplace_back(client, std::move(reply));
    return;
  }
  const msg::WatchAsk& watch = request.watch;
  reply.keyspace = keyspace.id;
  reply.watch.is_watch = true;
  reply.watch.ring = holders.ring;
  if (watch.ring != holders.ring) reply.watch.lost = "partitions have moved";
  if (watch.keyspace != keyspace.id) reply.watch.lost = "the keyspace was emptied or made anew";
  if (watch.cursors.empty()) reply.watch.lost = "the watch begins";
  const bool is_of_intents = request.intents != msg::IntentPoll::none;
  reply.intents.is_known = is_of_intents;
  if (is_of_intents && watch.ring != holders.ring)
    reply.intents.partitions = replicas_of_partitions(*map.placement(keyspace.placement));

  const uint64_t number = next_id_++;
  Poll& poll = polls_[number];
  poll.client = client;
  poll.reply = std::move(reply);
  poll.partitions = holders.partitions;
  poll.keyspace = std::make_shared<Keyspace>(keyspace);
  poll.r = r;
  poll.is_sloppy =
      !is_cp && !keyspace.strict && !request.strict && !is_by_dc(quorum_asked(keyspace, r, 'R'));
  // A client turns to another coordinator after a third of its time.
  const Duration longest = std::min(request.time_left / 4, limits::watch_wait_max);
  poll.until = now + std::max(longest, Duration::zero());
  poll.patient_until = now;
  poll.paused_before = routing_.silence().paused();
  for (const MemberNumber member : holders.members) {
    Source& source = poll.sources[member];
    const auto known = std::ranges::find(watch.cursors, member, &msg::ChangeCursor::member);
    source.cursor = known != watch.cursors.end() ? *known : msg::ChangeCursor{member};
    // A member that has never answered may be of a version that has no watches.
    const Candidate candidate = routing_.candidate(member, now);
    const bool needs_all = watch.cursors.empty() || is_of_intents || watch.refuses_shortage;
    source.is_awaited = candidate.live && (needs_all || source.cursor.run != 0);
    const Duration patience =
        std::max(candidate.patience, needs_all ? routing_.patience() : Duration());
    if (source.is_awaited) poll.patient_until = std::max(poll.patient_until, now + patience);
  }
  poll.owner = owner;
  poll.bytes = bytes;
  bytes_ += bytes;
  shares_[owner] += weight_of_poll(bytes);
  poll.request = std::move(request);
  for (auto& [member, source] : poll.sources) ask(number, source, Duration::zero(), actions);
  go_on(number, now, actions);
}

void WatchDesk::ask(uint64_t number, Source& source, Duration wait, WatchDeskActions* actions) {
  const Poll& poll = polls_.at(number);
  source.asked = next_id_++;
  asked_[source.asked] = {number, source.cursor.member};
  actions->to_nodes.emplace_back(
      source.cursor.member,
      msg::PollChanges{source.asked, poll.request.watch.watcher, wait, poll.reply.keyspace,
                       poll.request.watch.keys, poll.request.from, poll.request.to,
                       source.cursor.run, source.cursor.position, poll.is_of_intents()});
}

void WatchDesk::take_intents(MemberNumber member, const msg::ChangesPolled& told, Poll* poll) {
  msg::IntentNews& news = poll->reply.intents;
  news.has_more = news.has_more || told.keys.size() >= thresholds.changes_page_keys ||
                  key_bytes_of(told.keys) >= thresholds.changes_page_bytes;
  if (told.lost) news.reset.push_back(member);
  // A newer map may have moved the member's partitions away.
  if (told.knows_intents && told.epoch <= poll->reply.epoch) news.answered.push_back(member);
  poll->sources.at(member).cursor = {member, told.run, told.position};
  poll->keys.insert(told.keys.begin(), told.keys.end());
}

void WatchDesk::on_answer(const msg::ChangesPolled& told, Instant now, WatchDeskActions* actions) {
  const auto asked = asked_.extract(told.id);
  if (!asked) return;
  const auto [number, member] = asked.mapped();
  Poll& poll = polls_.at(number);
  Source& source = poll.sources.at(member);
  source.is_awaited = false;
  source.is_heard = source.is_heard || told.answer == Answer::ok;
  // What finds no room keeps its cursor, and comes with a later poll.
  const bool has_room = poll.keys.size() < thresholds.changes_reply_keys;
  if (told.answer == Answer::ok && has_room && poll.is_of_intents()) {
    take_intents(member, told, &poll);
  } else if (told.answer == Answer::ok && has_room) {
    source.has_answered = true;
    if (told.lost && poll.reply.watch.lost.empty())
      poll.reply.watch.lost = loss_text(member, source.cursor, told);
    source.cursor = {member, told.run, told.position};
    poll.keys.insert(told.keys.begin(), told.keys.end());
    if (poll.keys.empty() && poll.reply.watch.lost.empty() && now < poll.until)
      ask(number, source, poll.until - now, actions);
  }
  go_on(number, now, actions);
}

void WatchDesk::go_on(uint64_t number, Instant now, WatchDeskActions* actions) {
  Poll& poll = polls_.at(number);
  const auto any_source = [&poll](bool Source::*flag) {
    return std::ranges::any_of(poll.sources,
                               [flag](const auto& each) { return each.second.*flag; });
  };
  // The first answers may have been waiting in the socket during a pause of this process.
  const Duration paused = routing_.silence().paused();
  const Duration pause = paused - std::exchange(poll.paused_before, paused);
  if (any_source(&Source::is_awaited)) {
    poll.until += pause;
    poll.patient_until += pause;
  }
  const bool has_news =
      poll.is_of_intents() ||
      ((!poll.keys.empty() || !poll.reply.watch.lost.empty()) && any_source(&Source::has_answered));
  const bool is_refused = poll.request.watch.refuses_shortage && !any_source(&Source::is_awaited) &&
                          !shortage_of(poll).empty();
  Instant wake = poll.until;
  if (has_news || is_refused)
    wake = any_source(&Source::is_awaited) ? std::min(wake, poll.patient_until) : now;
  if (wake <= now) return finish(number, actions);
  wakes_.erase({poll.wake, number});
  poll.wake = wake;
  wakes_.emplace(wake, number);
}

Result<QuorumRule> WatchDesk::rule_of(const Keyspace& keyspace, uint8_t r,
                                      const std::vector<Slot>& slots, Instant now) const {
  return quorum_for(keyspace, slots, r, 'R',
                    [&](MemberNumber member) { return routing_.candidate(member, now); });
}

bool WatchDesk::has_quorum(const Poll& poll, const std::vector<Slot>& slots) const {
  const auto is_heard = [&poll](const Slot& slot) {
    return std::ranges::any_of(members_of(slot), [&poll](MemberNumber member) {
      const auto source = poll.sources.find(member);
      return source != poll.sources.end() && source->second.is_heard;
    });
  };
  QuorumRule::Slots heard = 0;
  for (size_t i = 0; i < slots.size(); ++i)
    if (is_heard(slots[i])) heard |= static_cast<QuorumRule::Slots>(1U << i);
  if (poll.is_sloppy) return heard != 0;
  const Result<QuorumRule> rule = rule_of(*poll.keyspace, poll.r, slots, poll.until);
  return rule && rule->is_met(heard);
}

/// Returns why the poll may have missed changes, or an empty string.
std::string WatchDesk::shortage_of(const Poll& poll) const {
  const auto heard = static_cast<size_t>(
      std::ranges::count_if(poll.sources, [](const auto& each) { return each.second.is_heard; }));
  if (heard == poll.sources.size()) return {};
  std::string members =
      std::to_string(heard) + " of " + std::to_string(poll.sources.size()) + " members answered";
  // Most writes are elsewhere if this coordinator is cut off from most members. A local quorum is
  // meant to do without the other data centres.
  const bool is_local = quorum_asked(*poll.keyspace, poll.r, 'R') == Quorum::local;
  if (2 * heard < poll.sources.size() && !is_local) return members;
  if (KV_PLANTED(watch_counts_members)) return {};
  for (const auto& [id, slots] : *poll.partitions)
    if (!has_quorum(poll, slots))
      return members + ", and too few of them are replicas of partition " + std::to_string(id);
  return {};
}

void WatchDesk::finish(uint64_t number, WatchDeskActions* actions) {
  Poll poll = std::move(polls_.extract(number).mapped());
  wakes_.erase({poll.wake, number});
  bytes_ -= poll.bytes;
  shares_[poll.owner] -= weight_of_poll(poll.bytes);
  if (shares_[poll.owner] == 0) shares_.erase(poll.owner);
  msg::ScanDone& reply = poll.reply;
  size_t answered = 0;
  for (const auto& [member, source] : poll.sources) {
    asked_.erase(source.asked);
    answered += source.has_answered ? 1 : 0;
    if (source.cursor.run != 0) reply.watch.cursors.push_back(source.cursor);
  }
  reply.watch.keys.assign(poll.keys.begin(), poll.keys.end());
  if (reply.answer == Answer::ok && !poll.is_of_intents()) reply.watch.shortage = shortage_of(poll);
  // The news of some partitions must not wait for the replicas of another.
  const msg::WatchAsk& ask = poll.request.watch;
  const bool has_news = !poll.keys.empty() || !reply.watch.lost.empty();
  const bool is_useful = answered > 0 && !ask.refuses_shortage && (has_news || ask.reads_shortage);
  if (!reply.watch.shortage.empty() && !is_useful) {
    reply.answer = Answer::unavailable;
    reply.detail = std::exchange(reply.watch.shortage, {});
  }
  actions->replies.emplace_back(poll.client, std::move(reply));
}

void WatchDesk::on_map(Epoch epoch, WatchDeskActions* actions) {
  for (auto next = polls_.begin(); next != polls_.end();) {
    const auto& [number, poll] = *next++;
    if (poll.reply.epoch < epoch) finish(number, actions);
  }
}

void WatchDesk::on_tick(Instant now, WatchDeskActions* actions) {
  while (next_wake() <= now) go_on(wakes_.begin()->second, now, actions);
}

void WatchDesk::abandon_all(WatchDeskActions* actions) {
  while (!polls_.empty()) {
    auto& [number, poll] = *polls_.begin();
    poll.reply.answer = Answer::busy;
    poll.reply.detail = "this coordinator is stopping";
    finish(number, actions);
  }
}

}  // namespace kv
