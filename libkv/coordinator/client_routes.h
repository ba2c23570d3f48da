// Builds a coordinator's replies to clients that learn the ring (client/router.h). Pure.
#pragma once

#include <string>

#include "libkv/coordinator/plan/routing.h"
#include "libkv/protocol/messages/route_messages.h"
#include "libkv/ring/cluster_map.h"

namespace kv {

/// Returns the ring as a client in `dc` needs it. Members that are leaving are left out, so that
/// clients have left them before they stop. `access` is null for a client that may use all
/// keyspaces.
msg::RouteRing ring_for_client(const ClusterMap& map, const std::string& dc,
                               const ClientAccess* access);

/// Returns true if the coordinator of `self` cannot reach its own kv-node, or half of the kv-nodes
/// of its data centre. Another coordinator is then likely to serve a client better.
bool lacks_nearby_nodes(const ClusterMap& map, const MemberInfo& self, const Routing& routing,
                        Instant now);

/// Returns msg::Routes::suspect. If several links are bad, the fault may be at this end.
/// REQUIRES: the view has a map.
MemberNumber sole_suspect(const View& view, const MemberInfo& self, const Routing& routing);

}  // namespace kv
