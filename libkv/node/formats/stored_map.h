// The newest cluster map that a kv-node serves by, as it keeps it: table `map`, row `newest`
// (codec/map_codec.h). On disk: never change.
#pragma once

#include "libkv/base/result.h"
#include "libkv/meta/meta_store.h"
#include "libkv/ring/cluster_map.h"

namespace kv {

/// Null if there is none yet. Errors: corrupt, format, the metadata's.
Result<MapPointer> read_stored_map(MetaStore& meta);
void add_map_row(const ClusterMap& map, MetaTransaction* rows);

}  // namespace kv
