#include "libkv/storage/table/sstable_writer.h"

#include <algorithm>
#include <utility>

#include "libkv/base/assert.h"
#include "libkv/base/planted.h"
#include "libkv/base/thresholds.h"

namespace kv {

namespace {
/// The buffer exceeds a piece by this much, so that the last block seldom makes it grow.
constexpr size_t kPieceMarginBytes = 64U << 10;

// A section block is one read of a get that needs it, of some 16 KiB: of 256 blocks of 4 KiB, or of
// as many keys as a filter of 10 KiB is for. Of long keys the index has more; with the last of them
// and the filter it is still one that is read beside the loop (kReadAtOnceBytesMax).
constexpr size_t kSectionIndexBytes = 48 << 10;
}  // namespace

SstableWriter::SstableWriter(std::unique_ptr<File> file, const TableOptions& options,
                             TableInfo info)
    : file_(std::move(file)),
      options_(options),
      info_(std::move(info)),
      compression_(options.compression),
      bloom_(options.bloom_bits_per_key) {
  info_.sequence_min = kSequenceMax;
  pending_.reserve(thresholds.table_write_bytes + kPieceMarginBytes);
}

Status SstableWriter::add(const Entry& entry) {
  KV_ASSERT(empty() ||
            compare_entries(info_.last_key, last_sequence_, entry.key, entry.sequence) < 0);
  const bool begins_block =
      entry.value.size() >= thresholds.table_large_value_bytes ||
      (options_.splits_by_first_byte && !info_.last_key.starts_with(entry.key.substr(0, 1)));
  if (begins_block && !data_.empty()) KV_TRY(end_data_block());
  if (empty()) info_.first_key = entry.key;
  // Of a key whose versions lie in several sections, each section's filter has it.
  const bool is_first = section_keys_ == 0 && !KV_PLANTED(section_without_its_key);
  if (is_first || info_.last_key != entry.key) {
    key_hash_ = key_hash(entry.key);
    bloom_.add(key_hash_);
    ++section_keys_;
  }
  data_.add(entry, key_hash_);
  info_.last_key = entry.key;
  last_sequence_ = entry.sequence;
  ++info_.entries;
  if (entry.kind == EntryKind::removal) ++info_.removals;
  info_.raw_bytes += entry.key.size() + entry.value.size();
  info_.sequence_min = std::min(info_.sequence_min, entry.sequence);
  info_.sequence_max = std::max(info_.sequence_max, entry.sequence);
  return data_.size_bytes() >= options_.block_bytes ? end_data_block() : Status{};
}

Status SstableWriter::end_data_block() {
  std::string block = data_.finish();
  const Compression compression = compression_.of(block);
  if (compression == Compression::zstd) version_ = kTableVersionOfZstd;
  KV_ASSIGN(const BlockHandle handle, append_block(std::move(block), compression));
  const std::string value = encode_block_handle(handle);
  index_.add({info_.last_key, last_sequence_, EntryKind::value, value});
  ++section_blocks_;
  return section_is_full() ? end_section() : Status{};
}

bool SstableWriter::section_is_full() const {
  return section_blocks_ >= options_.section_blocks ||
         section_keys_ >= thresholds.table_section_keys ||
         index_.size_bytes() >= kSectionIndexBytes;
}

Status SstableWriter::end_section() {
  const std::string filter = bloom_.finish(), index = index_.finish();
  KV_ASSIGN(const BlockHandle handle,
            append_block(encode_section_block({filter, index}), Compression::lz4));
  const std::string value = encode_block_handle(handle);
  top_.add({info_.last_key, last_sequence_, EntryKind::value, value});
  section_blocks_ = section_keys_ = 0;
  return {};
}

Result<BlockHandle> SstableWriter::append_block(std::string block, Compression compression) {
  const uint64_t offset = written_ + pending_.size();
  if (block.size() >= thresholds.table_write_bytes) {
    KV_TRY(write_pending());
    const uint64_t payload = make_stored_block(&block, compression, info_.salt, offset);
    KV_TRY(write(block));
    return BlockHandle{offset, payload};
  }
  const uint64_t payload = append_stored_block(pending_, block, compression, info_.salt, offset);
  if (pending_.size() >= thresholds.table_write_bytes) KV_TRY(write_pending());
  return BlockHandle{offset, payload};
}

Status SstableWriter::write_pending() {
  if (pending_.empty()) return {};
  KV_TRY(write(pending_));
  pending_.clear();
  return {};
}

Status SstableWriter::write(BytesView bytes) {
  KV_TRY(file_->write_at(written_, bytes));
  // Piece by piece, so that the sync at the end does not hold up the log's (RocksDB:
  // bytes_per_sync).
  file_->begin_writeback(written_, bytes.size());
  written_ += bytes.size();
  return {};
}

std::string SstableWriter::properties() const {
  BlockBuilder block;
  std::map<std::string, std::string> properties = table_properties(info_);
  if (options_.block_bytes <= thresholds.table_large_value_bytes)
    properties.emplace(kLargeAlone, std::to_string(thresholds.table_large_value_bytes));
  for (const auto& [name, value] : properties) block.add({name, 0, EntryKind::value, value});
  return block.finish();
}

Result<TableInfo> SstableWriter::finish() {
  KV_ASSERT(!empty());
  if (!data_.empty()) KV_TRY(end_data_block());
  if (section_blocks_ > 0) KV_TRY(end_section());
  TableFooter footer;
  footer.salt = info_.salt;
  footer.version = version_;
  KV_ASSIGN(footer.index, append_block(top_.finish(), Compression::lz4));
  KV_ASSIGN(footer.properties, append_block(properties(), Compression::none));
  pending_.append(encode_table_footer(footer));
  KV_TRY(write_pending());
  if (!KV_PLANTED(skip_table_sync)) KV_TRY(file_->sync());
  file_.reset();
  info_.file_bytes = written_;
  return info_;
}

}  // namespace kv
