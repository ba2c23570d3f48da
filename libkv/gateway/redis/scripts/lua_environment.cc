// Redis has added read-only tables to its copy of Lua. Here a script gets an empty *view* in place
// of such a table. The view's metatable reads from the real table, and refuses writes. The
// functions that ignore metatables are wrapped, so that they treat a view as Redis would its table.
//
// The interpreter's own globals are the real table. Only compiled chunks get its view.
#include "libkv/gateway/redis/scripts/lua_environment.h"

#include <algorithm>
#include <array>
#include <initializer_list>
#include <utility>

#include "libkv/gateway/redis/scripts/lua_buffer.h"
#include "libkv/gateway/redis/scripts/lua_sandbox.h"

namespace kv::redis {

namespace {
namespace environment {

/// The places in Lua's registry.
enum Slot : int { kGlobalsView = 1, kOpenRedis, kRandomState };

constexpr const char* kReadOnly = "Attempt to modify a readonly table";
/// A match recurses once for each quantifier, with about 100 bytes of the C stack.
constexpr size_t kQuantifiersMax = 5000;

void set_function(lua_State* lua, const char* name, lua_CFunction function) {
  lua_pushcfunction(lua, function);
  lua_setfield(lua, -2, name);
}

/// Replaces functions of the table on top. The wrapper ends with call_wrapped().
void wrap(lua_State* lua, std::initializer_list<const char*> names, lua_CFunction wrapper) {
  for (const char* name : names) {
    lua_getfield(lua, -1, name);
    lua_pushcclosure(lua, wrapper, 1);
    lua_setfield(lua, -2, name);
  }
}

/// The function runs in the wrapper's frame, so its errors have the usual name and position.
int call_wrapped(lua_State* lua) {
  return lua_tocfunction(lua, lua_upvalueindex(1))(lua);
}

// Views.

int refuse_assignment(lua_State* lua) {
  raise_error(lua, kReadOnly);
}

/// Replaces the table on top with a view of it.
void make_view(lua_State* lua) {
  lua_newtable(lua);
  lua_createtable(lua, 0, 2);
  lua_pushvalue(lua, -3);
  lua_setfield(lua, -2, "__index");
  set_function(lua, "__newindex", refuse_assignment);
  lua_setmetatable(lua, -2);
  lua_replace(lua, -2);
}

bool is_view(lua_State* lua, int index) {
  if (luaL_getmetafield(lua, index, "__newindex") == 0) return false;
  const bool refuses = lua_tocfunction(lua, -1) == refuse_assignment;
  lua_pop(lua, 1);
  return refuses;
}

/// REQUIRES: `index` is positive.
bool is_globals_view(lua_State* lua, int index) {
  lua_rawgeti(lua, LUA_REGISTRYINDEX, kGlobalsView);
  const bool is_equal = lua_rawequal(lua, index, -1) != 0;
  lua_pop(lua, 1);
  return is_equal;
}

void open_all_libraries(lua_State* lua);

/// Wraps a function that reads the table in its first argument.
int read_through_view(lua_State* lua) {
  if (is_view(lua, 1)) {
    if (is_globals_view(lua, 1)) open_all_libraries(lua);
    luaL_getmetafield(lua, 1, "__index");
    lua_replace(lua, 1);
  }
  return call_wrapped(lua);
}

/// Wraps a function that changes the table in its first argument.
int refuse_view(lua_State* lua) {
  if (!is_view(lua, 1)) return call_wrapped(lua);
  lua_pushstring(lua, kReadOnly);
  return lua_error(lua);
}

int find_global(lua_State* lua);

/// Wraps getmetatable(), which must not return a real table behind a view.
int get_metatable(lua_State* lua) {
  if (lua_type(lua, 1) == LUA_TSTRING) {
    lua_newtable(lua);
    lua_getglobal(lua, LUA_STRLIBNAME);
    lua_setfield(lua, -2, "__index");
  } else if (!is_view(lua, 1)) {
    return call_wrapped(lua);
  } else if (is_globals_view(lua, 1)) {
    lua_newtable(lua);
    set_function(lua, "__index", find_global);
  } else {
    lua_pushnil(lua);
    return 1;
  }
  make_view(lua);
  return 1;
}

// The base library.

/// As in Redis, it turns the table that redis.call() raises into its text.
int protected_call(lua_State* lua) {
  luaL_checkany(lua, 1);
  const bool succeeds = lua_pcall(lua, lua_gettop(lua) - 1, LUA_MULTRET, 0) == 0;
  luaL_checkstack(lua, 2, "too many results");
  if (!succeeds && lua_istable(lua, 1)) {
    lua_getfield(lua, 1, "err");
    if (lua_isstring(lua, 2) != 0) lua_replace(lua, 1);
  }
  lua_pushboolean(lua, succeeds ? 1 : 0);
  lua_insert(lua, 1);
  return lua_gettop(lua);
}

int unpack_list(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  const int64_t first = luaL_optint(lua, 2, 1);
  const int64_t last = luaL_optint(lua, 3, static_cast<lua_Integer>(lua_objlen(lua, 1)));
  const int64_t count = std::max<int64_t>(last - first + 1, 0);
  if (count > LUAI_MAXCSTACK || lua_checkstack(lua, static_cast<int>(count)) == 0)
    raise_error(lua, "too many results to unpack");
  for (int64_t i = first; i <= last; ++i) lua_rawgeti(lua, 1, static_cast<int>(i));
  return static_cast<int>(count);
}

/// Returns nil and the message that is on top.
int return_failure(lua_State* lua) {
  lua_pushnil(lua);
  lua_insert(lua, -2);
  return 2;
}

int return_compiled(lua_State* lua, BytesView text, const char* name) {
  if (text.size() > kScriptBytesMax) raise_script_too_large(lua);
  return load_text(lua, text, name) == 0 ? 1 : return_failure(lua);
}

int load_string(lua_State* lua) {
  const BytesView text = bytes_argument(lua, 1);
  return return_compiled(lua, text, luaL_optstring(lua, 2, text.data()));
}

int load_pieces(lua_State* lua) {
  const char* name = luaL_optstring(lua, 2, "=(load)");
  luaL_checktype(lua, 1, LUA_TFUNCTION);
  LuaBuffer text(lua);
  for (; text.size() <= kScriptBytesMax; lua_pop(lua, 1)) {
    lua_pushvalue(lua, 1);
    if (lua_pcall(lua, 0, 1, 0) != 0) return return_failure(lua);
    if (!lua_isnil(lua, -1) && lua_isstring(lua, -1) == 0) {
      luaL_where(lua, 1);
      lua_pushliteral(lua, "reader function must return a string");
      lua_concat(lua, 2);
      return return_failure(lua);
    }
    if (bytes_at(lua, -1).empty()) break;
    text.add(bytes_at(lua, -1));
  }
  text.push();
  return return_compiled(lua, bytes_at(lua, -1), name);
}

/// Changes the base library, which is on top.
void restrict_base(lua_State* lua) {
  for (const char* name : {"dofile", "loadfile", "print", "getfenv", "setfenv", "newproxy"}) {
    lua_pushnil(lua);
    lua_setfield(lua, -2, name);
  }
  set_function(lua, "pcall", protected_call);
  set_function(lua, "unpack", unpack_list);
  set_function(lua, "loadstring", load_string);
  set_function(lua, "load", load_pieces);
  wrap(lua, {"rawget", "next"}, read_through_view);
  wrap(lua, {"rawset", "setmetatable"}, refuse_view);
  wrap(lua, {"getmetatable"}, get_metatable);
  // pairs() returns the function in its upvalue.
  lua_getfield(lua, -1, "pairs");
  lua_getfield(lua, -2, "next");
  lua_pushcclosure(lua, lua_tocfunction(lua, -2), 1);
  lua_setfield(lua, -3, "pairs");
  lua_pop(lua, 1);
}

// The other libraries of Lua.

/// Wraps a function whose second argument is a pattern.
int check_pattern(lua_State* lua) {
  if (lua_type(lua, 2) == LUA_TSTRING && lua_objlen(lua, 2) > kQuantifiersMax) {
    const auto is_quantifier = [](char c) { return c == '?' || c == '*' || c == '+' || c == '-'; };
    if (std::cmp_greater(std::ranges::count_if(bytes_at(lua, 2), is_quantifier), kQuantifiersMax))
      raise_error(lua, "pattern too complex");
  }
  return call_wrapped(lua);
}

int check_pattern_unless_plain(lua_State* lua) {
  return lua_toboolean(lua, 4) != 0 ? call_wrapped(lua) : check_pattern(lua);
}

int open_string(lua_State* lua) {
  luaopen_string(lua);
  wrap(lua, {"match", "gmatch", "gfind", "gsub"}, check_pattern);
  wrap(lua, {"find"}, check_pattern_unless_plain);
  return 1;
}

int open_table(lua_State* lua) {
  luaopen_table(lua);
  wrap(lua, {"foreach"}, read_through_view);
  wrap(lua, {"insert"}, refuse_view);
  return 1;
}

/// The state has 48 bits, so a number of Lua holds it exactly.
uint64_t set_random_state(lua_State* lua, uint64_t state) {
  state %= uint64_t{1} << 48;
  lua_pushnumber(lua, static_cast<double>(state));
  lua_rawseti(lua, LUA_REGISTRYINDEX, kRandomState);
  return state;
}

/// Redis uses the generator of POSIX's lrand48().
double next_fraction(lua_State* lua) {
  lua_rawgeti(lua, LUA_REGISTRYINDEX, kRandomState);
  const auto state = static_cast<uint64_t>(lua_tonumber(lua, -1));
  lua_pop(lua, 1);
  const uint64_t drawn = set_random_state(lua, state * 0x5'deec'e66d + 11) >> 17;
  return static_cast<double>(drawn % INT32_MAX) / INT32_MAX;
}

int seed_random(lua_State* lua) {
  set_random_state(lua, uint64_t{static_cast<uint32_t>(luaL_checkint(lua, 1))} << 16 | 0x330e);
  return 0;
}

int draw_random(lua_State* lua) {
  const double fraction = next_fraction(lua);
  const int count = lua_gettop(lua);
  if (count > 2) raise_error(lua, "wrong number of arguments");
  if (count == 0) {
    lua_pushnumber(lua, fraction);
    return 1;
  }
  const int64_t lowest = count == 2 ? luaL_checkint(lua, 1) : 1;
  const int64_t highest = luaL_checkint(lua, count);
  luaL_argcheck(lua, lowest <= highest, count, "interval is empty");
  // The width wraps around, as in Redis.
  const auto width = static_cast<int32_t>(highest - lowest + 1);
  lua_pushnumber(lua, std::floor(fraction * width) + static_cast<double>(lowest));
  return 1;
}

int open_math(lua_State* lua) {
  luaopen_math(lua);
  set_function(lua, "random", draw_random);
  set_function(lua, "randomseed", seed_random);
  return 1;
}

int open_redis(lua_State* lua) {
  lua_rawgeti(lua, LUA_REGISTRYINDEX, kOpenRedis);
  return lua_tocfunction(lua, -1)(lua);
}

// The globals.

/// Opening all of these would take longer than most scripts, so each waits until it is named.
constexpr luaL_Reg kLateLibraries[] = {{"redis", open_redis},  {"table", open_table},
                                       {"math", open_math},    {"cjson", open_cjson},
                                       {"bit", open_bit},      {"cmsgpack", open_cmsgpack},
                                       {"struct", open_struct}};

/// Replaces the table on top with a view, and makes that a global.
void publish(lua_State* lua, const char* name) {
  make_view(lua);
  lua_pushvalue(lua, -1);
  lua_setglobal(lua, name);
}

/// The metamethod __index of the real globals.
int find_global(lua_State* lua) {
  if (lua_isstring(lua, 2) == 0)
    raise_error(lua, "the name of a global must be a string or number");
  for (const auto& [name, open] : kLateLibraries) {
    if (bytes_at(lua, 2) != name) continue;
    // A script can call this function itself, when the library is open already.
    lua_pushvalue(lua, 2);
    lua_rawget(lua, LUA_GLOBALSINDEX);
    if (!lua_isnil(lua, -1)) break;
    open(lua);
    publish(lua, name);
    return 1;
  }
  raise_error(lua, "Script attempted to access nonexistent global variable '%s'",
              lua_tostring(lua, 2));
}

void open_all_libraries(lua_State* lua) {
  for (const luaL_Reg& library : kLateLibraries) {
    lua_getglobal(lua, library.name);
    lua_pop(lua, 1);
  }
}

}  // namespace environment
}  // namespace

void open_environment(lua_State* lua, lua_CFunction open_redis, uint64_t seed) {
  using namespace environment;
  const int top = lua_gettop(lua);
  lua_pushcfunction(lua, open_redis);
  lua_rawseti(lua, LUA_REGISTRYINDEX, kOpenRedis);
  set_random_state(lua, seed);
  luaopen_base(lua);
  publish(lua, LUA_COLIBNAME);
  open_string(lua);
  publish(lua, LUA_STRLIBNAME);
  lua_pushvalue(lua, LUA_GLOBALSINDEX);
  restrict_base(lua);
  lua_newtable(lua);
  set_function(lua, "__index", find_global);
  lua_setmetatable(lua, -2);
  publish(lua, "_G");
  lua_rawseti(lua, LUA_REGISTRYINDEX, kGlobalsView);
  lua_settop(lua, top);
}

int load_text(lua_State* lua, BytesView text, const char* name) {
  // Lua recognizes bytecode by its first byte. After a space it is a syntax error, as in Redis.
  std::array<BytesView, 2> pieces = {" ", text};
  const lua_Reader read = [](lua_State*, void* state, size_t* size) {
    auto& [first, second] = *static_cast<std::array<BytesView, 2>*>(state);
    const BytesView piece = std::exchange(first, std::exchange(second, {}));
    *size = piece.size();
    return piece.data();
  };
  lua_pushstring(lua, name);  // This keeps the parser's copy of the name alive.
  const int status = lua_load(lua, read, &pieces, name);
  lua_remove(lua, -2);
  if (status != 0) return status;
  lua_rawgeti(lua, LUA_REGISTRYINDEX, environment::kGlobalsView);
  lua_istable(lua, -1) ? static_cast<void>(lua_setfenv(lua, -2)) : lua_pop(lua, 1);
  return 0;
}

bool is_called_by_pcall(lua_State* lua) {
  lua_Debug frame{};
  if (lua_getstack(lua, 1, &frame) == 0) return false;
  lua_getinfo(lua, "f", &frame);
  const lua_CFunction caller = lua_tocfunction(lua, -1);
  lua_pop(lua, 1);
  return caller == environment::protected_call;
}

}  // namespace kv::redis
