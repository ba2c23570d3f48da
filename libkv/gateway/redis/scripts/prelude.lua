-- The code that runs before each script. It makes the library of Lua 5.4 behave like that of
-- Redis's Lua 5.1, and makes the globals strict, as Redis does. Its arguments are a seed for
-- math.random, a function that loads a library of this folder, and the value of cjson.null.
local type, pack, unpack, concat = type, table.pack, table.unpack, table.concat
local tostring54, tonumber54, pcall54 = tostring, tonumber, pcall
local find, format, gmatch, gsub = string.find, string.format, string.gmatch, string.gsub
local sub = string.sub
local mathtype, random, randomseed = math.type, math.random, math.randomseed
local seed, load_chunk, null = ...
randomseed(seed)

-- Lua 5.1 has one type of number, and cuts off the fraction where it needs an integer.
local function plain(value) return mathtype(value) == "float" and math.tointeger(value) or value end
local function whole(value)
  local number = tonumber54(value)
  if mathtype(number) ~= "float" then return value end
  return number < 0 and math.ceil(number) or math.floor(number)
end
local function with_converted(call, convert)
  return function(...)
    local all = pack(...)
    for i = 1, all.n do all[i] = convert(all[i]) or all[i] end
    return call(unpack(all, 1, all.n))
  end
end

function tostring(value) return tostring54(plain(value)) end
function tonumber(value, base)
  if base and base ~= 10 then
    local digits = tostring(value)
    return tonumber54(base == 16 and gsub(digits, "^%s*0[xX]", "") or digits, base)
  end
  local number = tonumber54(value)
  if number or type(value) ~= "string" then return number end
  local sign, word = value:lower():match("^%s*([-+]?)(%a+)%s*$")
  if word == "inf" or word == "infinity" then return sign == "-" and -math.huge or math.huge end
  return word == "nan" and math.abs(0 / 0) or nil
end

local function with_error_text(ok, ...)
  local thrown = ...
  if not ok and type(thrown) == "table" and type(thrown.err) == "string" then
    return false, thrown.err
  end
  return ok, ...
end
function pcall(...) return with_error_text(pcall54(...)) end

math.max, math.min = with_converted(math.max, tonumber), with_converted(math.min, tonumber)
math.random, math.randomseed = with_converted(random, whole), with_converted(randomseed, whole)
-- These two would make a float of a string of digits.
local abs, fmod = math.abs, math.fmod
function math.abs(number) return type(number) == "string" and plain(abs(number)) or abs(number) end
function math.fmod(a, b)
  return (type(a) == "string" or type(b) == "string") and plain(fmod(a, b)) or fmod(a, b)
end
math.mod, math.atan2 = math.fmod, math.atan
function math.pow(base, exponent) return base ^ exponent end
function math.log10(number) return math.log(number, 10) end

_G.unpack = unpack
function table.getn(list) return #list end
function table.maxn(list)
  local highest = 0
  for key in pairs(list) do
    if type(key) == "number" and key > highest then highest = key end
  end
  return highest
end
function table.concat(list, separator, first, last)
  local text = concat(list, separator, first, last)
  if not find(text, ".0", 1, true) then return text end
  local copy = {}
  for i = first or 1, last or #list do copy[#copy + 1] = plain(list[i]) end
  return concat(copy, separator)
end

function string.format(template, ...)
  local all, i = pack(...), 0
  for letter in gmatch(template, "%%[-+ #%d.]*(.)") do
    if letter ~= "%" then i = i + 1 end
    if letter == "s" then all[i] = plain(all[i]) end
    if find("cdiouxX", letter, 1, true) then all[i] = whole(all[i]) end
  end
  return format(template, unpack(all, 1, all.n))
end

-- Lua 5.1 also finds an empty match directly after another match.
local function may_match_nothing(pattern) return sub(pattern, 1, 1) ~= "^" and find("", pattern) end
function string.gmatch(text, pattern, at)
  if not may_match_nothing(pattern) then return gmatch(text, pattern, at) end
  local function captures(first, last, ...)
    if not first then return nil end
    at = (last < first and first or last) + 1
    if ... then return ... end
    return sub(text, first, last)
  end
  return function() return captures(find(text, pattern, at)) end
end
string.gfind = string.gmatch
local function replacement(with, text, first, last, ...)
  local matched, captures = sub(text, first, last), {...}
  captures[1] = captures[1] or matched
  if type(with) == "function" then return plain(with(unpack(captures)) or matched) end
  if type(with) == "table" then return plain(with[captures[1]] or matched) end
  return (gsub(plain(with), "%%(.)", function(sign)
    if not find(sign, "%d") then return sign end
    return sign == "0" and matched or captures[0 + sign] or error("invalid capture index")
  end))
end
-- In a replacement, Lua 5.1 ignores a percent sign before any other character than these.
local function unescaped(sign) return not find(sign, "[%d%%]") and sign end
function string.gsub(text, pattern, with, most)
  local fixed = type(with) == "string" and not find(with, "%", 1, true) and with
  if not fixed and type(with) == "string" then with = gsub(with, "%%(.)", unescaped) end
  if not may_match_nothing(pattern) then return gsub(text, pattern, plain(with), most) end
  local parts, copied, count, at = {}, 0, 0, 1
  most = tonumber54(most) or math.huge
  while count < most do
    local first, last = find(text, pattern, at)
    if not first then break end
    parts[2 * count + 1] = sub(text, copied + 1, first - 1)
    parts[2 * count + 2] = fixed or replacement(with, text, find(text, pattern, first))
    copied, count, at = last, count + 1, (last < first and first or last) + 1
  end
  return concat(parts) .. sub(text, copied + 1), count
end

-- An error is a code and a message. A single word is taken for the message.
local error_reply = redis.error_reply
function redis.error_reply(text)
  if type(text) ~= "string" then return error_reply(text) end
  text = gsub(text, "^%-", "")
  return error_reply(find(text, " ", 1, true) and text or "ERR " .. text)
end
function redis.log() end
function redis.replicate_commands() return true end
redis.LOG_DEBUG, redis.LOG_VERBOSE, redis.LOG_NOTICE, redis.LOG_WARNING = 0, 1, 2, 3
dofile, loadfile, load, print, warn, collectgarbage, string.dump = nil
server = redis
setmetatable(_G, {
  __index = function(globals, name)
    if name == "cjson" or name == "cmsgpack" or name == "bit" or name == "struct" then
      return rawset(globals, name, load_chunk(name)(null, tonumber54, format, gsub, concat))[name]
    end
    error("Script attempted to access nonexistent global variable '" .. tostring(name) .. "'", 2)
  end,
  __newindex = function() error("Attempt to modify a readonly table", 2) end})
