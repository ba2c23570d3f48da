#include "libkv/storage/levels/manifest.h"

#include <cstdlib>

#include "libkv/base/byte_coding.h"
#include "libkv/base/hex.h"
#include "libkv/base/planted.h"
#include "libkv/meta/decimal_row.h"
#include "libkv/storage/durable_row.h"

namespace kv {

namespace {

constexpr uint64_t kManifestVersion = 1;
constexpr uint64_t kDropsVersion = 2;  // Who does not know of drops would show what they mask.
constexpr uint64_t kDropRowVersion = 1;

const std::string kTablesTable = "sstable";
const std::string kDropsTable = "range_drop";
const std::string kLogCuts = "log_cuts";

/// Of a table by its number, of a drop by its sequence.
std::string row_key(uint64_t number) {
  return hex_text(number);
}

}  // namespace

Result<ManifestState> Manifest::open(uint64_t new_secret) {
  ManifestState state;
  KV_ASSIGN(const auto version, read_decimal(meta_, kEngineTable, "format"));
  if (!version) {
    MetaTransaction first;
    first.put(kEngineTable, "format", std::to_string(kManifestVersion));
    first.put(kEngineTable, "log_secret", std::to_string(new_secret));
    first.put(kEngineTable, "flushed", "0");
    KV_TRY(meta_.commit(first));
    state.created = true;
    state.log_secret = new_secret;
    return state;
  }
  KV_TRY(read_numbers(&state));
  KV_ASSIGN(const auto rows, meta_.rows(kTablesTable));
  for (const MetaStore::Row& row : rows) {
    KV_ASSIGN(TableInfo info, table_of(row));
    state.tables.push_back(std::move(info));
  }
  KV_ASSIGN(const auto drops, meta_.rows(kDropsTable));
  for (const MetaStore::Row& row : drops) {
    KV_ASSIGN(RangeDrop drop, drop_of(row));
    state.drops.push_back(std::move(drop));
  }
  return state;
}

Result<ManifestSurvey> Manifest::survey(const std::function<void(const Error&)>& corrupt) {
  ManifestSurvey found;
  KV_ASSIGN(const auto rows, meta_.rows(kTablesTable));
  KV_ASSIGN(const auto marks, meta_.rows(kEngineTable));
  KV_ASSIGN(const auto drops, meta_.rows(kDropsTable));
  if (rows.empty() && marks.empty()) return fail(ErrorKind::not_found, "manifest: there is none");
  const auto judge = [&corrupt](const Error& error) {
    if (error.kind == ErrorKind::corrupt) corrupt(error);
    return error.kind == ErrorKind::corrupt;
  };
  const Status numbers = read_numbers(&found.state);
  if (!numbers && !judge(numbers.error())) return fail(numbers.error());
  found.numbers_known = numbers.has_value();
  for (const MetaStore::Row& row : rows) {
    auto info = table_of(row);
    if (info) {
      found.state.tables.push_back(std::move(*info));
    } else if (!judge(info.error())) {
      return fail(info.error());
    }
  }
  for (const MetaStore::Row& row : drops) {
    auto drop = drop_of(row);
    if (drop) {
      found.state.drops.push_back(std::move(*drop));
    } else if (!judge(drop.error())) {
      return fail(drop.error());
    }
  }
  return found;
}

Status Manifest::read_numbers(ManifestState* state) {
  KV_ASSIGN(const auto version, read_decimal(meta_, kEngineTable, "format"));
  if (version && *version > kDropsVersion)
    return fail(ErrorKind::format, "manifest: format " + std::to_string(*version) + " is newer");
  KV_ASSIGN(const auto secret, read_decimal(meta_, kEngineTable, "log_secret"));
  KV_ASSIGN(const auto flushed, read_decimal(meta_, kEngineTable, "flushed"));
  KV_ASSIGN(const auto durable, read_decimal(meta_, kEngineTable, kDurableRow));
  KV_ASSIGN(state->clean, read_decimal(meta_, kEngineTable, "clean"));
  if (!secret || !flushed) return fail(ErrorKind::corrupt, "manifest: an engine row is missing");
  state->log_secret = *secret;
  state->flushed = *flushed;
  state->durable = durable.value_or(0);
  const auto cuts = meta_.get(kEngineTable, kLogCuts);
  if (!cuts && cuts.error().kind == ErrorKind::not_found) return {};
  if (!cuts) return fail(cuts.error());
  auto decoded = decode_log_cuts(*cuts);
  if (!decoded) return fail(decoded.error().kind, "manifest: " + decoded.error().what);
  state->log_cuts = std::move(*decoded);
  return {};
}

Result<TableInfo> Manifest::table_of(const MetaStore::Row& row) {
  auto info = decode_table_info(row.value);
  if (!info)
    return fail(info.error().kind, "manifest: table " + row.key + ": " + info.error().what);
  if (row.key != row_key(info->number))
    return fail(ErrorKind::corrupt, "manifest: table " + row.key + ": the row is of another table");
  return info;
}

Result<RangeDrop> Manifest::drop_of(const MetaStore::Row& row) {
  const std::string name = "manifest: drop " + row.key + ": ";
  ByteReader reader(row.value);
  const uint64_t version = reader.take_varint();
  if (reader.ok() && version > kDropRowVersion)
    return fail(ErrorKind::format, name + "row version " + std::to_string(version) + " is newer");
  auto range = decode_key_range(reader.rest());
  if (!reader.ok() || !range) return fail(ErrorKind::corrupt, name + "the row does not parse");
  char* end = nullptr;
  const Sequence sequence = std::strtoull(row.key.c_str(), &end, 16);
  if (row.key != row_key(sequence) || sequence == 0)
    return fail(ErrorKind::corrupt, name + "the key is not a sequence");
  return RangeDrop{std::move(*range), sequence};
}

Status Manifest::commit(const ManifestChange& change) {
  MetaTransaction transaction;
  add_to(transaction, change);
  if (durable_ != nullptr && !KV_PLANTED(forget_what_was_durable))
    add_durable_row(durable_->load(), &transaction);
  add_log_cuts_to(transaction);
  return meta_.commit(transaction);
}

void Manifest::add_log_cuts_to(MetaTransaction& transaction) const {
  if (!log_cuts_.empty() && !KV_PLANTED(forget_log_cuts))
    transaction.put(kEngineTable, kLogCuts, encode_log_cuts(log_cuts_));
}

void Manifest::add_to(MetaTransaction& transaction, const ManifestChange& change) {
  if (change.flushed) transaction.put(kEngineTable, "flushed", std::to_string(*change.flushed));
  for (const uint64_t removed : change.removed) transaction.remove(kTablesTable, row_key(removed));
  for (const TableInfo& added : change.added)
    transaction.put(kTablesTable, row_key(added.number), encode_table_info(added));
  if (!change.drops_added.empty())
    transaction.put(kEngineTable, "format", std::to_string(kDropsVersion));
  for (const RangeDrop& drop : change.drops_added) {
    std::string row;
    append_varint(row, kDropRowVersion);
    transaction.put(kDropsTable, row_key(drop.sequence), row + encode_key_range(drop.range));
  }
  for (const Sequence removed : change.drops_removed)
    transaction.remove(kDropsTable, row_key(removed));
}

Status Manifest::set_clean(Sequence last_sequence) {
  MetaTransaction transaction;
  transaction.put(kEngineTable, "clean", std::to_string(last_sequence));
  return meta_.commit(transaction);
}

Status Manifest::begin_life(Sequence durable) {
  MetaTransaction transaction;
  if (!KV_PLANTED(keep_clean_flag)) transaction.remove(kEngineTable, "clean");
  add_log_cuts_to(transaction);
  if (!KV_PLANTED(forget_what_was_durable)) add_durable_row(durable, &transaction);
  return meta_.commit(transaction);
}

}  // namespace kv
