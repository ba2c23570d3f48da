// Makes the simulated clients' transactions, snapshots, holds, gets, puts and scans on a few keys
// of the keyspace `cp`, and checks their results.
//
// All but the scans must be strictly serializable. A value with a ttl may disappear at any moment,
// but only once. A scan must not show a value that was replaced before the scan began.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "libkv/client/client_request.h"
#include "tests/sim/history.h"
#include "tests/sim/linear_history.h"

namespace kv {

class TransactionWorkload {
 public:
  /// Violations go to `history`. `expiries` is the share of the values that have a ttl.
  TransactionWorkload(History& history, size_t keys, double expiries, uint64_t seed)
      : history_(history), expiries_(expiries), random_(seed), last_seen_(keys) {}

  /// These return a request, and set `*number`, which end() needs.
  ClientMessage begin_any(Instant now, size_t* number);
  ClientMessage begin_get(const std::string& key, Instant now, size_t* number);
  void end(size_t number, const ClientReply& reply, Instant now);

  /// A write whose version is never proposed cannot have happened, which shortens the search.
  void saw_proposed(const Record& record);
  void check();

 private:
  msg::TxnKey draw_access(size_t key, bool writes, ConditionKind condition_max, Instant now);
  msg::ClientTxn continue_hold(msg::ClientTxn txn, Instant now);
  void note_read(const Record& record, KeyAccess* access);
  void check_scan(Instant begun, const msg::ScanDone& page);

  History& history_;
  const double expiries_;
  Random random_;
  bool has_just_committed_ = false;
  std::set<size_t> holding_;                                  ///< The operations that are holds.
  std::vector<std::pair<PutId, std::vector<size_t>>> holds_;  ///< Each with its keys.
  std::vector<Version> last_seen_;                            ///< By key.
  std::vector<SerialOperation> operations_;  ///< An operation's index is the number of its put id.
  std::vector<SerialOperation> possible_expiries_;
  std::set<Version> proposed_;
};

}  // namespace kv
