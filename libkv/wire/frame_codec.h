// Frames: many messages in one, for one peer.
//
//   frame     [version, cluster id, epoch, messages]
//     version     1
//     cluster id  bin of 16 bytes; nil from somebody who knows none (a client, a new member)
//     epoch       of the newest map the sender has; 0 for none
//     messages    array of messages, each [number, field, …] (protocol/messages/messages.h)
//
// In a frame between daemons the first message is an Envelope. It is a message, and no field of the
// head, so that older versions skip it.
//
// On the wire: never change. A message of an unknown number is passed over. Hostile bytes are
// refused whole: sizes, counts and nesting are limited (base/limits.h).
#pragma once

#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include "libkv/base/limits.h"
#include "libkv/base/result.h"
#include "libkv/codec/msgpack_reader.h"
#include "libkv/codec/msgpack_writer.h"
#include "libkv/model/ids.h"
#include "libkv/protocol/messages/messages.h"
#include "libkv/transport/frame.h"

namespace kv {

inline constexpr uint64_t kProtocolVersion = 1;

/// What leads every frame.
struct FrameHead {
  ClusterId cluster;
  Epoch epoch = 0;
  MemberNumber from = 0, to = 0;  ///< The envelope. Both are 0 in a frame without one.
};

/// Gathers messages into one frame. Not thread-safe.
class FrameBuilder {
 public:
  template <typename M>
  void add(const M& message);
  size_t count() const { return count_; }
  size_t bytes() const { return writer_.written().size(); }
  bool empty() const { return count_ == 0; }
  /// The frame with all that was added; the builder is empty again.
  Frame take(const FrameHead& head);

 private:
  /// Room is left at the front for the longest head, so that nothing is moved at the end.
  static constexpr size_t kHeadBytesMax = 1 + 1 + 18 + 9 + 5 + 8;
  void begin();

  MsgpackWriter writer_;
  size_t count_ = 0;
};

/// Encodes one message: `[number, field, …]`.
template <typename M>
void encode_message(const M& message, MsgpackWriter& writer);
/// Decodes the fields after the number. Errors stick to the reader.
template <typename M>
void decode_fields(MsgpackReader& reader, const Frame& frame, size_t field_count, M* message);

template <typename M>
void FrameBuilder::add(const M& message) {
  if (count_ == 0) begin();
  encode_message(message, writer_);
  ++count_;
}

/// A message whose number and id could be read, but not all its other fields.
struct Malformed {
  int number = 0;
  msg::RequestId id = 0;
  std::string detail;  ///< Names the field, for whoever wrote the message.
};

template <typename Handler>
concept TakesMalformed = requires(Handler& handler, const Malformed& message) {
  handler.on_malformed(message);
};

/// Whether a handler takes messages of a type.
template <typename Handler, typename M>
concept TakesMessage = requires(Handler& handler, M message) {
  handler.on(std::move(message));
};

/// Walks a frame's messages.
class FrameParser {
 public:
  /// `frame` must outlive the parser; decoded messages keep its bytes alive by themselves.
  explicit FrameParser(const Frame& frame);
  /// Ok until the bytes are found to be wrong. `format` for a newer protocol version.
  const Status& status() const { return status_; }
  const FrameHead& head() const { return head_; }
  size_t messages_left() const { return left_; }

  /// Calls `handler.on(M&&)` for each message of a type that it takes; passes over the others.
  /// Returns the status at the end. Messages before a wrong one have been handled. A handler with
  /// `on_malformed` is told of a message with a wrong field, and gets the messages behind it, too.
  template <typename Handler>
  Status for_each(Handler&& handler);

 private:
  /// The next message's number and how many fields follow; false at the end or on an error.
  bool next(uint64_t* number, size_t* field_count);
  void read_envelope();
  /// `fields` stands behind the number of the message that has failed. Returns nothing if not even
  /// its id can be read.
  std::optional<Malformed> recover(MsgpackReader fields, int number, size_t field_count);
  void check(const char* what);

  const Frame& frame_;
  MsgpackReader reader_;
  FrameHead head_;
  size_t left_ = 0;
  Status status_;
  Status recovered_;  ///< The first error that the parser has gone on from.
};

template <typename Handler>
Status FrameParser::for_each(Handler&& handler) {
  uint64_t number = 0;
  size_t field_count = 0;
  while (next(&number, &field_count)) {
    const MsgpackReader fields = reader_;
    switch (number) {
#define KV_HANDLE_(type_number, name)                                          \
  case type_number:                                                            \
    if constexpr (TakesMessage<std::remove_reference_t<Handler>, msg::name>) { \
      msg::name message;                                                       \
      decode_fields(reader_, frame_, field_count, &message);                   \
      if (reader_.ok()) handler.on(std::move(message));                        \
    } else {                                                                   \
      reader_.skip(field_count);                                               \
    }                                                                          \
    break;
      KV_MESSAGES(KV_HANDLE_)
#undef KV_HANDLE_
      default:
        reader_.skip(field_count);
    }
    if constexpr (TakesMalformed<std::remove_reference_t<Handler>>) {
      if (!reader_.ok()) {
        if (auto malformed = recover(fields, static_cast<int>(number), field_count))
          handler.on_malformed(*malformed);
      }
    }
    check("a message");
  }
  return status_ ? recovered_ : status_;
}

}  // namespace kv
