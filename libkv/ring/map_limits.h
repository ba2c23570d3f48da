// The bounds on the contents of a cluster map. Members refuse a map that exceeds them.
#pragma once

#include <cstddef>

namespace kv::limits {

inline constexpr size_t members_max = 4096;
inline constexpr size_t voters_max = 7;
inline constexpr size_t fallbacks_default = 4;
inline constexpr size_t keyspaces_max = 1024;
inline constexpr size_t dropped_keyspaces_max = 4096;  ///< The map forgets older ones.
inline constexpr size_t placements_max = 64;
inline constexpr size_t clients_max = 4096;  ///< The keys that may connect over TCP.
inline constexpr size_t label_bytes_max = 255;
inline constexpr size_t endpoint_bytes_max = 1024;
inline constexpr size_t reason_bytes_max = 4096;

}  // namespace kv::limits
