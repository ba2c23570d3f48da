#include "libkv/node/formats/key_layout.h"

#include "libkv/base/assert.h"
#include "libkv/base/byte_coding.h"

namespace kv {

namespace {

constexpr size_t kNameBegin = kPartitionPrefixBytes + 4;

std::string partition_prefix(Space space, const PartitionKey& partition) {
  std::string key;
  key.push_back(static_cast<char>(space));
  append_big_endian(key, partition.placement);
  append_big_endian(key, partition.partition);
  return key;
}

// The first bytes that come behind everything that starts with `prefix`.
std::string end_of_prefix(std::string prefix) {
  while (!prefix.empty() && static_cast<unsigned char>(prefix.back()) == 0xff) prefix.pop_back();
  if (!prefix.empty()) prefix.back() = static_cast<char>(prefix.back() + 1);
  return prefix;
}

KeyRange range_of_prefix(const std::string& prefix) {
  return KeyRange{prefix, end_of_prefix(prefix)};
}

}  // namespace

void set_record_key(std::string* key, Space space, const PartitionKey& partition,
                    KeyspaceId keyspace, BytesView name) {
  KV_ASSERT(space == Space::own || space == Space::hint);
  key->resize(kNameBegin + name.size());
  char* const bytes = key->data();
  bytes[0] = static_cast<char>(space);
  store_big_endian(bytes + 1, partition.placement);
  store_big_endian(bytes + 1 + sizeof(PlacementId), partition.partition);
  store_big_endian(bytes + kPartitionPrefixBytes, keyspace);
  name.copy(bytes + kNameBegin, name.size());
}

std::string record_key(Space space, const PartitionKey& partition, KeyspaceId keyspace,
                       BytesView name) {
  std::string key;
  set_record_key(&key, space, partition, keyspace, name);
  return key;
}

std::string owed_key(const PartitionKey& partition, MemberNumber member) {
  std::string key = partition_prefix(Space::owed, partition);
  append_big_endian(key, member);
  return key;
}

std::string leaf_key(const PartitionKey& partition, uint32_t leaf) {
  std::string key = partition_prefix(Space::leaf, partition);
  append_big_endian(key, leaf);
  return key;
}

std::string partition_row_key(Space space, const PartitionKey& partition) {
  KV_ASSERT(space == Space::refilling || space == Space::round || space == Space::leaf);
  return partition_prefix(space, partition);
}

std::string refilling_all_key() {
  return std::string(1, static_cast<char>(Space::refilling));
}

std::string hints_lost_key() {
  return refilling_all_key() + '\1';
}

KeyRange space_range(Space space) {
  return range_of_prefix(std::string(1, static_cast<char>(space)));
}

KeyRange partition_range(Space space, const PartitionKey& partition) {
  return range_of_prefix(partition_prefix(space, partition));
}

KeyRange keyspace_range(Space space, const PartitionKey& partition, KeyspaceId keyspace) {
  return range_of_prefix(record_key(space, partition, keyspace, {}));
}

KeyRange records_between(const PartitionKey& partition, std::pair<KeyspaceId, BytesView> after,
                         std::pair<KeyspaceId, BytesView> last) {
  const auto move_behind = [&partition](std::string* bound, KeyspaceId keyspace, BytesView name) {
    if (keyspace != 0 || !name.empty())
      *bound = key_after(record_key(Space::own, partition, keyspace, name));
  };
  KeyRange range = partition_range(Space::own, partition);
  move_behind(&range.from, after.first, after.second);
  move_behind(&range.to, last.first, last.second);
  return range;
}

std::string key_after(std::string key) {
  key.push_back('\0');
  return key;
}

std::optional<PartitionKey> partition_of_key(BytesView key) {
  if (key.size() < kPartitionPrefixBytes) return std::nullopt;
  return PartitionKey{load_big_endian<PlacementId>(key.data() + 1),
                      load_big_endian<PartitionId>(key.data() + 3)};
}

std::optional<ParsedRecordKey> parse_record_key(BytesView key) {
  if (key.size() <= kNameBegin) return std::nullopt;
  const auto space = static_cast<Space>(key.front());
  if (space != Space::own && space != Space::hint) return std::nullopt;
  return ParsedRecordKey{space, *partition_of_key(key),
                         load_big_endian<KeyspaceId>(key.data() + kPartitionPrefixBytes),
                         key.substr(kNameBegin)};
}

std::optional<MemberNumber> member_of_owed_key(BytesView key) {
  if (key.size() != kPartitionPrefixBytes + sizeof(MemberNumber)) return std::nullopt;
  return load_big_endian<MemberNumber>(key.data() + kPartitionPrefixBytes);
}

std::optional<uint32_t> leaf_of_leaf_key(BytesView key) {
  const bool is_leaf = key.size() == kPartitionPrefixBytes + sizeof(uint32_t) &&
                       static_cast<Space>(key.front()) == Space::leaf;
  if (!is_leaf) return std::nullopt;
  return load_big_endian<uint32_t>(key.data() + kPartitionPrefixBytes);
}

}  // namespace kv
