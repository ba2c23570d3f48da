#include "libkv/gateway/redis/commands/stored_value.h"

#include <array>
#include <optional>

#include "libkv/base/byte_coding.h"

namespace kv::redis {

namespace {

constexpr char kStringTag = 's', kHashTag = 'h', kSetTag = 'u', kSortedSetTag = 'z', kListTag = 'l';

std::string begin_value(char tag, size_t stored_bytes) {
  std::string stored;
  stored.reserve(stored_bytes);
  stored.append(kReservedPrefix).push_back(tag);
  return stored;
}

/// Returns all that precedes the elements of a set, sorted set or list.
std::string begin_elements(char tag, size_t stored_bytes) {
  std::string stored = begin_value(kHashTag, stored_bytes);
  append_sized(stored, begin_value(tag, 0));
  append_varint(stored, stored_bytes - kHeaderBytesMax);
  return stored;
}

// Each of these reads one element. It returns false if encode_value() cannot have written that.

bool take_element(ByteReader& reader, Hash* hash) {
  const BytesView field = reader.take_sized();
  hash->set(field, reader.take_sized());
  return true;
}

bool take_element(ByteReader& reader, Set* set) {
  const BytesView member = reader.take_sized();
  if (set->size() > 0 && member <= *set->members().rbegin()) return false;
  set->insert(member);
  return true;
}

bool take_element(ByteReader& reader, SortedSet* set) {
  const auto score = reader.take_word<double>();
  return set->append(reader.take_sized(), score);
}

bool take_element(ByteReader& reader, List* list) {
  list->insert(list->size(), reader.take_sized());
  return true;
}

template <typename Collection>
std::optional<Value> decode_elements(BytesView elements) {
  Collection collection;
  for (ByteReader reader(elements); !reader.at_end();)
    if (!take_element(reader, &collection) || !reader.ok()) return std::nullopt;
  return collection;
}

/// Returns nothing unless these fields of a hash are a set, sorted set or list.
std::optional<Value> decode_reserved_field(BytesView fields) {
  ByteReader reader(fields);
  const BytesView field = reader.take_sized();
  const BytesView elements = reader.take_sized();
  if (!reader.ok() || !reader.at_end() || !is_reserved_field(field) || elements.empty())
    return std::nullopt;
  if (field.back() == kSetTag) return decode_elements<Set>(elements);
  if (field.back() == kSortedSetTag) return decode_elements<SortedSet>(elements);
  if (field.back() == kListTag) return decode_elements<List>(elements);
  return std::nullopt;
}

}  // namespace

size_t stored_bytes_of_string(BytesView text) {
  return text.size() + (text.starts_with(kReservedPrefix) ? kTagBytes : 0);
}

std::string encode_value(const Value& value) {
  std::string stored;
  if (const auto* text = std::get_if<std::string>(&value)) {
    stored = text->starts_with(kReservedPrefix) ? begin_value(kStringTag, 0) + *text : *text;
  } else if (const auto* hash = std::get_if<Hash>(&value)) {
    stored = begin_value(kHashTag, hash->stored_bytes());
    for (const auto& [field, bytes] : hash->fields()) {
      if (is_reserved_field(field)) {
        // A field that occurs twice has its last value, and is never the only one.
        append_sized(stored, field);
        append_sized(stored, "");
      }
      append_sized(stored, field);
      append_sized(stored, bytes);
    }
  } else if (const auto* set = std::get_if<Set>(&value)) {
    stored = begin_elements(kSetTag, set->stored_bytes());
    for (const std::string& member : set->members()) append_sized(stored, member);
  } else if (const auto* sorted = std::get_if<SortedSet>(&value)) {
    stored = begin_elements(kSortedSetTag, sorted->stored_bytes());
    for (const SortedSet::Entry* entry : sorted->ranked()) {
      append_word(stored, entry->second);
      append_sized(stored, entry->first);
    }
  } else {
    const List& list = std::get<List>(value);
    stored = begin_elements(kListTag, list.stored_bytes());
    for (const std::string& element : list.elements()) append_sized(stored, element);
  }
  return stored;
}

Value decode_value(BytesView stored) {
  if (!stored.starts_with(kReservedPrefix) || stored.size() <= kTagBytes)
    return std::string(stored);
  const char tag = stored[kReservedPrefix.size()];
  if (tag == kStringTag) return std::string(stored.substr(kTagBytes));
  if (tag != kHashTag) return std::string(stored);
  if (auto collection = decode_reserved_field(stored.substr(kTagBytes)))
    return std::move(*collection);
  if (auto hash = decode_elements<Hash>(stored.substr(kTagBytes))) return std::move(*hash);
  return std::string(stored);
}

size_t stored_bytes_of(const Value& value) {
  return std::visit(
      []<typename Type>(const Type& held) -> size_t {
        if constexpr (std::is_same_v<Type, std::string>) return stored_bytes_of_string(held);
        if constexpr (requires { held.stored_bytes(); }) return held.stored_bytes();
        return 0;
      },
      value);
}

size_t decoded_bytes(const Value& value) {
  constexpr size_t kBytesForElement = 128;
  if (const auto* text = std::get_if<std::string>(&value)) return text->size();
  const auto of_collection = [](const auto& held) -> size_t {
    if constexpr (requires { held.stored_bytes(); })
      return held.stored_bytes() + held.size() * kBytesForElement;
    return 0;
  };
  return std::visit(of_collection, value);
}

const char* type_name(const Value& value) {
  constexpr std::array kNames = {"none", "string", "hash", "set", "zset", "list"};
  return kNames.at(value.index());
}

}  // namespace kv::redis
