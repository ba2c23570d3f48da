"""Runs Lua scripts on kv-redis and on a real Redis, in RESP2 and RESP3, and compares the replies.

usage: scripts.py KV_ADDRESS REDIS_ADDRESS
"""

import itertools
import random
import sys

from resp import Connection

EXPRESSIONS = r"""
'' .. math.abs('-60000'), '' .. math.fmod('60000', 7), '' .. math.mod(9, '5')
'' .. math.abs('-1.5'), math.abs(-2)
redis.error_reply('-LIMIT x').err, redis.error_reply('limited').err, redis.error_reply('').err
math.max('100', '99'), math.min(ARGV[1], 7), math.max(1, '2.5') * 2, math.floor(ARGV[1])
math.random(3.9, 3.2), math.random('1'), math.log10(100), math.mod(7, 4), table.maxn({[7] = 1})
pcall(function() return 1, 2 end)
{('a-b'):gsub('%-', '%.%%%0%%-')}, {('ab'):gsub('', '%-')}, string.format('%d', 1798595864123456)
pcall(redis.call, 'hget', KEYS[1], 'field')
select(2, pcall(error, {code = 7})).code
tostring(tonumber('inf')), tostring(tonumber('-Infinity')), tonumber('nan') ~= tonumber('nan')
tonumber('1.5', 10) * 2, tonumber('0xff', 16), tonumber(101, 2), tonumber('word') == nil
tonumber(false) == nil
string.format('%d%% %5d %s %x %.1f', 7 / 2, -7 / 2, 6 / 2, '255', 1)
table.concat({6 / 2, '1.0', 0.5}, ','), ('abcde'):sub(1, 5 / 2), ('abc'):sub(2), ('a'):rep(5 / 2)
{double = 3.25}, {double = 3}, {double = math.huge}, {big_number = '123456789012345678901234567890'}
{map = {name = {1, 2}}}, {set = {member = true}}, {map = {}}
{verbatim_string = {format = 'txt', string = 'x'}}
bit.tobit(2^32 + 5), bit.tobit(2^31), bit.tobit(2.5), bit.tobit(-3.5), bit.bnot('7'), bit.bswap(0x123456f8)
bit.band(-1, 255, 15), bit.bor(1, 2^31), bit.bxor(5, 3), bit.tohex(-2), bit.tohex(171, -3), bit.tohex(1, 0)
bit.lshift(3, 63), bit.rshift(-8, 1), bit.arshift(-8, 31), bit.rol(-7, 4), bit.ror(7, 1), bit.ror(-7, 0)
cjson.encode({1, 2.5, 2^53, 6 / 2, 'a/"\0\127\255\n', {}, {name = cjson.null}, true}), cjson.encode(nil)
cjson.encode({[3] = false}), cjson.encode({[0] = 1}), cjson.encode({[1.5] = 1}), type(cjson.null)
pcall(cjson.encode, {[99] = 1}), pcall(cjson.encode, 0 / 0), (pcall(cjson.encode, pairs))
cjson.decode('[3.0]')[1] .. '', cjson.decode('null') == cjson.null, cjson.decode('[1,null,false,2]')
cjson.encode_sparse_array(true), cjson.encode({[99] = 1}), cjson.encode_sparse_array(false)
cmsgpack.pack(0, 127, 128, 256, 65535, 65536, 2^32, -32, -33, -128, -129, -2^31, -2^31 - 1, 0.5, 0.1, 1 / 0)
cmsgpack.pack(nil, true, {}, {1, {2}}, {name = 1}, {[2] = 1}, ('x'):rep(31), ('x'):rep(32), ('x'):rep(256))
cmsgpack.unpack(cmsgpack.pack(-129, 2^40, {1, 'a', {false}}, ('x'):rep(70000), {('x'):rep(20):byte(1, 20)}))
{cmsgpack.unpack_one('\1\2\3', 1)}, {cmsgpack.unpack_limit('\1\2', 2)}, cmsgpack.unpack('\129\161a\7').a
pcall(cmsgpack.unpack, '\146\1'), pcall(cmsgpack.unpack, '\205\1'), (pcall(cmsgpack.unpack, '\193'))
redis.call('publish', 'channel', 'released')
(function() local s = '' for c = ARGV[1], 1, -2 do s = s .. ':' .. c end return s end)(), [[for i = a, b]]
(function() for i --[[ for j = 1, ]] = ({'7', 8})[math.min(1, 2)], 9 do return 'n' .. i end end)()
'for i = a, b', 1
struct.pack('dLc0', 1798595864123, 2, 'ab'), struct.pack('>bBhHi3I', -1, 300, -2, 65535, -3, 7.9)
struct.pack('!4bxic2sf<l', 1, 2, 'abc', 'text', 0.5, -2^40), struct.size('!bd'), struct.size('bi2 c3')
struct.unpack('dLc0', struct.pack('dLc0', 1798595864123, 2, 'ab'))
{struct.unpack('Bc0I', '\1a\2\0\0\0')}, {struct.unpack('>hsxc2', '-\255\254a\0-bc', 2)}
'' .. struct.unpack('d', struct.pack('d', 3)), pcall(struct.unpack, 'i', 'a'), (pcall(struct.pack, '?'))
6 / 2 .. '', 2^53 + 1, 2^63 .. '', 1e15 .. '', 1799117599000000 * 10000 / 1e6, tostring(5 % 0), '\q',
    2^63, -0.9
_VERSION, redis.REPL_ALL, redis.LOG_WARNING, redis.breakpoint(), redis.replicate_commands(),
    type(redis.REDIS_VERSION)
(function(...) return arg.n end)(1, 2), table.foreach({7}, math.max), table.foreachi({8}, math.max),
    table.getn({1})
loadstring('return ARGV[1]')(), load(coroutine.wrap(function() coroutine.yield('return ')
    coroutine.yield(4) end))()
{loadstring('x x')}, {loadstring('x x', '=name')}, {loadstring('\27Lua')}, {load(function()
    return {} end)}, loadstring('')()
coroutine.wrap(function(a) coroutine.yield(redis.call('get', a)) end)(KEYS[1]),
    coroutine.resume(coroutine.create(function() error('x') end))
math.randomseed(7), math.random(1000), math.random(-9, 2^31 - 1), tostring(math.random()),
    math.randomseed(-1), math.random(2^30)
rawget(_G, 'absent') == nil, type(rawget(_G, 'struct')), rawget(redis, 'call') == redis.call,
    getmetatable(table), _G._G == _G
getmetatable('').__index == string, (function() local n = 0 for _ in pairs(string)
    do n = n + 1 end return n end)(), next(bit) ~= nil
redis.call('ping'), redis.call('ping', 'x'), redis.call('echo', 1e17), redis.call('echo', -0.1),
    redis.call('echo', -(0))
redis.pcall('ping', 1, 2), redis.pcall('time', 1), redis.pcall('echo'), redis.pcall('get'),
    redis.pcall(), redis.pcall('get', {})
redis.pcall('publish', 1), redis.pcall('keys'), cjson.encode(redis.pcall('incr', KEYS[1])),
    cjson.encode(redis.pcall('get'))
redis.error_reply(), redis.status_reply(1), redis.error_reply('A \r\nb\r\n'), {ok = 'a\0b'},
    {err = 'a\r\nb\n'}, {big_number = '1\n'}
select('#', pcall(error, {})), redis.sha1hex(1), redis.sha1hex({}), {verbatim_string = {string = 'x'}},
    {double = 1, big_number = '2'}
cjson.encode({yak = 1, owl = 2, elk = 3, cat = 4, 5, [2.5] = 6}), cmsgpack.pack({yak = 1, owl = 2,
    elk = 3, cat = 4}), cjson.encode({1, [2^32] = 2})
cjson.encode_invalid_numbers('null'), cjson.encode(1 / 0), cjson.encode_invalid_numbers(true),
    cjson.encode(-1 / 0), cjson.encode_invalid_numbers('off')
cjson.encode_number_precision(3), cjson.encode(1234.5), cjson.encode_number_precision(14),
    cjson.new().encode_max_depth(), cjson._VERSION
bit.tohex(255, -2^31), bit.tobit(2^53), cmsgpack.unpack('\207\255\255\255\255\255\255\255\254'),
    cmsgpack.unpack_limit('\1\2', 0)
""".replace("\n    ", " ").strip().split("\n")
# Each of these is a whole script. Most of them fail, and their errors must be equal too.
SCRIPTS = r"""
error('no')
error()
error({err = 'MINE x'})
error(true)
return absent
return server
added = 1
redis = nil
redis.call = nil
cjson.encode = nil
rawset(_G, 'a', 1)
setmetatable(_G, {})
getmetatable(_G).__index = {}
getmetatable('').__index.len = nil
table.insert(math, 1)
loadstring('added = 1')()
loadstring(string.dump(function() end))()
return redis.call('incr', KEYS[1])
local function f() redis.call('get') end f()
return 1 +
return nil + 1
return ('x'):find({})
return unpack({}, 0, 2^31 - 1)
return unpack({}, 1, 8000)
return {unpack({}, 2^31 - 1, 2^31 - 1)}
return math.random(0)
return math.random(1, 2, 3)
local function f() return 1 + f() end f()
redis.log(9, 'x')
redis.log(1)
redis.set_repl(4)
redis.setresp(4)
redis.sha1hex()
return bit.band(1, {})
return cjson.encode({[{}] = 1})
return cjson.encode_max_depth(0)
local t = {} t[1] = t return cjson.encode(t)
local t = {} t[1] = t return cmsgpack.pack(t)
return cmsgpack.pack()
return cmsgpack.unpack_one('a', 2)
return (pcall(cmsgpack.unpack, ('\145'):rep(9000)))
return struct.unpack('i', 'abcd', 0)
return struct.pack('i33', 1)
return struct.size('c99999999999')
redis.setresp(3) return {true, false, redis.call('get', KEYS[2]) == nil}
redis.setresp(3) redis.call('hset', KEYS[2], 'a', 1) return {redis.call('hgetall', KEYS[2]),
    redis.call('del', KEYS[2])}
redis.setresp(3) redis.call('sadd', KEYS[2], 'a') return {redis.call('smembers', KEYS[2]),
    redis.call('del', KEYS[2])}
redis.setresp(3) redis.call('zadd', KEYS[2], 1.5, 'a') return {redis.call('zrange', KEYS[2], 0, 1,
    'withscores'), redis.call('zpopmin', KEYS[2])}
""".replace("\n    ", " ").strip().split("\n")
HEADERS = ["#!lua", "#!lua flags=", "#!lua  flags=no-writes,allow-oom\r", "#!lua flags=no-writes,",
           "#!lua flags=x", "#!lua x", "#!js"]
