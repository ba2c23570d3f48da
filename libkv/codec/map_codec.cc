#include "libkv/codec/map_codec.h"

#include <utility>

#include "libkv/base/limits.h"
#include "libkv/ring/map_limits.h"

namespace kv {

namespace {

constexpr uint64_t kMapFormatOfRelease7 = 5, kMapFormatOfRelease8 = 6;
constexpr size_t kMapFields = 9;  ///< In the first release.
constexpr size_t kClientFields = 4;
constexpr size_t kMemberFields = 8;
constexpr size_t kPlacementFields = 4;
constexpr size_t kRowFields = 5;  ///< And two more once there was a purge.
constexpr size_t kPurgeFields = 2;
constexpr size_t kKeyspaceFields = 9;  ///< And two more for quorums by data centre.
constexpr size_t kQuorumFields = 2;
constexpr size_t kTargetFields = 2;  ///< Follow those while N rises.
constexpr size_t kGroupFields = 2;   ///< Follow those with key groups.
constexpr size_t kPendingFields = 4;
constexpr size_t kCountNumbers = 2;
constexpr size_t kMoveNumbers = 3;
constexpr size_t kClusterIdBytes = 16;
constexpr uint64_t kStrictFlag = 1;
constexpr uint64_t kLastWriteWinsFlag = 2;
constexpr uint64_t kReadOnlyFlag = 4;
constexpr uint64_t kProtectedFlag = 8;
constexpr uint64_t kIntentsFlag = 16;
constexpr uint64_t kTransactionsEndFlag = 32;
constexpr uint64_t kLargeIntentsFlag = 64;
constexpr uint64_t kLossFlag = 128;
constexpr uint64_t kTransactionFlags = kIntentsFlag | kLargeIntentsFlag;
constexpr Release kUnrecordedRelease = 6;
constexpr uint64_t kMemberMax = UINT16_MAX;

void encode_cluster_id(const ClusterId& id, MsgpackWriter& writer) {
  std::string bytes;
  for (const uint64_t word : {id.high, id.low}) {
    for (int shift = 56; shift >= 0; shift -= 8) bytes.push_back(static_cast<char>(word >> shift));
  }
  writer.bytes(bytes);
}

ClusterId decode_cluster_id(MsgpackReader& reader) {
  const BytesView bytes = reader.bytes(kClusterIdBytes);
  if (bytes.size() != kClusterIdBytes) {
    reader.refuse();
    return {};
  }
  uint64_t words[2] = {0, 0};
  for (size_t i = 0; i < kClusterIdBytes; ++i) {
    words[i / 8] = words[i / 8] << 8 | static_cast<unsigned char>(bytes[i]);
  }
  return {words[0], words[1]};
}

void encode_numbers(const std::vector<MemberNumber>& numbers, MsgpackWriter& writer) {
  writer.array(numbers.size());
  for (const MemberNumber number : numbers) writer.unsigned_integer(number);
}

MemberNumber decode_number(MsgpackReader& reader) {
  return static_cast<MemberNumber>(reader.unsigned_integer(kMemberMax));
}

std::vector<MemberNumber> decode_numbers(MsgpackReader& reader, size_t count_max) {
  const size_t count = reader.array(1, count_max);
  std::vector<MemberNumber> numbers;
  numbers.reserve(count);
  for (size_t i = 0; i < count; ++i) numbers.push_back(decode_number(reader));
  return numbers;
}

void encode_member(const MemberInfo& member, MsgpackWriter& writer) {
  writer.array(kMemberFields);
  writer.unsigned_integer(member.number);
  writer.text(member.labels.dc);
  writer.text(member.labels.rack);
  writer.text(member.labels.host);
  writer.array(kDaemonKinds);
  for (const std::string& endpoint : member.endpoints) writer.text(endpoint);
  writer.unsigned_integer(member.weight);
  writer.unsigned_integer(static_cast<uint64_t>(member.state));
  writer.unsigned_integer(member.store_id);
}

MemberInfo decode_member(MsgpackReader& reader) {
  MemberInfo member;
  const size_t extra = reader.fields(kMemberFields);
  member.number = decode_number(reader);
  member.labels.dc = reader.text(limits::label_bytes_max);
  member.labels.rack = reader.text(limits::label_bytes_max);
  member.labels.host = reader.text(limits::label_bytes_max);
  const size_t more_endpoints = reader.fields(kDaemonKinds);
  for (std::string& endpoint : member.endpoints) {
    endpoint = reader.text(limits::endpoint_bytes_max);
  }
  reader.skip(more_endpoints);
  member.weight = static_cast<uint32_t>(reader.unsigned_integer(UINT32_MAX));
  member.state =
      static_cast<MemberState>(reader.unsigned_integer(static_cast<uint64_t>(MemberState::dead)));
  member.store_id = reader.unsigned_integer();
  reader.skip(extra);
  return member;
}

void encode_moves(const PartitionRow& row, MsgpackWriter& writer) {
  size_t moving = 0;
  for (const Slot& slot : row.slots) moving += slot.stage == SlotStage::stable ? 0 : 1;
  writer.array(kMoveNumbers * moving);
  for (size_t i = 0; i < row.slots.size(); ++i) {
    if (row.slots[i].stage == SlotStage::stable) continue;
    writer.unsigned_integer(i);
    writer.unsigned_integer(row.slots[i].successor);
    writer.unsigned_integer(static_cast<uint64_t>(row.slots[i].stage));
  }
}

void decode_moves(MsgpackReader& reader, PartitionRow* row) {
  const size_t numbers = reader.array(1, kMoveNumbers * limits::copies_max);
  if (numbers % kMoveNumbers != 0) reader.refuse();
  for (size_t i = 0; i < numbers / kMoveNumbers && reader.ok(); ++i) {
    const uint64_t index = reader.unsigned_integer();
    const MemberNumber successor = decode_number(reader);
    const auto stage = static_cast<SlotStage>(
        reader.unsigned_integer(static_cast<uint64_t>(SlotStage::drop_undone)));
    if (!reader.ok() || index >= row->slots.size()) return reader.refuse();
    row->slots[index].successor = successor;
    row->slots[index].stage = stage;
  }
}

void encode_row(const PartitionRow& row, MsgpackWriter& writer) {
  writer.array(kRowFields + (row.round > 0 ? kPurgeFields : 0) + (row.ap_floor ? 1 : 0));
  writer.unsigned_integer(row.changed);
  writer.array(row.slots.size());
  for (const Slot& slot : row.slots) writer.unsigned_integer(slot.owner);
  encode_numbers(row.fallbacks, writer);
  encode_numbers(row.leaving, writer);
  encode_moves(row, writer);
  if (row.round == 0) return;
  writer.unsigned_integer(row.round);
  writer.unsigned_integer(row.floor);
  if (row.ap_floor) writer.unsigned_integer(*row.ap_floor);
}

PartitionRow decode_row(MsgpackReader& reader) {
  PartitionRow row;
  size_t extra = reader.fields(kRowFields);
  row.changed = reader.unsigned_integer();
  for (const MemberNumber owner : decode_numbers(reader, limits::copies_max)) {
    row.slots.push_back({owner, 0, SlotStage::stable});
  }
  row.fallbacks = decode_numbers(reader, limits::members_max);
  row.leaving = decode_numbers(reader, limits::members_max);
  decode_moves(reader, &row);
  if (extra >= kPurgeFields) {
    extra -= kPurgeFields;
    row.round = reader.unsigned_integer();
    row.floor = reader.unsigned_integer();
    if (extra > 0) {
      --extra;
      row.ap_floor = reader.unsigned_integer();
    }
  }
  reader.skip(extra);
  return row;
}

void encode_counts(const std::vector<DataCentreCount>& counts, MsgpackWriter& writer) {
  writer.array(kCountNumbers * counts.size());
  for (const DataCentreCount& count : counts) {
    writer.text(count.dc);
    writer.unsigned_integer(count.copies);
  }
}

std::vector<DataCentreCount> decode_counts(MsgpackReader& reader) {
  std::vector<DataCentreCount> counts;
  const size_t numbers = reader.array(1, kCountNumbers * limits::copies_max);
  if (numbers % kCountNumbers != 0) reader.refuse();
  for (size_t i = 0; i < numbers / kCountNumbers && reader.ok(); ++i) {
    std::string dc(reader.text(limits::label_bytes_max));
    const auto copies = static_cast<uint8_t>(reader.unsigned_integer(limits::copies_max));
    counts.push_back({std::move(dc), copies});
  }
  return counts;
}

void encode_placement(const Placement& placement, MsgpackWriter& writer) {
  // Later fields are there as far as one of them says something.
  const size_t later = !placement.losses.empty()                ? 5
                       : placement.n_origin != NOrigin::unknown ? 4
                       : !placement.target_counts.empty()       ? 3
                       : placement.target_n != 0                ? 2
                                                                : size_t{placement.grows};
  writer.array(kPlacementFields + later);
  writer.unsigned_integer(placement.id);
  writer.unsigned_integer(placement.n);
  encode_counts(placement.counts, writer);
  writer.array(placement.table.size());
  for (const PartitionRow& row : placement.table) encode_row(row, writer);
  if (later >= 1) writer.boolean(placement.grows);
  if (later >= 2) writer.unsigned_integer(placement.target_n);
  if (later >= 3) encode_counts(placement.target_counts, writer);
  if (later >= 4) writer.unsigned_integer(static_cast<uint64_t>(placement.n_origin));
  if (later >= 5) writer.array(2 * placement.losses.size());
  for (const auto& [partition, epoch] : placement.losses) {
    writer.unsigned_integer(partition);
    writer.unsigned_integer(epoch);
  }
}

Placement decode_placement(MsgpackReader& reader) {
  Placement placement;
  size_t extra = reader.fields(kPlacementFields);
  placement.id = static_cast<PlacementId>(reader.unsigned_integer(UINT16_MAX));
  placement.n = static_cast<uint8_t>(reader.unsigned_integer(limits::copies_max));
  placement.counts = decode_counts(reader);
  const size_t rows = reader.array(1 + kRowFields, size_t{1} << limits::partition_bits_max);
  placement.table.reserve(rows);
  for (size_t i = 0; i < rows && reader.ok(); ++i) placement.table.push_back(decode_row(reader));
  if (extra > 0) {
    --extra;
    placement.grows = reader.boolean();
  }
  if (extra > 0) {
    --extra;
    placement.target_n = static_cast<uint8_t>(reader.unsigned_integer(limits::copies_max));
  }
  if (extra > 0) {
    --extra;
    placement.target_counts = decode_counts(reader);
  }
  if (extra > 0) {
    --extra;
    placement.n_origin =
        static_cast<NOrigin>(reader.unsigned_integer(static_cast<uint64_t>(NOrigin::automatic)));
  }
  if (extra > 0) {
    --extra;
    const size_t numbers = reader.array(1, 2 * rows);
    if (numbers % 2 != 0) reader.refuse();
    for (size_t i = 0; i < numbers / 2 && reader.ok(); ++i) {
      const auto partition = static_cast<PartitionId>(reader.unsigned_integer(UINT32_MAX));
      placement.losses[partition] = reader.unsigned_integer();
    }
  }
  reader.skip(extra);
  return placement;
}

uint64_t transaction_flags(const Keyspace& keyspace) {
  if (keyspace.kind != KeyspaceKind::cp) return 0;
  return keyspace.old_transaction_flags.value_or(kTransactionFlags);
}

void encode_by_dc(std::optional<Quorum> quorum, MsgpackWriter& writer) {
  writer.unsigned_integer(static_cast<uint64_t>(quorum.value_or(Quorum::keyspace)));
}

/// Where a later version has another kind of quorum, the number counts.
std::optional<Quorum> decode_by_dc(MsgpackReader& reader) {
  const auto quorum = static_cast<Quorum>(reader.unsigned_integer(UINT8_MAX));
  return quorum == Quorum::local || quorum == Quorum::each ? std::optional(quorum) : std::nullopt;
}

void encode_pending(const PendingQuorums& pending, MsgpackWriter& writer) {
  writer.array(kPendingFields);
  writer.array(2 * pending.earlier.size());
  for (const PendingQuorums::EarlierW& w : pending.earlier) {
    writer.unsigned_integer(w.lacking);
    encode_by_dc(w.by_dc, writer);
  }
  writer.boolean(pending.awaits_hints);
  const QuorumSetting r = pending.r.value_or(QuorumSetting());
  writer.unsigned_integer(r.number);
  encode_by_dc(r.by_dc, writer);
}

PendingQuorums decode_pending(MsgpackReader& reader) {
  PendingQuorums pending;
  const size_t extra = reader.fields(kPendingFields);
  const auto read_count = [&reader] {
    return static_cast<uint8_t>(reader.unsigned_integer(limits::copies_max));
  };
  const size_t numbers = reader.array(1, 2 * PendingQuorums::kEarlierMax);
  if (numbers % 2 != 0) reader.refuse();
  for (size_t i = 0; i < numbers / 2; ++i)
    pending.earlier.push_back({read_count(), decode_by_dc(reader)});
  pending.awaits_hints = reader.boolean();
  if (const QuorumSetting r{read_count(), decode_by_dc(reader)}; r.number != 0) pending.r = r;
  reader.skip(extra);
  return pending;
}

void encode_keyspace(const Keyspace& keyspace, MsgpackWriter& writer) {
  const bool has_limit = keyspace.bytes_max != 0 || keyspace.pending;
  const bool has_groups = keyspace.groups.any() || has_limit;
  const bool has_targets = keyspace.target_r != 0 || keyspace.target_w != 0 || has_groups;
  const bool has_quorums = keyspace.r_quorum || keyspace.w_quorum || has_targets;
  writer.array(kKeyspaceFields + (has_quorums ? kQuorumFields : 0) +
               (has_targets ? kTargetFields : 0) + (has_groups ? kGroupFields : 0) +
               (has_limit ? 1 : 0) + (keyspace.pending ? 1 : 0));
  writer.unsigned_integer(keyspace.id);
  writer.text(keyspace.name);
  writer.unsigned_integer(static_cast<uint64_t>(keyspace.kind));
  writer.unsigned_integer(keyspace.placement);
  writer.unsigned_integer(keyspace.r);
  writer.unsigned_integer(keyspace.w);
  writer.unsigned_integer(
      (keyspace.strict ? kStrictFlag : 0) | (keyspace.last_write_wins ? kLastWriteWinsFlag : 0) |
      (keyspace.is_read_only ? kReadOnlyFlag : 0) | (keyspace.is_protected ? kProtectedFlag : 0) |
      (keyspace.has_loss ? kLossFlag : 0) | transaction_flags(keyspace));
  writer.integer(keyspace.ttl.count());
  writer.unsigned_integer(keyspace.created);
  if (!has_quorums) return;
  encode_by_dc(keyspace.r_quorum, writer);
  encode_by_dc(keyspace.w_quorum, writer);
  if (!has_targets) return;
  writer.unsigned_integer(keyspace.target_r);
  writer.unsigned_integer(keyspace.target_w);
  if (!has_groups) return;
  writer.bytes(keyspace.groups.separator);
  writer.unsigned_integer(keyspace.groups.fields);
  if (has_limit) writer.unsigned_integer(keyspace.bytes_max);
  if (keyspace.pending) encode_pending(*keyspace.pending, writer);
}

Keyspace decode_keyspace(MsgpackReader& reader) {
  Keyspace keyspace;
  size_t extra = reader.fields(kKeyspaceFields);
  keyspace.id = static_cast<KeyspaceId>(reader.unsigned_integer(UINT32_MAX));
  keyspace.name = reader.text(limits::keyspace_name_bytes_max);
  keyspace.kind =
      static_cast<KeyspaceKind>(reader.unsigned_integer(static_cast<uint64_t>(KeyspaceKind::cp)));
  keyspace.placement = static_cast<PlacementId>(reader.unsigned_integer(UINT16_MAX));
  keyspace.r = static_cast<uint8_t>(reader.unsigned_integer(limits::copies_max));
  keyspace.w = static_cast<uint8_t>(reader.unsigned_integer(limits::copies_max));
  const uint64_t flags = reader.unsigned_integer();
  keyspace.strict = (flags & kStrictFlag) != 0;
  keyspace.last_write_wins = (flags & kLastWriteWinsFlag) != 0;
  keyspace.is_read_only = (flags & kReadOnlyFlag) != 0;
  keyspace.is_protected = (flags & kProtectedFlag) != 0;
  keyspace.has_loss = (flags & kLossFlag) != 0;
  const uint64_t stored = flags & (kTransactionFlags | kTransactionsEndFlag);
  if (stored != transaction_flags(keyspace))
    keyspace.old_transaction_flags = static_cast<uint8_t>(stored);
  keyspace.ttl = Duration(reader.integer());
  keyspace.created = reader.unsigned_integer();
  if (extra >= kQuorumFields) {
    extra -= kQuorumFields;
    keyspace.r_quorum = decode_by_dc(reader);
    keyspace.w_quorum = decode_by_dc(reader);
  }
  if (extra >= kTargetFields) {
    extra -= kTargetFields;
    keyspace.target_r = static_cast<uint8_t>(reader.unsigned_integer(limits::copies_max));
    keyspace.target_w = static_cast<uint8_t>(reader.unsigned_integer(limits::copies_max));
  }
  if (extra >= kGroupFields) {
    extra -= kGroupFields;
    keyspace.groups.separator = reader.bytes(KeyGroups::kSeparatorBytesMax);
    keyspace.groups.fields = reader.unsigned_integer(KeyGroups::kFieldsMax);
    if (extra > 0) {
      --extra;
      keyspace.bytes_max = reader.unsigned_integer();
    }
    if (extra > 0) {
      --extra;
      keyspace.pending = decode_pending(reader);
    }
  }
  reader.skip(extra);
  return keyspace;
}

void encode_client(const ClientAccess& client, MsgpackWriter& writer) {
  writer.array(kClientFields);
  writer.text(client.name);
  writer.bytes(client.key);
  writer.unsigned_integer(static_cast<uint64_t>(client.role));
  writer.array(client.keyspaces.size());
  for (const std::string& keyspace : client.keyspaces) writer.text(keyspace);
}

ClientAccess decode_client(MsgpackReader& reader) {
  ClientAccess client;
  const size_t extra = reader.fields(kClientFields);
  client.name = reader.text(limits::keyspace_name_bytes_max);
  client.key = std::string(reader.bytes(ClientAccess::kKeyBytes));
  client.role =
      static_cast<ClientRole>(reader.unsigned_integer(static_cast<uint64_t>(ClientRole::monitor)));
  const size_t keyspaces = reader.array(1, limits::keyspaces_max);
  for (size_t i = 0; i < keyspaces && reader.ok(); ++i)
    client.keyspaces.emplace_back(reader.text(limits::keyspace_name_bytes_max));
  reader.skip(extra);
  return client;
}

template <typename T>
void encode_list(const std::vector<T>& list, void (*encode)(const T&, MsgpackWriter&),
                 MsgpackWriter& writer) {
  writer.array(list.size());
  for (const T& element : list) encode(element, writer);
}

template <typename T>
std::vector<T> decode_list(MsgpackReader& reader, T (*decode)(MsgpackReader&), size_t count_max) {
  const size_t count = reader.array(1, count_max);
  std::vector<T> list;
  for (size_t i = 0; i < count && reader.ok(); ++i) list.push_back(decode(reader));
  return list;
}

std::string encode_map_for(Release oldest_reader, const ClusterMap& map) {
  MsgpackWriter writer;
  // Later fields are there as far as one of them says something.
  const bool has_release = map.release != kUnrecordedRelease || map.downgrade != 0;
  const bool has_revoked = !map.revoked_keys.empty() || has_release;
  const bool has_paused = map.moves_paused || has_revoked;
  const bool has_dropped = !map.dropped.empty() || has_paused;
  const bool has_clients = !map.clients.empty() || has_dropped;
  writer.array(kMapFields + (has_clients ? 1 : 0) + (has_dropped ? 1 : 0) + (has_paused ? 1 : 0) +
               (has_revoked ? 1 : 0) + (has_release ? 1 : 0) + (map.downgrade != 0 ? 1 : 0));
  writer.unsigned_integer(oldest_reader >= 8 ? kMapFormatOfRelease8 : kMapFormatOfRelease7);
  encode_cluster_id(map.cluster, writer);
  writer.unsigned_integer(map.epoch);
  writer.unsigned_integer(map.partition_bits);
  encode_list(map.members, encode_member, writer);
  encode_numbers(map.voters, writer);
  encode_list(map.placements, encode_placement, writer);
  encode_list(map.keyspaces, encode_keyspace, writer);
  writer.text(map.reason);
  if (has_clients) encode_list(map.clients, encode_client, writer);
  if (!has_dropped) return writer.take();
  writer.array(map.dropped.size());
  for (const KeyspaceId id : map.dropped) writer.unsigned_integer(id);
  if (has_paused) writer.boolean(map.moves_paused);
  if (has_revoked) writer.array(map.revoked_keys.size());
  for (const uint64_t fingerprint : map.revoked_keys) writer.unsigned_integer(fingerprint);
  if (has_release) writer.unsigned_integer(map.release);
  if (map.downgrade != 0) writer.unsigned_integer(map.downgrade);
  return writer.take();
}

}  // namespace

std::string encode_map(const ClusterMap& map) {
  return encode_map_for(map.release_needed(), map);
}

std::string encode_map_for_commands(const ClusterMap& map) {
  return encode_map_for(map.release_of_fields(), map);
}

Result<ClusterMap> decode_map(BytesView bytes) {
  MsgpackReader reader(bytes);
  ClusterMap map;
  size_t extra = reader.fields(kMapFields);
  reader.format(kMapFormatOfRelease8);
  map.cluster = decode_cluster_id(reader);
  map.epoch = reader.unsigned_integer();
  map.partition_bits = static_cast<uint8_t>(reader.unsigned_integer(limits::partition_bits_max));
  map.members = decode_list(reader, decode_member, limits::members_max);
  map.voters = decode_numbers(reader, limits::voters_max);
  map.placements = decode_list(reader, decode_placement, limits::placements_max);
  map.keyspaces = decode_list(reader, decode_keyspace, limits::keyspaces_max);
  map.reason = reader.text(limits::reason_bytes_max);
  if (extra > 0) {
    --extra;
    map.clients = decode_list(reader, decode_client, limits::clients_max);
  }
  if (extra > 0) {
    --extra;
    const size_t count = reader.array(1, limits::dropped_keyspaces_max);
    for (size_t i = 0; i < count && reader.ok(); ++i)
      map.dropped.push_back(static_cast<KeyspaceId>(reader.unsigned_integer(UINT32_MAX)));
  }
  if (extra > 0) {
    --extra;
    map.moves_paused = reader.boolean();
  }
  if (extra > 0) {
    --extra;
    map.revoked_keys.resize(reader.array(1, ClusterMap::kRevokedKeysMax));
    for (uint64_t& fingerprint : map.revoked_keys) fingerprint = reader.unsigned_integer();
  }
  map.release = kUnrecordedRelease;
  if (extra > 0) {
    --extra;
    map.release = static_cast<Release>(reader.unsigned_integer(UINT8_MAX));
  }
  if (extra > 0) {
    --extra;
    map.downgrade = reader.unsigned_integer();
  }
  reader.skip(extra);
  KV_TRY(reader.finish("cluster map"));
  if (const Status status = check(map); !status) {
    return fail(ErrorKind::corrupt, status.error().what);
  }
  return map;
}

}  // namespace kv
