#include "libkv/node/formats/leaf_rows.h"

#include <array>
#include <optional>

#include "libkv/base/byte_coding.h"
#include "libkv/base/planted.h"
#include "libkv/node/formats/key_layout.h"

namespace kv {

namespace {

// Eight bytes and two, little-endian.
constexpr size_t kSumBytes = sizeof(uint64_t) + sizeof(uint16_t);

std::array<char, kSumBytes> encode_sum(const LeafSum& sum) {
  std::array<char, kSumBytes> bytes;
  store_word(bytes.data(), sum.hash);
  store_word(bytes.data() + sizeof(sum.hash), sum.keys);
  return bytes;
}

std::optional<LeafSum> decode_sum(BytesView value) {
  ByteReader reader(value);
  LeafSum sum;
  sum.hash = reader.take_word<uint64_t>();
  sum.keys = reader.take_word<uint16_t>();
  if (!reader.ok() || !reader.at_end()) return std::nullopt;
  return sum;
}

/// What a batch gains in its life is not the user's.
class UpkeepBytes {
 public:
  explicit UpkeepBytes(WriteBatch* batch) : batch_(batch), before_(batch->payload_bytes()) {}
  ~UpkeepBytes() { batch_->note_upkeep(batch_->payload_bytes() - before_); }
  UpkeepBytes(const UpkeepBytes&) = delete;
  UpkeepBytes& operator=(const UpkeepBytes&) = delete;

 private:
  WriteBatch* batch_;
  const size_t before_;
};

/// In place of a leaf: no partition has so many.
constexpr uint32_t kMarkLeaf = ~uint32_t{0};

bool is_old_mark(BytesView key, BytesView value) {
  const auto partition = partition_of_key(key);
  return partition && value.empty() && key == partition_row_key(Space::leaf, *partition);
}

std::optional<Sequence> decode_mark(BytesView value) {
  ByteReader reader(value);
  const auto sequence = reader.take_word<Sequence>();
  return reader.ok() && reader.at_end() ? std::optional(sequence) : std::nullopt;
}

}  // namespace

Status LeafRows::visit_all(bool is_whole, const Visit& visit) const {
  for (const auto& [partition, leaves] : parts_) {
    for (const auto& [leaf, sum] : leaves) {
      const auto value = encode_sum(sum);
      std::optional<BytesView> row;
      if (sum != LeafSum{}) row = BytesView(value.data(), value.size());
      KV_TRY(visit(leaf_key(partition, leaf), row));
    }
    // The tables have an older version, or none, of a record that was left out.
    if (!is_whole && !KV_PLANTED(leaf_mark_on_a_part)) continue;
    std::string mark;
    append_word(mark, last_);
    KV_TRY(visit(leaf_key(partition, kMarkLeaf), mark));
  }
  return {};
}

void strike_old_leaf_mark(const PartitionKey& partition, WriteBatch* batch) {
  const UpkeepBytes counted(batch);
  if (!KV_PLANTED(leaf_mark_kept)) batch->remove(partition_row_key(Space::leaf, partition));
}

void strike_leaf_marks(const PartitionKey& partition, WriteBatch* batch) {
  strike_old_leaf_mark(partition, batch);
  const UpkeepBytes counted(batch);
  batch->remove(leaf_key(partition, kMarkLeaf));
}

Status StoredLeaves::read(BytesView key, BytesView value) {
  if (is_old_mark(key, value)) {
    has_old_mark = true;
    return {};
  }
  const auto leaf = leaf_of_leaf_key(key);
  if (leaf == kMarkLeaf) {
    as_of = decode_mark(value);
    if (as_of) return {};
  }
  const auto sum = decode_sum(value);
  if (!leaf || !sum || *leaf >= tree.leaf_count())
    return fail(ErrorKind::corrupt, "a row of a Merkle leaf does not parse");
  tree.add(*leaf, *sum);
  return {};
}

Status check_leaf_row(BytesView key, BytesView value) {
  const auto leaf = leaf_of_leaf_key(key);
  const bool is_row = leaf == kMarkLeaf ? decode_mark(value).has_value()
                                        : leaf.has_value() && decode_sum(value).has_value();
  if (is_row || is_old_mark(key, value)) return {};
  return fail(ErrorKind::corrupt, "a row of a Merkle leaf does not parse");
}

}  // namespace kv
