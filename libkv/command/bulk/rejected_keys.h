// Finds the rejects of a stream whose retry would undo a later record. Pure. Not thread-safe.
#pragma once

#include <algorithm>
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
      : key(hash128(record.key)), place(at), has_context(record.context.has_value()) {
    const std::optional<LineSource> source = parse_source(record.source.value_or(""));
    if (!source) return;
    group = hash64(record.context.value_or(""), hash64(source->name));
    replaces = source->siblings == 1;
  }

  Hash128 key;
  uint64_t place;
  uint64_t group = 0;  ///< It is equal for the siblings that one read has printed.
  bool has_context;
  bool replaces = true;  ///< Its retry would replace the key's values, and not add to them.
};

/// A `Tag` tells the caller where it keeps a reject.
template <typename Tag>
class RejectedKeys {
 public:
  bool empty() const { return rejects_.empty(); }
  /// Returns true if the retry of a reject will replace the values of this key.
  bool will_replace(BytesView key) const {
    const auto [first, end] = rejects_.equal_range(hash128(key));
    return std::any_of(first, end, [](const auto& each) { return each.second.replaces; });
  }
  void add(const RecordOutline& record, Tag tag) {
    rejects_.emplace(record.key,
                     Reject{record.place, record.group, record.has_context, record.replaces, tag});
  }

  /// Returns the rejects that must be dropped, now that `stored` has been put in this mode.
  std::vector<Tag> take_obsolete(const RecordOutline& stored, PutMode mode) {
    std::vector<Tag> tags;
    for (auto [next, end] = rejects_.equal_range(stored.key);
         next != end && mode != PutMode::sibling;) {
      const auto each = next++;
      // Two puts with contexts are meant to become siblings.
      const bool is_concurrent = mode == PutMode::over_context && each->second.has_context;
      const bool is_its_sibling = !each->second.replaces && each->second.group == stored.group;
      if (each->second.place < stored.place && !is_concurrent && !is_its_sibling)
        tags.push_back(rejects_.extract(each).mapped().tag);
    }
    return tags;
  }

 private:
  struct Reject {
    uint64_t place, group;
    bool has_context, replaces;
    Tag tag;
  };
  std::multimap<Hash128, Reject> rejects_;
};

}  // namespace kv
