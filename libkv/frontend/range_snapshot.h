// Reads a range of a cp keyspace as it was at one moment. There is no log of revisions, so the
// range is read until it is known to have stood still (the "double collect" of Afek and others,
// "Atomic Snapshots of Shared Memory", 1993):
//
//   1. Scan the range. Each key is read as a get reads it (ClientScan::is_agreed).
//   2. Read the *busy* keys in one transaction. This is the moment. At first there are none.
//   3. Scan the range's versions. If all other keys still have theirs, that is the snapshot.
//      Otherwise those that differ are busy from now on, and it goes back to step 2.
//
// A version never returns, so a key that has the same one before and after the moment had it then.
// A key that came and went leaves a tombstone with a new version. Only a purge removes that, and it
// first changes the map. So a missing key was missing at the moment, too, if no replica in step 3
// has a newer map than was seen before the moment.
//
// If the busy keys outgrow a transaction, it begins again with step 1. Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "libkv/base/task.h"
#include "libkv/frontend/scan_cursor.h"

namespace kv {

struct SnapshotRequest {
  std::string keyspace;
  ScanRange range;
  Duration timeout{};  ///< For each request, and for the attempts after step 1 together.
  bool keys_only = false;
  // These two select from the result. The whole range is read in any case.
  bool reverse = false;
  std::optional<uint64_t> limit = {};
  size_t bytes_max = size_t{1} << 30;  ///< For the range in memory, with its deleted keys.
};

struct RangeSnapshot {
  /// Each has one sibling, whose value is empty with `keys_only`, and its version as the context.
  std::vector<msg::KeyRecord> records;
  bool has_ttl = false;  ///< The keyspace has a time to live.
};

/// `ask` sends a request, and returns its reply. Errors: unavailable; denied; invalid, with
/// ErrorCode::snapshot_too_large if that is the reason.
Task<Result<RangeSnapshot>> read_range_snapshot(SnapshotRequest request,
                                                std::function<Task<ClientReply>(ClientMessage)> ask,
                                                std::function<Instant()> now);

/// The same for an `ask` that blocks.
Result<RangeSnapshot> wait_for_snapshot(SnapshotRequest request,
                                        const std::function<ClientReply(ClientMessage)>& ask,
                                        std::function<Instant()> now);

}  // namespace kv
