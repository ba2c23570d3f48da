// Lua source as a sequence of tokens, and the one change that kv-redis makes in it. Pure.
#pragma once

#include <string>
#include <vector>

#include "libkv/base/bytes.h"

namespace kv::redis {

bool is_name_byte(char c);
/// Returns the words, strings and signs, without comments. They point into the source.
std::vector<BytesView> lua_tokens(BytesView source);

/// In Lua 5.4, a `for` loop that starts at a string counts in floats, which `..` writes as "1.0".
/// Redisson builds keys from such a counter. So this passes the start of each loop to tonumber().
/// All lines keep their numbers.
std::string with_numeric_loops(BytesView source);

}  // namespace kv::redis
