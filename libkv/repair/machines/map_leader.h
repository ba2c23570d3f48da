// Which kv-repair leads changes of the cluster map that nobody asked for: moves and purges. Pure.
#pragma once

#include <algorithm>

#include "libkv/ring/view.h"

namespace kv {

/// The kv-repair of the lowest member that runs one leads, as far as it knows.
inline bool leads_map_changes(const View& view, MemberNumber self) {
  if (!view.map) return false;
  const auto& members = view.map->members;
  const auto leader = std::find_if(members.begin(), members.end(), [&view](const MemberInfo& each) {
    return each.state != MemberState::dead && view.is_up(each.number, DaemonKind::repair);
  });
  return leader != members.end() && leader->number == self;
}

}  // namespace kv
