// A simulated kv-backup or kv-dump of the keyspace `cp`. It makes one backup after the other, and
// audits each that is said to be whole (sim_bank.h). It scans slowly, and now and then its process
// pauses, so that the members' small rings of changes overflow.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>

#include "libkv/client/transaction_chase.h"
#include "tests/sim/sim_requester.h"

namespace kv {

class SimBackup final : public SimRequester {
 public:
  SimBackup(SimCluster& cluster, SimHost host, uint64_t seed);

  void finish() { is_finished_ = true; }
  /// Returns how many backups were said to be whole.
  uint64_t whole() const { return whole_; }

 private:
  void advance(Replies replies, Instant now) override;
  Instant own_wake() const override;
  void perform(ChaseActions actions, Instant now);
  void ask_for_page(const std::string& from);
  void on_page(const msg::ScanDone& page, Instant now);
  void end(Instant now);

  std::optional<TransactionChase> chase_;
  Instant next_backup_{};
  bool is_finished_ = false;
  uint64_t last_number_ = 0, page_number_ = 0, whole_ = 0;
  std::map<uint64_t, uint64_t> chase_numbers_;  // By the number of the request.
  std::deque<PartitionId> to_scan_;
  std::map<std::string, Sibling> copy_;
  std::map<std::string, std::vector<Sibling>> corrections_;  // Since the present scan began.
};

}  // namespace kv
