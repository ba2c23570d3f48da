// A coordinator's traffic with kv-nodes below its operations. It sends their requests, tells
// Routing who was asked and who was heard, probes silent members, and learns their clocks. Not
// thread-safe.
#pragma once

#include <map>
#include <unordered_map>
#include <vector>

#include "libkv/coordinator/map_confirmation.h"
#include "libkv/coordinator/plan/coordinator_actions.h"
#include "libkv/coordinator/plan/routing.h"
#include "libkv/service/map_watch.h"
#include "libkv/service/outbox.h"

namespace kv {

class NodeLinks {
 public:
  /// All must outlive it.
  NodeLinks(Transport& transport, MapWatch& watch, Outbox& outbox, Routing& routing)
      : transport_(transport), watch_(watch), outbox_(outbox), routing_(routing) {}

  /// Adds the ids of the requests that cannot be sent to `not_sent`. REQUIRES: there is a map.
  void send(const std::vector<ToNode>& requests, Instant now,
            std::vector<msg::RequestId>* not_sent);
  /// Returns the member whose kv-node has sent the frame, or 0 if the sender is no kv-node.
  MemberNumber on_frame(PeerId from, Instant now);
  void on_hello_done(const msg::HelloDone& answer, Instant now);
  void on_view(Instant now);

  /// Call it after a pause. See map_confirmation.h.
  void confirm_map(Instant now);
  bool is_map_confirmed(Instant now) const;

  /// Call it for each new view, and then at clocks_due().
  void ask_clocks(Instant now);
  Instant clocks_due() const { return clocks_due_; }
  /// Call it for each tick.
  void probe(Instant now);

 private:
  bool may_add_to_backlog(MemberNumber member, Instant now);
  bool is_out_of_reach(MemberNumber member);
  void say_hello(MemberNumber member, Instant now, msg::RequestId id = 0);

  Transport& transport_;
  MapWatch& watch_;
  Outbox& outbox_;
  Routing& routing_;
  std::unordered_map<PeerId, MemberNumber> node_members_;  ///< Never iterated.
  Instant clocks_due_ = Instant::max();                    ///< From the first view on.
  MapConfirmation confirmation_;
  struct Backlog {
    unsigned requests = 0;
    Instant sent_at{};
  };
  /// The requests for each kv-node since it was given up, until it answers again.
  std::map<MemberNumber, Backlog> backlogs_;
};

}  // namespace kv
