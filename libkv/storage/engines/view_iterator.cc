#include "libkv/storage/engines/view_iterator.h"

#include <algorithm>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "libkv/base/planted.h"
#include "libkv/storage/engines/point_lookup.h"
#include "libkv/storage/levels/level_iterator.h"
#include "libkv/storage/levels/merging_iterator.h"

namespace kv {

namespace {

class ViewIterator final : public EngineIterator {
 public:
  ViewIterator(std::shared_ptr<const ReadView> view, TableCache& cache, KeyRange range, Sequence at,
               bool reverse, Values values)
      : view_(std::move(view)),
        range_(std::move(range)),
        at_(KV_PLANTED(walk_shows_later_writes) ? kNewest : at),
        reverse_(reverse),
        mode_(values == Values::when_asked ? ReadMode::large_when_asked
              : values == Values::once     ? ReadMode::bypass_cache
                                           : ReadMode::fill_cache),
        cache_(cache),
        entries_(merge_iterators(sources(cache))) {}

  bool valid() const override {
    start_once();
    return valid_;
  }
  void next() override {
    start_once();
    if (reverse_) return find_backward();
    key_.assign(entries_->entry().key);
    pending_ = true;
    entries_->next();
    find_forward();
  }
  // Forward nothing is copied: the merged entry stands still until next().
  BytesView key() const override { return reverse_ ? BytesView(key_) : entries_->entry().key; }
  BytesView value() const override {
    return reverse_ ? BytesView(value_) : entries_->entry().value;
  }
  Status read_value() override {
    if (mode_ != ReadMode::large_when_asked) return {};
    const Status read = reverse_ ? look_value_up() : entries_->load();
    valid_ = read.has_value();
    if (reverse_) lookup_status_ = read;
    return read;
  }
  uint64_t value_bytes() const override {
    return put_off_bytes_ > 0 ? put_off_bytes_ : value().size();
  }
  Status status() const override {
    start_once();
    if (valid_) return {};
    return lookup_status_ ? entries_->status() : lookup_status_;
  }
  std::optional<KeyRange> unreadable() const override {
    const std::optional<UnreadableBlock> block = valid_ ? std::nullopt : entries_->unreadable();
    if (!block) return std::nullopt;
    return KeyRange{block->first, block->last + '\0'};
  }
  bool pass_over() override {
    if (valid_ || !entries_->pass_over()) return false;
    reverse_ ? find_backward() : find_forward();
    return true;
  }

 private:
  /// They refer to the view and the range.
  std::vector<std::unique_ptr<EntryIterator>> sources(TableCache& cache) const {
    std::vector<std::unique_ptr<EntryIterator>> sources;
    sources.push_back(view_->active->iterator());
    for (const auto& memtable : view_->waiting) sources.push_back(memtable->iterator());
    for (const TablePtr& table : view_->version->level(0))
      if (!view_->masks_all(table->info()))
        sources.push_back(iterate_level(cache, {&table, 1}, mode_, view_->drops.get(), &range_));
    for (size_t level = 1; level < kLevels; ++level) {
      const auto& tables = unmasked(view_->version->level(level));
      if (tables.empty()) continue;
      sources.push_back(iterate_level(cache, tables, mode_, view_->drops.get(), &range_));
    }
    return sources;
  }

  const std::vector<TablePtr>& unmasked(const std::vector<TablePtr>& tables) const {
    const auto is_masked = [this](const TablePtr& table) {
      return view_->masks_all(table->info());
    };
    if (view_->drops == nullptr || std::none_of(tables.begin(), tables.end(), is_masked))
      return tables;
    std::vector<TablePtr>& kept = unmasked_.emplace_back(tables);
    std::erase_if(kept, is_masked);
    return kept;
  }

  // The first read happens where the iterator is used, which may be off the loop.
  void start_once() const {
    if (started_) return;
    auto* self = const_cast<ViewIterator*>(this);
    self->started_ = true;
    self->start();
  }
  void start() {
    if (!reverse_) {
      entries_->seek(range_.from, kNewest);
      find_forward();
    } else {
      range_.to.empty() ? entries_->seek_to_last() : entries_->seek_before(range_.to);
      find_backward();
    }
  }

  bool shows(const Entry& entry) const {
    return entry.kind == EntryKind::value && !view_->masks(entry.key, entry.sequence);
  }

  /// Skips the older versions of key_, then finds the next key that has a value.
  void find_forward() {
    valid_ = false;
    for (; entries_->valid(); entries_->next()) {
      const Entry& entry = entries_->entry();
      if (!range_.to.empty() && entry.key >= BytesView(range_.to)) return;
      if (entry.sequence > at_ || (pending_ && entry.key == key_)) continue;
      valid_ = shows(entry);
      if (valid_) return;
      key_.assign(entry.key);
      pending_ = true;
    }
  }

