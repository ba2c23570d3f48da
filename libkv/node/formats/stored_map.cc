#include "libkv/node/formats/stored_map.h"

#include <utility>

#include "libkv/codec/map_codec.h"

namespace kv {

namespace {

constexpr const char* kMapTable = "map";
constexpr const char* kRow = "newest";

}  // namespace

Result<MapPointer> read_stored_map(MetaStore& meta) {
  const auto row = meta.get(kMapTable, kRow);
  if (!row && row.error().kind == ErrorKind::not_found) return MapPointer();
  if (!row) return fail(row.error());
  KV_ASSIGN(ClusterMap map, decode_map(*row));
  return std::make_shared<const ClusterMap>(std::move(map));
}

void add_map_row(const ClusterMap& map, MetaTransaction* rows) {
  rows->put(kMapTable, kRow, encode_map(map));
}

}  // namespace kv
