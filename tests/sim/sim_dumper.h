// The scan of a simulated kv-dump. It reads one keyspace after the other, as one stream or by
// partition, and reports each dump whose pages were all said to be complete. sim_backup.h checks
// how a dump keeps transactions atomic.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "tests/sim/sim_requester.h"

namespace kv {

class SimDumper final : public SimRequester {
 public:
  struct Dump {
    const Keyspace* keyspace = nullptr;
    Instant began{};
    std::map<std::string, Record> rows = {};
  };
  SimDumper(SimCluster& cluster, SimHost host, uint64_t seed,
            std::function<void(const Dump&)> check);

  void finish() { next_dump_ = Instant::max(), is_finished_ = true; }

 private:
  void advance(Replies replies, Instant now) override;
  Instant own_wake() const override { return next_dump_; }
  void begin(Instant now);
  void on_page(const msg::ScanDone& page, Instant now);

  const std::function<void(const Dump&)> check_;
  Instant next_dump_{};
  bool is_finished_ = false;
  uint64_t last_number_ = 0;
  msg::ClientScan request_;
  Dump dump_;
};

}  // namespace kv
