#include "tests/sim/sim_watcher.h"

#include <algorithm>
#include <utility>

#include "libkv/base/contains.h"
#include "tests/sim/sim_routing.h"

namespace kv {

namespace {
constexpr unsigned kWatcherTryBits = 8;
}  // namespace

SimWatcher::SimWatcher(SimCluster& cluster, SimHost host, SimKeyspace keyspace,
                       const WatchTarget& target, uint64_t seed)
    : cluster_(cluster),
      keyspace_(std::move(keyspace)),
      target_(target),
      random_(seed),
      endpoints_(cluster.coordinators()),
      process_(cluster.network(), host, ""),
      watcher_(std::in_place, target, random_.next() | 1) {
  process_.drive(this);
}

bool SimWatcher::watches(const std::string& key) const {
  return target_.keys.empty() || contains(target_.keys, key);
}

void SimWatcher::check(const std::string& key, const Record& stored) {
  if (!is_synced_) return cluster_.history().stale(key + ": its watcher is not synced");
  const auto mirrored = mirror_.find(key);
  const auto held = mirrored != mirror_.end() ? mirrored->second : std::vector<Sibling>();
  if (!std::ranges::equal(held, stored.siblings, {}, &Sibling::value, &Sibling::value))
    cluster_.history().stale(key + ": a watcher's mirror differs from the store");
}

Instant SimWatcher::next_wake() const {
  Instant wake = replies_.empty() ? watcher_->next_wake() : now_;
  for (const auto& [number, request] : requests_) wake = std::min(wake, request.wake);
  return std::max(wake, cluster_.scheduler().now());
}

void SimWatcher::on_frame(PeerId /*from*/, Frame frame, Instant now) {
  now_ = now;
  static_cast<void>(FrameParser(frame).for_each(*this));
}

void SimWatcher::on_reply(msg::RequestId id, const ClientReply& reply) {
  const auto request = requests_.find(id >> kWatcherTryBits);
  if (request == requests_.end()) return;
  ClientActions actions;
  request->second.machine.on_reply(reply, now_, &actions);
  perform(request->first, std::move(actions));
}

void SimWatcher::on_tick(Instant now) {
  now_ = now;
  for (auto next = requests_.begin(); next != requests_.end();) {
    auto& [number, request] = *next++;
    if (request.wake > now) continue;
    ClientActions actions;
    request.machine.on_tick(now, &actions);
    perform(number, std::move(actions));
  }
  WatcherActions actions;
  watcher_->on_tick(now, &actions);
  for (auto& [number, reply] : std::exchange(replies_, {}))
    if (!actions.failure) watcher_->on_reply(number, std::move(reply), now, WallTime(), &actions);
  perform(std::move(actions));
}

void SimWatcher::perform(uint64_t number, ClientActions actions) {
  Request& request = requests_.at(number);
  while (actions.send &&
         !cluster_.network().is_listening(request.router->endpoint(actions.send->endpoint))) {
    const size_t endpoint = actions.send->endpoint;
    actions = {};
    request.machine.on_connect_failed(endpoint, {ErrorKind::unavailable, "nobody listens"}, now_,
                                      &actions);
  }
  request.wake = actions.wake_at.value_or(request.wake);
  if (actions.reply) {
    replies_.emplace_back(number, std::move(*actions.reply));
    requests_.erase(number);
  } else if (actions.send) {
    FrameBuilder builder;
    std::visit([&builder](const auto& message) { builder.add(message); }, actions.send->message);
    process_.send(process_.connect(request.router->endpoint(actions.send->endpoint)),
                  builder.take(FrameHead{}));
  }
}

void SimWatcher::perform(WatcherActions actions) {
  // A watch that cannot begin ends, and its user starts it again.
  if (actions.failure) {
    if (actions.failure->first != Answer::unavailable || is_synced_)
      cluster_.history().violation("a watch has ended: " + actions.failure->second);
    watcher_.emplace(target_, random_.next() | 1);
    return;
  }
  for (const WatchEvent& event : actions.events) consume(event);
  for (auto& [number, message] : actions.requests) {
    auto router =
        std::make_unique<Router>(rotated_at_random(endpoints_, random_), RouterSettings(), 0, 0);
    const ClientRequest::Setting setting{router.get(), number << kWatcherTryBits, &random_};
    Request& request = requests_
                           .emplace(number, Request{std::move(router),
                                                    ClientRequest({}, setting, std::move(message))})
                           .first->second;
    ClientActions begun;
    request.machine.start(now_, &begun);
    perform(number, std::move(begun));
  }
  // Listings are slow often, so that writes fall into them.
  const bool has_printed = !actions.events.empty();
  if (has_printed && random_.chance(is_synced_ ? 0.02 : 0.1))
    process_.stall_until(now_ +
                         Duration(1ms) * static_cast<int>(random_.below(is_synced_ ? 1500 : 300)));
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
    cluster_.history().violation(event.key + ": a watcher has gone back to an older version");
  printed.push_back(version);
}

}  // namespace kv
