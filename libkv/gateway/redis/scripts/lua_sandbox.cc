// Lua reports errors by longjmp, and so does the time bound. Neither runs destructors, so no
// function that calls into Lua owns an object; they all live in ScriptRun.
#include "libkv/gateway/redis/scripts/lua_sandbox.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <cmath>
#include <csetjmp>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <memory>

#include <lua.hpp>
#include <sha1.h>
#include <unistd.h>

#include "libkv/base/assert.h"
#include "libkv/gateway/redis/scripts/lua_sources.h"

namespace kv::redis {

namespace {

/// Plain Lua runs these in a small part of a millisecond. So a loop that never ends is stopped
/// early.
constexpr int kInstructionsPerMillisecond = 10'000;
constexpr int kReplyDepthMax = 32;

enum class Bound : uint8_t { none, time, instructions, memory, reply };

int instructions_max(const ScriptBounds& bounds) {
  return static_cast<int>(bounds.time / 1ms) * kInstructionsPerMillisecond;
}

std::string bound_text(Bound bound, const ScriptBounds& bounds) {
  if (bound == Bound::time) return std::to_string(bounds.time / 1ms) + " ms of processor time";
  if (bound == Bound::instructions)
    return std::to_string(instructions_max(bounds)) + " instructions";
  if (bound == Bound::memory) return std::to_string(bounds.bytes >> 20) + "MiB of memory";
  return "32 levels or 32MiB in its reply";
}

/// Precedes each of Lua's allocations, so that all can be freed without running Lua again.
struct alignas(16) Block {
  Block* previous;
  Block* next;
};

using Chunks = std::map<BytesView, std::string>;

struct ScriptRun {
  const ScriptCall* call = nullptr;
  KeySet* keys = nullptr;
  bool only_compiles = false, is_read_only = false, has_written = false;
  const Chunks* chunks = nullptr;
  lua_CFunction pcall = nullptr;

  Block blocks{&blocks, &blocks};
  size_t memory = 0;
  sigjmp_buf escape{};
  Bound exceeded = Bound::none;  ///< The bound at which it was stopped.

