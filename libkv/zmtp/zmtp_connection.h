// One ZMTP 3.1 connection over a plain socket, without libzmq and without threads: what a command
// uses that must start, ask one thing and end within a millisecond, and what daemons of one host
// say to each other (net/local_transport.h).
//
// One request:        connect(); send(frame, deadline); receive(deadline).
// A stream both ways: connect(), begin() or accept(); poll fd() for POLLIN and, while it
//                     wants_write(), for POLLOUT; then advance() until it is open; from then on
//                     flush() and try_receive() until it has nothing; queue() what there is to send
//                     until it says busy.
//
// Messages are single frames. Who accepts also serves a REQ socket, which writes an empty frame
// before each message and wants one before each answer; anything else of several parts it drops and
// counts. PINGs are answered as a side effect of receiving.
//
// A deadline does not pass while a long frame is moving over TCP (transport/link_meter.h).
//
// Any error but invalid and busy from queue() or send(), and the passing of a deadline, ends the
// connection: every later call returns the same error. Only after one of writing, what the peer had
// sent before can still be received. An error says nothing about requests that were sent: the
// caller knows whether they may have been carried out.
//
// Errors name the endpoint. unavailable: nobody there, closed by the peer, or a deadline passed.
// corrupt: not ZMTP or against its rules. invalid: a frame above the limit. denied, format: see
// zmtp_socket.h and zmtp_codec.h.
//
// Not thread-safe. Received frames live on after the connection.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "libkv/base/environment.h"
#include "libkv/base/result.h"
#include "libkv/base/time.h"
#include "libkv/transport/frame.h"
#include "libkv/transport/link_meter.h"
#include "libkv/transport/transport.h"
#include "libkv/zmtp/curve_client.h"
#include "libkv/zmtp/name_dialer.h"
#include "libkv/zmtp/zmtp_codec.h"
#include "libkv/zmtp/zmtp_input.h"
#include "libkv/zmtp/zmtp_socket.h"

namespace kv {

struct ZmtpOptions {
  size_t frame_bytes_max = size_t{80} << 20;  ///< Of a message, either way.
  size_t unsent_bytes_max = size_t{4} << 20;  ///< Above this queue() says busy.
  /// With keys a tcp connection is encrypted (CURVE), and may leave this host.
  CurveKeys curve = {};
  std::string avoided_address = {};  ///< Of a name's addresses, this one is tried last.
  bool pads_handshake = false;  ///< With keys, the handshake then includes a full-sized packet.
};

inline constexpr const char* kLateLookup =
    "the resolver has not answered in time: check /etc/resolv.conf, or use a longer timeout";

class ZmtpConnection {
 public:
  /// Connects, sends greeting and READY in one write, and waits for the peer's READY (libzmq closes
  /// a connection on which a message comes sooner). `clock` must outlive the connection.
  static Result<std::unique_ptr<ZmtpConnection>> connect(const Endpoint& endpoint, Clock& clock,
                                                         Instant deadline,
                                                         ZmtpOptions options = {});
  /// The same without waiting for anybody: advance() does the rest.
  static Result<std::unique_ptr<ZmtpConnection>> begin(const Endpoint& endpoint, Clock& clock,
                                                       ZmtpOptions options = {});
  /// The same over a socket that is connected already, and does not wait.
  static std::unique_ptr<ZmtpConnection> over(Endpoint endpoint, StreamSocket socket, Clock& clock,
                                              ZmtpOptions options = {});
  /// The other side of it: `socket` was accepted from a listener at `endpoint`, and does not wait.
  static std::unique_ptr<ZmtpConnection> accept(Endpoint endpoint, StreamSocket socket,
                                                Clock& clock, ZmtpOptions options = {});
  /// Goes on with connecting and the handshake as far as it can without waiting. True: it is open.
  /// Until then no call but this one, fd() and wants_write().
  Result<bool> advance();

  /// Writes the whole frame, after what was queued before it.
  Status send(BytesView frame, Instant deadline);
  /// The next frame; writes what is queued meanwhile.
  Result<Frame> receive(Instant deadline);

