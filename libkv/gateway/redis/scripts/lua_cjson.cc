// JSON (RFC 8259), with the interface of Lua CJSON 2.1.0. Strings are bytes, and need not be UTF-8.
//
// Each level of nesting takes a place on Lua's stack. That bounds the recursion, whatever depth the
// script allows.
#include <charconv>
#include <climits>
#include <new>
#include <optional>

#include <strings.h>

#include "libkv/gateway/redis/scripts/lua_buffer.h"

namespace kv::redis {

namespace {
namespace cjson {

enum Switch : int { kOff, kOn, kAsNull };

struct Options {
  int converts_sparse = kOff, sparse_ratio = 2, sparse_safe = 10;
  int encode_depth_max = 1000, decode_depth_max = 1000;
  int precision = 14;
  int keeps_buffer = kOn;  ///< It has no effect.
  int encodes_invalid = kOff, decodes_invalid = kOn;
};

/// The letters of the short escapes, and the bytes that they stand for.
constexpr BytesView kEscapeLetters = "\"\\/bfnrt", kEscapedBytes = "\"\\/\b\f\n\r\t";

Options& options_of(lua_State* lua) {
  return *static_cast<Options*>(lua_touserdata(lua, lua_upvalueindex(1)));
}

class Encoder {
 public:
  explicit Encoder(lua_State* lua) : lua_(lua), options_(options_of(lua)), out_(lua) {}

  /// Adds the value on top of the stack, and pops it.
  void add_value(int depth) {
    const int type = lua_type(lua_, -1);
    if (type == LUA_TSTRING) {
      add_string(bytes_at(lua_, -1));
    } else if (type == LUA_TNUMBER) {
      add_number(lua_tonumber(lua_, -1));
    } else if (type == LUA_TBOOLEAN) {
      out_.add(lua_toboolean(lua_, -1) != 0 ? "true" : "false");
    } else if (type == LUA_TNIL || type == LUA_TLIGHTUSERDATA) {
      out_.add("null");
    } else if (type == LUA_TTABLE) {
      if (depth > options_.encode_depth_max || lua_checkstack(lua_, 3) == 0)
        raise_error(lua_, "Cannot serialise, excessive nesting (%d)", depth);
      const int length = array_length();
      length > 0 ? add_array(length, depth) : add_object(depth);
    } else {
      refuse(type, "type not supported");
    }
    lua_pop(lua_, 1);
  }
  void push() const { out_.push(); }

 private:
  [[noreturn]] void refuse(int type, const char* why) {
    raise_error(lua_, "Cannot serialise %s: %s", lua_typename(lua_, type), why);
  }

  void add_string(BytesView text) {
    const auto needs_escape = [](unsigned char c) {
      return c < ' ' || c == '"' || c == '\\' || c == '/' || c == 0x7f;
    };
    out_.add('"');
    while (true) {
      const auto plain =
          static_cast<size_t>(std::ranges::find_if(text, needs_escape) - text.begin());
      out_.add(text.substr(0, plain));
      if (plain == text.size()) break;
      add_escape(text[plain]);
      text.remove_prefix(plain + 1);
    }
    out_.add('"');
  }

  void add_escape(char byte) {
    constexpr BytesView kDigits = "0123456789abcdef";
    out_.add('\\');
    if (const size_t known = kEscapedBytes.find(byte); known != BytesView::npos)
      return out_.add(kEscapeLetters[known]);
    out_.add("u00");
    out_.add(kDigits[byte / 16]);
    out_.add(kDigits[byte % 16]);
  }

  void add_number(double number) {
    if (!std::isfinite(number)) {
      if (options_.encodes_invalid == kOff) refuse(LUA_TNUMBER, "must not be NaN or Inf");
      if (options_.encodes_invalid == kAsNull) return out_.add("null");
      if (std::isnan(number)) return out_.add("nan");
    }
    std::array<char, 32> digits{};
    const auto written = std::to_chars(digits.begin(), digits.end(), number,
                                       std::chars_format::general, options_.precision);
    out_.add({digits.data(), written.ptr});
  }

