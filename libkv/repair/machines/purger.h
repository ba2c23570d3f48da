// Leads purges: deleted and expired records leave the disks once every copy agrees that they are
// dead, and nothing older can come back. Clocks decide only when a value expires.
//
//   looking     each kv-node says where much is dead
//   listing     all slots list their dead records, after their logs are synced; those that all have
//               with the same digest are agreed
//   raising     a map change raises the rounds of these partitions: records that are read from now
//               on carry the new round
//   draining    until all slots, successors, fallbacks and leaving members hold that map, and no
//               hint for the partition
//   closing     a map change makes the round the floor: records that were read before are refused
//   dropping    each slot drops the agreed records that are still the same
//
// Long clocks are listed, agreed and trimmed alike (model/clock_trim.h).
//
// Walks and drops give way to clients (pace.h), unless records die faster than they are purged.
//
// Two map changes serve many partitions. A partition whose row has changed since its records were
// listed begins anew another time, and so does all where the leader dies: members keep no state of
// a purge, and the map has all that must last. A member that is down holds it up.
//
// The kv-repair that leads moves leads this (repair/machines/mover.h); two would do no harm. Pure.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "libkv/model/transfers.h"
#include "libkv/repair/machines/repair_actions.h"
#include "libkv/ring/map_change.h"
#include "libkv/ring/view.h"

namespace kv {

class Purger {
 public:
  struct Settings {
    Duration interval = 10s;  ///< Between looks.
    Duration answer_timeout = 30s;
    Duration retry_interval = 500ms;       ///< While it waits for members, or a map.
    Duration run_max = 2min;               ///< Then partitions that are not ready are left.
    size_t partitions_max = 256;           ///< At a time.
    size_t records_max = 400'000;          ///< The same, about.
    size_t lists_at_once = 2;              ///< Partitions that are walked over.
    size_t keys_per_page = 250;            ///< A kv-node serves no client while it drops them.
    uint64_t walk_bytes_max = 256u << 20;  ///< Of one partition in one run.
    bool always_leads = false;  ///< For the simulator, which shows that several leaders do no harm.
  };
  Purger(MemberNumber self, RepairRequestIds ids, const Settings& settings)
      : self_(self), ids_(ids), settings_(settings) {}

  void on_view(const View& view, Instant now, RepairActions* actions);
  void on_tick(Instant now, RepairActions* actions);
  void on_transfers(const Transfers& transfers);
  void on_status(const msg::PurgeStatusTold& told, Instant now, RepairActions* actions);
  void on_keys(msg::LeafKeysTold told, Instant now, RepairActions* actions);
  void on_proposed(const msg::Proposed& proposed, Instant now);
  void on_done(const msg::Done& done, Instant now, RepairActions* actions);
  Instant next_wake() const { return wake_; }

  /// Returns true from the choice of partitions until their records are dropped.
  bool is_purging() const { return phase_ != Phase::resting && phase_ != Phase::looking; }
  /// Records that every slot was asked to drop or trim.
  uint64_t purged() const { return purged_; }
  /// Members without which some of what is dead could not be purged.
  const std::set<MemberNumber>& waits_for() const { return waits_for_; }

 private:
  enum class Phase { resting, looking, listing, raising, draining, closing, dropping };
  using Name = std::pair<KeyspaceId, std::string>;
  struct Run {
    Epoch changed = 0;  ///< Its row, when it was listed.
    Round round = 0;    ///< That this purge raises it to.
    size_t lists_missing = 0;
    std::optional<std::vector<msg::KeyDigest>> agreed;  ///< By all who have listed so far.
    /// Where the shortest list ends, unless all have reached the partition's end.
    std::optional<Name> end = {};
  };
  struct Page {
    msg::Purge purge;
    std::vector<MemberNumber> holders;
  };
  struct Question {
    MemberNumber member = 0;
    PartitionKey partition;
    Epoch epoch = 0;
  };

  void look(Instant now, RepairActions* actions);
  void ask_all(Instant now, RepairActions* actions);
  void choose(Instant now, RepairActions* actions);
  bool is_whole(const PartitionRow& row);
  void list_more(Instant now, RepairActions* actions);
  void begin_step(Phase phase, Instant now, RepairActions* actions);
  void propose(Instant now, RepairActions* actions);
  PurgeStep step_left() const;
  void go_on(Instant now, RepairActions* actions);
  void judge_drained(Instant now, RepairActions* actions);
  bool is_drained(const PartitionKey& partition, const PartitionRow& row) const;
  void move_cursor(const PartitionKey& partition, const Run& run);
  void drop(Instant now, RepairActions* actions);
  void drop_more(Instant now, RepairActions* actions);
  void skip_pages_of_the_silent();
  bool gives_way(Instant now);
  void rest(Instant now, Duration pause);

  const MemberNumber self_;
  RepairRequestIds ids_;
  const Settings settings_;
  View view_;
  Phase phase_ = Phase::resting;
  Instant wake_{};
  Instant run_until_{};
  std::map<msg::RequestId, Question> asked_;
  std::map<MemberNumber, msg::PurgeStatusTold> words_;
  std::map<PartitionKey, Run> runs_;
  std::deque<PartitionKey> to_list_;
  std::map<PartitionKey, Name> cursors_;  // Where the next run goes on in a large partition.
  msg::RequestId proposal_ = 0;
  std::deque<Page> to_drop_;
  Instant step_began_{};  // The walks or drops that are under way.
  uint32_t clients_ = 0;  // The most that a kv-node has told of in this run.
  uint64_t backlog_ = 0;  // Dead records that this run leaves to later ones.
  bool falls_behind_ = false;
  std::set<MemberNumber> waits_for_;
  uint64_t purged_ = 0;
};

}  // namespace kv
