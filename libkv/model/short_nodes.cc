#include "libkv/model/short_nodes.h"

#include "libkv/base/byte_coding.h"

namespace kv {

std::string encode_short_nodes(const std::vector<uint32_t>& parents, const TreeNodes& children,
                               uint64_t salt) {
  std::string bytes;
  auto child = children.begin();
  for (const uint32_t parent : parents) {
    uint16_t there = 0;
    std::string hashes;
    for (; child != children.end() && child->first / MerkleTree::kChildren == parent; ++child) {
      there = static_cast<uint16_t>(there | 1u << child->first % MerkleTree::kChildren);
      append_word(hashes, short_hash(child->second, salt));
    }
    append_word(bytes, there);
    bytes += hashes;
  }
  return bytes;
}

std::optional<TreeNodes> decode_short_nodes(const std::vector<uint32_t>& parents, BytesView bytes) {
  TreeNodes children;
  ByteReader reader(bytes);
  for (const uint32_t parent : parents) {
    const auto there = reader.take_word<uint16_t>();
    for (uint32_t i = 0; i < MerkleTree::kChildren; ++i)
      if ((there >> i & 1) != 0)
        children.emplace_back(parent * MerkleTree::kChildren + i, reader.take_word<uint32_t>());
  }
  if (!reader.ok() || !reader.at_end()) return std::nullopt;
  return children;
}

std::string encode_short_leaves(const std::vector<uint32_t>& leaves, const MerkleTree& tree,
                                uint64_t salt) {
  std::string bytes;
  for (const uint32_t leaf : leaves)
    append_word(bytes, leaf < tree.leaf_count() ? short_hash(tree.leaf(leaf), salt) : 0);
  return bytes;
}

std::optional<TreeNodes> decode_short_leaves(const std::vector<uint32_t>& leaves, BytesView bytes) {
  TreeNodes nodes;
  ByteReader reader(bytes);
  for (const uint32_t leaf : leaves)
    if (const auto hash = reader.take_word<uint32_t>()) nodes.emplace_back(leaf, hash);
  if (!reader.ok() || !reader.at_end()) return std::nullopt;
  return nodes;
}

}  // namespace kv
