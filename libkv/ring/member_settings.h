// Compares a member's own settings with what the cluster map has of it. The map decides: a label or
// an endpoint that was changed in kv.toml alone changes nothing. Pure.
#pragma once

#include <string>
#include <vector>

#include "libkv/ring/cluster_map.h"

namespace kv {

/// `dc is "dc2" in kv.toml and "dc1" in the cluster map`, for each that differs. What the settings
/// leave out does not count.
std::vector<std::string> differences(const MemberInfo& own, const MemberInfo& mapped);

/// Returns the member's own values of the labels that differ, as in `dc=dc2 host=h3`.
std::string changed_labels(const Labels& own, const Labels& mapped);

}  // namespace kv
