// A command in a shell pipeline. It has many requests in flight on one real Client, and is often
// blocked on its input or output for longer than their timeout. The requests are those of several
// SimClients, which also check the replies.
//
// Single-threaded. The cluster must outlive it.
#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "tests/sim/sim_application.h"

namespace kv {

class SimCommand final : public SimApplication {
 public:
  SimCommand(SimCluster& cluster, SimHost host, uint64_t seed);

  /// The request starts when the command is not blocked.
  void start(ClientMessage request, std::function<void(ClientReply)> done);
  /// The command is never blocked from now on.
  void unblock();

  Instant next_wake() const override;
  void end_of_turn(Instant now) override;

 private:
  void advance(Instant now) override;
  Instant own_wake() const override { return Instant::max(); }

  std::vector<std::pair<ClientMessage, std::function<void(ClientReply)>>> input_;
  std::optional<Instant> blocked_until_;
  Instant next_block_{};
};

}  // namespace kv
