#include "libkv/command/backup/changed_keys.h"

#include <utility>

#include "libkv/model/value_outline.h"

namespace kv {

namespace {

constexpr size_t kChangesAheadMax = 256;
constexpr size_t kChangesAheadBytesMax = 8U << 20;
/// If more than one key in so many has changed, a scan with values is cheaper than their gets.
constexpr uint64_t kKeysPerGetMin = 8;
constexpr uint64_t kSampledKeys = 1024;

DumpedKey outlined_key(DumpedKey key) {
  for (DumpedSibling& sibling : key.siblings) sibling.value = outline_of(sibling.value.view());
  key.is_outlined = true;
  key.sort_siblings();
  return key;
}

}  // namespace

ChangedKeys::ChangedKeys(Session& session, KeySource& saved, LiveKeys& live, Filter filter)
    : session_(session), live_(live), comparison_(saved, live), filter_(std::move(filter)) {
  live_.scan().set_outlined(true);
}

Result<std::optional<DumpedKey>> ChangedKeys::next() {
  const auto is_ready = [](const Change& change) { return !change.got || change.got->has_value(); };
  while (changes_.empty() || !is_ready(changes_.front())) {
    if (has_compared_all_ && changes_.empty()) return std::nullopt;
    const bool has_room =
        changes_.size() < kChangesAheadMax && changes_bytes_ < kChangesAheadBytesMax;
    KV_TRY(has_room && !has_compared_all_ ? compare_next() : live_.scan().turn(20ms));
  }
  Change change = std::move(changes_.front());
  changes_.pop_front();
  changes_bytes_ -= change.key.bytes();
  if (!change.got) return std::move(change.key);
  return with_values(change);
}

Status ChangedKeys::compare_next() {
  KV_ASSIGN(auto key, comparison_.next());
  has_compared_all_ = !key;
  if (!key || (filter_ && !filter_(key->live.key.view()))) return {};
  const bool is_outlined = key->live.is_outlined;
  const bool has_changed =
      key->live != (is_outlined ? outlined_key(std::move(key->saved)) : std::move(key->saved));
  if (!key->live.siblings.empty()) note_result(has_changed);
  if (!has_changed) return {};
  Change& change = changes_.emplace_back(Change{own_copy(std::move(key->live))});
  changes_bytes_ += change.key.bytes();
  if (!is_outlined) return {};
  change.got = std::make_shared<std::optional<msg::GetDone>>();
  auto get = session_.request<msg::ClientGet>();
  get.key = change.key.key;
  get.strict = true;
  session_.client().start(std::move(get), [got = change.got](ClientReply reply) {
    *got = std::get<msg::GetDone>(std::move(reply));
  });
  return {};
}

void ChangedKeys::note_result(bool has_changed) {
  recent_changes_ += has_changed ? 1 : 0;
  if (++recent_keys_ < kSampledKeys) return;
  live_.scan().set_outlined(recent_changes_ * kKeysPerGetMin <= recent_keys_);
  recent_keys_ = recent_changes_ = 0;
}

/// A get asks fewer replicas than the scan. If their results differ, the key is scanned again.
Result<DumpedKey> ChangedKeys::with_values(const Change& change) {
  const SharedBytes& key = change.key.key;
  if (DumpedKey got = dumped_key_of(key, change.got->value().record);
      outlined_key(got) == change.key)
    return got;
  KV_ASSIGN(const auto found, live_.scan().read_key(key.view()));
  vanished_ += found ? 0 : 1;
  return found ? dumped_key_of(key, found->record) : DumpedKey{key, {}};
}

}  // namespace kv
