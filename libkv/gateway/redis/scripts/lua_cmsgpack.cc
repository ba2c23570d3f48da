// MessagePack without binary and extension types, with the interface of lua-cmsgpack.
//
// Both directions reserve their place on Lua's stack for each value. That also bounds their
// recursion. Redis once overran the stack here (CVE-2018-11218).
#include <bit>

#include "libkv/gateway/redis/scripts/lua_buffer.h"

namespace kv::redis {

namespace {
namespace cmsgpack {

/// A table that lies deeper is written as nil, which also ends cycles.
constexpr int kTableDepthMax = 16;

/// Each tag from kUint8 on is followed by those for twice as many bytes.
enum Tag : uint8_t {
  kShortMap = 0x80,
  kShortArray = 0x90,
  kShortString = 0xa0,
  kNil = 0xc0,
  kFalse = 0xc2,
  kTrue = 0xc3,
  kFloat = 0xca,
  kDouble = 0xcb,
  kUint8 = 0xcc,
  kInt8 = 0xd0,
  kString8 = 0xd9,
  kArray16 = 0xdc,
  kMap16 = 0xde,
  kShortNegative = 0xe0,
};

class Packer {
 public:
  explicit Packer(lua_State* lua) : lua_(lua), out_(lua) {}

  /// Adds the value on top of the stack, and pops it.
  void add_value(int depth) {
    const int type = lua_type(lua_, -1);
    if (type == LUA_TNUMBER) {
      add_number(lua_tonumber(lua_, -1));
    } else if (type == LUA_TSTRING) {
      const BytesView text = bytes_at(lua_, -1);
      text.size() < 32 ? add_tag(kShortString + text.size()) : add_sized(kString8, 1, text.size());
      out_.add(text);
    } else if (type == LUA_TTABLE && depth < kTableDepthMax) {
      add_table(depth);
    } else {
      add_tag(type != LUA_TBOOLEAN ? kNil : lua_toboolean(lua_, -1) != 0 ? kTrue : kFalse);
    }
    lua_pop(lua_, 1);
  }
  void push() const { out_.push(); }

 private:
  void add_tag(uint64_t tag, uint64_t bits = 0, size_t size = 0) {
    out_.add(static_cast<char>(tag));
    out_.add_integer(bits, size, true);
  }

  /// Uses the first of a series of tags that can hold the number. `tag` is for `size` bytes.
  void add_sized(uint64_t tag, size_t size, uint64_t bits, bool is_negative = false) {
    const uint64_t magnitude = is_negative ? ~bits << 1 : bits;
    for (; size < 8 && magnitude >> 8 * size != 0; size *= 2) ++tag;
    add_tag(tag, bits, size);
  }

  void add_number(double number) {
    const int64_t whole = truncated(number);
    const auto bits = static_cast<uint64_t>(whole);
    const auto narrow = static_cast<float>(number);
    if (static_cast<double>(whole) == number) {
      if (whole >= -32 && whole < 128) return add_tag(bits);
      return add_sized(whole < 0 ? kInt8 : kUint8, 1, bits, whole < 0);
    }
    if (narrow == number) return add_tag(kFloat, std::bit_cast<uint32_t>(narrow), 4);
    add_tag(kDouble, std::bit_cast<uint64_t>(number), 8);
  }

  /// A table is an array if its keys are the numbers from 1 to their count.
  void add_table(int depth) {
    luaL_checkstack(lua_, 4, "too many nested values");
    size_t count = 0;
    double highest = 0;
    for (lua_pushnil(lua_); lua_next(lua_, -2) != 0; lua_pop(lua_, 1), ++count) {
      const double key = lua_type(lua_, -2) == LUA_TNUMBER ? lua_tonumber(lua_, -2) : 0;
      highest = key >= 1 && key == std::floor(key) ? std::max(highest, key) : HUGE_VAL;
    }
    if (highest == static_cast<double>(count)) {
      count < 16 ? add_tag(kShortArray + count) : add_sized(kArray16, 2, count);
      for (size_t i = 1; i <= count; ++i) {
        lua_rawgeti(lua_, -1, static_cast<int>(i));
        add_value(depth + 1);
      }
      return;
    }
    count < 16 ? add_tag(kShortMap + count) : add_sized(kMap16, 2, count);
    for (lua_pushnil(lua_); lua_next(lua_, -2) != 0;) {
      lua_pushvalue(lua_, -2);
      add_value(depth + 1);
      add_value(depth + 1);
    }
  }

  lua_State* lua_;
  LuaBuffer out_;
};

class Unpacker {
 public:
  Unpacker(lua_State* lua, BytesView bytes) : lua_(lua), rest_(bytes) {}

  size_t bytes_left() const { return rest_.size(); }