MATCHES = """
local all = {}
for a, b in string.gmatch(ARGV[1], ARGV[2]) do all[#all + 1] = {a, b} end
for _, with in ipairs({'<%0%1%%>', string.upper, {a = 'x', [''] = 'y'}}) do
  all[#all + 1] = {string.gsub(ARGV[1], ARGV[2], with)}
  all[#all + 1] = {string.gsub(ARGV[1], ARGV[2], with, 2)}
end
return all
"""
JSON = "return cjson.encode(cjson.decode(ARGV[1]))"
MSGPACK = "return cmsgpack.pack(0, cmsgpack.unpack(ARGV[1]))"
PACK = "return {struct.pack(ARGV[1], unpack(ARGV, 2)), pcall(struct.size, ARGV[1])}"
UNPACK = "return cmsgpack.pack(struct.unpack(ARGV[1], ARGV[2]))"
JSON_PARTS = [*'[]{}:,"" \\\0', '"a":', '"b"', "1", "-", "0", "e9", ".5", "x", "+", "nan", "Inf",
              "null", "true", "\\u00", "\\ud83d", "\\ude00", "e9"]
MSGPACK_PARTS = [bytes([byte]) for byte in [0, 0, 0, 1, 2, 0x7f, 0x81, 0x92, 0xa1, 0xff, *range(0xc0, 0xe0)]]
FORMAT_PARTS = [*"<>! bBhHlLTiIfdxcs", "!2", "i3", "I7", "i16", "c0", "c2"]
NUMBERS = [0, 1, -1, 2.5, -2.5, 300, -70000, 2**32, 2**53, -2**63, 2**63 + 2**20, 1e30, -1e30]
DOCUMENTS = [' { "a" : [ 1e2, -0.25, true, null, {}, [] ] } ', r'"\u0000\u00e9\u20ac\ud83d\ude00\/\t"', "",
             r'"\ud83d"', r'"\q"', '"open', "[1,]", "[1 2]", '{"a"}', "{1:2}", "1 2", "tru", "0x10", "+1",
             ".5", "12345678901234567890", "\ufeff1", "[\r\n1]\r\n", b'"\xff"', "[" * 99 + "]" * 99,
             "[" * 2000]
