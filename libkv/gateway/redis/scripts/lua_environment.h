// The globals that a script sees: those of Redis 7.0, read-only. Like the libraries, this code may
// be stopped at any point (lua_libraries.h).
//
// Redis has fixed flaws in its copy of Lua 5.1.5. Debian's library has a fix only for the stack
// overflow in functions with variable arguments (CVE-2014-5461). Scripts are kept away from the
// others, and tests/unit/gateway/redis/lua_sandbox_test.cc tries each:
//
//   Lua does not verify bytecode      All code is compiled as text.
//   (CVE-2015-4335).
//   The collector can free the name   The name stays on the stack, and load() reads all pieces
//   of a chunk during its parsing     before it parses them.
//   (CVE-2025-49844).
//   The length of a long string's     A chunk has at most 1 MiB.
//   delimiter overflows
//   (CVE-2025-46819).
//   The count in unpack() overflows   unpack() is replaced.
//   (CVE-2025-46817).
//   Finalizers use freed memory       There is no newproxy(), so nothing has a finalizer. The
//   (CVE-2024-46981).                 sandbox never calls lua_close().
//   A script changes what others      Each run has its own interpreter. There is no getfenv() or
//   run (CVE-2022-24735,              setfenv(), and the metatable of strings is read-only.
//   CVE-2025-46818).
//   Strings whose hashes collide      The bound on time stops the script.
//   make Lua slow.
//
// Lua 5.1 also has no bound on the recursion of a pattern match, so patterns are checked first.
#pragma once

#include <cstddef>
#include <cstdint>

#include <lua.hpp>

#include "libkv/base/bytes.h"

namespace kv::redis {

/// Prepares a new interpreter. `open_redis` pushes the table `redis`, if the script names it.
/// `seed` is for math.random(). Globals that the caller sets afterwards are read-only too.
void open_environment(lua_State* lua, lua_CFunction open_redis, uint64_t seed);

/// Pushes the compiled text or an error message, and returns the status of lua_load(). The function
/// can be called only if the environment is open.
int load_text(lua_State* lua, BytesView text, const char* name);

/// The sandbox defines this, since it must know the error's cause.
[[noreturn]] void raise_script_too_large(lua_State* lua);

/// Returns true if the running C function was called directly by pcall().
bool is_called_by_pcall(lua_State* lua);

}  // namespace kv::redis
