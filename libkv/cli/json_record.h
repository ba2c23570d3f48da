// One line of JSON Lines ⇄ key, value, context. nlohmann-json is included in json_record.cc alone.
// Pure.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "libkv/base/bytes.h"
#include "libkv/base/result.h"

namespace kv {

/// An unknown member whose name resembles that of a known one, which the record lacks.
struct MistypedField {
  std::string name, meant;
};

struct JsonRecord {
  std::string key;
  std::string value;
  std::optional<std::string> context, ttl, expiry, source;
  bool has_null_expiry = false;
  bool has_condition = false;  ///< It has a member that only a transaction checks.
  /// Its "delete" does not say what the reader does, which is to delete if no value is required.
  bool has_contrary_delete = false;
  std::optional<MistypedField> mistyped = {};
};

/// Parses an object with "key" or "key_b64", "value" or "value_b64" (not both, not twice), and
/// "context" and "ttl" if any; one that is null counts as none. Other members are passed over,
/// whatever JSON they hold, so what kv-scan --meta wrote can be read; so is "ttl" if no value is
/// required. Takes memory in proportion to the line. The reason of an error is for a person.
/// A "value" that is no string is taken as compact JSON text, and so is a "key" that is a number.
Result<JsonRecord> parse_json_record(BytesView line, bool value_required);

/// Makes a record of any object. The key is the member `key_name`, which must be a string or a
/// number. The value is the member `value_name`, or else the whole object as it is written.
Result<JsonRecord> parse_keyed_object(BytesView line, const std::string& key_name,
                                      const std::optional<std::string>& value_name);

/// Returns the members of a JSON object: strings as their text, and others as compact JSON. Those
/// that are null are left out. Errors: invalid.
Result<std::map<std::string, std::string>> json_members(BytesView object);

/// The same in their order, including those that are null or repeated.
using JsonMemberList = std::vector<std::pair<std::string, std::optional<std::string>>>;
Result<JsonMemberList> json_member_list(BytesView object);

}  // namespace kv
