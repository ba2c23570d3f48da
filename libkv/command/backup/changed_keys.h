// Yields the keys in which a keyspace differs from a saved state, as a delta has them. While few
// keys differ, it scans only the outlines of the values, and gets the values of those that do.
// Asking the cluster what has changed would miss purged deletes. Not thread-safe.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>

#include "libkv/command/backup/key_comparison.h"
#include "libkv/command/backup/live_keys.h"

namespace kv {

class ChangedKeys final : public KeySource {
 public:
  using Filter = std::function<bool(BytesView key)>;

  /// The session and the sources must outlive it. With a filter, other keys count as unchanged.
  ChangedKeys(Session& session, KeySource& saved, LiveKeys& live, Filter filter = {});

  Result<std::optional<DumpedKey>> next() override;
  /// After the last key, returns how many keys the keyspace has.
  uint64_t live_keys() const { return live_.keys() - vanished_; }

 private:
  struct Change {
    DumpedKey key;
    std::shared_ptr<std::optional<msg::GetDone>> got = {};  ///< Set if the key is outlined.
  };

  Status compare_next();
  void note_result(bool has_changed);
  Result<DumpedKey> with_values(const Change& change);

  Session& session_;
  LiveKeys& live_;
  KeyComparison comparison_;
  const Filter filter_;
  bool has_compared_all_ = false;
  std::deque<Change> changes_;
  size_t changes_bytes_ = 0;
  uint64_t recent_keys_ = 0, recent_changes_ = 0, vanished_ = 0;
};

}  // namespace kv
