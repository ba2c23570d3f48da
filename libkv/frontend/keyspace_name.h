// Names a keyspace among those of all clusters. Pure.
#pragma once

#include <string>

#include "libkv/base/hash.h"
#include "libkv/cli/line_source.h"
#include "libkv/model/ids.h"

namespace kv {

struct KeyspaceName {
  ClusterId cluster;
  std::string keyspace;
};

/// Returns the field "source" for a line of a key that has so many siblings.
inline std::string source_of(const KeyspaceName& origin, BytesView key, size_t siblings) {
  const uint64_t seed = hash64(origin.keyspace, origin.cluster.high ^ origin.cluster.low);
  return source_text(origin.keyspace, hash64(key, seed), siblings);
}

}  // namespace kv
