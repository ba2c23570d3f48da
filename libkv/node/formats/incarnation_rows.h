// The rows of a node's incarnation in its metadata (node/core/incarnation.h), each a decimal
// number.
#pragma once

#include <cstdint>
#include <optional>

#include "libkv/base/result.h"
#include "libkv/meta/meta_store.h"

namespace kv {

/// On disk: never change. The table, and its keys.
inline constexpr const char* kIncarnationTable = "incarnation";
inline constexpr const char* kIncarnationValue = "incarnation";
inline constexpr const char* kStartNumber = "start_number";
inline constexpr const char* kJudgedStart = "judged_start";
inline constexpr const char* kCleanAt = "clean_at";

/// A row that is not there is empty.
struct IncarnationRows {
  std::optional<uint64_t> value;
  std::optional<uint64_t> start_number;
  std::optional<uint64_t> judged_start;  ///< Written by versions before 0.3.0.
  std::optional<uint64_t> clean_at;      ///< The log's last sequence at a clean stop.
};

/// Errors: corrupt, the metadata's.
Result<IncarnationRows> read_incarnation(MetaStore& meta);

}  // namespace kv
