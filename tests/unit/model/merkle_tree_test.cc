#include "libkv/model/merkle_tree.h"

#include <array>
#include <map>
#include <vector>

#include <gtest/gtest.h>

#include "libkv/base/random.h"

namespace kv {
namespace {

TEST(MerkleTree, IncrementalEqualsRecomputed) {
  for (const unsigned bits : {0u, 5u, 8u, 11u, 14u}) {
    Random random(bits);
    MerkleTree incremental(bits);
    std::map<std::string, Hash128> records;
    const auto change = [&](MerkleTree* tree, const std::string& key, const Hash128& digest,
                            bool in) {
      const Token token = token_of(3, key);
      const uint32_t leaf = tree->leaf_of(token);
      LeafSum sum;
      in ? sum += {leaf_hash(3, token, digest), 1} : sum -= {leaf_hash(3, token, digest), 1};
      tree->add(leaf, sum);
    };
    uint64_t root = 0;
    for (int i = 0; i < 3000; ++i) {
      // What is known of inner nodes must go with each change.
      if (random.chance(0.2)) root ^= incremental.root();
      const std::string key = "k" + std::to_string(random.below(500));
      if (const auto held = records.find(key); held != records.end()) {
        change(&incremental, key, held->second, false);
        records.erase(held);
      }
      if (random.chance(0.3)) continue;
      const Hash128 digest{random.next(), random.next()};
      records[key] = digest;
      change(&incremental, key, digest, true);
    }
    EXPECT_NE(root, 0u);
    MerkleTree recomputed(bits);
    for (const auto& [key, digest] : records) change(&recomputed, key, digest, true);
    EXPECT_EQ(incremental.leaves(), recomputed.leaves());
    EXPECT_EQ(incremental.root(), recomputed.root());
    EXPECT_EQ(incremental, recomputed);
    EXPECT_EQ(incremental.keys(), records.size());
    for (const auto& [key, digest] : records) change(&incremental, key, digest, false);
    EXPECT_EQ(incremental.root(), 0u);
    EXPECT_TRUE(incremental.leaves().empty());
  }
}

TEST(MerkleTree, SumsAndComparisonsAgreeWithAPlainArray) {
  Random random(1);
  for (int round = 0; round < 500; ++round) {
    // Few leaves and small sums make equal trees likely, also with pages that are zero again.
    std::vector<MerkleTree> trees(2, MerkleTree(12));
    std::vector<std::vector<LeafSum>> arrays(2, std::vector<LeafSum>(trees[0].leaf_count()));
    for (uint64_t left = random.below(5); left > 0; --left) {
      const size_t side = random.below(2);
      const uint32_t leaf = std::array{63U, 64U, 255U}[random.below(3)];
      const LeafSum sum{random.below(3) - 1, static_cast<uint16_t>(random.below(2))};
      trees[side].add(leaf, sum);
      arrays[side][leaf] += sum;
    }
    ASSERT_EQ(trees[0] == trees[1], arrays[0] == arrays[1]);
    ASSERT_EQ(trees[1] == trees[0], arrays[0] == arrays[1]);
    trees[0].add(trees[1]);
    for (uint32_t leaf = 0; leaf < arrays[0].size(); ++leaf)
      ASSERT_EQ(trees[0].sum(leaf), arrays[0][leaf] += arrays[1][leaf]);
  }
}

TEST(MerkleTree, AWalkFromTheRootFindsTheLeafThatDiffers) {
  MerkleTree one(9), other(9);  // 2,048 leaves: the upmost level is not full.
  EXPECT_EQ(one.leaf_count(), 2048u);
  EXPECT_EQ(one.depth(), 3u);
  Random random(1);
  for (uint32_t leaf = 0; leaf < 2048; leaf += 3) {
    const uint64_t hash = random.next();
    one.add(leaf, hash);
    other.add(leaf, hash);
  }
  EXPECT_EQ(one.root(), other.root());
  other.add(1999, 1);
  std::vector<uint32_t> differing = {0};
  for (unsigned level = 0; level < one.depth(); ++level) {
    std::vector<uint32_t> below;
    for (const uint32_t node : differing) {
      for (uint32_t child = node * MerkleTree::kChildren;
           child < std::min((node + 1) * MerkleTree::kChildren, one.node_count(level + 1));
           ++child) {
        if (one.node(level + 1, child) != other.node(level + 1, child)) below.push_back(child);
      }
    }
    differing = below;
  }
  EXPECT_EQ(differing, (std::vector<uint32_t>{1999}));
}

TEST(MerkleTree, LeavesAreTheTokensBitsBelowThePartitions) {
  const MerkleTree tree(8);
  EXPECT_EQ(tree.leaf_count(), 4096u);
  EXPECT_EQ(tree.leaf_of(0xab'123'00000000000), 0x123u);
  EXPECT_EQ(partition_of(0xab'123'00000000000, 8), 0xabu);
  EXPECT_EQ(partition_of(~Token{0}, 0), 0u);
  EXPECT_EQ(MerkleTree(0).leaf_of(~Token{0}), (1u << 20) - 1);
}

// Members of two versions compare them, and would never agree: never change.
TEST(MerkleTree, ItsHashesStand) {
  EXPECT_EQ(leaf_hash(1, token_of(1, "greeting"), {2, 3}), 0x16c21dd78a5d9eebu);
  MerkleTree tree(16);  // 16 leaves: the root hashes them themselves.
  tree.add(3, 5);
  tree.add(4, 7);
  EXPECT_EQ(tree.root(), 0x9de569a1af89996du);
}

}  // namespace
}  // namespace kv
