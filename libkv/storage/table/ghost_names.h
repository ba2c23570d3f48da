// The hashes of the latest blocks that left the cache without a second use: the ghost queue of
// S3-FIFO (block_cache.h). It is one flat table, so a hash may be forgotten early, or rarely be
// taken for another. Either changes only a block's rank in the cache. Not thread-safe.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace kv {

class GhostNames {
 public:
  /// Of the last `names_max` remembered.
  void remember(uint64_t hash, size_t names_max) {
    names_max_ = names_max;
    if (names_max * 2 > names_.size()) names_.assign(std::bit_ceil(names_max * 2), Name());
    names_[place_of(hash)] = {tag_of(hash), ++remembered_};
  }
  /// Whether it is there; from now on it is not.
  bool recall(uint64_t hash) {
    if (names_.empty()) return false;
    Name& name = names_[place_of(hash)];
    const bool is_there =
        name.at != 0 && name.tag == tag_of(hash) && remembered_ - name.at < names_max_;
    if (is_there) name = Name();
    return is_there;
  }

 private:
  struct Name {
    uint32_t tag = 0;
    uint32_t at = 0;  // Which remember() put it here, from 1; 0: the place is free.
  };
  size_t place_of(uint64_t hash) const { return hash & (names_.size() - 1); }
  static uint32_t tag_of(uint64_t hash) { return static_cast<uint32_t>(hash >> 32); }

  std::vector<Name> names_;  // A power of two. Begun anew where it must grow.
  size_t names_max_ = 0;
  uint32_t remembered_ = 0;
};

}  // namespace kv
