#include "libkv/recover/recovery_files.h"

#include "libkv/base/base64.h"
#include "libkv/base/hash.h"
#include "libkv/base/utf8.h"
#include "libkv/codec/map_codec.h"
#include "libkv/ring/map_limits.h"

namespace kv {

namespace {

constexpr BytesView kStateKind = "kv-recover-state";
constexpr BytesView kRecoveryKind = "kv-recover-recovery";
constexpr BytesView kFileVersion = "1";
constexpr BytesView kBlanks = " \t\r\n";
constexpr size_t kSumBytes = 8;

std::string sum_of(BytesView bytes) {
  const uint64_t hash = hash64(bytes);
  std::string sum;
  for (size_t i = 0; i < kSumBytes; ++i) sum.push_back(static_cast<char>(hash >> (8 * i)));
  return sum;
}

std::string to_file(BytesView kind, const std::string& bytes) {
  constexpr size_t kLineBytes = 76;
  std::string digits;
  append_base64(digits, bytes + sum_of(bytes));
  std::string text = std::string(kind) + " " + std::string(kFileVersion) + "\n";
  for (size_t at = 0; at < digits.size(); at += kLineBytes)
    text.append(digits, at, kLineBytes).push_back('\n');
  return text;
}

BytesView take_word(BytesView* text) {
  text->remove_prefix(std::min(text->find_first_not_of(kBlanks), text->size()));
  const BytesView word = text->substr(0, text->find_first_of(kBlanks));
  text->remove_prefix(word.size());
  return word;
}

Result<std::string> from_file(BytesView kind, BytesView text) {
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  if (take_word(&text) != kind)
    return fail(ErrorKind::invalid, kind == kStateKind
                                        ? "not a member's state, as kv-recover state prints it"
                                        : "not a recovery file, as kv-recover plan writes it");
  const BytesView version = take_word(&text);
  if (!version.empty() && version != kFileVersion)
    return fail(ErrorKind::format, "written by a newer version of kv-recover");
  std::string digits;
  while (!text.empty()) digits += take_word(&text);
  std::string bytes = decode_base64(digits).value_or("");
  const size_t size = bytes.size() - std::min(bytes.size(), kSumBytes);
  if (sum_of(BytesView(bytes).substr(0, size)) != BytesView(bytes).substr(size))
    return fail(ErrorKind::corrupt, "damaged or cut short: copy it again");
  bytes.resize(size);
  return bytes;
}

void write_map(const MapPointer& map, MsgpackWriter& writer) {
  writer.bytes(map ? encode_map(*map) : "");
}

Result<MapPointer> read_optional_map(MsgpackReader& reader) {
  const BytesView bytes = reader.bytes();
  if (bytes.empty()) return MapPointer();
  KV_ASSIGN(ClusterMap map, decode_map(bytes));
  return std::make_shared<const ClusterMap>(std::move(map));
}

MemberNumber read_member_number(MsgpackReader& reader) {
  return static_cast<MemberNumber>(reader.unsigned_integer(UINT16_MAX));
}

void write_starts(const std::vector<StartRow>& starts, MsgpackWriter& writer) {
  writer.array(starts.size());
  for (const StartRow& row : starts) {
    writer.array(8);
    for (const uint64_t number : {uint64_t{row.member}, row.incarnation, row.start_number, row.run})
      writer.unsigned_integer(number);
    for (const bool flag : {row.knew, row.behind, row.is_named}) writer.boolean(flag);
    writer.array(row.retired.size());
    for (const uint64_t incarnation : row.retired) writer.unsigned_integer(incarnation);
  }
}

std::vector<StartRow> read_start_list(MsgpackReader& reader) {
  std::vector<StartRow> starts(reader.array(9, UINT16_MAX));
  for (StartRow& row : starts) {
    const size_t extra = reader.fields(8);
    row.member = read_member_number(reader);
    for (uint64_t* number : {&row.incarnation, &row.start_number, &row.run})
      *number = reader.unsigned_integer();
    for (bool* flag : {&row.knew, &row.behind, &row.is_named}) *flag = reader.boolean();
    row.retired.resize(reader.array());
    for (uint64_t& incarnation : row.retired) incarnation = reader.unsigned_integer();
    reader.skip(extra);
  }
  return starts;
}

}  // namespace

std::string encode_survivor(const Survivor& survivor) {
  MsgpackWriter writer;
  writer.array(13);
  writer.unsigned_integer(survivor.member.number);
  for (const std::string& endpoint : survivor.member.endpoints) writer.text(endpoint);
  writer.unsigned_integer(survivor.member.store_id);
  write_map(survivor.map, writer);
  write_map(survivor.acceptor.accepted, writer);
  writer.unsigned_integer(survivor.acceptor.accepted_ballot.counter);
  writer.unsigned_integer(survivor.acceptor.accepted_ballot.member);
  write_starts(survivor.starts, writer);
  writer.boolean(survivor.has_counted);
  writer.array(survivor.running.size());
  for (const MemberNumber member : survivor.running) writer.unsigned_integer(member);
  return to_file(kStateKind, writer.take());
}

Result<Survivor> decode_survivor(BytesView text) {
  KV_ASSIGN(const std::string bytes, from_file(kStateKind, text));
  MsgpackReader reader(bytes);
  const size_t extra = reader.fields(13);
  Survivor survivor;
  survivor.member.number = read_member_number(reader);
  for (std::string& endpoint : survivor.member.endpoints)
    endpoint = reader.text(limits::endpoint_bytes_max);
  survivor.member.store_id = reader.unsigned_integer();
  KV_ASSIGN(survivor.map, read_optional_map(reader));
  KV_ASSIGN(survivor.acceptor.accepted, read_optional_map(reader));
  survivor.acceptor.accepted_ballot.counter = reader.unsigned_integer();
  survivor.acceptor.accepted_ballot.member = read_member_number(reader);
  survivor.starts = read_start_list(reader);
  survivor.has_counted = reader.boolean();
  for (size_t left = reader.array(); left > 0; --left)
    survivor.running.insert(read_member_number(reader));
  reader.skip(extra);
  KV_TRY(reader.finish("a member's state"));
  return survivor;
}

std::string encode_recovery(const Recovery& recovery) {
  MsgpackWriter writer;
  writer.array(5);
  writer.text(recovery.from.to_hex());
  writer.unsigned_integer(recovery.based_on);
  writer.bytes(encode_map(recovery.map));
  write_starts(recovery.starts, writer);
  writer.array(2 * recovery.stores.size());
  for (const auto& [member, store_id] : recovery.stores) {
    writer.unsigned_integer(member);
    writer.unsigned_integer(store_id);
  }
  return to_file(kRecoveryKind, writer.take());
}

Result<Recovery> decode_recovery(BytesView text) {
  KV_ASSIGN(const std::string bytes, from_file(kRecoveryKind, text));
  MsgpackReader reader(bytes);
  const size_t extra = reader.fields(5);
  const auto from = ClusterId::from_hex(std::string(reader.text(32)));
  if (!from) reader.refuse();
  Recovery recovery;
  recovery.based_on = reader.unsigned_integer();
  KV_ASSIGN(recovery.map, decode_map(reader.bytes()));
  recovery.starts = read_start_list(reader);
  for (size_t left = reader.array() / 2; left > 0; --left) {
    const MemberNumber member = read_member_number(reader);
    recovery.stores[member] = reader.unsigned_integer();
  }
  reader.skip(extra);
  KV_TRY(reader.finish("a recovery"));
  recovery.from = *from;
  return recovery;
}

}  // namespace kv
