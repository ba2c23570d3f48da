// Restores what an older program has left out of a proposed map, and refuses a map that a member
// would misread (ring/proposal_check.h). Pure. Not thread-safe.
#pragma once

#include <string>

#include "libkv/gossip/machines/capability_table.h"
#include "libkv/gossip/machines/failure_detector.h"

namespace kv {

class ProposalVetting {
 public:
  struct Verdict {
    Answer answer = Answer::ok;
    std::string detail = {};
    bool waits = false;  ///< Nothing is decided, and the proposal must be vetted again soon.
  };

  /// Both must outlive it.
  ProposalVetting(const CapabilityTable& capabilities, const FailureDetector& detector)
      : capabilities_(capabilities), detector_(detector) {}

  /// May change `asked`. REQUIRES: it has a map of the same cluster as `held`.
  Verdict vet(const ClusterMap& held, msg::Propose& asked, Duration waited, bool can_wait,
              Instant now);

 private:
  Duration note_objection(Instant now);
  bool runs_without_node(MemberNumber member) const;

  const CapabilityTable& capabilities_;
  const FailureDetector& detector_;
  struct {
    uint64_t liveness_version = 0;
    Instant first{}, latest{};
  } objections_;
};

}  // namespace kv
