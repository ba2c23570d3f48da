// The part of Client that accounts for the time in which its caller had control.

#include <algorithm>
#include <optional>
#include <utility>

#include "libkv/base/contains.h"
#include "libkv/base/planted.h"
#include "libkv/client/client.h"
#include "libkv/zmtp/tcp_state.h"

namespace kv {

void Client::note_return_to_caller() {
  if (options_.pauses_timeouts_between_turns) returned_at_ = clock_.now();
}

/// Nothing was sent or read while the caller had control, so that time says nothing about the
/// cluster. A request that was gathered before still has its old deadline. The coordinator refuses
/// it as late, and it is sent again.
void Client::excuse_callers_time() {
  // A shorter time is not worth a pass over all requests.
  constexpr Duration kExcusedMin = 10ms;
  if (!options_.pauses_timeouts_between_turns || KV_PLANTED(count_blocked_time)) return;
  const Duration time = clock_.now() - returned_at_;
  if (time < kExcusedMin) return;
  returned_at_ += time;
  excused_time_ += time;
  admission_.postpone(time);
  for (const uint64_t number : requests_.numbers()) {
    Request& request = requests_.at(number);
    if (request.reply) continue;
    if (request.held) request.held->postpone(time);
    ClientActions actions;
    request.machine.postpone(time, &actions);
    const std::optional<size_t> endpoint = request.machine.overdue_retry(returned_at_);
    if (endpoint && !request.held &&
        (connections_[*endpoint].link.has_backlog() ||
         contains(connections_[*endpoint].gathered, number)))
      withdraw_unsent(*endpoint);
    perform(number, std::move(actions));
  }
}

/// A frame may be written in part, so only closing the connection takes it back. The next flush()
/// reads the replies that have arrived, and then does that.
void Client::withdraw_unsent(size_t endpoint) {
  Connection& connection = connections_[endpoint];
  // The answer to a heartbeat would otherwise push the frame out while the replies are read.
  if (const auto socket = connection.link.awaited()) stop_sending(socket->fd);
  connection.link.stop_writing();
  connection.ended_in_absence = true;
}

void Client::Held::postpone(Duration time) {
  auto* put = std::get_if<msg::ClientPut>(&message);
  // The retry of a put that may be stored must not leave later than its own time allows.
  if (put == nullptr || !put->in_doubt) since += time;
  if (put != nullptr && !put->in_doubt && put->fallback_until != Duration::zero())
    put->fallback_until += time;
  if (until != Instant::max()) until += time;
  if (put != nullptr) put->begun_ago += time;
}

void Client::resume(Instant now) {
  // After so long without a turn, a request first checks all connections. No coordinator restarts
  // faster, and a busy client saves the system calls.
  constexpr Duration kAbsenceMin = 10ms;
  if (KV_PLANTED(trust_old_connections)) return;
  const Duration absence = now - attended_at_;
  if (absence < kAbsenceMin && !has_ended_connection_) return;
  close_ended_connections(now);
  if (absence < kAbsenceMin) return;
  attended_at_ = now;
  for (Connection& connection : connections_) {
    connection.link.excuse_absence(absence);
    // Over TCP, the end does not show before the replies that are backed up have been read.
    const bool may_hide_end = absence >= options_.routing.silence && connection.unanswered > 0;
    if (connection.link.is_open() &&
        (may_hide_end || (has_ended_connection_ && connection.link.has_ended())))
      connection.ended_in_absence = true;
    // A coordinator closes a connection whose handshake makes no progress.
    if (connection.link.is_connecting() && absence >= options_.routing.silence)
      connection.ended_in_absence = true;
  }
  // A busy caller has many short absences, and they must not keep it waiting for a dead home.
  if (absence < options_.routing.silence) return;
  router_.on_resumed(now);
  // The tries of requests that have ended elsewhere could replace newer values by now.
  for (size_t i = 0; i < connections_.size(); ++i)
    if (connections_[i].link.has_backlog() && !is_awaited(i)) withdraw_unsent(i);
}

/// Calls nobody back, because it leaves the connections alone for which a request waits.
void Client::close_ended_connections(Instant now) {
  if (KV_PLANTED(trust_old_connections)) return;
  has_ended_connection_ = false;
  for (size_t endpoint = 0; endpoint < connections_.size(); ++endpoint) {
    Connection& connection = connections_[endpoint];
    if (!connection.link.has_ended()) continue;
    if (is_awaited(endpoint)) {
      has_ended_connection_ = true;
      continue;
    }
    connection.link.reset(router_.endpoint(endpoint));
    connection.gathered.clear();
    connection.unanswered = 0;
    connection.ended_in_absence = false;
    router_.on_found_closed(endpoint, now);
  }
}

}  // namespace kv
