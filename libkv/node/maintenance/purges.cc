#include "libkv/node/maintenance/purges.h"

#include <algorithm>
#include <utility>

#include "libkv/base/contains.h"
#include "libkv/base/planted.h"
#include "libkv/base/thresholds.h"
#include "libkv/codec/record_codec.h"
#include "libkv/model/clock_trim.h"
#include "libkv/model/register.h"
#include "libkv/model/value_strip.h"
#include "libkv/node/formats/node_limits.h"
#include "libkv/node/maintenance/intent_search.h"
#include "libkv/node/maintenance/key_listing.h"
#include "libkv/protocol/messages/answer_to.h"
#include "libkv/ring/map_change.h"

namespace kv {

namespace {

bool has_expired_unagreed(const Record& record, WallTime now) {
  return record.kind == RecordKind::linearizable && has_expired(record, now);
}

bool is_unchanged_since(const Record& record, WallTime then) {
  return record.newest_timestamp() <= then;
}

/// The record was dead at `then`, and has not changed since. A linearizable value that has expired
/// is replaced by a tombstone first, in a round.
bool is_long_dead(const Record& record, WallTime then) {
  if (record.intent && !KV_PLANTED(txn_purge_intents)) return false;
  if (KV_PLANTED(list_the_half_dead) && std::ranges::any_of(record.siblings, &Sibling::tombstone))
    return is_unchanged_since(record, then);
  return !has_expired_unagreed(record, then) && record.is_dead(then) &&
         is_unchanged_since(record, then);
}

/// Returns the ranges that a listing is to walk over, in order.
std::vector<KeyRange> ranges_to_list(const msg::DeadKeys& request) {
  const KeyRange rest =
      records_between(request.partition, {request.after.keyspace, request.after.key.view()}, {});
  if (request.keyspaces.empty()) return {rest};
  std::vector<KeyRange> ranges;
  for (const KeyspaceId keyspace : std::set(request.keyspaces.begin(), request.keyspaces.end())) {
    KeyRange range = keyspace_range(Space::own, request.partition, keyspace);
    range.from = std::min(std::max(range.from, rest.from), range.to);
    ranges.push_back(std::move(range));
  }
  return ranges;
}

}  // namespace

// Looking.

bool Purges::is_pending() const {
  if (!core_.partitions.map) return false;
  return std::ranges::any_of(core_.partitions.held(), [this](const PartitionKey& partition) {
    const PartitionRow& row = *core_.partitions.map->row(partition);
    return standing_of(row, core_.partitions.member).slot && schedule_.is_pending(partition);
  });
}

void Purges::on(Asker asker, const msg::PurgeStatus& request, Instant) {
  msg::PurgeStatusTold told = answer_to(request, Answer::ok, core_.epoch());
  told.purges_in_part = true;
  told.is_urgent = schedule_.is_urgent();
  for (const Placement& placement : core_.partitions.map->placements) {
    for (PartitionId id = 0; id < placement.table.size(); ++id) {
      const PartitionKey partition{placement.id, id};
      const PartitionRow& row = placement.table[id];
      const Standing standing = standing_of(row, core_.partitions.member);
      const bool is_behind = standing.slot && core_.partitions.rounds.of(partition) < row.round;
      // Uncounted hints are delivered, too, and would be refused after the purge.
      const bool may_have_hints = !core_.partitions.hint_tally.is_counted() ||
                                  core_.partitions.hint_tally.may_deliver(partition);
      const bool waits_for_hints =
          standing.any() && may_have_hints && !KV_PLANTED(close_over_hints);
      if (is_behind || waits_for_hints) told.behind.push_back(partition);
      if (is_behind) told.lagging.push_back(partition);
      if (standing.any() && row.round > row.floor_for(RecordKind::causal))
        told.begun.push_back(partition);
      if (!standing.slot) continue;
      if (auto due = schedule_.due(partition)) told.dead.push_back(std::move(*due));
    }
  }
  told.old_intents = keys_with_old_intents(core_);
  // Once a purge is closed, the rounds of all copies must be on the disks.
  core_.store.durable.when_all_durable(
      [this, asker, told = std::move(told)](const Status& durable) {
        msg::PurgeStatusTold shown = told;
        if (!durable) shown.answer = Answer::io;
        core_.answers.answer(asker, shown);
      });
}

// Listing.

void Purges::on(Asker asker, const msg::DeadKeys& request, Instant deadline) {
  Standing standing;
  Answer answer = core_.partitions.place(request.epoch, request.partition, &standing);
  if (answer == Answer::ok && !standing.holds_own()) answer = Answer::not_replica;
  if (answer == Answer::ok && core_.walks >= limits::range_walks_max / 2) answer = Answer::busy;
  if (answer != Answer::ok)
    return core_.answers.answer(asker, answer_to(request, answer, core_.epoch()));
  const WallTime then = schedule_.old_enough();
  KeyListing listing;
  listing.asker = asker;
  listing.id = request.id;
  listing.ranges = ranges_to_list(request);
  listing.walk_bytes_max = request.walk_bytes_max;
  listing.keys_max = std::min<size_t>(request.keys_max, thresholds.purge_page_keys);
  listing.deadline = deadline;
  listing.judge = [then, pairs_max = core_.settings.clock_pairs_max,
                   expired_only = request.expired_only](KeyspaceId keyspace, const Record& record) {
    using enum KeyListing::Verdict;
    if (has_expired_unagreed(record, then)) return agree;
    const bool is_dead = is_long_dead(record, then);
    if (contains(expired_only, keyspace)) return is_dead && record.value_bytes() > 0 ? strip : skip;
    if (is_dead) return take;
    return has_long_clock(record, pairs_max) && is_unchanged_since(record, then) ? trim : skip;
  };
  schedule_.on_listing(request, then);
  msg::DeadKeys listed = request;
  listed.after = {};  // It would keep the request's frame alive.
  listing.ended = [this, listed = std::move(listed)] { schedule_.on_listed(listed); };
  list_keys(core_, std::move(listing));
}

// Dropping.

void Purges::on(Asker asker, const msg::Purge& request, Instant) {
  std::vector<Task<Answer>> purges;
  for (const msg::KeyDigest& key : request.keys)
    purges.push_back(purge_in_turn(request.epoch, request.partition, key));
  core_.requests.add(core_.answer_after(asker, request.id, std::move(purges)));
}

/// Waits for the key's turn, checks that the slots have not changed meanwhile, and purges it. If
/// the promises' ceiling must rise first, it waits for that, and begins again.
Task<Answer> Purges::purge_in_turn(Epoch epoch, PartitionKey partition, msg::KeyDigest key) {
  const std::string engine_key = record_key(Space::own, partition, key.keyspace, key.key.view());
  while (true) {
    const Result<Lookup> found = co_await core_.turns.take(engine_key);
    Standing standing;
    Answer answer = core_.partitions.place(epoch, partition, &standing);
    if (answer == Answer::ok && !standing.holds_own()) answer = Answer::not_replica;
    std::optional<uint64_t> uncovered;
    if (answer == Answer::ok) answer = purge_one(partition, key, engine_key, found, &uncovered);
    if (!uncovered) co_return answer;
    // The leader does not ask again, and the other replicas are dropping the record.
    Completion<Status> covered;
    core_.promises->when_covered(*uncovered, covered.callback());
    if (!co_await covered) co_return Answer::io;
  }
}

/// If the record must stay until the promises' ceiling is above its ballot, this sets `uncovered`
/// to the ballot's time.
Answer Purges::purge_one(const PartitionKey& partition, const msg::KeyDigest& key,
                         const std::string& engine_key, const Result<Lookup>& found,
                         std::optional<uint64_t>* uncovered) {
  if (!found) return answer_of(found.error());
  if (!found->value) return Answer::ok;
  const auto stored = decode_stored_record(*found->value);
  if (!stored) return answer_of(stored.error());
  const Hash128 digest = digest_of(stored->record);
  const bool trims = key.digest == trim_digest(digest);
  const bool is_register = stored->record.kind == RecordKind::linearizable;
  const bool strips = key.digest == strip_digest(digest) && !is_register;
  const bool drops = !trims && !strips;
  if (drops && key.digest != digest && !KV_PLANTED(purge_changed_records)) return Answer::ok;
  if (strips && stored->record.value_bytes() == 0) return Answer::ok;
  if (trims && KV_PLANTED(never_trim)) return Answer::ok;
  if (drops && KV_PLANTED(never_drop)) return Answer::ok;
  // Another leader may have closed this round only for cp records.
  if (!strips && !is_register && core_.partitions.map->row(partition)->ap_floor &&
      !KV_PLANTED(purge_ap_without_fallbacks))
    return Answer::ok;
  // A promise outlives its record: else an accept that is long on its way would bring one back.
  const Ballot& ballot = stored->record.ballot;
  if (!ballot.is_none() && !KV_PLANTED(purge_promises)) {
    core_.promises->bind(Promises::name_of(partition, key.keyspace, key.key.view()), ballot);
    if (!core_.promises->covers(ballot.time)) {
      *uncovered = ballot.time;
      return Answer::busy;
    }
  }
  StoredRecord left = drops ? StoredRecord() : *stored;
  if (trims) trim_clock(&left, core_.partitions.member);
  if (strips) strip_values(&left.record);
  const Status written =
      core_.replace_record(engine_key, *stored, found->value->size(), drops ? nullptr : &left);
  if (!written) return answer_of(written.error());
  core_.note_dropped(key.keyspace, key.key.view(), stored->record, left.record);
  ReplicaCounters& counters = core_.counters;
  ++(drops ? counters.purged : trims ? counters.clocks_trimmed : counters.values_stripped);
  return Answer::ok;
}

// Keeping up.

/// A purge is closed only once the rows of all slots durably have its round (status()). So a copy
/// whose own is below the floor has missed one: its disk was set back, or it has come back to a
/// member that still had it. Not where it is the only one: nobody else could refill it.
void Purges::keep_up(const MapPointer& before) {
  PartitionStates& states = core_.partitions;
  std::vector<PartitionKey> stale, kept_up;
  WriteBatch marks;
  waits_ = false;
  const std::set<PartitionKey> outdated = std::exchange(states.outdated, {});
  for (const PartitionKey& partition : states.held()) {
    const PartitionRow& row = *states.map->row(partition);
    const Round here = states.rounds.of(partition);
    if (here >= row.round) continue;
    if (here < row.floor && states.refilling.is_adopted(partition)) {
      states.outdated.insert(partition);  // Its refill must not end before its round is written.
      kept_up.push_back(partition);
    } else if (here < row.floor && row.slots.size() > 1 && !KV_PLANTED(keep_stale_copies)) {
      // A copy that is new here is being filled anyway.
      const bool fills = standing_of(row, states.member).filling;
      if (!fills || !is_new_here(partition, before)) states.refilling.mark(partition, &marks);
      states.outdated.insert(partition);
      const bool is_kept = outdated.contains(partition) && !has_failed_write_;
      const bool has_keyspace = is_used(*states.map, *states.map->placement(partition.placement));
      if (!has_keyspace || (!is_kept && may_drop_at_once(partition))) stale.push_back(partition);
    } else if (states.in_doubt || states.refilling.contains(partition)) {
      waits_ = true;  // It may lack deletes that this purge is about.
    } else {
      kept_up.push_back(partition);
    }
  }
  // If this fails, a restart finds the same copies outdated, because their rounds are unchanged.
  if (!marks.empty()) (void)core_.store.apply(marks);
  const std::vector<PartitionKey> dropped = drop_stale(stale);
  has_failed_write_ = dropped.size() < stale.size();
  kept_up.insert(kept_up.end(), dropped.begin(), dropped.end());
  catch_up(kept_up);
}

/// A round counts only once it is written. Otherwise the purge would be closed, and after a restart
/// a complete copy would seem outdated, and be dropped.
void Purges::catch_up(const std::vector<PartitionKey>& partitions) {
  PartitionStates& states = core_.partitions;
  WriteBatch batch;
  for (const PartitionKey& partition : partitions) {
    states.refilling.rewrite_mark(partition, &batch);
    states.rounds.write(partition, states.map->row(partition)->round, &batch);
  }
  if (!batch.empty() && !core_.store.apply(batch) && !KV_PLANTED(trust_unwritten_rounds)) {
    has_failed_write_ = true;
    return;
  }
  for (const PartitionKey& partition : partitions) {
    states.rounds.raise(partition, states.map->row(partition)->round);
    states.outdated.erase(partition);
  }
}

bool Purges::is_new_here(const PartitionKey& partition, const MapPointer& before) const {
  const PartitionRow* earlier = before ? before->row(partition) : nullptr;
  return before && (earlier == nullptr || !is_slot(*earlier, core_.partitions.member));
}

/// True if the copy cannot be the last one that is left: it is empty, or still to be filled.
bool Purges::may_drop_at_once(const PartitionKey& partition) const {
  const PartitionRow& row = *core_.partitions.map->row(partition);
  if (standing_of(row, core_.partitions.member).filling) return true;
  const auto records = core_.store.engine.iterate(partition_range(Space::own, partition));
  return (!records->valid() && records->status()) || KV_PLANTED(drop_the_last_copy);
}

void Purges::on(Asker asker, const msg::DropCopy& request, Instant) {
  std::vector<PartitionKey> stale;
  for (const PartitionKey& partition : core_.partitions.outdated)
    if (std::ranges::binary_search(request.partitions, partition) &&
        !core_.partitions.refilling.is_adopted(partition))
      stale.push_back(partition);
  catch_up(drop_stale(stale));
  core_.answers.answer(asker, answer_to(request, Answer::ok, core_.epoch()));
}

/// Returns the copies that were dropped. REQUIRES: `stale` is sorted.
std::vector<PartitionKey> Purges::drop_stale(const std::vector<PartitionKey>& stale) {
  std::vector<PartitionKey> dropped;
  WriteBatch marks;
  for (const PartitionKey& partition : stale)
    core_.partitions.refilling.rewrite_mark(partition, &marks);
  if (stale.empty() || (!marks.empty() && !core_.store.apply(marks))) return dropped;
  const std::vector<PartitionKey> held = core_.partitions.held();
  std::vector<PartitionKey> rest;
  std::set_difference(held.begin(), held.end(), stale.begin(), stale.end(),
                      std::back_inserter(rest));
  core_.store.leaves.set_partitions(core_.partitions.map->partition_bits, rest);
  core_.forget_changes();
  for (const PartitionKey& partition : stale) {
    const Status done = core_.drop_copy(partition);
    if (done) {
      dropped.push_back(partition);
    } else {
      core_.environment.log.warning("stale_copy_not_dropped", {{"why", done.error().what}});
    }
  }
  core_.store.leaves.set_partitions(core_.partitions.map->partition_bits, held);
  core_.environment.log.info("stale_copies_dropped", {{"partitions", dropped.size()}});
  return dropped;
}

void Purges::on_time() {
  if (!core_.time_is_disputed && core_.now() >= settle_at_) {
    settle_at_ = core_.now() + 1s;
    core_.partitions.tally.settle(schedule_.old_enough());
  }
  if (waits_ || has_failed_write_) keep_up(core_.partitions.map);
}

}  // namespace kv
