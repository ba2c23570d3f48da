"""Runs Lua scripts on kv-redis and on a real Redis, in RESP2 and RESP3, and compares the replies.

usage: scripts.py KV_ADDRESS REDIS_ADDRESS
"""

import itertools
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
""".strip().split("\n")
MATCHES = """
local all = {}
for a, b in string.gmatch(ARGV[1], ARGV[2]) do all[#all + 1] = {a, b} end
for _, with in ipairs({'<%0%1%%>', string.upper, {a = 'x', [''] = 'y'}}) do
  all[#all + 1] = {string.gsub(ARGV[1], ARGV[2], with)}
  all[#all + 1] = {string.gsub(ARGV[1], ARGV[2], with, 2)}
end
return all
"""
JSON = "local ok, value = pcall(cjson.decode, ARGV[1]) return ok and cjson.encode(value)"
DOCUMENTS = [' { "a" : [ 1e2, -0.25, true, null, {}, [] ] } ', r'"\u0000\u00e9\u20ac\ud83d\ude00\/\t"', "",
             r'"\ud83d"', r'"\q"', '"open', "[1,]", "[1 2]", '{"a"}', "{1:2}", "1 2", "tru", "0x10", "+1",
             ".5", "12345678901234567890", "\ufeff1", "[\r\n1]\r\n", b'"\xff"', "[" * 99 + "]" * 99,
             "[" * 2000]
TEXTS = ["", "a", "a,b", ",a,,b,", "ab cd"]
PATTERNS = ["", "[^,]*", "[^,]+", "(%a*)(,?)", "a?", "%s*$", "()", ".-", "^a*"]

servers = [Connection(address) for address in sys.argv[1:3]]


def check(*command):
    ours, theirs = (server.call(*command) for server in servers)
    assert ours == theirs and ours[0] != "-", f"{command}: kv-redis {ours}, Redis {theirs}"


for protocol in 2, 3:
    for server in servers:
        server.call("HELLO", protocol)
    check("SET", "key", "text")
    for expression in EXPRESSIONS:
        check("EVAL", f"return {{{expression}}}", 1, "key", 5)
for document in DOCUMENTS:
    check("EVAL", JSON, 0, document)
for text, pattern in itertools.product(TEXTS, PATTERNS):
    check("EVAL", MATCHES, 0, text, pattern)
for server in servers:
    assert len({server.call("EVAL", "return math.random(2^30)", 0) for _ in range(20)}) > 15
    refusal = server.call("EVAL", "#!lua flags=no-writes\nreturn redis.call('del', KEYS[1])", 1, "key")
    assert refusal[1].startswith(b"ERR Write commands are not allowed"), refusal
