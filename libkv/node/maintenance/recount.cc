#include "libkv/node/maintenance/recount.h"

#include <algorithm>

#include "libkv/codec/record_codec.h"
#include "libkv/model/clock_trim.h"
#include "libkv/node/formats/key_layout.h"

namespace kv {

namespace {

constexpr Duration kRecountDelay = 30s;
/// Small partitions share a rest, because a rest lasts until the next tick.
constexpr Duration kWorkBeforeRest = 25ms;

}  // namespace

struct Recount::Counter {
  size_t clock_pairs_max = 0;
  RecordTally::Keyspaces keyspaces = {};
  bool has_long_clock = false;
  std::optional<Error> malformed = {};
  std::vector<std::pair<std::string, size_t>> intents = {};  ///< Those of the last slice.

  Result<bool> visit(BytesView key, BytesView value) {
    // The intents behind a malformed record must still be found.
    if (const Status added = add(key, value); !added) malformed = added.error();
    return true;
  }

  Status add(BytesView key, BytesView value) {
    const std::optional<ParsedRecordKey> parsed = parse_record_key(key);
    if (!parsed) return fail(ErrorKind::corrupt, "malformed storage key of a record");
    if (has_intent(value)) intents.emplace_back(key, value.size());
    KV_ASSIGN(const StoredRecord stored, decode_stored_record(SharedBytes(nullptr, value)));
    keyspaces[parsed->keyspace].add(TalliedRecord(stored.record, key.size() + value.size()));
    has_long_clock |= kv::has_long_clock(stored.record, clock_pairs_max);
    return {};
  }
};

void Recount::look() {
  held_ = core_.partitions.held();
  find_uncounted();
  tick_.notify();
}

std::optional<Recount::Part> Recount::next_limited() const {
  for (const Keyspace& keyspace : core_.partitions.map->keyspaces) {
    if (keyspace.bytes_max == 0) continue;
    for (const PartitionKey& partition : held_)
      if (partition.placement == keyspace.placement &&
          !core_.partitions.tally.is_counted(partition, keyspace.id))
        return Part{partition, keyspace.id, true, intents_.is_unread({partition, keyspace.id})};
  }
  return std::nullopt;
}

/// Returns the whole partition unless some of its keyspaces are counted. Returns nothing if all
/// are.
std::optional<Recount::Part> Recount::next_of(const PartitionKey& partition) const {
  std::optional<Part> uncounted;
  bool is_any_counted = false;
  for (const Keyspace& keyspace : core_.partitions.map->keyspaces) {
    if (keyspace.placement != partition.placement) continue;
    if (core_.partitions.tally.is_counted(partition, keyspace.id)) {
      is_any_counted = true;
    } else {
      uncounted = Part{partition, keyspace.id};
    }
  }
  return is_any_counted ? uncounted : Part{partition, std::nullopt};
}

void Recount::find_uncounted() {
  RecordTally& tally = core_.partitions.tally;
  uncounted_.reset();
  seen_invalidations_ = tally.invalidations();
  for (auto partition = held_.begin(); partition != held_.end() && !uncounted_; ++partition) {
    if (tally.is_counted(*partition)) continue;
    uncounted_ = next_of(*partition);
    if (!uncounted_) tally.note_counted(*partition);
  }
}

void Recount::on_time() {
  if (uncounted_ || seen_invalidations_ != core_.partitions.tally.invalidations()) find_uncounted();
  tick_.notify();
}

/// Returns the part that is to be read now, if any.
std::optional<Recount::Part> Recount::next_part(bool is_turn_of_intents,
                                                Instant rests_until) const {
  if (const auto limited = uncounted_ && !is_turn_of_intents ? next_limited() : std::nullopt)
    return limited;
  if (intents_.is_walking())
    return Part{intents_.next_part().partition, intents_.next_part().keyspace, true, true};
  if (!uncounted_ || hurries_ || core_.store.disk_is_full) return uncounted_;
  const Instant now = core_.now();
  const bool waits = now < rests_until || core_.store.leaves.building() > 0 ||
                     now - core_.began < kRecountDelay / core_.settings.timer_speedup;
  return waits ? std::nullopt : uncounted_;
}

/// Counts one part after another until the node stops. It rests after parts that are not urgent,
/// and pauses longer after each failure.
Task<> Recount::run() {
  Duration retry_pause{}, worked{};
  Instant rests_until{};
  co_await tick_.next();
  for (bool is_turn_of_intents = false; !core_.store.stopping;) {
    // The two urgent kinds take turns, so that neither a large nor an unreadable one holds up the
    // other.
    is_turn_of_intents = !is_turn_of_intents && intents_.is_walking();
    const std::optional<Part> part = next_part(is_turn_of_intents, rests_until);
    if (!part) {
      co_await tick_.next();
      continue;
    }
    const Instant began = core_.now();
    const Status counted = co_await count(*part);
    const Instant ended = core_.now();
    if (!counted) {
      core_.environment.log.warning("partition_not_counted", {{"why", counted.error().what}});
      retry_pause = std::clamp<Duration>(2 * retry_pause, 1s, limits::unreadable_retry_interval);
      while (core_.now() < ended + retry_pause) co_await tick_.next();
      continue;
    }
    retry_pause = {};
    if (!part->is_urgent) worked += ended - began;
    if (worked >= kWorkBeforeRest)
      rests_until = ended + 4 * std::exchange(worked, {}) / core_.settings.timer_speedup;
    find_uncounted();
  }
}

/// Reads the part, reports its intents after each slice, and adds its records to the tally. A stop
/// leaves it uncounted. A damaged part is counted as far as it can be read; its repair makes it
/// count again, and brings the lost records back by writes, which note their intents.
Task<Status> Recount::count(Part part) {
  RecordTally& tally = core_.partitions.tally;
  tally.begin_count(part.partition, part.keyspace);
  const KeyRange range = part.keyspace ? keyspace_range(Space::own, part.partition, *part.keyspace)
                                       : partition_range(Space::own, part.partition);
  RangeWalk walk(core_.store.engine, core_.store.tasks,
                 {.range = range, .values = Values::once, .skips_damage = true});
  Counter counter{core_.settings.clock_pairs_max};
  do {
    co_await walk.read_slice(&counter);
    for (const auto& [key, bytes] : std::exchange(counter.intents, {}))
      if (part.finds_intents) intents_.on_found(key, bytes);
  } while (walk.has_more() && !core_.store.stopping);
  if (walk.has_more()) co_return {};

  const WalkResult& walked = walk.result();
  if (!walked.status && walked.status.error().kind != ErrorKind::corrupt) {
    tally.cancel_count(part.partition);
    co_return walked.status;
  }
  std::optional<Error> damage = walked.damage.empty() ? counter.malformed : walked.damage.back();
  if (!walked.status) damage = walked.status.error();
  if (damage) core_.note_unread(part.partition, *damage);
  if (counter.has_long_clock) tally.note_long_clock(part.partition, core_.environment.clock.wall());
  tally.end_count(counter.keyspaces);
  if (part.finds_intents) intents_.on_read({part.partition, part.keyspace.value_or(0)});
  co_return {};
}

}  // namespace kv
