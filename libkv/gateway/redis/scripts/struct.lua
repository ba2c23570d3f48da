-- Binary records, with the interface of the library struct, on top of Lua 5.4's string.pack.
local _, tonumber, format, _, concat = ...
local pack, unpack, packsize = string.pack, string.unpack, string.packsize
local find, match, rep, sub = string.find, string.match, string.rep, string.sub
local INTEGER_SIZES = {b = 1, h = 2, i = 4, l = 8, t = 8}

local function fail(text) error(text, 0) end

-- Returns a list of fields. Each has a kind, a size, a boundary and its format for string.pack.
local function fields_of(template)
  local fields, order, alignment, at = {}, "<", 1, 1
  while at <= #template do
    local letter, digits = sub(template, at, at), ""
    if find("iIc!", letter, 1, true) then digits = match(template, "^%d*", at + 1) end
    at = at + 1 + #digits
    local size, field = tonumber(digits), nil
    if letter == "<" or letter == ">" then
      order = letter
    elseif letter == "!" then
      alignment = size or 8
      if alignment < 1 or alignment & (alignment - 1) ~= 0 then
        fail(format("alignment %d is not a power of 2", alignment))
      end
    elseif letter == "f" or letter == "d" then
      field = {kind = "float", size = packsize(letter), format = order .. letter}
    elseif find("bBhHiIlLT", letter, 1, true) then
      size = size or INTEGER_SIZES[letter:lower()]
      if size < 1 or size > 16 then fail(format("integral size %d is out of limits", size)) end
      local sign = letter == letter:lower() and "i" or "I"
      field = {kind = "integer", size = size, format = order .. sign .. size, order = order}
    elseif letter == "x" or letter == "c" or letter == "s" then
      field = {kind = letter, size = letter == "s" and 0 or size or 1, boundary = 1}
    elseif letter ~= " " then
      fail(format("invalid format option '%s'", letter))
    end
    if field then
      field.boundary = field.boundary or math.min(field.size, alignment)
      fields[#fields + 1] = field
    end
  end
  return fields
end

local function padding(field, offset) return -offset % field.boundary end

local function number_of(value) return tonumber(value or false) or fail("bad argument (number expected)") end

-- An integer loses its fraction, and the bytes that do not fit.
local function pack_integer(field, value)
  local number = number_of(value)
  number = number < 0 and math.ceil(number) or math.floor(number)
  number = math.tointeger(number) or math.tointeger(number - 2^64) or 0
  if field.size < 8 then number = number & ((1 << 8 * field.size) - 1) end
  return pack(field.order .. "I" .. field.size, number)
end

local function pack_text(field, value)
  if type(value) == "number" then value = tostring(value) end
  if type(value) ~= "string" then fail("bad argument (string expected)") end
  if #value < field.size then fail("string too short") end
  if field.kind == "s" then return value .. "\0" end
  return field.size == 0 and value or sub(value, 1, field.size)
end

local struct = {}

function struct.pack(template, ...)
  local values, taken, parts, length = {...}, 0, {}, 0
  for _, field in ipairs(fields_of(template)) do
    local bytes = "\0"
    if field.kind ~= "x" then
      taken = taken + 1
      local value = values[taken]
      bytes = field.kind == "integer" and pack_integer(field, value)
        or field.kind == "float" and pack(field.format, number_of(value))
        or pack_text(field, value)
    end
    parts[#parts + 1] = rep("\0", padding(field, length)) .. bytes
    length = length + #parts[#parts]
  end
  return concat(parts)
end

-- Returns the values, and then the position after them. "c0" takes its size from the value before it.
function struct.unpack(template, data, position)
  local values, offset = {}, (position and math.tointeger(number_of(position)) or 1) - 1
  if offset < 0 then fail("offset must be 1 or greater") end
  for _, field in ipairs(fields_of(template)) do
    offset = offset + padding(field, offset)
    local size = field.size
    if field.kind == "c" and size == 0 then
      size = math.tointeger(tonumber(table.remove(values) or false)) or fail("format 'c0' needs a previous size")
    elseif field.kind == "s" then
      size = (find(data, "\0", offset + 1, true) or fail("unfinished string in data")) - offset
    end
    if size < 0 or offset + size > #data then fail("data string too short") end
    if field.format then
      local number = unpack(field.format, data, offset + 1)
      -- Lua 5.1 writes a whole float without ".0".
      values[#values + 1] = math.tointeger(number) or number
    elseif field.kind ~= "x" then
      values[#values + 1] = sub(data, offset + 1, offset + size - (field.kind == "s" and 1 or 0))
    end
    offset = offset + size
  end
  values[#values + 1] = offset + 1
  return table.unpack(values)
end

function struct.size(template)
  local length = 0
  for _, field in ipairs(fields_of(template)) do
    if field.size == 0 then fail("options 'c0' and 's' have undefined sizes") end
    length = length + padding(field, length) + field.size
  end
  return length
end

return struct