  /// Returns 0 for a table that is written as an object.
  int array_length() {
    double highest = 0, count = 0;
    for (lua_pushnil(lua_); lua_next(lua_, -2) != 0; lua_pop(lua_, 1), ++count) {
      const double key = lua_type(lua_, -2) == LUA_TNUMBER ? lua_tonumber(lua_, -2) : 0;
      if (key < 1 || key != std::floor(key)) {
        lua_pop(lua_, 2);
        return 0;
      }
      // In Redis, a key beyond the integers makes the highest key so far count as the lowest.
      if (key > highest) highest = key > INT_MAX ? INT_MIN : key;
    }
    const bool is_sparse = options_.sparse_ratio > 0 && highest > count * options_.sparse_ratio &&
                           highest > options_.sparse_safe;
    if (is_sparse && options_.converts_sparse == kOff)
      refuse(LUA_TTABLE, "excessively sparse array");
    return is_sparse || highest < 0 ? 0 : static_cast<int>(highest);
  }

  void add_array(int length, int depth) {
    for (int i = 0; i < length; ++i) {
      out_.add(i == 0 ? '[' : ',');
      lua_rawgeti(lua_, -1, i + 1);
      add_value(depth + 1);
    }
    out_.add(']');
  }

  void add_object(int depth) {
    out_.add('{');
    const size_t size_if_empty = out_.size();
    for (lua_pushnil(lua_); lua_next(lua_, -2) != 0;) {
      if (out_.size() > size_if_empty) out_.add(',');
      const int type = lua_type(lua_, -2);
      if (type == LUA_TSTRING) {
        add_string(bytes_at(lua_, -2));
      } else if (type == LUA_TNUMBER) {
        out_.add('"');
        add_number(lua_tonumber(lua_, -2));
        out_.add('"');
      } else {
        refuse(type, "table key must be a number or string");
      }
      out_.add(':');
      add_value(depth + 1);
    }
    out_.add('}');
  }

  lua_State* lua_;
  const Options& options_;
  LuaBuffer out_;
};

/// A zero byte ends the text, wherever it is.
class Decoder {
 public:
  Decoder(lua_State* lua, const char* text)
      : lua_(lua), options_(options_of(lua)), text_(text), at_(text), string_(lua) {}

  void push_document() {
    advance();
    push_value(1);
    advance();
    expect(kEnd, "the end");
  }

 private:
  /// The first ones are in the order of kSigns.
  enum Token : uint8_t {
    kObjectBegin,
    kObjectEnd,
    kArrayBegin,
    kArrayEnd,
    kColon,
    kComma,
    kString,
    kNumber,
    kBoolean,
    kNull,
    kEnd,
    kInvalid,
  };
  static constexpr BytesView kSigns = "{}[]:,";
  static constexpr const char* kTokenNames[] = {
      "T_OBJ_BEGIN", "T_OBJ_END", "T_ARR_BEGIN", "T_ARR_END", "T_COLON", "T_COMMA",
      "T_STRING",    "T_NUMBER",  "T_BOOLEAN",   "T_NULL",    "T_END"};

  /// Pushes the value that begins with the present token, and stops at its last token.
  void push_value(int depth) {
    if (token_ == kString) return string_.push();
    if (token_ == kNumber) return lua_pushnumber(lua_, number_);
    if (token_ == kBoolean) return lua_pushboolean(lua_, *token_start_ == 't' ? 1 : 0);
    if (token_ == kNull) return lua_pushlightuserdata(lua_, nullptr);
    if (token_ != kObjectBegin) expect(kArrayBegin, "value");
    if (depth > options_.decode_depth_max || lua_checkstack(lua_, 3) == 0)
      raise_error(lua_, "Found too many nested data structures (%d) at character %d", depth,
                  static_cast<int>(at_ - text_));
    push_table(token_ == kObjectBegin, depth);
  }

  void push_table(bool is_object, int depth) {
    const Token closing = is_object ? kObjectEnd : kArrayEnd;
    lua_newtable(lua_);
    if (advance() == closing) return;
    for (int i = 1;; ++i) {
      if (is_object) push_key();
      push_value(depth + 1);
      is_object ? lua_rawset(lua_, -3) : lua_rawseti(lua_, -2, i);
      if (advance() == closing) return;
      expect(kComma, is_object ? "comma or object end" : "comma or array end");
      advance();
    }
  }

  void push_key() {
    expect(kString, "object key string");
    string_.push();
    advance();
    expect(kColon, "colon");
    advance();
  }

