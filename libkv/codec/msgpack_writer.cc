#include "libkv/codec/msgpack_writer.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>
#include <utility>

#include "libkv/base/assert.h"
#include "libkv/base/byte_coding.h"

namespace kv {

namespace {

constexpr size_t kAheadBytes = 512;  // The buffer is lengthened in such steps.
constexpr size_t kKeptBytesMax = 64u << 10;

uint32_t length_of(size_t size) {
  KV_ASSERT(size <= UINT32_MAX);  // The format has no longer one.
  return static_cast<uint32_t>(size);
}

}  // namespace

[[gnu::noinline]] void MsgpackWriter::grow(size_t bytes) {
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

[[gnu::flatten]] void MsgpackWriter::long_unsigned(uint64_t value) {
  Packer(*this).pack_uint64(value);
}

[[gnu::flatten]] void MsgpackWriter::integer(int64_t value) {
  Packer(*this).pack_int64(value);
}

/// The packer of msgpack-cxx 4 writes a whole number as an integer, which would change its type.
void MsgpackWriter::real(double value) {
  std::array<char, 1 + sizeof(value)> bytes = {'\xcb'};
  store_big_endian(bytes.data() + 1, std::bit_cast<uint64_t>(value));
  write(bytes.data(), bytes.size());
}

[[gnu::flatten]] void MsgpackWriter::text(BytesView value) {
  Packer(*this).pack_str(length_of(value.size()));
  encoded(value);
}

[[gnu::flatten]] void MsgpackWriter::bytes(BytesView value) {
  Packer(*this).pack_bin(length_of(value.size()));
  encoded(value);
}

[[gnu::flatten]] void MsgpackWriter::array(size_t count) {
  Packer(*this).pack_array(length_of(count));
}

void MsgpackWriter::map(size_t count) {
  Packer(*this).pack_map(length_of(count));
}

}  // namespace kv
