#include "libkv/node/maintenance/key_listing.h"

#include <memory>
#include <utility>
#include <vector>

#include "libkv/base/planted.h"
#include "libkv/base/thresholds.h"
#include "libkv/codec/record_codec.h"
#include "libkv/model/clock_trim.h"
#include "libkv/model/value_strip.h"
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
  std::vector<uint32_t> to_agree_bytes = {};
  bool is_last_to_agree = false;
  size_t ranges_begun = 0;

  Result<bool> visit(BytesView bytes, BytesView value) {
    const auto parsed = parse_record_key(bytes);
    if (!parsed) return fail(ErrorKind::corrupt, "a key of own data does not parse");
    if (!listing.takes_key || listing.takes_key(*parsed)) {
      KV_ASSIGN(const bool has_room, add(&*parsed, value));
      if (!has_room) return false;
    }
    walked_bytes += bytes.size() + value.size();
    if (listing.walk_bytes_max == 0 || walked_bytes < listing.walk_bytes_max) return true;
    more = true;
    end = {parsed->keyspace, SharedBytes::copy_of(parsed->name)};
    return false;
  }

  Result<bool> add(const ParsedRecordKey* parsed, BytesView value) {
    KV_ASSIGN(const StoredRecord stored, decode_stored_record(SharedBytes(nullptr, value)));
    using enum KeyListing::Verdict;
    const auto verdict = listing.judge ? listing.judge(parsed->keyspace, stored.record) : take;
    if (verdict == skip) return true;
    const Hash128 digest = verdict == agree ? Hash128() : digest_of(stored.record);
    if (listing.held && listing.held->meet(parsed->keyspace, parsed->name, digest)) return true;
    more = keys.size() + unlike.size() + to_agree.size() == listing.keys_max;
    if (more) {
      if (is_last_to_agree) end = to_agree.back();
      return false;
    }
    is_last_to_agree = verdict == agree;
    SharedBytes key = SharedBytes::copy_of(parsed->name);
    if (verdict == agree) {
      to_agree.push_back({parsed->keyspace, std::move(key)});
      to_agree_bytes.push_back(static_cast<uint32_t>(value.size()));
    } else if (listing.held) {
      unlike.push_back({parsed->keyspace, std::move(key), stored.record.newest_timestamp()});
    } else {
      keys.push_back({parsed->keyspace, std::move(key),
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

void walk_next_range(ReplicaCore& core, const std::shared_ptr<Listed>& listed, Epoch epoch) {
  RangeWalk walk;
  walk.range = listed->listing.ranges[listed->ranges_begun++];
  walk.slice_keys = thresholds.walk_slice_keys;
  walk.visit = [listed](BytesView key, BytesView value) { return listed->visit(key, value); };
  if (listed->listing.salvages) {
    walk.damaged = [listed](const Error&, const std::optional<KeyRange>& keys) {
      const KeyRange range = keys.value_or(partition_range(Space::own, *listed->listing.salvages));
      listed->gaps.push_back({range.from, range.to, true});
    };
  }
  ++core.walks;
  walk.paused = [&core, listed, epoch](bool ended, const Status& status) {
    const KeyListing& asked = listed->listing;
    const bool is_late = core.now() >= asked.deadline;
    if (!ended && !is_late) return true;
    --core.walks;
    if (status && !is_late && !listed->more && listed->ranges_begun < asked.ranges.size()) {
      walk_next_range(core, listed, epoch);
      return false;
    }
    msg::LeafKeysTold told = empty(asked.id, Answer::ok, epoch);
    if (!status) {
      if (const auto partition = partition_of_key(asked.ranges.front().from))
        core.note_unread(*partition, status.error());
      told.answer = answer_of(status.error());
    } else if (is_late) {
      told.answer = Answer::late;
    } else {
      told.keys = std::move(listed->keys);
      told.more = listed->more;
      told.end = listed->end;
      told.to_agree = std::move(listed->to_agree);
      told.to_agree_bytes = std::move(listed->to_agree_bytes);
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
    if (asked.judge && KV_PLANTED(list_before_sync)) {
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

}  // namespace

void list_keys(ReplicaCore& core, KeyListing listing) {
  walk_next_range(core, std::make_shared<Listed>(Listed{std::move(listing), {}, {}, {}, false}),
                  core.epoch());
}

}  // namespace kv
