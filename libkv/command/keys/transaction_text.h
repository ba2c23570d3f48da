// Transactions as JSON: the lines of `kv-txn --jsonl` and of kv-http, and the object that the
// filter of `kv-txn --with` changes. kv-txn(1) describes both. Pure.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "libkv/cli/byte_source.h"
#include "libkv/command/keys/snapshot_lines.h"
#include "libkv/frontend/keyspace_name.h"
#include "libkv/frontend/put_ttl.h"
#include "libkv/protocol/messages/transaction_request.h"

namespace kv {

/// JSON needs six bytes for a control character.
inline constexpr size_t kTransactionTextMax = 7 * limits::transaction_bytes_max;

/// The input of kv-txn --sync may have many more keys than it changes.
inline constexpr size_t kWantedBytesMax = size_t{1} << 30;

/// Reads one key from each line. `expiry` is for the values that have none of their own. An unknown
/// member is an error, because it may be a misspelt condition, and so is a part of a snapshot
/// (snapshot_lines.h). So is an expiry that has passed by `cluster_time`, which is called only for
/// a line that has one. Errors: invalid, with the line if one is at fault; io.
Result<std::vector<msg::TxnKey>> read_transaction_lines(
    ByteSource& source, const ExpiryOptions& expiry, const std::function<WallTime()>& cluster_time);

/// The lines of kv-txn --sync.
struct WantedKeys {
  std::vector<msg::TxnKey> lines;
  /// Set if lines were exported from the target by a snapshot: the sum of hash_of_version() for the
  /// keys whose lines have been removed since, and their number.
  std::optional<SnapshotLine> removed;
  std::set<std::string, std::less<>> kept;  ///< The keys whose exported lines are still there.
};
/// The same for any number of lines, of which some may have been removed from their snapshot. A
/// line loses its context if its source is another key, or is not `target`.
Result<WantedKeys> read_wanted_lines(ByteSource& source, const ExpiryOptions& expiry,
                                     const KeyspaceName& target);

/// Returns the indices of the keys whose values are asked for.
std::vector<size_t> read_keys_of(const msg::ClientTxn& txn);
/// Returns a line for each of these records of a reply.
std::string transaction_result_lines(const msg::PutDone& done, const std::vector<size_t>& indices,
                                     const KeyspaceName& origin);
/// Returns the error of a reply that is not *ok*. A failed condition names its key.
Error error_of_transaction(const msg::PutDone& done);

/// Returns the records as one object. Errors: invalid (a key or value is not UTF-8).
Result<std::string> values_as_object(const std::vector<msg::KeyRecord>& snapshot);
/// Returns the transaction that turns the snapshot into `object`, on condition that none of its
/// keys has changed. `now` is as for change_of_snapshot(). Errors: invalid (it is not an object
/// with exactly the snapshot's keys).
Result<std::vector<msg::TxnKey>> changes_to_object(const std::vector<msg::KeyRecord>& snapshot,
                                                   BytesView object, const ExpiryOptions& expiry,
                                                   WallTime now);

}  // namespace kv
