#include "libkv/gateway/redis/commands/collection_commands.h"

#include <algorithm>
#include <numeric>

#include "libkv/base/hash.h"

namespace kv::redis {

/// A page is a range of the elements' hashes, and its cursor the first of them. So a cursor stays
/// valid at any gateway, however the collection changes. It also fits into a number of Lua.
Reply scan_page(Reply matches, size_t stride, uint64_t cursor, std::optional<int64_t> count) {
  // Each page reads the whole value, so short ones would be slow.
  constexpr int64_t kPageElementsMin = 1000;
  const size_t most = count ? static_cast<size_t>(std::max(*count, kPageElementsMin)) : SIZE_MAX;
  const auto position_at = [&matches](size_t item) {
    return hash64(matches.items[item].text) >> 32;
  };
  std::vector<uint64_t> left;
  for (size_t i = 0; i < matches.items.size(); i += stride)
    if (const uint64_t position = position_at(i); position >= cursor) left.push_back(position);
  uint64_t last = UINT64_MAX;
  if (left.size() > most) {
    const auto end = left.begin() + static_cast<ptrdiff_t>(most - 1);
    std::ranges::nth_element(left, end);
    last = *end;
  }
  Reply page = Reply::array({Reply::bulk(std::to_string(last + 1)), Reply::array()});
  for (size_t i = 0; i < matches.items.size(); i += stride)
    if (const uint64_t position = position_at(i); position >= cursor && position <= last)
      for (size_t item = i; item < i + stride; ++item)
        page.items[1].items.push_back(std::move(matches.items[item]));
  return page;
}

Positions positions_between(int64_t first, int64_t last, size_t size) {
  const auto count = static_cast<int64_t>(size);
  if (first < 0) first = std::max<int64_t>(first + count, 0);
  last = last < 0 ? last + count : std::min(last, count - 1);
  if (first > last) return {};
  return {static_cast<size_t>(first), static_cast<size_t>(last) + 1};
}

Positions positions_at_end(bool is_back, size_t count, size_t size) {
  count = std::min(count, size);
  return is_back ? Positions{size - count, size} : Positions{0, count};
}

std::optional<size_t> parse_count(BytesView text, int64_t least) {
  const int64_t number = parse_integer(text).value_or(-1);
  return number < least ? std::nullopt : std::optional(static_cast<size_t>(number));
}

Reply negative_count_error() {
  return Reply::error("ERR value is out of range, must be positive");
}

Reply no_keys_error() {
  return Reply::error("ERR numkeys should be greater than 0");
}

std::optional<Reply> parse_draw(const Arguments& arguments, BytesView option, Draw* draw) {
  if (arguments.size() == 2) return std::nullopt;
  const std::optional<int64_t> count = parse_integer(arguments[2]);
  if (!count) return not_an_integer_error();
  *draw = {count, arguments.size() > 3};
  if (arguments.size() > 4 || (draw->with_values && !is_word(arguments[3], option)))
    return syntax_error();
  const int64_t most = INT64_MAX / (draw->with_values ? 2 : 1);
  if (*count < -most || *count > most) return Reply::error("ERR value is out of range");
  return std::nullopt;
}

Reply draw_elements(const Draw& draw, size_t size, Random& random,
                    const std::function<Reply(size_t position, bool is_value)>& item) {
  if (!draw.count) return size == 0 ? Reply() : item(random.below(size), false);
  const int64_t count = size == 0 ? 0 : *draw.count;
  std::vector<size_t> positions(size);
  std::iota(positions.begin(), positions.end(), 0);
  if (count < std::ssize(positions)) std::shuffle(positions.begin(), positions.end(), random);
  const auto wanted =
      static_cast<size_t>(count < 0 ? -count : std::min(count, std::ssize(positions)));
  Reply drawn{draw.with_values ? Reply::Kind::pairs : Reply::Kind::array};
  for (size_t i = 0, bytes = 0; i < wanted; ++i) {
    const size_t position = count < 0 ? random.below(size) : positions[i];
    bytes += drawn.items.emplace_back(item(position, false)).bytes();
    if (draw.with_values) bytes += drawn.items.emplace_back(item(position, true)).bytes();
    if (bytes > kReplyBytesMax && i + 1 < wanted) return reply_too_large_error();
  }
  return drawn;
}

Reply pop_from_first_key(KeyStates keys, const Arguments& arguments,
                         std::pair<BytesView, BytesView> ends,
                         Reply (*pop)(KeyState& key, bool is_back, size_t count)) {
  if (!parse_count(arguments[1], 1)) return no_keys_error();
  const auto options = std::span(arguments).subspan(2 + keys.size());
  if (keys.empty() || options.empty()) return syntax_error();
  const bool is_back = is_word(options[0], ends.second);
  if (!is_back && !is_word(options[0], ends.first)) return syntax_error();
  const bool has_count = options.size() >= 3 && is_word(options[1], "count");
  const std::optional<size_t> count = has_count ? parse_count(options[2], 1) : 1;
  if (!count) return Reply::error("ERR count should be greater than 0");
  if (options.size() != (has_count ? 3u : 1u)) return syntax_error();
  for (size_t i = 0; i < keys.size(); ++i) {
    if (!keys[i]->exists()) continue;
    const Reply popped = pop(*keys[i], is_back, *count);
    return popped.is_error() ? popped : Reply::array({Reply::bulk(arguments[2 + i]), popped});
  }
  return {Reply::Kind::null_array};
}

}  // namespace kv::redis
