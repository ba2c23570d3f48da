// Merkle leaves on the disk: rows of the engine, which its flushes write beside the records that
// they sum up.
//
//   leaf row   space | partition | leaf          its sum, and of how many keys; none, if of none
//   mark       space | partition | 0xffffffff    the sequence as of which the rows are right
//
// Each flush writes the rows that have changed since the last one, and the marks. So a start has
// its trees without reading the data: the rows, if their mark is of the last flush, and what was
// written since. Whoever drops a partition's data drops its rows before. After damage all are
// dropped: a record may be lost whose leaf is not.
//
// The first release wrote the row of a leaf with each record, and an empty mark that named no leaf.
// That one is right until the partition is written: the first write of each life removes it. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "libkv/base/bytes.h"
#include "libkv/base/result.h"
#include "libkv/model/ids.h"
#include "libkv/model/merkle_tree.h"
#include "libkv/storage/flush_rows.h"
#include "libkv/storage/write_batch.h"

namespace kv {

/// The rows that one flush writes.
class LeafRows final : public FlushRows {
 public:
  using Changed = std::vector<std::pair<uint32_t, LeafSum>>;  ///< In the order of leaves.
  explicit LeafRows(Sequence last) : last_(last) {}
  /// REQUIRES: the partitions come in order.
  void add(const PartitionKey& partition, Changed leaves) {
    parts_.emplace_back(partition, std::move(leaves));
  }
  Status visit_all(bool is_whole, const Visit& visit) const override;

 private:
  const Sequence last_;
  std::vector<std::pair<PartitionKey, Changed>> parts_;
};

/// Removes the mark of the first release.
void strike_old_leaf_mark(const PartitionKey& partition, WriteBatch* batch);
/// Removes both: the next start is to read the data.
void strike_leaf_marks(const PartitionKey& partition, WriteBatch* batch);

/// The tree that a partition's rows make, and the marks that say whether it is to be believed.
struct StoredLeaves {
  explicit StoredLeaves(unsigned partition_bits) : tree(partition_bits) {}
  /// One of its rows, or a mark. Errors: corrupt.
  Status read(BytesView key, BytesView value);

  MerkleTree tree;
  bool has_old_mark = false;
  std::optional<Sequence> as_of;
};

/// Whether a row of the leaves' space is one. Errors: corrupt.
Status check_leaf_row(BytesView key, BytesView value);

}  // namespace kv
