#include "libkv/cli/record_writer.h"

#include <unistd.h>

#include "libkv/base/assert.h"
#include "libkv/base/json_text.h"
#include "libkv/base/terminal_text.h"
#include "libkv/base/utf8.h"
#include "libkv/cli/csv_text.h"
#include "libkv/cli/json_record.h"
#include "libkv/cli/tsv_text.h"

namespace kv {
namespace {

bool has(BytesView bytes, char c) {
  return bytes.find(c) != BytesView::npos;
}

// A reader would take it for one of the text's, and drop it or convert the text.
bool begins_with_byte_order_mark(BytesView key) {
  return key.starts_with(kByteOrderMark) || key.starts_with("\xff\xfe") ||
         key.starts_with("\xfe\xff");
}

Status append_nul(std::string& out, const KeyValue& record, bool keys_only) {
  if (has(record.key, '\0') || (!keys_only && has(record.value, '\0'))) {
    return fail(ErrorKind::invalid, "has a NUL, which -0 cannot show: use --jsonl");
  }
  out.append(record.key).push_back('\0');
  if (!keys_only) out.append(record.value).push_back('\0');
  return {};
}

Status append_line(std::string& out, const KeyValue& record) {
  const char* what = has(record.key, '\n')                     ? "has a newline"
                     : record.key.ends_with('\r')              ? "ends in a carriage return"
                     : begins_with_byte_order_mark(record.key) ? "begins with a byte-order mark"
                                                               : nullptr;
  if (what != nullptr) {
    return fail(ErrorKind::invalid,
                std::string(what) + ", which lines cannot show: use -0 or --jsonl");
  }
  out.append(record.key).push_back('\n');
  return {};
}

void append_tsv_record(std::string& out, const KeyValue& record, bool keys_only) {
  append_tsv_key(out, record.key);
  if (!keys_only) {
    out += '\t';
    append_tsv(out, record.value);
  }
  out += '\n';
}

void set_json_record(std::string& out, const KeyValue& record, const JsonLine& more_members,
                     bool keys_only) {
  JsonLine line(std::move(out));
  line.bytes("key", record.key);
  if (!keys_only) line.bytes("value", record.value);
  if (record.context) line.text("context", *record.context);
  out = line.append(more_members).line();
}

}  // namespace

RecordWriter RecordWriter::to_stdout(Output& output, RecordFormat format, bool keys_only) {
  RecordWriter writer(output, format, keys_only);
  writer.is_for_terminal_ = ::isatty(STDOUT_FILENO) == 1;
  return writer;
}

Status RecordWriter::emit() {
  // JSON has its own escapes for all control characters.
  if (!is_for_terminal_ || format_ == RecordFormat::json_lines || text_.empty())
    return sink_.write(text_);
  // No field of these two formats has the raw separator, so each one in the record is structure.
  const BytesView separator = format_ == RecordFormat::tsv   ? "\t"
                              : format_ == RecordFormat::nul ? BytesView("\0", 1)
                                                             : "";
  const size_t end = text_.size() - (format_ == RecordFormat::csv ? 2 : 1);
  std::string shown;
  append_for_terminal(shown, BytesView(text_).substr(0, end), separator);
  return sink_.write(shown.append(text_, end));
}

Status RecordWriter::write_header(std::vector<std::string> columns) {
  columns_ = std::move(columns);
  text_ = keys_only_ || !columns_.empty() ? "key" : "key,value";
  for (const std::string& column : columns_) append_csv_cell(text_.append(","), column);
  return sink_.write(text_.append("\r\n"));
}

Status RecordWriter::append_csv(const KeyValue& record) {
  const auto is_text = [](BytesView cell) { return is_utf8(cell) && !has(cell, '\0'); };
  if (!is_text(record.key) || !is_text(record.value))
    return fail(ErrorKind::invalid, "is not UTF-8 text, so --csv cannot show it: use --jsonl");
  append_csv_cell(text_, record.key);
  if (!columns_.empty()) {
    KV_ASSIGN(auto members, json_members(record.value));
    if (!std::exchange(has_written_object_, true)) unseen_columns_ = columns_;
    std::erase_if(unseen_columns_, [&](const std::string& name) { return members.contains(name); });
    for (const std::string& column : columns_) append_csv_cell(text_.append(","), members[column]);
  } else if (!keys_only_) {
    append_csv_cell(text_.append(","), record.value);
  }
  text_ += "\r\n";
  return {};
}

Status RecordWriter::compose(const KeyValue& record, const JsonLine& more_members) {
  text_.clear();
  switch (format_) {
    case RecordFormat::nul:
      return append_nul(text_, record, keys_only_);
    case RecordFormat::lines:
      return append_line(text_, record);
    case RecordFormat::csv:
      return append_csv(record);
    case RecordFormat::tsv:
      append_tsv_record(text_, record, keys_only_);
      return {};
    case RecordFormat::json_lines:
      set_json_record(text_, record, more_members, keys_only_);
      return {};
  }
  return {};
}

Status RecordWriter::write_about(BytesView key, std::string_view columns, const JsonLine& members) {
  KV_ASSERT(format_ == RecordFormat::tsv || format_ == RecordFormat::json_lines);
  if (format_ == RecordFormat::json_lines) return write({.key = key, .value = {}}, members);
  text_.clear();
  append_tsv_key(text_, key);
  text_.append("\t").append(columns).append("\n");
  return emit();
}

Status RecordWriter::write_without_value(BytesView key, const JsonLine& more_members) {
  text_.clear();
  if (format_ == RecordFormat::tsv) {
    append_tsv_key(text_, key);
    text_.append("\t").append(kNoTsvValue).append("\n");
  } else if (format_ == RecordFormat::json_lines) {
    text_ = JsonLine().bytes("key", key).null("value").append(more_members).line();
  } else if (format_ == RecordFormat::csv && is_utf8(key)) {
    append_csv_cell(text_, key);
    text_ += "\r\n";
  } else {
    miss();
  }
  return emit();
}

Status RecordWriter::finish() {
  if (is_whole_) return {};
  switch (format_) {
    case RecordFormat::nul:
      return sink_.write(BytesView("\0", 1));
    case RecordFormat::tsv:
      return sink_.write(keys_only_ ? "\\N\n" : "\\N\t\\N\n");
    case RecordFormat::json_lines:
      return sink_.write(keys_only_ ? "{\"key\":null}\n" : "{\"key\":null,\"value\":null}\n");
    case RecordFormat::csv:
      return sink_.write("(records are missing in this output)\r\n");
    case RecordFormat::lines:
      return {};
  }
  return {};
}

Status RecordWriter::write(const KeyValue& record, const JsonLine& more_members) {
  KV_TRY(compose(record, more_members));
  return emit();
}

}  // namespace kv
