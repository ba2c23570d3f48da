// How the LSM engine admits and installs ingested tables (table_ingest.h).
#include <algorithm>
#include <utility>

#include "libkv/base/planted.h"
#include "libkv/storage/engines/lsm_engine.h"

namespace kv {

Result<std::shared_ptr<TableIngest>> LsmEngine::begin_ingest(const KeyRange& range) {
  if (closed_) return fail(closed_error());
  KV_TRY(log_.write_status());
  // A drop would mask sequence 0. It ends once it is flushed and its keys have been compacted away.
  const auto has_drop = [&range](const auto& holder) {
    return std::ranges::any_of(holder->drops(), [&range](const RangeDrop& drop) {
      return overlaps(drop.range, range) && !KV_PLANTED(ingest_beneath_drops);
    });
  };
  if (has_drop(view_->active)) {
    flushes_active_soon_ = true;
    start_work();
  }
  if (has_drop(view_->active) || has_drop(view_->version) ||
      std::ranges::any_of(view_->waiting, has_drop))
    return fail(ErrorKind::busy, "a dropped range is still being removed");
  compactor_.expect_ingestions();
  auto ingest = std::make_shared<LsmTableIngest>(range, view_, cache_, table_directory_,
                                                 environment_.entropy());
  ingestions_.add(ingest);
  return ingest;
}

Status LsmEngine::commit_ingest(const std::shared_ptr<TableIngest>& ingest,
                                std::function<void(const Status&)> done) {
  if (closed_) return fail(closed_error());
  KV_TRY(log_.write_status());
  if (compactor_.writes_last_level())
    return fail(ErrorKind::busy, "a compaction writes to the last level");
  const auto install = [this, done = std::move(done)](const Status& status,
                                                      const std::vector<TableInfo>& tables) {
    compactor_.lock_last_level(ingestions_.is_committing());
    if (status) {
      std::vector<TablePtr> added;
      for (const TableInfo& info : tables) {
        added.push_back(remover_.new_table(info));
        counted_.bytes_written_ingest += info.file_bytes;
      }
      auto next = std::make_shared<ReadView>(*view_);
      next->version = view_->version->changed(added, {});
      view_ = std::move(next);
      choose_block_size();
    }
    // The caller accounts for the table before any write or flush can see it.
    done(status);
    if (!status) job_failed("ingest", status.error(), !Manifest::is_undone(status.error()));
    start_work();
    room_made();
  };
  KV_TRY(ingestions_.commit(std::static_pointer_cast<LsmTableIngest>(ingest), *view_->version,
                            install));
  compactor_.lock_last_level(true);
  return {};
}

}  // namespace kv
