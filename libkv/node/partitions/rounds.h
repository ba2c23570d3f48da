// Up to which purge round each copy has kept up with the map (node/maintenance/purges.h): where a
// disk was set back, its copies are older than the map says, and what they show may have been
// purged since. Durable rows; 0 until the first purge. Lives on the loop's thread; load() reads the
// rows.
#pragma once

#include <map>

#include "libkv/model/ids.h"
#include "libkv/node/partitions/start_rows.h"
#include "libkv/storage/engine.h"

namespace kv {

class Rounds {
 public:
  /// Errors: corrupt (a row), io.
  static Result<Rounds> load(Engine& engine, UnreadableRows* unreadable);

  Round of(const PartitionKey& partition) const;
  /// Adds the row for a higher round to `batch`. Call raise() once the batch is applied.
  void write(const PartitionKey& partition, Round round, WriteBatch* batch) const;
  /// Never lowers it.
  void raise(const PartitionKey& partition, Round round);

 private:
  std::map<PartitionKey, Round> rounds_;
};

}  // namespace kv
