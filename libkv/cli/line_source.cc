#include "libkv/cli/line_source.h"

#include "libkv/base/hex.h"
#include "libkv/cli/units.h"

namespace kv {

namespace {
constexpr size_t kSourceDigits = 16;
}  // namespace

std::string source_text(const std::string& keyspace, uint64_t hash, size_t siblings) {
  const std::string name = keyspace + ':' + hex_text(hash, kSourceDigits);
  return siblings > 1 ? name + ':' + std::to_string(siblings) : name;
}

std::optional<LineSource> parse_source(BytesView text) {
  const size_t colon = text.find(':');
  if (colon == BytesView::npos) return std::nullopt;
  const BytesView name = text.substr(0, text.find_first_not_of("0123456789abcdef", colon + 1));
  const BytesView rest = text.substr(name.size());
  if (name.size() != colon + 1 + kSourceDigits) return std::nullopt;
  if (rest.empty() || rest == ":+") return LineSource{name, rest.empty() ? 1U : 0U};
  const Result<uint64_t> siblings = parse_number(rest.substr(1));
  if (rest[0] != ':' || !siblings) return std::nullopt;
  return LineSource{name, *siblings};
}

std::string source_for_retry(BytesView text, bool replaces) {
  const std::optional<LineSource> source = parse_source(text);
  if (!source || source->siblings <= 1) return std::string(text);
  return std::string(source->name) + (replaces ? "" : ":+");
}

}  // namespace kv