  /// Backward a key's versions come oldest first: its newest is the last seen before the key
  /// changes.
  void find_backward() {
    if (std::exchange(valid_, false)) pending_ = false;
    for (; entries_->valid(); entries_->prev()) {
      const Entry& entry = entries_->entry();
      if (entry.key < BytesView(range_.from)) break;
      if (entry.sequence > at_) continue;
      if (pending_ && pending_is_value_ && entry.key != key_) break;
      pending_ = true;
      pending_is_value_ = shows(entry);
      key_.assign(entry.key);
      const bool is_put_off = entry.value.data() == nullptr;
      put_off_bytes_ = is_put_off ? entry.value.size() : 0;
      value_.assign(is_put_off ? BytesView() : entry.value);
    }
    valid_ = pending_ && pending_is_value_ && entries_->status().has_value();
  }

  /// The walk backward has already left the entry whose key it shows, so it reads the value by key.
  Status look_value_up() {
    if (put_off_bytes_ == 0) return {};
    Result<Lookup> found = *look_up(*view_, cache_, key_, at_, ReadMode::fill_cache);
    if (!found) return fail(std::move(found).error());
    if (!found->value) return fail(ErrorKind::corrupt, "a value that the index names is missing");
    value_.assign(found->value->view());
    put_off_bytes_ = 0;
    return {};
  }

  const std::shared_ptr<const ReadView> view_;
  const KeyRange range_;
  const Sequence at_;
  const bool reverse_;
  const ReadMode mode_;
  TableCache& cache_;
  mutable std::deque<std::vector<TablePtr>> unmasked_;  // Levels without what is masked.
  const std::unique_ptr<EntryIterator> entries_;
  mutable bool started_ = false;
  bool valid_ = false;
  // Forward: key_ is done with, but for its older versions. Backward: key_ and value_ are the
  // newest seen of it, and newer ones may follow. Either survives a block that is passed over.
  bool pending_ = false;
  bool pending_is_value_ = false;
  std::string key_;
  std::string value_;
  size_t put_off_bytes_ = 0;  // Backward: about what value_ is to have.
  Status lookup_status_;      // Of look_value_up(), whose failure entries_ does not see.
};

}  // namespace

std::unique_ptr<EngineIterator> iterate_view(std::shared_ptr<const ReadView> view,
                                             TableCache& cache, const KeyRange& range, Sequence at,
                                             bool reverse, Values values) {
  return std::make_unique<ViewIterator>(std::move(view), cache, range, at, reverse, values);
}

namespace {

class ViewSnapshot final : public EngineSnapshot {
 public:
  ViewSnapshot(std::shared_ptr<const ReadView> view, std::shared_ptr<TableCache> cache, Sequence at)
      : view_(std::move(view)), cache_(std::move(cache)), at_(at) {}

  Sequence sequence() const override { return at_; }
  Result<Lookup> get(BytesView key) const override {
    cache_->counters().gets.fetch_add(1, std::memory_order_relaxed);
    return *look_up(*view_, *cache_, key, at_, ReadMode::fill_cache);
  }
  std::unique_ptr<EngineIterator> iterate(const KeyRange& range, bool reverse,
                                          Values values) const override {
    return iterate_view(view_, *cache_, range, at_, reverse, values);
  }
  std::optional<Sequence> flushed() const override { return view_->flushed; }
  Status visit_unflushed(const KeyRange& range, const VisitUnflushed& visit) const override {
    const ReadView tables{std::make_shared<Memtable>(), {}, view_->version, view_->drops, 0};
    const auto entries = merged_memtables();
    std::string last_key;
    bool is_first = true;
    for (entries->seek(range.from, kNewest); entries->valid(); entries->next()) {
      const Entry& entry = entries->entry();
      if (!range.to.empty() && entry.key >= range.to) break;
      if (entry.sequence > at_ || (!is_first && entry.key == last_key)) continue;
      last_key.assign(entry.key);
      is_first = false;
      std::optional<BytesView> now;
      if (entry.kind == EntryKind::value && !view_->masks(entry.key, entry.sequence))
        now = entry.value;
      KV_ASSIGN(const Lookup before,
                *look_up(tables, *cache_, entry.key, at_, ReadMode::fill_cache));
      KV_ASSIGN(const bool goes_on, visit(entry.key, before.value, now));
      if (!goes_on) break;
    }
    return entries->status();
  }

 private:
  std::unique_ptr<EntryIterator> merged_memtables() const {
    std::vector<std::unique_ptr<EntryIterator>> all;
    all.push_back(view_->active->iterator());
    for (const auto& memtable : view_->waiting) all.push_back(memtable->iterator());
    return merge_iterators(std::move(all));
  }

  const std::shared_ptr<const ReadView> view_;
  const std::shared_ptr<TableCache> cache_;
  const Sequence at_;
};

}  // namespace

std::shared_ptr<const EngineSnapshot> make_snapshot(std::shared_ptr<const ReadView> view,
                                                    std::shared_ptr<TableCache> cache,
                                                    Sequence at) {
  return std::make_shared<ViewSnapshot>(std::move(view), std::move(cache), at);
}

}  // namespace kv
