// A replica's memory of puts, beside its records: the puts whose siblings it has dropped, and the
// attempts that it refuses.
//
// A put may come again: a message is delivered twice, or a coordinator asks whether the put was
// made before it makes it anew. The record shows that only while the sibling lives there. So the
// ids of dropped siblings stay known for a while. They are kept as 64-bit hashes, in two
// generations:
//
//   earlier  [ full              ]  since() ─▶ everything dropped from here on is known
//   present  [ filling ····      ]  full: it becomes the earlier one, which is forgotten
//
// In memory only: after a restart since() is the start. Bounded. Lives on the loop's thread.
#pragma once

#include <cstdint>
#include <set>
#include <unordered_map>
#include <utility>
#include <vector>

#include "libkv/base/bytes.h"
#include "libkv/base/environment.h"
#include "libkv/model/ids.h"
#include "libkv/model/version_vector.h"

namespace kv {

/// A put of a key, as a hash. Never 0.
uint64_t mark_of_put(KeyspaceId keyspace, BytesView key, const PutId& put);

/// A set of marks, by open addressing. Not thread-safe.
class MarkSet {
 public:
  void insert(uint64_t mark);
  bool contains(uint64_t mark) const;
  size_t size() const { return size_; }

 private:
  size_t place_of(uint64_t mark) const;
  void grow();
  std::vector<uint64_t> places_;  // 0: free.
  size_t size_ = 0;
};

class PutMemory {
 public:
  struct Bounds {
    size_t dropped_max = 1;  ///< Of a generation.
    size_t refused_max = 1;
  };
  /// The clock must outlive it.
  PutMemory(Clock& clock, const Bounds& bounds);

  void drop(uint64_t mark);
  bool has_dropped(uint64_t mark) const {
    return present_.contains(mark) || earlier_.contains(mark);
  }
  /// Every put dropped since then is known.
  Instant since() const { return since_; }

  /// Refuses the put's attempts up to this one, at least until `until`. Returns false if there are
  /// too many to note.
  bool refuse(uint64_t mark, Attempt attempt, Instant until);
  bool refuses(uint64_t mark, Attempt attempt) const;
  /// Notes that this try of the put is extended, and may mint until then. Returns the latest such
  /// moment of the other tries. The note is kept as long as the put's refusal.
  Instant note_extension(uint64_t mark, uint32_t try_number, Instant until);

 private:
  void forget_refused(Instant now);

  Clock& clock_;
  const Bounds bounds_;
  MarkSet present_, earlier_;
  Instant since_, present_since_;
  struct Refused {
    Attempt attempt = 0;
    Instant until{};
    uint32_t last_try = 0;  // The one that was noted last.
    Instant last_try_until{}, other_tries_until{};
  };
  std::unordered_map<uint64_t, Refused> refused_;           // Never iterated.
  std::set<std::pair<Instant, uint64_t>> refused_by_time_;  // Their marks.
};

}  // namespace kv
