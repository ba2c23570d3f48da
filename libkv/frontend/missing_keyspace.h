// A keyspace that does not exist. All puts into it fail alike, so a command says it once, with what
// makes the keyspace, and stops. Pure.
#pragma once

#include <string>

#include "libkv/base/result.h"
#include "libkv/protocol/messages/answer.h"

namespace kv {

/// True if a coordinator answered so to a get or put. `detail` is its own phrase.
bool lacks_keyspace(Answer answer, const std::string& detail);

/// `no keyspace carts: kv-keyspace create carts makes it`, as an error of kind invalid.
Error missing_keyspace(const std::string& name);

}  // namespace kv
