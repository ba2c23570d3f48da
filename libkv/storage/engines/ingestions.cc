#include "libkv/storage/engines/ingestions.h"

#include <algorithm>
#include <utility>

#include "libkv/base/planted.h"

namespace kv {

void Ingestions::add(const std::shared_ptr<LsmTableIngest>& ingest) {
  std::erase_if(open_, [](const auto& each) { return each.expired(); });
  open_.push_back(ingest);
}

void Ingestions::note_removal(BytesView key) {
  for (const auto& each : open_)
    if (const auto ingest = each.lock(); ingest && overlaps(ingest->range_, key, key))
      ingest->met_removal_ = true;
}

void Ingestions::note_drop(const KeyRange& range) {
  for (const auto& each : open_)
    if (const auto ingest = each.lock(); ingest && overlaps(ingest->range_, range))
      ingest->met_drop_ = true;
}

bool Ingestions::blocks_flushes() const {
  return std::ranges::any_of(
             committing_, [](const auto& each) { return each->met_drop_ || each->met_removal_; }) &&
         !KV_PLANTED(flush_during_ingest);
}

Status Ingestions::commit(const std::shared_ptr<LsmTableIngest>& ingest, const Version& version,
                          Committed done) {
  if ((ingest->met_drop_ || ingest->met_removal_) && !KV_PLANTED(ingest_after_removal))
    return fail(ErrorKind::conflict,
                "keys were removed from the range while the table was written");
  const auto is_rival = [&ingest](const auto& other) {
    return overlaps(other->range_, ingest->range_);
  };
  const auto lacks_place = [&version](const TableInfo& table) {
    return !version.overlapping(kLastLevel, table.first_key, table.last_key).empty();
  };
  if (std::ranges::any_of(committing_, is_rival) ||
      std::ranges::any_of(ingest->output_.tables(), lacks_place))
    return fail(ErrorKind::conflict, "the last level has gained a table in the range");

  committing_.push_back(ingest);
  const auto status = std::make_shared<Status>();
  tasks_.run(
      Lane::metadata,
      [ingest, status, manifest = manifest_]() mutable {
        ManifestChange change;
        change.added = ingest->output_.tables();
        *status = manifest.commit(change);
        // The file also stays if it is unknown whether the commit has reached the disk.
        if (*status || !Manifest::is_undone(status->error())) ingest->output_.keep();
      },
      [this, ingest, status, done = std::move(done)] {
        std::erase(committing_, ingest);
        done(*status, ingest->output_.tables());
      });
  return {};
}

}  // namespace kv
