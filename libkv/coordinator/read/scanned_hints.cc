#include "libkv/coordinator/read/scanned_hints.h"

#include <utility>

#include "libkv/base/planted.h"

namespace kv {

void ScannedHints::add(MemberNumber member, std::vector<msg::KeyRecord> page, bool is_last,
                       std::set<PartitionId> damaged) {
  damaged_[member] = std::move(damaged);
  if (!is_last && (!end_ || records_.key_comp()(page.back().key, *end_))) end_ = page.back().key;
  if (KV_PLANTED(backup_misses_hints)) return;
  for (msg::KeyRecord& hint : page) {
    Record& known = records_[hint.key];
    known = known.is_empty() ? std::move(hint.record) : merge(known, hint.record);
  }
}

Answering ScannedHints::members() const {
  Answering members;
  for (const auto& [member, damaged] : damaged_) members[member] = &damaged;
  return members;
}

std::optional<SharedBytes> ScannedHints::next_key() const {
  return records_.empty() ? std::nullopt : std::optional(records_.begin()->first);
}

Record ScannedHints::take(const SharedBytes& key) {
  auto found = records_.extract(key);
  return found ? std::move(found.mapped()) : Record();
}

}  // namespace kv
