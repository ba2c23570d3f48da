#include "tests/sim/sim_watcher.h"

#include <algorithm>
#include <utility>

#include "libkv/base/contains.h"

namespace kv {

SimWatcher::SimWatcher(SimCluster& cluster, SimHost host, SimKeyspace keyspace,
                       const WatchTarget& target, uint64_t seed)
    : SimRequester(cluster, host, seed),
      keyspace_(std::move(keyspace)),
      target_(target),
      watcher_(std::in_place, target, random().next() | 1) {
  run();
}

bool SimWatcher::watches(const std::string& key) const {
  return target_.keys.empty() || contains(target_.keys, key);
}

void SimWatcher::check(const std::string& key, const Record& stored) {
  if (!is_synced_) return cluster().history().stale(key + ": its watcher is not synced");
  const auto mirrored = mirror_.find(key);
  auto held = mirrored != mirror_.end() ? mirrored->second : std::vector<Sibling>();
  if (!std::ranges::equal(held, stored.siblings, {}, &Sibling::value, &Sibling::value))
    cluster().history().stale(key + ": a watcher's mirror differs from the store");
}

void SimWatcher::advance(Replies replies, Instant now) {
  WatcherActions actions;
  watcher_->on_tick(now, &actions);
  for (auto& [number, reply] : replies)
    if (!actions.failure)
      watcher_->on_reply(number, std::move(reply), now, true_wall_time(now), &actions);
  perform(std::move(actions));
}

void SimWatcher::perform(WatcherActions actions) {
  // A watch that cannot begin ends, and its user starts it again.
  if (actions.failure) {
    if (actions.failure->first != Answer::unavailable || is_synced_)
      cluster().history().violation("a watch has ended: " + actions.failure->second);
    watcher_.emplace(target_, random().next() | 1);
    return;
  }
  for (const WatchEvent& event : actions.events) consume(event);
  for (auto& [number, message] : actions.requests) start(number, std::move(message));
  // Listings are slow often, so that writes fall into them.
  const bool has_printed = !actions.events.empty();
  if (has_printed && random().chance(is_synced_ ? 0.02 : 0.1)) stall(is_synced_ ? 1500ms : 300ms);
}

void SimWatcher::consume(const WatchEvent& event) {
  switch (event.kind) {
    case WatchEvent::Kind::reset:
      mirror_.clear();
      is_synced_ = false;
      return;
    case WatchEvent::Kind::synced:
      is_synced_ = true;
      return;
    case WatchEvent::Kind::removed:
      mirror_.erase(event.key);
      return;
    case WatchEvent::Kind::put:
      mirror_[event.key] = event.record.siblings;
      break;
  }
  if (!keyspace_.linearizable) return;
  std::vector<Version>& printed = versions_[event.key];
  const Version version = event.record.siblings.front().put;
  if (contains(printed, version) && printed.back() != version)
    cluster().history().violation(event.key + ": a watcher has gone back to an older version");
  printed.push_back(version);
}

}  // namespace kv
