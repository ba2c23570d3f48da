// One page of a keyspace in key order, out of many partitions that are each in key order: a k-way
// merge over the engine's iterators. A key's own record and its hint are joined.
//
//   partition 3   a  d  …  ┐
//   partition 8   b  f  …  ├─▶  a  b  c  d  f  …
//   hints of 8    c  f  …  ┘
//
// Touches nothing but what it is given: it runs off the loop.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "libkv/base/result.h"
#include "libkv/base/shared_copies.h"
#include "libkv/node/formats/key_layout.h"
#include "libkv/protocol/messages/node_messages.h"
#include "libkv/storage/engine_iterator.h"

namespace kv {

class ScanMerge {
 public:
  /// Values that have expired by `now` count in Page::dead.
  explicit ScanMerge(bool reverse, WallTime now = {}) : reverse_(reverse), now_(now) {}

  /// `round`: of the records of own data; a hint bears its own, and is passed over below `floor`.
  void add(Space space, Round round, Round floor, std::unique_ptr<EngineIterator> iterator);

  struct Page {
    std::vector<msg::KeyRecord> records;
    bool exhausted = false;
    uint64_t record_bytes = 0;  ///< Of the first one, if it is too large.
    /// Estimates how many of the records are dead, for each iterator by the order of add().
    std::map<size_t, uint64_t> dead;
  };
  struct Bounds {
    size_t records_max = 0;
    size_t bytes_max = 0;           ///< But for one record.
    uint64_t record_bytes_max = 0;  ///< It ends before a larger one; 0: it does not.
    bool outlined = false;          ///< Outlines replace the values.
  };
  /// The first records, up to a bound. An iterator over own data that meets a damaged block ends
  /// there, and the others go on. Errors: corrupt, io, format.
  Result<Page> take(const Bounds& bounds);
  /// The iterators that have met a damaged block, by the order of add(). The page may lack any of
  /// their records.
  const std::vector<size_t>& damaged() const { return damaged_; }

 private:
  struct Cursor {
    Space space;
    Round round, floor;
    std::unique_ptr<EngineIterator> iterator;
    BytesView name;  ///< The user's key where the iterator is; until that moves or reads.
  };
  /// Whether cursor `a` is to come after cursor `b`: the heap's top is the next.
  bool comes_after(size_t a, size_t b) const;
  Status push(size_t cursor);
  /// Notes a cursor that has left the heap as damaged, or returns the error that ends the page.
  Status skip_if_damaged(size_t cursor, const Status& read);
  /// Joins what the cursor holds into `*into`, and moves it on.
  Status take_from(size_t cursor, bool outlined, msg::KeyRecord* into);
  /// Takes a record of own data as it is stored: mostly nothing is joined to it.
  Status take_packed(Cursor& from, msg::KeyRecord* into);
  size_t pop();

  const bool reverse_;
  const WallTime now_;
  std::vector<Cursor> cursors_;
  std::vector<size_t> heap_;
  std::vector<size_t> damaged_;
  size_t read_bytes_ = 0;
  SharedCopies copies_;
};

}  // namespace kv
