// Writes records of one format; what it writes, record_reader.h reads back byte for byte. Not
// thread-safe; does not own the sink.
//
// A pipeline's exit code is that of its last command, so the output itself tells what is missing in
// it, and a reader refuses that record:
//
//               a key without its value      at the end of an output that is not whole
//   tsv         KEY TAB \N                   \N TAB \N
//   json_lines  {"key":KEY,"value":null}     {"key":null,"value":null}
//   nul         as if it were not whole      a NUL alone: a record without a key or value
//   csv         a row with the key alone     a row of one cell, which says so
//   lines                                    nothing: a line may be any key
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "libkv/base/json_text.h"
#include "libkv/base/result.h"
#include "libkv/cli/output.h"
#include "libkv/cli/record.h"

namespace kv {

class RecordWriter {
 public:
  RecordWriter(ByteSink& sink, RecordFormat format, bool keys_only = false)
      : sink_(sink), format_(format), keys_only_(keys_only) {}

  /// Writes control characters in keys and values as `\xNN` if stdout is a terminal.
  static RecordWriter to_stdout(Output& output, RecordFormat format, bool keys_only = false);

  /// invalid, with nothing written, if the format cannot hold the record: a NUL in `nul`; in
  /// `lines` a newline, or what a reader of lines drops. The error says which format can.
  /// Only json_lines shows `more_members`.
  Status write(const KeyValue& record, const JsonLine& more_members = {});

  /// Writes a header. With `columns`, each value must be a JSON object, and these members of it are
  /// written in its place. REQUIRES: the format is csv, and nothing is written yet.
  Status write_header(std::vector<std::string> columns);

  /// Returns the columns that no value has had so far; none before the first value.
  const std::vector<std::string>& unseen_columns() const { return unseen_columns_; }

  /// Writes facts about a key in place of its value: `columns` after it in tsv, `members` in its
  /// object in json_lines. REQUIRES: one of these formats.
  Status write_about(BytesView key, std::string_view columns, const JsonLine& members);

  /// For a key whose value cannot be shown. `more_members` as above.
  Status write_without_value(BytesView key, const JsonLine& more_members = {});
  /// A record is missing in the output, and finish() will say so.
  void miss() { is_whole_ = false; }
  /// The last call.
  Status finish();

 private:
  Status compose(const KeyValue& record, const JsonLine& more_members);

  Status append_csv(const KeyValue& record);
  /// Writes `text_`, which is one record or nothing.
  Status emit();

  ByteSink& sink_;
  std::vector<std::string> columns_, unseen_columns_;
  bool has_written_object_ = false;
  RecordFormat format_;
  bool keys_only_;
  bool is_for_terminal_ = false;
  bool is_whole_ = true;
  std::string text_;
};

}  // namespace kv
