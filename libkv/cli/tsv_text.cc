#include "libkv/cli/tsv_text.h"

#include "libkv/base/utf8.h"

namespace kv {
namespace {

// Pairs: the byte, and the letter that stands for it after a backslash.
constexpr char kEscapes[][2] = {{'\t', 't'}, {'\n', 'n'}, {'\r', 'r'}, {'\\', '\\'}, {'\0', '0'}};

constexpr BytesView kEscapedMark = "\\ufeff";

constexpr BytesView kSpecial("\t\n\r\\\0", 5);

bool append_unescaped(std::string& out, char letter) {
  for (const auto& escape : kEscapes) {
    if (escape[1] == letter) return out += escape[0], true;
  }
  // PostgreSQL's COPY also writes these.
  const size_t control = BytesView("bfv").find(letter);
  if (control != BytesView::npos) out += "\b\f\v"[control];
  return control != BytesView::npos;
}

bool is_in_quotes(BytesView text) {
  return text.size() > 1 && text.starts_with('"') && text.ends_with('"');
}

}  // namespace

void append_tsv(std::string& out, BytesView bytes) {
  for (;;) {
    const size_t plain = bytes.find_first_of(kSpecial);
    out.append(bytes.substr(0, plain));
    if (plain == BytesView::npos) return;
    for (const auto& escape : kEscapes) {
      if (escape[0] == bytes[plain]) out.append({'\\', escape[1]});
    }
    bytes.remove_prefix(plain + 1);
  }
}

void append_tsv_key(std::string& out, BytesView key) {
  if (is_in_quotes(key)) out += '\\';
  if (key.starts_with(kByteOrderMark)) {
    out.append(kEscapedMark);
    key.remove_prefix(kByteOrderMark.size());
  }
  append_tsv(out, key);
}

Status unescape_tsv(BytesView text, std::string& out) {
  if (text.find('\t') != BytesView::npos) {
    return fail(ErrorKind::invalid, "a second tab: a tab within a value is written \\t");
  }
  for (;;) {
    const size_t plain = text.find('\\');
    out.append(text.substr(0, plain));
    if (plain == BytesView::npos) return {};
    if (text.substr(plain).starts_with(kEscapedMark)) {
      out.append(kByteOrderMark);
      text.remove_prefix(plain + kEscapedMark.size());
      continue;
    }
    if (plain + 1 == text.size() || !append_unescaped(out, text[plain + 1])) {
      return fail(
          ErrorKind::invalid,
          "a backslash that begins none of \\t \\n \\r \\\\ \\0 \\b \\f \\v: write it as \\\\");
    }
    text.remove_prefix(plain + 2);
  }
}

Status unescape_tsv_key(BytesView text, std::string& out) {
  if (is_in_quotes(text))
    return fail(ErrorKind::invalid,
                "the key is in quotes: load such a table with kv-put --csv, or write the first "
                "quote as \\\" if the quotes belong to the key");
  if (text.starts_with('\\') && is_in_quotes(text.substr(1))) text.remove_prefix(1);
  return unescape_tsv(text, out);
}

}  // namespace kv
