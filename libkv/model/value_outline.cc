#include "libkv/model/value_outline.h"

#include <utility>

#include "libkv/base/byte_coding.h"

namespace kv {

SharedBytes outline_of(BytesView value) {
  const Hash128 hash = hash128(value);
  std::string outline;
  outline.reserve(3 * sizeof(uint64_t));
  append_word<uint64_t>(outline, value.size());
  append_word(outline, hash.high);
  append_word(outline, hash.low);
  return SharedBytes(std::move(outline));
}

void outline_values(Record* record) {
  if (record->intent) {
    Intent outline = *record->intent;
    outline.change.reset();
    record->intent = SharedIntent(std::move(outline));
  }
  for (Sibling& sibling : record->siblings)
    if (!sibling.tombstone) sibling.value = outline_of(sibling.value.view());
}

uint64_t outlined_bytes(BytesView outline) {
  return ByteReader(outline).take_word<uint64_t>();
}

uint64_t outlined_bytes(const Record& outlined) {
  uint64_t bytes = 0;
  for (const Sibling& sibling : outlined.siblings) bytes += outlined_bytes(sibling.value.view());
  return bytes;
}

}  // namespace kv
