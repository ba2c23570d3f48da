#include "tests/sim/sim_gateway.h"

#include <algorithm>
#include <utility>

namespace kv {

SimGateway::SimGateway(SimCluster& cluster, SimHost host, uint64_t seed, SimGatewayOptions options)
    : SimRequester(cluster, host, seed),
      options_(std::move(options)),
      client_id_(random().next()),
      shared_(options_.settings, *this, random().next()) {
  shared_.check_keyspace = [](const std::string&) { return std::nullopt; };
  shared_.queues.facts_of = [this](std::string_view) { return options_.facts; };
  run();
}

uint64_t SimGateway::open(OnOutput on_output) {
  const uint64_t id = ++opened_;
  const auto wake = [this, id] { woken_.insert(id); };
  connections_[id] = {std::make_shared<redis::Conversation>(shared_, id, wake),
                      std::move(on_output)};
  return id;
}

void SimGateway::write(uint64_t connection, BytesView bytes) {
  connections_.at(connection).conversation->receive(bytes);
  woken_.insert(connection);
  run();
}

void SimGateway::end_input(uint64_t connection) {
  connections_.at(connection).conversation->end_input();
  woken_.insert(connection);
  run();
}

void SimGateway::close(uint64_t connection) {
  connections_.erase(connection);
  shared_.work.withdraw(connection);
  run();
}

bool SimGateway::is_idle() const {
  return shared_.queues.is_idle() &&
         shared_.work.used() + shared_.reserve.used() + shared_.queues.held_bytes() == 0 &&
         *shared_.unfinished_reply_bytes == 0 && shared_.closed->is_empty();
}

Instant SimGateway::own_wake() const {
  if (!woken_.empty() || shared_.work.next_in_turn()) return {};
  return delayed_.empty() ? wake_ : std::min(wake_, delayed_.begin()->first);
}

void SimGateway::after_delay(double share, std::function<void()> task) {
  if (!random().chance(share)) return task();
  const Duration delay(random().below(static_cast<uint64_t>(options_.delay_max.count())));
  delayed_.emplace(cluster().scheduler().now() + delay, std::move(task));
}

/// It takes the steps of a turn in the same order as redis_daemon.cc and redis_server.cc.
void SimGateway::advance(Replies replies, Instant now) {
  for (auto& [number, reply] : replies) in_flight_.extract(number).mapped()(std::move(reply));
  while (!delayed_.empty() && delayed_.begin()->first <= now)
    delayed_.extract(delayed_.begin()).mapped()();
  for (const uint64_t id : std::exchange(woken_, {})) serve(id);
  if (const auto id = shared_.work.next_in_turn()) serve(*id);
  if (now >= next_sweep_) {
    next_sweep_ = now + 500ms;
    for (const auto& [id, connection] : connections_)
      if (connection.conversation->is_waiting()) woken_.insert(id);
  }
  shared_.advance();
  wake_ = std::min(next_sweep_ + clock_lead_, shared_.queues.next_wake()) - clock_lead_;
}

void SimGateway::serve(uint64_t connection) {
  const auto found = connections_.find(connection);
  if (found == connections_.end()) return;
  redis::Conversation& conversation = *found->second.conversation;
  if (conversation.advance() || conversation.is_blocked_by_output()) woken_.insert(connection);
  if (conversation.output().empty()) return;
  found->second.on_output(conversation.output());
  conversation.take_output(conversation.output().size());
}

void SimGateway::send(ClientMessage request, std::function<void(ClientReply)> done) {
  const uint64_t number = ++requests_;
  Duration& time = std::visit([](auto& each) -> Duration& { return each.time_left; }, request);
  if (time == Duration::zero()) time = options_.settings.timeout;
  if (auto* put = std::get_if<msg::ClientPut>(&request)) put->put = {client_id_, number};
  if (auto* txn = std::get_if<msg::ClientTxn>(&request)) txn->put = {client_id_, number};
  const size_t kind = request.index();
  in_flight_[number] = [this, kind, done = std::move(done)](ClientReply reply) {
    after_delay(options_.delayed_replies.at(kind),
                [done, reply = std::move(reply)] { done(reply); });
  };
  after_delay(options_.delayed_requests.at(kind), [this, number, request = std::move(request)] {
    const auto* txn = std::get_if<msg::ClientTxn>(&request);
    if (txn != nullptr && txn->keys.back().key.view().starts_with(redis::kFlushKeyPrefix))
      options_.on_flush_commit();
    start(number, request);
  });
}

WallTime SimGateway::wall() {
  const Instant now = cluster().scheduler().now();
  return now < options_.lacks_time_until ? WallTime() : true_wall_time(now);
}

Instant SimGateway::now() {
  if (random().chance(0.001)) clock_lead_ += redis::kBatchTimeMax;
  return cluster().scheduler().now() + clock_lead_;
}

}  // namespace kv
