// A context means something only for the key, keyspace and cluster from which it was read. So a
// JSON line with a context names them in its field "source":
//
//   KEYSPACE:HASH      the line replaces the key's values; HASH covers all three names
//   KEYSPACE:HASH:N    the line is one of N siblings
//   KEYSPACE:HASH:+    a sibling in a rejects file, which is added to the key's values
//
// Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "libkv/base/bytes.h"

namespace kv {

std::string source_text(const std::string& keyspace, uint64_t hash, size_t siblings);

struct LineSource {
  BytesView name;       ///< As source_text() returns it for one value.
  size_t siblings = 1;  ///< 0 in a rejects file.
};
/// Returns nothing for a field that has another meaning in somebody's own records.
std::optional<LineSource> parse_source(BytesView text);

/// `replaces` says whether the line is the one that replaces its key's values.
std::string source_for_retry(BytesView text, bool replaces);

}  // namespace kv
