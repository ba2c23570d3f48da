// Finds out from a sample of a table how its cells are separated. Pure.
#pragma once

#include "libkv/base/bytes.h"
#include "libkv/base/result.h"

namespace kv {

struct DetectedSeparator {
  char separator = 0;
  char rival = 0;  ///< Another character that fits every row as well, or 0.
};

/// Returns the separator (comma, semicolon, tab or `|`) that gives `sample` the most regular rows.
/// `is_whole`: the input ends with it. Errors: invalid (none fits, or two fit about equally well).
Result<DetectedSeparator> detect_separator(BytesView sample, bool is_whole);

/// Returns true if a space follows every separator, as in a table that was typed or aligned.
bool has_padded_cells(BytesView sample, char separator);

}  // namespace kv
