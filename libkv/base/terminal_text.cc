#include "libkv/base/terminal_text.h"

#include <algorithm>

#include "libkv/base/hex.h"
#include "libkv/base/utf8.h"

namespace kv {
namespace {

/// Returns the length of the character that `text` begins with, or 0 if it must not be shown.
size_t shown_length(BytesView text) {
  if (static_cast<unsigned char>(text[0]) < 0x20 || text[0] == 0x7f) return 0;
  const size_t length = utf8_sequence_length(text);
  return has_c1_control(text.substr(0, length)) ? 0 : length;
}

}  // namespace

void append_for_terminal(std::string& out, BytesView text, BytesView kept) {
  while (!text.empty()) {
    const size_t length = kept.contains(text[0]) ? 1 : shown_length(text);
    if (length == 0) out += hex_escape(text[0]);
    out.append(text.substr(0, length));
    text.remove_prefix(std::max<size_t>(length, 1));
  }
}

}  // namespace kv
