// Turns a memtable that takes no more writes into a table of level 0 and tells the manifest, in
// that order of durability; with it go its drops of ranges, which the table itself obeys already.
// run() blocks and belongs to Lane::background; the rest to the loop afterwards.
#pragma once

#include <memory>
#include <optional>

#include "libkv/storage/levels/manifest.h"
#include "libkv/storage/levels/version.h"
#include "libkv/storage/memtable/memtable.h"
#include "libkv/storage/table/table_output.h"

namespace kv {

class Flush {
 public:
  /// `version`: the newest.
  Flush(std::shared_ptr<const Memtable> memtable, std::shared_ptr<const Version> version,
        std::shared_ptr<TableDirectory> directory, Manifest manifest, uint64_t salt_seed)
      : memtable_(std::move(memtable)),
        flushed_(memtable_->last_sequence()),
        version_(std::move(version)),
        manifest_(manifest),
        output_(std::move(directory), OutputLevel{}, ~uint64_t{0}, salt_seed) {}

  /// Leaves out what `newer` memtables have overwritten, deleted or dropped up to `durable`, which
  /// the log still holds; for a disk without room for all. Before run().
  void leave_out_overwritten(std::vector<std::shared_ptr<Memtable>> newer, Sequence durable) {
    for (const auto& memtable : newer)
      for (const RangeDrop& drop : memtable->drops())
        if (drop.sequence <= durable) newer_drops_ = RangeDrops::with(newer_drops_, drop);
    newer_ = std::move(newer);
    durable_ = durable;
    is_whole_ = false;
  }
  /// An earlier flush left out what is replaced behind this one. Before run().
  void lacks_values() { is_whole_ = false; }
  void run() { status_ = write(); }

  /// Errors: those that Manifest::is_undone() knows may be tried again; all others are final.
  const Status& status() const { return status_; }
  /// One, or none if nothing was left of the memtable.
  const std::vector<TableInfo>& tables() const { return output_.tables(); }
  /// Those that may mask something in the tables.
  const std::vector<RangeDrop>& drops() const { return drops_; }
  Sequence flushed() const { return flushed_; }
  /// For who wants to choose where it is destroyed. REQUIRES: run() is over.
  std::shared_ptr<const Memtable> take_memtable() { return std::move(memtable_); }

 private:
  Status write();
  Status write_entries(EntryIterator* entries, const RangeDrops* masks,
                       const std::optional<BytesView>& end);
  bool is_overwritten(BytesView key) const;

  std::shared_ptr<const Memtable> memtable_;
  const Sequence flushed_;
  std::shared_ptr<const Version> version_;
  std::vector<std::shared_ptr<Memtable>> newer_;
  RangeDrops::Ptr newer_drops_;
  Sequence durable_ = 0;
  bool is_whole_ = true;
  std::vector<RangeDrop> drops_;
  Manifest manifest_;
  TableOutput output_;
  Status status_;
};

}  // namespace kv
