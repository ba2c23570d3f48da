// Lowers a placement's N by giving up slots of dead members, and the second slots of a raise that
// lacks hosts (raise_copies.h). Pure.
//
//   A B x x  ──▶  A B        x: dead
//   A B C A  ──▶  A B C
//
// A smaller quorum still meets every acknowledged write only if the remaining copies were made
// equal after those members died. The caller must have seen to that. Writes since then have reached
// a quorum of the old N among the remaining slots alone, which is at least a quorum of the new N.
#pragma once

#include "libkv/ring/cluster_map.h"

namespace kv {

/// Ends any raise, and removes slots from each row until it has `n`: first a second slot, then dead
/// ones in data centres that `counts` does not name. `map` is the next map, and has the placement.
/// Leaves R and W as they are. Errors: invalid (a row has too few slots of dead members that do not
/// move).
Status lower_copies(PlacementId id, uint8_t n, const std::vector<DataCentreCount>& counts,
                    ClusterMap* map);

}  // namespace kv
