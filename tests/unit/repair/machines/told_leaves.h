// Answers a kv-repair's questions about a tree as a kv-node does.
#pragma once

#include <algorithm>

#include "libkv/model/merkle_tree.h"
#include "libkv/model/short_nodes.h"
#include "libkv/protocol/messages/repair_messages.h"

namespace kv {

inline msg::TreeLeavesTold told_leaves(const msg::TreeLeaves& ask, const MerkleTree& tree) {
  msg::TreeLeavesTold told;
  told.id = ask.id;
  if (!ask.leaves.empty()) {
    told.short_nodes = encode_short_leaves(ask.leaves, tree, ask.salt);
  } else if (ask.level == 0) {
    told.leaves = tree.leaves();
  } else {
    const unsigned level = std::min<unsigned>(ask.level, tree.depth());
    told.level = level == tree.depth() ? 0 : ask.level;
    const TreeNodes children = tree.children(level, ask.within);
    if (ask.salt == 0) told.leaves = children;
    if (ask.salt != 0) told.short_nodes = encode_short_nodes(ask.within, children, ask.salt);
  }
  return told;
}

/// The same for a tree that has just these leaves.
inline msg::TreeLeavesTold told_leaves(const msg::TreeLeaves& ask, const TreeNodes& leaves) {
  MerkleTree tree(6);
  for (const auto& [leaf, hash] : leaves) tree.add(leaf, hash);
  return told_leaves(ask, tree);
}

}  // namespace kv
