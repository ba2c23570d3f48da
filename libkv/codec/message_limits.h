// The bounds on frames and messages. A reader refuses input that exceeds them.
#pragma once

#include <cstddef>

namespace kv::limits {

inline constexpr size_t frame_bytes_max = 80U << 20;
inline constexpr size_t frame_messages_max = 65'536;
inline constexpr size_t packed_frame_bytes_max = 512U << 10;
inline constexpr size_t nesting_max = 16;
inline constexpr size_t context_entries_max = 100'000;
inline constexpr size_t report_values_max = 2'000'000;

}  // namespace kv::limits
