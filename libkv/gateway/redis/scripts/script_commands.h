// EVAL, EVALSHA and SCRIPT: their arguments, and the scripts that the gateway remembers.
#pragma once

#include <memory>

#include "libkv/gateway/redis/execution/key_jobs.h"

namespace kv::redis {

/// For EVAL, EVALSHA and their _RO forms. A script that can use no key is run at once.
/// `spent` adds up the time of one transaction's scripts, which is bounded.
JobPart script_part(const Arguments& arguments, SharedState& shared, bool may_use_keys,
                    const std::shared_ptr<Duration>& spent);

Reply script_command(const Arguments& arguments, SharedState& shared);

}  // namespace kv::redis
