#include "libkv/gateway/redis/stored_value.h"

#include <array>
#include <bit>

#include "libkv/base/byte_coding.h"

namespace kv::redis {

namespace {

/// No UTF-8 text begins with the byte 0xff.
constexpr BytesView kReservedPrefix = "\xffkv-redis";
constexpr size_t kTagBytes = kReservedPrefix.size() + 1;
constexpr char kHashTag = 'h', kStringTag = 's';

size_t sized_bytes(BytesView bytes) {
  return bytes.size() + (std::bit_width(bytes.size() | 1) + 6) / 7;
}

}  // namespace

const std::string* Hash::find(BytesView field) const {
  const auto found = index_.find(field);
  return found == index_.end() ? nullptr : &found->second->second;
}

bool Hash::set(BytesView field, BytesView value) {
  field_bytes_ += stored_bytes_of(field, value);
  if (const auto found = index_.find(field); found != index_.end()) {
    field_bytes_ -= stored_bytes_of(field, found->second->second);
    found->second->second = value;
    return false;
  }
  const auto added = fields_.emplace(fields_.end(), field, value);
  index_.emplace(added->first, added);
  return true;
}

bool Hash::erase(BytesView field) {
  const auto entry = index_.extract(field);
  if (!entry) return false;
  field_bytes_ -= stored_bytes_of(field, entry.mapped()->second);
  fields_.erase(entry.mapped());
  return true;
}

size_t Hash::stored_bytes() const {
  return kTagBytes + field_bytes_;
}

size_t Hash::stored_bytes_of(BytesView field, BytesView value) {
  return sized_bytes(field) + sized_bytes(value);
}

size_t stored_bytes_of_string(BytesView text) {
  return text.size() + (text.starts_with(kReservedPrefix) ? kTagBytes : 0);
}

std::string encode_value(const Value& value) {
  const auto* text = std::get_if<std::string>(&value);
  if (text != nullptr && !text->starts_with(kReservedPrefix)) return *text;
  std::string stored = std::string(kReservedPrefix) + (text != nullptr ? kStringTag : kHashTag);
  if (text != nullptr) return stored + *text;
  for (const auto& [field, bytes] : std::get<Hash>(value).fields()) {
    append_sized(stored, field);
    append_sized(stored, bytes);
  }
  return stored;
}

Value decode_value(BytesView stored) {
  if (!stored.starts_with(kReservedPrefix) || stored.size() <= kTagBytes)
    return std::string(stored);
  const char tag = stored[kReservedPrefix.size()];
  if (tag == kStringTag) return std::string(stored.substr(kTagBytes));
  Hash hash;
  ByteReader reader(stored.substr(kTagBytes));
  while (tag == kHashTag && !reader.at_end()) {
    const BytesView field = reader.take_sized();
    hash.set(field, reader.take_sized());
  }
  if (tag != kHashTag || !reader.ok()) return std::string(stored);
  return hash;
}

const char* type_name(const Value& value) {
  constexpr std::array<const char*, 3> kNames = {"none", "string", "hash"};
  return kNames.at(value.index());
}

}  // namespace kv::redis
