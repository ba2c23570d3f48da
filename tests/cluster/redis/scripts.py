"""Runs Lua scripts on kv-redis and on a real Redis, in RESP2 and RESP3, and compares the replies.

usage: scripts.py KV_ADDRESS REDIS_ADDRESS
"""

import itertools
import sys

from resp import Connection

EXPRESSIONS = """
math.max('100', '99'), math.min(ARGV[1], 7), math.max(1, '2.5') * 2, math.floor(ARGV[1])
math.random(3.9, 3.2), math.random('1'), math.log10(100), math.mod(7, 4), table.maxn({[7] = 1})
pcall(function() return 1, 2 end)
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
for text, pattern in itertools.product(TEXTS, PATTERNS):
    check("EVAL", MATCHES, 0, text, pattern)
for server in servers:
    assert len({server.call("EVAL", "return math.random(2^30)", 0) for _ in range(20)}) > 15
    refusal = server.call("EVAL", "#!lua flags=no-writes\nreturn redis.call('del', KEYS[1])", 1, "key")
    assert refusal[1].startswith(b"ERR Write commands are not allowed"), refusal
