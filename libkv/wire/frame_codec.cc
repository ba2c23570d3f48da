#include "libkv/wire/frame_codec.h"

#include "libkv/base/assert.h"
#include "libkv/codec/message_limits.h"
#include "libkv/wire/field_codec.h"

namespace kv {

namespace {

std::string encode_head(const FrameHead& head, size_t count) {
  MsgpackWriter writer;
  writer.array(4);
  writer.unsigned_integer(kProtocolVersion);
  if (head.cluster.is_none()) {
    writer.nil();
  } else {
    FieldWriter field_writer(writer);
    field_writer(head.cluster);
  }
  writer.unsigned_integer(head.epoch);
  writer.array(count + (head.to != 0 ? 1 : 0));
  if (head.to != 0) encode_message(msg::Envelope{head.from, head.to}, writer);
  return writer.take();
}

template <typename M>
std::string fault_in(const char* name, MsgpackReader fields, const Frame& frame, size_t count) {
  M message;
  const size_t sound = FieldReader(fields, frame).count_sound_fields(message, count);
  const std::string fault =
      sound == count ? " has only " + std::to_string(count) + " fields"
                     : ": field " + std::to_string(sound + 1) +
                           " has the wrong type or is out of range, counting from the id";
  return name + fault + ": see kv-protocol(7)";
}

/// Names the field for the messages that clients write.
std::string fault_in(int number, const MsgpackReader& fields, const Frame& frame, size_t count) {
  switch (number) {
    case kMessageNumber<msg::ClientPut>:
      return fault_in<msg::ClientPut>("ClientPut", fields, frame, count);
    case kMessageNumber<msg::ClientGet>:
      return fault_in<msg::ClientGet>("ClientGet", fields, frame, count);
    case kMessageNumber<msg::ClientScan>:
      return fault_in<msg::ClientScan>("ClientScan", fields, frame, count);
    case kMessageNumber<msg::Ask>:
      return fault_in<msg::Ask>("Ask", fields, frame, count);
    default:
      return "a field has the wrong type or is missing";
  }
}

}  // namespace

void FrameBuilder::begin() {
  constexpr size_t kFirstBytes = 512;
  static constexpr char kRoom[kHeadBytesMax] = {};
  writer_ = MsgpackWriter(kFirstBytes);
  writer_.encoded({kRoom, kHeadBytesMax});
}

Frame FrameBuilder::take(const FrameHead& head) {
  if (count_ == 0) begin();
  const std::string encoded = encode_head(head, count_);
  KV_ASSERT(encoded.size() <= kHeadBytesMax);
  const size_t first = kHeadBytesMax - encoded.size();
  auto owner = std::make_shared<std::string>(writer_.take());
  owner->replace(first, encoded.size(), encoded);
  count_ = 0;
  const BytesView view = BytesView(*owner).substr(first);
  return Frame(std::move(owner), view);
}

FrameParser::FrameParser(const Frame& frame) : frame_(frame), reader_(frame.view()) {
  if (frame.size() > limits::frame_bytes_max) {
    status_ = fail(ErrorKind::invalid,
                   "a frame of " + std::to_string(frame.size()) + " bytes is over the limit");
    return;
  }
  reader_.fields(4);
  const uint64_t version = reader_.unsigned_integer();
  if (reader_.ok() && version != kProtocolVersion) {
    status_ = fail(ErrorKind::format, "protocol version " + std::to_string(version) +
                                          "; this one speaks " + std::to_string(kProtocolVersion));
    return;
  }
  if (!reader_.try_nil()) {
    MsgpackReader& reader = reader_;
    const BytesView id = reader.bytes(16);
    if (id.size() == 16) {
      for (size_t i = 0; i < 8; ++i) {
        head_.cluster.high = (head_.cluster.high << 8) | static_cast<unsigned char>(id[i]);
        head_.cluster.low = (head_.cluster.low << 8) | static_cast<unsigned char>(id[i + 8]);
      }
    } else {
      reader.refuse();
    }
  }
  head_.epoch = reader_.unsigned_integer();
  left_ = reader_.array(1, limits::frame_messages_max);
  if (left_ > 0) read_envelope();
  check("a frame");
}

void FrameParser::read_envelope() {
  MsgpackReader ahead = reader_;
  const size_t count = ahead.array();
  if (count == 0 || ahead.unsigned_integer() != kMessageNumber<msg::Envelope>) return;
  reader_ = ahead;
  --left_;
  msg::Envelope envelope;
  decode_fields(reader_, frame_, count - 1, &envelope);
  head_.from = envelope.from;
  head_.to = envelope.to;
}

bool FrameParser::next(uint64_t* number, size_t* field_count) {
  if (!status_ || left_ == 0) return false;
  --left_;
  const size_t count = reader_.array();
  *number = reader_.unsigned_integer();
  *field_count = count == 0 ? 0 : count - 1;
  if (count == 0) reader_.refuse();
  check("a message");
  return status_.has_value();
}

std::optional<Malformed> FrameParser::recover(MsgpackReader fields, int number,
                                              size_t field_count) {
  if (recovered_) recovered_ = reader_.status("a message");
  reader_ = fields;
  reader_.skip(field_count);  // This fails, too, if the bytes are no msgpack.
  MsgpackReader first = fields;
  const msg::RequestId id = first.unsigned_integer();
  if (field_count == 0 || !first.ok()) return std::nullopt;
  return Malformed{number, id, fault_in(number, fields, frame_, field_count)};
}

void FrameParser::check(const char* what) {
  if (status_ && !reader_.ok()) status_ = reader_.status(what);
}

template <typename M>
void encode_message(const M& message, MsgpackWriter& writer) {
  FieldWriter(writer).write_struct(message, kMessageNumber<M>);
}

template <typename M>
void decode_fields(MsgpackReader& reader, const Frame& frame, size_t field_count, M* message) {
  FieldReader(reader, frame).read_fields(*message, field_count);
}

#define KV_INSTANTIATE_(number, name)                                                        \
  template void encode_message(const msg::name& message, MsgpackWriter& writer);             \
  template void decode_fields(MsgpackReader& reader, const Frame& frame, size_t field_count, \
                              msg::name* message);
KV_MESSAGES(KV_INSTANTIATE_)
#undef KV_INSTANTIATE_

}  // namespace kv
