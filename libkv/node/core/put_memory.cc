#include "libkv/node/core/put_memory.h"

#include <algorithm>
#include <utility>

#include "libkv/base/hash.h"

namespace kv {

namespace {
constexpr size_t kPlacesAtFirst = 64;
/// While there is room, a refusal is kept for this much longer than it was asked for. A remote
/// client counts a try's time from when it was sent, but its coordinator from when it arrived.
constexpr Duration kRefusalMargin = 60s;
}  // namespace

uint64_t mark_of_put(KeyspaceId keyspace, BytesView key, const PutId& put) {
  const uint64_t words[] = {put.client, put.number, hash64(key, keyspace)};
  const uint64_t mark = hash64({reinterpret_cast<const char*>(words), sizeof words});
  return std::max<uint64_t>(mark, 1);
}

/// The mark's place, or the free one where it would be. REQUIRES: there is a free one.
size_t MarkSet::place_of(uint64_t mark) const {
  const size_t mask = places_.size() - 1;
  size_t at = mark & mask;
  while (places_[at] != 0 && places_[at] != mark) at = (at + 1) & mask;
  return at;
}

bool MarkSet::contains(uint64_t mark) const {
  return size_ > 0 && places_[place_of(mark)] != 0;
}

void MarkSet::insert(uint64_t mark) {
  if ((size_ + 1) * 4 > places_.size() * 3) grow();
  uint64_t& place = places_[place_of(mark)];
  if (place == 0) ++size_;
  place = mark;
}

void MarkSet::grow() {
  const std::vector<uint64_t> before = std::exchange(
      places_, std::vector<uint64_t>(std::max(kPlacesAtFirst, places_.size() * 2), 0));
  for (const uint64_t mark : before) {
    if (mark != 0) places_[place_of(mark)] = mark;
  }
}

PutMemory::PutMemory(Clock& clock, const Bounds& bounds)
    : clock_(clock), bounds_(bounds), since_(clock.now()), present_since_(since_) {}

void PutMemory::drop(uint64_t mark) {
  present_.insert(mark);
  if (present_.size() < bounds_.dropped_max) return;
  earlier_ = std::exchange(present_, {});
  since_ = std::exchange(present_since_, clock_.now());
}

void PutMemory::forget_refused(Instant now) {
  while (!refused_by_time_.empty() && refused_by_time_.begin()->first <= now) {
    refused_.erase(refused_by_time_.begin()->second);
    refused_by_time_.erase(refused_by_time_.begin());
  }
}

bool PutMemory::refuse(uint64_t mark, Attempt attempt, Instant until) {
  const bool has_room = refused_.size() < bounds_.refused_max;
  forget_refused(clock_.now() - (has_room ? kRefusalMargin : Duration()));
  const auto known = refused_.find(mark);
  if (known == refused_.end()) {
    if (refused_.size() >= bounds_.refused_max) return false;
    refused_.emplace(mark, Refused{attempt, until});
    refused_by_time_.emplace(until, mark);
    return true;
  }
  known->second.attempt = std::max(known->second.attempt, attempt);
  if (until <= known->second.until) return true;
  refused_by_time_.erase({known->second.until, mark});
  refused_by_time_.emplace(until, mark);
  known->second.until = until;
  return true;
}

Instant PutMemory::note_extension(uint64_t mark, uint32_t try_number, Instant until) {
  const auto found = refused_.find(mark);
  if (found == refused_.end()) return {};
  Refused& put = found->second;
  if (std::exchange(put.last_try, try_number) != try_number)
    put.other_tries_until = std::max(put.other_tries_until, std::exchange(put.last_try_until, {}));
  put.last_try_until = std::max(put.last_try_until, until);
  return put.other_tries_until;
}

bool PutMemory::refuses(uint64_t mark, Attempt attempt) const {
  const auto found = refused_.find(mark);
  return found != refused_.end() && attempt <= found->second.attempt;
}

}  // namespace kv
