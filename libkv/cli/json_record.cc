#include "libkv/cli/json_record.h"

#include <algorithm>
#include <cctype>
#include <cstring>
#include <utility>

#include <nlohmann/json.hpp>

#include "libkv/base/base64.h"
#include "libkv/base/utf8.h"

namespace kv {
namespace {

std::string not_valid_at(size_t position) {
  return "not valid JSON at byte " + std::to_string(position);
}

/// Returns the optional field that an unknown name resembles, or null. Equal sets of letters catch
/// swapped and doubled letters, but not other words, such as "tel" and "content".
const char* field_resembling(BytesView name) {
  const auto letters_of = [](BytesView text) {
    std::string letters;
    for (const unsigned char c : text)
      if (std::isalpha(c) != 0) letters += static_cast<char>(std::tolower(c));
    return letters;
  };
  const auto set_of = [](const std::string& letters) {
    uint32_t set = 0;
    for (const char letter : letters) set |= 1U << (letter - 'a');
    return set;
  };
  const std::string letters = letters_of(name);
  if (letters.starts_with("ttl") || letters == "timetolive") return "ttl";
  if (letters.starts_with("expir")) return "expiry";
  if (letters == "ctx" || letters == "ifcontext") return "context";
  for (const char* field : {"ttl", "expiry", "context", "if_absent", "if_present", "if_value"})
    if (set_of(letters) == set_of(letters_of(field))) return field;
  return nullptr;
}

/// What the object has of the members that matter.
struct Members {
  std::optional<std::string> key, key_b64, value, value_b64, context, ttl;
  std::optional<std::string> expiry, source;
  bool key_is_null = false, value_is_null = false, expiry_is_null = false;
  bool has_value = true;  ///< Of keys alone no time to live matters.

  std::optional<std::string>* find(const std::string& name) {
    if (name == "key") return &key;
    if (name == "key_b64") return &key_b64;
    if (name == "value") return &value;
    if (name == "value_b64") return &value_b64;
    if (name == "context") return &context;
    if (name == "ttl" && has_value) return &ttl;
    if (name == "expiry" && has_value) return &expiry;
    if (name == "source") return &source;
    return nullptr;
  }
  /// Returns true if ignoring a mistyped form of this field would change what the record does.
  bool lacks(BytesView field) const {
    if (field == "ttl" || field == "expiry") return has_value && !ttl && !expiry;
    return field != "context" || !context;
  }
  void note_null(const std::string& name) {
    expiry_is_null = expiry_is_null || name == "expiry";
    key_is_null = key_is_null || name.starts_with("key");
    value_is_null = value_is_null || name.starts_with("value");
  }
};

/// Receives the parser's events. Only strings directly inside the outermost object matter;
/// returning false stops the parse with `reason` set.
class Events final : public nlohmann::json_sax<nlohmann::json> {
 public:
  Members members;
  std::string reason;
  bool is_malformed = false;
  std::vector<MistypedField> mistyped;
  bool has_condition = false;
  bool has_contrary_delete = false;
  bool has_json_text = false;    ///< The key or the value is no string.
  bool has_huge_number = false;  ///< The parser has stopped at one that no double holds.

  explicit Events(bool has_value) { members.has_value = has_value; }

  // A member that is null counts as none: jq writes `{key, value, value_b64}` so.
  bool null() override {
    if (is_at_delete()) has_contrary_delete = false;
    if (depth_ == 1 && !mistyped.empty() && mistyped.back().name == name_) mistyped.pop_back();
    if (depth_ != 1 || target_ == nullptr) return other();
    members.note_null(name_);
    return true;
  }
  bool boolean(bool value) override {
    if (is_at_delete()) has_contrary_delete = value == members.has_value;
    return other();
  }
  bool number_integer(number_integer_t) override { return other(true); }
  bool number_unsigned(number_unsigned_t) override { return other(true); }
  bool number_float(number_float_t, const string_t&) override { return other(true); }
  bool binary(binary_t&) override { return other(); }
  bool start_array(size_t) override { return other() && deeper(); }
  bool start_object(size_t) override { return (depth_ == 0 || other()) && deeper(); }
  bool end_array() override { return shallower(); }
  bool end_object() override { return shallower(); }

  bool key(string_t& name) override {
    if (depth_ != 1) return true;
    target_ = members.find(name);
    name_ = name;
    has_contrary_delete |= is_at_delete();  // Until its value shows otherwise.
    has_condition |= target_ == nullptr && (name == "if_absent" || name == "if_present" ||
                                            name == "if_value" || name == "if_value_b64");
    if (const char* meant = target_ == nullptr ? field_resembling(name) : nullptr)
      mistyped.push_back({name, meant});
    return target_ == nullptr || target_ == &members.source || !target_->has_value() ||
           stop('"' + name + "\" stands twice");
  }

