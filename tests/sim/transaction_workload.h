// Makes the simulated clients' transactions, snapshots, holds, gets, puts and scans on a few keys
// of the keyspace `cp`, and checks their results.
//
// With `has_ranges`, they also renew keys, and take snapshots of the whole range.
//
// All but the scans must be strictly serializable. A value with a ttl may disappear at any moment,
// but only once. A scan must not show a value that was replaced before the scan began.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "libkv/base/scheduler.h"
#include "libkv/client/client_request.h"
#include "libkv/frontend/range_snapshot.h"
#include "tests/sim/history.h"
#include "tests/sim/linear_history.h"

namespace kv {

class TransactionWorkload {
 public:
  /// Violations go to `history`. `expiries` is the share of the values that have a ttl.
  TransactionWorkload(History& history, size_t keys, double expiries, bool has_ranges,
                      uint64_t seed)
      : history_(history),
        expiries_(expiries),
        has_ranges_(has_ranges),
        random_(seed),
        last_seen_(keys) {}

  /// These return a request, and set `*number`, which end() needs.
  ClientMessage begin_any(Instant now, size_t* number);
  ClientMessage begin_get(const std::string& key, Instant now, size_t* number);
  /// Returns the operation's next request, if it has one.
  std::optional<ClientMessage> go_on(size_t number, const ClientReply& reply, Instant now);

  /// A write whose version is never proposed cannot have happened, which shortens the search.
  void saw_proposed(const Record& record);
  void check();

 private:
  /// A snapshot of the range, which waits for the reply to `request`.
  struct RangeRead {
    ClientMessage request;
    ClientReply reply;
    Signal answered;
    std::optional<Task<Result<RangeSnapshot>>> task;
  };

  ClientMessage begin_range_read(size_t number, Instant now);
  Task<ClientReply> ask(RangeRead& read, ClientMessage request);
  void end_range_read(SerialOperation* operation, const Result<RangeSnapshot>& snapshot);
  void end(size_t number, const ClientReply& reply, Instant now);
  msg::TxnKey draw_access(size_t key, bool writes, ConditionKind condition_max, Instant now);
  msg::ClientTxn continue_hold(msg::ClientTxn txn, Instant now);
  void note_read(const Record& record, KeyAccess* access);
  void check_scan(Instant begun, const msg::ScanDone& page);

  History& history_;
  const double expiries_;
  const bool has_ranges_;
  Random random_;
  Scheduler scheduler_;
  std::map<size_t, RangeRead> range_reads_;  ///< By operation.
  uint64_t range_requests_ = 0;
  /// For each key and version that a renewal may have made: the version that it required, if any.
  std::map<std::pair<size_t, Version>, std::optional<Version>> renewals_;
  std::map<std::pair<size_t, Version>, SharedBytes> values_;  ///< Those that were read.
  bool has_just_committed_ = false;
  std::set<size_t> holding_;                                  ///< The operations that are holds.
  std::vector<std::pair<PutId, std::vector<size_t>>> holds_;  ///< Each with its keys.
  std::vector<Version> last_seen_;                            ///< By key.
  std::vector<SerialOperation> operations_;  ///< An operation's index is the number of its put id.
  std::vector<SerialOperation> possible_expiries_;
  std::set<Version> proposed_;
};

}  // namespace kv
