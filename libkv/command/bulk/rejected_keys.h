// Finds the rejects of a stream whose retry would undo a later record. Pure. Not thread-safe.
#pragma once

#include <map>
#include <vector>

#include "libkv/base/hash.h"
#include "libkv/cli/line_source.h"
#include "libkv/cli/record.h"
#include "libkv/protocol/messages/client_messages.h"

namespace kv {

/// RejectedKeys needs only these facts about a record. `place` is its position in the stream.
struct RecordOutline {
  RecordOutline(const KeyValue& record, uint64_t at)
      : key(hash128(record.key)),
        place(at),
        has_context(record.context.has_value()),
        is_sibling(parse_source(record.source.value_or("")).value_or(LineSource()).siblings != 1) {}

  Hash128 key;
  uint64_t place;
  bool has_context;
  bool is_sibling;  ///< Its line is one of several for its key.
};

/// The reason for rejecting a sibling if RejectedKeys::contains() its key.
inline constexpr const char* kBehindRejectText =
    "an earlier line of its key was rejected, and its retry would replace this one";

/// A `Tag` tells the caller where it keeps a reject.
template <typename Tag>
class RejectedKeys {
 public:
  bool empty() const { return rejects_.empty(); }
  /// Returns true if the retry of a reject will replace the values of this record's key.
  bool contains(const RecordOutline& record) const { return rejects_.contains(record.key); }
  /// The record must have the source of its rejected line (source_for_retry()).
  void add(const RecordOutline& record, Tag tag) {
    // The retry of a sibling only adds it.
    if (!record.is_sibling)
      rejects_.emplace(record.key, Reject{record.place, record.has_context, tag});
  }

  /// Returns the rejects that must be dropped, now that `stored` has been put in this mode.
  std::vector<Tag> take_obsolete(const RecordOutline& stored, PutMode mode) {
    std::vector<Tag> tags;
    for (auto [next, end] = rejects_.equal_range(stored.key);
         next != end && mode != PutMode::sibling;) {
      const auto each = next++;
      // Two puts with contexts are meant to become siblings.
      const bool is_concurrent = mode == PutMode::over_context && each->second.has_context;
      if (each->second.place < stored.place && !is_concurrent)
        tags.push_back(rejects_.extract(each).mapped().tag);
    }
    return tags;
  }

 private:
  struct Reject {
    uint64_t place;
    bool has_context;
    Tag tag;
  };
  std::multimap<Hash128, Reject> rejects_;
};

}  // namespace kv
