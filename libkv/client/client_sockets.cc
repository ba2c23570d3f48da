// The part of Client that carries tries and replies over its connections.

#include <algorithm>
#include <optional>
#include <utility>

#include <poll.h>

#include "libkv/base/planted.h"
#include "libkv/base/thresholds.h"
#include "libkv/client/client.h"
#include "libkv/wire/request_cost.h"

namespace kv {

/// If all requests travelled in one frame, client, coordinator and kv-nodes would work one after
/// the other. Several frames keep them busy at the same time.
void Client::send_early(size_t endpoint) {
  constexpr size_t kFramesInFlight = 4;
  if (connections_[endpoint].gathered.size() <
      std::max(thresholds.client_early_requests, requests_.size() / kFramesInFlight))
    return;
  // Failures are left to flush(), as start() calls nobody back.
  if (connections_[endpoint].link.is_hung_up() || !connections_[endpoint].link.may_write()) return;
  connections_[endpoint].gathered.clear();
  connections_[endpoint].send_by.reset();
  connections_[endpoint].link.write_ahead();
}

/// A coordinator would refuse a request that was long on its way over a slow link. Once its clock
/// is known, a large write keeps its deadline until the link has proven to be slow.
void Client::adapt_deadline(size_t endpoint, ClientMessage* message) const {
  // Replicas refuse the earlier tries of a retried put for a minute (node/core/put_memory.cc).
  constexpr Duration kSlowTransferMax = 50s;
  const bool knows_clock = router_.knows_clock(endpoint);
  std::visit(
      [&](auto& request) {
        const bool is_slow = connections_[endpoint].link.may_be_slow(
            knows_clock ? 0 : demand_of(request).bytes - kWaitingRequestBytes);
        if (knows_clock && !is_slow) return;
        if constexpr (requires { request.fallback_until; }) {
          request.fallback_until = request.until;
          request.extension = is_slow ? kSlowTransferMax : Duration();
          request.fallback_clock = knows_clock ? request.clock : 0;
        }
        if (is_slow) request.clock = 0;
      },
      *message);
}

void Client::send(uint64_t number, ClientActions::ToCoordinator&& to) {
  CoordinatorLink& link = connections_[to.endpoint].link;
  if (const Status reached = link.reach(); !reached)
    return cannot_connect(number, to.endpoint, reached.error());
  adapt_deadline(to.endpoint, &to.message);
  if (auto* put = std::get_if<msg::ClientPut>(&to.message)) {
    Request& request = requests_.at(number);
    put->follows_extension = request.has_extended_try;
    if (put->extension > Duration::zero()) request.has_extended_try = true;
    if (put->clock == 0 || !router_.knows_clock(to.endpoint))
      request.tries_without_deadline.push_back({to.endpoint, requests_.next_number()});
    // Such a try must not be left in a delayed frame when its request ends.
    if (put->try_number > 0 || !request.tries_without_deadline.empty())
      connections_[to.endpoint].send_by = Instant();
  }
  if (link.is_open() && !link.is_stalled()) return gather(number, to.endpoint, to.message);
  if (!link.is_hopeful() && is_another_hopeful(to.endpoint))
    return cannot_connect(number, to.endpoint, link.silence());
  hold(requests_.at(number), std::move(to));
}

void Client::gather(uint64_t number, size_t endpoint, ClientMessage& message) {
  Connection& connection = connections_[endpoint];
  // The coordinator has seen the handshake end first, so this deadline errs on the early side.
  if (auto* put = std::get_if<msg::ClientPut>(&message);
      put != nullptr && put->fallback_until != Duration::zero() && put->fallback_clock == 0) {
    put->fallback_until = std::max(
        put->fallback_until - connection.link.opened_at().time_since_epoch(), Duration(1us));
  }
  if (connection.link.is_tcp()) {
    if (measure_at_ == Instant::max()) measure_at_ = clock_.now() + LinkMeter::kInterval;
    if (const auto probe = router_.clock_probe(endpoint, attended_at_)) {
      connection.link.gather(*probe);
      ++connection.unanswered;
    }
  }
  connection.gathered.push_back(number);
  ++connection.unanswered;
  gathered_at_ = endpoint;
  Request& request = requests_.at(number);
  request.last_endpoint = endpoint;
  request.last_frame =
      std::visit([&](const auto& m) { return connection.link.gather(m); }, message);
}

void Client::hold(Request& request, ClientActions::ToCoordinator&& to) {
  const Instant now = clock_.now();
  // Where there is nobody else to ask, as long as the request has patience.
  const Instant until = router_.alternatives(to.endpoint).empty()
                            ? Instant::max()
                            : now + connections_[to.endpoint].link.patience();
  request.held = std::make_unique<Held>(Held{to.endpoint, std::move(to.message), now, until});
  next_wake_ = std::min(next_wake_, until);
}

void Client::cannot_connect(uint64_t number, size_t endpoint, const Error& why) {
  Request& request = requests_.at(number);
  request.held.reset();
  ClientActions actions;
  request.machine.on_connect_failed(endpoint, why, clock_.now(), &actions);
  perform(number, std::move(actions));
}

std::vector<uint64_t> Client::held_at(size_t endpoint) const {
  std::vector<uint64_t> numbers = requests_.numbers();
  std::erase_if(numbers, [&](uint64_t number) {
    const auto& held = requests_.at(number).held;
    return !held || held->endpoint != endpoint;
  });
  return numbers;
}

bool Client::is_another_hopeful(size_t endpoint) const {
  for (size_t i = 0; i < connections_.size(); ++i)
    if (i != endpoint && router_.may_use(i) && connections_[i].link.is_hopeful()) return true;
  return false;
}

void Client::connect(size_t endpoint) {
  const Result<bool> has_opened = connections_[endpoint].link.advance();
  if (has_opened && *has_opened) opened(endpoint);
  if (has_opened) return;
  if (connections_[endpoint].ended_in_absence) return broken(endpoint);
  router_.on_disconnected(endpoint, clock_.now());
  for (const uint64_t number : held_at(endpoint))
    cannot_connect(number, endpoint, has_opened.error());
}

void Client::opened(size_t endpoint) {
  const Instant now = clock_.now();
  const CoordinatorLink& link = connections_[endpoint].link;
  router_.on_connected(endpoint, options_.routing.enabled && link.is_local(), now);
  if (!link.chosen_address().empty()) {
    if (const std::optional<size_t> twin = router_.enable_twin(endpoint))
      connections_[*twin].link.avoid(link.chosen_address());
  }
  for (const uint64_t number : held_at(endpoint)) {
    Request& request = requests_.at(number);
    const bool is_in_time = std::visit(
        [&](auto& message) {
          message.time_left -= now - request.held->since;
          return message.time_left > Duration::zero();
        },
        request.held->message);
    if (!is_in_time) {
      // The coordinator has just answered, so this does not count against it.
      request.machine.note_old_connection(endpoint);
      cannot_connect(number, endpoint, link.silence());
      continue;
    }
    gather(number, endpoint, request.held->message);
    connections_[endpoint].send_by = Instant();
    request.held.reset();
  }
}

void Client::broken(size_t endpoint) {
  if (std::exchange(connections_[endpoint].ended_in_absence, false)) {
    connections_[endpoint].link.reset(router_.endpoint(endpoint));
    router_.on_found_closed(endpoint, clock_.now());
    for (const uint64_t number : requests_.numbers())
      requests_.at(number).machine.note_old_connection(endpoint);
  } else {
    router_.on_disconnected(endpoint, clock_.now());
  }
  connections_[endpoint].unanswered = 0;
  if (KV_PLANTED(trust_old_connections)) connections_[endpoint].gathered.clear();
  // Requests that the callbacks start from here on are not affected.
  const std::vector<uint64_t> numbers = requests_.numbers();
  fail_unsent(endpoint);
  for (const uint64_t number : numbers) {
    Request* const request = requests_.find(number);
    if (request == nullptr) continue;
    ClientActions actions;
    actions.wake_at = request->wake;
    request->machine.on_disconnected(endpoint, clock_.now(), &actions);
    perform(number, std::move(actions));
  }
}

/// The coordinator has stopped without reading the later frames, so their requests count as unsent
/// when the connection ends.
void Client::on_closing(size_t endpoint, uint64_t last_read_frame) {
  Connection& connection = connections_[endpoint];
  connection.link.stop_writing();
  connection.gathered = requests_.numbers();
  std::erase_if(connection.gathered, [&](uint64_t number) {
    const Request& request = requests_.at(number);
    return request.last_endpoint != endpoint || request.last_frame <= last_read_frame;
  });
}

/// The requests that are gathered or held for a connection were certainly not received.
void Client::fail_unsent(size_t endpoint) {
  std::vector<uint64_t> numbers = std::exchange(connections_[endpoint].gathered, {});
  for (const uint64_t number : held_at(endpoint)) numbers.push_back(number);
  for (const uint64_t number : numbers) {
    const Request* const request = requests_.find(number);
    if (request != nullptr && (!request->held || request->held->endpoint == endpoint))
      cannot_connect(number, endpoint, {ErrorKind::unavailable, "connection closed"});
  }
}

/// At a saturated coordinator, further requests would only wait, and each small frame would cause
/// small frames to the replicas. So a busy client waits for others, for a part of its usual
/// latency.
bool Client::delays_frame(size_t endpoint) {
  Connection& connection = connections_[endpoint];
  const CoordinatorLink& link = connection.link;
  // A caller that may block between turns would delay the frame for all that time.
  if (connection.gathered.empty() || options_.pauses_timeouts_between_turns) return false;
  if (requests_.size() - watches_ < thresholds.client_batch_requests) return false;
  const Instant now = clock_.now();
  if (!connection.send_by) connection.send_by = now + mean_latency_ * 2 / 5;
  if (now >= *connection.send_by || !router_.is_saturated(endpoint, now) ||
      connection.ended_in_absence || link.is_slow() || link.has_backlog() ||
      link.unsent_bytes() > thresholds.frame_bytes / 16)
    return false;
  flush_at_ = std::min(flush_at_, *connection.send_by);
  return true;
}

void Client::flush_connections(bool may_delay) {
  flush_at_ = Instant::max();
  for (size_t i = 0; i < connections_.size(); ++i) {
    const bool is_idle = connections_[i].unanswered == 0 && !connections_[i].ended_in_absence &&
                         connections_[i].link.may_write();
    if (is_idle || (may_delay && delays_frame(i))) continue;
    connections_[i].send_by.reset();
    // A write that fails would close the connection, with replies that have not been read.
    const bool may_have_ended =
        !connections_[i].gathered.empty() || connections_[i].ended_in_absence;
    if (may_have_ended && connections_[i].link.is_hung_up()) {
      hung_up(i);
      // Its requests may have gone to a connection that was flushed already.
      next_wake_ = clock_.now();
      continue;
    }
    if (connections_[i].link.may_write()) connections_[i].gathered.clear();
    connections_[i].link.write_ahead();
    if (connections_[i].link.may_write()) continue;
    receive_from(i);
    next_wake_ = clock_.now();
    if (!connections_[i].link.flush()) broken(i);
  }
}

/// Earlier requests may have replies that nobody has read yet. The gathered ones fail only when the
/// end of the connection has been read, so that the router knows of it when it chooses their next
/// coordinator. That may take another turn.
void Client::hung_up(size_t endpoint) {
  if (KV_PLANTED(trust_old_connections)) fail_unsent(endpoint);
  close_ended_connections(clock_.now());
  receive_from(endpoint);
}

bool Client::is_awaited(size_t endpoint) const {
  return std::ranges::any_of(requests_.numbers(), [&](uint64_t number) {
    return requests_.at(number).machine.awaits(endpoint);
  });
}

/// A poll costs time for each descriptor. With routing, the end of an idle connection is noticed
/// before the next write.
void Client::add_awaited(std::vector<pollfd>* awaited) const {
  for (size_t i = 0; i < connections_.size(); ++i) {
    const Connection& connection = connections_[i];
    if (connection.unanswered == 0 && connection.link.is_open() &&
        (!router_.is_listed(i) || router_.is_routing()))
      continue;
    if (const auto descriptor = connection.link.awaited()) awaited->push_back(*descriptor);
  }
}

/// Before a timeout runs, all connections are read: this process may have been paused since the
/// poll.
void Client::receive(std::span<const pollfd> polled) {
  attended_at_ = clock_.now();
  const bool reads_all =
      attended_at_ >= std::min({next_wake_, router_.next_wake(), admission_.next_wake()});
  for (size_t i = 0; i < connections_.size(); ++i) {
    const CoordinatorLink& link = connections_[i].link;
    const std::optional<pollfd> awaited = link.awaited();
    if (!awaited) continue;
    const auto entry = std::ranges::find(polled, awaited->fd, &pollfd::fd);
    const bool is_ready = reads_all || (entry != polled.end() && entry->revents != 0);
    if (is_ready || link.is_open() || router_.is_listed(i)) connect(i);
    if (is_ready) receive_from(i);
  }
}

void Client::receive_from(size_t endpoint) {
  // The caller must get the chance to pass large replies on before more of them are read.
  constexpr size_t kFullFramesMax = 16;
  for (size_t bytes = 0; connections_[endpoint].link.is_open();) {
    if (bytes >= kFullFramesMax * thresholds.frame_bytes) {
      next_wake_ = clock_.now();
      return;
    }
    Result<std::optional<Frame>> frame = connections_[endpoint].link.try_receive();
    if (!frame) return broken(endpoint);
    if (!*frame) {
      if (connections_[endpoint].unanswered == 0) connections_[endpoint].ended_in_absence = false;
      return;
    }
    bytes += (*frame)->size();
    take(**frame, endpoint);
    // The member may have been removed, while its name has the addresses of others.
    CoordinatorLink& link = connections_[endpoint].link;
    if (std::exchange(connections_[endpoint].lacks_map, false) && link.is_open() &&
        !link.chosen_address().empty()) {
      link.avoid(link.chosen_address());
      close_if_idle(endpoint);
    }
  }
}

/// Requests do not time out while their connection moves a long frame.
void Client::measure_links(Instant now) {
  measure_at_ = requests_.size() > 0 ? now + LinkMeter::kInterval : Instant::max();
  bool has_postponed = false;
  for (size_t endpoint = 0; endpoint < connections_.size(); ++endpoint) {
    const Instant end = connections_[endpoint].link.measure(now);
    if (end <= now) continue;
    router_.on_heard(endpoint, 0);
    if (connections_[endpoint].link.is_slow() && !std::exchange(has_postponed, true)) {
      excused_time_ += LinkMeter::kInterval;
      admission_.postpone(LinkMeter::kInterval);
    }
    for (const uint64_t number : requests_.numbers()) {
      Request& request = requests_.at(number);
      if (request.held || request.reply) continue;
      ClientActions actions;
      request.machine.on_transfer(endpoint, end, &actions);
      perform(number, std::move(actions));
    }
  }
}

void Client::tick_router(Instant now) {
  RouterActions actions;
  router_.on_tick(now, &actions);
  for (const auto& [endpoint, probe] : actions.probes) {
    if (connections_[endpoint].link.is_stalled()) continue;
    connections_[endpoint].link.gather(probe);
    connections_[endpoint].send_by = Instant();
    ++connections_[endpoint].unanswered;
  }
  for (const size_t endpoint : actions.connect) reach(endpoint);
  for (const size_t endpoint : actions.close) close_if_idle(endpoint);
  contacts_->set_learned(router_.healthy_endpoints());
}

void Client::reach(size_t endpoint) {
  while (connections_.size() <= endpoint)
    connections_.push_back({{"", clock_, options_.keys, options_.network}});
  if (!router_.is_listed(endpoint)) connections_[endpoint].link.pad_handshakes();
  CoordinatorLink& link = connections_[endpoint].link;
  if (!router_.is_listed(endpoint)) link.reset(router_.endpoint(endpoint));
  if (!link.reach()) router_.on_disconnected(endpoint, clock_.now());
}

void Client::close_if_idle(size_t endpoint) {
  if (is_awaited(endpoint)) return;
  connections_[endpoint].link.reset(router_.endpoint(endpoint));
  broken(endpoint);
}

}  // namespace kv