  void expect(Token token, const char* what) {
    if (token_ == token) return;
    raise_error(lua_, "Expected %s but found %s at character %d", what,
                token_ == kInvalid ? fault_ : kTokenNames[token_],
                static_cast<int>(token_start_ - text_ + 1));
  }

  Token advance() {
    while (*at_ == ' ' || *at_ == '\t' || *at_ == '\r' || *at_ == '\n') ++at_;
    token_start_ = at_;
    return token_ = take_token();
  }

  Token take_token() {
    if (*at_ == '\0') return kEnd;
    if (take("\"")) return take_string();
    if (const size_t sign = kSigns.find(*at_); sign != BytesView::npos) {
      ++at_;
      return static_cast<Token>(sign);
    }
    if (take("true") || take("false")) return kBoolean;
    if (take("null")) return kNull;
    const bool is_allowed = options_.decodes_invalid == kOn || !is_at_invalid_number();
    if (*at_ == '-' || is_digit(*at_))
      return is_allowed ? take_number() : invalid("invalid number");
    return is_allowed && is_at_invalid_number() ? take_number() : invalid("invalid token");
  }

  static bool is_digit(char c) { return c >= '0' && c <= '9'; }

  /// Returns true at a number that strtod() reads, but that JSON does not have.
  bool is_at_invalid_number() const {
    const char* digits = *at_ == '-' ? at_ + 1 : at_;
    if (*digits == '0') return is_digit(digits[1]) || digits[1] == 'x' || digits[1] == 'X';
    return *at_ == '+' || ::strncasecmp(digits, "inf", 3) == 0 ||
           ::strncasecmp(digits, "nan", 3) == 0;
  }

  Token take_number() {
    char* end = nullptr;
    number_ = std::strtod(at_, &end);
    if (end == at_) return invalid("invalid number");
    at_ = end;
    return kNumber;
  }

  Token take_string() {
    string_.clear();
    while (true) {
      const size_t plain = std::strcspn(at_, "\"\\");
      string_.add({at_, plain});
      at_ += plain;
      if (take("\"")) return kString;
      if (*at_ == '\0') return invalid("unexpected end of string");
      if (const size_t known = kEscapeLetters.find(at_[1]); known != BytesView::npos) {
        string_.add(kEscapedBytes[known]);
        at_ += 2;
      } else if (at_[1] != 'u') {
        return invalid("invalid escape code");
      } else if (!take_code_point()) {
        return invalid("invalid unicode escape code");
      }
    }
  }

  /// Reads an escape such as \u20ac.
  static std::optional<uint32_t> code_unit_at(const char* escape) {
    if (::strnlen(escape, 6) < 6 || escape[0] != '\\' || escape[1] != 'u') return std::nullopt;
    uint32_t unit = 0;
    if (std::from_chars(escape + 2, escape + 6, unit, 16).ptr != escape + 6) return std::nullopt;
    return unit;
  }

  bool take_code_point() {
    const std::optional<uint32_t> first = code_unit_at(at_);
    if (!first) return false;
    uint32_t code = *first;
    if (code >= 0xd800 && code < 0xe000) {
      const uint32_t second = code_unit_at(at_ + 6).value_or(0);
      if (code >= 0xdc00 || second < 0xdc00 || second >= 0xe000) return false;
      code = 0x10000 + (code - 0xd800) * 0x400 + (second - 0xdc00);
      at_ += 6;
    }
    at_ += 6;
    // These are the bytes of UTF-8.
    constexpr std::array<uint32_t, 4> kLeads = {0, 0xc0, 0xe0, 0xf0};
    size_t tails = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
    string_.add(static_cast<char>(kLeads[tails] | code >> 6 * tails));
    while (tails-- > 0) string_.add(static_cast<char>(0x80 | (code >> 6 * tails) % 64));
    return true;
  }

  bool take(BytesView word) {
    if (std::strncmp(at_, word.data(), word.size()) != 0) return false;
    at_ += word.size();
    return true;
  }

  Token invalid(const char* fault) {
    fault_ = fault;
    token_start_ = at_;
    return kInvalid;
  }

