-- Operations on signed integers of 32 bits, with the interface of Lua BitOp.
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
