// A context means something only for the key, keyspace and cluster from which it was read. So a
// JSON line with a context names them in its field "source":
//
//   KEYSPACE:HASH      the key has one value; HASH covers all three names
//   KEYSPACE:HASH:N    the line is one of N siblings
//   KEYSPACE:HASH:+    the same in a rejects file, which may lack the other siblings
//
// Pure.
#pragma once

#include <optional>
#include <string>

#include "libkv/base/bytes.h"
#include "libkv/model/ids.h"

namespace kv {

struct KeyspaceName {
  ClusterId cluster;
  std::string keyspace;
};

std::string source_of(const KeyspaceName& origin, BytesView key, size_t siblings);

struct LineSource {
  BytesView name;       ///< As source_of() returns it for one value.
  size_t siblings = 1;  ///< 0 in a rejects file.
};
/// Returns nothing for a field that has another meaning in somebody's own records.
std::optional<LineSource> parse_source(BytesView text);

/// Returns true if the line is one of several siblings. Retrying it replaces no later value.
inline bool is_of_siblings(BytesView text) {
  return parse_source(text).value_or(LineSource()).siblings != 1;
}
std::string source_for_retry(BytesView text);

}  // namespace kv
