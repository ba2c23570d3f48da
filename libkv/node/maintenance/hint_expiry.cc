#include "libkv/node/maintenance/hint_expiry.h"

#include <algorithm>
#include <vector>

#include "libkv/base/thresholds.h"
#include "libkv/model/value_strip.h"
#include "libkv/node/formats/key_layout.h"

namespace kv {

namespace {

/// A walk reads all hints, so the rest after it is much longer than the walk.
constexpr int kHintWalkRestFactor = 20;
constexpr Duration kHintWalkRestMin = 5s;

}  // namespace

struct HintExpiry::Page {
  WallTime dead_by;
  std::vector<std::string> dead = {};      ///< Their keys in the engine.
  WallTime next_expiry = WallTime::max();  ///< Of the other hints.

  bool is_full() const { return dead.size() == thresholds.promoted_hints; }
  Result<bool> visit(BytesView key, BytesView value) {
    // The listing for kv-repair reports hints that cannot be read.
    const auto row = decode_hint_row(key, value);
    const WallTime expiry = row ? strippable_at(row->hint.stored.record) : WallTime::max();
    if (expiry <= dead_by) {
      dead.emplace_back(key);
    } else {
      next_expiry = std::min(next_expiry, expiry);
    }
    return !is_full();
  }
};

bool HintExpiry::is_due() const {
  const HintTally& tally = core_.partitions.hint_tally;
  return tally.is_counted() && tally.count() > 0 && tally.next_expiry() <= dead_by_ &&
         !core_.time_is_disputed && !core_.store.stopping;
}

void HintExpiry::on_time(WallTime dead_by) {
  dead_by_ = dead_by;
  if (walk_.size() == 0 && is_due() && core_.now() >= rest_until_) walk_.add(strip_all());
}

bool HintExpiry::hurry() {
  if (ended_ && core_.now() - *ended_ < kHintWalkRestMin) return false;
  rest_until_ = {};
  return walk_.size() > 0 || is_due();
}

/// Lists a page of dead hints, strips them, and goes on to the next page. It then sets the rest.
Task<> HintExpiry::strip_all() {
  const Instant began = core_.now();
  core_.partitions.hint_tally.forget_expiries();
  for (KeyRange range = space_range(Space::hint);;) {
    Page page{dead_by_};
    const WalkResult walked =
        co_await core_.store.walk({.range = range, .skips_damage = true}, &page);
    core_.partitions.hint_tally.note_expiry(walked.status ? page.next_expiry : dead_by_);
    std::vector<Task<>> strips;
    for (const std::string& key : page.dead) strips.push_back(strip_in_turn(key));
    for (Task<>& each : strips) co_await each;
    if (!page.is_full() || core_.store.stopping) break;
    range.from = key_after(page.dead.back());
  }
  ended_ = core_.now();
  rest_until_ = *ended_ + std::max(kHintWalkRestMin, kHintWalkRestFactor * (*ended_ - began));
}

Task<> HintExpiry::strip_in_turn(const std::string& key) {
  const Result<Lookup> found = co_await core_.turns.take(key);
  if (!strip(key, found)) core_.partitions.hint_tally.note_expiry(dead_by_);
}

/// Returns false if a later walk must try again.
bool HintExpiry::strip(const std::string& key, const Result<Lookup>& found) {
  if (!found || core_.time_is_disputed || core_.store.stopping) return false;
  if (!found->value) return true;
  auto hint = decode_stored_hint(*found->value);
  const auto partition = partition_of_key(key);
  // A write may have added a value since the walk.
  if (!hint || !partition || strippable_at(hint->stored.record) > dead_by_) return true;
  strip_values(&hint->stored.record);
  const std::string bytes = encode_stored_hint(*hint);
  WriteBatch batch;
  batch.put(key, bytes);
  if (!core_.store.apply(batch)) return false;
  core_.partitions.hint_tally.changed(*partition, found->value->size(), bytes.size());
  ++core_.counters.values_stripped;
  return true;
}

}  // namespace kv
