#include "libkv/frontend/blocking_watch.h"

#include <algorithm>

namespace kv {

namespace {

bool has_expiring_value(const ClientReply& reply) {
  const auto* got = std::get_if<msg::GetDone>(&reply);
  return got != nullptr && std::ranges::any_of(got->record.siblings, [](const Sibling& each) {
           return each.expiry.has_value();
         });
}

}  // namespace

WatcherActions BlockingWatch::next(Duration limit, int also) {
  const Instant now = client_.now();
  const Instant wake = replies_.empty() ? std::clamp(watcher_.next_wake(), now, now + limit) : now;
  client_.turn(wake - now, also);

  WatcherActions actions;
  watcher_.on_tick(client_.now(), &actions);
  for (auto& [number, reply] : std::exchange(replies_, {})) {
    if (actions.failure) break;
    const WallTime wall = has_expiring_value(reply) ? cluster_time_() : WallTime();
    watcher_.on_reply(number, std::move(reply), client_.now(), wall, &actions);
  }
  for (auto& [number, request] : std::exchange(actions.requests, {}))
    client_.start(std::move(request), [this, id = number](ClientReply reply) {
      replies_.emplace_back(id, std::move(reply));
    });
  client_.flush();
  return actions;
}

}  // namespace kv
