#include "libkv/zmtp/zmtp_connection.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include <poll.h>
#include <sys/socket.h>

#include "libkv/zmtp/tcp_state.h"

namespace kv {

namespace {

/// What an empty buffer keeps for the next frames.
constexpr size_t kKeptBytesMax = size_t{32} << 10;

/// What a DEALER may be connected to.
bool is_server_type(BytesView socket_type) {
  return socket_type == "ROUTER" || socket_type == "DEALER" || socket_type == "REP";
}

/// What may be connected to a ROUTER.
bool is_client_type(BytesView socket_type) {
  return socket_type == "ROUTER" || socket_type == "DEALER" || socket_type == "REQ";
}

/// The reason is a status code of ZAP (net/zmq_door.h).
Error refusal(BytesView reason) {
  if (reason == "400")
    return {ErrorKind::denied, "the peer does not let this key in", ErrorCode::key_rejected};
  if (reason == "500")
    return {ErrorKind::unavailable, "the peer cannot check keys until it has the cluster map"};
  return {ErrorKind::denied, "the peer refuses: " + shown_zmtp_text(reason)};
}

/// A daemon resets the connections that are over its limit (net/zmq_door.h). One that wants a key
/// also resets, because it leaves the client's READY unread.
std::string reset_hint(bool has_key) {
  return ", which may have reached its limit on connections" +
         std::string(has_key ? "" : ", or which may want a key: see kv-access(1)");
}

Error late() {
  return Error{ErrorKind::unavailable, "no answer in time", ErrorCode::timed_out};
}

}  // namespace

ZmtpConnection::ZmtpConnection(Side side, Endpoint endpoint, StreamSocket socket, Clock& clock,
                               ZmtpOptions options)
    : side_(side),
      endpoint_(std::move(endpoint)),
      socket_(std::move(socket)),
      clock_(clock),
      options_(std::move(options)),
      stage_(side == Side::dealer ? Stage::connected : Stage::greeting) {
  if (side == Side::dealer && !options_.curve.is_none() && endpoint_.starts_with("tcp:")) {
    curve_.emplace(options_.curve);
    out_ = zmtp_greeting("CURVE");
  } else {
    out_ = zmtp_greeting() + zmtp_ready(side == Side::dealer ? "DEALER" : "ROUTER");
  }
}

Result<std::unique_ptr<ZmtpConnection>> ZmtpConnection::connect(const Endpoint& endpoint,
                                                                Clock& clock, Instant deadline,
                                                                ZmtpOptions options) {
  const bool encrypts = !options.curve.is_none();
  KV_ASSIGN(const ParsedEndpoint parsed, parse_to_connect(endpoint, encrypts));
  for (size_t tries = 1;; ++tries) {
    std::unique_ptr<ZmtpConnection> out;
    if (has_host_name(parsed)) {
      KV_ASSIGN(out, begin(endpoint, clock, options));
    } else {
      KV_ASSIGN(StreamSocket socket, connect_stream(endpoint, clock, deadline, encrypts));
      out.reset(new ZmtpConnection(Side::dealer, endpoint, std::move(socket), clock, options));
    }
    const Status agreed = out->shake_hands(deadline);
    if (agreed) return out;
    if (!out->curve_ || !options.curve.try_next(tries)) return fail(agreed.error());
  }
}

Result<std::unique_ptr<ZmtpConnection>> ZmtpConnection::begin(const Endpoint& endpoint,
                                                              Clock& clock, ZmtpOptions options) {
  const bool encrypts = !options.curve.is_none();
  KV_ASSIGN(const ParsedEndpoint parsed, parse_to_connect(endpoint, encrypts));
  std::unique_ptr<ZmtpConnection> out(
      new ZmtpConnection(Side::dealer, endpoint, StreamSocket(), clock, std::move(options)));
  if (has_host_name(parsed)) {
    out->dialer_ = std::make_unique<NameDialer>(endpoint, parsed, out->options_.avoided_address);
    // If the addresses are known already, nothing else would make fd() readable.
    KV_TRY(out->finish_connecting());
  } else {
    KV_ASSIGN(out->socket_, begin_stream(endpoint, encrypts));
  }
  return out;
}

std::unique_ptr<ZmtpConnection> ZmtpConnection::over(Endpoint endpoint, StreamSocket socket,
                                                     Clock& clock, ZmtpOptions options) {
  return std::unique_ptr<ZmtpConnection>(new ZmtpConnection(
      Side::dealer, std::move(endpoint), std::move(socket), clock, std::move(options)));
}

std::unique_ptr<ZmtpConnection> ZmtpConnection::accept(Endpoint endpoint, StreamSocket socket,
                                                       Clock& clock, ZmtpOptions options) {
  return std::unique_ptr<ZmtpConnection>(
      new ZmtpConnection(Side::router, std::move(endpoint), std::move(socket), clock, options));
}

std::unexpected<Error> ZmtpConnection::broken(Error error) {
  if (!broken_) broken_ = Error{error.kind, endpoint_ + ": " + error.what, error.code};
  return fail(*broken_);
}

Status ZmtpConnection::shake_hands(Instant deadline) {
  for (;;) {
    KV_ASSIGN(const bool is_open, advance());
    if (is_open) return {};
    const short events = static_cast<short>(wants_write() ? POLLIN | POLLOUT : POLLIN);
    if (wait_for_events(fd(), events, clock_, deadline)) continue;
    return broken(is_looking_up() ? Error{ErrorKind::unavailable, kLateLookup} : late());
  }
}

LinkState ZmtpConnection::measure(Instant now) {
  if (is_tcp() && meter_.is_due(now)) {
    if (const auto sample = sample_tcp(socket_.fd())) meter_.add(*sample, now);
  }
  return meter_.state();
}

Status ZmtpConnection::wait_for(short events, Instant deadline) {
  if (!is_tcp()) return wait_for_events(fd(), events, clock_, deadline) ? Status{} : broken(late());
  for (;;) {
    const Instant now = clock_.now();
    const Instant until = std::max(deadline, measure(now).busy_until);
    if (now >= until) return broken(late());
    if (wait_for_events(fd(), events, clock_, std::min(until, now + LinkMeter::kInterval)))
      return {};
  }
}

/// Errors name the endpoint.
Result<bool> ZmtpConnection::finish_connecting() {
  if (!dialer_) return is_connected(socket_, endpoint_);
  KV_ASSIGN(std::optional<StreamSocket> socket, dialer_->advance());
  if (!socket) return false;
  socket_ = std::move(*socket);
  chosen_address_ = dialer_->chosen_address();
  dialer_.reset();
  return true;
}

Result<bool> ZmtpConnection::advance() {
  if (broken_) return fail(*broken_);
  if (stage_ == Stage::connected) {
    const Result<bool> connected = finish_connecting();
    if (!connected) broken_ = connected.error();
    if (!connected || !*connected) return connected;
    stage_ = Stage::greeting;
  }
  KV_TRY(flush());
  while (stage_ != Stage::nothing) {
    KV_ASSIGN(const bool taken, stage_ == Stage::greeting  ? take_greeting()
                                : stage_ == Stage::welcome ? take_welcome()
                                                           : take_ready());
    if (taken) {
      KV_TRY(flush());
      continue;
    }
    if (std::exchange(drained_, false)) return false;
    KV_TRY(read_some());
  }
  return true;
}

/// Takes the peer's greeting off the input; false if it is not whole yet.
Result<bool> ZmtpConnection::take_greeting() {
  const BytesView come = input_.unread().substr(0, kZmtpGreetingBytes);
  if (auto checked = check_zmtp_greeting(come, curve_ ? "CURVE" : "NULL"); !checked)
    return broken(checked.error());
  if (come.size() < kZmtpGreetingBytes) return false;
  input_.take(kZmtpGreetingBytes, 0);
  if (curve_) append_zmtp_command(out_, curve_->hello());
  stage_ = curve_ ? Stage::welcome : Stage::ready;
  return true;
}

/// The next frame of the handshake, which is a command; nothing if it is not whole yet.
Result<std::optional<Frame>> ZmtpConnection::take_command() {
  KV_ASSIGN(const auto header, whole_frame(kZmtpCommandBytesMax));
  if (!header) return std::nullopt;
  Frame body = input_.take(header->header_bytes, header->body_bytes);
  if (!header->command) return broken({ErrorKind::corrupt, "ZMTP: a message before READY"});
  return body;
}

/// The server's answer to HELLO. One that refuses says so in an ERROR, or just hangs up.
Result<bool> ZmtpConnection::take_welcome() {
  KV_ASSIGN(const auto body, take_command());
  if (!body) return false;
  if (body->view().starts_with("\x05"
                               "ERROR")) {
    KV_TRY(obey(body->view()));
  }
  const auto initiate =
      curve_->initiate(body->view(), zmtp_metadata("DEALER", options_.pads_handshake));
  if (!initiate) return broken(initiate.error());
  append_zmtp_command(out_, *initiate);
  stage_ = Stage::ready;
  return true;
}

/// Takes the peer's READY; false if it is not whole yet.
Result<bool> ZmtpConnection::take_ready() {
  KV_ASSIGN(auto body, take_command());
  if (!body) return false;
  if (curve_ && body->view().starts_with("\x05READY")) {
    const auto metadata = curve_->open_ready(body->view());
    if (!metadata) return broken(metadata.error());
    body = SharedBytes::copy_of("\x05READY" + *metadata);
  }
  const auto command = parse_zmtp_command(body->view());
  if (!command) return broken(command.error());
  if (command->kind == ZmtpCommand::Kind::error) return broken(refusal(command->text));
  if (command->kind != ZmtpCommand::Kind::ready)
    return broken({ErrorKind::corrupt, "ZMTP: a command before READY"});
  if (!(side_ == Side::dealer ? is_server_type(command->text) : is_client_type(command->text)))
    return broken({ErrorKind::corrupt,
                   std::string("the peer is no ") + (side_ == Side::dealer ? "server" : "client") +
                       " but a socket of type " + shown_zmtp_text(command->text)});
  stage_ = Stage::nothing;
  return true;
}

Status ZmtpConnection::read_some() {
  const std::span<char> room = input_.room();
  ssize_t got = 0;
  do {
    got = recv(socket_.fd(), room.data(), room.size(), MSG_DONTWAIT);
  } while (got < 0 && errno == EINTR);
  const bool nothing_there = got < 0 && (errno == EAGAIN || errno == EWOULDBLOCK);
  drained_ = nothing_there || (got > 0 && static_cast<size_t>(got) < room.size());
  if (nothing_there) return {};
  if (got <= 0) {
    const bool is_reset = got < 0 && errno == ECONNRESET;
    std::string why = got < 0 ? std::strerror(errno) : "the connection was closed by the peer";
    // A server that does not let a client in says nothing.
    const bool was_open = stage_ == Stage::nothing || side_ == Side::router;
    ErrorCode code = ErrorCode::none;
    if (is_reset && !was_open && is_tcp()) {
      why += reset_hint(static_cast<bool>(curve_));
      code = ErrorCode::connection_reset;
    } else if (stage_ == Stage::welcome) {
      why += ", which may not know this key: check the cluster key";
      code = ErrorCode::hello_refused;
    } else if (!was_open && endpoint_.starts_with("tcp:")) {
      why += curve_ ? ", which may not know this key" : ", which may want a key: see kv-access(1)";
    }
    return broken({ErrorKind::unavailable, std::move(why), code});
  }
  input_.filled(static_cast<size_t>(got));
  return {};
}

/// Reads something, or fails when the deadline has passed.
Status ZmtpConnection::read_more(Instant deadline) {
  const short events = static_cast<short>(wants_write() ? POLLIN | POLLOUT : POLLIN);
  KV_TRY(wait_for(events, deadline));
  KV_TRY(flush());
  return read_some();
}

/// The header at the front of what was read, once its frame is whole.
Result<std::optional<ZmtpFrameHeader>> ZmtpConnection::whole_frame(size_t message_bytes_max) {
  auto header = parse_zmtp_frame_header(input_.unread(), message_bytes_max);
  if (!header) return broken(header.error());
  if (!*header) return std::nullopt;
  const size_t total = (*header)->header_bytes + (*header)->body_bytes;
  if (input_.unread().size() >= total) return *header;
  input_.reserve(total);
  return std::nullopt;
}

/// Decrypts a frame. Its flags are inside, too.
Result<Frame> ZmtpConnection::opened(Frame frame, ZmtpFrameHeader* header) {
  auto opened = curve_->open(frame.view());
  if (!opened) return broken(opened.error());
  header->more = opened->more;
  header->command = opened->command;
  return Frame(std::move(opened->body));
}

void ZmtpConnection::append_sealed(bool command, BytesView body) {
  const std::string sealed = curve_->seal(command, body);
  append_zmtp_message_header(out_, sealed.size());
  out_ += sealed;
}

Result<std::optional<Frame>> ZmtpConnection::next_buffered() {
  for (;;) {
    const size_t overhead = curve_ ? CurveClient::kOverheadBytes : 0;
    KV_ASSIGN(auto header, whole_frame(options_.frame_bytes_max + overhead));
    if (!header) return std::nullopt;
    if (curve_) {
      KV_ASSIGN(Frame plain,
                opened(input_.take(header->header_bytes, header->body_bytes), &*header));
      if (header->command) {
        KV_TRY(obey(plain.view()));
        continue;
      }
      if (!header->more) return plain;
    }
    if (header->more && side_ == Side::dealer)
      return broken({ErrorKind::corrupt, "a message of several parts, where one is expected"});
    Frame frame = input_.take(header->header_bytes, header->body_bytes);
    if (header->command)
      KV_TRY(obey(frame.view()));
    else if (ends_message(*header, frame.view()))
      return frame;
  }
}

/// Follows the parts of a message; true at the end of one that is not to be dropped.
bool ZmtpConnection::ends_message(const ZmtpFrameHeader& header, BytesView body) {
  if (header.more) {
    const bool may_delimit = part_ == Part::first || part_ == Part::after_correlation;
    if (body.empty() && may_delimit) {
      part_ = Part::after_delimiter;
      arriving_.delimited = true;
    } else if (part_ == Part::first && body.size() <= ZmtpEnvelope::kCorrelationBytesMax) {
      part_ = Part::after_correlation;
      arriving_.correlation = std::string(body);
    } else {
      part_ = Part::junk;
    }
    return false;
  }
  const Part last = std::exchange(part_, Part::first);
  const ZmtpEnvelope envelope = std::exchange(arriving_, {});
  if (last == Part::junk || last == Part::after_correlation) {
    ++dropped_;
    return false;
  }
  envelope_ = envelope;
  return true;
}

Status ZmtpConnection::obey(BytesView body) {
  const auto command = parse_zmtp_command(body);
  if (!command) return broken(command.error());
  switch (command->kind) {
    case ZmtpCommand::Kind::ping:
      // Who sends PINGs and never reads the answers would make them pile up.
      if (unsent_bytes() > options_.unsent_bytes_max || !lent_.empty()) return {};
      if (curve_) {
        append_sealed(true, "\x04PONG" + std::string(command->text));
      } else {
        append_zmtp_pong(out_, command->text);
      }
      (void)flush();  // A peer that is gone ends the reading.
      return {};
    case ZmtpCommand::Kind::pong:
      return {};
    case ZmtpCommand::Kind::error:
      return broken(refusal(command->text));
    case ZmtpCommand::Kind::ready:
      break;
  }
  return broken({ErrorKind::corrupt, "ZMTP: a second READY"});
}

Result<std::optional<Frame>> ZmtpConnection::try_receive() {
  if (broken_) return fail(*broken_);
  for (bool has_read = false;; has_read = true) {
    KV_ASSIGN(auto frame, next_buffered());
    if (frame) meter_.on_frame();
    if (frame) return frame;
    if (std::exchange(drained_, false) || has_read) return std::nullopt;
    KV_TRY(read_some());
  }
}

Result<Frame> ZmtpConnection::receive(Instant deadline) {
  for (;;) {
    KV_ASSIGN(auto frame, try_receive());
    if (frame) return *std::move(frame);
    KV_TRY(read_more(deadline));
  }
}

Status ZmtpConnection::check_room(size_t frame_bytes) const {
  if (broken_) return fail(*broken_);
  if (unwritable_) return fail(*unwritable_);
  if (frame_bytes > options_.frame_bytes_max)
    return fail(ErrorKind::invalid, endpoint_ + ": a frame of " + std::to_string(frame_bytes) +
                                        " bytes, at most " +
                                        std::to_string(options_.frame_bytes_max) + " can be sent");
  if (!lent_.empty() || (wants_write() && unsent_bytes() + frame_bytes > options_.unsent_bytes_max))
    return fail(ErrorKind::busy, endpoint_ + ": the peer takes no more for now");
  return {};
}

Status ZmtpConnection::queue(BytesView frame) {
  KV_TRY(check_room(frame.size()));
  if (curve_) {
    append_sealed(false, frame);
    return {};
  }
  append_zmtp_envelope(out_, envelope_);
  append_zmtp_message_header(out_, frame.size());
  out_ += frame;
  return {};
}

Status ZmtpConnection::queue(const Frame& frame) {
  if (curve_ || frame.size() <= options_.unsent_bytes_max) return queue(frame.view());
  KV_TRY(check_room(frame.size()));
  append_zmtp_envelope(out_, envelope_);
  append_zmtp_message_header(out_, frame.size());
  lent_ = frame;
  return {};
}

Status ZmtpConnection::flush() {
  if (broken_) return fail(*broken_);
  if (unwritable_) return fail(*unwritable_);
  while (wants_write()) {
    const bool is_lent = out_begin_ == out_.size();
    const BytesView next =
        is_lent ? lent_.view().substr(lent_begin_) : BytesView(out_).substr(out_begin_);
    const ssize_t sent =
        ::send(socket_.fd(), next.data(), next.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    if (sent < 0 && errno == EINTR) continue;
    if (sent < 0 && (errno == EAGAIN || errno == EWOULDBLOCK)) break;
    if (sent < 0) {
      const bool is_turned_away = errno == ECONNRESET && stage_ != Stage::nothing && is_tcp();
      unwritable_ = Error{ErrorKind::unavailable,
                          endpoint_ + ": " + std::strerror(errno) +
                              (is_turned_away ? reset_hint(static_cast<bool>(curve_)) : "")};
      std::string().swap(out_);
      lent_ = {};
      out_begin_ = lent_begin_ = 0;
      return fail(*unwritable_);
    }
    (is_lent ? lent_begin_ : out_begin_) += static_cast<size_t>(sent);
    if (!lent_.empty() && lent_begin_ == lent_.size()) {
      lent_ = {};
      lent_begin_ = 0;
    }
  }
  // Moving the rest down only when it is the smaller half keeps the cost a byte constant.
  if (out_begin_ > out_.size() / 2) {
    out_.erase(0, out_begin_);
    out_begin_ = 0;
    // An assignment would keep the room.
    if (out_.empty() && out_.capacity() > kKeptBytesMax) std::string().swap(out_);
  }
  return {};
}

void ZmtpConnection::borrow_room(ZmtpInput& spare) {
  if (input_.unread().empty()) input_ = std::exchange(spare, {});
}

void ZmtpConnection::return_room(ZmtpInput& spare) {
  if (input_.unread().empty()) spare = std::exchange(input_, {});
}

Status ZmtpConnection::send(BytesView frame, Instant deadline) {
  for (;;) {
    const Status queued = queue(frame);
    if (queued) break;
    if (queued.error().kind != ErrorKind::busy) return queued;
    KV_TRY(wait_for(POLLOUT, deadline));
    KV_TRY(flush());
  }
  KV_TRY(flush());
  while (wants_write()) {
    KV_TRY(wait_for(POLLOUT, deadline));
    KV_TRY(flush());
  }
  return {};
}

}  // namespace kv
