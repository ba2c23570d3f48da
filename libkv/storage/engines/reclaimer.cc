#include "libkv/storage/engines/reclaimer.h"

#include <algorithm>

#include "libkv/base/limits.h"

namespace kv {

namespace {

/// A sweep is worth it if one in so many bytes is garbage.
constexpr uint64_t kGarbageOneIn = 5, kAskedGarbageOneIn = 100, kFullDiskGarbageOneIn = 128;

uint64_t less_or_zero(uint64_t minuend, uint64_t subtrahend) {
  return minuend - std::min(minuend, subtrahend);
}

}  // namespace

void Reclaimer::note_live_bytes(uint64_t bytes) {
  live_bytes_ = bytes;
  written_at_note_ = engine_.written_bytes();
  stuck_bytes_ = std::min(stuck_bytes_, garbage());
}

void Reclaimer::want_room(bool wants) {
  if (std::exchange(wants_room_, wants) != wants) stuck_bytes_ = 0;
}

uint64_t Reclaimer::raw_bytes() const {
  uint64_t bytes = view_->version->raw_bytes() + view_->active->raw_bytes();
  for (const auto& memtable : view_->waiting) bytes += memtable->raw_bytes();
  return bytes;
}

uint64_t Reclaimer::garbage() const {
  if (!live_bytes_) return 0;
  return less_or_zero(raw_bytes(), *live_bytes_ + engine_.written_bytes() - written_at_note_);
}

bool Reclaimer::has_garbage(uint64_t one_in, uint64_t least) const {
  return less_or_zero(garbage(), stuck_bytes_) > std::max(raw_bytes(), least) / one_in;
}

bool Reclaimer::is_worth_it() const {
  return has_garbage(is_short_of_room() ? kFullDiskGarbageOneIn : kGarbageOneIn,
                     options_.memtable_bytes);
}

bool Reclaimer::is_due(Instant now) {
  if (now >= stuck_until_) stuck_bytes_ = 0;
  worth_since_ = is_worth_it() ? std::optional(worth_since_.value_or(now)) : std::nullopt;
  if (is_asked_) return true;
  // Removals come in bursts, and one sweep is to take a whole burst.
  if (!worth_since_ || now - *worth_since_ < options_.idle_after / 5) return false;
  if (is_short_of_room()) return true;
  const Duration rest = has_garbage(2, 0) ? Duration() : 4 * (ended_ - began_);
  return now - ended_ >= std::max(rest, options_.idle_after);
}

void Reclaimer::begin(Instant now) {
  runs_as_asked_ = std::exchange(is_asked_, false);
  if (runs_as_asked_) stuck_bytes_ = 0;
  sweeps_ = !runs_as_asked_ || is_worth_it() || has_garbage(kAskedGarbageOneIn, 0);
  phase_ = Phase::flushing;
  began_ = now;
  through_ = log_.last_sequence();
  live_at_begin_ = raw_bytes() - garbage();
  written_at_begin_ = engine_.written_bytes();
  engine_.rotate();
  engine_.start_work();
}

void Reclaimer::end(Instant now) {
  constexpr Duration kStuckTimeMin = std::chrono::minutes(10);
  phase_ = Phase::none;
  runs_as_asked_ = false;
  worth_since_.reset();
  ended_ = now;
  ++reclaims_;
  failure_ = compactor_.take_sweep_failure();
  const uint64_t expected = live_at_begin_ + engine_.written_bytes() - written_at_begin_;
  stuck_bytes_ = std::min(less_or_zero(raw_bytes(), expected), garbage());
  stuck_until_ = now + std::max<Duration>(kStuckTimeMin, 100 * (ended_ - began_));
}

void Reclaimer::on_tick(Instant now) {
  if (!log_.is_sound()) return;
  // One more memtable could exceed their budget.
  if (phase_ == Phase::none && view_->waiting.empty() && is_due(now)) begin(now);
  const auto is_unflushed = [this](const auto& each) { return each->last_sequence() <= through_; };
  if (phase_ == Phase::flushing && std::ranges::none_of(view_->waiting, is_unflushed)) {
    phase_ = Phase::sweeping;
    log_.remove_spares(1);  // The merges need the room.
    if (sweeps_) compactor_.begin_sweep(through_, wants_room_, runs_as_asked_);
    engine_.start_work();
  }
  if (phase_ == Phase::sweeping && !compactor_.is_sweeping()) end(now);
}

void Reclaimer::report(EngineStats* stats) const {
  const Version& version = *view_->version;
  stats->raw_bytes = raw_bytes();
  stats->garbage_bytes = garbage();
  if (version.raw_bytes() > 0) {
    // The log stores unflushed data without compression.
    const uint64_t stored = version.bytes() + stats->raw_bytes - version.raw_bytes();
    stats->compression = static_cast<double>(stored) / static_cast<double>(stats->raw_bytes);
  }
  stats->reclaims = reclaims_;
  const Status& log = log_.write_status();
  stats->asked_reclaim_pending = log && (is_asked_ || runs_as_asked_);
  stats->reclaim_failure = log ? failure_ : log.error().what;
}

}  // namespace kv
