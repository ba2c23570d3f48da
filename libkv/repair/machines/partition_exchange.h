// One exchange of anti-entropy. It makes two replicas of a partition equal, and moves only what
// differs. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "libkv/repair/machines/register_choice.h"
#include "libkv/repair/machines/table_copy.h"

namespace kv {

struct ExchangeSettings {
  uint32_t keys_per_page = 1000;
  uint32_t records_per_fetch = 64;
  size_t doubted_max = 64;  ///< Leaves that puts on their way may make differ.
  /// The own replica gets a table copy if it lacks so many keys, and half of them. It resumes one
  /// if it lacks an eighth.
  uint64_t copy_from = 256;
  uint32_t records_per_copied_page = 16'384;  ///< 0: partitions are not copied as tables.
  /// A listing of keys reads at most so much, so that its time does not grow with the partition.
  uint64_t walk_bytes_max = 32U << 20;
};

struct ExchangePlan {
  PartitionKey partition;
  MemberNumber own = 0, peer = 0;  ///< `own` is another member, too, where a fallback pays a debt.
  Epoch epoch = 0;
  PartitionSlots slots = {};
  ExchangeSettings settings = {};
  /// Neither replica is known to lack anything, so hashes of four bytes suffice. If they miss a
  /// difference, the next exchange finds it.
  bool shortens_hashes = false;
  /// To list keys, a kv-node walks over its whole replica, and puts on their way make leaves differ
  /// for a moment. So if only a few differ, this exchange just returns them.
  bool doubts_a_few = false;
  /// Those leaves, sorted, for a second look. REQUIRES: `shortens_hashes`.
  std::optional<std::vector<uint32_t>> suspected = {};
  /// The peer's kv-repair compares, too. Over a slow link, it fetches the own newer records itself.
  bool peer_compares = false;
  /// Where no majority holds a cp key, it is enough that the own replica gets the newest record.
  /// REQUIRES: if that has lost data, it takes part in no round until it has been compared after a
  /// change of the row.
  bool refills_without_rounds = false;
};

struct ExchangeResult {
  enum class Outcome : uint8_t {
    equal,     ///< Every record that differed when it was listed is durably merged at both.
    in_doubt,  ///< Only a few leaves differ (ExchangePlan::doubts_a_few).
    salvaged,  ///< A replica is damaged. All keys that both can read are equal.
    failed,    ///< An answer was late, a refusal, or corrupt.
  };
  /// The state that a replica has reported.
  struct Replica {
    bool refills = false;    ///< It lacks something that it once had.
    bool is_silent = false;  ///< It takes no part in rounds for cp keys.
    bool is_damaged = false;
    std::vector<msg::Gap> gaps = {};
  };

  Outcome outcome = Outcome::failed;
  Replica own, peer;
  std::vector<uint32_t> differing_leaves;  ///< With `in_doubt`.
  Moved moved;
  uint64_t records_copied = 0;  ///< Those of them that went into tables.
  /// The start of one of the two has no verdict. Its directory may yet be replaced unnoticed, so
  /// `equal` proves nothing.
  bool met_doubt = false;
  /// Records were left for the peer's kv-repair to fetch, so `equal` proves nothing.
  bool is_partial = false;
  /// The peer's disk is full, so `equal` means only that the own replica has all that the peer has.
  bool leaves_peer_behind = false;
  /// It has failed, but made all keys equal except cp keys that await a round.
  bool only_lacks_agreement = false;
  /// It has failed because the own replica's damage cannot be skipped, and the peer has none.
  bool cannot_skip_own_damage = false;

  /// The peer is damaged in, or has lost, a range in which the own replica is damaged.
  bool peer_lacks_own_damaged_range() const;
  /// The peer is damaged in a range that the own replica has lost or cannot read.
  bool peer_is_damaged_in_own_gap() const;
};

/// Descends both Merkle trees to the leaves that differ, after a table copy if the own replica
/// lacks many keys. It then lists the keys of those leaves page by page, and merges the records
/// that differ.
Task<ExchangeResult> exchange_partition(Calls& calls, ExchangePace& pace, ExchangePlan plan);

}  // namespace kv