  bool string(string_t& text) override {
    if (depth_ == 0) return stop("not a JSON object");
    if (depth_ == 1 && target_ != nullptr) *target_ = std::move(text);
    return true;
  }

  bool parse_error(size_t position, const std::string&,
                   const nlohmann::detail::exception& error) override {
    constexpr int kOutOfRange = 406;
    is_malformed = true;
    has_huge_number = error.id == kOutOfRange;
    return stop(not_valid_at(position));
  }

 private:
  bool is_at_delete() const { return depth_ == 1 && name_ == "delete"; }
  bool stop(std::string why) {
    if (reason.empty()) reason = std::move(why);
    return false;
  }
  // Anything that is not a string.
  bool other(bool is_number = false) {
    if (depth_ == 0) return stop("not a JSON object");
    if (depth_ != 1 || target_ == nullptr || target_ == &members.source) return true;
    if (target_ == &members.expiry) {
      target_->emplace("not a string");  // Only a load that uses it refuses it.
      return true;
    }
    if (target_ == &members.value || (target_ == &members.key && is_number)) {
      target_->emplace();
      return has_json_text = true;
    }
    const char* example = target_ == &members.ttl ? ", such as \"30m\"" : "";
    return stop('"' + name_ + "\" must be a string" + example);
  }
  bool deeper() { return ++depth_, true; }
  bool shallower() { return --depth_, true; }

