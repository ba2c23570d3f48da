// The connection to one coordinator: made without ever waiting, left alone for a while once it has
// failed, and what is gathered to be sent over it.
//
//   closed ── reach() ───────────────▶ connecting ── advance() ──▶ open
//     ▲   (once the pause is over)          │                       │
//     └── refused, not kv, no word in 10 s ─┴── broken ─────────────┘
//
// The kernel takes connections in the name of a process that is stopped. So one that says nothing
// for a moment is *silent*: whoever has another coordinator to ask does so, while this one is
// listened for in case it wakes up.
//
// Every error closes it and drops what was gathered. Not thread-safe.
#pragma once

#include <deque>
#include <memory>
#include <optional>

#include <poll.h>

#include "libkv/base/environment.h"
#include "libkv/base/thresholds.h"
#include "libkv/client/client_network.h"
#include "libkv/wire/frame_codec.h"

namespace kv {

class CoordinatorLink {
 public:
  /// For so long it is worth waiting for a word of one coordinator before another is asked.
  static constexpr Duration kSilence = 200ms;

  /// `clock` and `network` must outlive it. Without a network, it uses real sockets.
  CoordinatorLink(Endpoint endpoint, Clock& clock, CurveKeys keys = {},
                  ClientNetwork* network = nullptr)
      : endpoint_(std::move(endpoint)), clock_(clock), keys_(std::move(keys)), network_(network) {}

  /// Begins to connect if it is closed. Errors: why there is no connection; within the pause after
  /// a failure, that failure's.
  Status reach();
  /// Closes it, and makes it a new link to `endpoint`.
  void reset(Endpoint endpoint);
  bool is_open() const { return is_open_; }
  Instant opened_at() const { return opened_at_; }
  bool is_connecting() const { return link_ && !is_open_; }
  /// Returns true if the coordinator has closed an open one: nothing that is written now would be
  /// received.
  bool is_hung_up() const;
  /// The same for a connection that is open or is being made.
  bool has_ended() const { return link_ && link_->has_ended(); }
  /// Returns how long a request should wait for a new connection before it goes elsewhere. That is
  /// longer for a coordinator that is known to be far away.
  Duration patience() const { return kSilence + connect_time_.value_or(Duration::zero()); }
  /// A handshake cannot advance while the client takes no turns, so that time does not count.
  void excuse_absence(Duration absence);
  /// Whether asking here may well be answered: it is open, or neither silent nor in its pause.
  bool is_hopeful() const;
  /// What is said of one that was not waited for any longer.
  Error silence() const;
  /// True if much waits to be written, and the coordinator has stopped reading. Further requests
  /// would pile up without bound, so they are held as if it were connecting.
  bool is_stalled() const { return is_stalled_; }
  /// Goes on with connecting. True: it has just become open, or has ceased to be stalled.
  Result<bool> advance();

  /// Adds the message to the next frame, and returns that frame's number (msg::FrameNumber).
  /// REQUIRES: the link is open.
  template <typename Message>
  uint64_t gather(const Message& message);
  /// Writes what was gathered, as far as the socket takes it.
  Status flush();
  /// The same, but the next flush() reports a failure.
  void write_ahead();
  /// Nothing more is written to this connection, and the next flush() fails and closes it.
  void stop_writing() { written_ = fail(ErrorKind::unavailable, "connection given up"); }
  bool may_write() const { return written_.has_value(); }
  Result<std::optional<Frame>> try_receive();
  /// Returns the size of all that was gathered, and that the socket has not taken.
  size_t unsent_bytes() const;

  bool is_tcp() const { return link_ && link_->is_tcp(); }
  /// See NameDialer. REQUIRES: is_open().
  const std::string& chosen_address() const { return link_->chosen_address(); }
  /// Its next connections try this address of the endpoint's name last.
  void avoid(std::string address) { avoided_address_ = std::move(address); }
  /// Its next connections open only if the way to the coordinator carries full-sized packets.
  void pad_handshakes() { pads_handshakes_ = true; }
  /// True if both ends have the same address. REQUIRES: is_open().
  bool is_local() const { return link_->is_local(); }
  /// True if long frames have taken several tenths of a second of late.
  bool is_slow() const { return is_slow_; }
  /// True if a request of so many bytes may need longer to arrive than its try has.
  bool may_be_slow(size_t bytes) const;
  /// Returns until when it is busy with a long frame. Call it about ten times a second.
  Instant measure(Instant now);

  /// What to wait for; nothing if it is closed.
  std::optional<pollfd> awaited() const;

  /// Returns true if the socket has not taken all that was written to it.
  bool has_backlog() const;
  /// Returns true if some bytes may not have reached the coordinator's host.
  bool has_undelivered() const;

 private:
  bool try_next_key();
  Status write();
  Status flush_socket();
  bool has_stopped_reading() const;
  std::unexpected<Error> failed(Error why);
  void close();

  Endpoint endpoint_;
  std::string avoided_address_;
  Clock& clock_;
  CurveKeys keys_;
  ClientNetwork* network_;
  size_t keys_tried_ = 1;  ///< Since it was open.
  std::unique_ptr<ClientSocket> link_;
  Status written_;  ///< Of the last write to this connection.
  bool is_open_ = false, pads_handshakes_ = false;
  bool is_slow_ = false;  ///< By the last measurement.
  Instant begun_{};       ///< Connecting.
  Instant opened_at_{};
  Instant looked_up_at_{};                ///< The resolver may take as long as the requests wait.
  Instant pause_end_{};                   ///< After a failure to connect.
  Duration pause_{};                      ///< The last one; doubles.
  std::optional<Error> why_;              ///< The last such failure, until it is open again.
  std::optional<Duration> connect_time_;  ///< Estimated from the last connection.
  bool is_stalled_ = false;
  Instant moves_until_{};  ///< Bytes were last known to leave, or to be on their way, until then.
  FrameBuilder gathered_;
  uint64_t last_frame_ = 0;    ///< It keeps rising across connections.
  std::deque<Frame> waiting_;  ///< For room in the link's buffer.
};

template <typename Message>
uint64_t CoordinatorLink::gather(const Message& message) {
  if (gathered_.empty()) gathered_.add(msg::FrameNumber{++last_frame_});
  gathered_.add(message);
  if (gathered_.bytes() >= thresholds.frame_bytes) waiting_.push_back(gathered_.take({}));
  return last_frame_;
}

}  // namespace kv
