// Which transport peer stands for which daemon of which member, by the newest map.
//
// Not thread-safe.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>

#include "libkv/model/transfers.h"
#include "libkv/ring/cluster_map.h"
#include "libkv/transport/transport.h"

namespace kv {

/// A peer, and the member that a frame to it is meant for. Without a member, the frame is a reply.
struct Addressee {
  Addressee(PeerId the_peer, MemberNumber the_member = 0) : peer(the_peer), member(the_member) {}
  PeerId peer;
  MemberNumber member;
  friend bool operator==(const Addressee&, const Addressee&) = default;
};

class Peers {
 public:
  explicit Peers(Transport& transport) : transport_(transport) {}

  /// A member that has gone, or moved to another endpoint, is disconnected.
  void set_map(const ClusterMap& map);
  /// The peer, connected on first use; none if the map does not know the member.
  Addressee peer(MemberNumber member, DaemonKind daemon);
  /// Measures the connections to one kind of daemon; call it with each tick. Returns null if the
  /// last measurement is recent, or none leads over a network. Valid until the next call.
  const Transfers* measure(DaemonKind daemon, Instant now);

  /// The members that listen, and do not accept this daemon's cluster key.
  std::set<MemberNumber> refusing_key() const;

 private:
  struct Connection {
    std::string endpoint;
    PeerId peer = PeerId::none;
  };
  Transport& transport_;
  std::map<std::pair<MemberNumber, DaemonKind>, Connection> connections_;
  Transfers transfers_;
  Instant measured_at_{};
};

}  // namespace kv