  void push_value() {
    const auto tag = static_cast<int>(take_integer(1));
    luaL_checkstack(lua_, 1,
                    "too many return values at once; use unpack_one or unpack_limit instead.");
    const auto is_among = [tag](int first, int count) {
      return tag >= first && tag < first + count;
    };
    if (tag < kShortMap || tag >= kShortNegative)
      return lua_pushnumber(lua_, static_cast<int8_t>(tag));
    if (tag < kShortString) return push_table(tag % 16, tag < kShortArray);
    if (tag < kNil) return push_bytes(lua_, take(tag % 32));
    if (tag == kNil) return lua_pushnil(lua_);
    if (is_among(kFalse, 2)) return lua_pushboolean(lua_, tag - kFalse);
    if (tag == kFloat)
      return lua_pushnumber(lua_, std::bit_cast<float>(static_cast<uint32_t>(take_integer(4))));
    if (tag == kDouble) return lua_pushnumber(lua_, std::bit_cast<double>(take_integer(8)));
    if (is_among(kUint8, 4)) return push_integer(1 << (tag - kUint8), false);
    if (is_among(kInt8, 4)) return push_integer(1 << (tag - kInt8), true);
    if (is_among(kString8, 3)) return push_bytes(lua_, take(take_integer(1 << (tag - kString8))));
    if (is_among(kArray16, 4)) return push_table(take_integer(2 << tag % 2), tag >= kMap16);
    raise_error(lua_, "Bad data format in input.");
  }

 private:
  BytesView take(size_t size) {
    if (size > rest_.size()) raise_error(lua_, "Missing bytes in input.");
    const BytesView taken = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return taken;
  }
  uint64_t take_integer(size_t size) { return integer_in(take(size), true); }

  /// As in Redis, an unsigned number of 2^63 or more becomes negative.
  void push_integer(size_t size, bool is_signed) {
    const size_t unused_bits = is_signed ? 64 - 8 * size : 0;
    lua_pushinteger(lua_, static_cast<int64_t>(take_integer(size) << unused_bits) >> unused_bits);
  }

  void push_table(uint64_t count, bool is_map) {
    lua_newtable(lua_);
    luaL_checkstack(lua_, 1, "too many nested values");
    for (uint64_t i = 1; i <= count; ++i) {
      is_map ? push_value() : lua_pushnumber(lua_, static_cast<double>(i));
      push_value();
      lua_rawset(lua_, -3);
    }
  }

  lua_State* lua_;
  BytesView rest_;
};

int pack(lua_State* lua) {
  const int count = lua_gettop(lua);
  luaL_argcheck(lua, count > 0, 0, "MessagePack pack needs input.");
  Packer packer(lua);
  for (int i = 1; i <= count; ++i) {
    lua_pushvalue(lua, i);
    packer.add_value(0);
  }
  packer.push();
  return 1;
}

/// Returns the offset of the remaining bytes, or -1 if there are none, and then at most `limit`
/// values. If the limit and the offset are both 0, it returns all values and no offset.
int unpack_values(lua_State* lua, lua_Integer limit, lua_Integer offset) {
  const BytesView bytes = bytes_argument(lua, 1);
  const auto size = static_cast<lua_Integer>(bytes.size());
  if (offset < 0 || limit < 0)
    raise_error(lua, "Invalid request to unpack with offset of %d and limit of %d.",
                static_cast<int>(offset), static_cast<int>(size));
  if (offset > size)
    raise_error(lua, "Start offset %d greater than input length %d.", static_cast<int>(offset),
                static_cast<int>(size));
  const bool takes_all = limit == 0 && offset == 0;
  lua_settop(lua, 1);
  Unpacker unpacker(lua, bytes.substr(static_cast<size_t>(offset)));
  while (unpacker.bytes_left() > 0 && (takes_all || limit-- > 0)) unpacker.push_value();
  if (!takes_all) {
    const auto left = static_cast<lua_Integer>(unpacker.bytes_left());
    luaL_checkstack(lua, 1, "too many results");
    lua_pushinteger(lua, left == 0 ? -1 : size - left);
    lua_insert(lua, 2);
  }
  return lua_gettop(lua) - 1;
}

int unpack_limit(lua_State* lua) {
  const lua_Integer limit = luaL_checkinteger(lua, 2);
  return unpack_values(lua, limit, luaL_optinteger(lua, 3, 0));
}

constexpr luaL_Reg kFunctions[] = {
    {"pack", pack},
    {"unpack", [](lua_State* lua) { return unpack_values(lua, 0, 0); }},
    {"unpack_one",
     [](lua_State* lua) { return unpack_values(lua, 1, luaL_optinteger(lua, 2, 0)); }},
    {"unpack_limit", unpack_limit},
    {nullptr, nullptr}};

}  // namespace cmsgpack
}  // namespace

int open_cmsgpack(lua_State* lua) {
  lua_newtable(lua);
  luaL_register(lua, nullptr, cmsgpack::kFunctions);
  return 1;
}

}  // namespace kv::redis
