#include "libkv/coordinator/load/request_admission.h"

#include <algorithm>

#include "libkv/base/limits.h"
#include "libkv/protocol/messages/transaction_request.h"

namespace kv {

namespace {

constexpr size_t kDelayedRefusalsMax = 4096;

using RequestKind = TrafficStats::Kind;

std::pair<RequestKind, SharedBytes> subject_of(const msg::ClientGet& get) {
  return {RequestKind::get, get.key};
}
std::pair<RequestKind, SharedBytes> subject_of(const msg::ClientPut& put) {
  return {RequestKind::put, put.key};
}
std::pair<RequestKind, SharedBytes> subject_of(const msg::ClientScan& scan) {
  return {RequestKind::scan, SharedBytes::copy_of(scan.from)};
}
/// Each of a transaction's keys has the same chance to stand for it.
std::pair<RequestKind, SharedBytes> subject_of(const msg::ClientTxn& txn) {
  const uint64_t draw = txn.put.client + txn.put.number;
  return {RequestKind::transaction,
          txn.keys.empty() ? SharedBytes() : txn.keys[draw % txn.keys.size()].key};
}

/// Returns the time until the client retries. A read carries all of its client's time.
template <typename Request>
Duration try_time_of(const Request& request) {
  bool is_write = std::is_same_v<Request, msg::ClientPut>;
  if constexpr (std::is_same_v<Request, msg::ClientTxn>) is_write = writes(request);
  const Duration time = std::clamp(request.time_left, {}, limits::request_timeout_max);
  return is_write ? time : time / 3;
}

}  // namespace

template <typename Request>
bool RequestAdmission::admit(const Origin& origin, KeyspaceId keyspace, Request& request,
                             Instant now) {
  const AdmissionQueue::Sender sender{keyspace, origin.client,
                                      static_cast<uint64_t>(origin.connection)};
  const AdmissionQueue::Demand demand = demand_of(request);
  auto [kind, key] = subject_of(request);
  TrafficStats::Request facts{
      .client = origin.client,
      .keyspace = keyspace,
      .kind = kind,
      .key = std::move(key),
      .bytes = demand.bytes - kWaitingRequestBytes,
      .cost = demand.cost,
      .client_wait = std::clamp(request.queued, {}, limits::request_timeout_max),
      .arrived = now};
  if (const auto ticket = queue_.try_start(sender, demand, now)) {
    running_.emplace(Name(origin.connection, request.id), Running{std::move(facts), *ticket});
    return true;
  }
  const Duration time = try_time_of(request);
  const Duration needed = 2 * queue_.latency_of(keyspace, now).value_or(Duration());
  const Instant expiry = now + std::clamp(time - needed, time / 4, time / 2);
  queue_.wait(sender, demand, next_number_, expiry);
  waiting_.emplace(next_number_++,
                   Waiting{origin.connection, std::move(facts), std::move(request), expiry});
  while (queue_.waiting_bytes() > waiting_bytes_max_) drop_some();
  return false;
}

template bool RequestAdmission::admit(const Origin&, KeyspaceId, msg::ClientGet&, Instant);
template bool RequestAdmission::admit(const Origin&, KeyspaceId, msg::ClientPut&, Instant);
template bool RequestAdmission::admit(const Origin&, KeyspaceId, msg::ClientScan&, Instant);
template bool RequestAdmission::admit(const Origin&, KeyspaceId, msg::ClientTxn&, Instant);

void RequestAdmission::drop_some() {
  for (const uint64_t number : queue_.shed()) {
    Waiting waiting = std::move(waiting_.extract(number).mapped());
    // Nothing may keep the request's frame alive.
    waiting.facts.key =
        SharedBytes::copy_of(waiting.facts.key.view().substr(0, limits::key_bytes_max));
    std::visit([](auto& request) { request.id = std::exchange(request, {}).id; }, waiting.request);
    const Instant due = std::min(waiting.expiry, waiting.facts.arrived + 1s);
    dropped_.emplace(due, std::move(waiting));
  }
}

auto RequestAdmission::next(Instant now) -> std::optional<Turn> {
  if (waiting() == 0) return std::nullopt;
  if (is_stopping_ && queue_.waiting() > 0) drop_some();
  if (!dropped_.empty() &&
      (is_stopping_ || dropped_.size() > kDelayedRefusalsMax || dropped_.begin()->first <= now))
    return refuse(dropped_.extract(dropped_.begin()).mapped(), now);
  const std::optional<AdmissionQueue::Turn> turn = queue_.next(now);
  if (!turn) return std::nullopt;
  const auto waiting = waiting_.extract(turn->request);
  return turn->ticket ? start(std::move(waiting.mapped()), *turn->ticket, now)
                      : refuse(waiting.mapped(), now);
}

Instant RequestAdmission::next_wake() const {
  return std::min(queue_.next_wake(), dropped_.empty() ? Instant::max() : dropped_.begin()->first);
}

auto RequestAdmission::start(Waiting waiting, const AdmissionQueue::Ticket& ticket, Instant now)
    -> Turn {
  const Duration waited = now - waiting.facts.arrived;
  if (auto* put = std::get_if<msg::ClientPut>(&waiting.request)) put->begun_ago += waited;
  const msg::RequestId id = std::visit(
      [waited](auto& request) {
        request.time_left -= waited;
        return request.id;
      },
      waiting.request);
  running_.emplace(Name(waiting.connection, id), Running{std::move(waiting.facts), ticket});
  return {waiting.connection, std::move(waiting.request)};
}

/// A coordinator that serves nothing may be cut off, so its clients should try another one.
auto RequestAdmission::refuse(const Waiting& waiting, Instant now) -> Turn {
  std::string detail = "this coordinator is stopping";
  if (!is_stopping_) {
    detail = queue_.latency_of(waiting.facts.keyspace, now)
                 ? std::string(kOverloaded) + "send fewer requests at once; see kv-top --clients"
                 : "the replicas have not answered earlier requests for this keyspace";
  }
  traffic_.note(waiting.facts, {Answer::busy, std::nullopt, now}, now);
  return {waiting.connection, refusal_to(waiting.request, Answer::busy, std::move(detail))};
}

void RequestAdmission::on_reply(PeerId connection, const ClientReply& reply, Instant now) {
  const auto [id, answer] =
      std::visit([](const auto& done) { return std::pair(done.id, done.answer); }, reply);
  const auto found = running_.find({connection, id});
  if (found == running_.end()) return;
  const auto& [facts, ticket] = found->second;
  const std::optional<size_t> bytes = served_bytes(reply);
  queue_.end(ticket, bytes, now);
  traffic_.note(facts, {answer, bytes, ticket.load.started}, now);
  running_.erase(found);
}

}  // namespace kv
