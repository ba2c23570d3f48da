// A directory's lineage (protocol/lineage.h) in its metadata: table `own_starts`, row
// `lineage`, with the value [base, judged, [number, name, …]]. On disk: never change.
#pragma once

#include "libkv/meta/meta_store.h"
#include "libkv/protocol/lineage.h"

namespace kv {

/// Adds a start to the stored lineage, durably, and returns the result. `first`: the lineage of a
/// directory that has none stored. Errors: corrupt, and those of the metadata.
Result<Lineage> begin_start(MetaStore& meta, Lineage first, uint64_t name);

/// Returns the stored lineage, or `first`. Errors: as above.
Result<Lineage> read_lineage(MetaStore& meta, Lineage first);

void add_lineage_row(const Lineage& lineage, MetaTransaction* rows);

}  // namespace kv
