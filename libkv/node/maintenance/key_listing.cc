#include "libkv/node/maintenance/key_listing.h"

#include <memory>
#include <utility>
#include <vector>

#include "libkv/base/planted.h"
#include "libkv/codec/record_codec.h"
#include "libkv/model/clock_trim.h"
#include "libkv/node/store/range_walk.h"

namespace kv {

namespace {

struct Listed {
  KeyListing listing;
  std::vector<msg::KeyDigest> keys;
  std::vector<msg::KeyAge> unlike;  // In place of `keys`, where the asker told what it holds.
  std::vector<msg::KeyName> to_agree;
  bool more = false;
  std::vector<msg::Gap> gaps = {};
  uint64_t walked_bytes = 0;
  msg::KeyName end = {};

  Result<bool> visit(BytesView bytes, BytesView value) {
    const auto parsed = parse_record_key(bytes);
    if (!parsed) return fail(ErrorKind::corrupt, "a key of own data does not parse");
    if (!listing.takes_key || listing.takes_key(*parsed)) {
      KV_ASSIGN(const bool has_room, take(&*parsed, value));
      if (!has_room) return false;
    }
    walked_bytes += bytes.size() + value.size();
    if (listing.walk_bytes_max == 0 || walked_bytes < listing.walk_bytes_max) return true;
    more = true;
    end = {parsed->keyspace, SharedBytes::copy_of(parsed->name)};
    return false;
  }

  Result<bool> take(const ParsedRecordKey* parsed, BytesView value) {
    KV_ASSIGN(const StoredRecord stored, decode_stored_record(SharedBytes(nullptr, value)));
    if (listing.is_to_agree && listing.is_to_agree(stored.record)) {
      if (to_agree.size() < limits::repair_keys_per_page)
        to_agree.push_back({parsed->keyspace, SharedBytes::copy_of(parsed->name)});
      return true;
    }
    const bool is_taken = !listing.takes_record || listing.takes_record(stored.record);
    const bool trim = !is_taken && listing.is_to_trim && listing.is_to_trim(stored.record);
    if (!is_taken && !trim) return true;
    const Hash128 digest = digest_of(stored.record);
    if (listing.held && listing.held->meet(parsed->keyspace, parsed->name, digest)) return true;
    more = keys.size() + unlike.size() == listing.keys_max;
    if (more) return false;
    SharedBytes key = SharedBytes::copy_of(parsed->name);
    if (listing.held) {
      unlike.push_back({parsed->keyspace, std::move(key), stored.record.newest_timestamp()});
    } else {
      keys.push_back({parsed->keyspace, std::move(key), trim ? trim_digest(digest) : digest});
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

}  // namespace

void list_keys(ReplicaCore& core, KeyListing listing) {
  const auto listed = std::make_shared<Listed>(Listed{std::move(listing), {}, {}, {}, false});
  RangeWalk walk;
  walk.range = listed->listing.range;
  walk.slice_keys = limits::walk_slice_keys;
  walk.visit = [listed](BytesView key, BytesView value) { return listed->visit(key, value); };
  if (listed->listing.salvages) {
    walk.damaged = [listed](const Error&, const std::optional<KeyRange>& keys) {
      const KeyRange range = keys.value_or(partition_range(Space::own, *listed->listing.salvages));
      listed->gaps.push_back({range.from, range.to, true});
    };
  }
  ++core.walks;
  walk.paused = [&core, listed, epoch = core.epoch()](bool ended, const Status& status) {
    const KeyListing& asked = listed->listing;
    const bool is_late = core.now() >= asked.deadline;
    if (!ended && !is_late) return true;
    --core.walks;
    msg::LeafKeysTold told = empty(asked.id, Answer::ok, epoch);
    if (!status) {
      if (const auto partition = partition_of_key(asked.range.from))
        core.note_unread(*partition, status.error());
      told.answer = answer_of(status.error());
    } else if (is_late) {
      told.answer = Answer::late;
    } else {
      told.keys = std::move(listed->keys);
      told.more = listed->more;
      told.end = listed->end;
      told.to_agree = std::move(listed->to_agree);
      told.compared = asked.held.has_value();
      if (asked.held) told.lacked = asked.held->not_met();
      told.unlike = std::move(listed->unlike);
      told.clients = core.clients.per_second();
      told.gaps = std::move(listed->gaps);
      if (asked.salvages) {
        if (!told.gaps.empty()) core.store.leaves.doubt(*asked.salvages);
        describe_copy(core.partitions, *asked.salvages, &told);
      }
      if (!told.more && asked.ended) asked.ended();
    }
    if (asked.takes_record && KV_PLANTED(list_before_sync)) {
      core.answers.answer(asked.asker, told);
      return false;
    }
    core.store.durable.when_all_durable(
        [&core, asker = asked.asker, told = std::move(told)](const Status& durable) {
          core.answers.answer(asker, durable ? told : empty(told.id, Answer::io, told.epoch));
        });
    return false;
  };
  begin_walk(core.store.engine, core.store.tasks, std::move(walk));
}

}  // namespace kv
