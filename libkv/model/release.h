// The releases of kv, as programs announce them. A release serves beside the one before it, and
// refuses older members and admin commands (docs/upgrading.md). Pure.
#pragma once

#include <cstdint>
#include <string>

namespace kv {

/// The minor version: 7 for 0.7.x. 0 if it is not known.
using Release = uint8_t;

inline constexpr Release kOwnRelease = 8;
inline constexpr Release kOldestServedRelease = kOwnRelease - 1;

/// For a member, `needed` is ClusterMap::release_needed().
constexpr bool is_too_old(Release release, Release needed = kOldestServedRelease) {
  return release != 0 && release < needed;
}

/// Announces a release in the messages' field `capabilities`, which 0.6.0 relays unchanged. On the
/// wire: never change. Bit 0 is msg::kTakesPacked.
using Capabilities = uint64_t;

/// 0.6.0 sets bits 1 to 10, and checks each of them. Older releases lack bit 10.
inline constexpr Capabilities kBitsOfRelease6 = 2046;
inline constexpr unsigned kReleaseShift = 16;

constexpr Capabilities capabilities_of(Release release) {
  return release < 6 ? kBitsOfRelease6 & ~Capabilities{1024}
                     : kBitsOfRelease6 | Capabilities{release} << kReleaseShift;
}

/// Returns 5 for all releases before 0.6.0.
constexpr Release release_of(Capabilities capabilities) {
  const auto named = static_cast<Release>(capabilities >> kReleaseShift);
  return named != 0 ? named : (capabilities & kBitsOfRelease6) == kBitsOfRelease6 ? 6 : 5;
}

inline constexpr Capabilities kOwnCapabilities = capabilities_of(kOwnRelease);

/// Returns `0.7`.
inline std::string release_text(Release release) {
  return "0." + std::to_string(release);
}

/// Returns `a release before 0.7.0`.
inline std::string too_old_text(Release needed = kOldestServedRelease) {
  return "a release before " + release_text(needed) + ".0";
}

}  // namespace kv
