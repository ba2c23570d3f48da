// A client of the keyspaces with local quorums, which sends each request to a random data centre.
// The CentreChecker judges its gets. Each of its keys has no other writer.
//
// Single-threaded. The cluster and the checker must outlive it.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/centre_checker.h"
#include "tests/sim/sim_requester.h"

namespace kv {

class RoamingClient final : public SimRequester {
 public:
  RoamingClient(SimCluster& cluster, CentreChecker& checker, SimHost host, uint64_t seed);

  /// It begins no further requests of its own.
  void finish() { is_finished_ = true; }
  /// Reads each key from all data centres, until that succeeds.
  void read_all_keys();
  bool is_done() const { return unread_ == 0; }

 private:
  void advance(Replies replies, Instant now) override;
  Instant own_wake() const override;
  void begin(Instant now);
  void end(const ClientReply& reply, Instant now);

  CentreChecker& checker_;
  std::vector<CentreChecker::Served> keys_;
  std::map<std::string, CausalContext> contexts_;
  std::optional<CentreChecker::Served> request_;
  msg::ClientPut put_;
  Instant begun_{}, wake_{};
  uint64_t number_ = 0;
  size_t unread_ = 0;
  bool is_finished_ = false;
};

}  // namespace kv
