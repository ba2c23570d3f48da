// A get in a view of the tree: the memtables, newest first, then the tables that may hold the key.
// Where it needs the disk it stops, and goes on once somebody has read what it needs.
#pragma once

#include <memory>
#include <optional>

#include "libkv/base/bytes.h"
#include "libkv/base/result.h"
#include "libkv/storage/engines/read_view.h"
#include "libkv/storage/levels/table_cache.h"
#include "libkv/storage/lookup.h"

namespace kv {

/// Where a look-up stopped because it needs the disk, and what it needs there.
struct LookupStop {
  const TableFile* file = nullptr;     ///< Of the view. Null: it has not stopped yet.
  SectionPtr section;                  ///< None: it needs that first. Set by who has read it.
  size_t block_number = 0;             ///< Of the section.
  LookupCounts counts{};               ///< Until here.
  std::shared_ptr<const Block> block;  ///< Set by who has read it.
};

/// The newest value of `key` at or below `at`. Nothing if `mode` is cached_only and the disk is
/// needed; then `stop`, if there is one, says for what. Called again with a stop whose section or
/// block has been filled in, it goes on from there. Errors: corrupt, io.
std::optional<Result<Lookup>> look_up(const ReadView& view, TableCache& cache, BytesView key,
                                      Sequence at, ReadMode mode, LookupStop* stop = nullptr);

}  // namespace kv