  lua_State* lua_;
  const Options& options_;
  const char *text_, *at_, *token_start_ = nullptr;
  Token token_ = kEnd;
  // One of these three belongs to the present token.
  LuaBuffer string_;
  double number_ = 0;
  const char* fault_ = nullptr;
};

int encode(lua_State* lua) {
  luaL_argcheck(lua, lua_gettop(lua) == 1, 1, "expected 1 argument");
  Encoder encoder(lua);
  lua_pushvalue(lua, 1);
  encoder.add_value(1);
  encoder.push();
  return 1;
}

int decode(lua_State* lua) {
  luaL_argcheck(lua, lua_gettop(lua) == 1, 1, "expected 1 argument");
  const BytesView text = bytes_argument(lua, 1);
  if (text.size() >= 2 && (text[0] == '\0' || text[1] == '\0'))
    raise_error(lua, "JSON parser does not support UTF-16 or UTF-32");
  Decoder(lua, text.data()).push_document();
  return 1;
}

// Each function for options sets those that it is given, and returns all of them.

void expect_options(lua_State* lua, int count) {
  luaL_argcheck(lua, lua_gettop(lua) <= count, count + 1, "found too many arguments");
  lua_settop(lua, count);
}

void exchange_integer(lua_State* lua, int index, int* option, int lowest, int highest) {
  if (!lua_isnil(lua, index)) {
    const auto value = static_cast<int>(luaL_checkinteger(lua, index));
    if (value < lowest || value > highest)
      luaL_argerror(lua, 1,
                    lua_pushfstring(lua, "expected integer between %d and %d", lowest, highest));
    *option = value;
  }
  lua_pushinteger(lua, *option);
}

void exchange_switch(lua_State* lua, int* option, bool may_be_null) {
  const char* const names[] = {"off", "on", may_be_null ? "null" : nullptr, nullptr};
  if (!lua_isnil(lua, 1))
    *option =
        lua_isboolean(lua, 1) ? lua_toboolean(lua, 1) : luaL_checkoption(lua, 1, nullptr, names);
  *option == kAsNull ? lua_pushstring(lua, "null") : lua_pushboolean(lua, *option);
}

template <int Options::*kOption, int kHighest = INT_MAX>
int integer_option(lua_State* lua) {
  expect_options(lua, 1);
  exchange_integer(lua, 1, &(options_of(lua).*kOption), 1, kHighest);
  return 1;
}

template <int Options::*kOption, bool kMayBeNull = false>
int switch_option(lua_State* lua) {
  expect_options(lua, 1);
  exchange_switch(lua, &(options_of(lua).*kOption), kMayBeNull);
  return 1;
}

int sparse_options(lua_State* lua) {
  expect_options(lua, 3);
  exchange_switch(lua, &options_of(lua).converts_sparse, false);
  exchange_integer(lua, 2, &options_of(lua).sparse_ratio, 0, INT_MAX);
  exchange_integer(lua, 3, &options_of(lua).sparse_safe, 0, INT_MAX);
  return 3;
}

constexpr luaL_Reg kFunctions[] = {
    {"encode", encode},
    {"decode", decode},
    {"encode_sparse_array", sparse_options},
    {"encode_max_depth", integer_option<&Options::encode_depth_max>},
    {"decode_max_depth", integer_option<&Options::decode_depth_max>},
    {"encode_number_precision", integer_option<&Options::precision, 14>},
    {"encode_keep_buffer", switch_option<&Options::keeps_buffer>},
    {"encode_invalid_numbers", switch_option<&Options::encodes_invalid, true>},
    {"decode_invalid_numbers", switch_option<&Options::decodes_invalid>},
    {"new", open_cjson}};

}  // namespace cjson
}  // namespace

int open_cjson(lua_State* lua) {
  lua_createtable(lua, 0, 16);
  new (lua_newuserdata(lua, sizeof(cjson::Options))) cjson::Options;
  for (const auto& [name, function] : cjson::kFunctions) {
    lua_pushvalue(lua, -1);
    lua_pushcclosure(lua, function, 1);
    lua_setfield(lua, -3, name);
  }
  lua_pop(lua, 1);
  lua_pushlightuserdata(lua, nullptr);
  lua_setfield(lua, -2, "null");
  lua_pushliteral(lua, "cjson");
  lua_setfield(lua, -2, "_NAME");
  lua_pushliteral(lua, "2.1.0");
  lua_setfield(lua, -2, "_VERSION");
  return 1;
}

}  // namespace kv::redis
