// The escapes of TSV: \t \n \r \\ \0, and \ufeff for a byte-order mark that begins a key, as one
// that begins a line is dropped. A key in quotes begins with \", to tell it from a spreadsheet's
// quoted cell. \b, \f and \v are read, but never written. Pure.
#pragma once

#include <string>

#include "libkv/base/bytes.h"
#include "libkv/base/result.h"

namespace kv {

void append_tsv(std::string& out, BytesView bytes);
/// The same at the start of a line.
void append_tsv_key(std::string& out, BytesView key);

/// Stands for a value that is missing, as it does in other programs' TSV. No text is written so.
inline constexpr BytesView kNoTsvValue = "\\N";

/// Appends what `text` stands for. invalid for a raw tab or a backslash before anything else; then
/// `out` holds a part.
Status unescape_tsv(BytesView text, std::string& out);
/// The same at the start of a line. A cell in quotes is invalid, too.
Status unescape_tsv_key(BytesView text, std::string& out);

}  // namespace kv
