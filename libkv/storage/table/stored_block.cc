#include "libkv/storage/table/stored_block.h"

#include <utility>

#include "libkv/base/assert.h"
#include "libkv/base/byte_coding.h"
#include "libkv/base/hash.h"
#include "libkv/base/planted.h"

namespace kv {

namespace {

constexpr size_t kTrailerHeadBytes = 8;

}  // namespace

BlockTrailer trailer_of(BytesView stored) {
  const char* trailer = stored.data() + stored.size() - kBlockTrailerBytes;
  return {static_cast<Compression>(load_word<uint32_t>(trailer)), load_word<uint32_t>(trailer + 4)};
}

namespace {

/// Appends the trailer of the payload that begins at `begin`.
void append_trailer(std::string& to, size_t begin, const BlockTrailer& trailer, uint64_t seed) {
  append_word<uint32_t>(to, static_cast<uint32_t>(trailer.compression));
  append_word<uint32_t>(to, trailer.raw_bytes);
  append_word<uint64_t>(to, hash64(BytesView(to).substr(begin), seed));
}

}  // namespace

uint64_t append_stored_block(std::string& to, BytesView block, Compression wanted, uint64_t salt,
                             uint64_t offset) {
  const std::string compressed = compress(block, wanted);
  const bool pays = !compressed.empty();
  const BytesView payload = pays ? BytesView(compressed) : block;
  const size_t begin = to.size();
  to.append(payload);
  append_trailer(to, begin,
                 {pays ? wanted : Compression::none, static_cast<uint32_t>(block.size())},
                 salt + offset);
  return payload.size();
}

uint64_t make_stored_block(std::string* block, Compression wanted, uint64_t salt, uint64_t offset) {
  const auto raw_bytes = static_cast<uint32_t>(block->size());
  std::string compressed = compress(*block, wanted);
  const bool pays = !compressed.empty();
  if (pays) *block = std::move(compressed);
  const uint64_t payload_bytes = block->size();
  append_trailer(*block, 0, {pays ? wanted : Compression::none, raw_bytes}, salt + offset);
  return payload_bytes;
}

namespace {

/// What is left of a block that was read, once its checksum was found right.
struct Payload {
  BytesView bytes;
  uint32_t compression = 0;
  uint32_t raw_bytes = 0;
  bool is_raw() const { return compression == static_cast<uint32_t>(Compression::none); }
};

Result<Payload> payload_of(BytesView stored, uint64_t salt, uint64_t offset) {
  if (stored.size() < kBlockTrailerBytes) return fail(ErrorKind::corrupt, "the block is cut short");
  const BytesView payload = stored.substr(0, stored.size() - kBlockTrailerBytes);
  const char* trailer = payload.data() + payload.size();
  const BytesView checked = stored.substr(0, payload.size() + kTrailerHeadBytes);
  if (load_word<uint64_t>(trailer + kTrailerHeadBytes) != hash64(checked, salt + offset) &&
      !KV_PLANTED(serve_corrupt_block))
    return fail(ErrorKind::corrupt, "the block's checksum does not match");
  return Payload{payload, load_word<uint32_t>(trailer), load_word<uint32_t>(trailer + 4)};
}

Result<BlockBytes> unpacked(const Payload& payload, BlockHome home) {
  if (payload.compression > static_cast<uint32_t>(Compression::zstd))
    return fail(ErrorKind::format, "unknown compression " + std::to_string(payload.compression));
  if (payload.raw_bytes > kBlockBytesMax)
    return fail(ErrorKind::corrupt, "the block's length is absurd");
  BlockBytes raw = BlockBytes::of_size(payload.raw_bytes, home);
  KV_TRY(decompress(payload.bytes, static_cast<Compression>(payload.compression), raw.data(),
                    raw.size()));
  return raw;
}

/// As open_stored_block(), but one that is not packed stays where it was read.
Result<BlockBytes> open_in_place(BlockBytes stored, uint64_t salt, uint64_t offset,
                                 BlockHome home) {
  KV_ASSIGN(const Payload payload, payload_of(stored.view(), salt, offset));
  if (!payload.is_raw()) return unpacked(payload, home);
  stored.cut(payload.bytes.size());
  return stored;
}

}  // namespace

Result<BlockBytes> open_stored_block(BytesView stored, uint64_t salt, uint64_t offset) {
  KV_ASSIGN(const Payload payload, payload_of(stored, salt, offset));
  return payload.is_raw() ? BlockBytes(payload.bytes) : unpacked(payload, BlockHome::pool);
}

namespace {

Error located(const std::string& path, uint64_t offset, const Error& error) {
  return {error.kind, path + ": offset " + std::to_string(offset) + ": " + error.what};
}
Error located(const std::string& path, BlockHandle handle, const Error& error) {
  return located(path, handle.offset, error);
}

}  // namespace

Error unreadable(const std::string& path, uint64_t offset, const Error& error) {
  const ErrorKind kind = error.code == ErrorCode::bad_medium ? ErrorKind::corrupt : ErrorKind::io;
  return located(path, offset, {kind, without_path(path, error)});
}

Result<BlockBytes> open_read_block(BytesView stored, const std::string& path, BlockHandle handle,
                                   uint64_t salt) {
  auto block = open_stored_block(stored, salt, handle.offset);
  if (!block) return fail(located(path, handle, block.error()));
  return block;
}

Result<BlockBytes> read_stored_block(File& file, const std::string& path, BlockHandle handle,
                                     uint64_t salt, BlockHome home) {
  if (handle.payload_bytes > kBlockBytesMax)
    return fail(located(path, handle, {ErrorKind::corrupt, "the block's length is absurd"}));
  const size_t wanted = stored_bytes(handle);
  BlockBytes stored = BlockBytes::of_size(wanted, home);
  const auto read = file.read_at(handle.offset, {stored.data(), wanted});
  if (!read) return fail(unreadable(path, handle.offset, read.error()));
  if (*read != wanted)
    return fail(located(path, handle, {ErrorKind::corrupt, "the file is cut short"}));
  auto block = open_in_place(std::move(stored), salt, handle.offset, home);
  if (!block) return fail(located(path, handle, block.error()));
  return block;
}

Result<std::optional<BlockBytes>> read_cached_block(File& file, const std::string& path,
                                                    BlockHandle handle, uint64_t salt) {
  char stored[kReadAtOnceBytesMax + kBlockTrailerBytes];  // Not cleared: most of it is not used.
  const size_t wanted = stored_bytes(handle);
  KV_ASSERT(wanted <= sizeof(stored));
  const auto read = file.read_cached_at(handle.offset, {stored, wanted});
  if (!read) return fail(unreadable(path, handle.offset, read.error()));
  if (*read != wanted) return std::optional<BlockBytes>();
  KV_ASSIGN(BlockBytes block, open_read_block({stored, wanted}, path, handle, salt));
  return std::optional<BlockBytes>(std::move(block));
}

}  // namespace kv
