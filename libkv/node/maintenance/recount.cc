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
  std::vector<std::pair<std::string, size_t>> intents = {};  ///< Since the last pause.

  /// Runs off the loop.
  Status visit(BytesView key, BytesView value, size_t clock_pairs_max) {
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
  on_time();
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

void Recount::on_time() {
  RecordTally& tally = core_.partitions.tally;
  std::optional<Part> next;
  for (auto partition = held_.begin(); partition != held_.end() && !next; ++partition) {
    if (tally.is_counted(*partition)) continue;
    next = next_of(*partition);
    if (!next) tally.note_counted(*partition);
  }
  is_pending_ = next.has_value();
  const Instant now = core_.now();
  if (is_walking_ || core_.store.stopping || now < retries_at_) return;
  // The two urgent kinds take turns, so that neither a large nor an unreadable one holds up the
  // other.
  is_turn_of_intents_ = !is_turn_of_intents_ && intents_.is_walking();
  if (const auto limited = next && !is_turn_of_intents_ ? next_limited() : std::nullopt)
    return count(*limited);
  if (intents_.is_walking())
    return count({intents_.next_part().partition, intents_.next_part().keyspace, true, true});
  if (!next) return;
  const bool waits = now < rests_until_ || core_.store.leaves.building() > 0 ||
                     now - core_.began < kRecountDelay / core_.settings.timer_speedup;
  if (!waits || hurries_ || core_.store.disk_is_full) count(*next);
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
                   BytesView key, BytesView value) -> Result<bool> {
    // The intents behind a malformed record must still be found.
    if (const Status read = walked->visit(key, value, pairs_max); !read)
      walked->damage = read.error();
    return true;
  };
  // The records of a damaged block come back by writes, which note their intents.
  walk.damaged = [walked](const Error& error, const auto&) { walked->damage = error; };
  walk.paused = [this, part, walked](bool ended, const Status& status) {
    for (const auto& [key, bytes] : std::exchange(walked->intents, {}))
      if (part.finds_intents) intents_.on_found(key, bytes);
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
    retry_pause_ = std::clamp<Duration>(2 * retry_pause_, 1s, limits::unreadable_retry_interval);
    retries_at_ = core_.now() + retry_pause_;
    return;
  }
  retry_pause_ = {};
  if (walked.damage || !status)
    core_.note_unread(part.partition, status ? *walked.damage : status.error());
  if (walked.has_long_clock)
    core_.partitions.tally.note_long_clock(part.partition, core_.environment.clock.wall());
  core_.partitions.tally.end_count(walked.keyspaces);
  if (part.finds_intents) intents_.on_read({part.partition, part.keyspace.value_or(0)});
  const Instant now = core_.now();
  worked_ += part.is_urgent ? Duration() : now - walked.began;
  if (worked_ >= kWorkBeforeRest)
    rests_until_ = now + 4 * std::exchange(worked_, {}) / core_.settings.timer_speedup;
  on_time();
}

}  // namespace kv
