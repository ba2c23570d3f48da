// Where a key lives: token = XXH3-64 of the key, seeded with its keyspace's id; the partition is
// the token's top q bits, its Merkle leaf the bits that follow (DeCandia et al., "Dynamo", 2007,
// section 6.2, strategy 3: equal partitions with an explicit table). With key groups, the token of
// the key's group chooses the partition, and the key's own token still chooses the leaf.
#pragma once

#include <algorithm>
#include <cstdint>

#include "libkv/base/bytes.h"
#include "libkv/model/ids.h"
#include "libkv/model/keyspace.h"

namespace kv {

using Token = uint64_t;

/// The partitions from `first` and before `end`. On the wire: never change.
struct PartitionSpan {
  uint32_t first = 0, end = 0;

  /// In a request, the default value stands for all partitions.
  bool is_set() const { return end != 0; }
  uint32_t size() const { return end > first ? end - first : 0; }
  bool contains(PartitionId partition) const { return partition >= first && partition < end; }
  /// Returns the part of this span that a request's span asks for.
  PartitionSpan limited_to(const PartitionSpan& asked) const {
    return asked.is_set() ? PartitionSpan{std::max(first, asked.first), std::min(end, asked.end)}
                          : *this;
  }
  friend bool operator==(const PartitionSpan&, const PartitionSpan&) = default;

  template <typename Self, typename Visitor>
  static void fields(Self& span, Visitor&& visit) {
    visit(span.first, span.end);
  }
};

Token token_of(KeyspaceId keyspace, BytesView key);
/// REQUIRES: partition_bits <= 16.
PartitionId partition_of(Token token, unsigned partition_bits);

PartitionId partition_of(const Keyspace& keyspace, BytesView key, unsigned partition_bits);

/// Returns the partitions that may have keys from `from` and before `to` (empty: no end): that of
/// their group, if they have one, and otherwise all.
PartitionSpan partitions_of_range(const Keyspace& keyspace, BytesView from, BytesView to,
                                  unsigned partition_bits);

}  // namespace kv
