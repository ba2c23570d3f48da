// The commands for hashes, sets, sorted sets and lists share these functions. Pure.
#pragma once

#include <functional>
#include <optional>
#include <type_traits>
#include <utility>
#include <vector>

#include "libkv/gateway/redis/commands/key_commands.h"
#include "libkv/gateway/redis/commands/pattern.h"

namespace kv::redis {

/// Makes a command of a function that only reads. A key that does not exist has no elements.
template <typename Collection, Reply (*kRead)(const Collection&, const Arguments&)>
Reply reading(KeyState& key, const Arguments& arguments) {
  if (key.is_other_than<Collection>()) return wrong_type_error();
  return kRead(key.read<Collection>(), arguments);
}

template <typename Collection>
Reply count_elements(KeyState& key, const Arguments& /*arguments*/) {
  if (key.is_other_than<Collection>()) return wrong_type_error();
  return Reply::count(key.read<Collection>().size());
}

/// Replaces the key's value and removes its expiry, as the commands that end in STORE do. Returns
/// the number of elements.
template <typename Collection>
Reply store_result(KeyState& key, Collection result) {
  const size_t count = result.size();
  if (count > 0 && result.stored_bytes() > key.stored_bytes_max) return key.too_large_error();
  if (key.exists()) key.remove();
  if (count > 0) key.set(std::move(result));
  return Reply::count(count);
}

/// Returns the reply to HSCAN, SSCAN or ZSCAN. Each element has `stride` items in `matches`.
Reply scan_page(Reply matches, size_t stride, uint64_t cursor, std::optional<int64_t> count);

/// Makes HSCAN, SSCAN or ZSCAN of a function that lists what matches.
template <typename Collection, Reply (*kList)(const Collection&, const Pattern&, bool with_values)>
Reply scanning(KeyState& key, const Arguments& arguments) {
  const std::optional<uint64_t> cursor = parse_cursor(arguments[2]);
  if (!cursor) return Reply::error("ERR invalid cursor");
  if (key.is_other_than<Collection>()) return wrong_type_error();
  ScanOptions options;
  if (key.exists())
    if (auto error = parse_scan_options(arguments, 3, false, &options)) return *error;
  const bool with_values = !options.without_values && !std::is_same_v<Collection, Set>;
  return scan_page(kList(key.read<Collection>(), Pattern(options.pattern), with_values),
                   with_values ? 2 : 1, *cursor, options.count);
}

/// Returns the positions from `first` to `last` that exist. Negative ones count from the end.
Positions positions_between(int64_t first, int64_t last, size_t size);
/// Returns the first or the last `count` positions, or all if there are fewer.
Positions positions_at_end(bool is_back, size_t count, size_t size);

/// Returns nothing unless the text is an integer of at least `least`, which is not negative.
std::optional<size_t> parse_count(BytesView text, int64_t least = 0);
Reply negative_count_error();
Reply no_keys_error();

/// The arguments of HRANDFIELD, SRANDMEMBER and ZRANDMEMBER.
struct Draw {
  /// A negative count allows an element to be drawn more than once. None: one, not in an array.
  std::optional<int64_t> count = {};
  bool with_values = false;
};
/// `option` is the word that asks for values. Returns an error, or nothing.
std::optional<Reply> parse_draw(const Arguments& arguments, BytesView option, Draw* draw);
/// Draws among `size` positions. `item` returns the element at a position, or its value.
Reply draw_elements(const Draw& draw, size_t size, Random& random,
                    const std::function<Reply(size_t position, bool is_value)>& item);

/// Carries out LMPOP or ZMPOP. `ends` has the words for the front and the back. `pop` takes
/// elements from a key that exists, or returns an error.
Reply pop_from_first_key(KeyStates keys, const Arguments& arguments,
                         std::pair<BytesView, BytesView> ends,
                         Reply (*pop)(KeyState& key, bool is_back, size_t count));

enum class SetOperation : uint8_t { set_union, intersection, difference };

}  // namespace kv::redis
