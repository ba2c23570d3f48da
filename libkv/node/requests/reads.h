// Reads of single keys: for coordinators, for repairs, for explain. What memory can answer is
// answered at once; what needs the disk comes later and holds nothing up.
//
//   slot       own data, joined with a hint that it still has from its time as a fallback
//   fallback   the hint
//   leaving    both
// Lives on the loop's thread.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "libkv/node/core/replica_core.h"
#include "libkv/node/formats/stored_hint.h"

namespace kv {

/// What a replica knows of one key, for kv-explain.
struct KeyFacts {
  Answer answer = Answer::ok;
  Epoch epoch = 0;
  PartitionKey partition;
  uint32_t leaf = 0;
  Standing standing;
  Round round = 0;
  bool refilling = false;
  std::optional<StoredRecord> own;
  FoundIn own_found_in = FoundIn::nowhere;
  int own_level = -1;  ///< Of the SSTable, where one answered.
  std::optional<StoredHint> hint;
};

class Reads {
 public:
  explicit Reads(ReplicaCore& core);
  Reads(const Reads&) = delete;
  Reads& operator=(const Reads&) = delete;

  void on(Asker asker, const msg::Read& request, Instant deadline);
  /// Tells whether this member has had a put, and refuses the put's earlier attempts from now on.
  void on(Asker asker, const msg::FindPut& request, Instant deadline);
  /// Own data only, as that is what trees compare.
  void on(Asker asker, const msg::Fetch& request, Instant deadline);
  void explain(KeyspaceId keyspace, const SharedBytes& key,
               std::function<void(const KeyFacts&)> done);

  /// Askers may have taken answers: reads go on that waited for that.
  void go_on();
  bool awaits_asker() const { return !awaiting_asker_.empty(); }

 private:
  struct ReadStep;
  struct FetchStep;
  // A read that has waited in one of these queues begins anew.
  using Queue = std::deque<std::shared_ptr<ReadStep>>;
  using LookedUp = std::function<void(const Result<Lookup>&)>;
  /// Calls `then` now, or when the disk has answered. busy: too many wait for it.
  template <typename Then>
  void look_up(const std::string& key, Then&& then);
  void look_up_on_disk(const std::string& key, LookedUp then);

  void begin_read(const std::shared_ptr<ReadStep>& step);
  void take_own(const std::shared_ptr<ReadStep>& step, const Result<Lookup>& found);
  void read_from_disk(const std::shared_ptr<ReadStep>& step);
  bool speaks_in_rounds(const Placed& placed) const;
  void read_hint(const std::shared_ptr<ReadStep>& step);
  void finish_read(const std::shared_ptr<ReadStep>& step);
  bool is_durable(const ReadStep& step) const;
  void tell_when_taken(const std::shared_ptr<ReadStep>& step, Answer answer);
  void wait_in(Queue& queue, const std::shared_ptr<ReadStep>& step);
  void tell_read(ReadStep& step, Answer answer);
  void tell_found(const ReadStep& step, Answer answer);
  void fetched_one(const std::shared_ptr<FetchStep>& step, size_t index,
                   const Result<Lookup>& found);
  void finish_fetch(const std::shared_ptr<FetchStep>& step);

  ReplicaCore& core_;
  size_t on_disk_ = 0;
  // Most reads are answered at once. They use these again, and allocate neither.
  std::shared_ptr<ReadStep> spare_step_;
  std::string key_;
  DiskReadLimit disk_;
  Queue awaiting_disk_;
  std::map<uint64_t, Queue> awaiting_asker_;  // Of large records, by the asker that takes none.
  std::shared_ptr<Reads*> self_;              // What the engine's completions look at.
};

}  // namespace kv
