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

/// The causes, with their labels in the metric kv_member_impaired.
inline constexpr std::array<std::pair<Impairment::Cause, const char*>, 4> kImpairmentCauses = {
    {{Impairment::Cause::connections, "connections"},
     {Impairment::Cause::link, "link"},
     {Impairment::Cause::slow, "slow"},
     {Impairment::Cause::log, "log"}}};

std::vector<Impairment> impairments(const ClusterSurvey& survey);
/// Returns the members that would still lose packets without `stopped`. No quorum should need them.
std::vector<MemberNumber> lossy_without(const ClusterSurvey& survey, uint64_t stopped);

}  // namespace kv
