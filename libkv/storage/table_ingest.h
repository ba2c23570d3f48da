// Writes sorted pairs into one table, which then enters the engine *beneath* everything that the
// engine has: on the last level, and with sequence 0. It passes neither the log nor a memtable.
//
// A key that the engine has keeps its value. So that the caller knows exactly which pairs will
// show, add() skips each key that had any entry when the ingestion began, even a removal. A key
// that is put later hides its pair. A later removal or drop in the range makes
// Engine::commit_ingest() fail.
//
// add() and finish() block, and may run on any thread, one at a time. The file is removed unless it
// has been committed.
#pragma once

#include <cstdint>
#include <string>

#include "libkv/base/bytes.h"
#include "libkv/base/result.h"

namespace kv {

class TableIngest {
 public:
  virtual ~TableIngest() = default;

  /// The greatest key that the last level may have in the range, or empty. Only keys after it can
  /// be added, so an interrupted series of ingestions resumes there.
  virtual const std::string& resumes_after() const = 0;

  /// Returns false if the key was skipped. Errors: invalid (the key is out of order or outside the
  /// range), corrupt, io, no_space; then give up.
  virtual Result<bool> add(BytesView key, BytesView value) = 0;
  virtual uint64_t file_bytes() const = 0;
  /// Syncs the table. Errors: io, no_space.
  virtual Status finish() = 0;

  /// True if a part of the range has been dropped since it began. REQUIRES: the loop's thread.
  virtual bool met_drop() const = 0;
};

}  // namespace kv
