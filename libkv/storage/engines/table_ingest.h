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

#include <memory>
#include <string>

#include "libkv/storage/key_range.h"
#include "libkv/storage/table/table_output.h"

namespace kv {

class TableCache;
struct ReadView;

class TableIngest {
 public:
  TableIngest(KeyRange range, std::shared_ptr<const ReadView> view,
              std::shared_ptr<TableCache> cache, std::shared_ptr<TableDirectory> directory,
              uint64_t salt_seed);

  /// The greatest key that the last level may have in the range, or empty. Only keys after it can
  /// be added, so an interrupted series of ingestions resumes there.
  const std::string& resumes_after() const { return resumes_after_; }

  /// Returns false if the key was skipped. Errors: invalid (the key is out of order or outside the
  /// range), corrupt, io, no_space; then give up.
  Result<bool> add(BytesView key, BytesView value);
  uint64_t file_bytes() const { return output_.written_bytes() + output_.open_bytes(); }
  /// Syncs the table. Errors: io, no_space.
  Status finish();

  /// True if a part of the range has been dropped since it began. REQUIRES: the loop's thread.
  bool met_drop() const { return met_drop_; }

 private:
  friend class Ingestions;

  const KeyRange range_;
  const std::shared_ptr<TableCache> cache_;
  std::shared_ptr<const ReadView> view_;
  std::unique_ptr<EntryIterator> existing_;
  TableOutput output_;
  std::string resumes_after_, last_key_;
  bool met_drop_ = false, met_removal_ = false;
};

}  // namespace kv
