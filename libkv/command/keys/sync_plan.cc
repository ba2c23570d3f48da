#include "libkv/command/keys/sync_plan.h"

#include <algorithm>
#include <map>
#include <set>

#include "libkv/cli/message.h"
#include "libkv/frontend/snapshot_change.h"

namespace kv {

namespace {

WallTime expiry_in(const msg::TxnKey& line) {
  return std::max(line.expires_at, line.earlier_expiry);
}

bool sets_expiry(const msg::TxnKey& line) {
  return line.never_expires || line.ttl != Duration::zero() || expiry_in(line) != WallTime();
}

/// A line that says nothing about the expiry leaves that of an equal value alone.
bool needs_write(const msg::TxnKey& line, const Sibling& stored) {
  const WallTime expiry = expiry_in(line);
  if (line.value != stored.value) return true;
  if (line.never_expires) return stored.expiry.has_value();
  if (line.expires_at == WallTime() && line.ttl != Duration::zero()) return true;
  return expiry != WallTime() && expiry != stored.expiry;
}

}  // namespace

Status check_wanted(BytesView prefix, const WantedKeys& wanted,
                    const std::function<Result<WallTime>()>& cluster_time) {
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
    if (expiry_in(line) == WallTime()) continue;
    KV_ASSIGN(const WallTime now, cluster_time());
    if (expiry_in(line) <= now)
      return fail(ErrorKind::invalid, printable(key) +
                                          ": its expiry has passed, so storing it would delete the "
                                          "key: remove the line, or its expiry");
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
  // A line that was removed from an export has taken its context with it, but the snapshot's name
  // still covers that. So the keys without an exported line may change only if their hashes match.
  uint64_t unexported_hashes = 0;
  bool changes_unexported = false;
  for (const auto& [key, sides] : keys) {
    const auto& [line, stored] = sides;
    if (line == nullptr && wanted.removed && wanted.removed->count == 0) {
      ++plan.newer_keys;
      continue;
    }
    const Record present_record = stored != nullptr ? stored->record : Record();
    const bool is_unexported = stored != nullptr && !wanted.kept.contains(key);
    if (is_unexported)
      unexported_hashes +=
          hash_of_version(key, version_in(present_record.context).value_or(Version()));
    msg::TxnKey change = line != nullptr ? *line : msg::TxnKey{stored->key, msg::TxnAction::remove};
    const bool deletes = change.action == msg::TxnAction::remove;
    if (stored == nullptr ? deletes : !deletes && !needs_write(change, present_record.siblings[0]))
      continue;
    if (change.condition == ConditionKind::none) {
      require_unchanged(present_record, &change);
      // A new key may be one of the export that somebody has deleted since.
      const bool may_revive = stored == nullptr && wanted.removed && wanted.removed->count > 0;
      changes_unexported = changes_unexported || is_unexported || may_revive;
    }
    if (!deletes && !sets_expiry(change))
      set_expiry_of_edit({}, present_record, Renewal::by_keyspace, &change);
    plan.difference += (deletes ? "- " : stored != nullptr ? "~ " : "+ ") + printable(key) + "\n";
    plan.changes.push_back(std::move(change));
  }
  if (wanted.removed && changes_unexported && unexported_hashes != wanted.removed->name)
    return fail(
        ErrorKind::conflict,
        "nothing was stored, because it could undo a change that the export has not "
        "seen: others have changed the prefix since, or the export is of another range or "
        "cluster. Export it again, or delete the field \"snapshot\" from all lines to go ahead");
  return plan;
}

}  // namespace kv
