#include "tests/sim/sim_requester.h"

#include <algorithm>

#include "tests/sim/sim_routing.h"

namespace kv {

namespace {
constexpr unsigned kRequesterTryBits = 8;
}  // namespace

SimRequester::SimRequester(SimCluster& cluster, SimHost host, uint64_t seed)
    : cluster_(cluster),
      random_(seed),
      endpoints_(cluster.coordinators()),
      process_(cluster.network(), host, "") {}

Instant SimRequester::next_wake() const {
  Instant wake = replies_.empty() ? own_wake() : now_;
  for (const auto& [number, request] : requests_) wake = std::min(wake, request.wake);
  return std::max(wake, cluster_.scheduler().now());
}

void SimRequester::on_frame(PeerId /*from*/, Frame frame, Instant now) {
  now_ = now;
  static_cast<void>(FrameParser(frame).for_each(*this));
}

void SimRequester::on_reply(msg::RequestId id, const ClientReply& reply) {
  const auto request = requests_.find(id >> kRequesterTryBits);
  if (request == requests_.end()) return;
  ClientActions actions;
  request->second.machine.on_reply(reply, now_, &actions);
  perform(request->first, std::move(actions));
}

void SimRequester::on_tick(Instant now) {
  now_ = now;
  for (auto next = requests_.begin(); next != requests_.end();) {
    auto& [number, request] = *next++;
    if (request.wake > now) continue;
    ClientActions actions;
    request.machine.on_tick(now, &actions);
    perform(number, std::move(actions));
  }
  advance(std::exchange(replies_, {}), now);
}

void SimRequester::perform(uint64_t number, ClientActions actions) {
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

void SimRequester::start(uint64_t number, ClientMessage message,
                         const std::vector<Endpoint>& coordinators) {
  auto router =
      std::make_unique<Router>(rotated_at_random(coordinators, random_), RouterSettings(), 0, 0);
  const ClientRequest::Setting setting{router.get(), number << kRequesterTryBits, &random_};
  Request request{std::move(router), ClientRequest({}, setting, std::move(message))};
  ClientActions begun;
  requests_.emplace(number, std::move(request)).first->second.machine.start(now_, &begun);
  perform(number, std::move(begun));
}

void SimRequester::stall(Duration limit) {
  process_.stall_until(now_ + 1ms * static_cast<int>(random_.below(limit / 1ms)));
}

}  // namespace kv
