// Records as bytes. Decoding copies no value: a sibling's value is a window into the bytes that
// were given and keeps them alive, so who keeps a small value out of a large frame for long copies
// it. Pure.
//
// On disk and on the wire: never change; fields are only added at the end, and a decoder passes
// over those it does not know. A greater format number is refused.
//
//   record    [1, kind, context, siblings, ballot]        context: context_codec.h
//     ballot    [epoch, time, draw, step]; missing unless the kind is linearizable
//     siblings  array, sorted by dot, of
//             [packed actor, counter, client, number, attempt, flags, timestamp, expiry, value]
//               flags      1: tombstone
//               timestamp  microseconds since 1970
//               expiry     the same, or nil
//               value      bytes
//   a record with an intent has the format 2, which versions before 0.4.0 refuse:
//             [2, kind, context, siblings, ballot, intent]
//     intent    [client, number, primary, others, committed, change, began, patience]
//               change     a sibling, or nil
//               began      microseconds since 1970; patience is in microseconds, too
//   stored    [1, record, birth, incarnation, round]        in the engine only
//               birth      nil without a birth mark
#pragma once

#include <string>

#include "libkv/base/bytes.h"
#include "libkv/base/result.h"
#include "libkv/codec/msgpack_reader.h"
#include "libkv/codec/msgpack_writer.h"
#include "libkv/model/mint.h"
#include "libkv/model/record.h"

namespace kv {

void encode_ballot(const Ballot& ballot, MsgpackWriter& writer);
Ballot decode_ballot(MsgpackReader& reader);

/// No intent is nil. A decoded intent has its own copy of the value.
void encode_intent(const SharedIntent& intent, MsgpackWriter& writer);
SharedIntent decode_intent(MsgpackReader& reader, const SharedBytes& owner);

void encode_record(const Record& record, MsgpackWriter& writer);
/// REQUIRES: the reader reads from `owner`'s bytes. An error sticks to the reader; then the record
/// is empty.
Record decode_record(MsgpackReader& reader, const SharedBytes& owner);

std::string encode_record(const Record& record);
/// Errors: corrupt, format.
Result<Record> decode_record(const SharedBytes& bytes);

std::string encode_stored_record(const StoredRecord& stored);
void encode_stored_record(const StoredRecord& stored, MsgpackWriter& writer);
/// Errors: corrupt, format.
Result<StoredRecord> decode_stored_record(const SharedBytes& bytes);
/// The encoded record in it. Errors: corrupt, format.
Result<BytesView> record_of_stored(BytesView bytes);
/// Looks only at the first bytes of a stored record.
bool has_intent(BytesView stored);

}  // namespace kv
