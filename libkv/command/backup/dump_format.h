// The format of kv-dump: keys with all their siblings and expiry instants, in blocks that are
// checked one after the other, so that a reader uses nothing that is damaged. kv-format(5), DUMP,
// describes every byte.
//
//   header   "kv-dump\n"  u32 version  u32 0  u64 check       check: hash(the 16 bytes before it)
//   block*   u32 length   u32 length check    body    u64 checksum
//              length check   the low half of hash(length, chain)
//              checksum       hash(body, chain)
//              chain          the checksum of the block before; of the first: the header's check
//
//   body     u8 1, keys, to its end           key       sized key, varint siblings, siblings
//            u8 2, varint keys, varint        sibling   varint expiry, sized value
//            siblings: the end of the dump              expiry  microseconds since 1970; 0: none
//
// An end block that begins with 3 in place of 2 marks a dump that may lack acknowledged writes.
//
// As each checksum is the next one's seed, a block that is missing, doubled or from another dump is
// noticed at once. Equal contents give equal bytes, whichever cluster they come from: there is no
// time, name or dot in a dump. On disk: never change.
//
// A delta of an incremental backup has the version 2. In it, a key without siblings is deleted.
//
// Not thread-safe; neither owns its sink or source.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "libkv/base/byte_coding.h"
#include "libkv/base/bytes.h"
#include "libkv/base/result.h"
#include "libkv/base/time.h"
#include "libkv/cli/byte_source.h"
#include "libkv/cli/output.h"
#include "libkv/model/record.h"

namespace kv {

struct DumpedSibling {
  SharedBytes value;
  std::optional<WallTime> expiry;
  friend bool operator==(const DumpedSibling&, const DumpedSibling&) = default;
};

struct DumpedKey {
  SharedBytes key;
  std::vector<DumpedSibling> siblings;  ///< Sorted by value, then expiry. None: deleted.
  bool is_outlined = false;             ///< Outlines replace the values (model/value_outline.h).
  size_t bytes() const;                 ///< Of the key and its values, even if they are outlined.
  void sort_siblings();
  friend bool operator==(const DumpedKey&, const DumpedKey&) = default;
};

/// Returns a key of a scan or a get in the form that a dump has.
DumpedKey dumped_key_of(const SharedBytes& key, const Record& record, bool is_outlined = false);
/// Returns a copy that does not keep the buffer of a whole block or page alive.
DumpedKey own_copy(DumpedKey key);

struct DumpCounts {
  uint64_t keys = 0, siblings = 0;
  friend bool operator==(const DumpCounts&, const DumpCounts&) = default;
};

/// The version in a file's header. On disk: never change.
enum class DumpKind : uint32_t { full = 1, delta = 2 };

class KeySource {
 public:
  virtual ~KeySource() = default;
  /// Returns the next key in byte order. After the last one, every call returns nothing.
  virtual Result<std::optional<DumpedKey>> next() = 0;
};

class DumpWriter {
 public:
  explicit DumpWriter(ByteSink& sink, DumpKind kind = DumpKind::full) : sink_(sink), kind_(kind) {}

  /// Sorts the siblings. Errors: the sink's. REQUIRES: the key is not outlined, and has siblings
  /// except in a delta.
  Status write(DumpedKey key);
  /// The end, without which a reader takes the dump for cut. The last call.
  Status finish(bool is_incomplete = false);
  /// Writes all keys of `source`.
  Status write_keys(KeySource& source);
  /// Writes all keys of `source`, and calls finish().
  Status write_all(KeySource& source);
  /// After finish(), this depends on every byte of the dump.
  uint64_t checksum() const { return chain_; }
  const DumpCounts& counts() const { return counts_; }

 private:
  Status begin();
  Status write_block();

  ByteSink& sink_;
  const DumpKind kind_;
  std::string body_;
  uint64_t chain_ = 0;
  bool has_begun_ = false;
  DumpCounts counts_;
};

class DumpReader final : public KeySource {
 public:
  explicit DumpReader(ByteSource& source, DumpKind kind = DumpKind::full)
      : source_(source), kind_(kind) {}

  /// The next key, its bytes in a buffer that they keep alive; nothing after the last one of a
  /// whole dump. Errors, after which there is no going on: corrupt (damaged or cut; names the
  /// offset), invalid (no dump), format (a newer version's), io.
  Result<std::optional<DumpedKey>> next() override;
  /// After the last key, this equals the writer's checksum().
  uint64_t checksum() const { return chain_; }
  const DumpCounts& counts() const { return counts_; }  ///< Of what next() has returned.
  /// After the last key: true if the dump says that it may lack acknowledged writes.
  bool is_incomplete() const { return is_incomplete_; }

 private:
  Status read_header();
  Status read_block();
  Status read_end(ByteReader& body);
  Result<DumpedKey> read_key();
  Result<std::string> take(size_t count);
  std::unexpected<Error> damaged(const std::string& what) const;

  ByteSource& source_;
  const DumpKind kind_;
  uint64_t offset_ = 0;       ///< Of the bytes taken so far.
  uint64_t block_begin_ = 0;  ///< The offset of the block that is being read.
  uint64_t chain_ = 0;
  bool has_begun_ = false, is_over_ = false, is_incomplete_ = false;
  SharedBytes block_;
  ByteReader body_{BytesView()};
  DumpCounts counts_;
};

}  // namespace kv
