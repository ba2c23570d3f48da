// Exact addition of decimal numbers, for kv-update --add. Pure.
#pragma once

#include <optional>
#include <string>

#include "libkv/base/bytes.h"
#include "libkv/base/result.h"

namespace kv {

/// Returns the sum, with as many digits after the point as the operand that has more. Returns
/// nothing unless both are numbers such as `12`, `-3` or `+0.25`. They may have any length.
std::optional<std::string> decimal_sum(BytesView a, BytesView b);

/// Adds to a key's value, and keeps the white space at its end, such as the newline of echo.
/// Errors: invalid (the value is not a number).
Result<std::string> add_to_value(BytesView key, BytesView value, BytesView addend);

}  // namespace kv
