#include "libkv/node/maintenance/hint_expiry.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "libkv/base/thresholds.h"
#include "libkv/model/value_strip.h"
#include "libkv/node/formats/key_layout.h"
#include "libkv/node/store/range_walk.h"

namespace kv {

namespace {

/// A walk reads all hints, so the rest after it is much longer than the walk.
constexpr int kHintWalkRestFactor = 20;
constexpr Duration kHintWalkRestMin = 5s;

}  // namespace

struct HintExpiry::Page {
  std::vector<std::string> dead;           ///< Their keys in the engine.
  WallTime next_expiry = WallTime::max();  ///< Of the other hints.
  bool more = false;
  size_t missing = 0;
};

bool HintExpiry::is_due() const {
  const HintTally& tally = core_.partitions.hint_tally;
  return tally.is_counted() && tally.count() > 0 && tally.next_expiry() <= dead_by_ &&
         !core_.time_is_disputed && !core_.store.stopping;
}

void HintExpiry::on_time(WallTime dead_by) {
  dead_by_ = dead_by;
  if (began_ || !is_due() || core_.now() < rest_until_) return;
  began_ = core_.now();
  core_.partitions.hint_tally.forget_expiries();
  begin_page(space_range(Space::hint).from);
}

bool HintExpiry::hurry() {
  if (ended_ && core_.now() - *ended_ < kHintWalkRestMin) return false;
  rest_until_ = {};
  return began_ || is_due();
}

void HintExpiry::begin_page(std::string from) {
  auto page = std::make_shared<Page>();
  RangeWalk walk;
  walk.range = space_range(Space::hint);
  walk.range.from = std::move(from);
  walk.slice_keys = thresholds.walk_slice_keys;
  walk.visit = [page, dead_by = dead_by_](BytesView key, BytesView value) -> Result<bool> {
    // The listing for kv-repair reports hints that cannot be read.
    const auto row = decode_hint_row(key, value);
    const WallTime expiry = row ? strippable_at(row->hint.stored.record) : WallTime::max();
    if (expiry <= dead_by) {
      page->dead.emplace_back(key);
    } else {
      page->next_expiry = std::min(page->next_expiry, expiry);
    }
    page->more = page->dead.size() == thresholds.promoted_hints;
    return !page->more;
  };
  walk.damaged = [](const Error&, const auto&) {};
  walk.paused = [this, page](bool ended, const Status& status) {
    if (!ended) return true;
    core_.partitions.hint_tally.note_expiry(status ? page->next_expiry : dead_by_);
    strip_page(page);
    return false;
  };
  begin_walk(core_.store.engine, core_.store.tasks, std::move(walk));
}

void HintExpiry::strip_page(const std::shared_ptr<Page>& page) {
  page->missing = page->dead.size() + 1;  // One for this loop, so that it ends only once.
  const auto end = [this, page](bool is_done) {
    if (!is_done) core_.partitions.hint_tally.note_expiry(dead_by_);
    end_key(page);
  };
  for (const std::string& key : page->dead) {
    const bool is_taken = core_.turns.run(
        key, [this, key, end](const Result<Lookup>& found) { end(strip(key, found)); });
    if (!is_taken) end(false);
  }
  end_key(page);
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

void HintExpiry::end_key(const std::shared_ptr<Page>& page) {
  if (--page->missing > 0) return;
  if (page->more && !core_.store.stopping) return begin_page(key_after(page->dead.back()));
  ended_ = core_.now();
  const Duration took = *ended_ - *std::exchange(began_, std::nullopt);
  rest_until_ = *ended_ + std::max(kHintWalkRestMin, kHintWalkRestFactor * took);
}

}  // namespace kv
