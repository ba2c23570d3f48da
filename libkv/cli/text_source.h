// Text as any program saved it, handed out as UTF-8: the one place that decides what an input is
// encoded in. UTF-16 with a byte-order mark, as PowerShell and Notepad write it, is converted. What
// is no text at all, such as a compressed file, is refused by its name before a record is read.
//
// Everything else passes untouched, byte for byte, whatever it is encoded in. A byte-order mark of
// UTF-8 stays as well: the reader of lines drops it, since it may begin any line where files were
// joined. Not thread-safe; does not own the source.
#pragma once

#include <string>

#include "libkv/cli/byte_source.h"

namespace kv {

class TextSource final : public ByteSource {
 public:
  explicit TextSource(ByteSource& source) : source_(source) {}

  /// As ByteSource has it. invalid if the input is no text, or is damaged UTF-16. Waits for more
  /// than the first bytes only while these may still be the start of something else than text.
  Result<size_t> read(std::span<char> into) override;

  /// True if the input is UTF-16. REQUIRES: read() was called.
  bool is_converted() const { return encoding_ != Encoding::bytes; }

 private:
  enum class Encoding { bytes, utf16_little, utf16_big };

  Status begin();
  Result<bool> read_more();
  Status convert();

  ByteSource& source_;
  Encoding encoding_ = Encoding::bytes;
  bool has_begun_ = false;
  bool has_ended_ = false;
  std::string raw_;    ///< Read from the source and not converted yet.
  std::string ready_;  ///< To be handed out, from offset_ on.
  size_t offset_ = 0;  ///< In ready_.
};

}  // namespace kv
