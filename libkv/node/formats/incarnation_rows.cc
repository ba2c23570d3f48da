#include "libkv/node/formats/incarnation_rows.h"

#include "libkv/meta/decimal_row.h"

namespace kv {

Result<IncarnationRows> read_incarnation(MetaStore& meta) {
  IncarnationRows rows;
  KV_ASSIGN(rows.value, read_decimal(meta, kIncarnationTable, kIncarnationValue));
  KV_ASSIGN(rows.start_number, read_decimal(meta, kIncarnationTable, kStartNumber));
  KV_ASSIGN(rows.judged_start, read_decimal(meta, kIncarnationTable, kJudgedStart));
  KV_ASSIGN(rows.clean_at, read_decimal(meta, kIncarnationTable, kCleanAt));
  return rows;
}

}  // namespace kv
