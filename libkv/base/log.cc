#include "libkv/base/log.h"

#include <cstdio>

#include "libkv/base/terminal_text.h"
#include "libkv/base/utf8.h"

namespace kv {

namespace {

bool needs_quotes(std::string_view text) {
  if (text.empty()) return true;
  for (const char c : text)
    if (static_cast<unsigned char>(c) <= ' ' || c == '"' || c == '\\' || c == '=' || c == 0x7f)
      return true;
  return !is_utf8(text) || has_c1_control(text);
}

std::string quoted(std::string_view text) {
  std::string inside;
  for (const char c : text) {
    if (c == '"' || c == '\\') inside += '\\';
    inside += c;
  }
  std::string out = "\"";
  append_for_terminal(out, inside);
  return out + '"';
}

std::string shown(double v) {
  char text[32];
  std::snprintf(text, sizeof text, "%.6g", v);
  return text;
}

}  // namespace

const char* to_string(LogLevel level) {
  switch (level) {
    case LogLevel::debug:
      return "debug";
    case LogLevel::info:
      return "info";
    case LogLevel::warning:
      return "warning";
    case LogLevel::error:
      return "error";
  }
  return "?";
}

LogField::LogField(std::string_view k, std::string_view v)
    : key(k), value(needs_quotes(v) ? quoted(v) : std::string(v)) {}
LogField::LogField(std::string_view k, double v) : key(k), value(shown(v)) {}

void Log::event(LogLevel level, std::string_view name, std::initializer_list<LogField> fields) {
  if (level < level_) return;
  std::string line(name);
  for (const LogField& field : fields) {
    line += ' ';
    line += field.key;
    line += '=';
    line += field.value;
  }
  write(level, line);
}

}  // namespace kv
