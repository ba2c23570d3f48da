// Nodes of a Merkle tree as members tell them where copies are only compared: by short hashes, and
// without their places, which those of their parents tell.
//
//   for each parent   a bit for each of its 16 children that is there, the first lowest (2 bytes)
//                     | the short hash of each that is there (4 bytes)
//
// Of leaves that are asked for one by one: the short hash of each (4 bytes), 0 where it is empty.
//
// Little-endian. On the wire: never change. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "libkv/base/bytes.h"
#include "libkv/model/merkle_tree.h"

namespace kv {

using TreeNodes = std::vector<std::pair<uint32_t, uint64_t>>;  ///< By their places, with hashes.

/// REQUIRES: `children` are those of `parents` (MerkleTree::children).
std::string encode_short_nodes(const std::vector<uint32_t>& parents, const TreeNodes& children,
                               uint64_t salt);
/// The children with their short hashes; nothing if it does not parse.
std::optional<TreeNodes> decode_short_nodes(const std::vector<uint32_t>& parents, BytesView bytes);
/// A leaf that the tree does not have counts as empty.
std::string encode_short_leaves(const std::vector<uint32_t>& leaves, const MerkleTree& tree,
                                uint64_t salt);
/// Those that are not empty with their short hashes; nothing if it does not parse.
std::optional<TreeNodes> decode_short_leaves(const std::vector<uint32_t>& leaves, BytesView bytes);

}  // namespace kv