TEXTS = ["", "a", "a,b", ",a,,b,", "ab cd"]
PATTERNS = ["", "[^,]*", "[^,]+", "(%a*)(,?)", "a?", "%s*$", "()", ".-", "^a*"]

servers = [Connection(address) for address in sys.argv[1:3]]


def check(*command, may_fail=False):
    ours, theirs = (server.call(*command) for server in servers)
    assert ours == theirs and (may_fail or ours[0] != "-"), f"{command}: kv-redis {ours}, Redis {theirs}"


def some(parts, most):
    return chance.choices(parts, k=chance.randint(1, most))


for protocol in 2, 3:
    for server in servers:
        server.call("HELLO", protocol)
    check("SET", "key", "text")
    for expression in EXPRESSIONS:
        check("EVAL", f"return {{{expression}}}", 1, "key", 5)
    for script in SCRIPTS:
        check("EVAL", script, 2, "key", "other", may_fail=True)
for name, header, command in itertools.product(["EVAL", "EVAL_RO"], HEADERS,
                                               ["'del', KEYS[1]", "'publish', 1, 2"]):
    check(name, f"{header}\nreturn redis.call({command})", 1, "other", may_fail=True)
for arguments in ["FLUSH", "ASYNC"], ["FLUSH", "LATER"], ["KILL", "NOW"]:
    check("SCRIPT", *arguments, may_fail=True)
for document in DOCUMENTS:
    check("EVAL", JSON, 0, document, may_fail=True)
chance = random.Random(1)
for _ in range(2000):
    check("EVAL", JSON, 0, "".join(some(JSON_PARTS, 6)), may_fail=True)
    check("EVAL", MSGPACK, 0, b"".join(some(MSGPACK_PARTS, 10)), may_fail=True)
    layout = "".join(some(FORMAT_PARTS, 4))
    check("EVAL", PACK, 0, layout, *some(NUMBERS, 6), may_fail=True)
    check("EVAL", UNPACK, 0, layout, b"".join(some(MSGPACK_PARTS, 40)), may_fail=True)
for text, pattern in itertools.product(TEXTS, PATTERNS):
    check("EVAL", MATCHES, 0, text, pattern)
for server in servers:
    assert len({server.call("EVAL", "return math.random(2^30)", 0) for _ in range(20)}) > 15
