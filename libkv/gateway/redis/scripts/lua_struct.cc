// Binary records, with the interface of the library struct.
#include <bit>
#include <climits>
#include <optional>

#include "libkv/gateway/redis/scripts/lua_buffer.h"

namespace kv::redis {

namespace {
namespace records {

struct Field {
  char letter = 0;
  size_t size = 0;  ///< It is 0 for `s` and `c0`, whose size depends on the value.
  size_t alignment = 1;
  bool is_big_endian = false;

  size_t padding_at(size_t offset) const {
    const size_t boundary = letter == 'c' ? 1 : std::clamp<size_t>(size, 1, alignment);
    return (boundary - (offset & (boundary - 1))) & (boundary - 1);
  }
};

/// Reads the format in the first argument.
class Format {
 public:
  explicit Format(lua_State* lua) : lua_(lua), rest_(luaL_checkstring(lua, 1)) {}

  std::optional<Field> next() {
    while (*rest_ != '\0') {
      field_.letter = *rest_++;
      if (const std::optional<size_t> size = take_size(field_.letter)) {
        field_.size = *size;
        return field_;
      }
      take_setting(field_.letter);
    }
    return std::nullopt;
  }

 private:
  /// Redis has fixed an overflow of this number (CVE-2020-14147).
  size_t take_number(size_t otherwise) {
    if (*rest_ < '0' || *rest_ > '9') return otherwise;
    size_t number = 0;
    for (; *rest_ >= '0' && *rest_ <= '9'; ++rest_) {
      number = number * 10 + static_cast<size_t>(*rest_ - '0');
      if (number > INT_MAX) raise_error(lua_, "integral size overflow");
    }
    return number;
  }

  /// Returns nothing if the letter does not begin a field.
  std::optional<size_t> take_size(char letter) {
    const auto is_one_of = [letter](BytesView all) { return all.find(letter) != BytesView::npos; };
    if (is_one_of("bBx")) return 1;
    if (is_one_of("hH")) return 2;
    if (is_one_of("lLTd")) return 8;
    if (letter == 'f') return 4;
    if (letter == 's') return 0;
    if (letter == 'c') return take_number(1);
    if (!is_one_of("iI")) return std::nullopt;
    const size_t size = take_number(4);
    if (size > 32)
      raise_error(lua_, "integral size %d is larger than limit of 32", static_cast<int>(size));
    return size;
  }

  void take_setting(char letter) {
    if (letter == '<' || letter == '>') {
      field_.is_big_endian = letter == '>';
    } else if (letter == '!') {
      field_.alignment = take_number(8);
      if (!std::has_single_bit(field_.alignment))
        raise_error(lua_, "alignment %d is not a power of 2", static_cast<int>(field_.alignment));
    } else if (letter != ' ') {
      luaL_argerror(lua_, 1, lua_pushfstring(lua_, "invalid format option '%c'", letter));
    }
  }

  lua_State* lua_;
  const char* rest_;
  Field field_;
};

uint64_t bits_of(const Field& field, double number) {
  if (field.letter == 'd') return std::bit_cast<uint64_t>(number);
  if (field.letter == 'f') return std::bit_cast<uint32_t>(static_cast<float>(number));
  if (number >= 0x1p63) return number < 0x1p64 ? static_cast<uint64_t>(number) : 0;
  return static_cast<uint64_t>(truncated(number));
}

double number_of(const Field& field, uint64_t bits) {
  if (field.letter == 'd') return std::bit_cast<double>(bits);
  if (field.letter == 'f') return std::bit_cast<float>(static_cast<uint32_t>(bits));
  if (field.letter <= 'Z') return static_cast<double>(bits);
  const uint64_t sign_and_above = ~uint64_t{0} << (field.size * 8 - 1) % 64;
  if ((bits & sign_and_above) != 0) bits |= sign_and_above;
  return static_cast<double>(static_cast<int64_t>(bits));
}

int pack(lua_State* lua) {
  Format format(lua);
  lua_pushnil(lua);  // A missing argument finds this, and not the buffer.
  LuaBuffer out(lua);
  int argument = 2;
  while (const std::optional<Field> field = format.next()) {
    out.add_integer(0, field->padding_at(out.size()), false);
    if (field->letter == 'c' || field->letter == 's') {
      const BytesView text = bytes_argument(lua, argument++);
      luaL_argcheck(lua, text.size() >= field->size, argument, "string too short");
      out.add(field->size == 0 ? text : text.substr(0, field->size));
    } else if (field->letter != 'x') {
      const uint64_t bits = bits_of(*field, luaL_checknumber(lua, argument++));
      out.add_integer(bits, field->size, field->is_big_endian);
    }
    if (field->letter == 's' || field->letter == 'x') out.add('\0');
  }
  out.push();
  return 1;
}

/// Pops the value before a field `c0`, which is that field's size.
size_t pop_size(lua_State* lua, bool has_values) {
  if (!has_values || lua_isnumber(lua, -1) == 0)
    raise_error(lua, "format 'c0' needs a previous size");
  const int64_t size = truncated(lua_tonumber(lua, -1));
  lua_pop(lua, 1);
  return static_cast<size_t>(size);
}

/// Returns the values, and then the position after them.
int unpack(lua_State* lua) {
  Format format(lua);
  const BytesView record = bytes_argument(lua, 2);
  auto offset = static_cast<size_t>(luaL_optinteger(lua, 3, 1));
  luaL_argcheck(lua, offset-- != 0, 3, "offset must be 1 or greater");
  // The comparisons cannot overflow, as Redis's once did (CVE-2018-11219).
  const auto next_bytes = [&](size_t size) {
    luaL_argcheck(lua, offset <= record.size() && size <= record.size() - offset, 2,
                  "data string too short");
    offset += size;
    return record.substr(offset - size, size);
  };
  const int arguments = lua_gettop(lua);
  while (const std::optional<Field> field = format.next()) {
    next_bytes(field->padding_at(offset));
    const BytesView bytes = next_bytes(field->size);
    luaL_checkstack(lua, 2, "too many results");
    if (field->letter == 's') {
      const size_t end = record.find('\0', offset);
      if (end == BytesView::npos) raise_error(lua, "unfinished string in data");
      push_bytes(lua, next_bytes(end - offset));
      ++offset;
    } else if (field->letter == 'c') {
      push_bytes(lua,
                 field->size > 0 ? bytes : next_bytes(pop_size(lua, lua_gettop(lua) > arguments)));
    } else if (field->letter != 'x') {
      lua_pushnumber(lua, number_of(*field, integer_in(bytes, field->is_big_endian)));
    }
  }
  lua_pushinteger(lua, static_cast<lua_Integer>(offset + 1));
  return lua_gettop(lua) - arguments;
}

int size(lua_State* lua) {
  Format format(lua);
  size_t sum = 0;
  while (const std::optional<Field> field = format.next()) {
    luaL_argcheck(lua, field->letter != 's', 1, "option 's' has no fixed size");
    luaL_argcheck(lua, field->letter != 'c' || field->size > 0, 1, "option 'c0' has no fixed size");
    sum += field->padding_at(sum) + field->size;
  }
  lua_pushnumber(lua, static_cast<double>(sum));
  return 1;
}

constexpr luaL_Reg kFunctions[] = {
    {"pack", pack}, {"unpack", unpack}, {"size", size}, {nullptr, nullptr}};

}  // namespace records
}  // namespace

int open_struct(lua_State* lua) {
  lua_newtable(lua);
  luaL_register(lua, nullptr, records::kFunctions);
  return 1;
}

}  // namespace kv::redis
