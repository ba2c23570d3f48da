// Finds the members that run, but do their part badly. Full disks are left to remedies.h. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "libkv/command/status/cluster_survey.h"

namespace kv {

struct Impairment {
  enum class Cause : uint8_t { connections, link, slow, log };
  MemberNumber member = 0;
  Cause cause = Cause::slow;
  std::string text;                            ///< It names the member, and gives the evidence.
  std::vector<MemberNumber> lossy_peers = {};  ///< The other ends, if TCP has confirmed losses.
};

struct ImpairmentCause {
  Impairment::Cause cause;
  const char* label;   ///< In the metric kv_member_impaired.
  const char* recipe;  ///< In troubleshooting.md.
};
/// The order is that of Impairment::Cause.
inline constexpr ImpairmentCause kImpairmentCauses[] = {
    {Impairment::Cause::connections, "connections", "A member has too many connections"},
    {Impairment::Cause::link, "link", "A link loses packets"},
    {Impairment::Cause::slow, "slow", "A member is slow"},
    {Impairment::Cause::log, "log", "A log is stuck"}};

/// Returns them in the order of their causes, since an earlier one may explain a later one.
std::vector<Impairment> impairments(const ClusterSurvey& survey);
/// Returns the members that would still lose packets without `stopped`. No quorum should need them.
std::vector<MemberNumber> lossy_without(const ClusterSurvey& survey, uint64_t stopped);

}  // namespace kv