  Arguments arguments;  ///< Of the present redis.call().
  Reply called;         ///< Its reply.
  bool catches_errors = false;
  std::string text;
  Reply result;
  size_t result_bytes = 0;
};

ScriptRun* running = nullptr;
/// Set only while Lua's own code runs, which may be left at any point.
volatile std::sig_atomic_t may_escape = 0;

volatile std::sig_atomic_t time_is_over = 0;

[[noreturn]] void stop_script(Bound bound) {
  may_escape = 0;
  running->exceeded = bound;
  siglongjmp(running->escape, 1);  // NOLINT(cert-err52-cpp): Lua is C, and has no other way out.
}

/// Runs C++ code, or the allocator, which the time bound must not interrupt.
template <typename Work>
void uninterrupted_by_timer(Work work) {
  const std::sig_atomic_t before = may_escape;
  may_escape = 0;
  std::atomic_signal_fence(std::memory_order_seq_cst);
  work();
  std::atomic_signal_fence(std::memory_order_seq_cst);
  may_escape = before;
  if (before != 0 && time_is_over != 0) stop_script(Bound::time);
}

/// The timer repeats, in case its first signal comes at a moment when the script cannot be left.
void set_timer(Duration time) {
  static timer_t timer = [] {
    struct sigaction action {};
    action.sa_handler = [](int) {
      time_is_over = 1;
      if (may_escape != 0) stop_script(Bound::time);
    };
    action.sa_flags = SA_RESTART | SA_NODEFER;
    sigevent event{};
    event.sigev_notify = SIGEV_THREAD_ID;
    event.sigev_signo = SIGVTALRM;
    event._sigev_un._tid = ::gettid();
    timer_t made{};
    KV_ASSERT(::sigaction(SIGVTALRM, &action, nullptr) == 0);
    KV_ASSERT(::timer_create(CLOCK_THREAD_CPUTIME_ID, &event, &made) == 0);
    return made;
  }();
  const itimerspec times{timespec_of(1ms), timespec_of(time)};
  ::timer_settime(timer, 0, &times, nullptr);
}

void link_block(Block* block) {
  *block = {&running->blocks, running->blocks.next};
  block->next->previous = block->previous->next = block;
}

void* allocate(void* /*unused*/, void* old, size_t old_size, size_t size) {
  const size_t held = old != nullptr ? old_size + sizeof(Block) : 0;
  const size_t bytes_max = running->call->bounds.bytes;
  if (size > 0 && (size > bytes_max || running->memory - held + size > bytes_max)) return nullptr;
  Block* block = old != nullptr ? static_cast<Block*>(old) - 1 : nullptr;
  uninterrupted_by_timer([&] {
    if (block != nullptr) {
      block->previous->next = block->next;
      block->next->previous = block->previous;
    }
    if (size == 0) {
      std::free(std::exchange(block, nullptr));
    } else {
      block = static_cast<Block*>(std::realloc(block, sizeof(Block) + size));
      KV_ASSERT(block != nullptr);
      link_block(block);
    }
    running->memory += (size > 0 ? sizeof(Block) + size : 0) - held;
  });
  return block != nullptr ? block + 1 : nullptr;
}

// From the script to its keys.

Reply call_command(ScriptRun& run) {
  const std::string name = lower_case(run.arguments[0]);
  if (name == "ping") return Reply::status("PONG");
  if (name == "echo" && run.arguments.size() == 2) return Reply::bulk(run.arguments[1]);
  // TRYAGAIN would make libraries repeat what the script has written before.
  if (name == "time" && run.keys->absent().now == WallTime() && run.has_written)
    return Reply::error("ERR the cluster's time is disputed: see kv-status");
  if (name == "time") return time_reply(run.keys->absent().now);
  // Redisson announces that it has released a lock. Nobody can subscribe, so nobody receives that.
  if (name == "publish" || name == "spublish")
    return run.arguments.size() == 3 ? Reply::integer(0) : arity_error(name);
  if (name == "scan" || name == "keys")
    return has_arity(name == "scan" ? -2 : 2, run.arguments.size()) ? run.keys->list(run.arguments)
                                                                    : arity_error(name);
  const KeyCommand* command = find_key_command(name);
  if (command == nullptr)
    return Reply::error("ERR Unknown Redis command called from script: kv-redis does not have '" +
                        name.substr(0, 64) + "' in scripts");
  if (auto error = check_arguments(*command, run.arguments)) return *error;
  if (command->writes && run.is_read_only)
    return Reply::error("ERR Write commands are not allowed from read-only scripts.");
  run.has_written = run.has_written || command->writes;
  return run.keys->run(*command, run.arguments,
                       run.catches_errors ? Need::optional : Need::required);
}

/// Calls only those of Lua's functions that cannot fail.
Reply call_with_stack(lua_State* lua, ScriptRun& run) {
  run.arguments.clear();
  const size_t bytes_max = run.call->bounds.bytes;
  size_t bytes = 0;
  for (int i = 1; i <= lua_gettop(lua) && bytes <= bytes_max; ++i) {
    std::array<char, 32> digits{};
    size_t size = 0;
    if (lua_type(lua, i) == LUA_TSTRING) {
      const char* text = lua_tolstring(lua, i, &size);
      run.arguments.emplace_back(text, size);
    } else if (lua_isinteger(lua, i) != 0) {
      run.arguments.push_back(std::to_string(lua_tointeger(lua, i)));
    } else if (lua_type(lua, i) == LUA_TNUMBER) {
      static_cast<void>(std::snprintf(digits.data(), digits.size(), "%.17g", lua_tonumber(lua, i)));
      run.arguments.emplace_back(digits.data());
    } else {
      return Reply::error("ERR Lua redis lib command arguments must be strings or integers");
    }
    bytes += sizeof(std::string) + size;
  }
  if (bytes > bytes_max) return limit_error("the command's arguments are too large");
  if (run.arguments.empty())
    return Reply::error("ERR Please specify at least one argument for this redis lib call");
  return call_command(run);
}

void push_reply(lua_State* lua, const Reply& reply) {
  using enum Reply::Kind;
  luaL_checkstack(lua, 3, nullptr);
  if (reply.kind == null || reply.kind == null_array) return lua_pushboolean(lua, 0);
  if (reply.kind == integer) return lua_pushinteger(lua, reply.number);
  const bool is_string = reply.kind == bulk || reply.kind == real;
  if (!is_string) lua_newtable(lua);
  if (is_string || reply.kind == status || reply.kind == error)
    lua_pushlstring(lua, reply.text.data(), reply.text.size());
  if (reply.kind == status || reply.kind == error)
    lua_setfield(lua, -2, reply.kind == status ? "ok" : "err");
  for (size_t i = 0; i < reply.items.size(); ++i) {
    push_reply(lua, reply.items[i]);
    lua_rawseti(lua, -2, static_cast<lua_Integer>(i) + 1);
  }
}

/// True in pcall(redis.call, ...), with which Symfony tries keys that a Redis Cluster may refuse.
bool is_called_by_pcall(lua_State* lua) {
  lua_Debug frame{};
  if (lua_getstack(lua, 1, &frame) == 0) return false;
  lua_getinfo(lua, "f", &frame);
  const lua_CFunction caller = lua_tocfunction(lua, -1);
  lua_pop(lua, 1);
  return caller == running->pcall;
}

template <bool kRaises>
int redis_call(lua_State* lua) {
  // The collector does not run within a finalizer. A call from there could replace the reply that
  // is being pushed.
  if (lua_gc(lua, LUA_GCISRUNNING) != 1) return luaL_error(lua, "a finalizer cannot call commands");
  running->catches_errors = is_called_by_pcall(lua);
  uninterrupted_by_timer([lua] { running->called = call_with_stack(lua, *running); });
  const bool fails = running->called.is_error();
  push_reply(lua, running->called);
  return kRaises && fails ? lua_error(lua) : 1;
}

template <bool kIsError>
int redis_reply(lua_State* lua) {
  luaL_checkstring(lua, 1);
  lua_newtable(lua);
  lua_pushvalue(lua, 1);
  lua_setfield(lua, -2, kIsError ? "err" : "ok");
  return 1;
}

int redis_sha1hex(lua_State* lua) {
  size_t size = 0;
  const char* text = luaL_checklstring(lua, 1, &size);
  uninterrupted_by_timer([=] { running->text = sha1_hex({text, size}); });
  lua_pushstring(lua, running->text.c_str());
  return 1;
}

// From the script's result to a reply.

void take_text(lua_State* lua, Reply::Kind kind, Reply* reply) {
  size_t size = 0;
  const char* text = lua_tolstring(lua, -1, &size);
  running->result_bytes += size;
  uninterrupted_by_timer([=] { *reply = {kind, 0, std::string(text, size)}; });
}

/// If the table on top has a string under this name, that becomes the reply.
bool take_field(lua_State* lua, const char* name, Reply::Kind kind, Reply* reply) {
  lua_pushstring(lua, name);
  const bool is_there = lua_rawget(lua, -2) == LUA_TSTRING;
  if (is_there) take_text(lua, kind, reply);
  lua_pop(lua, 1);
  return is_there;
}

int64_t integer_on_top(lua_State* lua) {
  if (lua_isinteger(lua, -1) != 0) return lua_tointeger(lua, -1);
  const double number = lua_type(lua, -1) == LUA_TNUMBER ? lua_tonumber(lua, -1) : 1;
  return std::abs(number) < 0x1p63 ? static_cast<int64_t>(number) : INT64_MIN;
}

void take_result(lua_State* lua, int depth, Reply* reply);

/// Pops a value, and appends it to the reply's items.
void take_item(lua_State* lua, int depth, Reply* reply) {
  uninterrupted_by_timer([reply] { reply->items.emplace_back(); });
  take_result(lua, depth + 1, &reply->items.back());
  lua_pop(lua, 1);
}

/// Pushes a field of the table on top, if it has this type.
bool push_field(lua_State* lua, const char* name, int type) {
  lua_pushstring(lua, name);
  if (lua_rawget(lua, -2) == type) return true;
  lua_pop(lua, 1);
  return false;
}

/// Takes a table such as {double = 1.5}, which names a type of RESP3.
bool take_typed_table(lua_State* lua, int depth, Reply* reply) {
  using enum Reply::Kind;
  bool is_taken = true;
  if (push_field(lua, "double", LUA_TNUMBER)) {
    std::array<char, 32> digits{};
    uninterrupted_by_timer([&] {
      static_cast<void>(
          std::snprintf(digits.data(), digits.size(), "%.17g", lua_tonumber(lua, -1)));
      *reply = {real, 0, digits.data()};
    });
  } else if (push_field(lua, "verbatim_string", LUA_TTABLE)) {
    is_taken = take_field(lua, "string", verbatim, reply);
  } else if (const bool is_map = push_field(lua, "map", LUA_TTABLE);
             is_map || push_field(lua, "set", LUA_TTABLE)) {
    reply->kind = is_map ? map : set;
    for (lua_pushnil(lua); lua_next(lua, -2) != 0;) {
      lua_pushvalue(lua, -2);
      take_item(lua, depth, reply);
      is_map ? take_item(lua, depth, reply) : lua_pop(lua, 1);
    }
  } else {
    return take_field(lua, "big_number", big_number, reply);
  }
  lua_pop(lua, 1);
  return is_taken;
}

void take_result(lua_State* lua, int depth, Reply* reply) {
  running->result_bytes += sizeof(Reply);
  if (depth > kReplyDepthMax || running->result_bytes > kReplyBytesMax) stop_script(Bound::reply);
  luaL_checkstack(lua, 5, nullptr);
  const int type = lua_type(lua, -1);
  if (type == LUA_TSTRING) return take_text(lua, Reply::Kind::bulk, reply);
  if (type == LUA_TNUMBER || (type == LUA_TBOOLEAN && lua_toboolean(lua, -1) != 0)) {
    reply->kind = Reply::Kind::integer;
    reply->number = integer_on_top(lua);
  }
  if (type != LUA_TTABLE || take_field(lua, "err", Reply::Kind::error, reply) ||
      take_field(lua, "ok", Reply::Kind::status, reply) || take_typed_table(lua, depth, reply))
    return;
  reply->kind = Reply::Kind::array;
  for (lua_Integer i = 1; lua_rawgeti(lua, -1, i) != LUA_TNIL; ++i) take_item(lua, depth, reply);
  lua_pop(lua, 1);
}

// The script's world.

std::string compile_chunk(BytesView source) {
  std::string bytes;
  lua_State* lua = luaL_newstate();
  KV_ASSERT(luaL_loadbufferx(lua, source.data(), source.size(), "=library", "t") == LUA_OK);
  const lua_Writer append = [](lua_State*, const void* part, size_t size, void* to) {
    static_cast<std::string*>(to)->append(static_cast<const char*>(part), size);
    return 0;
  };
  lua_dump(lua, append, &bytes, 1);
  lua_close(lua);
  return bytes;
}

/// Compiling these would take longer than most scripts, so it is done once.
const Chunks& compiled_chunks() {
  static const Chunks chunks = [] {
    Chunks compiled;
    for (const auto& [name, source] : kLuaSources) compiled[name] = compile_chunk(source);
    return compiled;
  }();
  return chunks;
}

/// Pushes the chunk whose name is on top of the stack, as a function.
int load_chunk(lua_State* lua) {
  const std::string& chunk = running->chunks->at(lua_tostring(lua, -1));
  return luaL_loadbufferx(lua, chunk.data(), chunk.size(), "=library", "b") == LUA_OK
             ? 1
             : lua_error(lua);
}

void set_list(lua_State* lua, const char* name, const Arguments& list) {
  lua_newtable(lua);
  for (size_t i = 0; i < list.size(); ++i) {
    lua_pushlstring(lua, list[i].data(), list[i].size());
    lua_rawseti(lua, -2, static_cast<lua_Integer>(i) + 1);
  }
  lua_setglobal(lua, name);
}

/// Calls the library function in its upvalue with integers in place of floats, as Lua 5.1 would.
/// The first argument is a text, and keeps its fraction. Loops call it too often for the prelude.
int call_with_integers(lua_State* lua) {
  for (int i = 1; i <= lua_gettop(lua); ++i) {
    if (lua_type(lua, i) != LUA_TNUMBER || lua_isinteger(lua, i) != 0) continue;
    const double number = lua_tonumber(lua, i);
    if (!(std::abs(number) < 0x1p63) || (i == 1 && number != std::trunc(number))) continue;
    lua_pushinteger(lua, static_cast<lua_Integer>(number));
    lua_replace(lua, i);
  }
  return lua_tocfunction(lua, lua_upvalueindex(1))(lua);
}

void make_globals(lua_State* lua) {
  luaL_requiref(lua, LUA_GNAME, luaopen_base, 1);
  luaL_requiref(lua, LUA_STRLIBNAME, luaopen_string, 1);
  for (const char* name : {"sub", "rep"}) {
    lua_getfield(lua, -1, name);
    lua_pushcclosure(lua, call_with_integers, 1);
    lua_setfield(lua, -2, name);
  }
  luaL_requiref(lua, LUA_TABLIBNAME, luaopen_table, 1);
  luaL_requiref(lua, LUA_MATHLIBNAME, luaopen_math, 1);
  static constexpr luaL_Reg kRedis[] = {
      {"call", redis_call<true>},         {"pcall", redis_call<false>},
      {"error_reply", redis_reply<true>}, {"status_reply", redis_reply<false>},
      {"sha1hex", redis_sha1hex},         {nullptr, nullptr}};
  lua_newtable(lua);
  luaL_setfuncs(lua, kRedis, 0);
  lua_setglobal(lua, "redis");
  set_list(lua, "KEYS", running->call->keys);
  set_list(lua, "ARGV", running->call->values);
  lua_getglobal(lua, "pcall");
  running->pcall = lua_tocfunction(lua, -1);
  lua_pushliteral(lua, "prelude");
  load_chunk(lua);
  lua_pushinteger(lua, static_cast<lua_Integer>(running->keys->absent().random->next()));
  lua_pushcfunction(lua, load_chunk);
  lua_pushlightuserdata(lua, nullptr);
  lua_call(lua, 3, 0);
}

/// Makes the error on top of the stack the result.
void take_error(lua_State* lua, const char* prefix) {
  if (lua_type(lua, -1) == LUA_TTABLE &&
      take_field(lua, "err", Reply::Kind::error, &running->result))
    return;
  if (lua_isstring(lua, -1) == 0) lua_pushliteral(lua, "the script has failed");
  take_text(lua, Reply::Kind::error, &running->result);
  uninterrupted_by_timer([prefix] { running->result.text.insert(0, prefix); });
}

int run_protected(lua_State* lua) {
  // A first line such as `#!lua flags=no-writes` is not Lua.
  BytesView source = running->call->source;
  if (source.starts_with("#!")) source.remove_prefix(std::min(source.find('\n'), source.size()));
  if (!running->only_compiles) make_globals(lua);
  int status = luaL_loadbufferx(lua, source.data(), source.size(), "@user_script", "t");
  const bool is_compiled = status == LUA_OK;
  if (is_compiled && running->only_compiles) return 0;
  lua_sethook(
      lua, [](lua_State*, lua_Debug*) { stop_script(Bound::instructions); }, LUA_MASKCOUNT,
      instructions_max(running->call->bounds));
  if (is_compiled) status = lua_pcall(lua, 0, 1, 0);
  if (status == LUA_ERRMEM) return lua_error(lua);
  lua_gc(lua, LUA_GCSTOP);
  if (status == LUA_OK) take_result(lua, 0, &running->result);
  if (status != LUA_OK)
    take_error(lua, is_compiled ? "ERR " : "ERR Error compiling script (new function): ");
  return 0;
}

void run_within_bounds() {
  if (sigsetjmp(running->escape, 0) != 0) return;  // NOLINT(cert-err52-cpp)
  lua_State* lua = lua_newstate(allocate, nullptr);
  may_escape = 1;
  lua_pushcfunction(lua, run_protected);
  if (lua_pcall(lua, 0, 0, 0) != LUA_OK) running->exceeded = Bound::memory;
  may_escape = 0;
}

Reply run_in_sandbox(const ScriptCall& call, KeySet* keys) {
  const auto run = std::make_unique<ScriptRun>();
  run->call = &call;
  run->keys = keys;
  run->chunks = &compiled_chunks();
  const BytesView first_line = call.source.substr(0, call.source.find('\n'));
  run->is_read_only = call.is_read_only || (first_line.starts_with("#!") &&
                                            first_line.find("no-writes") != BytesView::npos);
  run->only_compiles = keys == nullptr;
  if (keys != nullptr) keys->begin_undo();
  const uint64_t refusals = keys != nullptr ? keys->refusals() : 0;
  running = run.get();
  time_is_over = 0;
  set_timer(call.bounds.time);
  run_within_bounds();
  set_timer(Duration::zero());
  running = nullptr;
  for (Block* block = run->blocks.next; block != &run->blocks;)
    std::free(std::exchange(block, block->next));
  if (keys != nullptr)
    keys->end_undo(run->exceeded != Bound::none || limit_of(run->result).has_value() ||
                   (run->result.is_error() && keys->refusals() > refusals));
  if (run->exceeded != Bound::none)
    return limit_error("the script was stopped at its limit of " +
                       bound_text(run->exceeded, call.bounds) + ", and has changed nothing");
  // A script may have caught a refusal, and raised its text again.
  if (limit_of(run->result) && run->result.text.starts_with("ERR "))
    return limit_error(run->result.text.substr(4));
  return std::move(run->result);
}

}  // namespace

Reply run_script(const ScriptCall& call, KeySet& keys) {
  return run_in_sandbox(call, &keys);
}

std::optional<Reply> check_script(BytesView source) {
  Reply reply = run_in_sandbox({source, {}, {}}, nullptr);
  return reply.is_error() ? std::optional(std::move(reply)) : std::nullopt;
}

std::string sha1_hex(BytesView bytes) {
  std::array<char, SHA1_DIGEST_STRING_LENGTH> digits{};
  return ::SHA1Data(reinterpret_cast<const uint8_t*>(bytes.data()), bytes.size(), digits.data());
}

}  // namespace kv::redis
