#include "libkv/codec/record_codec.h"

#include <utility>

#include "libkv/base/limits.h"
#include "libkv/codec/context_codec.h"

namespace kv {

namespace {

constexpr uint64_t kRecordFormat = 1, kRecordFormatWithIntent = 2;
constexpr size_t kIntentFields = 8;
constexpr size_t kRecordFields = 4;
constexpr size_t kBallotFields = 4;
constexpr size_t kStoredFields = 5;
constexpr size_t kSiblingFields = 9;
constexpr size_t kSiblingBytesMin = 1 + kSiblingFields;
constexpr uint64_t kTombstoneFlag = 1;
constexpr size_t kSiblingBytesUsual = 64;  // Besides its value.

void encode_sibling(const Sibling& sibling, MsgpackWriter& writer) {
  writer.array(kSiblingFields);
  writer.unsigned_integer(sibling.dot.actor.packed);
  writer.unsigned_integer(sibling.dot.counter);
  writer.unsigned_integer(sibling.put.client);
  writer.unsigned_integer(sibling.put.number);
  writer.unsigned_integer(sibling.attempt);
  writer.unsigned_integer(sibling.tombstone ? kTombstoneFlag : 0);
  writer.integer(microseconds_of(sibling.timestamp));
  if (sibling.expiry) {
    writer.integer(microseconds_of(*sibling.expiry));
  } else {
    writer.nil();
  }
  writer.bytes(sibling.value.view());
}

void decode_sibling(MsgpackReader& reader, const SharedBytes& owner, Sibling& sibling) {
  const size_t extra = reader.fields(kSiblingFields);
  sibling.dot.actor = Actor::from_packed(reader.unsigned_integer());
  sibling.dot.counter = reader.unsigned_integer();
  sibling.put.client = reader.unsigned_integer();
  sibling.put.number = reader.unsigned_integer();
  sibling.attempt = static_cast<Attempt>(reader.unsigned_integer(UINT32_MAX));
  sibling.tombstone = (reader.unsigned_integer() & kTombstoneFlag) != 0;
  sibling.timestamp = wall_time_of(reader.integer());
  if (!reader.try_nil()) sibling.expiry = wall_time_of(reader.integer());
  const BytesView value = reader.bytes();
  if (!value.empty()) sibling.value = owner.slice(value);
  reader.skip(extra);
  if (sibling.dot.counter == 0 || sibling.attempt == 0) reader.refuse();
}

}  // namespace

void encode_ballot(const Ballot& ballot, MsgpackWriter& writer) {
  writer.array(kBallotFields);
  writer.unsigned_integer(ballot.epoch);
  writer.unsigned_integer(ballot.time);
  writer.unsigned_integer(ballot.draw);
  writer.unsigned_integer(ballot.step);
}

Ballot decode_ballot(MsgpackReader& reader) {
  Ballot ballot;
  const size_t extra = reader.fields(kBallotFields);
  ballot.epoch = reader.unsigned_integer();
  ballot.time = reader.unsigned_integer();
  ballot.draw = reader.unsigned_integer();
  ballot.step = static_cast<uint32_t>(reader.unsigned_integer(UINT32_MAX));
  reader.skip(extra);
  return ballot;
}

void encode_intent(const SharedIntent& intent, MsgpackWriter& writer) {
  if (!intent) return writer.nil();
  size_t later_fields = intent->continued_by != PutId() ? 2 : 0;
  if (intent->is_batch) later_fields = 3;
  if (intent->is_staged) later_fields = 4;
  writer.array(kIntentFields + later_fields);
  writer.unsigned_integer(intent->attempt.client);
  writer.unsigned_integer(intent->attempt.number);
  writer.bytes(intent->primary);
  writer.array(intent->others.size());
  for (const std::string& key : intent->others) writer.bytes(key);
  writer.boolean(intent->is_committed);
  intent->change ? encode_sibling(*intent->change, writer) : writer.nil();
  writer.integer(microseconds_of(intent->began));
  writer.unsigned_integer(static_cast<uint64_t>(microseconds_of(intent->patience)));
  if (later_fields == 0) return;
  writer.unsigned_integer(intent->continued_by.client);
  writer.unsigned_integer(intent->continued_by.number);
  if (later_fields >= 3) writer.boolean(intent->is_batch);
  if (later_fields >= 4) writer.boolean(intent->is_staged);
}

SharedIntent decode_intent(MsgpackReader& reader, const SharedBytes& owner) {
  if (reader.try_nil()) return {};
  Intent intent;
  size_t extra = reader.fields(kIntentFields);
  intent.attempt.client = reader.unsigned_integer();
  intent.attempt.number = reader.unsigned_integer();
  intent.primary = reader.bytes();
  const size_t others = reader.array();
  if (others >= limits::transaction_keys_max) reader.refuse();
  for (size_t i = 0; i < others && reader.ok(); ++i) intent.others.emplace_back(reader.bytes());
  intent.is_committed = reader.boolean();
  if (!reader.try_nil()) {
    Sibling& change = intent.change.emplace();
    decode_sibling(reader, owner, change);
    change.value = SharedBytes::copy_of(change.value.view());
  }
  intent.began = wall_time_of(reader.integer());
  intent.patience = std::chrono::microseconds(reader.unsigned_integer(UINT32_MAX));
  if (extra >= 2) {
    extra -= 2;
    intent.continued_by.client = reader.unsigned_integer();
    intent.continued_by.number = reader.unsigned_integer();
    for (bool* flag : {&intent.is_batch, &intent.is_staged}) {
      if (extra == 0) break;
      --extra;
      *flag = reader.boolean();
    }
  }
  reader.skip(extra);
  return SharedIntent(std::move(intent));
}

void encode_record(const Record& record, MsgpackWriter& writer) {
  const bool has_ballot = record.kind == RecordKind::linearizable;
  writer.array(kRecordFields + (has_ballot ? 1 : 0) + (record.intent ? 1 : 0));
  writer.unsigned_integer(record.intent ? kRecordFormatWithIntent : kRecordFormat);
  writer.unsigned_integer(static_cast<uint64_t>(record.kind));
  encode_context(record.context, writer);
  writer.array(record.siblings.size());
  for (const Sibling& sibling : record.siblings) encode_sibling(sibling, writer);
  if (has_ballot) encode_ballot(record.ballot, writer);
  if (record.intent) encode_intent(record.intent, writer);
}

Record decode_record(MsgpackReader& reader, const SharedBytes& owner) {
  Record record;
  size_t extra = reader.fields(kRecordFields);
  const uint64_t format = reader.format(kRecordFormatWithIntent);
  record.kind = static_cast<RecordKind>(
      reader.unsigned_integer(static_cast<uint64_t>(RecordKind::linearizable)));
  record.context = decode_context(reader);
  const size_t count = reader.array(kSiblingBytesMin);
  record.siblings.reserve(count);
  for (size_t i = 0; i < count && reader.ok(); ++i) {
    decode_sibling(reader, owner, record.siblings.emplace_back());
    if (i > 0 && !(record.siblings[i - 1].dot < record.siblings[i].dot)) reader.refuse();
  }
  if (record.kind == RecordKind::linearizable && extra > 0) {
    record.ballot = decode_ballot(reader);
    --extra;
  }
  if (format == kRecordFormatWithIntent) {
    if (record.kind == RecordKind::linearizable && extra > 0) {
      record.intent = decode_intent(reader, owner);
      --extra;
    }
    if (!record.intent) reader.refuse();
  }
  reader.skip(extra);
  if (!reader.ok()) record = {};
  return record;
}

std::string encode_record(const Record& record) {
  MsgpackWriter writer(record.value_bytes() + kSiblingBytesUsual * (1 + record.siblings.size()));
  encode_record(record, writer);
  return writer.take();
}

Result<Record> decode_record(const SharedBytes& bytes) {
  MsgpackReader reader(bytes.view());
  Record record = decode_record(reader, bytes);
  KV_TRY(reader.finish("record"));
  return record;
}

std::string encode_stored_record(const StoredRecord& stored) {
  const Record& record = stored.record;
  MsgpackWriter writer(record.value_bytes() + kSiblingBytesUsual * (2 + record.siblings.size()));
  encode_stored_record(stored, writer);
  return writer.take();
}

void encode_stored_record(const StoredRecord& stored, MsgpackWriter& writer) {
  writer.array(kStoredFields);
  writer.unsigned_integer(kRecordFormat);
  encode_record(stored.record, writer);
  if (stored.mark) {
    writer.unsigned_integer(stored.mark->birth);
  } else {
    writer.nil();
  }
  writer.unsigned_integer(stored.mark ? stored.mark->incarnation : 0);
  writer.unsigned_integer(stored.round);
}

Result<BytesView> record_of_stored(BytesView bytes) {
  MsgpackReader reader(bytes);
  reader.fields(kStoredFields);
  reader.format(kRecordFormat);
  const size_t begin = reader.offset();
  const size_t extra = reader.fields(kRecordFields);
  reader.format(kRecordFormatWithIntent);
  reader.skip(kRecordFields - 1 + extra);
  const size_t end = reader.offset();
  KV_TRY(reader.status("stored record"));
  return bytes.substr(begin, end - begin);
}

bool has_intent(BytesView stored) {
  MsgpackReader reader(stored);
  reader.fields(kStoredFields);
  reader.format(kRecordFormat);
  reader.fields(kRecordFields);
  return reader.format(kRecordFormatWithIntent) == kRecordFormatWithIntent;
}

Result<StoredRecord> decode_stored_record(const SharedBytes& bytes) {
  MsgpackReader reader(bytes.view());
  StoredRecord stored;
  const size_t extra = reader.fields(kStoredFields);
  reader.format(kRecordFormat);
  stored.record = decode_record(reader, bytes);
  if (!reader.try_nil()) stored.mark = BirthMark{reader.unsigned_integer(), 0};
  const uint64_t incarnation = reader.unsigned_integer();
  if (stored.mark) stored.mark->incarnation = incarnation;
  stored.round = reader.unsigned_integer();
  reader.skip(extra);
  KV_TRY(reader.finish("stored record"));
  return stored;
}

}  // namespace kv
