// Chooses the members that vote on the cluster map. Pure.
#pragma once

#include <set>
#include <vector>

#include "libkv/ring/cluster_map.h"

namespace kv {

/// Up to limits::voters_max members, an odd number of them (one more would be one more that may
/// fail, and no more that could be missing): data centres in turn, within one its racks in turn,
/// within one its hosts. Where it makes no difference, those of `present` stay. Sorted.
std::vector<MemberNumber> choose_voters(const std::vector<MemberInfo>& members,
                                        const std::vector<MemberNumber>& present = {});

/// The voters of the next map. They follow the members step by step, so that a majority of them
/// always knows the last map: one gives way to another, or two come or go. Only who is in `ready`
/// becomes one. Who leaves or is dead is one until another takes its place.
std::vector<MemberNumber> next_voters(const ClusterMap& map, const std::set<MemberNumber>& ready);

}  // namespace kv
