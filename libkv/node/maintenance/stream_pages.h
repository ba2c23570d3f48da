// Reads pages of a partition's records in key order, for a copy that is being filled
// (repair/machines/partition_stream.h). The walk runs on Lane::read. The answer waits until all
// that it shows is durable. Lives on the loop's thread.
#pragma once

#include "libkv/node/core/replica_core.h"

namespace kv {

class StreamPages {
 public:
  explicit StreamPages(ReplicaCore& core) : core_(core) {}

  void on(Asker asker, const msg::StreamPage& request, Instant deadline);

 private:
  struct Page;
  Answer admit(const msg::StreamPage& request) const;
  void finish(Asker asker, msg::StreamPageTold told);

  ReplicaCore& core_;
};

}  // namespace kv
