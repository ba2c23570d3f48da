// The libraries that Redis adds to Lua. Each function pushes a new table with one library.
//
// The sandbox may stop a script at any point, with longjmp. So these libraries take all their
// memory from Lua, and have no objects with destructors. Debian's lua-cjson does not qualify,
// because it calls malloc. It and lua-bitop also have overflows that Redis has fixed in its copies
// (CVE-2022-24834, CVE-2024-31449).
//
// Results and error messages are those of Redis 7.0 on x86-64, also where C leaves them undefined.
#pragma once

#include <cmath>
#include <cstdint>
#include <cstdlib>

#include <lua.hpp>

#include "libkv/base/bytes.h"

namespace kv::redis {

int open_bit(lua_State* lua);
int open_cjson(lua_State* lua);
int open_cmsgpack(lua_State* lua);
int open_struct(lua_State* lua);
/// Pushes those parts of the table `redis` that do not depend on the script's run.
int open_redis_basics(lua_State* lua);

/// Pushes Redis's form of an error: a table whose field `err` has a code and a message.
void push_error_table(lua_State* lua, BytesView text);
/// Raises such a table.
[[noreturn]] void raise_error_table(lua_State* lua, BytesView text);

/// Raises an error with the script's position. The format is that of lua_pushfstring().
template <typename... Values>
[[noreturn]] void raise_error(lua_State* lua, const char* format, Values... values) {
  luaL_error(lua, format, values...);
  std::abort();
}

inline void push_bytes(lua_State* lua, BytesView bytes) {
  lua_pushlstring(lua, bytes.empty() ? "" : bytes.data(), bytes.size());
}

/// The view is valid while the value stays on the stack. It is empty unless the value is a string
/// or a number.
inline BytesView bytes_at(lua_State* lua, int index) {
  size_t size = 0;
  const char* bytes = lua_tolstring(lua, index, &size);
  return {bytes, size};
}

/// Raises an error unless the argument is a string or a number. A zero byte follows the view.
inline BytesView bytes_argument(lua_State* lua, int index) {
  size_t size = 0;
  const char* bytes = luaL_checklstring(lua, index, &size);
  return {bytes, size};
}

/// Drops the fraction. A number that does not fit gives the lowest integer.
inline int64_t truncated(double number) {
  return std::abs(number) < 0x1p63 ? static_cast<int64_t>(number) : INT64_MIN;
}

}  // namespace kv::redis
