// tests/cluster/redis/scripts.py compares the results of scripts with Redis. Here are the bounds,
// and the flaws of Lua 5.1 from which scripts are kept away (lua_environment.h).
#include "libkv/gateway/redis/scripts/lua_sandbox.h"

#include <gtest/gtest.h>

#include "libkv/gateway/redis/commands/limit_errors.h"
#include "libkv/gateway/redis/connection/server_info.h"

namespace kv::redis {
namespace {

class LuaSandboxTest : public ::testing::Test {
 protected:
  Reply eval(const std::string& source) {
    KeySet keys({.now = key_.now, .random = &random_}, {});
    keys.add("k", key_, true);
    Reply reply = run_script({source, {"k"}, {}, false, bounds_}, keys);
    key_ = std::move(keys.use("k"));
    return reply;
  }
  std::string text(const std::string& expression) {
    return eval("return tostring((" + expression + "))").text;
  }
  ::testing::AssertionResult fails(const std::string& source, const std::string& words) {
    const Reply reply = eval(source);
    if (reply.is_error() && reply.text.find(words) != std::string::npos)
      return ::testing::AssertionSuccess();
    return ::testing::AssertionFailure() << source << " returns " << reply.text.substr(0, 200);
  }
  /// Runs the code after a write, in each construct that catches errors.
  void expect_stop(const std::string& code, const std::string& bound) {
    for (const char* catcher :
         {"f()", "pcall(f)", "xpcall(f, f)", "load(f)", "coroutine.resume(coroutine.create(f))"}) {
      EXPECT_TRUE(
          fails("redis.call('set', KEYS[1], 1) local function f() " + code + " end " + catcher,
                bound + ", and has changed nothing"));
      EXPECT_FALSE(key_.exists());
    }
  }

