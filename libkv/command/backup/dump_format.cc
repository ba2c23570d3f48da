#include "libkv/command/backup/dump_format.h"

#include <algorithm>
#include <span>
#include <tuple>
#include <utility>

#include "libkv/base/assert.h"
#include "libkv/base/hash.h"
#include "libkv/codec/message_limits.h"
#include "libkv/model/value_outline.h"

namespace kv {

namespace {

constexpr BytesView kMagic = "kv-dump\n";
constexpr uint32_t kVersion = static_cast<uint32_t>(DumpKind::delta);
constexpr size_t kHeaderBytes = 24;
/// A block is closed beyond this.
constexpr size_t kBlockBytesTarget = 256u << 10;
/// A key with its siblings came in one frame, and a block has one of them at most beyond its
/// target.
constexpr size_t kBlockBytesMax = limits::frame_bytes_max + kBlockBytesTarget;

enum class BodyKind : char { keys = 1, end = 2, incomplete_end = 3 };

uint32_t check_of_length(uint32_t length, uint64_t chain) {
  std::string bytes;
  append_word(bytes, length);
  return static_cast<uint32_t>(hash64(bytes, chain));
}

/// Says what an input is that begins in another way than a dump.
Error no_dump(BytesView start) {
  for (const auto& [magic, program] :
       {std::pair("\x1f\x8b", "gzip"), std::pair("\x28\xb5\x2f\xfd", "zstd")})
    if (start.starts_with(magic))
      return {ErrorKind::invalid, std::string("the input is compressed by ") + program + ": " +
                                      program + " -dc gives the dump"};
  return {ErrorKind::invalid, "the input is not a dump made by kv-dump"};
}

}  // namespace

size_t DumpedKey::bytes() const {
  size_t bytes = key.size();
  for (const DumpedSibling& sibling : siblings)
    bytes += is_outlined ? outlined_bytes(sibling.value.view()) : sibling.value.size();
  return bytes;
}

DumpedKey dumped_key_of(const SharedBytes& key, const Record& record, bool is_outlined) {
  DumpedKey dumped{key, {}, is_outlined};
  for (const Sibling& sibling : record.siblings)
    dumped.siblings.push_back({sibling.value, sibling.expiry});
  dumped.sort_siblings();
  return dumped;
}

DumpedKey own_copy(DumpedKey key) {
  key.key = SharedBytes::copy_of(key.key.view());
  for (DumpedSibling& sibling : key.siblings)
    sibling.value = SharedBytes::copy_of(sibling.value.view());
  return key;
}

void DumpedKey::sort_siblings() {
  std::sort(siblings.begin(), siblings.end(), [](const auto& a, const auto& b) {
    return std::tie(a.value, a.expiry) < std::tie(b.value, b.expiry);
  });
}

Status DumpWriter::begin() {
  has_begun_ = true;
  std::string header(kMagic);
  append_word(header, static_cast<uint32_t>(kind_));
  append_word(header, uint32_t{0});
  chain_ = hash64(header);
  append_word(header, chain_);
  return sink_.write(header);
}

Status DumpWriter::write(DumpedKey key) {
  KV_ASSERT(!key.is_outlined && (!key.siblings.empty() || kind_ == DumpKind::delta));
  if (!has_begun_) KV_TRY(begin());
  key.sort_siblings();
  if (body_.empty()) body_.push_back(static_cast<char>(BodyKind::keys));
  append_sized(body_, key.key.view());
  append_varint(body_, key.siblings.size());
  for (const DumpedSibling& sibling : key.siblings) {
    append_varint(body_,
                  sibling.expiry ? static_cast<uint64_t>(microseconds_of(*sibling.expiry)) : 0);
    append_sized(body_, sibling.value.view());
  }
  ++counts_.keys;
  counts_.siblings += key.siblings.size();
  return body_.size() < kBlockBytesTarget ? Status() : write_block();
}

Status DumpWriter::write_block() {
  const auto length = static_cast<uint32_t>(body_.size());
  std::string head;
  append_word(head, length);
  append_word(head, check_of_length(length, chain_));
  KV_TRY(sink_.write(head));
  KV_TRY(sink_.write(body_));
  chain_ = hash64(body_, chain_);
  body_.clear();
  std::string tail;
  append_word(tail, chain_);
  return sink_.write(tail);
}

Status DumpWriter::finish(bool is_incomplete) {
  if (!has_begun_) KV_TRY(begin());
  if (!body_.empty()) KV_TRY(write_block());
  body_.push_back(static_cast<char>(is_incomplete ? BodyKind::incomplete_end : BodyKind::end));
  append_varint(body_, counts_.keys);
  append_varint(body_, counts_.siblings);
  return write_block();
}

Status DumpWriter::write_keys(KeySource& source) {
  for (;;) {
    KV_ASSIGN(auto key, source.next());
    if (!key) return {};
    KV_TRY(write(std::move(*key)));
  }
}

Status DumpWriter::write_all(KeySource& source) {
  KV_TRY(write_keys(source));
  return finish();
}

std::unexpected<Error> DumpReader::damaged(const std::string& what) const {
  return fail(ErrorKind::corrupt, "offset " + std::to_string(block_begin_) + ": " + what);
}

// Fewer bytes than `count` are the end of the input.
Result<std::string> DumpReader::take(size_t count) {
  std::string bytes(count, '\0');
  size_t used = 0;
  while (used < count) {
    KV_ASSIGN(const size_t read, source_.read(std::span(bytes).subspan(used)));
    if (read == 0) break;
    used += read;
  }
  bytes.resize(used);
  offset_ += used;
  return bytes;
}

Status DumpReader::read_header() {
  has_begun_ = true;
  KV_ASSIGN(const std::string header, take(kHeaderBytes));
  const BytesView magic = BytesView(header).substr(0, kMagic.size());
  if (header.size() < kHeaderBytes && magic == kMagic.substr(0, magic.size()))
    return damaged("the dump is truncated within its header, at offset " + std::to_string(offset_));
  if (header.size() < kHeaderBytes) return fail(no_dump(header));
  // The check is made with the right magic, so that a dump is known by either of the two.
  const uint64_t check = hash64(std::string(kMagic).append(header, kMagic.size(), 8));
  chain_ = load_word<uint64_t>(&header[16]);
  if (check != chain_ && magic != kMagic) return fail(no_dump(header));
  if (check != chain_ || magic != kMagic) return damaged("the dump's header is damaged");
  const auto version = load_word<uint32_t>(&header[8]);
  if (version > kVersion)
    return fail(ErrorKind::format, "the dump has format " + std::to_string(version) +
                                       ", which a newer version of kv wrote: upgrade this program");
  if (version > static_cast<uint32_t>(kind_))
    return fail(ErrorKind::invalid,
                "the input is only a part of an incremental backup: name the backup with --from");
  return {};
}

Status DumpReader::read_block() {
  block_begin_ = offset_;
  KV_ASSIGN(const std::string head, take(8));
  const auto cut = [this] {
    return damaged("the dump is truncated within this block, at offset " + std::to_string(offset_));
  };
  if (head.empty()) return damaged("the dump is truncated here");
  if (head.size() < 8) return cut();
  const auto length = load_word<uint32_t>(head.data());
  const bool is_sound = load_word<uint32_t>(&head[4]) == check_of_length(length, chain_);
  if (!is_sound || length == 0 || length > kBlockBytesMax) return damaged("a block is damaged");
  KV_ASSIGN(std::string body, take(length));
  KV_ASSIGN(const std::string tail, take(8));
  if (tail.size() < 8) return cut();
  const uint64_t checksum = hash64(body, chain_);
  if (load_word<uint64_t>(tail.data()) != checksum) return damaged("a block is damaged");
  chain_ = checksum;
  block_ = SharedBytes(std::move(body));
  body_ = ByteReader(block_.view());
  const auto kind = static_cast<BodyKind>(body_.take_word<char>());
  is_incomplete_ = kind == BodyKind::incomplete_end;
  if (kind == BodyKind::end || is_incomplete_) return read_end(body_);
  if (kind != BodyKind::keys || body_.at_end()) return damaged("a block has an unknown type");
  return {};
}

Status DumpReader::read_end(ByteReader& body) {
  DumpCounts counts;
  counts.keys = body.take_varint();
  counts.siblings = body.take_varint();
  if (!body.ok() || !body.at_end() || counts != counts_)
    return damaged("the counts at the end of the dump do not match its contents");
  block_begin_ = offset_;
  KV_ASSIGN(const std::string more, take(1));
  if (!more.empty()) return damaged("extra data follows the end of the dump");
  is_over_ = true;
  return {};
}

Result<DumpedKey> DumpReader::read_key() {
  DumpedKey key;
  key.key = block_.slice(body_.take_sized());
  const uint64_t siblings = body_.take_varint();
  for (uint64_t i = 0; i < siblings && body_.ok(); ++i) {
    DumpedSibling sibling;
    const uint64_t expiry = body_.take_varint();
    if (expiry != 0) sibling.expiry = wall_time_of(static_cast<int64_t>(expiry));
    sibling.value = block_.slice(body_.take_sized());
    key.siblings.push_back(std::move(sibling));
  }
  if (!body_.ok() || (key.siblings.empty() && kind_ == DumpKind::full) || key.key.empty())
    return damaged("a key in this block does not parse");
  ++counts_.keys;
  counts_.siblings += siblings;
  return key;
}

Result<std::optional<DumpedKey>> DumpReader::next() {
  if (!has_begun_) KV_TRY(read_header());
  if (!is_over_ && body_.at_end()) KV_TRY(read_block());
  if (is_over_) return std::nullopt;
  KV_ASSIGN(DumpedKey key, read_key());
  return key;
}

}  // namespace kv
