// How each type of a message's field stands in msgpack. A message's own list of fields
// (`KV_FIELDS`) is walked by both classes, so that encoder and decoder cannot disagree.
//
//   unsigned, enum     integer           Duration    integer, microseconds
//   bool               boolean           WallTime    integer, microseconds since 1970
//   std::string, SharedBytes  bin (a str is accepted, too)
//   Hash128, ClusterId        bin of 16 bytes, big-endian
//   PutId, PartitionKey, pair array of 2
//   vector                    array      struct      array of its fields
//   Record, Ballot, CausalContext     codec/record_codec.h, codec/context_codec.h
//   map pointer               bin (codec/map_codec.h), or nil
//
// On the wire: never change. A struct's array may be longer than is known: the rest is passed over.
// A message's may lack its `kLaterFields` last fields, which keep their defaults; shorter is
// refused.
#pragma once

#include <algorithm>
#include <type_traits>
#include <utility>
#include <vector>

#include "libkv/base/hash.h"
#include "libkv/base/time.h"
#include "libkv/codec/context_codec.h"
#include "libkv/codec/map_codec.h"
#include "libkv/codec/msgpack_reader.h"
#include "libkv/codec/msgpack_writer.h"
#include "libkv/codec/record_codec.h"
#include "libkv/codec/report_codec.h"
#include "libkv/protocol/messages/messages.h"

namespace kv {

/// How many of a message's fields are optional.
template <typename Struct>
constexpr size_t later_fields() {
  if constexpr (requires { Struct::kLaterFields; }) return Struct::kLaterFields;
  return 0;
}

class FieldWriter {
 public:
  explicit FieldWriter(MsgpackWriter& writer) : writer_(writer) {}

  template <typename... Fields>
  void operator()(const Fields&... fields) {
    (write(fields), ...);
  }
  /// A message or struct: an array of its fields, led by `lead` if it is not negative.
  template <typename Struct>
  void write_struct(const Struct& value, int lead = -1) {
    Struct::fields(value, [&](const auto&... fields) {
      writer_.array(sizeof...(fields) + (lead < 0 ? 0 : 1));
      if (lead >= 0) writer_.unsigned_integer(static_cast<uint64_t>(lead));
      (write(fields), ...);
    });
  }

 private:
  void write(bool value) { writer_.boolean(value); }
  void write(const std::string& value) { writer_.bytes(value); }
  void write(const SharedBytes& value) { writer_.bytes(value.view()); }
  void write(Duration value) { writer_.integer(microseconds_of(value)); }
  void write(WallTime value) { writer_.integer(microseconds_of(value)); }
  void write(const Hash128& value) { write_pair_of_words(value.high, value.low); }
  void write(const ClusterId& value) { write_pair_of_words(value.high, value.low); }
  void write(const PutId& value) {
    writer_.array(2);
    writer_.unsigned_integer(value.client);
    writer_.unsigned_integer(value.number);
  }
  void write(const PartitionKey& value) {
    writer_.array(2);
    writer_.unsigned_integer(value.placement);
    writer_.unsigned_integer(value.partition);
  }
  void write(const CausalContext& value) { encode_context(value, writer_); }
  void write(const Record& value) { encode_record(value, writer_); }
  void write(const SharedIntent& value) { encode_intent(value, writer_); }
  void write(const Ballot& value) { encode_ballot(value, writer_); }
  void write(const msg::KeyRecord& value) {
    if (value.packed.empty()) return write_struct(value);
    writer_.array(3);
    writer_.bytes(value.key.view());
    writer_.encoded(value.packed.view());
    writer_.unsigned_integer(value.round);
  }
  void write(const Report& value) { encode_report(value, writer_); }
  void write(const MapPointer& value);
  void write(const MemberInfo& value);
  template <typename A, typename B>
  void write(const std::pair<A, B>& value) {
    writer_.array(2);
    write(value.first);
    write(value.second);
  }
  template <typename T>
  void write(const std::vector<T>& values) {
    writer_.array(values.size());
    for (const T& value : values) write(value);
  }
  template <typename T>
  void write(const T& value) {
    if constexpr (std::is_enum_v<T>) {
      writer_.unsigned_integer(static_cast<std::underlying_type_t<T>>(value));
    } else if constexpr (std::is_unsigned_v<T>) {
      writer_.unsigned_integer(value);
    } else {
      write_struct(value);
    }
  }
  void write_pair_of_words(uint64_t high, uint64_t low);

  MsgpackWriter& writer_;
};

/// Reads what FieldWriter wrote. The reader keeps the first error; values are then empty.
class FieldReader {
 public:
  /// REQUIRES: the reader reads from `owner`'s bytes; views into it are kept alive by it.
  FieldReader(MsgpackReader& reader, const SharedBytes& owner) : reader_(reader), owner_(owner) {}

