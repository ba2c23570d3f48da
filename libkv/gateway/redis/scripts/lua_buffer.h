// A string that is being built in Lua's memory, so that it counts towards the script's bound and
// needs no destructor. Unlike luaL_Buffer, it lets its user push and pop values meanwhile.
#pragma once

#include <algorithm>
#include <array>
#include <cstring>

#include "libkv/gateway/redis/scripts/lua_libraries.h"

namespace kv::redis {

class LuaBuffer {
 public:
  /// Pushes one value, which must stay in its place while the buffer is used.
  explicit LuaBuffer(lua_State* lua) : lua_(lua), slot_(lua_gettop(lua) + 1) { lua_pushnil(lua); }
  LuaBuffer(const LuaBuffer&) = delete;
  LuaBuffer& operator=(const LuaBuffer&) = delete;

  void add(char byte) { *extend(1) = byte; }
  void add(BytesView bytes) { std::ranges::copy(bytes, extend(bytes.size())); }
  /// Adds `size` bytes of a number. Those beyond the eighth are zero.
  void add_integer(uint64_t bits, size_t size, bool is_big_endian) {
    char* bytes = extend(size);
    for (size_t i = 0; i < size; ++i, bits >>= 8)
      bytes[is_big_endian ? size - 1 - i : i] = static_cast<char>(bits);
  }
  void clear() { size_ = 0; }
  size_t size() const { return size_; }
  /// Pushes the contents as a string.
  void push() const { lua_pushlstring(lua_, bytes_, size_); }

 private:
  char* extend(size_t count) {
    if (count > capacity_ - size_) {
      capacity_ = size_ + count + size_ / 2 + first_.size();
      luaL_checkstack(lua_, 1, "too many nested values");
      bytes_ = static_cast<char*>(std::memcpy(lua_newuserdata(lua_, capacity_), bytes_, size_));
      lua_replace(lua_, slot_);
    }
    size_ += count;
    return bytes_ + size_ - count;
  }

  lua_State* lua_;
  int slot_;
  std::array<char, 256> first_{};
  char* bytes_ = first_.data();
  size_t size_ = 0, capacity_ = first_.size();
};

/// The inverse of LuaBuffer::add_integer().
inline uint64_t integer_in(BytesView bytes, bool is_big_endian) {
  uint64_t bits = 0;
  for (size_t i = 0; i < bytes.size(); ++i)
    bits = bits << 8 | static_cast<uint8_t>(bytes[is_big_endian ? i : bytes.size() - 1 - i]);
  return bits;
}

}  // namespace kv::redis
