#include "libkv/codec/msgpack_writer.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <utility>

#include "libkv/base/assert.h"
#include "libkv/base/byte_coding.h"

namespace kv {

namespace {
constexpr uint64_t kLengthMax = 0xffff'ffff;  // Of the format.
constexpr size_t kAheadBytes = 512;           // The buffer is lengthened in such steps.
constexpr size_t kKeptBytesMax = 64u << 10;
}  // namespace

void MsgpackWriter::grow(size_t bytes) {
  const size_t needed = size_ + bytes;
  const size_t wanted = needed + kAheadBytes;
  buffer_.resize(needed <= buffer_.capacity() ? std::min(wanted, buffer_.capacity()) : wanted);
}

std::string MsgpackWriter::take() {
  buffer_.resize(std::exchange(size_, 0));
  return std::exchange(buffer_, {});
}

void MsgpackWriter::clear() {
  size_ = 0;
  if (buffer_.capacity() > kKeptBytesMax) std::string().swap(buffer_);
}

void MsgpackWriter::encoded(BytesView value) {
  if (value.size() <= buffer_.size() - size_) {
    value.copy(buffer_.data() + size_, value.size());
  } else {
    buffer_.resize(size_);
    make_room(buffer_, value.size());
    buffer_.append(value);
  }
  size_ += value.size();
}

inline void MsgpackWriter::number(unsigned lead, uint64_t value, unsigned width) {
  static_assert(std::endian::native == std::endian::little);
  if (buffer_.size() - size_ <= sizeof(value)) grow(1 + sizeof(value));
  char* const at = buffer_.data() + size_;
  size_ += 1 + width;
  *at = static_cast<char>(lead);
  store_word(at + 1, __builtin_bswap64(value << (64 - 8 * width)));
}

void MsgpackWriter::long_unsigned(uint64_t value) {
  if (value <= 0xff) {
    number(0xcc, value, 1);
  } else if (value <= 0xffff) {
    number(0xcd, value, 2);
  } else if (value <= 0xffff'ffff) {
    number(0xce, value, 4);
  } else {
    number(0xcf, value, 8);
  }
}

void MsgpackWriter::negative_integer(int64_t value) {
  const auto bits = static_cast<uint64_t>(value);
  if (value >= -32) {
    byte(static_cast<unsigned>(bits & 0xff));
  } else if (value >= INT8_MIN) {
    number(0xd0, bits, 1);
  } else if (value >= INT16_MIN) {
    number(0xd1, bits, 2);
  } else if (value >= INT32_MIN) {
    number(0xd2, bits, 4);
  } else {
    number(0xd3, bits, 8);
  }
}

void MsgpackWriter::real(double value) {
  uint64_t bits = 0;
  static_assert(sizeof(bits) == sizeof(value));
  std::memcpy(&bits, &value, sizeof(bits));
  number(0xcb, bits, 8);
}

void MsgpackWriter::text(BytesView value) {
  const size_t size = value.size();
  KV_ASSERT(size <= kLengthMax);
  if (size < 32) {
    byte(0xa0 | static_cast<unsigned>(size));
  } else if (size <= 0xff) {
    number(0xd9, size, 1);
  } else if (size <= 0xffff) {
    number(0xda, size, 2);
  } else {
    number(0xdb, size, 4);
  }
  encoded(value);
}

void MsgpackWriter::bytes(BytesView value) {
  const size_t size = value.size();
  KV_ASSERT(size <= kLengthMax);
  if (size <= 0xff) {
    number(0xc4, size, 1);
  } else if (size <= 0xffff) {
    number(0xc5, size, 2);
  } else {
    number(0xc6, size, 4);
  }
  encoded(value);
}

void MsgpackWriter::long_count(unsigned lead, size_t count) {
  KV_ASSERT(count <= kLengthMax);
  count <= 0xffff ? number(lead, count, 2) : number(lead + 1, count, 4);
}

}  // namespace kv
