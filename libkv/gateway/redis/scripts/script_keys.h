// Tells from a script's text whether it uses only the keys that it declares. Only such a script can
// overlap with the other commands of its pipeline, because the queues keep the order of named keys.
// Pure.
#pragma once

#include "libkv/base/bytes.h"

namespace kv::redis {

/// Returns true if each call has a literal command, and keys that are `KEYS[i]`, `unpack(KEYS)` or
/// a variable that is only ever set to an element of KEYS. In any doubt it returns false.
bool uses_only_declared_keys(BytesView source);

}  // namespace kv::redis
