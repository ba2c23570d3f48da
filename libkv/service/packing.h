// Compresses frames that carry records between members: the records of one frame resemble each
// other. A peer must first announce that it takes such frames (msg::Hello). Large frames are sent
// uncompressed: compression would block the loop, and large values are usually compressed already.
#pragma once

#include "libkv/protocol/messages/messages.h"
#include "libkv/transport/frame.h"
#include "libkv/wire/frame_codec.h"

namespace kv {

/// Returns the frame compressed, or unchanged if that saves less than an eighth. `head`: its head.
Frame pack(Frame frame, const FrameHead& head);
/// Errors: format.
Result<Frame> unpack(const msg::Packed& packed);

/// Hands on a frame's messages, and those of a frame packed in it. A third level is passed over.
template <typename Handler>
class Unpacking {
 public:
  explicit Unpacking(Handler& handler) : handler_(handler) {}

  template <typename M>
  requires TakesMessage<Handler, M>
  void on(M&& message) { handler_.on(std::forward<M>(message)); }
  void on_malformed(const Malformed& message) requires TakesMalformed<Handler> {
    handler_.on_malformed(message);
  }
  void on(msg::Packed&& packed) {
    if (!status_) return;
    const Result<Frame> frame = unpack(packed);
    status_ = frame ? FrameParser(*frame).for_each(handler_) : fail(frame.error());
  }
  /// Returns the first failure of a packed frame; the messages behind it were dropped.
  const Status& status() const { return status_; }

 private:
  Handler& handler_;
  Status status_;
};

}  // namespace kv
