// The libraries cjson, cmsgpack and bit, which Redis gives to scripts. Each is loaded when a script
// first names it, with the arguments that lua_prelude.h passes.
//
// They are written in Lua so that the sandbox's bounds hold for them. The C libraries of these
// names allocate memory outside Lua, and cannot be stopped at an arbitrary point.
//
// The order of a table's keys changes from run to run, so the encoders sort them. Equal tables then
// give equal bytes, which matters for the members of a set.
#pragma once

#include "libkv/base/bytes.h"

namespace kv::redis {

/// Operations on signed integers of 32 bits, with the interface of Lua BitOp.
inline constexpr BytesView kLuaBit = R"lua(
local _, tonumber, format = ...
local function signed(bits) return ((bits & 0xffffffff) ~ 0x80000000) - 0x80000000 end
local function unsigned(value)
  local number = tonumber(value or false) or error("bad argument (number expected)", 3)
  -- The addition rounds to the nearest even integer.
  return (math.tointeger(number) or math.tointeger(number % 2^32 + 2^52) or 0) & 0xffffffff
end
local function folding(combine)
  return function(first, ...)
    local bits, others = unsigned(first), table.pack(...)
    for i = 1, others.n do bits = combine(bits, unsigned(others[i])) end
    return signed(bits)
  end
end
local function shifting(shift)
  return function(value, count) return signed(shift(unsigned(value), unsigned(count) & 31)) end
end
return {
  tobit = function(value) return signed(unsigned(value)) end,
  bnot = function(value) return signed(~unsigned(value)) end,
  band = folding(function(a, b) return a & b end),
  bor = folding(function(a, b) return a | b end),
  bxor = folding(function(a, b) return a ~ b end),
  lshift = shifting(function(bits, count) return bits << count end),
  rshift = shifting(function(bits, count) return bits >> count end),
  arshift = shifting(function(bits, count) return signed(bits) >> count end),
  rol = shifting(function(bits, count) return bits << count | bits >> 32 - count end),
  ror = shifting(function(bits, count) return bits >> count | bits << 32 - count end),
  bswap = function(value) return (string.unpack("<i4", string.pack(">I4", unsigned(value)))) end,
  tohex = function(value, digits)
    digits = signed(unsigned(digits or 8))
    local all = format(digits < 0 and "%08X" or "%08x", unsigned(value))
    return all:sub(9 - math.min(math.abs(digits), 8))
  end}
)lua";

/// JSON (RFC 8259), with the interface of Lua CJSON. Strings are bytes, and need not be UTF-8.
inline constexpr BytesView kLuaJson = R"lua(
local null, tonumber, format, gsub, concat = ...
local type, next, byte, char = type, next, string.byte, string.char
local find, match, sub, tointeger = string.find, string.match, string.sub, math.tointeger

local escapes = {['"'] = '\\"', ["\\"] = "\\\\", ["/"] = "\\/", ["\b"] = "\\b", ["\f"] = "\\f",
                 ["\n"] = "\\n", ["\r"] = "\\r", ["\t"] = "\\t"}
local unescapes = {}
for raw, escaped in next, escapes do unescapes[byte(escaped, 2)] = raw end
local function escape(raw) return escapes[raw] or format("\\u%04x", byte(raw)) end

local function refuse(value, why) error("Cannot serialise " .. type(value) .. ": " .. why, 0) end

local function encode_number(number, options)
  if number - number ~= 0 then
    local allowed = options.encode_invalid_numbers[1]
    if not allowed then refuse(number, "must not be NaN or Inf") end
    if allowed == "null" then return "null" end
    if number ~= number then return "nan" end
  end
  return format("%." .. options.encode_number_precision[1] .. "g", number)
end

-- Returns 0 for a table that is written as an object.
local function array_length(value, options)
  local highest, count = 0, 0
  for key in next, value do
    if math.type(key) ~= "integer" or key < 1 then return 0 end
    count, highest = count + 1, key > highest and key or highest
  end
  local converts, ratio, safe = table.unpack(options.encode_sparse_array)
  if ratio == 0 or highest <= count * ratio or highest <= safe then return highest end
  return converts and 0 or refuse(value, "excessively sparse array")
end