  /// A struct with `count` fields. Its array head, and the number of a message, were read already.
  template <typename Struct>
  void read_fields(Struct& value, size_t count) {
    Struct::fields(value, [&](auto&... fields) {
      if (count + later_fields<Struct>() < sizeof...(fields)) return reader_.refuse();
      size_t left = count;
      ((left == 0 ? void() : (--left, read(fields))), ...);
      reader_.skip(left);
    });
  }

  /// The same, but it reads a struct that is too short as far as it goes. Returns how many fields
  /// were sound.
  template <typename Struct>
  size_t count_sound_fields(Struct& value, size_t count) {
    size_t sound = 0;
    const auto read_one = [&](auto& field) {
      if (sound == count || !reader_.ok()) return;
      read(field);
      sound += reader_.ok() ? 1 : 0;
    };
    Struct::fields(value, [&](auto&... fields) { (read_one(fields), ...); });
    return sound;
  }

 private:
  void read(bool& value) { value = reader_.boolean(); }
  void read(std::string& value) { value = std::string(bytes_or_text()); }
  void read(SharedBytes& value) { value = owner_.slice(bytes_or_text()); }
  void read(Duration& value);
  void read(WallTime& value) { value = wall_time_of(reader_.integer()); }
  void read(Hash128& value) { read_pair_of_words(&value.high, &value.low); }
  void read(ClusterId& value) { read_pair_of_words(&value.high, &value.low); }
  void read(PutId& value);
  void read(PartitionKey& value);
  void read(CausalContext& value) { value = decode_context(reader_); }
  void read(Record& value) { value = decode_record(reader_, owner_); }
  void read(SharedIntent& value) { value = decode_intent(reader_, owner_); }
  void read(Ballot& value) { value = decode_ballot(reader_); }
  void read(Report& value) { value = decode_report(reader_); }
  void read(MapPointer& value);
  void read(MemberInfo& value);
  template <typename A, typename B>
  void read(std::pair<A, B>& value) {
    const size_t extra = reader_.fields(2);
    read(value.first);
    read(value.second);
    reader_.skip(extra);
  }
  template <typename T>
  void read(std::vector<T>& values) {
    // Elements are appended one by one, so a count costs little memory before its bytes are there.
    constexpr size_t kReserved = 1024;
    const size_t count = reader_.array();
    values.clear();
    values.reserve(std::min(count, kReserved));
    for (size_t i = 0; i < count && reader_.ok(); ++i) read(values.emplace_back());
  }
  template <typename T>
  void read(T& value) {
    if constexpr (std::is_enum_v<T>) {
      value = static_cast<T>(reader_.unsigned_integer(enum_max(T{})));
    } else if constexpr (std::is_unsigned_v<T>) {
      value = static_cast<T>(reader_.unsigned_integer(static_cast<T>(~T{0})));
    } else {
      read_fields(value, reader_.array());
    }
  }
  static constexpr uint64_t enum_max(PutMode) { return static_cast<uint64_t>(PutMode::renewal); }
  static constexpr uint64_t enum_max(Answer) { return 0xff; }
  static constexpr uint64_t enum_max(msg::PutKnown) {
    return static_cast<uint64_t>(msg::PutKnown::yes);
  }
  static constexpr uint64_t enum_max(msg::RegisterVerb) {
    return static_cast<uint64_t>(msg::RegisterVerb::accept);
  }
  static constexpr uint64_t enum_max(ConditionKind) {
    return static_cast<uint64_t>(ConditionKind::value);
  }
  static constexpr uint64_t enum_max(ChangeVerb) {
    return static_cast<uint64_t>(ChangeVerb::fence);
  }
  static constexpr uint64_t enum_max(msg::IntentPoll) {
    return static_cast<uint64_t>(msg::IntentPoll::resume);
  }
  static constexpr uint64_t enum_max(msg::Coverage) {
    return static_cast<uint64_t>(msg::Coverage::incomplete);
  }
  static constexpr uint64_t enum_max(msg::TxnAction) {
    return static_cast<uint64_t>(msg::TxnAction::renew);
  }
  static constexpr uint64_t enum_max(msg::TimeSource) { return 0xff; }
  static constexpr uint64_t enum_max(DaemonKind) { return kDaemonKinds - 1; }
  static constexpr uint64_t enum_max(Liveness) { return static_cast<uint64_t>(Liveness::down); }
  BytesView bytes_or_text();
  void read_pair_of_words(uint64_t* high, uint64_t* low);

  MsgpackReader& reader_;
  const SharedBytes& owner_;
};

}  // namespace kv
