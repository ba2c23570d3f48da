// The view: a map, and who is alive as seen from here. What every daemon watches at its own
// member's kv-gossip. Liveness is soft: it only chooses whom to try first.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "libkv/base/planted.h"
#include "libkv/ring/cluster_map.h"

namespace kv {

/// On the wire: never change.
enum class Liveness : uint8_t { alive = 0, suspect = 1, down = 2 };
const char* to_string(Liveness liveness);

/// On the wire, beside the bits of the daemons: never change.
constexpr uint8_t kNodeIsFull = 1u << kDaemonKinds;    ///< Its disk has room for deletes only.
constexpr uint8_t kSettingsDiffer = kNodeIsFull << 1;  ///< Its kv.toml is not as the map has it.
/// Nothing shows that the kv-node has failed, but a kv-gossip that has just started has not heard
/// of it yet. That is either the member's kv-gossip or the one whose view this is.
constexpr uint8_t kIsUnheard = kSettingsDiffer << 1;

struct MemberLiveness {
  Liveness liveness = Liveness::down;
  uint8_t daemons_up =
      0;                ///< Bit DaemonKind: its member says that this daemon runs; and the above.
  Release release = 0;  ///< Of its oldest daemon, as it was last heard.
  std::vector<MemberNumber> slow_peers = {};  ///< Those that its coordinator reports as slow.

  bool is_up(DaemonKind kind) const {
    return liveness == Liveness::alive && (daemons_up & (1u << static_cast<int>(kind))) != 0;
  }
  friend bool operator==(const MemberLiveness&, const MemberLiveness&) = default;
};

struct View {
  MapPointer map;  ///< Null before the first map.
  std::map<MemberNumber, MemberLiveness> liveness;

  Epoch epoch() const { return map ? map->epoch : 0; }
  /// A member that was declared dead is never up, even if its daemons run.
  bool is_up(MemberNumber member, DaemonKind kind) const {
    if (map && map->is_dead(member) && !KV_PLANTED(count_the_dead)) return false;
    const auto found = liveness.find(member);
    return found != liveness.end() && found->second.is_up(kind);
  }
  /// Returns true if the member's kv-node is up, or if gossip has had no time to find that out.
  bool may_serve(MemberNumber member) const {
    const auto found = liveness.find(member);
    const bool is_unheard = found != liveness.end() && (found->second.daemons_up & kIsUnheard) != 0;
    return is_up(member, DaemonKind::node) || (is_unheard && map && !map->is_dead(member));
  }
  bool has_full_disk(MemberNumber member) const {
    const auto found = liveness.find(member);
    return found != liveness.end() && (found->second.daemons_up & kNodeIsFull) != 0;
  }
};

}  // namespace kv
