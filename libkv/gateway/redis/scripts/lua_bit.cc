// Operations on signed integers of 32 bits, with the interface of Lua BitOp.
#include <algorithm>
#include <array>
#include <bit>
#include <functional>

#include "libkv/gateway/redis/scripts/lua_libraries.h"

namespace kv::redis {

namespace {
namespace bitop {

/// The addition rounds to the nearest even integer, and leaves it in the lowest bits of the sum.
uint32_t operand(lua_State* lua, int index) {
  return static_cast<uint32_t>(std::bit_cast<uint64_t>(luaL_checknumber(lua, index) + 0x1.8p52));
}

int shift_count(lua_State* lua) {
  return static_cast<int>(operand(lua, 2) % 32);
}

int push_signed(lua_State* lua, uint32_t bits) {
  lua_pushnumber(lua, static_cast<int32_t>(bits));
  return 1;
}

template <typename Combine>
int fold(lua_State* lua) {
  uint32_t bits = operand(lua, 1);
  for (int i = lua_gettop(lua); i > 1; --i) bits = Combine()(bits, operand(lua, i));
  return push_signed(lua, bits);
}

enum class Shift : uint8_t { left, right, right_with_sign, rotate_left, rotate_right };

template <Shift kShift>
int shift(lua_State* lua) {
  const uint32_t bits = operand(lua, 1);
  const int count = shift_count(lua);
  if (kShift == Shift::left) return push_signed(lua, bits << count);
  if (kShift == Shift::right) return push_signed(lua, bits >> count);
  if (kShift == Shift::right_with_sign)
    return push_signed(lua, static_cast<uint32_t>(static_cast<int32_t>(bits) >> count));
  return push_signed(lua, std::rotl(bits, kShift == Shift::rotate_left ? count : -count));
}

/// A negative number of digits asks for capitals.
int to_hex(lua_State* lua) {
  uint32_t bits = operand(lua, 1);
  const int64_t wanted = lua_isnone(lua, 2) ? 8 : static_cast<int32_t>(operand(lua, 2));
  const BytesView alphabet = wanted < 0 ? "0123456789ABCDEF" : "0123456789abcdef";
  std::array<char, 8> digits{};
  for (size_t i = digits.size(); i-- > 0; bits /= 16) digits[i] = alphabet[bits % 16];
  const auto count = static_cast<size_t>(std::min<int64_t>(std::abs(wanted), 8));
  push_bytes(lua, BytesView(digits.data(), digits.size()).substr(digits.size() - count));
  return 1;
}

constexpr luaL_Reg kFunctions[] = {
    {"tobit", [](lua_State* lua) { return push_signed(lua, operand(lua, 1)); }},
    {"bnot", [](lua_State* lua) { return push_signed(lua, ~operand(lua, 1)); }},
    {"bswap", [](lua_State* lua) { return push_signed(lua, __builtin_bswap32(operand(lua, 1))); }},
    {"band", fold<std::bit_and<>>},
    {"bor", fold<std::bit_or<>>},
    {"bxor", fold<std::bit_xor<>>},
    {"lshift", shift<Shift::left>},
    {"rshift", shift<Shift::right>},
    {"arshift", shift<Shift::right_with_sign>},
    {"rol", shift<Shift::rotate_left>},
    {"ror", shift<Shift::rotate_right>},
    {"tohex", to_hex},
    {nullptr, nullptr}};

}  // namespace bitop
}  // namespace

int open_bit(lua_State* lua) {
  lua_newtable(lua);
  luaL_register(lua, nullptr, bitop::kFunctions);
  return 1;
}

}  // namespace kv::redis
