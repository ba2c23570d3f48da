#include "libkv/coordinator/load/request_admission.h"

#include <algorithm>

#include "libkv/base/limits.h"
#include "libkv/protocol/messages/detail_codes.h"
#include "libkv/protocol/messages/transaction_request.h"

namespace kv {

namespace {

constexpr size_t kDelayedRefusalsMax = 4096;
constexpr Duration kRefusalDelayMax = 1s;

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

template <typename Request>
bool is_write_request(const Request& request) {
  if constexpr (std::is_same_v<Request, msg::ClientTxn>) return writes(request);
  return std::is_same_v<Request, msg::ClientPut>;
}

/// Returns true if the request shows that its client has a window and a retry budget. Other
/// clients report no wait, and name a deadline only in puts and transactions.
template <typename Request>
bool shows_window(const Request& request) {
  constexpr bool kIsRead =
      std::is_same_v<Request, msg::ClientGet> || std::is_same_v<Request, msg::ClientScan>;
  return request.queued > Duration() || (kIsRead && request.until != Duration());
}

template <typename Request>
Duration time_left_of(const Request& request) {
  return std::clamp(request.time_left, {}, limits::request_timeout_max);
}

}  // namespace

bool RequestAdmission::discards_frame(PeerId connection, Instant now) {
  input_.on_frame(now);
  const bool discards = floods_.discards(connection, now);
  if (discards) input_.count_frame();
  return discards;
}

template <typename Request>
bool RequestAdmission::admit(const Origin& origin, KeyspaceId keyspace, Request& request,
                             Instant now) {
  const AdmissionQueue::Sender sender{window_of(request, keyspace), origin.client,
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
  const bool has_window = shows_window(request);
  if (!has_window) input_.count_frame();
  const bool is_held = !has_window && input_.is_catching_up();
  if (const auto ticket = is_held ? std::nullopt : queue_.try_start(sender, demand, now)) {
    running_.emplace(Name(origin.connection, request.id), Running{std::move(facts), *ticket});
    return true;
  }
  // A read carries all of its client's time, but is retried after a third.
  const bool is_read = !is_write_request(request);
  const Duration time = time_left_of(request) / (is_read ? 3 : 1);
  const bool may_wait_longer = is_read && request.takes_word && request.until == Duration();
  const Duration needed = 2 * queue_.latency_of(keyspace, now).value_or(Duration());
  // A short try behind a backlog would only waste its turn. Others wait even if the latency is
  // high, because that may come from a flood's large requests, or from a slow link.
  const bool is_hopeless = time < 500ms && floods_.has_backlog(origin.connection);
  const Duration least = is_hopeless ? Duration() : time / 4;
  const Instant expiry = now + std::clamp(time - needed, least, time / 2);
  floods_.on_queued(origin.connection, now);
  queue_.wait(sender, demand, next_number_, expiry);
  waiting_.emplace(next_number_++,
                   Waiting{origin.connection, std::move(facts), std::move(request),
                           now + std::min(time / 4 * 3, kRefusalDelayMax), may_wait_longer});
  while (queue_.waiting_bytes() > waiting_bytes_max_) drop_some(now);
  return false;
}

template bool RequestAdmission::admit(const Origin&, KeyspaceId, msg::ClientGet&, Instant);
template bool RequestAdmission::admit(const Origin&, KeyspaceId, msg::ClientPut&, Instant);
template bool RequestAdmission::admit(const Origin&, KeyspaceId, msg::ClientScan&, Instant);
template bool RequestAdmission::admit(const Origin&, KeyspaceId, msg::ClientTxn&, Instant);

void RequestAdmission::drop_some(Instant now) {
  for (const uint64_t number : queue_.shed()) {
    Waiting waiting = std::move(waiting_.extract(number).mapped());
    floods_.on_expired(waiting.connection, !is_stopping_ && is_serving(waiting, now), now);
    drop(std::move(waiting));
  }
}

bool RequestAdmission::is_serving(const Waiting& waiting, Instant now) const {
  return queue_.latency_of(waiting.facts.keyspace, now).has_value();
}

void RequestAdmission::drop(Waiting waiting) {
  // Nothing may keep the request's frame alive.
  waiting.facts.key =
      SharedBytes::copy_of(waiting.facts.key.view().substr(0, limits::key_bytes_max));
  std::visit([](auto& request) { request.id = std::exchange(request, {}).id; }, waiting.request);
  const Instant due = waiting.refusal_due;
  dropped_.emplace(due, std::move(waiting));
}

auto RequestAdmission::next(Instant now) -> std::optional<Turn> {
  while (waiting() > 0 && (is_stopping_ || !input_.is_catching_up())) {
    if (is_stopping_ && queue_.waiting() > 0) drop_some(now);
    if (!dropped_.empty() &&
        (is_stopping_ || dropped_.size() > kDelayedRefusalsMax || dropped_.begin()->first <= now))
      return refuse(dropped_.extract(dropped_.begin()).mapped(), now);
    const std::optional<AdmissionQueue::Turn> turn = queue_.next(now);
    if (!turn) break;
    Waiting waiting = std::move(waiting_.extract(turn->request).mapped());
    if (turn->ticket) return start(std::move(waiting), *turn->ticket, now);
    const bool is_overloaded = is_serving(waiting, now);
    // A client with a window seldom retries, and would wait long for a discarded frame.
    const bool has_window =
        std::visit([](const auto& each) { return shows_window(each); }, waiting.request);
    floods_.on_expired(waiting.connection, is_overloaded && !has_window, now);
    if (!is_overloaded) return refuse(waiting, now);
    if (waiting.may_wait_longer) return wait_longer(std::move(waiting), now);
    drop(std::move(waiting));
  }
  return std::nullopt;
}

auto RequestAdmission::wait_longer(Waiting waiting, Instant now) -> Turn {
  const auto [id, time, demand] = std::visit(
      [](const auto& each) { return std::tuple(each.id, time_left_of(each), demand_of(each)); },
      waiting.request);
  const PeerId connection = waiting.connection;
  const Instant arrived = waiting.facts.arrived;
  floods_.on_queued(connection, now);
  queue_.wait({waiting.facts.keyspace, waiting.facts.client, static_cast<uint64_t>(connection)},
              demand, next_number_, arrived + queue_time_max(time));
  waiting.refusal_due = arrived + time - time / 32;
  waiting.may_wait_longer = false;
  waiting_.emplace(next_number_++, std::move(waiting));
  return {connection, msg::Underway{id, arrived + time - now}};
}

Instant RequestAdmission::next_wake() const {
  if (input_.is_catching_up()) return input_.next_turn();
  return std::min(queue_.next_wake(), dropped_.empty() ? Instant::max() : dropped_.begin()->first);
}

auto RequestAdmission::start(Waiting waiting, const AdmissionQueue::Ticket& ticket, Instant now)
    -> Turn {
  floods_.on_started(waiting.connection);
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
    detail = is_serving(waiting, now)
                 ? overloaded_detail("send fewer requests at once; see kv-top --clients")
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
