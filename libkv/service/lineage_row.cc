#include "libkv/service/lineage_row.h"

#include "libkv/codec/msgpack_reader.h"
#include "libkv/codec/msgpack_writer.h"

namespace kv {

namespace {

constexpr const char* kOwnStartsTable = "own_starts";
constexpr const char* kLineageRow = "lineage";

Result<Lineage> decode_lineage(BytesView bytes) {
  MsgpackReader reader(bytes);
  const size_t extra = reader.fields(3);
  Lineage lineage;
  lineage.base = reader.unsigned_integer();
  lineage.judged = reader.unsigned_integer();
  lineage.starts.resize(reader.array() / 2);
  for (Lineage::Start& start : lineage.starts) {
    start.number = reader.unsigned_integer();
    start.name = reader.unsigned_integer();
  }
  reader.skip(extra);
  KV_TRY(reader.finish("metadata: the directory's starts"));
  return lineage;
}

}  // namespace

Result<Lineage> read_lineage(MetaStore& meta, Lineage first) {
  const auto row = meta.get(kOwnStartsTable, kLineageRow);
  if (row) return decode_lineage(*row);
  if (row.error().kind != ErrorKind::not_found) return fail(row.error());
  return first;
}

Result<Lineage> begin_start(MetaStore& meta, Lineage first, uint64_t name) {
  KV_ASSIGN(Lineage lineage, read_lineage(meta, std::move(first)));
  lineage.begin(name | 1);
  MetaTransaction rows;
  add_lineage_row(lineage, &rows);
  KV_TRY(meta.commit(rows));
  return lineage;
}

void add_lineage_row(const Lineage& lineage, MetaTransaction* rows) {
  MsgpackWriter writer;
  writer.array(3);
  writer.unsigned_integer(lineage.base);
  writer.unsigned_integer(lineage.judged);
  writer.array(2 * lineage.starts.size());
  for (const Lineage::Start& start : lineage.starts) {
    writer.unsigned_integer(start.number);
    writer.unsigned_integer(start.name);
  }
  rows->put(kOwnStartsTable, kLineageRow, writer.take());
}

}  // namespace kv
