// Capability bits: the parts of the protocol that a version of kv understands. Members announce
// them, and a change of the cluster map that needs a bit is refused until every member has it
// (proposal_check.h). Pure.
#pragma once

#include <cstdint>
#include <string_view>

namespace kv {

/// On disk and on the wire: never change. Bit 0 is msg::kTakesPacked.
using Capabilities = uint64_t;

/// Since 0.2.0: moves, purges, cp keyspaces, quorums by data centre, clients, dropped keyspaces.
inline constexpr Capabilities kKnowsMapChanges = 1u << 1;
/// Since 0.3.0: N rises by one copy at a time (raise_copies.h).
inline constexpr Capabilities kRaisesInSteps = 1u << 2;
/// Since 0.3.0: as a voter, it judges the starts of kv-gossips, too.
inline constexpr Capabilities kJudgesStores = 1u << 3;

/// Since 0.3.0: key groups, and with them the map's format 2.
inline constexpr Capabilities kKnowsKeyGroups = 1u << 4;
/// Since 0.4.0: read-only and protected keyspaces.
inline constexpr Capabilities kKnowsKeyspaceGuards = 1u << 5;
/// Since 0.4.0: transactions, and with them the map's format 3.
inline constexpr Capabilities kKnowsTransactions = 1u << 6;
/// Since 0.5.0: size limits of keyspaces.
inline constexpr Capabilities kKnowsSizeLimits = 1U << 7;
/// Since 0.5.0: purges that drop only cp records, and so need no fallback (PartitionRow::ap_floor).
inline constexpr Capabilities kKnowsCpPurges = 1U << 8;
/// Since 0.5.0: large transactions (Keyspace::has_large_transactions), and the map's format 4.
inline constexpr Capabilities kKnowsLargeTransactions = 1U << 9;
/// Since 0.6.0: the map remembers revoked keys.
inline constexpr Capabilities kKnowsRevokedKeys = 1U << 10;

/// A program without one of these bits reads a map that uses it, but drops fields of that map.
inline constexpr Capabilities kBitsOfSkippedFields =
    kRaisesInSteps | kKnowsKeyspaceGuards | kKnowsTransactions | kKnowsSizeLimits | kKnowsCpPurges |
    kKnowsLargeTransactions | kKnowsRevokedKeys;

inline constexpr Capabilities kOwnCapabilities =
    kKnowsMapChanges | kRaisesInSteps | kJudgesStores | kKnowsKeyGroups | kKnowsKeyspaceGuards |
    kKnowsTransactions | kKnowsSizeLimits | kKnowsCpPurges | kKnowsLargeTransactions |
    kKnowsRevokedKeys;

/// Returns the bits of a daemon from its answer to Hello. Version 0.2.0 announces none, and is
/// recognised by its `software` string.
inline Capabilities capabilities_of(Capabilities announced, std::string_view software) {
  return announced | (software.ends_with(" 0.2.0") ? kKnowsMapChanges : 0);
}

}  // namespace kv
