#include "libkv/model/token.h"

#include "libkv/base/assert.h"
#include "libkv/base/hash.h"

namespace kv {

Token token_of(KeyspaceId keyspace, BytesView key) {
  return hash64(key, keyspace);
}

PartitionId partition_of(Token token, unsigned partition_bits) {
  KV_ASSERT(partition_bits <= 16);
  // A shift by 64 is undefined, and one partition has no bits to look at.
  return partition_bits == 0 ? 0 : static_cast<PartitionId>(token >> (64 - partition_bits));
}

PartitionId partition_of(const Keyspace& keyspace, BytesView key, unsigned partition_bits) {
  return partition_of(token_of(keyspace.id, keyspace.groups.group_of(key)), partition_bits);
}

PartitionSpan partitions_of_range(const Keyspace& keyspace, BytesView from, BytesView to,
                                  unsigned partition_bits) {
  const std::optional<BytesView> group = keyspace.groups.group_of_range(from, to);
  if (!group) return {0, uint32_t{1} << partition_bits};
  const PartitionId partition = partition_of(token_of(keyspace.id, *group), partition_bits);
  return {partition, partition + 1};
}

}  // namespace kv