  Random random_{1};
  KeyState key_{.now = WallTime(1000s), .stored_bytes_max = 20, .random = &random_};
  ScriptBounds bounds_;
};

TEST_F(LuaSandboxTest, NumbersAreThoseOfRedis) {
  EXPECT_EQ(text("'hits:' .. '1799117599000' - '1799117599000' % 6e4"), "hits:1799117580000");
  EXPECT_EQ(text("math.min(100, '1799117599000000' * '10000' / 1000000)"), "100");
  EXPECT_EQ(text("redis.REDIS_VERSION"), kRedisVersion);
}

TEST_F(LuaSandboxTest, CommandsWithoutKeysCheckTheirArguments) {
  EXPECT_EQ(text("redis.call('ping', 'x')"), "x");
  EXPECT_TRUE(fails("redis.call('ping', 'x', 'y')", "wrong number of arguments"));
  EXPECT_TRUE(fails("redis.call('time', 'x')", "Wrong number of args"));
}

TEST_F(LuaSandboxTest, AScriptKeepsItsWritesAfterAnErrorButNotAfterALimit) {
  EXPECT_TRUE(fails("redis.call('set', KEYS[1], 4 / 2) error('no')", "ERR user_script:1: no"));
  const std::string append = "'append', KEYS[1], ('x'):rep(99)";
  for (const std::string& call :
       {"redis.call(" + append + ")", "return redis.pcall(" + append + ")",
        "assert(pcall(redis.call, " + append + "))"}) {
    const Reply reply = eval("redis.call('del', KEYS[1]) " + call);
    EXPECT_TRUE(reply.text.starts_with("LIMIT ")) << reply.text;
    EXPECT_EQ(limit_of(reply), Limit::value_bytes);
  }
  EXPECT_EQ(key_.writes, 1U);
  EXPECT_EQ(text("redis.call('get', KEYS[1])"), "2");
}

TEST_F(LuaSandboxTest, TheBoundOnInstructionsCoversAllCoroutinesTogether) {
  bounds_.time = 200ms;
  expect_stop("while true do end", "instructions");
  expect_stop("for i = 1, 9 do coroutine.wrap(function() for j = 1, 1e6 do end end)() end",
              "instructions");
}

TEST_F(LuaSandboxTest, TheBoundOnTimeCoversLibraries) {
  bounds_.time = 2ms;
  expect_stop("('a'):rep(99):find(('a*'):rep(20) .. 'b')", "processor time");
  expect_stop("(''):rep(2^31 - 1)", "processor time");
}

TEST_F(LuaSandboxTest, TheBoundOnMemoryCoversLibraries) {
  bounds_.bytes = 1U << 20;
  const std::string tree = "local t = {1} for i = 1, 15 do t = {t, t, t, t} end ";
  expect_stop("local s = 'x' while true do s = s .. s end", "memory");
  expect_stop(tree + "cjson.encode(t)", "memory");
  expect_stop(tree + "cmsgpack.pack(t)", "memory");
  expect_stop("cjson.decode('[' .. ('{},'):rep(30000))", "memory");
}

TEST_F(LuaSandboxTest, GarbageDoesNotCountTowardsTheBoundOnMemory) {
  bounds_.bytes = 4U << 20;
  EXPECT_EQ(eval("local part, kept = ('x'):rep(2^17), {} "
                 "for i = 1, 22 do kept[i] = i .. part end "
                 "for i = 1, 200 do local dropped = part .. i end return 'done'")
                .text,
            "done");
}

TEST_F(LuaSandboxTest, AReplyIsBounded) {
  EXPECT_TRUE(fails("local t = {} t[1] = t return t", "in its reply"));
  EXPECT_TRUE(fails("local s, t = ('x'):rep(2^20), {} for i = 1, 33 do t[i] = s end return t",
                    "in its reply"));
}

TEST_F(LuaSandboxTest, BytecodeIsRefused) {
  const std::string dump = "string.dump(function() end)";
  EXPECT_TRUE(fails(eval("return " + dump).text, "unexpected symbol"));
  EXPECT_TRUE(fails("assert(loadstring(" + dump + "))", "unexpected symbol"));
  EXPECT_TRUE(fails("assert(load(coroutine.wrap(function() coroutine.yield(" + dump + ") end)))",
                    "unexpected symbol"));
}

TEST_F(LuaSandboxTest, NothingReachesTheHostOrMakesAFinalizer) {
  for (const std::string name : {"os", "io", "debug", "package", "require", "module", "dofile",
                                 "loadfile", "print", "newproxy", "getfenv", "setfenv"})
    EXPECT_TRUE(fails("return " + name, "nonexistent global variable '" + name + "'"));
  EXPECT_TRUE(fails("setmetatable(cjson.null, {})", "table expected"));
}

TEST_F(LuaSandboxTest, GlobalsAndTheMetatablesOfBasicTypesAreReadOnly) {
  for (const char* source :
       {"x = 1", "pcall = nil", "string.len = nil", "rawset(_G, 'x', 1)",
        "setmetatable(redis, nil)", "getmetatable('').__index = nil",
        "getmetatable('').__index.len = nil", "getmetatable(_G).__index = nil",
        "loadstring('x = 1')()", "rawget(_G, 'bit').bor = nil", "select(2, pairs(_G)).x = 1",
        "coroutine.wrap(function() x = 1 end)()"})
    EXPECT_TRUE(fails(source, "Attempt to modify a readonly table"));
}

TEST_F(LuaSandboxTest, AScriptLeavesNothingForTheNext) {
  eval("cjson.encode_number_precision(1)");
  EXPECT_EQ(text("cjson.encode(1.25)"), "1.25");
}

TEST_F(LuaSandboxTest, TheNameOfAChunkSurvivesACollection) {
  EXPECT_EQ(eval("local pieces = {'error', '(1)'} "
                 "local f = load(function() collectgarbage() return table.remove(pieces, 1) end, "
                 "               '=name\\0tail') "
                 "collectgarbage() return select(2, pcall(f))")
                .text,
            "name:1: 1");
  EXPECT_EQ(text("type(load(function() collectgarbage() end))"), "function");
}

TEST_F(LuaSandboxTest, AChunkIsTooShortToOverflowTheDelimiterOfALongString) {
  EXPECT_TRUE(fails("loadstring('return [' .. ('='):rep(2^20))", script_too_large_error().text));
  EXPECT_TRUE(fails("local s = ('='):rep(2^16) load(function() return s end)",
                    script_too_large_error().text));
}

TEST_F(LuaSandboxTest, TheCountOfUnpackDoesNotOverflow) {
  for (const std::string range : {"0, 2^31 - 1", "-2^31, 2^31 - 1", "-2^31, -2", "-1, 2^31 - 1"})
    EXPECT_TRUE(fails("return unpack({1}, " + range + ")", "too many results to unpack"));
  EXPECT_EQ(text("select('#', unpack({1}, -2^31, -2^31 + 1))"), "2");
  EXPECT_EQ(text("select('#', unpack({1}, 2^31 - 2, 2^31 - 1))"), "2");
}

// This relies on Debian's patch. Without it, the calls write beyond Lua's stack.
TEST_F(LuaSandboxTest, AFunctionWithManyParametersAndVariableArgumentsFitsOnTheStack) {
  EXPECT_EQ(eval("local f = loadstring('return function(' .. ('p, '):rep(190) .. '...) end')() "
                 "for i = 1, 99 do coroutine.wrap(function() f() end)() end return 'done'")
                .text,
            "done");
}

TEST_F(LuaSandboxTest, RecursionDoesNotOverflowTheStack) {
  for (const std::string name : {"find", "match", "gmatch", "gfind", "gsub"})
    EXPECT_TRUE(fails("string." + name + "(('a'):rep(2e5), ('a?'):rep(2e5))", "too complex"));
  EXPECT_EQ(text("('-'):rep(9999):find(('-'):rep(9999), 1, true)"), "1");
  EXPECT_TRUE(fails("local function f() ('a'):gsub('.', f) end f()", "stack overflow"));
  EXPECT_TRUE(fails("local function f() coroutine.wrap(f)() end f()", "stack overflow"));
  EXPECT_TRUE(fails("assert(loadstring('return ' .. ('('):rep(1e5)))", "too many syntax levels"));
  EXPECT_TRUE(fails("cmsgpack.unpack(('\\145'):rep(1e6))", "stack overflow"));
  EXPECT_TRUE(fails("cmsgpack.unpack(('\\129'):rep(1e6))", "stack overflow"));
  EXPECT_TRUE(fails("cjson.decode_max_depth(1e9) cjson.decode(('['):rep(1e6))", "too many nested"));
  EXPECT_TRUE(fails("cjson.encode_max_depth(1e9) local t = {} t[1] = t cjson.encode(t)",
                    "excessive nesting"));
}

TEST_F(LuaSandboxTest, TheLibrariesCheckTheirSizes) {
  EXPECT_EQ(text("bit.tohex(255, -2^31)"), "000000FF");
  EXPECT_TRUE(fails("struct.pack('I4294967297', 1)", "integral size overflow"));
  EXPECT_TRUE(fails("struct.unpack('bc0', '\\255a')", "data string too short"));
  EXPECT_TRUE(fails("struct.unpack('i', 'abcd', -3)", "data string too short"));
  EXPECT_TRUE(fails("struct.unpack(('b'):rep(9000), ('a'):rep(9000))", "too many results"));
  EXPECT_TRUE(fails("cmsgpack.unpack('\\219\\255\\255\\255\\255a')", "Missing bytes"));
  EXPECT_TRUE(fails("cmsgpack.unpack(('\\1'):rep(9000))", "too many return values"));
  EXPECT_TRUE(fails("cmsgpack.unpack_one('a', -1)", "Invalid request"));
  EXPECT_EQ(text("#cmsgpack.pack(('a'):rep(7000):byte(1, -1))"), "7000");
  EXPECT_TRUE(fails("cjson.decode('\"\\\\ud83d\\\\u')", "invalid unicode escape"));
}

}  // namespace
}  // namespace kv::redis