  /// May change until the connection is open, if the endpoint has a host name.
  int fd() const { return dialer_ ? dialer_->fd() : socket_.fd(); }
  bool wants_write() const { return unsent_bytes() > 0 && !dialer_; }
  /// True until the resolver has answered.
  bool is_looking_up() const { return dialer_ && dialer_->is_looking_up(); }
  /// See NameDialer. Empty until it is connected.
  const std::string& chosen_address() const { return chosen_address_; }
  bool is_tcp() const { return endpoint_.starts_with("tcp:"); }
  /// Measures an open connection. Call it about ten times a second.
  LinkState measure(Instant now);
  /// False once the peer takes nothing any more: it is gone, or about to be.
  bool is_writable() const { return !broken_ && !unwritable_; }
  size_t unsent_bytes() const { return out_.size() - out_begin_ + lent_.size() - lent_begin_; }
  /// Buffers a frame; nothing is written. busy: flush() first. A frame is always taken if nothing
  /// else is buffered.
  Status queue(BytesView frame);
  /// The same; a large one is not copied.
  Status queue(const Frame& frame);
  /// Writes what the socket takes without waiting.
  Status flush();
  /// The next frame if it has come, without waiting; reads once at most. After nothing, poll fd()
  /// before asking again.
  Result<std::optional<Frame>> try_receive();
  /// Messages dropped so far because they came in several parts.
  uint64_t dropped() const { return dropped_; }

  /// For many connections that are read in turn: an idle one keeps no room of its own. It is lent
  /// one before it is read, and gives it back unless part of a frame is in it.
  void borrow_room(ZmtpInput& spare);
  void return_room(ZmtpInput& spare);

 private:
  enum class Side { dealer, router };
  /// What is waited for.
  enum class Stage { connected, greeting, welcome, ready, nothing };
  /// Where in a message the next frame stands.
  enum class Part { first, after_correlation, after_delimiter, junk };

  ZmtpConnection(Side side, Endpoint endpoint, StreamSocket socket, Clock& clock,
                 ZmtpOptions options);

  Status shake_hands(Instant deadline);
  Result<bool> finish_connecting();
  Status wait_for(short events, Instant deadline);
  Result<bool> take_greeting();
  Result<bool> take_welcome();
  Result<std::optional<Frame>> take_command();
  Result<Frame> opened(Frame frame, ZmtpFrameHeader* header);
  void append_sealed(bool command, BytesView body);
  Status check_room(size_t frame_bytes) const;
  Result<bool> take_ready();
  Status read_some();
  Status read_more(Instant deadline);
  Result<std::optional<Frame>> next_buffered();
  Result<std::optional<ZmtpFrameHeader>> whole_frame(size_t message_bytes_max);
  bool ends_message(const ZmtpFrameHeader& header, BytesView body);
  Status obey(BytesView command);
  std::unexpected<Error> broken(Error error);

  const Side side_;
  const Endpoint endpoint_;
  StreamSocket socket_;
  std::unique_ptr<NameDialer> dialer_;  // Until there is a socket.
  std::string chosen_address_;
  LinkMeter meter_;
  Clock& clock_;
  const ZmtpOptions options_;
  std::optional<CurveClient> curve_;
  Stage stage_ = Stage::connected;
  ZmtpInput input_;
  std::string out_;  // Bytes before out_begin_ have been written.
  size_t out_begin_ = 0;
  Frame lent_;  // A large frame, behind out_; nothing is queued behind it.
  size_t lent_begin_ = 0;
  bool drained_ = false;  // The last read found less than it had room for.
  Part part_ = Part::first;
  ZmtpEnvelope arriving_;  // Of the message whose parts are read.
  ZmtpEnvelope envelope_;  // Of the last whole one.
  uint64_t dropped_ = 0;
  std::optional<Error> broken_;
  std::optional<Error> unwritable_;
};

}  // namespace kv
