// A write goes to every replica, but its quorum usually needs all but one. A busy coordinator lets
// the message for that *spare* replica wait for a moment, so that many share a frame and a sync:
//
//     own kv-node     ▪ ▪ ▪ ▪ ▪ ▪      one frame in each turn
//     next member     ▪ ▪ ▪ ▪ ▪ ▪
//     spare replica       ▪     ▪
//
// Messages to one member keep their order, and any that may not wait takes the others along. If a
// needed replica is slow to answer, the spare one stands in, late by at most that moment.
//
// Pure.
#pragma once

#include "libkv/coordinator/plan/coordinator_plan.h"

namespace kv {

/// Returns the replica, other than `minter`, that this coordinator is least likely to read. The
/// caller must check that the quorum does not need it. Returns 0 unless all replicas are nearby and
/// healthy, and none is moving.
MemberNumber spare_replica(const Plan& plan, MemberNumber minter = 0);

}  // namespace kv
