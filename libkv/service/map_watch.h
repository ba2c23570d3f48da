// A daemon's watch of its own member's kv-gossip, with the peers, the frame head, the identity and
// the clock that follow from it: what kv-node, kv-coordinator and kv-repair have in common.
//
// If a peer shows a newer map that kv-gossip does not deliver, the map is fetched from that peer.
//
// Not thread-safe.
#pragma once

#include <optional>

#include "libkv/protocol/view_watch.h"
#include "libkv/service/cluster_clock.h"
#include "libkv/service/identity.h"
#include "libkv/service/outbox.h"
#include "libkv/service/peers.h"

namespace kv {

class MapWatch {
 public:
  /// `held`: the map that the daemon keeps, null if none.
  MapWatch(Environment& environment, DaemonKind daemon, const MemberInfo& self, MapPointer held,
           Transport& transport, Outbox& outbox);

  /// True if the view changed; the caller then looks at view().
  bool on_view_told(const msg::ViewTold& told, Instant now);
  void on_tick(Instant now);
  Instant next_wake() const;
  void note_full_disk(bool is_full) { watch_.note_full_disk(is_full); }
  void note_slow_peers(msg::Members members) { watch_.note_slow_peers(std::move(members)); }
  /// Somebody has a newer map: ask for it now rather than at the next interval.
  void want(Epoch epoch);
  /// The same if `peer` is a daemon that has this map.
  void want(Epoch epoch, PeerId peer, Instant now);
  void on_map_pull(const msg::MapPull& pull, PeerId from);
  /// True if the view changed.
  bool on_map_push(const msg::MapPush& push);
  /// Returns how long peers have been asked in vain for a newer map.
  Duration time_behind(Instant now) const {
    return fetch_ && fetch_->began ? now - *fetch_->began : Duration::zero();
  }

  const View& view() const { return watch_.view(); }
  const MapPointer& map() const { return watch_.view().map; }
  ClusterId cluster() const { return map() ? map()->cluster : ClusterId{}; }
  bool gossip_is_lost(Instant now) const { return watch_.gossip_is_lost(now); }
  /// False until kv-gossip has answered once.
  bool was_told() const { return was_told_; }
  Identity& identity() { return identity_; }
  const Identity& identity() const { return identity_; }
  ClusterClock& clock() { return clock_; }
  const ClusterClock& clock() const { return clock_; }
  Addressee gossip() const { return gossip_; }
  Addressee node(MemberNumber member) { return peers_.peer(member, DaemonKind::node); }
  /// See Peers::measure().
  const Transfers* measure_nodes(Instant now) { return peers_.measure(DaemonKind::node, now); }
  Addressee coordinator(MemberNumber member) {
    return peers_.peer(member, DaemonKind::coordinator);
  }

 private:
  static constexpr Duration kAskAgainAfter = 10ms;
  /// kv-gossip has this long to deliver a map. Each fetch doubles it, as a map may be large.
  static constexpr Duration kFetchAfter = 200ms;
  static constexpr Duration kFetchAfterMax = 10s;

  struct Fetch {
    Epoch epoch = 0;
    PeerId peer = PeerId::none;  ///< The last one that showed it.
    Instant due{};
    Duration pause = kFetchAfter;
    std::optional<Instant> began = {};
  };

  void take_map();

  ViewWatch watch_;

  Outbox& outbox_;
  Peers peers_;
  Identity identity_;
  ClusterClock clock_;
  Addressee gossip_;
  bool was_told_ = false;
  bool wanted_ = false;
  std::optional<Fetch> fetch_;
  Instant asked_at_{};  ///< When a map was last asked for beside the interval.
};

}  // namespace kv
