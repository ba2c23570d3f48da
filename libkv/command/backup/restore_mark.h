// The mark by which the cluster map shows that kv-restore has not finished a keyspace. Pure.
#pragma once

#include <cstdint>
#include <string>

#include "libkv/model/keyspace.h"

namespace kv {

/// A size limit that refuses nothing. A keyspace has it until all its keys are restored, and then
/// gets the backup's limit, which the keys may exceed. In the map and in backups: never change.
inline constexpr uint64_t kRestoringBytesMax = uint64_t{1} << 56;

inline bool is_being_restored(const Keyspace* keyspace) {
  return keyspace != nullptr && keyspace->bytes_max == kRestoringBytesMax;
}

/// Returns the size limit that an admin has chosen, or 0 if there is none.
inline uint64_t chosen_bytes_max(const Keyspace* keyspace) {
  return keyspace == nullptr || is_being_restored(keyspace) ? 0 : keyspace->bytes_max;
}

inline std::string unfinished_restore_text(const std::string& name) {
  return "the restore of keyspace " + name +
         " is unfinished, so keys may be missing: let kv-restore finish or repeat it, or accept "
         "the keys as they are by setting a size limit (0 for none) with kv-keyspace alter " +
         name + " --bytes-max SIZE";
}

}  // namespace kv
