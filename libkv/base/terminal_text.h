// Makes any bytes safe to show on a terminal. Pure.
#pragma once

#include <string>

#include "libkv/base/bytes.h"

namespace kv {

/// Appends `text`, with `\xNN` for each byte that belongs to a control character (U+0000 to U+001F,
/// and U+007F to U+009F) or is not UTF-8. The ASCII characters in `kept` are not escaped.
void append_for_terminal(std::string& out, BytesView text, BytesView kept = {});

}  // namespace kv
