// Exact addition of decimal numbers, for kv-update --add. Pure.
#pragma once

#include <optional>
#include <string>

#include "libkv/base/bytes.h"

namespace kv {

/// Returns the sum, with as many digits after the point as the operand that has more. Returns
/// nothing unless both are numbers such as `12`, `-3` or `+0.25`. They may have any length.
std::optional<std::string> decimal_sum(BytesView a, BytesView b);

}  // namespace kv
