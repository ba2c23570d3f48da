#include "libkv/client/coordinator_link.h"

#include <algorithm>
#include <utility>

#include "libkv/transport/endpoint.h"
#include "libkv/zmtp/tcp_state.h"

namespace kv {

namespace {
constexpr Duration kConnectTimeout = 10s;
/// Between two attempts to connect that failed; doubles.
constexpr Duration kPauseMin = 10ms;
constexpr Duration kPauseMax = 250ms;
/// For TCP, the greeting, and the two exchanges of CURVE.
constexpr int kHandshakeRoundTrips = 4;
}  // namespace

Status CoordinatorLink::reach() {
  if (link_) return {};
  const Instant now = clock_.now();
  if (why_ && now < pause_end_) return fail(*why_);
  // A larger buffer would grow by doubling, and keep megabytes for each coordinator that stalls.
  const ZmtpOptions options{.unsent_bytes_max = 2 * limits::frame_bytes_target,
                            .curve = keys_,
                            .avoided_address = avoided_address_,
                            .pads_handshake = pads_handshakes_};
  auto begun = network_ != nullptr ? network_->begin(endpoint_)
                                   : begin_zmtp_socket(endpoint_, clock_, options);
  if (!begun) return failed(begun.error());
  link_ = std::move(*begun);
  begun_ = looked_up_at_ = now;
  return {};
}

void CoordinatorLink::reset(Endpoint endpoint) {
  close();
  if (endpoint != endpoint_) connect_time_.reset();
  endpoint_ = std::move(endpoint);
  why_.reset();
  keys_tried_ = 1;
  is_slow_ = false;
}

Error CoordinatorLink::silence() const {
  const bool is_looking_up = link_ && link_->is_looking_up();
  return {ErrorKind::unavailable,
          endpoint_ + ": " + (is_looking_up ? kLateLookup : "no answer in time")};
}

bool CoordinatorLink::is_hopeful() const {
  if (is_open_) return !is_stalled_;
  const Instant now = clock_.now();
  return link_ ? now < begun_ + patience() : !why_ || now >= pause_end_;
}

void CoordinatorLink::excuse_absence(Duration absence) {
  if (!is_connecting()) return;
  const Instant now = clock_.now();
  // A coordinator that was silent may have resumed during a long absence.
  begun_ = absence >= kSilence ? now : std::min(now, begun_ + absence);
  looked_up_at_ = std::min(now, looked_up_at_ + absence);
}

Instant CoordinatorLink::measure(Instant now) {
  const LinkState state = is_open_ ? link_->measure(now) : LinkState();
  is_slow_ = state.bytes_per_second != 0;
  moves_until_ = std::max(moves_until_, state.busy_until);
  return state.busy_until;
}

bool CoordinatorLink::may_be_slow(size_t bytes) const {
  constexpr size_t kLargeBytes = size_t{16} << 10;
  if (is_slow_) return true;
  if (bytes < kLargeBytes) return false;
  const auto parsed = parse_endpoint(endpoint_);
  return parsed && !is_loopback(*parsed);
}

bool CoordinatorLink::is_hung_up() const {
  return is_open_ && link_->has_ended();
}

size_t CoordinatorLink::unsent_bytes() const {
  size_t bytes = gathered_.bytes() + (link_ ? link_->unsent_bytes() : 0);
  for (const Frame& frame : waiting_) bytes += frame.size();
  return bytes;
}

bool CoordinatorLink::has_stopped_reading() const {
  return (!waiting_.empty() || link_->unsent_bytes() > limits::frame_bytes_target) &&
         clock_.now() > moves_until_ + kSilence;
}

Status CoordinatorLink::flush_socket() {
  const size_t before = link_->unsent_bytes();
  KV_TRY(link_->flush());
  if (link_->wants_write() && link_->unsent_bytes() < before)
    moves_until_ = std::max(moves_until_, clock_.now());
  return {};
}

Result<bool> CoordinatorLink::advance() {
  if (is_open_) return std::exchange(is_stalled_, has_stopped_reading()) && !is_stalled_;
  if (!is_connecting()) return false;
  if (link_->is_looking_up()) looked_up_at_ = clock_.now();
  const Result<bool> done = link_->advance();
  if (!done && try_next_key()) return false;
  if (!done) return failed(done.error());
  if (!*done && clock_.now() >= looked_up_at_ + kConnectTimeout) return failed(silence());
  is_open_ = *done;
  if (is_open_) {
    opened_at_ = clock_.now();
    // The kernel's round trip includes no pause of either process, unlike the handshake's time.
    connect_time_ = kHandshakeRoundTrips * link_->measure(clock_.now()).round_trip;
    why_.reset();
    pause_ = Duration::zero();
    keys_tried_ = 1;
  }
  return is_open_;
}

/// The coordinator may have another of the keys. True: the link connects anew, with the next one.
bool CoordinatorLink::try_next_key() {
  if (!endpoint_.starts_with("tcp:") || !keys_.try_next(keys_tried_)) {
    keys_tried_ = 1;
    return false;
  }
  ++keys_tried_;
  link_.reset();
  return reach().has_value();
}

std::unexpected<Error> CoordinatorLink::failed(Error why) {
  close();
  pause_ = doubled(pause_, kPauseMax, kPauseMin);
  pause_end_ = clock_.now() + pause_;
  why_ = why;
  return fail(std::move(why));
}

void CoordinatorLink::close() {
  link_.reset();
  is_open_ = is_stalled_ = false;
  gathered_ = {};
  waiting_.clear();
  written_ = {};
}

void CoordinatorLink::write_ahead() {
  if (!is_open_ || !written_) return;
  if (!gathered_.empty()) waiting_.push_back(gathered_.take({}));
  const bool had_backlog = link_->wants_write();
  written_ = write();
  if (!had_backlog && link_->wants_write()) moves_until_ = std::max(moves_until_, clock_.now());
}

Status CoordinatorLink::flush() {
  write_ahead();
  const Status written = written_;
  if (!written) close();
  return written;
}

// A full buffer is no fault: what does not fit waits until the socket has taken some.
Status CoordinatorLink::write() {
  while (!waiting_.empty()) {
    const Status queued = link_->queue(waiting_.front());
    if (!queued && queued.error().kind != ErrorKind::busy) return queued;
    if (queued) {
      waiting_.pop_front();
      continue;
    }
    const size_t before = link_->unsent_bytes();
    KV_TRY(flush_socket());
    if (link_->unsent_bytes() == before) return {};
  }
  return link_->wants_write() ? flush_socket() : Status{};
}

Result<std::optional<Frame>> CoordinatorLink::try_receive() {
  if (!is_open_) return std::nullopt;
  Result<std::optional<Frame>> frame = link_->try_receive();
  if (!frame) close();
  return frame;
}

std::optional<pollfd> CoordinatorLink::awaited() const {
  if (!link_) return std::nullopt;
  return pollfd{link_->fd(), static_cast<short>(link_->wants_write() ? POLLIN | POLLOUT : POLLIN),
                0};
}

bool CoordinatorLink::has_backlog() const {
  return is_open() && (awaited().value_or(pollfd()).events & POLLOUT) != 0;
}

bool CoordinatorLink::has_undelivered() const {
  const std::optional<pollfd> socket = awaited();
  return socket && is_open() && is_tcp() &&
         (has_backlog() || sample_tcp(socket->fd).value_or(TcpSample()).unacknowledged > 0);
}

}  // namespace kv
