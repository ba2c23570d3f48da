#include "libkv/model/value_outline.h"

#include <utility>

#include "libkv/base/byte_coding.h"

namespace kv {

void outline_values(Record* record) {
  if (record->intent) {
    Intent outline = *record->intent;
    outline.change.reset();
    record->intent = SharedIntent(std::move(outline));
  }
  for (Sibling& sibling : record->siblings) {
    if (sibling.tombstone) continue;
    const Hash128 hash = hash128(sibling.value.view());
    std::string outline;
    append_word<uint64_t>(outline, sibling.value.size());
    append_word(outline, hash.high);
    append_word(outline, hash.low);
    sibling.value = SharedBytes(std::move(outline));
  }
}

uint64_t outlined_bytes(const Record& outlined) {
  uint64_t bytes = 0;
  for (const Sibling& sibling : outlined.siblings)
    bytes += ByteReader(sibling.value.view()).take_word<uint64_t>();
  return bytes;
}

}  // namespace kv
