// Spreading decided maps by gossip: the epoch rides on every heartbeat, who is behind pulls from
// whoever was ahead, and the one map held never becomes older. Who takes a map tells a few others
// at once, as requests that two members plan by different maps wait.
//
// Bounds: one pull a pull interval until it is served, and a few pushes in each (a map of a large
// cluster is megabytes); whoever is not served pulls again. Seeds are asked while there is no map,
// and when nobody has been heard for a while: their addresses come from the configuration, which
// is right where the map's are outdated.
//
// Pure: time and randomness are handed in. Not thread-safe.
#pragma once

#include "libkv/base/random.h"
#include "libkv/base/time.h"
#include "libkv/protocol/gossip_actions.h"

namespace kv {

class MapSpread {
 public:
  struct Settings {
    MemberNumber self = 0;
    uint64_t store_id = 0;
    size_t seeds = 0;  ///< How many the configuration names.
    Duration pull_interval = 250ms;
    Duration quiet_after = 2s;  ///< Nobody heard for so long: ask a seed.
    /// Before it asks again, having been told a map that names another store for it.
    Duration stranger_pause = 10s;
    size_t pushes_per_interval_max = 8;
    size_t told_at_once = 4;  ///< Members that hear of a map as soon as it is taken.
  };
  /// `held`: the newest map of the store, null if there is none.
  MapSpread(const Settings& settings, Random random, MapPointer held, Instant now);

  const MapPointer& held() const { return held_; }
  Epoch epoch() const { return held_ ? held_->epoch : 0; }

  /// A heartbeat came from `from`, whose map is of `epoch`, on the connection `teller`.
  void on_heard(MemberNumber from, AskerId teller, Epoch epoch, Instant now,
                GossipActions& actions);
  void on_pull(const msg::MapPull& pull, AskerId asker, Instant now, GossipActions& actions);
  void on_push(const msg::MapPush& push, Instant now, GossipActions& actions);
  void on_decided(const MapPointer& map, Instant now, GossipActions& actions);
  void on_tick(Instant now, GossipActions& actions);
  Instant next_wake() const { return next_tick_; }
  /// True if there is no map, and no seed has answered the pulls of the last ten seconds.
  bool seeds_are_silent() const { return !held_ && unanswered_pulls_ >= kPullsOfSilentSeeds; }
  /// The store has another id from now on.
  void renew(uint64_t store_id) { settings_.store_id = store_id; }

 private:
  static constexpr size_t kPullsOfSilentSeeds = 40;

  bool is_for_us(const ClusterMap& map) const;
  void take(const MapPointer& map, GossipActions& actions);
  void tell_some(GossipActions& actions);

  Settings settings_;
  Random random_;
  MapPointer held_;
  Instant next_tick_;
  Instant heard_at_;
  Instant next_pull_;
  Instant next_seed_{};          ///< Not before then is a seed asked again.
  size_t unanswered_pulls_ = 0;  ///< Sent to seeds since the last push.
  size_t pulls_ = 0;             ///< Since the last new map.
  size_t pushes_ = 0;            ///< In the present interval.
};

}  // namespace kv
