#include "libkv/node/maintenance/copy_source.h"

#include <algorithm>
#include <utility>

#include "libkv/base/byte_coding.h"
#include "libkv/base/hash.h"
#include "libkv/base/thresholds.h"
#include "libkv/codec/record_codec.h"
#include "libkv/node/formats/key_layout.h"
#include "libkv/node/formats/node_limits.h"
#include "libkv/node/store/range_walk.h"
#include "libkv/protocol/messages/answer_to.h"

namespace kv {

struct CopySource::Page {
  msg::CopyRead request;
  MapPointer map;
  msg::CopyPage told;
  const Keyspace* keyspace = nullptr;
  std::string records, last_name;
  size_t bytes = 0;

  Result<bool> visit(BytesView key, BytesView value) {
    const auto parsed = parse_record_key(key);
    if (!parsed) return fail(ErrorKind::corrupt, "a key of own data does not parse");
    if (told.count == 0) {
      keyspace = map->keyspace(parsed->keyspace);
      // A dropped keyspace is skipped whole. No key is empty.
      told.end.keyspace = parsed->keyspace + (keyspace == nullptr ? 1 : 0);
      if (!request.hashes_only) records.reserve(request.bytes_max + value.size() + key.size());
    }
    told.more = parsed->keyspace != told.end.keyspace || told.count == request.records_max ||
                bytes >= request.bytes_max;
    if (told.more || keyspace == nullptr) return false;

    if (keyspace->kind == KeyspaceKind::cp) {
      KV_ASSIGN(const StoredRecord stored, decode_stored_record(SharedBytes(nullptr, value)));
      told.hashes.push_back(leaf_hash(parsed->keyspace, token_of(parsed->keyspace, parsed->name),
                                      digest_of(stored.record)));
    }
    if (!request.hashes_only) {
      // This leaves the birth mark behind.
      KV_ASSIGN(const BytesView record, record_of_stored(value));
      append_sized(records, parsed->name);
      append_sized(records, record);
    }
    last_name.assign(parsed->name);
    ++told.count;
    bytes += key.size() + value.size();
    return true;
  }
};

Answer CopySource::admit(const msg::CopyRead& request) const {
  Standing standing;
  const Answer placed = core_.partitions.place(request.epoch, request.partition, &standing);
  if (placed != Answer::ok) return placed;
  if (!standing.holds_own()) return Answer::not_replica;
  if (request.records_max == 0 || request.bytes_max == 0 ||
      request.bytes_max > limits::fetch_bytes_max)
    return Answer::invalid;
  return core_.walks < limits::range_walks_max ? Answer::ok : Answer::busy;
}

void CopySource::on(Asker asker, const msg::CopyRead& request, Instant /*deadline*/) {
  const auto page = std::make_shared<Page>();
  page->told = answer_to(request, admit(request), core_.epoch());
  if (page->told.answer != Answer::ok) {
    ++core_.counters.refused;
    return core_.answers.answer(asker, page->told);
  }
  page->request = request;
  page->map = core_.partitions.map;
  // The walk sees the records as they are now, so these two hold for all of them.
  page->told.round = core_.partitions.round_of(request.partition);
  page->told.silent = core_.partitions.is_silent(request.partition);
  page->told.slowdown = core_.clients.slowdown_beside_copy(core_.now());

  RangeWalk walk;
  walk.range =
      records_between(request.partition, {request.after.keyspace, request.after.key.view()},
                      {request.last.keyspace, request.last.key.view()});
  walk.values = Values::once;
  walk.slice_keys = thresholds.walk_slice_keys;
  walk.visit = [page](BytesView key, BytesView value) { return page->visit(key, value); };
  walk.paused = [this, asker, page](bool ended, const Status& status) {
    if (!ended) return true;
    --core_.walks;
    if (!status) core_.note_unread(page->request.partition, status.error());
    page->told.end.key = SharedBytes(std::move(page->last_name));
    page->told.checksum = hash64(page->records);
    page->told.records = SharedBytes(std::move(page->records));
    core_.store.durable.when_all_durable([this, asker, page, status](const Status& durable) {
      if (status && durable) return core_.answers.answer(asker, page->told);
      core_.answers.answer(
          asker,
          answer_to(page->request, status ? Answer::io : answer_of(status.error()), core_.epoch()));
    });
    return false;
  };
  ++core_.walks;
  begin_walk(core_.store.engine, core_.store.tasks, std::move(walk));
}

}  // namespace kv
