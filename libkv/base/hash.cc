#include "libkv/base/hash.h"

// Keys are short: a call into the shared library would cost as much as their hash.
#define XXH_INLINE_ALL
#include <xxhash.h>

namespace kv {

uint64_t hash64(BytesView bytes, uint64_t seed) {
  return XXH3_64bits_withSeed(bytes.data(), bytes.size(), seed);
}

Hash128 hash128(BytesView bytes, uint64_t seed) {
  const XXH128_hash_t hash = XXH3_128bits_withSeed(bytes.data(), bytes.size(), seed);
  return {hash.high64, hash.low64};
}

}  // namespace kv
