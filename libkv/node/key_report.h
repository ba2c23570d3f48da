// What a kv-node has of one key, as a report: what kv-explain(1) shows of each replica. Pure.
#pragma once

#include "libkv/base/time.h"
#include "libkv/model/report.h"
#include "libkv/node/requests/reads.h"

namespace kv {

/// `now`: the clock that expiry goes by.
Report key_report(const KeyFacts& facts, WallTime now);

}  // namespace kv
