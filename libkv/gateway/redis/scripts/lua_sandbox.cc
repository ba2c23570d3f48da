// Lua reports errors by longjmp, and so do the bounds. Neither runs destructors, so no function
// that calls into Lua owns an object; they all live in ScriptRun. This needs the C build of Lua: a
// signal handler cannot throw an exception.
#include "libkv/gateway/redis/scripts/lua_sandbox.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <charconv>
#include <csetjmp>
#include <csignal>
#include <cstdlib>
#include <memory>

#include <lua.hpp>
#include <sha1.h>
#include <unistd.h>

#include "libkv/base/assert.h"
#include "libkv/gateway/redis/scripts/lua_environment.h"
#include "libkv/gateway/redis/scripts/lua_libraries.h"
#include "libkv/gateway/redis/scripts/script_header.h"

static_assert(LUA_VERSION_NUM == 501, "Redis's scripts compute other values in later versions");

namespace kv::redis {

namespace {

/// Plain Lua runs these in a small part of a millisecond. So a loop that never ends is stopped
/// early.
constexpr int kInstructionsPerMillisecond = 10'000;
/// Lua counts for each coroutine apart, so the sum is kept here, in steps of this size.
constexpr int kInstructionsPerStep = 500;
constexpr int kReplyDepthMax = 32;
/// Most scripts end before they have used this much memory, and never run the collector.
constexpr size_t kUncollectedBytes = 256U << 10;

enum class Bound : uint8_t { none, time, instructions, memory, reply };

int64_t instructions_max(const ScriptBounds& bounds) {
  return bounds.time / 1ms * kInstructionsPerMillisecond;
}

Reply bound_error(Bound bound, const ScriptBounds& bounds) {
  const auto error = [](Limit limit, const std::string& amount) {
    return limit_error(limit, "the script was stopped at its limit of " + amount +
                                  ", and has changed nothing: see LIMITS in kv-redis(8)");
  };
  if (bound == Bound::time)
    return error(Limit::script_time, std::to_string(bounds.time / 1ms) + " ms of processor time");
  if (bound == Bound::instructions)
    return error(Limit::script_time, std::to_string(instructions_max(bounds)) + " instructions");
  if (bound == Bound::memory)
    return error(Limit::memory, std::to_string(bounds.bytes >> 20) + "MiB of memory");
  return error(Limit::reply, "32 levels or 32MiB in its reply");
}

/// Precedes each of Lua's allocations, so that all can be freed without running Lua again.
struct alignas(16) Block {
  Block* previous;
  Block* next;
};

struct ScriptRun {
  const ScriptCall* call = nullptr;
  KeySet* keys = nullptr;  ///< Null if the script is only compiled.
  BytesView code;          ///< The source without its header.
  bool is_read_only = false;
  bool uses_resp3 = false;  ///< Set by redis.setresp().

  lua_State* lua = nullptr;
  Block blocks{&blocks, &blocks};
  size_t memory = 0;
  bool collects = false;
  int64_t instructions = 0;
  sigjmp_buf escape{};
  Bound exceeded = Bound::none;  ///< The bound at which it was stopped.

