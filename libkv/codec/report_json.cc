#include <charconv>
#include <cmath>

#include "libkv/base/json_text.h"
#include "libkv/codec/report_codec.h"

namespace kv {

namespace {

template <typename Number>
void append_number(Number value, std::string* out) {
  char digits[32];
  const auto end = std::to_chars(digits, digits + sizeof(digits), value);
  out->append(digits, static_cast<size_t>(end.ptr - digits));
}

void append_real(double value, std::string* out) {
  if (std::isfinite(value)) {
    append_number(value, out);
  } else {
    *out += "null";
  }
}

void append_array(const Report& report, std::string* out) {
  char separator = '[';
  for (const Report& element : report.elements()) {
    out->push_back(separator);
    to_json(element, out);
    separator = ',';
  }
  *out += report.elements().empty() ? "[]" : "]";
}

void append_object(const Report& report, std::string* out) {
  JsonLine object;
  for (const auto& [name, value] : report.members()) {
    std::string text;
    to_json(value, &text);
    object.json(name, text);
  }
  *out += object.object();
}

}  // namespace

void to_json(const Report& report, std::string* out) {
  switch (report.kind()) {
    case Report::Kind::null:
      *out += "null";
      return;
    case Report::Kind::boolean:
      *out += *report.as_boolean() ? "true" : "false";
      return;
    case Report::Kind::negative:
      return append_number(*report.as_integer(), out);
    case Report::Kind::unsigned_integer:
      return append_number(*report.as_unsigned(), out);
    case Report::Kind::real:
      return append_real(*report.as_real(), out);
    case Report::Kind::text:
      return append_json_string(*out, *report.as_text());
    case Report::Kind::array:
      return append_array(report, out);
    case Report::Kind::object:
      return append_object(report, out);
  }
}

}  // namespace kv
