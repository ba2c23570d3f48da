#include "libkv/repair/machines/round_queue.h"

#include <utility>

#include "libkv/model/token.h"

namespace kv {

namespace {

// These bounds are for each coordinator.
constexpr size_t kToAgreeMax = 4096;
constexpr size_t kRoundsAtOnce = 32, kRoundsAtOnceInAHurry = 256;
constexpr uint64_t kRoundBytesAtOnce = 2U << 20;
/// After so many failures in a row, the expired keys that wait are given up.
constexpr size_t kFailuresMax = 32;
constexpr Duration kRoundTime = 5s;
/// After a failed round, the coordinators of the other replicas are preferred for this time.
constexpr Duration kCoordinatorAvoidedFor = 60s;

}  // namespace

MemberNumber RoundQueue::coordinator_for(const View& view, const msg::KeyName& key) const {
  const auto runs = [&view](MemberNumber each) {
    return view.is_up(each, DaemonKind::coordinator);
  };
  if (const Keyspace* keyspace = view.map->keyspace(key.keyspace)) {
    const PartitionId partition = partition_of(*keyspace, key.key.view(), view.map->partition_bits);
    const std::vector<Slot>& slots = view.map->row({keyspace->placement, partition})->slots;
    for (const Slot& slot : slots)
      if (runs(slot.owner) && !avoided_.contains(slot.owner)) return slot.owner;
    for (const Slot& slot : slots)
      if (runs(slot.owner)) return slot.owner;
  }
  for (const MemberInfo& member : view.map->members)
    if (!runs(self_) && runs(member.number)) return member.number;
  return self_;
}

void RoundQueue::add(const View& view, RepairActions* actions) {
  for (msg::KeyName& key : std::exchange(actions->to_agree, {})) {
    Queue& queue = queues_[coordinator_for(view, key)];
    if (queue.to_agree.size() < kToAgreeMax) queue.to_agree.push_back(std::move(key));
  }
  for (RepairActions::Expired& expired : std::exchange(actions->to_expire, {}))
    queues_[coordinator_for(view, expired.key)].to_expire.push_back(std::move(expired));
}

void RoundQueue::end(std::map<msg::RequestId, Running>::iterator get, bool has_failed) {
  Queue& queue = queues_[get->second.coordinator];
  --queue.running;
  queue.running_bytes -= get->second.bytes;
  queue.failures = has_failed ? queue.failures + 1 : 0;
  if (queue.failures >= kFailuresMax) queue.to_expire.clear();
  if (has_failed) avoided_[get->second.coordinator] = get->second.until + kCoordinatorAvoidedFor;
  running_.erase(get);
}

void RoundQueue::on_done(const msg::GetDone& done) {
  const auto get = running_.find(done.id);
  if (get != running_.end())
    end(get, done.answer != Answer::ok && done.answer != Answer::not_found);
}

std::vector<RoundQueue::Get> RoundQueue::take_gets(const View& view, Instant now, bool hurries) {
  while (next_wake() <= now) {
    // A coordinator that does not even refuse is of no use for the keys that wait.
    queues_[running_.begin()->second.coordinator].to_expire.clear();
    end(running_.begin(), true);
  }
  std::erase_if(avoided_, [now](const auto& each) { return each.second <= now; });
  std::vector<Get> gets;
  for (auto& [coordinator, queue] : queues_) {
    while (!(queue.to_agree.empty() && queue.to_expire.empty()) &&
           queue.running < (hurries ? kRoundsAtOnceInAHurry : kRoundsAtOnce) &&
           queue.running_bytes < kRoundBytesAtOnce) {
      RepairActions::Expired next;
      if (queue.to_agree.empty()) {
        next = std::move(queue.to_expire.front());
        queue.to_expire.pop_front();
      } else {
        next.key = std::move(queue.to_agree.front());
        queue.to_agree.pop_front();
      }
      const Keyspace* keyspace = view.map->keyspace(next.key.keyspace);
      if (keyspace == nullptr) continue;
      msg::ClientGet get;
      get.id = ++last_id_;
      get.time_left = kRoundTime;
      get.keyspace = keyspace->name;
      get.key = std::move(next.key.key);
      get.r = static_cast<uint8_t>(msg::Quorum::all);
      get.handed_on = next.bytes > 0;
      ++queue.running;
      queue.running_bytes += next.bytes;
      running_[get.id] = {coordinator, next.bytes, now + kRoundTime + 1s};
      gets.push_back({coordinator, std::move(get)});
    }
  }
  std::erase_if(queues_, [](const auto& each) { return each.second.running == 0; });
  return gets;
}

size_t RoundQueue::size() const {
  size_t keys = running_.size();
  for (const auto& [coordinator, queue] : queues_)
    keys += queue.to_agree.size() + queue.to_expire.size();
  return keys;
}

}  // namespace kv
