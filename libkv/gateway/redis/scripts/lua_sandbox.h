// Runs one script in Lua 5.1, in an interpreter of its own that is then thrown away.
//
// A script has no files, processes, modules, bytecode or debug library (lua_environment.h). It is
// stopped at a bound on its instructions, its memory, its reply, or its processor time; the last
// covers library functions, such as a pattern match, in which no instructions are counted. The
// script cannot catch that, and what it has written is undone. A script can catch the
// gateway's other errors, such as those of limits. But if it then ends with any error, it is
// undone, too, and its reply is the gateway's error.
//
// Only one thread of a process may run scripts, since the time bound uses a signal.
#pragma once

#include <string>

#include "libkv/gateway/redis/execution/key_set.h"

namespace kv::redis {

/// The limit on a script's text, and on any text that it compiles.
inline constexpr size_t kScriptBytesMax = 1U << 20;
Reply script_too_large_error();

struct ScriptBounds {
  Duration time = 2s;  ///< Of the processor. It also sets the number of instructions.
  size_t bytes = 16U << 20;
};

struct ScriptCall {
  BytesView source;
  Arguments keys;
  Arguments values;
  bool is_read_only = false;
  ScriptBounds bounds = {};
};

Reply run_script(const ScriptCall& call, KeySet& keys);
/// Returns an error if the source does not compile.
std::optional<Reply> check_script(BytesView source);

/// Forty hexadecimal digits, by which clients name scripts.
std::string sha1_hex(BytesView bytes);

}  // namespace kv::redis
