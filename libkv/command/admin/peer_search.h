// Asks every address of a name that stands for all members, such as a headless service. Founders
// use it to prove that no cluster exists, which the silence of its members does not.
#pragma once

#include <vector>

#include "libkv/command/admin/ask_gossip.h"

namespace kv {

struct PeerSearch {
  std::vector<Endpoint> with_cluster;  ///< The kv-gossips that belong to a cluster.
  std::vector<uint64_t> without;       ///< The process numbers of the others that have answered.
  Status all_answered;

  /// Succeeds if all have answered, and none has a cluster. The founders must be among them, or the
  /// addresses are outdated or those of something else. Errors: unavailable.
  Status check_no_cluster(const std::vector<msg::Introduced>& founders) const;
};

/// `peers` is the name with the port of the kv-gossips. REQUIRES: it is a valid tcp endpoint.
PeerSearch search_peers(const CurveKeys& keys, const Endpoint& peers, Clock& clock);

}  // namespace kv