  Arguments arguments;  ///< Of the present redis.call().
  Reply called;         ///< Its reply.
  Reply refusal;        ///< The latest error that it got, and that Redis would not have returned.
  bool has_asked_time = false;
  bool catches_errors = false;
  std::string text;
  std::string failed_at;  ///< The chunk and the line that have raised an uncaught error.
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

/// Lua 5.1 does not collect garbage when an allocation fails. So each collection is a full one, and
/// the next begins at the latest when half of the remaining memory is used. These calls of lua_gc()
/// only set variables.
void pace_collector(ScriptRun& run) {
  if (!std::exchange(run.collects, true)) lua_gc(run.lua, LUA_GCRESTART, 0);
  const size_t percent = 50 + run.call->bounds.bytes * 50 / std::max<size_t>(run.memory, 1);
  lua_gc(run.lua, LUA_GCSETPAUSE, static_cast<int>(std::clamp<size_t>(percent, 103, 200)));
}

void count_instructions(lua_State* /*unused*/, lua_Debug* /*unused*/) {
  running->instructions += kInstructionsPerStep;
  if (running->instructions >= instructions_max(running->call->bounds))
    stop_script(Bound::instructions);
}

/// It never fails, because pcall() could catch that.
void* allocate(void* /*unused*/, void* old, size_t old_size, size_t size) {
  const size_t held = old != nullptr ? old_size + sizeof(Block) : 0;
  const size_t bytes_max = running->call->bounds.bytes;
  if (size > old_size && (size > bytes_max || running->memory - held + size > bytes_max))
    stop_script(Bound::memory);
  const bool was_large = running->memory > kUncollectedBytes;
  Block* block = old != nullptr ? static_cast<Block*>(old) - 1 : nullptr;
  uninterrupted_by_timer([&] {
    if (block != nullptr) {
      block->previous->next = block->next;
      block->next->previous = block->previous;
    }
    if (size == 0) {
      std::free(std::exchange(block, nullptr));
    } else {
      void* const resized = std::realloc(block, sizeof(Block) + size);
      KV_ASSERT(resized != nullptr);
      block = static_cast<Block*>(resized);
      link_block(block);
    }
    running->memory += (size > 0 ? sizeof(Block) + size : 0) - held;
  });
  if (was_large || running->memory > kUncollectedBytes) pace_collector(*running);
  return block != nullptr ? block + 1 : nullptr;
}

// From the script to its keys.

Reply wrong_count_error() {
  return Reply::error("ERR Wrong number of args calling Redis command from script");
}

Reply read_only_error() {
  return Reply::error("ERR Write commands are not allowed from read-only scripts.");
}

Reply call_keyless_command(ScriptRun& run, const std::string& name) {
  const size_t count = run.arguments.size();
  if (name == "ping") {
    if (count > 2) return arity_error(name);
    return count == 2 ? Reply::bulk(run.arguments[1]) : Reply::status("PONG");
  }
  if (name == "echo") return count == 2 ? Reply::bulk(run.arguments[1]) : wrong_count_error();
  if (name == "time") {
    if (count != 1) return wrong_count_error();
    return time_reply(run.keys->take_time(std::exchange(run.has_asked_time, true)));
  }
  // Redisson announces that it has released a lock. Nobody can subscribe, so nobody receives that.
  if (name == "publish" || name == "spublish") {
    if (count != 3) return wrong_count_error();
    return run.is_read_only ? read_only_error() : Reply::integer(0);
  }
  if (name == "scan" || name == "keys")
    return has_arity(name == "scan" ? -2 : 2, count) ? run.keys->list(run.arguments)
                                                     : wrong_count_error();
  return Reply::error("ERR Unknown Redis command called from script: kv-redis does not have '" +
                      name.substr(0, 64) + "' in scripts");
}

Reply call_command(ScriptRun& run) {
  const std::string name = lower_case(run.arguments[0]);
  const KeyCommand* command = find_key_command(name);
  if (command == nullptr) return call_keyless_command(run, name);
  if (!has_arity(command->arity, run.arguments.size())) return wrong_count_error();
  if (command->writes && run.is_read_only) return read_only_error();
  if (auto error = check_arguments(*command, run.arguments)) return *error;
  return run.keys->run(*command, run.arguments,
                       run.catches_errors ? Need::optional : Need::required);
}

/// Writes a number as the format %.17g does.
std::string exact_text(double number) {
  std::array<char, 32> digits{};
  return {digits.data(),
          std::to_chars(digits.begin(), digits.end(), number, std::chars_format::general, 17).ptr};
}

bool are_all_strings_or_numbers(lua_State* lua) {
  for (int i = 1; i <= lua_gettop(lua); ++i)
    if (lua_isstring(lua, i) == 0) return false;
  return true;
}

/// Calls only those of Lua's functions that neither fail nor allocate.
Reply call_with_stack(lua_State* lua, ScriptRun& run) {
  run.arguments.clear();
  size_t bytes = 0;
  for (int i = 1; i <= lua_gettop(lua); ++i) {
    if (lua_type(lua, i) == LUA_TNUMBER)
      run.arguments.push_back(exact_text(lua_tonumber(lua, i)));
    else
      run.arguments.emplace_back(bytes_at(lua, i));
    bytes += sizeof(std::string) + run.arguments.back().size();
    if (bytes > run.call->bounds.bytes)
      return limit_error(Limit::memory, "the command's arguments are too large");
  }
  return call_command(run);
}

/// Replaces the value on top with a table that has it under this name.
void wrap_in_table(lua_State* lua, const char* name) {
  lua_newtable(lua);
  lua_insert(lua, -2);
  lua_setfield(lua, -2, name);
}

void push_reply(lua_State* lua, const Reply& reply);

void push_array(lua_State* lua, std::span<const Reply> items) {
  lua_newtable(lua);
  for (size_t i = 0; i < items.size(); ++i) {
    push_reply(lua, items[i]);
    lua_rawseti(lua, -2, static_cast<int>(i) + 1);
  }
}

/// Pushes a map, a set or an array of pairs as a script sees it after redis.setresp(3).
void push_resp3_collection(lua_State* lua, const Reply& reply) {
  using enum Reply::Kind;
  lua_newtable(lua);
  for (size_t i = 0; i < reply.items.size(); i += reply.kind == set ? 1 : 2) {
    if (reply.kind == pairs) {
      lua_pushinteger(lua, static_cast<lua_Integer>(i / 2 + 1));
      push_array(lua, std::span(reply.items).subspan(i, 2));
    } else {
      push_reply(lua, reply.items[i]);
      reply.kind == set ? lua_pushboolean(lua, 1) : push_reply(lua, reply.items[i + 1]);
    }
    lua_rawset(lua, -3);
  }
  if (reply.kind != pairs) wrap_in_table(lua, reply.kind == set ? "set" : "map");
}

void push_reply(lua_State* lua, const Reply& reply) {
  using enum Reply::Kind;
  luaL_checkstack(lua, 6, "too many arguments");
  const bool resp3 = running->uses_resp3;
  switch (reply.kind) {
    case null:
    case null_array:
      return resp3 ? lua_pushnil(lua) : lua_pushboolean(lua, 0);
    case status:
      push_bytes(lua, reply.text);
      return wrap_in_table(lua, "ok");
    case error:
      push_error_table(lua, reply.text);
      // Redis has this field for its statistics, and scripts can see it.
      lua_pushboolean(lua, 1);
      return lua_setfield(lua, -2, "ignore_error_stats_update");
    case integer:
    case boolean:  // No command that scripts can call returns this, or the two after `bulk`.
      return lua_pushinteger(lua, reply.number);
    case real:
      if (!resp3) return push_bytes(lua, reply.text);
      lua_pushnumber(lua, std::strtod(reply.text.c_str(), nullptr));
      return wrap_in_table(lua, "double");
    case bulk:
    case verbatim:
    case big_number:
      return push_bytes(lua, reply.text);
    case array:
      return push_array(lua, reply.items);
    case set:
    case map:
    case pairs:
      return resp3 ? push_resp3_collection(lua, reply) : push_array(lua, reply.items);
  }
}

template <bool kRaises>
int redis_call(lua_State* lua) {
  if (lua_gettop(lua) == 0) {
    push_error_table(lua, "ERR Please specify at least one argument for this redis lib call");
  } else if (!are_all_strings_or_numbers(lua)) {
    push_error_table(lua, "ERR Lua redis lib command arguments must be strings or integers");
  } else {
    running->catches_errors = is_called_by_pcall(lua);
    uninterrupted_by_timer([lua] {
      running->called = call_with_stack(lua, *running);
      if (running->called.cause != Cause::none) running->refusal = running->called;
    });
    lua_settop(lua, 0);
    push_reply(lua, running->called);
    if (!running->called.is_error()) return 1;
  }
  return kRaises ? lua_error(lua) : 1;
}

int redis_sha1hex(lua_State* lua) {
  if (lua_gettop(lua) != 1) raise_error_table(lua, "ERR wrong number of arguments");
  const BytesView bytes = bytes_at(lua, 1);
  uninterrupted_by_timer([bytes] { running->text = sha1_hex(bytes); });
  push_bytes(lua, running->text);
  return 1;
}

int redis_setresp(lua_State* lua) {
  if (lua_gettop(lua) != 1) raise_error_table(lua, "ERR redis.setresp() requires one argument.");
  const int64_t version = truncated(lua_tonumber(lua, 1));
  if (version != 2 && version != 3) raise_error_table(lua, "ERR RESP version must be 2 or 3.");
  running->uses_resp3 = version == 3;
  return 0;
}

int open_redis_table(lua_State* lua) {
  static constexpr luaL_Reg kFunctions[] = {{"call", redis_call<true>},
                                            {"pcall", redis_call<false>},
                                            {"sha1hex", redis_sha1hex},
                                            {"setresp", redis_setresp},
                                            {nullptr, nullptr}};
  open_redis_basics(lua);
  luaL_register(lua, nullptr, kFunctions);
  return 1;
}

// From the script's result to a reply.

void take_text(BytesView text, Reply::Kind kind, Reply* reply) {
  using enum Reply::Kind;
  // Redis takes these for C strings.
  if (kind == status || kind == error) text = text.substr(0, text.find('\0'));
  if (kind == error) text = text.substr(0, text.find_last_not_of("\r\n") + 1);
  running->result_bytes += text.size();
  uninterrupted_by_timer([=] { *reply = {kind, 0, std::string(text)}; });
  if (kind == big_number)
    std::ranges::replace_if(
        reply->text, [](char c) { return c == '\r' || c == '\n'; }, ' ');
}

/// Pushes a field of the table on top, if it has this type.
bool push_field(lua_State* lua, const char* name, int type) {
  lua_pushstring(lua, name);
  lua_rawget(lua, -2);
  if (lua_type(lua, -1) == type) return true;
  lua_pop(lua, 1);
  return false;
}

/// If the table on top has a string under this name, that becomes the reply.
bool take_field(lua_State* lua, const char* name, Reply::Kind kind, Reply* reply) {
  if (!push_field(lua, name, LUA_TSTRING)) return false;
  take_text(bytes_at(lua, -1), kind, reply);
  lua_pop(lua, 1);
  return true;
}

bool take_double(lua_State* lua, Reply* reply) {
  if (!push_field(lua, "double", LUA_TNUMBER)) return false;
  uninterrupted_by_timer([=] {
    *reply = {Reply::Kind::real, 0, exact_text(lua_tonumber(lua, -1))};
  });
  lua_pop(lua, 1);
  return true;
}

bool take_verbatim(lua_State* lua, Reply* reply) {
  if (!push_field(lua, "verbatim_string", LUA_TTABLE)) return false;
  bool is_taken = false;
  if (push_field(lua, "format", LUA_TSTRING)) {
    const bool is_text = bytes_at(lua, -1).starts_with("txt");
    lua_pop(lua, 1);
    is_taken = take_field(lua, "string", Reply::Kind::verbatim, reply);
    if (is_taken && !is_text)
      take_text("ERR kv-redis has only the verbatim format txt", Reply::Kind::error, reply);
  }
  lua_pop(lua, 1);
  return is_taken;
}

void take_result(lua_State* lua, int depth, Reply* reply);

/// Pops a value, and appends it to the reply's items.
void take_item(lua_State* lua, int depth, Reply* reply) {
  uninterrupted_by_timer([reply] { reply->items.emplace_back(); });
  take_result(lua, depth + 1, &reply->items.back());
  lua_pop(lua, 1);
}

bool take_map_or_set(lua_State* lua, int depth, Reply* reply) {
  const bool is_map = push_field(lua, "map", LUA_TTABLE);
  if (!is_map && !push_field(lua, "set", LUA_TTABLE)) return false;
  reply->kind = is_map ? Reply::Kind::map : Reply::Kind::set;
  for (lua_pushnil(lua); lua_next(lua, -2) != 0;) {
    lua_pushvalue(lua, -2);
    take_item(lua, depth, reply);
    is_map ? take_item(lua, depth, reply) : lua_pop(lua, 1);
  }
  lua_pop(lua, 1);
  return true;
}

void take_table(lua_State* lua, int depth, Reply* reply) {
  using enum Reply::Kind;
  if (take_field(lua, "err", error, reply) || take_field(lua, "ok", status, reply) ||
      take_double(lua, reply) || take_field(lua, "big_number", big_number, reply) ||
      take_verbatim(lua, reply) || take_map_or_set(lua, depth, reply))
    return;
  reply->kind = array;
  for (int i = 1; lua_rawgeti(lua, -1, i), !lua_isnil(lua, -1); ++i) take_item(lua, depth, reply);
  lua_pop(lua, 1);
}

void take_result(lua_State* lua, int depth, Reply* reply) {
  using enum Reply::Kind;
  running->result_bytes += sizeof(Reply);
  if (depth > kReplyDepthMax || lua_checkstack(lua, 5) == 0) stop_script(Bound::reply);
  const int type = lua_type(lua, -1);
  if (type == LUA_TSTRING) take_text(bytes_at(lua, -1), bulk, reply);
  if (type == LUA_TTABLE) take_table(lua, depth, reply);
  if (type == LUA_TNUMBER) {
    reply->kind = integer;
    reply->number = truncated(lua_tonumber(lua, -1));
  }
  if (type == LUA_TBOOLEAN) {
    reply->number = lua_toboolean(lua, -1);
    reply->kind = running->uses_resp3 ? boolean : reply->number != 0 ? integer : null;
  }
  if (running->result_bytes > kReplyBytesMax) stop_script(Bound::reply);
}

// The run.

void set_list(lua_State* lua, const char* name, const Arguments& list) {
  lua_newtable(lua);
  for (size_t i = 0; i < list.size(); ++i) {
    push_bytes(lua, list[i]);
    lua_rawseti(lua, -2, static_cast<int>(i) + 1);
  }
  lua_setglobal(lua, name);
}

/// Notes the place of the error: the function that has raised it, or its caller if that is in C.
void note_failed_line(lua_State* lua) {
  lua_Debug frame{};
  for (int level = 1; level <= 2; ++level) {
    if (lua_getstack(lua, level, &frame) == 0) return;
    lua_getinfo(lua, "Sl", &frame);
    if (BytesView(frame.what) != "C") break;
  }
  uninterrupted_by_timer(
      [&frame] { running->failed_at = frame.source + (":" + std::to_string(frame.currentline)); });
}

/// The handler for uncaught errors. It returns their text.
int describe_error(lua_State* lua) {
  note_failed_line(lua);
  if (lua_istable(lua, 1)) {
    lua_getfield(lua, 1, "err");
    if (lua_isstring(lua, -1) == 0) lua_pushliteral(lua, "ERR unknown error");
    return 1;
  }
  lua_pushliteral(lua, "ERR ");
  lua_getglobal(lua, "tostring");
  lua_pushvalue(lua, 1);
  lua_call(lua, 1, 1);
  lua_concat(lua, 2);
  return 1;
}

/// Makes the error on top of the stack the result.
void take_error(lua_State* lua, const char* prefix) {
  take_text(bytes_at(lua, -1), Reply::Kind::error, &running->result);
  if (running->result_bytes > kReplyBytesMax) stop_script(Bound::reply);
  uninterrupted_by_timer([prefix] { running->result.text.insert(0, prefix); });
}

int run_protected(lua_State* lua) {
  const ScriptRun& run = *running;
  if (run.keys != nullptr) {
    open_environment(lua, open_redis_table, run.keys->absent().random->next());
    set_list(lua, "KEYS", run.call->keys);
    set_list(lua, "ARGV", run.call->values);
  }
  lua_pushcfunction(lua, describe_error);
  if (load_text(lua, run.code, "@user_script") != 0) {
    take_error(lua, "ERR Error compiling script (new function): ");
  } else if (run.keys != nullptr) {
    lua_sethook(lua, count_instructions, LUA_MASKCOUNT, kInstructionsPerStep);
    const int status = lua_pcall(lua, 0, 1, -2);
    if (status == 0) take_result(lua, 0, &running->result);
    if (status != 0) take_error(lua, status == LUA_ERRRUN ? "" : "ERR ");
  }
  return 0;
}

void run_within_bounds() {
  if (sigsetjmp(running->escape, 0) != 0) return;  // NOLINT(cert-err52-cpp)
  lua_State* lua = running->lua = lua_newstate(allocate, nullptr);
  lua_gc(lua, LUA_GCSTOP, 0);
  lua_gc(lua, LUA_GCSETSTEPMUL, 0);  // A step then has no limit, and does a full collection.
  may_escape = 1;
  if (lua_cpcall(lua, run_protected, nullptr) != 0) running->exceeded = Bound::memory;
  may_escape = 0;
}

/// Returns the error with which the script is undone, or nothing.
std::optional<Reply> failure_of(const ScriptRun& run) {
  if (run.exceeded != Bound::none) return bound_error(run.exceeded, run.call->bounds);
  if (run.result.is_error() && run.refusal.is_error()) return run.refusal;
  return std::nullopt;
}

Reply run_in_sandbox(const ScriptCall& call, KeySet* keys) {
  ScriptHeader header;
  if (auto error = parse_script_header(call.source, &header)) return *error;
  if (call.is_read_only && header.size > 0 && !header.forbids_writes)
    return Reply::error("ERR Can not execute a script with write flag using *_ro command.");
  const auto run = std::make_unique<ScriptRun>();
  run->call = &call;
  run->keys = keys;
  run->code = call.source.substr(header.size);
  run->is_read_only = call.is_read_only || header.forbids_writes;
  if (keys != nullptr) keys->begin_undo();
  running = run.get();
  time_is_over = 0;
  set_timer(call.bounds.time);
  run_within_bounds();
  set_timer(Duration::zero());
  running = nullptr;
  for (Block* block = run->blocks.next; block != &run->blocks;)
    std::free(std::exchange(block, block->next));
  std::optional<Reply> failure = failure_of(*run);
  if (keys != nullptr) keys->end_undo(failure.has_value());
  if (failure) return std::move(*failure);
  if (!run->failed_at.empty())
    run->result.text += " script: " + sha1_hex(call.source) + ", on " + run->failed_at + ".";
  return std::move(run->result);
}

}  // namespace

Reply script_too_large_error() {
  return limit_error(Limit::request, "a script has at most 1MiB");
}

void raise_script_too_large(lua_State* lua) {
  uninterrupted_by_timer([] { running->refusal = script_too_large_error(); });
  raise_error_table(lua, running->refusal.text);
}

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
