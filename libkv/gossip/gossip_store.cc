#include "libkv/gossip/gossip_store.h"

#include <algorithm>
#include <utility>

#include "libkv/codec/map_codec.h"
#include "libkv/codec/msgpack_reader.h"
#include "libkv/codec/msgpack_writer.h"
#include "libkv/meta/decimal_row.h"
#include "libkv/service/lineage_row.h"

namespace kv {
namespace {

constexpr const char* kTable = "gossip";
constexpr const char* kHistory = "history";

const char* table_of_starts(DaemonKind daemon) {
  return daemon == DaemonKind::node ? "starts" : "store_starts";
}

// Keys are ordered as bytes: numbers with leading zeros.
std::string padded(uint64_t number, size_t width) {
  std::string digits = std::to_string(number);
  return std::string(width > digits.size() ? width - digits.size() : 0, '0') + digits;
}

Result<uint64_t> parse_number(const std::string& text, const char* what) {
  const auto number = parse_decimal(text);
  if (!number) return fail(ErrorKind::corrupt, std::string("metadata: ") + what + " is no number");
  return *number;
}

void write_ballot(const msg::Ballot& ballot, MsgpackWriter& writer) {
  writer.unsigned_integer(ballot.counter);
  writer.unsigned_integer(ballot.member);
}

msg::Ballot read_ballot(MsgpackReader& reader) {
  msg::Ballot ballot;
  ballot.counter = reader.unsigned_integer();
  ballot.member = static_cast<MemberNumber>(reader.unsigned_integer(UINT16_MAX));
  return ballot;
}

Result<MapPointer> decode_pointer(BytesView bytes) {
  KV_ASSIGN(ClusterMap map, decode_map(bytes));
  return std::make_shared<const ClusterMap>(std::move(map));
}

bool is_missing(const Error& error) {
  return error.kind == ErrorKind::not_found;
}

}  // namespace

Result<uint64_t> GossipStore::read_start_number() {
  KV_ASSIGN(const auto number, read_decimal(meta_, kTable, "start"));
  return number.value_or(0);
}

Result<MapPointer> GossipStore::read_map() {
  const auto row = meta_.get(kTable, "map");
  if (!row && is_missing(row.error())) return MapPointer();
  if (!row) return fail(row.error());
  return decode_pointer(*row);
}

Result<AcceptorRow> GossipStore::read_acceptor() {
  const auto bytes = meta_.get(kTable, "acceptor");
  if (!bytes && is_missing(bytes.error())) return AcceptorRow{};
  if (!bytes) return fail(bytes.error());
  MsgpackReader reader(*bytes);
  const size_t extra = reader.fields(6);
  AcceptorRow row;
  row.epoch = reader.unsigned_integer();
  row.promised = read_ballot(reader);
  row.accepted_ballot = read_ballot(reader);
  if (!reader.try_nil()) {
    const BytesView map = reader.bytes();
    KV_TRY(reader.status("metadata: the acceptor's row"));
    KV_ASSIGN(row.accepted, decode_pointer(map));
  }
  reader.skip(extra);
  KV_TRY(reader.finish("metadata: the acceptor's row"));
  return row;
}

Status GossipStore::read_starts(DaemonKind daemon, std::vector<StartRow>* starts) {
  KV_ASSIGN(const auto rows, meta_.rows(table_of_starts(daemon)));
  for (const MetaStore::Row& row : rows) {
    StartRow start;
    start.daemon = daemon;
    KV_ASSIGN(const uint64_t member, parse_number(row.key, "a member of a start"));
    start.member = static_cast<MemberNumber>(member);
    MsgpackReader reader(row.value);
    const size_t extra = reader.fields(3);
    start.incarnation = reader.unsigned_integer();
    start.start_number = reader.unsigned_integer();
    const size_t retired = reader.array();
    for (size_t i = 0; i < retired && reader.ok(); ++i) {
      start.retired.push_back(reader.unsigned_integer());
    }
    // Older rows end here: of a run that is over.
    if (extra >= 3) {
      start.run = reader.unsigned_integer();
      start.knew = reader.boolean();
      start.behind = reader.boolean();
    }
    if (extra >= 4) start.is_named = reader.boolean();
    reader.skip(extra >= 3 ? extra - std::min<size_t>(extra, 4) : extra);
    KV_TRY(reader.finish("metadata: a start"));
    starts->push_back(std::move(start));
  }
  return {};
}

Result<GossipStore::Contents> GossipStore::open(uint64_t start_name) {
  Contents contents;
  KV_ASSIGN(contents.start_number, read_start_number());
  KV_ASSIGN(contents.map, read_map());
  KV_ASSIGN(contents.acceptor, read_acceptor());
  KV_TRY(read_starts(DaemonKind::node, &contents.starts));
  KV_TRY(read_starts(DaemonKind::gossip, &contents.starts));
  KV_ASSIGN(contents.lineage, begin_start(meta_, {}, start_name));
  ++contents.start_number;
  KV_TRY(commit(Persist{OwnStartRow{contents.start_number}}, WallTime{}));
  return contents;
}

Status GossipStore::commit(const Persist& persist, WallTime wall) {
  MetaTransaction transaction;
  KV_TRY(add(persist, wall, &transaction));
  return meta_.commit(transaction);
}

Status GossipStore::add(const Persist& persist, WallTime wall, MetaTransaction* transaction) {
  return std::visit([&](const auto& row) { return stage(row, wall, transaction); }, persist.row);
}

Status GossipStore::stage(const AcceptorRow& row, WallTime, MetaTransaction* transaction) {
  MsgpackWriter writer;
  writer.array(6);
  writer.unsigned_integer(row.epoch);
  write_ballot(row.promised, writer);
  write_ballot(row.accepted_ballot, writer);
  if (row.accepted)
    writer.bytes(encode_map(*row.accepted));
  else
    writer.nil();
  transaction->put(kTable, "acceptor", writer.take());
  return {};
}

Status GossipStore::stage(const StartRow& row, WallTime, MetaTransaction* transaction) {
  MsgpackWriter writer;
  writer.array(7);
  writer.unsigned_integer(row.incarnation);
  writer.unsigned_integer(row.start_number);
  writer.array(row.retired.size());
  for (const uint64_t incarnation : row.retired) writer.unsigned_integer(incarnation);
  writer.unsigned_integer(row.run);
  writer.boolean(row.knew);
  writer.boolean(row.behind);
  writer.boolean(row.is_named);
  transaction->put(table_of_starts(row.daemon), padded(row.member, 5), writer.take());
  return {};
}

Status GossipStore::stage(const StartsForgotten&, WallTime, MetaTransaction* transaction) {
  for (const DaemonKind daemon : {DaemonKind::node, DaemonKind::gossip}) {
    KV_ASSIGN(const auto rows, meta_.rows(table_of_starts(daemon)));
    for (const MetaStore::Row& row : rows) transaction->remove(table_of_starts(daemon), row.key);
  }
  return {};
}

Status GossipStore::stage(const Lineage& lineage, WallTime, MetaTransaction* transaction) {
  add_lineage_row(lineage, transaction);
  return {};
}

Status GossipStore::stage(const OwnStartRow& row, WallTime, MetaTransaction* transaction) {
  transaction->put(kTable, "start", std::to_string(row.start_number));
  return {};
}

Status GossipStore::stage(const DecidedRow& row, WallTime wall, MetaTransaction* transaction) {
  MsgpackWriter writer;
  writer.array(2);
  writer.integer(microseconds_of(wall));
  writer.bytes(row.map->reason);
  transaction->put(kTable, "map", encode_map(*row.map));
  transaction->put(kHistory, padded(row.map->epoch, 20), writer.take());
  KV_ASSIGN(const auto rows, meta_.rows(kHistory));
  // The first row stays, because it tells the cluster's age.
  for (size_t i = 1; i + kHistoryMax <= rows.size() + 1; ++i) {
    transaction->remove(kHistory, rows[i].key);
  }
  std::set<MemberNumber> members;
  for (const MemberInfo& member : row.map->members) members.insert(member.number);
  return stage_known_members(members, transaction);
}

Status GossipStore::add_known_members(const std::set<MemberNumber>& members) {
  KV_ASSIGN(const std::set<MemberNumber> known, known_members());
  if (std::ranges::includes(known, members)) return {};
  MetaTransaction transaction;
  KV_TRY(stage_known_members(members, &transaction));
  return meta_.commit(transaction);
}

Result<std::set<MemberNumber>> GossipStore::known_members() {
  std::set<MemberNumber> members;
  const auto bytes = meta_.get(kTable, "known_members");
  if (!bytes && is_missing(bytes.error())) return members;
  if (!bytes) return fail(bytes.error());
  MsgpackReader reader(*bytes);
  for (size_t left = reader.array(); left > 0 && reader.ok(); --left)
    members.insert(static_cast<MemberNumber>(reader.unsigned_integer(UINT16_MAX)));
  KV_TRY(reader.finish("metadata: the known members"));
  return members;
}

Status GossipStore::stage_known_members(const std::set<MemberNumber>& added,
                                        MetaTransaction* transaction) {
  KV_ASSIGN(std::set<MemberNumber> members, known_members());
  const size_t before = members.size();
  members.insert(added.begin(), added.end());
  if (members.size() == before) return {};
  MsgpackWriter writer;
  writer.array(members.size());
  for (const MemberNumber member : members) writer.unsigned_integer(member);
  transaction->put(kTable, "known_members", writer.take());
  return {};
}

Status GossipStore::forget_votes(MetaTransaction* transaction) {
  transaction->remove(kTable, "acceptor");
  return stage(StartsForgotten{}, WallTime{}, transaction);
}

Result<std::vector<MapHistoryRow>> GossipStore::history() {
  KV_ASSIGN(const auto rows, meta_.rows(kHistory));
  std::vector<MapHistoryRow> history;
  for (const MetaStore::Row& row : rows) {
    MapHistoryRow entry;
    KV_ASSIGN(entry.epoch, parse_number(row.key, "an epoch of the history"));
    MsgpackReader reader(row.value);
    const size_t extra = reader.fields(2);
    entry.at = wall_time_of(reader.integer());
    entry.reason = std::string(reader.bytes());
    reader.skip(extra);
    KV_TRY(reader.finish("metadata: the history"));
    history.push_back(std::move(entry));
  }
  return history;
}

}  // namespace kv
