// The bounds on a coordinator's memory for requests and watches.
#pragma once

#include <cstddef>

namespace kv::limits {

inline constexpr size_t operations_bytes_max = 256U << 20;  ///< The keys and values in flight.
inline constexpr size_t watchers_max = 1'024;
inline constexpr size_t watchers_bytes_max = 16U << 20;

}  // namespace kv::limits
