#include "libkv/cli/escaped_text.h"

#include "libkv/base/hex.h"

namespace kv {

void append_escaped(std::string& out, BytesView bytes) {
  for (const char c : bytes) {
    const auto byte = static_cast<unsigned char>(c);
    if (c == '\\') {
      out += "\\\\";
    } else if (byte >= ' ' && byte < 0x7f) {
      out += c;
    } else {
      out += hex_escape(c);
    }
  }
}

std::string escaped(BytesView bytes) {
  std::string out;
  append_escaped(out, bytes);
  return out;
}

}  // namespace kv
