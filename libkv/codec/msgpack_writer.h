// Writes msgpack (github.com/msgpack/msgpack, spec.md) with msgpack-cxx's packer, into a buffer
// that it owns. The packer always takes the shortest form, so equal values give equal bytes. Not
// thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>

// Programs that embed the client include this header, and need not have Boost.
#ifndef MSGPACK_NO_BOOST
#define MSGPACK_NO_BOOST
#endif
#include <msgpack/pack.hpp>

#include "libkv/base/bytes.h"

namespace kv {

class MsgpackWriter {
 public:
  MsgpackWriter() = default;
  /// Allocates once if no more than `expected_bytes` are written.
  explicit MsgpackWriter(size_t expected_bytes) { buffer_.reserve(expected_bytes); }

  void nil() { Packer(*this).pack_nil(); }
  [[gnu::flatten]] void boolean(bool value) {
    value ? Packer(*this).pack_true() : Packer(*this).pack_false();
  }
  /// Most numbers of a message are small. For those the packer's code shrinks to one store.
  [[gnu::always_inline]] void unsigned_integer(uint64_t value) {
    value < 0x80 ? small_unsigned(value) : long_unsigned(value);
  }
  void integer(int64_t value);
  void real(double value);  ///< Always 64 bits.
  void text(BytesView value);
  void bytes(BytesView value);
  /// `count` values follow.
  void array(size_t count);
  /// `count` pairs of values follow.
  void map(size_t count);
  /// Appends bytes that are msgpack already.
  void encoded(BytesView value);

  /// Valid until the next write.
  BytesView written() const { return {buffer_.data(), size_}; }
  /// Returns the written bytes without a copy. The writer is empty again.
  std::string take();
  /// The writer is empty again. It keeps its room, unless that is large.
  void clear();

 private:
  using Packer = msgpack::packer<MsgpackWriter>;
  friend Packer;

  /// The packer's way out. It writes at most nine bytes at a time here.
  [[gnu::always_inline]] void write(const char* data, size_t size) {
    if (buffer_.size() - size_ < size) grow(size);
    std::memcpy(buffer_.data() + size_, data, size);
    size_ += size;
  }
  [[gnu::flatten]] void small_unsigned(uint64_t value) {
    Packer(*this).pack_uint8(static_cast<uint8_t>(value & 0x7f));
  }
  void long_unsigned(uint64_t value);
  void grow(size_t bytes);

  std::string buffer_;  ///< Longer than size_, so that most writes are plain stores.
  size_t size_ = 0;
};

}  // namespace kv
