#include "tests/sim/roaming_client.h"

namespace kv {

RoamingClient::RoamingClient(SimCluster& cluster, CentreChecker& checker, SimHost host,
                             uint64_t seed)
    : SimRequester(cluster, host, seed), checker_(checker) {
  for (const char* name : {"near", "near_sloppy"})
    for (SimHost i = 0; i < 8; ++i)
      keys_.push_back({cluster.map().keyspace(name),
                       std::string(name).append("/").append(std::to_string(host * 10 + i))});
  put_.put.client = random().next();
  run();
}

void RoamingClient::read_all_keys() {
  unread_ = keys_.size();
  run();
}

Instant RoamingClient::own_wake() const {
  return request_ || (is_finished_ && unread_ == 0) ? Instant::max() : wake_;
}

void RoamingClient::advance(Replies replies, Instant now) {
  for (const auto& [number, reply] : replies) end(reply, now);
  if (now >= own_wake()) begin(now);
}

void RoamingClient::begin(Instant now) {
  begun_ = now;
  request_ = keys_[unread_ > 0 ? unread_ - 1 : random().below(keys_.size())];
  request_->quorum = unread_ > 0 || random().chance(0.2) ? Quorum::each : Quorum::keyspace;
  request_->centre = static_cast<unsigned>(random().below(cluster().centres()));
  std::vector<Endpoint> coordinators;
  for (const auto& member : cluster().members())
    if (cluster().centre_of(member->number()) == request_->centre)
      coordinators.push_back(member->info().endpoint(DaemonKind::coordinator));
  const auto address = [this](auto* message) {
    message->time_left = 1s;
    message->keyspace = request_->keyspace->name;
    message->key = SharedBytes::copy_of(request_->key);
  };
  if (unread_ > 0 || random().chance(0.7)) {
    msg::ClientGet get;
    address(&get);
    get.r = static_cast<uint8_t>(request_->quorum);
    return start(++number_, get, coordinators);
  }
  // With a context, a put that is applied late cannot replace a later one.
  address(&put_);
  put_.put.number = ++number_;
  put_.value = SharedBytes(std::to_string(number_));
  put_.w = static_cast<uint8_t>(request_->quorum);
  put_.mode = PutMode::over_context;
  put_.context = contexts_[request_->key];
  cluster().history().begin_put(request_->key, put_,
                                {.w = 1, .n = limits::copies_max, .grows = true}, now);
  start(number_, put_, coordinators);
}

void RoamingClient::end(const ClientReply& reply, Instant now) {
  const CentreChecker::Served served = std::exchange(request_, std::nullopt).value();
  wake_ = now + 1ms * static_cast<int>(1 + random().below(20));
  if (const auto* put = std::get_if<msg::PutDone>(&reply)) {
    cluster().history().end_put(served.key, put_, *put, now);
    if (put->answer != Answer::ok) return;
    contexts_[served.key] = put->context;
    // A quorum of one replica does not survive the loss of its disk.
    if (put->needed > 1 || !cluster().history().may_lose_copies())
      checker_.saw_acknowledged(served, number_, put->slots);
    return;
  }
  const auto& get = std::get<msg::GetDone>(reply);
  if (get.answer != Answer::ok && get.answer != Answer::not_found) return;
  contexts_[served.key] = get.record.context;
  checker_.saw_get(served, begun_, get.record);
  if (unread_ > 0 && served.quorum == Quorum::each && served.key == keys_[unread_ - 1].key)
    --unread_;
}

}  // namespace kv
