-- JSON (RFC 8259), with the interface of Lua CJSON. Strings are bytes, and need not be UTF-8.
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
