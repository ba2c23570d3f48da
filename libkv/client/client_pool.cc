#include "libkv/client/client_pool.h"

#include <algorithm>
#include <utility>

namespace kv {

void ClientPool::add(ClientOptions options, uint64_t seed) {
  if (!routing_) routing_ = std::make_shared<LoadSpread::Shared>(seed);
  options.routing.shared = routing_;
  options.routing.is_follower = !clients_.empty();
  if (options.routing.is_follower) options.routing.connections_min = 1;
  clients_.emplace_back(std::move(options), clock_, seed);
}

size_t ClientPool::in_flight() const {
  size_t count = 0;
  for (const Client& client : clients_) count += client.in_flight();
  return count;
}

void ClientPool::turn(Duration limit) {
  if (clients_.size() == 1) return clients_.front().turn(limit);
  const size_t before = in_flight();
  Instant wake = clock_.now() + limit;
  awaited_.clear();
  ends_.clear();
  for (Client& client : clients_) {
    client.flush();
    client.add_awaited(&awaited_);
    ends_.push_back(awaited_.size());
    wake = std::min(wake, client.next_wake());
  }
  const bool has_reply = in_flight() < before;
  const timespec timeout = timespec_of(has_reply ? Duration::zero() : wake - clock_.now());
  ::ppoll(awaited_.data(), awaited_.size(), &timeout, nullptr);

  const Instant now = clock_.now();
  size_t next = 0;
  for (size_t i = 0; i < clients_.size(); ++i) {
    const auto polled = std::span(awaited_).subspan(next, ends_[i] - next);
    bool is_due = clients_[i].next_wake() <= now;
    for (; next < ends_[i]; ++next) is_due = is_due || awaited_[next].revents != 0;
    if (is_due) clients_[i].turn_after_poll(polled);
  }
}

}  // namespace kv
