#include "libkv/node/maintenance/recount.h"

#include <algorithm>
#include <memory>

#include "libkv/base/thresholds.h"
#include "libkv/codec/record_codec.h"
#include "libkv/model/clock_trim.h"
#include "libkv/node/formats/key_layout.h"
#include "libkv/node/store/range_walk.h"

namespace kv {

namespace {

constexpr Duration kRecountDelay = 30s;
/// Small partitions share a rest, because a rest lasts until the next tick.
constexpr Duration kWorkBeforeRest = 25ms;

}  // namespace

struct Recount::Walked {
  Instant began;
  RecordTally::Keyspaces keyspaces = {};
  bool has_long_clock = false;
  std::optional<Error> damage = {};

  /// Runs off the loop.
  Result<bool> visit(BytesView key, BytesView value, size_t clock_pairs_max) {
    const std::optional<ParsedRecordKey> parsed = parse_record_key(key);
    if (!parsed) return fail(ErrorKind::corrupt, "malformed storage key of a record");
    KV_ASSIGN(const StoredRecord stored, decode_stored_record(SharedBytes(nullptr, value)));
    keyspaces[parsed->keyspace].add(TalliedRecord(stored.record, key.size() + value.size()));
    has_long_clock |= kv::has_long_clock(stored.record, clock_pairs_max);
    return true;
  }
};

void Recount::look() {
  held_ = core_.partitions.held();
  on_time();
}

std::optional<Recount::Part> Recount::next_limited() const {
  for (const Keyspace& keyspace : core_.partitions.map->keyspaces) {
    if (keyspace.bytes_max == 0) continue;
    for (const PartitionKey& partition : held_)
      if (partition.placement == keyspace.placement &&
          !core_.partitions.tally.is_counted(partition, keyspace.id))
        return Part{partition, keyspace.id};
  }
  return std::nullopt;
}

void Recount::on_time() {
  const auto uncounted = std::ranges::find_if_not(
      held_, [this](const PartitionKey& each) { return core_.partitions.tally.is_counted(each); });
  is_pending_ = uncounted != held_.end();
  const Instant now = core_.now();
  if (!is_pending_ || is_walking_ || core_.store.stopping || now < retries_at_) return;
  if (const std::optional<Part> limited = next_limited()) return count(*limited);
  const bool waits = now < rests_until_ || core_.store.leaves.building() > 0 ||
                     now - core_.began < kRecountDelay / core_.settings.timer_speedup;
  if (!waits || hurries_ || core_.store.disk_is_full) count({*uncounted, std::nullopt});
}

void Recount::count(const Part& part) {
  is_walking_ = true;
  core_.partitions.tally.begin_count(part.partition, part.keyspace);
  const auto walked = std::make_shared<Walked>(Walked{core_.now()});
  RangeWalk walk;
  walk.range = part.keyspace ? keyspace_range(Space::own, part.partition, *part.keyspace)
                             : partition_range(Space::own, part.partition);
  walk.values = Values::once;
  walk.slice_keys = thresholds.walk_slice_keys;
  walk.visit = [walked, pairs_max = core_.settings.clock_pairs_max](
                   BytesView key, BytesView value) { return walked->visit(key, value, pairs_max); };
  walk.damaged = [walked](const Error& error, const auto&) { walked->damage = error; };
  walk.paused = [this, part, walked](bool ended, const Status& status) {
    if (ended) end_walk(part, *walked, status);
    return !core_.store.stopping;
  };
  begin_walk(core_.store.engine, core_.store.tasks, std::move(walk));
}

/// A damaged partition is counted as far as it can be read. Its repair makes it count again.
void Recount::end_walk(const Part& part, const Walked& walked, const Status& status) {
  is_walking_ = false;
  if (!status && status.error().kind != ErrorKind::corrupt) {
    core_.partitions.tally.cancel_count(part.partition);
    core_.environment.log.warning("partition_not_counted", {{"why", status.error().what}});
    retries_at_ = core_.now() + limits::unreadable_retry_interval;
    return;
  }
  if (walked.damage || !status)
    core_.note_unread(part.partition, status ? *walked.damage : status.error());
  if (walked.has_long_clock)
    core_.partitions.tally.note_long_clock(part.partition, core_.environment.clock.wall());
  core_.partitions.tally.end_count(walked.keyspaces);
  const Instant now = core_.now();
  worked_ += part.keyspace ? Duration() : now - walked.began;
  if (worked_ >= kWorkBeforeRest)
    rests_until_ = now + 4 * std::exchange(worked_, {}) / core_.settings.timer_speedup;
  on_time();
}

}  // namespace kv
