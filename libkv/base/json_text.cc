#include "libkv/base/json_text.h"

#include "libkv/base/base64.h"
#include "libkv/base/hex.h"
#include "libkv/base/utf8.h"

namespace kv {
namespace {

bool is_special(char c) {
  return c == '"' || c == '\\' || static_cast<unsigned char>(c) < 0x20 || c == 0x7f;
}

void append_escaped(std::string& out, char c) {
  switch (c) {
    case '"':
      out += "\\\"";
      return;
    case '\\':
      out += "\\\\";
      return;
    case '\n':
      out += "\\n";
      return;
    case '\r':
      out += "\\r";
      return;
    case '\t':
      out += "\\t";
      return;
    default:
      out += "\\u" + hex_text(static_cast<uint8_t>(c), 4);
  }
}

/// REQUIRES: is_utf8(text).
void append_utf8(std::string& out, BytesView text) {
  size_t plain = 0;
  for (size_t i = 0; i < text.size(); ++i) {
    // Terminals obey U+0080 to U+009F. The second byte of each is its code point.
    const bool is_c1 = text[i] == '\xc2' && static_cast<unsigned char>(text[i + 1]) < 0xa0;
    if (!is_c1 && !is_special(text[i])) continue;
    out.append(text.substr(plain, i - plain));
    if (is_c1) ++i;
    append_escaped(out, text[i]);
    plain = i + 1;
  }
  out.append(text.substr(plain));
}

std::string with_replacements(BytesView text) {
  std::string out;
  while (!text.empty()) {
    const size_t length = utf8_sequence_length(text);
    out += length == 0 ? BytesView("\xef\xbf\xbd") : text.substr(0, length);
    text.remove_prefix(length == 0 ? 1 : length);
  }
  return out;
}

}  // namespace

void append_json_string(std::string& out, BytesView text) {
  out += '"';
  if (is_utf8(text)) {
    append_utf8(out, text);
  } else {
    append_utf8(out, with_replacements(text));
  }
  out += '"';
}

JsonLine& JsonLine::json(std::string_view name, std::string_view value) {
  text_ += text_.empty() ? '{' : ',';
  append_json_string(text_, name);
  text_.append(":").append(value);
  return *this;
}

JsonLine& JsonLine::text(std::string_view name, BytesView value) {
  append_json_string(json(name, "").text_, value);
  return *this;
}

JsonLine& JsonLine::bytes(std::string_view name, BytesView value) {
  if (is_utf8(value)) {
    append_utf8(json(name, "\"").text_, value);
  } else {
    append_base64(json(std::string(name) + "_b64", "\"").text_, value);
  }
  text_ += '"';
  return *this;
}

JsonLine& JsonLine::append(const JsonLine& other) {
  if (!other.text_.empty()) text_.append(text_.empty() ? "{" : ",").append(other.text_, 1);
  return *this;
}

}  // namespace kv
