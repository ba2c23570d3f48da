#include "libkv/model/register.h"

#include <algorithm>
#include <utility>

#include "libkv/base/assert.h"
#include "libkv/base/planted.h"

namespace kv {

namespace {

/// That a record tells of, the newest included.
constexpr Attempt kRoundsKept = 4;
/// A version's attempt is its round among those, and its place in that round.
constexpr unsigned kPlaceBits = 16;
/// The number of a version that an expiry has made has this bit, which no client's counter reaches.
/// The other bits are the time of that expiry.
constexpr uint64_t kExpiryMark = uint64_t{1} << 63;

std::vector<CausalContext::PutEntry> versions_of(const Record& record, Round round) {
  if (record.siblings.empty())
    return {{Version{0, KV_PLANTED(nothing_is_one_version) ? 0 : round}, 1u << kPlaceBits}};
  std::vector<CausalContext::PutEntry> versions;
  versions.reserve(record.context.puts().size() + 1);
  versions.append_range(record.context.puts());
  std::sort(versions.begin(), versions.end(),
            [](const auto& a, const auto& b) { return a.attempt < b.attempt; });
  return versions;
}

}  // namespace

Version version_of(const Record& record, Round round) {
  if (record.siblings.empty()) return versions_of(record, round).back().put;
  return std::ranges::max(record.context.puts(), {}, &CausalContext::PutEntry::attempt).put;
}

bool has_had(const Record& record, Round round, const Version& version) {
  if (record.siblings.empty()) return version == Version{0, round};
  return record.context.attempt_of(version) > 0;
}

CausalContext context_of(const Version& version) {
  CausalContext context;
  context.see(version, 1);
  return context;
}

std::optional<Version> version_in(const CausalContext& context) {
  if (!context.actors().empty() || context.puts().size() != 1) return std::nullopt;
  return context.puts().begin()->put;
}

std::optional<WallTime> expiry_behind(const Version& version) {
  // Version 0.4.0 sets all bits.
  if ((version.number & kExpiryMark) == 0 || version.number == UINT64_MAX) return std::nullopt;
  return wall_time_of(static_cast<int64_t>(version.number & ~kExpiryMark));
}

bool has_expired(const Record& record, WallTime now) {
  return !record.siblings.empty() && !record.siblings[0].tombstone && record.is_dead(now);
}

bool is_met(const RegisterChange& change, const Sibling* value, const Version& version) {
  if (change.renews && value == nullptr) return false;
  switch (change.condition) {
    case ConditionKind::none:
      return true;
    case ConditionKind::absent:
      return value == nullptr;
    case ConditionKind::present:
      return value != nullptr;
    case ConditionKind::version:
      return version == change.version;
    case ConditionKind::value:
      return value != nullptr && value->value == change.expected;
  }
  return false;
}

RegisterDraft::RegisterDraft(const Record& held, Round round, WallTime now, Random* random)
    : now_(now), random_(random), versions_(versions_of(held, round)), intent_(held.intent) {
  if (!held.siblings.empty()) sibling_ = held.siblings[0];
  expire();
}

const Sibling* RegisterDraft::live_value() const {
  return sibling_ && !sibling_->is_dead(now_) ? &*sibling_ : nullptr;
}

void RegisterDraft::expire() {
  if (intent_.is_pending() || !sibling_ || sibling_->tombstone || !sibling_->is_dead(now_)) return;
  Sibling tombstone;
  tombstone.put = {random_->next() | 1,
                   kExpiryMark | static_cast<uint64_t>(microseconds_of(*sibling_->expiry))};
  tombstone.tombstone = true;
  replace(std::move(tombstone));
}

void RegisterDraft::replace(Sibling sibling) {
  if (!changed_) {
    // The rounds that are kept are counted from 1 again.
    const Attempt last = versions_.back().attempt >> kPlaceBits;
    const Attempt gone = last >= kRoundsKept ? last - kRoundsKept + 1 : 0;
    std::erase_if(versions_,
                  [gone](const auto& each) { return each.attempt >> kPlaceBits <= gone; });
    for (auto& each : versions_) each.attempt -= gone << kPlaceBits;
    versions_.push_back({sibling.put, (last - gone + 1) << kPlaceBits});
  } else {
    if (KV_PLANTED(tell_of_the_last_alone)) versions_.pop_back();
    versions_.push_back({sibling.put, versions_.back().attempt + 1});
  }
  changed_ = true;
  sibling.dot = {Actor(), 1};
  sibling.timestamp = now_;
  sibling_ = std::move(sibling);
}

Sibling RegisterDraft::sibling_for(const RegisterChange& change) const {
  Sibling sibling;
  sibling.dot = {Actor(), 1};
  sibling.put = change.put;
  sibling.tombstone = change.tombstone;
  if (!change.tombstone) sibling.value = change.renews && sibling_ ? sibling_->value : change.value;
  if (!change.tombstone && change.expires_at != WallTime())
    sibling.expiry = change.expires_at;
  else if (!change.tombstone && change.ttl > Duration::zero())
    sibling.expiry = now_ + std::chrono::ceil<std::chrono::microseconds>(change.ttl);
  return sibling;
}

bool RegisterDraft::make(const RegisterChange& change) {
  if (!is_met(change, live_value(), version()) && !(changed_ && KV_PLANTED(judge_the_first_alone)))
    return false;
  if (!change.tombstone || live_value() != nullptr) replace(sibling_for(change));
  return true;
}

bool RegisterDraft::would_grow(const RegisterChange& change) const {
  const bool stores = change.verb == ChangeVerb::put || change.verb == ChangeVerb::lock;
  const Sibling* value = live_value();
  return stores && change.put != PutId() && !change.tombstone && is_met(change, value, version()) &&
         (value == nullptr || change.value.size() > value->value.size());
}

void RegisterDraft::set_intent(SharedIntent intent) {
  intent_ = std::move(intent);
  has_changed_intent_ = true;
}

bool RegisterDraft::lock(const RegisterChange& change, BytesView key) {
  KV_ASSERT(!intent_ || change.continues());
  expire();
  // After that, a value whose time is over can only be one that a lock keeps.
  const Sibling* value = sibling_ && !sibling_->tombstone ? &*sibling_ : nullptr;
  if (!is_met(change, value, version())) return false;
  Intent intent = intent_ ? *intent_ : *change.intent;
  intent.continued_by = change.intent->continued_by;
  intent.is_batch = change.intent->is_batch;
  if (change.put != PutId() && (key != intent.primary || intent.is_staged) &&
      !(intent_ && KV_PLANTED(txn_continue_without_changes))) {
    intent.change = sibling_for(change);
    intent.change->value = SharedBytes::copy_of(intent.change->value.view());
  }
  if (intent.change || key == intent.primary || !KV_PLANTED(txn_reads_without_locks))
    set_intent(SharedIntent(std::move(intent)));
  return true;
}

bool RegisterDraft::resolve(const RegisterChange& step) {
  if (!intent_.is_of(step.intent->attempt)) return false;
  if (step.verb == ChangeVerb::fence) return true;
  if (intent_->is_committed != (step.verb == ChangeVerb::clear)) return false;
  const bool applies = step.verb == ChangeVerb::apply && intent_->change;
  if (applies) replace(*intent_->change);
  if (step.verb == ChangeVerb::commit) replace(sibling_for(step));
  SharedIntent left;
  if ((applies || step.verb == ChangeVerb::commit) && !intent_->others.empty()) {
    Intent committed = *intent_;
    committed.is_committed = true;
    committed.change.reset();
    left = SharedIntent(std::move(committed));
  }
  set_intent(std::move(left));
  expire();
  return true;
}

bool RegisterDraft::has(const PutId& put) const {
  return std::any_of(versions_.begin(), versions_.end(),
                     [&put](const auto& each) { return each.put == put; });
}

Record RegisterDraft::record() const {
  Record record;
  record.kind = RecordKind::linearizable;
  // A version that was never made is not told of: it goes by the purge's round.
  for (const auto& each : versions_)
    if (sibling_) record.context.see(each.put, each.attempt);
  if (sibling_) record.siblings.push_back(*sibling_);
  record.intent = intent_;
  return record;
}

}  // namespace kv
