// The engine's open ingestions (table_ingest.h), and the commits that add their tables to the
// manifest.
//
// A flush forgets a drop, and a compaction a removal, if no table of its version lies beneath it.
// So a table is refused if either has happened in its range, and while its commit runs, they are
// not flushed.
//
// Lives on the loop's thread.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "libkv/base/lane_tasks.h"
#include "libkv/storage/engines/lsm_table_ingest.h"
#include "libkv/storage/levels/manifest.h"
#include "libkv/storage/levels/version.h"

namespace kv {

class Ingestions {
 public:
  using Committed = std::function<void(const Status&, const std::vector<TableInfo>&)>;

  /// Both must outlive it.
  Ingestions(LaneTasks& tasks, const Manifest& manifest) : tasks_(tasks), manifest_(manifest) {}

  void add(const std::shared_ptr<LsmTableIngest>& ingest);
  void note_removal(BytesView key);
  void note_drop(const KeyRange& range);

  /// Calls `done` later, unless it fails at once. Errors: conflict (the range has changed).
  /// REQUIRES: until then, no compaction writes to the last level.
  Status commit(const std::shared_ptr<LsmTableIngest>& ingest, const Version& version,
                Committed done);
  bool is_committing() const { return !committing_.empty(); }
  bool blocks_flushes() const;

 private:
  LaneTasks& tasks_;
  const Manifest& manifest_;
  std::vector<std::weak_ptr<LsmTableIngest>> open_;
  std::vector<std::shared_ptr<LsmTableIngest>> committing_;
};

}  // namespace kv
