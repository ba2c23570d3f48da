#include "libkv/gateway/redis/scripts/script_header.h"

#include <algorithm>

namespace kv::redis {

namespace {

/// Removes and returns the text before the first separator, and removes that separator.
BytesView take_header_part(BytesView* text, BytesView separators) {
  const BytesView part = text->substr(0, text->find_first_of(separators));
  text->remove_prefix(std::min(part.size() + 1, text->size()));
  return part;
}

Reply header_error(BytesView what, BytesView part) {
  return Reply::error("ERR " + std::string(what) + ": " + std::string(part.substr(0, 128)));
}

}  // namespace

std::optional<Reply> parse_script_header(BytesView source, ScriptHeader* header) {
  constexpr BytesView kBlanks = " \t\r", kFlagsOption = "flags=";
  // These concern states of Redis that kv-redis does not have.
  constexpr BytesView kIgnoredFlags[] = {"allow-oom", "allow-stale", "no-cluster",
                                         "allow-cross-slot-keys"};
  if (!source.starts_with("#!")) return std::nullopt;
  header->size = source.find('\n');
  if (header->size == BytesView::npos) return Reply::error("ERR Invalid script shebang");
  BytesView line = source.substr(0, header->size);
  if (const BytesView engine = take_header_part(&line, kBlanks); engine != "#!lua")
    return header_error("Unexpected engine in script shebang", engine);
  while (!line.empty()) {
    const BytesView option = take_header_part(&line, kBlanks);
    if (option.empty()) continue;
    if (!option.starts_with(kFlagsOption))
      return header_error("Unknown lua shebang option", option);
    for (BytesView flags = option.substr(kFlagsOption.size()); !flags.empty();) {
      const BytesView flag = take_header_part(&flags, ",");
      if (flag == "no-writes")
        header->forbids_writes = true;
      else if (std::ranges::count(kIgnoredFlags, flag) == 0)
        return header_error("Unexpected flag in script shebang", flag);
    }
    if (option.ends_with(',')) return header_error("Unexpected flag in script shebang", "");
  }
  return std::nullopt;
}

}  // namespace kv::redis
