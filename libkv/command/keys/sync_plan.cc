#include "libkv/command/keys/sync_plan.h"

#include <algorithm>
#include <map>
#include <set>

#include "libkv/cli/message.h"
#include "libkv/frontend/snapshot_change.h"

namespace kv {

namespace {

/// A line that says nothing about the expiry leaves that of an equal value alone.
bool needs_write(const msg::TxnKey& line, const Sibling& stored) {
  const WallTime expiry = std::max(line.expires_at, line.earlier_expiry);
  if (line.value != stored.value) return true;
  if (line.never_expires) return stored.expiry.has_value();
  if (line.expires_at == WallTime() && line.ttl != Duration::zero()) return true;
  return expiry != WallTime() && expiry != stored.expiry;
}

}  // namespace

Status check_wanted(BytesView prefix, const WantedKeys& wanted) {
  if (wanted.lines.empty())
    return fail(
        ErrorKind::invalid,
        "the input is empty, so nothing was changed: to delete all keys, use kv-del --prefix");
  std::set<BytesView> named;
  for (const msg::TxnKey& line : wanted.lines) {
    const BytesView key = line.key.view();
    if (!key.starts_with(prefix))
      return fail(ErrorKind::invalid,
                  printable(key) + ": is outside the prefix " + printable(prefix));
    if (!named.insert(key).second)
      return fail(ErrorKind::invalid, printable(key) + ": has two lines");
  }
  return {};
}

Result<SyncPlan> plan_sync(const WantedKeys& wanted, std::span<const msg::KeyRecord> present) {
  struct Sides {
    const msg::TxnKey* line = nullptr;
    const msg::KeyRecord* stored = nullptr;
  };
  std::map<BytesView, Sides> keys;
  for (const msg::TxnKey& line : wanted.lines) keys[line.key.view()].line = &line;
  for (const msg::KeyRecord& row : present) keys[row.key.view()].stored = &row;

  SyncPlan plan;
  std::vector<msg::KeyRecord> vanished;
  for (const auto& [key, sides] : keys) {
    const auto& [line, stored] = sides;
    if (line == nullptr && wanted.removed && wanted.removed->count == 0) {
      ++plan.newer_keys;
      continue;
    }
    msg::TxnKey change = line != nullptr ? *line : msg::TxnKey{stored->key, msg::TxnAction::remove};
    const bool deletes = change.action == msg::TxnAction::remove;
    if (stored == nullptr ? deletes : !deletes && !needs_write(change, stored->record.siblings[0]))
      continue;
    if (line == nullptr) vanished.push_back(*stored);
    if (change.condition == ConditionKind::none)
      require_unchanged(stored != nullptr ? stored->record : Record(), &change);
    plan.difference += (deletes ? "- " : stored != nullptr ? "~ " : "+ ") + printable(key) + "\n";
    plan.changes.push_back(std::move(change));
  }
  // A removed line has taken its context with it, but the snapshot's name still covers that.
  if (wanted.removed && !vanished.empty() && first_line_of(vanished).name != wanted.removed->name)
    return fail(ErrorKind::conflict,
                "nothing was stored, because the keys to delete are not those that were removed "
                "from the export: others have changed the prefix since, or it is of another range "
                "or cluster. Export it again, or delete the field \"snapshot\" from all lines to "
                "delete the keys anyway");
  return plan;
}

}  // namespace kv
