#include "libkv/node/maintenance/copy_source.h"

#include <algorithm>
#include <utility>

#include "libkv/base/byte_coding.h"
#include "libkv/base/hash.h"
#include "libkv/codec/record_codec.h"
#include "libkv/node/formats/key_layout.h"
#include "libkv/node/formats/node_limits.h"
#include "libkv/protocol/messages/answer_to.h"

namespace kv {

struct CopySource::Page {
  msg::CopyRead request;
  MapPointer map;
  msg::CopyPage told;
  const Keyspace* keyspace = nullptr;
  std::string records = {}, last_name = {};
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
  const Answer admitted = admit(request);
  if (admitted == Answer::ok) return core_.requests.add(read_page(asker, request));
  ++core_.counters.refused;
  core_.answers.answer(asker, answer_to(request, admitted, core_.epoch()));
}

/// Reads a page, waits until all that it shows is durable, and answers.
Task<> CopySource::read_page(Asker asker, msg::CopyRead request) {
  Page page{request, core_.partitions.map, answer_to(request, Answer::ok, core_.epoch())};
  // The walk sees the records as they are now, so these two hold for all of them.
  page.told.round = core_.partitions.round_of(request.partition);
  page.told.silent = core_.partitions.is_silent(request.partition);
  page.told.slowdown = core_.clients.slowdown_beside_copy(core_.now());

  const KeyRange range =
      records_between(request.partition, {request.after.keyspace, request.after.key.view()},
                      {request.last.keyspace, request.last.key.view()});
  ++core_.walks;
  const Status read =
      (co_await core_.store.walk({.range = range, .values = Values::once}, &page)).status;
  --core_.walks;
  if (!read) core_.note_unread(request.partition, read.error());
  page.told.end.key = SharedBytes(std::move(page.last_name));
  page.told.checksum = hash64(page.records);
  page.told.records = SharedBytes(std::move(page.records));

  const Status durable = co_await core_.store.durable.all_durable();
  if (!read || !durable)
    page.told = answer_to(request, read ? Answer::io : answer_of(read.error()), core_.epoch());
  core_.answers.answer(asker, page.told);
}

}  // namespace kv