  size_t depth_ = 0;
  std::optional<std::string>* target_ = nullptr;
  std::string name_;
};

// The text, or what the base64 stands for; nothing if neither was there.
Result<std::optional<std::string>> either(std::optional<std::string> text,
                                          const std::optional<std::string>& base64,
                                          const std::string& name) {
  if (!base64) return text;
  if (text) {
    return fail(ErrorKind::invalid, "both \"" + name + "\" and \"" + name + "_b64\"");
  }
  auto bytes = decode_base64(*base64);
  if (!bytes) return fail(ErrorKind::invalid, "\"" + name + "_b64\": " + bytes.error().what);
  return std::optional<std::string>(std::move(*bytes));
}

std::string missing(const std::string& name, bool is_null) {
  if (is_null)
    return '"' + name +
           "\" is null, so an earlier command has left it out: see its errors, and check the field "
           "names in any filter";
  return "no \"" + name + "\" or \"" + name + "_b64\"";
}

bool is_digit(char c) {
  return c >= '0' && c <= '9';
}

// The length of the number that begins at `at`, without a sign; 0 if none does (RFC 8259, 6).
size_t number_length(BytesView text, size_t at) {
  const auto has = [&](size_t i, const char* any) {
    return i < text.size() && std::strchr(any, text[i]) != nullptr && text[i] != '\0';
  };
  const auto after_digits = [&](size_t i) {
    while (i < text.size() && is_digit(text[i])) ++i;
    return i;
  };
  size_t end = has(at, "0") ? at + 1 : after_digits(at);
  if (end == at) return 0;
  if (has(end, ".") && after_digits(end + 1) > end + 1) end = after_digits(end + 1);
  if (has(end, "eE")) {
    const size_t exponent = end + (has(end + 1, "+-") ? 2 : 1);
    if (after_digits(exponent) > exponent) end = after_digits(exponent);
  }
  return end - at;
}

size_t after_string(BytesView text, size_t at) {
  for (++at; at < text.size() && text[at] != '"'; ++at) {
    if (text[at] == '\\') ++at;
  }
  return at + 1;
}

// The same JSON with a 0 for each number, padded, so that every byte keeps its place. No number
// matters here, but the parser refuses those beyond a double.
std::string without_numbers(BytesView line) {
  std::string text(line);
  for (size_t at = 0; at < text.size();) {
    const size_t length = number_length(text, at);
    if (length > 0) text.replace(at, length, "0" + std::string(length - 1, ' '));
    at = text[at] == '"' ? after_string(text, at) : at + std::max<size_t>(length, 1);
  }
  return text;
}

bool parse(BytesView line, Events& events) {
  if (!nlohmann::json::sax_parse(line.begin(), line.end(), &events)) return false;
  // The parser takes a NUL for the end of its input.
  const size_t nul = line.find('\0');
  if (nul == BytesView::npos) return true;
  events.is_malformed = true;
  events.reason = not_valid_at(nul + 1);
  return false;
}

std::string unquoted(const std::string& json) {
  if (!json.starts_with('"')) return json;
  return nlohmann::json::parse(json).get<std::string>();
}

/// Numbers keep their digits, which a parser would round. REQUIRES: `object` is a valid JSON
/// object.
JsonMemberList members_of_valid(BytesView object, bool keeps_quotes = false) {
  JsonMemberList members;
  std::string name, text;
  size_t depth = 1;
  for (size_t at = object.find('{') + 1; depth > 0;) {
    const char c = object[at];
    const size_t end = c == '"' ? after_string(object, at) : at + 1;
    if (c == '{' || c == '[') ++depth;
    if (c == '}' || c == ']') --depth;
    if (depth == 1 && c == ':') {
      name = std::exchange(text, "");
    } else if (depth == 0 || (depth == 1 && c == ',')) {
      if (!text.empty())
        members.emplace_back(
            unquoted(name),
            text == "null" ? std::nullopt : std::optional(keeps_quotes ? text : unquoted(text)));
      text.clear();
    } else if (std::strchr(" \t\r\n", c) == nullptr) {
      text += object.substr(at, end - at);
    }
    at = end;
  }
  return members;
}

std::map<std::string, std::string> without_nulls(JsonMemberList list) {
  std::map<std::string, std::string> members;
  for (auto& [name, value] : list)
    if (value) members[name] = std::move(*value);
  return members;
}

bool is_json_object(BytesView object) {
  const std::string text = without_numbers(object);
  const size_t first = text.find_first_not_of(" \t\r\n");
  return first != std::string::npos && text[first] == '{' && text.find('\0') == std::string::npos &&
         nlohmann::json::accept(text);
}

Result<std::string> sole_member(const JsonMemberList& members, const std::string& name) {
  const auto refuse = [&](const char* why) {
    return fail(ErrorKind::invalid, "the field \"" + name + "\" " + why);
  };
  const auto is_named = [&](const auto& member) { return member.first == name; };
  const auto found = std::ranges::find_if(members, is_named);
  if (found == members.end()) return refuse("is missing");
  if (std::any_of(found + 1, members.end(), is_named)) return refuse("occurs twice");
  if (!found->second) return refuse("is null");
  return *found->second;
}

}  // namespace

Result<JsonRecord> parse_keyed_object(BytesView line, const std::string& key_name,
                                      const std::optional<std::string>& value_name) {
  if (!is_json_object(line))
    return fail(ErrorKind::invalid, is_utf8(line) ? "not a valid JSON object"
                                                  : "the line is not UTF-8 (iconv converts it)");
  const JsonMemberList members = members_of_valid(line, true);
  KV_ASSIGN(const std::string key, sole_member(members, key_name));
  if (key[0] != '"' && key[0] != '-' && !is_digit(key[0]))
    return fail(ErrorKind::invalid,
                "the field \"" + key_name +
                    "\" is no string or number: choose another, or flatten it with jq");
  JsonRecord record;
  record.key = unquoted(key);
  if (value_name) {
    KV_ASSIGN(record.value, sole_member(members, *value_name).transform(unquoted));
  } else {
    record.value = line.substr(0, line.rfind('}') + 1).substr(line.find('{'));
  }
  return record;
}

Result<std::map<std::string, std::string>> json_members(BytesView object) {
  return json_member_list(object).transform(without_nulls);
}

Result<JsonMemberList> json_member_list(BytesView object) {
  if (!is_json_object(object)) return fail(ErrorKind::invalid, "the value is not a JSON object");
  return members_of_valid(object);
}

Result<JsonRecord> parse_json_record(BytesView line, bool value_required) {
  Events events(value_required);
  bool is_parsed = parse(line, events);
  const bool has_huge_number = events.has_huge_number;
  if (has_huge_number) {
    events = Events(value_required);
    is_parsed = parse(without_numbers(line), events);
  }
  if (!is_parsed) {
    const bool is_foreign = events.is_malformed && !is_utf8(line);
    return fail(ErrorKind::invalid,
                events.reason + (is_foreign ? ": the line is not UTF-8 (iconv converts it)" : ""));
  }
  if (events.has_json_text || has_huge_number) {
    auto members = without_nulls(members_of_valid(line));
    if (members.contains("key")) events.members.key = std::move(members["key"]);
    if (members.contains("value")) events.members.value = std::move(members["value"]);
  }
  KV_ASSIGN(auto key, either(std::move(events.members.key), events.members.key_b64, "key"));
  KV_ASSIGN(auto value, either(std::move(events.members.value), events.members.value_b64, "value"));
  if (!key)
    return fail(ErrorKind::invalid, missing("key", events.members.key_is_null),
                events.members.key_is_null ? ErrorCode::none : ErrorCode::missing_key);
  if (!value && value_required)
    return fail(ErrorKind::invalid, missing("value", events.members.value_is_null));
  std::erase_if(events.mistyped,
                [&](const auto& field) { return !events.members.lacks(field.meant); });
  JsonRecord record{.key = std::move(*key),
                    .value = {},
                    .context = std::move(events.members.context),
                    .ttl = std::move(events.members.ttl),
                    .expiry = std::move(events.members.expiry),
                    .source = std::move(events.members.source),
                    .has_null_expiry = events.members.expiry_is_null,
                    .has_condition = events.has_condition,
                    .has_contrary_delete = events.has_contrary_delete};
  if (value) record.value = std::move(*value);
  if (!events.mistyped.empty()) record.mistyped = std::move(events.mistyped.front());
  return record;
}

}  // namespace kv
