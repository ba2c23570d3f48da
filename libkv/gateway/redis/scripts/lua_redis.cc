// The functions and constants of the table `redis` that do not depend on the script's run.
#include <algorithm>
#include <utility>

#include "libkv/gateway/redis/scripts/lua_libraries.h"

namespace kv::redis {

namespace {
namespace redis_table {

constexpr int kLogWarning = 3, kReplicateAll = 3;

template <bool kIsError>
int make_reply(lua_State* lua) {
  if (lua_gettop(lua) != 1 || lua_type(lua, 1) != LUA_TSTRING) {
    push_error_table(lua, "ERR wrong number or type of arguments");
  } else if (kIsError) {
    const BytesView text = lua_tostring(lua, 1);
    push_error_table(lua, text.substr(text.starts_with('-') ? 1 : 0));
  } else {
    lua_newtable(lua);
    lua_pushvalue(lua, 1);
    lua_setfield(lua, -2, "ok");
  }
  return 1;
}

/// It only checks its arguments: a script may run several times, and must not fill the log.
int log(lua_State* lua) {
  if (lua_gettop(lua) < 2)
    raise_error_table(lua, "ERR redis.log() requires two arguments or more.");
  if (lua_isnumber(lua, 1) == 0)
    raise_error_table(lua, "ERR First argument must be a number (log level).");
  const int64_t level = truncated(lua_tonumber(lua, 1));
  if (level < 0 || level > kLogWarning) raise_error_table(lua, "ERR Invalid debug level.");
  return 0;
}

/// It only checks its argument, because kv replicates every write.
int set_replication(lua_State* lua) {
  if (lua_gettop(lua) != 1) raise_error_table(lua, "ERR redis.set_repl() requires two arguments.");
  const int64_t flags = truncated(lua_tonumber(lua, 1));
  if (flags < 0 || flags > kReplicateAll)
    raise_error_table(
        lua, "ERR Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.");
  return 0;
}

int check_permission(lua_State* lua) {
  raise_error_table(lua, "ERR kv-redis does not have redis.acl_check_cmd()");
}

template <int kValue>
int return_boolean(lua_State* lua) {
  lua_pushboolean(lua, kValue);
  return 1;
}

constexpr luaL_Reg kFunctions[] = {{"error_reply", make_reply<true>},
                                   {"status_reply", make_reply<false>},
                                   {"log", log},
                                   {"set_repl", set_replication},
                                   {"acl_check_cmd", check_permission},
                                   {"replicate_commands", return_boolean<1>},
                                   {"breakpoint", return_boolean<0>},
                                   {"debug", [](lua_State*) { return 0; }},
                                   {nullptr, nullptr}};

constexpr std::pair<const char*, int> kConstants[] = {{"LOG_DEBUG", 0},
                                                      {"LOG_VERBOSE", 1},
                                                      {"LOG_NOTICE", 2},
                                                      {"LOG_WARNING", kLogWarning},
                                                      {"REPL_NONE", 0},
                                                      {"REPL_AOF", 1},
                                                      {"REPL_SLAVE", 2},
                                                      {"REPL_REPLICA", 2},
                                                      {"REPL_ALL", kReplicateAll},
                                                      {"REDIS_VERSION_NUM", 0x07'00'0f}};

}  // namespace redis_table
}  // namespace

int open_redis_basics(lua_State* lua) {
  lua_createtable(lua, 0, 32);
  luaL_register(lua, nullptr, redis_table::kFunctions);
  for (const auto& [name, value] : redis_table::kConstants) {
    lua_pushinteger(lua, value);
    lua_setfield(lua, -2, name);
  }
  lua_pushliteral(lua, "7.0.15");
  lua_setfield(lua, -2, "REDIS_VERSION");
  return 1;
}

void push_error_table(lua_State* lua, BytesView text) {
  // A single word is taken for the message.
  const size_t space = text.find(' ');
  BytesView message = space == BytesView::npos ? text : text.substr(space + 1);
  message.remove_prefix(std::min(message.find_first_not_of("\r\n"), message.size()));
  lua_newtable(lua);
  push_bytes(lua, space == BytesView::npos ? "ERR " : text.substr(0, space + 1));
  push_bytes(lua, message.substr(0, message.find_last_not_of("\r\n") + 1));
  lua_concat(lua, 2);
  lua_setfield(lua, -2, "err");
}

void raise_error_table(lua_State* lua, BytesView text) {
  push_error_table(lua, text);
  lua_error(lua);
  std::abort();
}

}  // namespace kv::redis
