// The optional first line of a script, such as `#!lua flags=no-writes`. Pure.
#pragma once

#include <optional>

#include "libkv/gateway/redis/commands/reply.h"

namespace kv::redis {

struct ScriptHeader {
  size_t size = 0;  ///< In bytes, without the end of the line. It is 0 if there is no header.
  bool forbids_writes = false;
};

/// Returns Redis's error if the header is malformed.
std::optional<Reply> parse_script_header(BytesView source, ScriptHeader* header);

}  // namespace kv::redis
