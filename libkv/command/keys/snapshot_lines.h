// A stage that fails in `kv-get --snapshot --jsonl | jq … | kv-txn --jsonl` leaves the first lines
// of the snapshot, which look like a complete transaction. The same holds for kv-scan. So each line
// has the field "snapshot":
//
//   I/N:NAME      the line is about key I (from 1) of the N keys that the snapshot NAME has read
//
// A count alone would let an added line, or one of another snapshot, make up for a lost one. A
// missing key has no line but counts, because a transfer to it would otherwise be a mere debit.
// Pure.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>
#include <utility>

#include "libkv/base/bytes.h"
#include "libkv/base/result.h"
#include "libkv/model/register.h"
#include "libkv/protocol/messages/node_messages.h"

namespace kv {

struct SnapshotLine {
  uint64_t name = 0;  ///< The sum of hash_of_version() for all its keys.
  size_t index = 0;   ///< From 0.
  size_t count = 0;
};

/// The hashes are added, so that a snapshot can be recognized from its keys in any order.
uint64_t hash_of_version(BytesView key, const Version& version);
/// Returns the field of the snapshot's first line.
SnapshotLine first_line_of(std::span<const msg::KeyRecord> snapshot);
/// Returns the value of the field.
std::string snapshot_text(const SnapshotLine& line);

/// Finds out whether the lines of a transaction have all lines of each snapshot among them.
class SnapshotTally {
 public:
  /// Errors: invalid (the text is not from snapshot_text()).
  Status add(BytesView text);
  /// Errors: invalid (a line is missing).
  Status check_complete() const;
  /// Returns the sums of the names, and of the counts, of all snapshots of which a line has come.
  SnapshotLine total() const;

 private:
  /// The numbers of the lines that have come, by the snapshot's name and count.
  std::map<std::pair<uint64_t, uint64_t>, std::set<uint64_t>> seen_;
};

}  // namespace kv
