#include "libkv/node/maintenance/stream_pages.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "libkv/base/planted.h"
#include "libkv/base/thresholds.h"
#include "libkv/codec/record_codec.h"
#include "libkv/node/formats/key_layout.h"
#include "libkv/node/formats/node_limits.h"
#include "libkv/node/maintenance/held_keys.h"
#include "libkv/node/store/range_walk.h"
#include "libkv/protocol/messages/answer_to.h"

namespace kv {

namespace {

KeyRange range_of(const msg::StreamPage& request) {
  return records_between(request.partition, {request.after.keyspace, request.after.key.view()},
                         {request.last.keyspace, request.last.key.view()});
}

}  // namespace

/// It is filled beside the loop.
struct StreamPages::Page {
  msg::StreamPageTold told;
  std::optional<HeldKeys> held;
  // Both count the records that the asker holds, too.
  size_t records_left = 0;
  size_t bytes = 0;

  Result<bool> visit(BytesView key, BytesView value) {
    const auto parsed = parse_record_key(key);
    if (!parsed) return fail(ErrorKind::corrupt, "a key of own data does not parse");
    KV_ASSIGN(StoredRecord stored, decode_stored_record(SharedBytes::copy_of(value)));
    if (stored.record.kind == RecordKind::linearizable && !KV_PLANTED(stream_registers)) {
      // The whole keyspace is passed over. No key is empty.
      told.end = {parsed->keyspace + 1, {}};
      told.more = told.end.keyspace != 0;
      return false;
    }
    if (!held || !held->meet(parsed->keyspace, parsed->name, digest_of(stored.record)))
      told.records.push_back(
          {parsed->keyspace, SharedBytes::copy_of(parsed->name), std::move(stored.record)});
    bytes += key.size() + value.size();
    // A stream has two pages on their way, and one more is being read.
    if (--records_left > 0 && bytes < thresholds.fetch_bytes / 4) return true;
    told.more = true;
    told.end = {parsed->keyspace, SharedBytes::copy_of(parsed->name)};
    return false;
  }
};

Answer StreamPages::admit(const msg::StreamPage& request) const {
  Standing standing;
  const Answer placed = core_.partitions.place(request.epoch, request.partition, &standing);
  if (placed != Answer::ok) return placed;
  if (!standing.holds_own()) return Answer::not_replica;
  const KeyRange range = range_of(request);
  if (request.records_max == 0 || request.held.size() > limits::repair_keys_per_page ||
      range.from >= range.to)
    return Answer::invalid;
  return core_.walks < limits::range_walks_max ? Answer::ok : Answer::busy;
}

void StreamPages::on(Asker asker, const msg::StreamPage& request, Instant) {
  const auto page = std::make_shared<Page>();
  page->told = answer_to(request, admit(request), core_.epoch());
  if (page->told.answer != Answer::ok) {
    ++core_.counters.refused;
    return core_.answers.answer(asker, page->told);
  }
  // The walk sees the records as they are now, so this is their round.
  page->told.round = core_.partitions.round_of(request.partition);
  page->told.clients = core_.clients.per_second();
  page->told.more = request.last.keyspace != 0 || !request.last.key.empty();
  page->told.end = request.last;
  page->records_left = std::min<size_t>(request.records_max, limits::repair_keys_per_page);
  if (!request.held.empty()) page->held.emplace(request.held, 0);
  RangeWalk walk;
  walk.range = range_of(request);
  walk.slice_keys = thresholds.walk_slice_keys;
  walk.visit = [page](BytesView key, BytesView value) { return page->visit(key, value); };
  walk.paused = [this, asker, page, partition = request.partition](bool ended,
                                                                   const Status& status) {
    if (!ended) return true;
    --core_.walks;
    if (!status) {
      core_.note_unread(partition, status.error());
      page->told.answer = answer_of(status.error());
    }
    finish(asker, std::move(page->told));
    return false;
  };
  ++core_.walks;
  begin_walk(core_.store.engine, core_.store.tasks, std::move(walk));
}

void StreamPages::finish(Asker asker, msg::StreamPageTold told) {
  core_.store.durable.when_all_durable(
      [this, asker, told = std::move(told)](const Status& durable) mutable {
        if (!durable) told.answer = Answer::io;
        if (told.answer != Answer::ok) told.records.clear();
        core_.answers.answer(asker, told);
      });
}

}  // namespace kv
