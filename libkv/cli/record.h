// The record formats of pipelines: what kv-scan writes, kv-put reads.
//
//   nul         key NUL value NUL …          any bytes but NUL
//   tsv         key TAB value NEWLINE …      \t \n \r \\ \0 stand for those bytes
//   json_lines  {"key":…,"value":…} NEWLINE  `key_b64`, `value_b64` where bytes are not UTF-8;
//               "context", "source", "ttl" and "expiry" if any; readers ignore other members
//   lines       key NEWLINE …                keys only, as they are
//   csv         key,value CR LF …            as spreadsheets have it (csv_text.h, csv_reader.h)
//
// All but nul are text, and are read as people's programs save text (text_source.h): UTF-16 is
// converted; a byte-order mark before a line, a carriage return at its end, and blank lines are
// passed over. Hence a key that begins or ends so is escaped in tsv (\ufeff, \r), and not held by
// lines.
//
// With keys_only a nul, tsv or lines record is a key alone; json_lines needs no value then.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>

#include "libkv/base/bytes.h"

namespace kv {

enum class RecordFormat { nul, tsv, json_lines, lines, csv };

/// What is enforced while reading, so that an endless record cannot eat memory.
struct RecordLimits {
  size_t key_bytes_max = 1 << 10;
  size_t value_bytes_max = 1 << 20;
  size_t context_bytes_max = 64 << 10;
};

/// Views are valid until the reader's next call.
struct KeyValue {
  BytesView key;
  BytesView value;
  std::optional<BytesView> context = std::nullopt;
  std::optional<BytesView> ttl = std::nullopt;     ///< As it was written: `30m`. Not checked.
  std::optional<BytesView> expiry = std::nullopt;  ///< A time, which is not checked either.
  bool has_null_expiry = false;
  std::optional<BytesView> source = std::nullopt;  ///< Of the context (line_source.h).
};

/// A record that cannot be taken. The reader goes on behind it.
struct BadRecord {
  uint64_t place = 0;  ///< As RecordReader::place() has it.
  std::string reason;
  std::string raw;          ///< As it was read.
  bool raw_is_cut = false;  ///< It was over a limit: only its start was kept.
};

using ReadRecord = std::variant<KeyValue, BadRecord>;

}  // namespace kv
