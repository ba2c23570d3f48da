// Chooses among the coordinators that a client can use, so that their loads are even and their
// batches stay large. Members are named by their positions in the route table.
//
// A write goes to the first replica of its key. That replica mints the put, or leads the rounds of
// a contended cp key, and the ring gives each member its share of first slots.
//
// A read may go to any replica. Its coordinator reads its own kv-node, and then the replica with
// the next member number (coordinator/read/get_messages.h). Choosing the replica that the next one
// follows most closely leaves each coordinator with few peers, and so with full frames:
//
//     members    1  2  3  4  5  6  7  8  9
//     replicas      ●           ●  ●            6 coordinates, and asks 7
//
// A member that has had more than its share of requests loses such choices. Requests are counted in
// steps of some hundreds, so consecutive ones make the same choice and share a frame.
//
// A replica on the client's own host comes first, except for the writes of cp keys.
//
// Pure. Not thread-safe.
#pragma once

#include <optional>
#include <vector>

#include "libkv/client/route_table.h"

namespace kv {

class LoadSpread {
 public:
  struct Target {
    size_t member = 0;
    bool is_on_own_host = false;
    Epoch epoch = 0;  ///< The newest that its coordinator has shown.
  };

  /// Clears the targets. The counts are kept unless the number of members changes.
  void set_members(const std::vector<msg::RouteMember>& members);
  /// Sets the members that may be chosen. Of two equal choices, the earlier one wins.
  void set_targets(std::vector<Target> targets);
  bool has_targets() const { return !targets_.empty(); }

  /// Returns a replica if one is a target, or else another target. Counts the request.
  std::optional<size_t> choose(const Route& route);
  /// A large reply counts like many requests.
  void on_reply(size_t member, size_t bytes);

 private:
  struct Member {
    std::optional<size_t> target;  ///< Its position in targets_.
    uint32_t requests = 0;         ///< Halved from time to time.
    uint32_t step = 1;             ///< Requests are counted in these units; by its weight.
  };

  const Target* best_replica(const Route& route) const;
  const Target* best_other(const Route& route) const;
  size_t distance_to_next(size_t member, const Route& route) const;
  size_t steps_of(size_t member) const { return members_[member].requests / members_[member].step; }
  void count(size_t member, uint32_t requests);

  std::vector<Member> members_;
  std::vector<Target> targets_;
  size_t counted_ = 0;  ///< Requests since the counts were halved.
};

}  // namespace kv
