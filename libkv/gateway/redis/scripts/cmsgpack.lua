-- MessagePack without binary and extension types, with the interface of lua-cmsgpack.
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
