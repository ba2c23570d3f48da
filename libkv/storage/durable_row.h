// The manifest's row that records how far the commit log is on disk. A log that ends earlier at the
// next start has lost records, or files.
#pragma once

#include <string>

#include "libkv/meta/meta_store.h"
#include "libkv/storage/engine.h"

namespace kv {

inline constexpr const char* kEngineTable = "engine";
inline constexpr const char* kDurableRow = "durable";

/// The engine writes the row when its manifest changes. Its owner may add it to own commits.
inline void add_durable_row(Sequence durable, MetaTransaction* rows) {
  rows->put(kEngineTable, kDurableRow, std::to_string(durable));
}

}  // namespace kv
