// The commands that work on keys, as pure functions. Each group has a file and a
// table. To add a command, write its function and add a row.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "libkv/base/limits.h"
#include "libkv/gateway/redis/commands/key_state.h"

namespace kv::redis {

/// How a command takes several keys, and how the replies for each become one.
enum class KeySpread : uint8_t {
  one,       ///< Only the first argument is a key.
  list,      ///< Every argument is a key, and the reply is an array.
  sum,       ///< Every argument is a key, and the replies are added up.
  pairs,     ///< Keys and values in turn; the reply is OK.
  together,  ///< The command needs all of its keys at once. KeyPlaces says where they are.
};

struct KeyPlaces {
  int last = 0;  ///< The arguments from 1 to this one are keys. -1: all.
  int step = 1;
  bool is_counted = false;  ///< The argument after `last` says how many more keys follow it.
};

/// A state for each argument that is a key. A key that is named twice has the same state twice. It
/// is empty if the count of keys is invalid, and the command must then return an error.
using KeyStates = std::span<KeyState* const>;

struct KeyCommand {
  std::string_view name;
  /// The number of arguments with the name. A negative one is the least number.
  int arity = 0;
  /// arguments[1] is the key. A command with several keys is called once for each.
  Reply (*run)(KeyState& key, const Arguments& arguments) = nullptr;
  bool writes = false;
  KeySpread spread = KeySpread::one;
  /// These two are for KeySpread::together, which has no `run`.
  Reply (*run_together)(KeyStates keys, const Arguments& arguments) = nullptr;
  KeyPlaces places = {};
};

constexpr KeyCommand multi_key(std::string_view name, int arity, KeyPlaces places,
                               Reply (*run)(KeyStates, const Arguments&), bool writes = false) {
  return {name, arity, nullptr, writes, KeySpread::together, run, places};
}

std::span<const KeyCommand> string_commands();
std::span<const KeyCommand> generic_commands();
std::span<const KeyCommand> hash_commands();
std::span<const KeyCommand> set_commands();
std::span<const KeyCommand> sorted_set_commands();
std::span<const KeyCommand> sorted_set_algebra_commands();
std::span<const KeyCommand> list_commands();
std::vector<const KeyCommand*> all_key_commands();

/// `name` is in lower case. Null if there is none.
const KeyCommand* find_key_command(std::string_view name);

KeyPlaces places_of(const KeyCommand& command);
/// Returns the indices of the arguments that are keys. REQUIRES: has_arity().
std::vector<size_t> key_positions(const KeyCommand& command, const Arguments& arguments);
/// Returns those keys, each once.
std::vector<std::string> distinct_keys(const KeyCommand& command, const Arguments& arguments);

bool has_arity(int arity, size_t arguments);
/// A key that kv cannot store counts as missing.
inline bool is_possible_key(BytesView key) {
  return !key.empty() && key.size() <= limits::key_bytes_max;
}
/// Returns an error if the number of arguments is wrong, or the command may store such a key.
std::optional<Reply> check_arguments(const KeyCommand& command, const Arguments& arguments);
/// Returns an error if a value of MSET is missing or too large, so that it writes none of them.
/// Unlike the errors above, this one does not abort a transaction.
std::optional<Reply> check_pairs(const KeyCommand& command, const Arguments& arguments,
                                 const KeyState& any_key);
/// Returns the arguments for each key. REQUIRES: check_arguments() and check_pairs().
std::vector<Arguments> split_by_key(const KeyCommand& command, Arguments arguments);
/// Makes one reply of those for each key. Any error wins.
Reply join_replies(KeySpread spread, std::span<Reply> replies);
/// True if INFO counts its keys as hits or misses.
bool counts_lookups(const KeyCommand& command);
bool deletes(const KeyCommand& command);
/// True if a client may conclude from it that a cache's tag needs no flush. Such a command asks
/// whether a key exists, or returns, counts or moves members that the caller has not named.
bool examines_tags(const KeyCommand& command);
/// Returns false if the command only needs to know whether its keys exist, and when they expire.
bool needs_value(const KeyCommand& command, const Arguments& arguments);
/// True if it replaces the value and the expiry, whatever they were, unless it fails.
bool overwrites(const KeyCommand& command, const Arguments& arguments);

}  // namespace kv::redis
