#include "libkv/node/requests/scan_merge.h"

#include <algorithm>
#include <utility>

#include "libkv/base/thresholds.h"
#include "libkv/codec/record_codec.h"
#include "libkv/model/value_outline.h"
#include "libkv/node/formats/stored_hint.h"

namespace kv {

namespace {

// What a record costs beside its key and values.
constexpr size_t kRecordOverheadBytes = 64;
// Records mostly pass undecoded, so only one in so many is checked for being dead.
constexpr size_t kCheckedOneIn = 16;

bool is_dead_row(const msg::KeyRecord& row, WallTime now) {
  const Result<Record> record = row.packed.empty() ? row.record : decode_record(row.packed);
  return record && record->is_dead(now);
}

BytesView name_of(const EngineIterator& iterator) {
  const auto parsed = parse_record_key(iterator.key());
  return parsed ? parsed->name : BytesView();
}

}  // namespace

void ScanMerge::add(Space space, Round round, Round floor,
                    std::unique_ptr<EngineIterator> iterator) {
  cursors_.push_back({space, round, floor, std::move(iterator), {}});
}

bool ScanMerge::comes_after(size_t a, size_t b) const {
  const int order = cursors_[a].name.compare(cursors_[b].name);
  if (order != 0) return reverse_ ? order < 0 : order > 0;
  return a > b;
}

Status ScanMerge::push(size_t cursor) {
  const EngineIterator& iterator = *cursors_[cursor].iterator;
  if (!iterator.valid()) return skip_if_damaged(cursor, iterator.status());
  cursors_[cursor].name = name_of(iterator);
  heap_.push_back(cursor);
  std::push_heap(heap_.begin(), heap_.end(),
                 [this](size_t a, size_t b) { return comes_after(a, b); });
  return {};
}

size_t ScanMerge::pop() {
  std::pop_heap(heap_.begin(), heap_.end(),
                [this](size_t a, size_t b) { return comes_after(a, b); });
  const size_t cursor = heap_.back();
  heap_.pop_back();
  return cursor;
}

Status ScanMerge::take_packed(Cursor& from, msg::KeyRecord* into) {
  const BytesView stored = from.iterator->value();
  read_bytes_ += stored.size();
  KV_ASSIGN(const BytesView record, record_of_stored(stored));
  into->packed = copies_.copy_of(record);
  into->round = from.round;
  return {};
}

Status ScanMerge::take_from(size_t cursor, bool outlined, msg::KeyRecord* into) {
  Cursor& from = cursors_[cursor];
  if (const Status read = from.iterator->read_value(); !read) return skip_if_damaged(cursor, read);
  const bool is_first_of_all = into->record.is_empty() && into->packed.empty();
  if (is_first_of_all && from.space == Space::own && !outlined) {
    KV_TRY(take_packed(from, into));
    from.iterator->next();
    return push(cursor);
  }
  if (!into->packed.empty()) {
    KV_ASSIGN(into->record, decode_record(std::exchange(into->packed, {})));
  }
  // The iterator's bytes end with its next step; the page lives on, but for values in outline.
  const BytesView lent = from.iterator->value();
  const SharedBytes bytes = outlined ? SharedBytes(nullptr, lent) : SharedBytes::copy_of(lent);
  read_bytes_ += lent.size();
  Round round = from.round;
  StoredRecord stored;
  if (from.space == Space::hint) {
    KV_ASSIGN(StoredHint hint, decode_stored_hint(bytes));
    if (hint.stored.round < from.floor) {
      from.iterator->next();
      return push(cursor);
    }
    stored = std::move(hint.stored);
    round = std::min(round, stored.round);
  } else {
    KV_ASSIGN(stored, decode_stored_record(bytes));
  }
  if (outlined) outline_values(&stored.record);
  const bool is_first = into->record.is_empty();
  into->round = is_first ? round : std::min(into->round, round);
  into->record = is_first ? std::move(stored.record) : merge(into->record, stored.record);
  from.iterator->next();
  return push(cursor);
}

Status ScanMerge::skip_if_damaged(size_t cursor, const Status& read) {
  if (read || read.error().kind != ErrorKind::corrupt || cursors_[cursor].space != Space::own)
    return read;
  damaged_.push_back(cursor);
  return {};
}

Result<ScanMerge::Page> ScanMerge::take(const Bounds& bounds) {
  for (size_t cursor = 0; cursor < cursors_.size(); ++cursor) KV_TRY(push(cursor));
  Page page;
  size_t bytes = 0;
  while (!heap_.empty() && page.records.size() < bounds.records_max && bytes < bounds.bytes_max &&
         (read_bytes_ < thresholds.scan_read_bytes || page.records.empty())) {
    // A large one is told by its size as it lies there: to copy it takes longer than askers wait.
    EngineIterator& first = *cursors_[heap_.front()].iterator;
    // It may be packed.
    const Status read =
        first.value_bytes() <= bounds.record_bytes_max ? first.read_value() : Status();
    if (!read) {
      KV_TRY(skip_if_damaged(pop(), read));
      continue;
    }
    cursors_[heap_.front()].name = name_of(first);
    const uint64_t stored_bytes = first.value_bytes();
    if (bounds.record_bytes_max > 0 && stored_bytes > bounds.record_bytes_max) {
      if (page.records.empty()) page.record_bytes = stored_bytes;
      return page;
    }
    const size_t source = heap_.front();
    msg::KeyRecord next;
    next.key = copies_.copy_of(cursors_[heap_.front()].name);
    while (!heap_.empty() && cursors_[heap_.front()].name == next.key.view()) {
      KV_TRY(take_from(pop(), bounds.outlined, &next));
    }
    if (next.record.is_empty() && next.packed.empty()) continue;
    bytes +=
        next.key.size() + next.packed.size() + next.record.value_bytes() + kRecordOverheadBytes;
    // The same scan must not check the same records each time.
    const size_t draw = page.records.size() + static_cast<size_t>(microseconds_of(now_));
    if (draw % kCheckedOneIn == 0 && is_dead_row(next, now_)) page.dead[source] += kCheckedOneIn;
    page.records.push_back(std::move(next));
  }
  page.exhausted = heap_.empty();
  return page;
}

}  // namespace kv
