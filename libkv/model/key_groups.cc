#include "libkv/model/key_groups.h"

namespace kv {

std::string after_prefix(std::string prefix) {
  while (!prefix.empty() && static_cast<unsigned char>(prefix.back()) == 0xff) prefix.pop_back();
  if (!prefix.empty()) prefix.back() = static_cast<char>(prefix.back() + 1);
  return prefix;
}

std::optional<BytesView> KeyGroups::prefix_of(BytesView key) const {
  size_t end = 0;
  for (uint64_t field = 0; field < fields; ++field) {
    const size_t found = key.find(separator, end);
    if (found == BytesView::npos) return std::nullopt;
    end = found + separator.size();
  }
  return key.substr(0, end);
}

std::optional<BytesView> KeyGroups::group_of_range(BytesView from, BytesView to) const {
  const std::optional<BytesView> group = any() ? prefix_of(from) : std::nullopt;
  if (!group) return std::nullopt;
  const std::string end = after_prefix(std::string(*group));
  return end.empty() || (!to.empty() && to <= end) ? group : std::nullopt;
}

Status KeyGroups::check() const {
  if (separator.size() > kSeparatorBytesMax)
    return fail(ErrorKind::invalid, "the separator of key groups may have at most " +
                                        std::to_string(kSeparatorBytesMax) + " bytes");
  if (fields < 1 || fields > (any() ? kFieldsMax : 1))
    return fail(ErrorKind::invalid, "a key group has 1 to " + std::to_string(kFieldsMax) +
                                        " fields, and needs a separator");
  return {};
}

}  // namespace kv
