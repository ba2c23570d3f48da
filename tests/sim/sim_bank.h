// Simulated tellers who move money between accounts in the keyspace `cp`, so that any part of a
// transaction shows in the total. An account without money is deleted, and so may be purged. They
// also rewrite accounts with plain puts, and store pairs of leases that expire together.
#pragma once

#include <map>
#include <string>

#include "tests/sim/sim_requester.h"

namespace kv {

/// Each of its keys begins with this.
inline constexpr BytesView kBankPrefix = "bank/";

/// Returns what is wrong with a copy of the bank's keys, or an empty text.
std::string audit_bank(const std::map<std::string, Sibling>& copy, WallTime now);

class SimTeller final : public SimRequester {
 public:
  SimTeller(SimCluster& cluster, SimHost host, uint64_t seed);
  void finish() { is_finished_ = true; }

 private:
  void advance(Replies replies, Instant now) override;
  Instant own_wake() const override { return wake_; }
  msg::ClientTxn new_transaction();
  void begin();
  void write(const msg::PutDone& snapshot);

  const uint64_t id_;
  uint64_t requests_ = 0;
  Instant wake_{};
  bool is_reading_ = false, is_finished_ = false;
};

}  // namespace kv
