// Reads the pages of a table copy (repair/machines/table_copy.h). The walk runs on Lane::read, and
// the answer waits until all that it shows is durable. Lives on the loop's thread.
#pragma once

#include "libkv/node/core/replica_core.h"

namespace kv {

class CopySource {
 public:
  explicit CopySource(ReplicaCore& core) : core_(core) {}

  void on(Asker asker, const msg::CopyRead& request, Instant deadline);

 private:
  struct Page;
  Answer admit(const msg::CopyRead& request) const;
  Task<> read_page(Asker asker, msg::CopyRead request);

  ReplicaCore& core_;
};

}  // namespace kv
