// The messages by which a client learns the ring (client/router.h).
#pragma once

#include <string>
#include <vector>

#include "libkv/protocol/messages/node_messages.h"

namespace kv::msg {

/// Asks a coordinator for its identity and its clock. Answered by Routes.
struct GetRoutes {
  RequestId id = 0;
  bool with_ring = false;    ///< The reply is to have the ring, too.
  std::string padding = {};  ///< The reply returns it (peers/probation.h).
  KV_FIELDS(a, b, c)
  static constexpr size_t kLaterFields = 1;
};

struct RouteMember {
  MemberNumber number = 0;
  std::string endpoint;  ///< The endpoint of its coordinator.
  uint32_t weight = 1;
  KV_FIELDS(a, b, c)
};

struct RoutePlacement {
  /// Stands for a replica whose member is not in the ring's list.
  static constexpr uint16_t kUnlisted = 0xffff;

  uint8_t n = 0;
  /// For each partition in turn, the positions of its N replicas in the ring's list of members, in
  /// the order of the slots. A position has 16 bits, little-endian.
  std::string replicas;
  KV_FIELDS(a, b)
};

struct RouteKeyspace {
  std::string name;
  KeyspaceId id = 0;
  Epoch created = 0;
  uint16_t placement = 0;  ///< A position in the ring's list of placements.
  bool is_linearizable = false;
  bool quorums_overlap = false;  ///< Every read quorum meets every write quorum.
  std::string group_separator;   ///< Empty if it has no key groups.
  uint64_t group_fields = 1;
  /// Any replica may coordinate its puts. That is false in an lww keyspace, where a put could be
  /// lost if two coordinators chose different replicas to draw the timestamps.
  bool writes_anywhere = false;
  KV_FIELDS(a, b, c, d, e, f, g, h, i)
  static constexpr size_t kLaterFields = 1;
};

/// The part of the cluster map that one client needs.
struct RouteRing {
  uint8_t partition_bits = 0;
  /// The active members of the coordinator's data centre, sorted by number.
  std::vector<RouteMember> members;
  std::vector<RoutePlacement> placements;
  std::vector<RouteKeyspace> keyspaces;  ///< Those that the client may use.
  KV_FIELDS(a, b, c, d)
};

struct Routes {
  RequestId id = 0;
  Answer answer = Answer::ok;  ///< Anything else: this coordinator would refuse requests, too.
  std::string detail;
  Epoch epoch = 0;
  ClusterId cluster;
  MemberNumber member = 0;
  std::string dc;
  /// It lacks its own kv-node or kv-gossip, or half of its data centre's kv-nodes.
  bool is_degraded = false;
  uint64_t clock = 0;  ///< Names its monotonic clock, as ClientPut::clock does.
  Duration now{};      ///< A reading of that clock.
  bool has_ring = false;
  RouteRing ring;
  /// One more than the requests of all clients since the coordinator's start.
  uint64_t requests = 0;
  bool is_saturated = false;  ///< It is short of processor time.
  MemberNumber suspect = 0;   ///< The only nearby member whose link seems to be bad, or 0.
  std::string padding = {};
  Members skipped = {};  ///< They are slow, so other replicas mint their keys' ap puts.
  KV_FIELDS(a, b, c, d, e, f, g, h, i, j, k, l, n, o, p, q, r)
  static constexpr size_t kLaterFields = 5;
};

}  // namespace kv::msg
