// Writes msgpack (github.com/msgpack/msgpack, spec.md) into a buffer that it owns: always the
// shortest form, so equal values give equal bytes. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "libkv/base/bytes.h"

namespace kv {

class MsgpackWriter {
 public:
  MsgpackWriter() = default;
  /// Allocates once if no more than `expected_bytes` are written.
  explicit MsgpackWriter(size_t expected_bytes) { buffer_.reserve(expected_bytes); }

  void nil() { byte(0xc0); }
  [[gnu::always_inline]] void boolean(bool value) { byte(value ? 0xc3 : 0xc2); }
  [[gnu::always_inline]] void unsigned_integer(uint64_t value) {
    value < 0x80 ? byte(value) : long_unsigned(value);
  }
  void integer(int64_t value) {
    value >= 0 ? unsigned_integer(static_cast<uint64_t>(value)) : negative_integer(value);
  }
  void real(double value);  ///< Always 64 bits.
  void text(BytesView value);
  void bytes(BytesView value);
  /// `count` values follow.
  [[gnu::always_inline]] void array(size_t count) {
    count < 16 ? byte(0x90 | count) : long_count(0xdc, count);
  }
  /// `count` pairs of values follow.
  void map(size_t count) { count < 16 ? byte(0x80 | count) : long_count(0xde, count); }
  /// Appends bytes that are msgpack already.
  void encoded(BytesView value);

  /// Valid until the next write.
  BytesView written() const { return {buffer_.data(), size_}; }
  /// Returns the written bytes without a copy. The writer is empty again.
  std::string take();
  /// The writer is empty again. It keeps its room, unless that is large.
  void clear();

 private:
  [[gnu::always_inline]] void byte(uint64_t value) {
    if (size_ == buffer_.size()) grow(1);
    buffer_[size_++] = static_cast<char>(value);
  }
  void long_unsigned(uint64_t value);
  void negative_integer(int64_t value);
  /// `lead` is that of the 16-bit form; the 32-bit form has the next one.
  void long_count(unsigned lead, size_t count);
  /// `lead`, then the value's lowest `width` bytes in network order.
  void number(unsigned lead, uint64_t value, unsigned width);
  void grow(size_t bytes);

  std::string buffer_;  ///< Longer than size_, so that most writes are plain stores.
  size_t size_ = 0;
};

}  // namespace kv
