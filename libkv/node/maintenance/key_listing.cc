#include "libkv/node/maintenance/key_listing.h"

#include <utility>
#include <vector>

#include "libkv/base/planted.h"
#include "libkv/codec/record_codec.h"
#include "libkv/model/clock_trim.h"
#include "libkv/model/value_strip.h"

namespace kv {

namespace {

struct Listed {
  KeyListing listing;
  msg::LeafKeysTold told;
  uint64_t walked_bytes = 0;
  bool is_last_to_agree = false;

  Result<bool> visit(BytesView bytes, BytesView value) {
    const auto parsed = parse_record_key(bytes);
    if (!parsed) return fail(ErrorKind::corrupt, "a key of own data does not parse");
    if (!listing.takes_key || listing.takes_key(*parsed)) {
      KV_ASSIGN(const bool has_room, add(&*parsed, value));
      if (!has_room) return false;
    }
    walked_bytes += bytes.size() + value.size();
    if (listing.walk_bytes_max == 0 || walked_bytes < listing.walk_bytes_max) return true;
    told.more = true;
    told.end = {parsed->keyspace, SharedBytes::copy_of(parsed->name)};
    return false;
  }

  Result<bool> add(const ParsedRecordKey* parsed, BytesView value) {
    KV_ASSIGN(const StoredRecord stored, decode_stored_record(SharedBytes(nullptr, value)));
    using enum KeyListing::Verdict;
    const auto verdict = listing.judge ? listing.judge(parsed->keyspace, stored.record) : take;
    if (verdict == skip) return true;
    const Hash128 digest = verdict == agree ? Hash128() : digest_of(stored.record);
    if (listing.held && listing.held->meet(parsed->keyspace, parsed->name, digest)) return true;
    told.more = told.keys.size() + told.unlike.size() + told.to_agree.size() == listing.keys_max;
    if (told.more) {
      if (is_last_to_agree) told.end = told.to_agree.back();
      return false;
    }
    is_last_to_agree = verdict == agree;
    SharedBytes key = SharedBytes::copy_of(parsed->name);
    if (verdict == agree) {
      told.to_agree.push_back({parsed->keyspace, std::move(key)});
      told.to_agree_bytes.push_back(static_cast<uint32_t>(value.size()));
    } else if (listing.held) {
      told.unlike.push_back({parsed->keyspace, std::move(key), stored.record.newest_timestamp()});
    } else {
      told.keys.push_back({parsed->keyspace, std::move(key),
                           verdict == trim    ? trim_digest(digest)
                           : verdict == strip ? strip_digest(digest)
                                              : digest});
    }
    return true;
  }
};

msg::LeafKeysTold empty(msg::RequestId id, Answer answer, Epoch epoch) {
  msg::LeafKeysTold told;
  told.id = id;
  told.answer = answer;
  told.epoch = epoch;
  return told;
}

/// Adds what a salvage needs to know of the copy beside its keys.
void describe_copy(const PartitionStates& states, const PartitionKey& partition,
                   msg::LeafKeysTold* told) {
  for (KeyRange& lost : states.refilling.lost_ranges(partition))
    told->gaps.push_back({std::move(lost.from), std::move(lost.to), false});
  told->silent = states.is_silent(partition);
  told->in_doubt = states.in_doubt;
}

/// Walks over one range, until the page is full or the deadline has passed.
Task<Status> list_range(ReplicaCore& core, KeyRange range, Listed* listed) {
  const std::optional<PartitionKey> salvages = listed->listing.salvages;
  RangeWalk walk(core.store.engine, core.store.tasks,
                 {.range = std::move(range), .skips_damage = salvages.has_value()});
  ++core.walks;
  do {
    co_await walk.read_slice(listed);
  } while (walk.has_more() && core.now() < listed->listing.deadline);
  --core.walks;
  for (const std::optional<KeyRange>& keys : walk.result().damaged_keys) {
    const KeyRange gap = keys.value_or(partition_range(Space::own, *salvages));
    listed->told.gaps.push_back({gap.from, gap.to, true});
  }
  co_return walk.result().status;
}

/// Lists one range after another until the page is full, and returns the answer.
Task<msg::LeafKeysTold> list_page(ReplicaCore& core, KeyListing listing) {
  const Epoch epoch = core.epoch();
  const std::vector<KeyRange> ranges = std::move(listing.ranges);
  Listed listed{std::move(listing), {}};
  const KeyListing& asked = listed.listing;
  msg::LeafKeysTold& told = listed.told;
  told = empty(asked.id, Answer::ok, epoch);
  for (const KeyRange& range : ranges) {
    const Status status = co_await list_range(core, range, &listed);
    if (!status) {
      if (const auto partition = partition_of_key(ranges.front().from))
        core.note_unread(*partition, status.error());
      co_return empty(asked.id, answer_of(status.error()), epoch);
    }
    if (core.now() >= asked.deadline) co_return empty(asked.id, Answer::late, epoch);
    if (told.more) break;
  }
  told.compared = asked.held.has_value();
  if (asked.held) told.lacked = asked.held->not_met();
  told.clients = core.clients.per_second();
  if (asked.salvages) {
    if (!told.gaps.empty()) core.store.leaves.doubt(*asked.salvages);
    describe_copy(core.partitions, *asked.salvages, &told);
  }
  if (!told.more && asked.ended) asked.ended();
  co_return std::move(told);
}

/// Lists a page, waits until all that it shows is durable, and answers.
Task<> serve_listing(ReplicaCore& core, KeyListing listing) {
  const Asker asker = listing.asker;
  const bool skips_sync = listing.judge && KV_PLANTED(list_before_sync);
  const msg::LeafKeysTold told = co_await list_page(core, std::move(listing));
  if (skips_sync) co_return core.answers.answer(asker, told);
  const Status durable = co_await core.store.durable.all_durable();
  core.answers.answer(asker, durable ? told : empty(told.id, Answer::io, told.epoch));
}

}  // namespace

void list_keys(ReplicaCore& core, KeyListing listing) {
  core.requests.add(serve_listing(core, std::move(listing)));
}

}  // namespace kv
