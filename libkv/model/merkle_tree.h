// The Merkle tree of one partition at one replica: 2^20 / Q leaves (a million in all). A leaf is
// the sum, modulo 2^64, of the hashes of (key's token, record digest) of its keys, so a write
// updates it by "minus the old, plus the new"; an inner node hashes its children; the root stands
// for all.
//
//                      root
//                 /            \            inner: hash of the children's hashes, 16 children each
//            node   …          node
//           /    \            /    \        .
//        leaf … leaf       leaf … leaf      leaf: Σ hash64(token, keyspace, digest)
//
// Beside each sum stands how many keys it is of, which members do not compare.
//
// Two replicas with equal roots hold equal records (Merkle 1987; DeCandia et al. 2007, 4.7).
// A value. Leaves are allocated in pages on first use, so a tree of few keys is cheap to build and
// to compare. An inner node's hash is kept until a leaf below it changes, so only one thread at a
// time may ask for hashes.
#pragma once

#include <array>
#include <cstdint>
#include <vector>

#include "libkv/base/bytes.h"
#include "libkv/base/hash.h"
#include "libkv/model/ids.h"
#include "libkv/model/token.h"

namespace kv {

/// The sum over a leaf's keys, or a change of it; both numbers wrap around. (With a billion keys a
/// leaf has a thousand.)
struct LeafSum {
  uint64_t hash = 0;
  uint16_t keys = 0;

  LeafSum& operator+=(const LeafSum& other);
  LeafSum& operator-=(const LeafSum& other);
  bool operator==(const LeafSum&) const = default;
};

class MerkleTree {
 public:
  static constexpr unsigned kLeafBits = 20;  ///< Over all partitions together.
  static constexpr uint32_t kChildren = 16;

  /// REQUIRES: partition_bits < kLeafBits.
  explicit MerkleTree(unsigned partition_bits);

  uint32_t leaf_count() const { return leaf_count_; }
  /// Which leaf of its partition a token falls in.
  uint32_t leaf_of(Token token) const { return leaf_of(token, partition_bits_); }
  static uint32_t leaf_of(Token token, unsigned partition_bits);
  /// Of one key.
  void add(uint32_t leaf, uint64_t hash) { add(leaf, LeafSum{hash, 1}); }
  void add(uint32_t leaf, const LeafSum& sum);
  /// Leaf by leaf. REQUIRES: it has as many leaves.
  void add(const MerkleTree& other);
  uint64_t leaf(uint32_t index) const { return sum(index).hash; }
  LeafSum sum(uint32_t leaf) const;
  uint64_t keys() const { return keys_; }  ///< Of all leaves.
  /// Levels below the root: node(0, 0) is the root, node(depth(), i) is leaf i, and the children of
  /// node(l, i) are node(l + 1, 16 i) and those that follow it.
  unsigned depth() const { return depth_; }
  uint32_t node_count(unsigned level) const;  ///< REQUIRES: level <= depth().
  /// 0 where there is no key. REQUIRES: index < node_count(level).
  uint64_t node(unsigned level, uint32_t index) const;
  /// The hash over all leaves; 0 for a tree without any key.
  uint64_t root() const;
  /// Leaves that are not zero, as (index, sum), in order.
  std::vector<std::pair<uint32_t, uint64_t>> leaves() const;
  /// Nodes of a level that are not zero, as (index, hash): the children of these, which are in
  /// order and may be none of the tree's. REQUIRES: 0 < level <= depth().
  std::vector<std::pair<uint32_t, uint64_t>> children(unsigned level,
                                                      const std::vector<uint32_t>& parents) const;
  /// Leaf by leaf.
  bool operator==(const MerkleTree& other) const;

 private:
  static constexpr unsigned kDepthMax = 5;
  static constexpr uint32_t kPageLeaves = 64;
  struct Page {
    std::array<uint64_t, kPageLeaves> hashes{};
    std::array<uint16_t, kPageLeaves> keys{};
    bool operator==(const Page&) const = default;
  };

  uint32_t page_count() const { return (leaf_count_ + kPageLeaves - 1) / kPageLeaves; }
  /// Returns null if none of the page's leaves was ever changed.
  const Page* find_page(uint32_t number) const;
  uint64_t hash_of_children(unsigned level, uint32_t index) const;
  void forget_above(uint32_t leaf);

  unsigned partition_bits_;
  uint32_t leaf_count_;
  unsigned depth_;
  std::array<uint32_t, kDepthMax + 1> first_ = {};  ///< Of each level, among the inner nodes.
  // The vectors are empty until the first add().
  mutable std::vector<uint64_t> inner_;
  mutable std::vector<uint8_t> is_known_;  ///< If an inner node is known, so are all below it.
  std::vector<Page> pages_;                ///< In the order of their first use.
  std::vector<uint16_t> page_places_;      ///< By page number: its index in pages_ plus 1, or 0.
  uint64_t keys_ = 0;
};

/// Four bytes of a node's or a key's hash, others for each salt: of two that differ and look alike
/// the next salt nearly always tells. 0 of 0 alone. Compared between members: never change.
uint32_t short_hash(uint64_t hash, uint64_t salt);

/// What one key contributes to its leaf.
uint64_t leaf_hash(KeyspaceId keyspace, Token token, const Hash128& record_digest);

}  // namespace kv
