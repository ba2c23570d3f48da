#include "libkv/node/requests/change_polls.h"

#include <algorithm>
#include <utility>

#include "libkv/base/thresholds.h"
#include "libkv/node/formats/key_layout.h"
#include "libkv/node/formats/node_limits.h"
#include "libkv/protocol/messages/answer_to.h"

namespace kv {

ChangePolls::Ranges ChangePolls::ranges_of(const msg::PollChanges& request) {
  Ranges ranges;
  for (const std::string& key : request.keys) ranges.push_back({request.keyspace, key, key + '\0'});
  if (!request.keys.empty()) return joined(std::move(ranges));
  const std::string to =
      request.to.empty() ? std::string(limits::key_bytes_max + 1, '\xff') : request.to;
  if (request.from < to) ranges.push_back({request.keyspace, request.from, to});
  return ranges;
}

ChangePolls::Ranges ChangePolls::joined(Ranges ranges) {
  std::ranges::sort(ranges);
  Ranges result;
  for (Range& range : ranges) {
    if (result.empty() || result.back().keyspace != range.keyspace ||
        result.back().to < range.from) {
      result.push_back(std::move(range));
    } else if (result.back().to < range.to) {
      result.back().to = std::move(range.to);
    }
  }
  return result;
}

bool ChangePolls::covers(const Ranges& ranges, const ChangeRing::Change& change) {
  const auto first_not_before = std::ranges::partition_point(ranges, [&](const Range& range) {
    return std::tie(range.keyspace, range.to) <= std::tie(change.keyspace, change.key);
  });
  return first_not_before != ranges.end() && first_not_before->keyspace == change.keyspace &&
         first_not_before->from <= change.key;
}

/// Reads a page of the poll's keys from the ring, and moves its position past them.
msg::ChangesPolled ChangePolls::collect(const ChangeRing& ring, Poll* poll) {
  msg::ChangesPolled told;
  told.id = poll->id;
  told.run = ring.run();
  told.overflowed = poll->run == ring.run() && poll->position < ring.begin();
  told.lost = poll->run != ring.run() || told.overflowed || poll->position > ring.end();
  if (told.lost) poll->position = ring.end();
  for (size_t bytes = 0; poll->position < ring.end() && bytes < thresholds.changes_page_bytes &&
                         told.keys.size() < thresholds.changes_page_keys;) {
    const ChangeRing::Change& change = ring.at(poll->position++);
    if (!covers(poll->ranges, change)) continue;
    told.keys.push_back(change.key);
    bytes += change.key.size();
  }
  told.position = poll->position;
  return told;
}

bool ChangePolls::has_silent_copy(KeyspaceId id) const {
  const PartitionStates& states = core_.partitions;
  const Keyspace* keyspace = states.map ? states.map->keyspace(id) : nullptr;
  return keyspace == nullptr || std::ranges::any_of(states.held(), [&](const PartitionKey& each) {
           return each.placement == keyspace->placement && states.is_silent(each);
         });
}

void ChangePolls::poll_intents(Poll poll, KeyspaceId keyspace) {
  intents_off_at_ = core_.now() + limits::change_ring_idle_time;
  if (core_.ended_intents.run() == 0) core_.ended_intents.switch_on(core_.random.next() | 1);
  msg::ChangesPolled told = collect(core_.ended_intents, &poll);
  // A copy that has lost data lacks locks that it has acknowledged, and cannot settle its old ones.
  const bool has_lost_data = has_silent_copy(keyspace);
  told.lost = told.lost || has_lost_data;
  for (const auto& [engine_key, intent] : core_.intents) {
    if (has_lost_data || told.keys.size() >= thresholds.changes_page_keys ||
        KV_PLANTED(backup_ignore_present_intents))
      break;
    if (!intent.concerns_backups) continue;
    if (const auto key = parse_record_key(engine_key); key && key->keyspace == keyspace)
      told.keys.emplace_back(key->name);
  }
  told.knows_intents = !has_lost_data && knows_intents_();
  told.epoch = core_.epoch();
  core_.answers.answer(poll.asker, told);
}

void ChangePolls::remove(uint64_t watcher) {
  if (const auto poll = waiting_.extract(watcher)) waiting_bytes_ -= poll.mapped().bytes;
}

void ChangePolls::on(Asker asker, const msg::PollChanges& request, Instant /*deadline*/) {
  if (request.keys.size() > limits::watched_keys_max)
    return core_.answers.answer(asker, answer_to(request, Answer::invalid, 0));
  Poll poll{asker, request.id, ranges_of(request), request.run, request.position, request.position};
  if (request.of_intents) return poll_intents(std::move(poll), request.keyspace);
  const Instant now = core_.now();
  off_at_ = now + limits::change_ring_idle_time;
  if (core_.changes.run() == 0) core_.changes.switch_on(core_.random.next() | 1);
  remove(request.watcher);

  const msg::ChangesPolled told = collect(core_.changes, &poll);
  if (told.lost || !told.keys.empty() || request.wait <= Duration::zero())
    return core_.answers.answer(asker, told);
  poll.until = now + std::min(request.wait, limits::watch_wait_max);
  for (const Range& range : poll.ranges)
    poll.bytes += sizeof range + range.from.size() + range.to.size();
  if (waiting_.size() >= limits::waiting_polls_max ||
      waiting_bytes_ + poll.bytes > limits::waiting_polls_bytes_max)
    return core_.answers.answer(asker, answer_to(request, Answer::busy, 0));
  waiting_bytes_ += poll.bytes;
  oldest_told_ = std::min(oldest_told_, poll.told);
  watched_is_stale_ = true;
  waiting_.emplace(request.watcher, std::move(poll));
}

bool ChangePolls::is_anybody_concerned() {
  const ChangeRing& ring = core_.changes;
  if (checked_ < ring.begin() || ring.is_far_behind(oldest_told_)) return true;
  if (std::exchange(watched_is_stale_, false)) {
    watched_.clear();
    for (const auto& [watcher, poll] : waiting_)
      watched_.insert(watched_.end(), poll.ranges.begin(), poll.ranges.end());
    watched_ = joined(std::move(watched_));
  }
  for (uint64_t position = checked_; position < ring.end(); ++position)
    if (covers(watched_, ring.at(position))) return true;
  return false;
}

void ChangePolls::answer_waiting() {
  const ChangeRing& ring = core_.changes;
  const bool is_same_run = checked_run_ == ring.run();
  if (is_same_run && checked_ == ring.end()) return;
  if (!waiting_.empty() && (!is_same_run || is_anybody_concerned())) {
    oldest_told_ = ring.end();
    for (auto next = waiting_.begin(); next != waiting_.end();) {
      auto& [watcher, poll] = *next++;
      if (is_same_run) poll.position = std::max(poll.position, checked_);
      const msg::ChangesPolled told = collect(ring, &poll);
      if (!told.lost && told.keys.empty() && !ring.is_far_behind(poll.told)) {
        oldest_told_ = std::min(oldest_told_, poll.told);
        continue;
      }
      core_.answers.answer(poll.asker, told);
      remove(watcher);
    }
  }
  checked_run_ = ring.run();
  checked_ = ring.end();
  if (waiting_.empty()) oldest_told_ = checked_;
}

void ChangePolls::on_time(Instant now) {
  for (auto next = waiting_.begin(); next != waiting_.end();) {
    const auto& [watcher, poll] = *next++;
    if (now >= poll.until) remove(watcher);
  }
  if (core_.ended_intents.run() != 0 && now >= intents_off_at_) core_.ended_intents.switch_off();
  if (core_.changes.run() == 0 || now < off_at_) return;
  core_.changes.switch_off();
  watched_ = {};
}

}  // namespace kv
