// Reads more keys or bytes than one snapshot may have, and still at one moment:
//
//   1. Read most keys, in parts.
//   2. Read the others in one snapshot. This is the moment.
//   3. Check that the keys of step 1 still have their versions, and have not expired.
//
// A version never returns, so a key that passes the check had its value at that moment. Otherwise
// the steps are repeated, and step 1 reads only the keys that have changed. The keys that have
// changed most often go into step 2, so a few busy keys cannot keep it from ending.
//
// A purge gives all missing keys of a partition a new version. They then fail the check, but do not
// count as busy: step 2 would lock them, and those locks would leave records for the next purge.
//
// Pure but for the link. Not thread-safe.
#pragma once

#include <functional>
#include <span>
#include <string>

#include "libkv/gateway/redis/shared_state.h"

namespace kv::redis {

/// Calls `done` later, with a reply for each step or with a failure. Each request has the timeout,
/// and no attempt begins after it.
/// REQUIRES: the steps are those of one MGET, EXISTS or TOUCH, and stay valid until then.
void read_in_parts(SharedState& shared, const std::string& keyspace, std::span<const KeyStep> steps,
                   std::function<void(KeyOutcome)> done);

}  // namespace kv::redis