local function encode(value, options, depth)
  local kind = type(value)
  if kind == "string" then return '"' .. gsub(value, '[%c"\\/]', escape) .. '"' end
  if kind == "number" then return encode_number(value, options) end
  if kind == "boolean" then return value and "true" or "false" end
  if value == nil or value == null then return "null" end
  if kind ~= "table" then refuse(value, "type not supported") end
  if depth > options.encode_max_depth[1] then
    error("Cannot serialise, excessive nesting (" .. depth .. ")", 0)
  end
  local parts, length = {}, array_length(value, options)
  for i = 1, length do parts[i] = encode(rawget(value, i), options, depth + 1) end
  if length > 0 then return "[" .. concat(parts, ",") .. "]" end
  for key, item in next, value do
    if type(key) == "number" then key = encode_number(key, options) end
    if type(key) ~= "string" then refuse(key, "table key must be a number or string") end
    parts[#parts + 1] = encode(key) .. ":" .. encode(item, options, depth + 1)
  end
  table.sort(parts)
  return "{" .. concat(parts, ",") .. "}"
end

-- Each of the functions that decode returns a value, and the position after it.

local function expected(what, text, at)
  local found = at > #text and "T_END" or "invalid token"
  error("Expected " .. what .. " but found " .. found .. " at character " .. at, 0)
end

local function decode_code_point(text, at)
  local code = tonumber(match(text, "^\\u(%x%x%x%x)", at) or expected("an escape", text, at), 16)
  local function tail(shift) return 0x80 | code >> shift & 63 end
  if code < 0x80 then return char(code), at + 6 end
  if code < 0x800 then return char(0xc0 | code >> 6, tail(0)), at + 6 end
  if code & 0xf800 ~= 0xd800 then return char(0xe0 | code >> 12, tail(6), tail(0)), at + 6 end
  local low = code < 0xdc00 and match(text, "^\\u([dD][c-fC-F]%x%x)", at + 6)
  if not low then expected("a surrogate pair", text, at) end
  code = 0x10000 + ((code & 0x3ff) << 10 | tonumber(low, 16) & 0x3ff)
  return char(0xf0 | code >> 18, tail(12), tail(6), tail(0)), at + 12
end

local function decode_string(text, at)
  local whole, after = match(text, '^"([^"\\]*)"()', at)
  if whole then return whole, after end
  local parts = {}
  at = at + 1
  while true do
    local stop = find(text, '["\\]', at) or expected("the end of a string", text, #text + 1)
    parts[#parts + 1] = sub(text, at, stop - 1)
    if byte(text, stop) == 34 then return concat(parts), stop + 1 end
    local raw = unescapes[byte(text, stop + 1)]
    if raw then at = stop + 2 else raw, at = decode_code_point(text, stop) end
    parts[#parts + 1] = raw
  end
end

local literals = {["true"] = true, ["false"] = false, null = null}
local function decode_word(text, at, options)
  local word, after = match(text, "^([%w.+-]*)()", at)
  if literals[word] ~= nil then return literals[word], after end
  local is_valid = find(word, "^%-?%d") and not find(word, "^%-?0[%dxX]")
  local number = (is_valid or options.decode_invalid_numbers[1] and byte(word) ~= 46)
      and (tonumber(word) or _G.tonumber(word)) or expected("value", text, at)
  number = number + 0.0
  return -2^53 < number and number < 2^53 and tointeger(number) or number, after
end

-- Returns the position of the next character that is no white space, and that character.
local function peek(text, at) return match(text, "^[ \t\r\n]*()(.?)", at) end

local function decode(text, from, options, depth)
  local at, sign = peek(text, from)
  if sign == '"' then return decode_string(text, at) end
  if sign ~= "[" and sign ~= "{" then return decode_word(text, at, options) end
  if depth > options.decode_max_depth[1] then
    error("Found too many nested data structures (" .. depth .. ") at character " .. at, 0)
  end
  local result, closing = {}, sign == "[" and "]" or "}"
  from, sign = peek(text, at + 1)
  if sign == closing then return result, from + 1 end
  repeat
    local key = #result + 1
    if closing == "}" then
      at, sign = peek(text, at + 1)
      if sign ~= '"' then expected("object key string", text, at) end
      key, at = decode_string(text, at)
      at, sign = peek(text, at)
      if sign ~= ":" then expected("colon", text, at) end
    end
    result[key], at = decode(text, at + 1, options, depth + 1)
    at, sign = peek(text, at)
  until sign ~= ","
  if sign ~= closing then expected("comma or " .. closing, text, at) end
  return result, at + 1
end

local function new()
  local options = {
    encode_sparse_array = {false, 2, 10}, encode_max_depth = {1000}, decode_max_depth = {1000},
    encode_number_precision = {14}, encode_keep_buffer = {true},
    encode_invalid_numbers = {false}, decode_invalid_numbers = {true}}
  local cjson = {null = null, new = new}
  for name, values in next, options do
    cjson[name] = function(...)
      for i, given in next, {...} do values[i] = given == "on" or given ~= "off" and given end
      return table.unpack(values)
    end
  end
  function cjson.encode(value) return encode(value, options, 1) end
  function cjson.decode(text)
    if type(text) == "number" then return text end
    if type(text) ~= "string" then
      error("bad argument #1 to 'decode' (string expected, got " .. type(text) .. ")", 2)
    end
    local value, after = decode(text, 1, options, 1)
    after = peek(text, after)
    if after <= #text then expected("the end", text, after) end
    return value
  end
  return cjson
end
return new()
)lua";

/// MessagePack without binary and extension types, with the interface of lua-cmsgpack.
inline constexpr BytesView kLuaMessagePack = R"lua(
local concat = select(5, ...)
local type, next, char, pack, unpack = type, next, string.char, string.pack, string.unpack
local depth_max = 16  -- A table that lies deeper is written as nil, which also ends cycles.

local function encode_number(number)
  local whole = math.tointeger(number)
  if not whole then
    local fits_float = unpack("f", pack("f", number)) == number
    return fits_float and pack(">Bf", 0xca, number) or pack(">Bd", 0xcb, number)
  end
  if whole >= -32 and whole < 128 then return char(whole & 0xff) end
  local size, magnitude = 0, whole < 0 and ~whole << 1 or whole
  while magnitude >> (8 << size) ~= 0 do size = size + 1 end
  if whole < 0 then return pack(">Bi" .. (1 << size), 0xd0 + size, whole) end
  return pack(">BI" .. (1 << size), 0xcc + size, whole)
end

local function long_header(tag, count)
  return count < 0x10000 and pack(">BI2", tag, count) or pack(">BI4", tag + 1, count)
end

local function encode(value, depth)
  local kind = type(value)
  if kind == "number" then return encode_number(value) end
  if kind == "boolean" then return value and "\xc3" or "\xc2" end
  if kind == "string" then
    if #value < 32 then return char(0xa0 + #value) .. value end
    return (#value < 256 and char(0xd9, #value) or long_header(0xda, #value)) .. value
  end
  if kind ~= "table" or depth == depth_max then return "\xc0" end
  local parts, count, is_array = {}, 0, true
  for _ in next, value do
    count = count + 1
    is_array = is_array and rawget(value, count) ~= nil
  end
  if is_array then
    for i = 1, count do parts[i] = encode(value[i], depth + 1) end
    return (count < 16 and char(0x90 + count) or long_header(0xdc, count)) .. concat(parts)
  end
  for key, item in next, value do
    parts[#parts + 1] = encode(key, depth + 1) .. encode(item, depth + 1)
  end
  table.sort(parts)
  return (count < 16 and char(0x80 + count) or long_header(0xde, count)) .. concat(parts)
end

-- The number that follows each tag: the value itself, or a length.
local numbers = {
  [0xca] = ">f", [0xcb] = ">d", [0xcc] = "B", [0xcd] = ">I2", [0xce] = ">I4", [0xcf] = ">I8",
  [0xd0] = "b", [0xd1] = ">i2", [0xd2] = ">i4", [0xd3] = ">i8", [0xd9] = "B", [0xda] = ">I2",
  [0xdb] = ">I4", [0xdc] = ">I2", [0xdd] = ">I4", [0xde] = ">I2", [0xdf] = ">I4"}

local function need(bytes, at, count)
  if at + count - 1 > #bytes then error("Missing bytes in input.", 0) end
end

-- Returns a value, and the position after it.
local function decode(bytes, at)
  need(bytes, at, 1)
  local tag, number = bytes:byte(at), nil
  at = at + 1
  if tag < 0x80 or tag >= 0xe0 then return tag < 0x80 and tag or tag - 256, at end
  if tag == 0xc0 then return nil, at end
  if tag == 0xc2 or tag == 0xc3 then return tag == 0xc3, at end
  if tag < 0xc0 then
    number = tag & (tag < 0xa0 and 15 or 31)
    tag = tag < 0x90 and 0xde or tag < 0xa0 and 0xdc or 0xd9
  else
    need(bytes, at, string.packsize(numbers[tag] or error("Bad data format in input.", 0)))
    number, at = unpack(numbers[tag], bytes, at)
  end
  if tag < 0xd9 then return math.tointeger(number) or number, at end
  need(bytes, at, number)
  if tag < 0xdc then return bytes:sub(at, at + number - 1), at + number end
  local result = {}
  for i = 1, number do
    local key = i
    if tag >= 0xde then key, at = decode(bytes, at) end
    result[key], at = decode(bytes, at)
  end
  return result, at
end

-- Returns the offset of the remaining bytes, or -1 if there are none, and then the values.
local function unpack_limit(bytes, limit, offset)
  if type(bytes) ~= "string" then error("bad argument #1 (string expected)", 0) end
  local values, count, at = {}, 0, (offset or 0) + 1
  limit = limit + 0
  if limit < 0 or at < 1 or at > #bytes + 1 then error("Invalid offset or limit.", 0) end
  while at <= #bytes and count < limit do
    count = count + 1
    values[count], at = decode(bytes, at)
  end
  return at > #bytes and -1 or at - 1, table.unpack(values, 1, count)
end

return {
  pack = function(...)
    local all = table.pack(...)
    if all.n == 0 then error("MessagePack pack needs input.", 2) end
    for i = 1, all.n do all[i] = encode(all[i], 0) end
    return concat(all)
  end,
  unpack = function(bytes) return select(2, unpack_limit(bytes, math.huge)) end,
  unpack_one = function(bytes, offset) return unpack_limit(bytes, 1, offset) end,
  unpack_limit = unpack_limit}
)lua";

}  // namespace kv::redis
