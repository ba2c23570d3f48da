// Changes a keyspace's R, W and strictness in a safe order.
//
// A new W and strictness apply to requests at once, because an admin may need a lower W in an
// outage. If they are stronger than the old ones, the earlier writes do not meet them, and the
// keyspace has *pending* quorums until they do:
//
//   alter ──▶ awaiting hints ─────────────▶ syncing ─────────────────────────▶ done
//                no member holds a hint        every replica has been compared
//                for the placement             with all others (row_sync.h)
//
// Each stage begins with a change of all rows, so replicas and fallbacks refuse the writes that
// were planned before it. The first stage is skipped if hints have not counted, and both wait for
// the end of a change of N. Meanwhile, backups and losses are judged by the earlier W, too.
//
// An R that would miss earlier writes waits for the end, and gets use one that does not. If the new
// R and W do not overlap, they promise no fresh gets, and so nothing is gained by that wait.
//
// All state is in the map, so any kv-repair can take the next step. Pure.
#pragma once

#include <vector>

#include "libkv/ring/cluster_map.h"

namespace kv {

/// Returns the setting for `asked`, which is a number or that of a Quorum. `letter` is R or W.
/// Errors: invalid (the number is not between 1 and `n`).
Result<QuorumSetting> quorum_setting(char letter, uint64_t asked, uint64_t n);

/// Gives the keyspace this R, W and strictness. `map` is the next map, and has the keyspace, whose
/// placement has its final N.
void change_quorums(const QuorumSetting& r, const QuorumSetting& w, bool strict, Keyspace* keyspace,
                    ClusterMap* map);

/// Sets the keyspace's target R and W for another N. A majority stays one, and R + W stays above N.
/// A lowering that is cancelled leaves R and W as they are. `placement` has not changed yet.
void follow_n(const Placement& placement, uint64_t n, Keyspace* keyspace);

/// Raises R in the next map where gets would cease to meet the writes of an earlier W. Call it
/// after anything that may have changed N, or a target.
void keep_gets_fresh(const ClusterMap& before, ClusterMap* next);

/// Returns the keyspace's W, and the earlier ones that some acknowledged writes may only have met.
std::vector<QuorumSetting> write_quorums(const Keyspace& keyspace, const Placement& placement);

/// Return true if some keyspace of the placement is in that stage now.
bool awaits_hints(const ClusterMap& map, PlacementId placement);
bool awaits_sync(const ClusterMap& map, PlacementId placement);

/// Takes the keyspace of the next map from its present stage to the next one.
void advance_quorums(Keyspace* keyspace, ClusterMap* map);

}  // namespace kv
