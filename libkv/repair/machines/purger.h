// Leads purges: deleted and expired records leave the disks once every copy agrees that they are
// dead, and nothing older can come back. Clocks decide only when a value expires.
//
//   looking     each kv-node says where much is dead
//   listing     all slots list their dead records, after their logs are synced; those that all have
//               with the same digest are agreed
//   stripping   only if a purge of all must wait: expired values become tombstones (purge_choice.h)
//   raising     a map change raises the rounds of these partitions: records that are read from now
//               on carry the new round
//   draining    until all slots, successors, fallbacks and leaving members hold that map, and no
//               hint for the partition
//   closing     a map change makes the round the floor: records that were read before are refused
//   dropping    each slot drops the agreed records that are still the same
//
// A member that half works must not keep expired values on the other disks. One that is up but
// silent or lossy counts as absent for a while. One with a full disk or a bad link lacks records,
// so those that only a majority lists are stripped; anti-entropy then brings it the tombstones.
//
// Long clocks are listed, agreed and trimmed alike (model/clock_trim.h).
//
// An expired cp value needs a round first (round_queue.h), and a later run purges its tombstone.
//
// Walks and drops give way to clients (pace.h), unless records die faster than they are purged, or
// a kv-node is short of space. Each member gets its own share of them at a time.
//
// Two map changes serve many partitions. A partition whose row has changed since its records were
// listed begins anew another time, and so does all where the leader dies: members keep no state of
// a purge, and the map has all that must last.
//
// The first kv-repairs that run share the partitions (PurgeShare). Two leaders of one partition
// would do no harm. Pure.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "libkv/base/limits.h"
#include "libkv/model/transfers.h"
#include "libkv/repair/machines/purge_choice.h"
#include "libkv/repair/machines/repair_actions.h"
#include "libkv/ring/map_change.h"
#include "libkv/ring/view.h"

namespace kv {

class Purger {
 public:
  struct Settings {
    Duration interval = 10s;  ///< Between looks.
    Duration answer_timeout = 30s;
    Duration retry_interval = 500ms;  ///< While it waits for members, or a map.
    Duration run_max = 2min;          ///< Then partitions that are not ready are left.
    size_t partitions_max = 256;      ///< At a time.
    size_t records_max = 400'000;     ///< The same, about.
    size_t lists_at_once = 2;         ///< Partitions that one member walks over.
    size_t steps_in_a_hurry =
        4;  ///< Multiplies that, and the one page that a member drops at a time.
    size_t rounds_waiting_max = 32'768;  ///< Then listing waits for the rounds of expired keys.
    size_t members_per_leader = 8;
    Duration record_age = limits::purge_age;  ///< Younger records are not listed.
    size_t keys_per_page = 250;               ///< A kv-node serves no client while it drops them.
    uint64_t walk_bytes_max = 256u << 20;     ///< Of one partition in one run.
    bool always_leads = false;  ///< For the simulator, which shows that several leaders do no harm.
  };
  Purger(MemberNumber self, RepairRequestIds ids, const Settings& settings)
      : self_(self), ids_(ids), settings_(settings) {}

  void on_view(const View& view, Instant now, RepairActions* actions);
  void on_tick(Instant now, RepairActions* actions);
  void on_transfers(const Transfers& transfers, Instant now);
  void on_status(const msg::PurgeStatusTold& told, Instant now, RepairActions* actions);
  void on_keys(msg::LeafKeysTold told, Instant now, RepairActions* actions);
  void on_proposed(const msg::Proposed& proposed, Instant now);
  void on_done(const msg::Done& done, Instant now, RepairActions* actions);
  Instant next_wake() const { return wake_; }
  /// Tells how many keys are in the RoundQueue.
  void note_rounds(size_t keys) { rounds_ = keys; }

  PurgeShare own_share() const;
  /// Purges all that is dead now, however little, in the partitions that this member leads.
  void purge_now(Instant now);
  /// Returns how many partitions that has still to go through.
  size_t asked_left() const;
  /// Returns what has kept it from purging all.
  const std::set<PurgeObstacle>& asked_obstacles() const { return asked_obstacles_; }
  /// Returns true if its work must not give way to clients.
  bool hurries() const { return falls_behind_ || is_urgent_ || passes_left_ > 0; }

  /// Returns true from the choice of partitions until their records are dropped.
  bool is_purging() const { return phase_ != Phase::resting && phase_ != Phase::looking; }
  /// Records that every slot was asked to drop or trim.
  uint64_t purged() const { return purged_; }
  /// Returns what keeps some dead records from being purged.
  const std::set<PurgeObstacle>& obstacles() const { return obstacles_; }

 private:
  enum class Phase { resting, looking, listing, stripping, raising, draining, closing, dropping };
  using Name = std::pair<KeyspaceId, std::string>;
  struct Run {
    Epoch changed = 0;  ///< Its row, when it was listed.
    Round round = 0;    ///< That this purge raises it to.
    PurgeChoice choice;
    size_t lists_missing = 0;
    std::optional<std::vector<msg::KeyDigest>> agreed = {};  ///< By all who have listed so far.
    /// Where the shortest list ends, unless all have reached the partition's end.
    std::optional<Name> end = {};
    msg::DeadRecords due = {};
    bool is_of_pass = false;
    std::vector<MemberNumber> full = {};  ///< The listers whose disk is full.
    // These two are kept until the last list has come.
    std::vector<msg::KeyDigest> owners_keys = {};  ///< The owners' lists together.
    std::set<Name> expiring = {};                  ///< The cp keys whose rounds are queued.
  };
  struct Cursor {
    Name after;
    msg::DeadRecords due;  ///< The walk goes on over the same keyspaces.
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

  bool is_present(MemberNumber member) const;
  bool can_spare_lossy(MemberNumber member, Instant now) const;
  void stop_waiting_for_absent(Instant now);
  void note_unanswered(Instant now);
  void look(Instant now, RepairActions* actions);
  void ask_all(Instant now, RepairActions* actions);
  void choose(Instant now, RepairActions* actions);
  std::vector<msg::DeadRecords> partitions_due() const;
  void advance_asked_pass(Instant now);
  void name_causes();
  void give_up_pass(Instant now);
  Duration pause_after_run() const;
  size_t steps_at_once() const;
  void list_more(Instant now, RepairActions* actions);
  void ask_for_lists(const PartitionKey& partition, Run* run, RepairActions* actions);
  void take_list(const Question& question, msg::LeafKeysTold told, Instant now,
                 RepairActions* actions);
  void strip_unagreed(const PartitionKey& partition, Run* run);
  void end_listing(Instant now, RepairActions* actions);
  void add_pages(const PartitionKey& partition, const std::vector<msg::KeyDigest>& keys,
                 const std::vector<MemberNumber>& holders);
  void begin_step(Phase phase, Instant now, RepairActions* actions);
  void propose(Instant now, RepairActions* actions);
  PurgeStep step_left() const;
  void go_on(Instant now, RepairActions* actions);
  void judge_drained(Instant now, RepairActions* actions);
  bool is_drained(const PartitionKey& partition, const Run& run) const;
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
  std::map<MemberNumber, Instant> silent_;  // They count as absent until then.
  std::map<MemberNumber, Instant> loss_debt_ends_;
  PurgeShare share_;
  PurgeStatuses words_, earlier_words_;  // The latter are those of the last look.
  std::map<PartitionKey, Run> runs_;
  std::deque<PartitionKey> to_list_;
  std::map<PartitionKey, Cursor> cursors_;  // Where the next run goes on in a large partition.
  msg::RequestId proposal_ = 0;
  std::deque<Page> to_drop_;
  Instant step_began_{};  // The walks or drops that are under way.
  uint32_t clients_ = 0;  // The most that a kv-node has told of in this run.
  uint64_t backlog_ = 0;  // Dead records that this run leaves to later ones.
  bool falls_behind_ = false, is_urgent_ = false;
  uint64_t taken_ = 0;       // The records of the last run.
  bool keep_dying_ = false;  // Many more have died during it.
  size_t rounds_ = 0;
  Instant rounds_until_{};  // Until then a look waits for the rounds of the last run.
  std::set<PurgeObstacle> obstacles_;
  bool is_unagreed_ = false;  // The last change of the map was not agreed.

  // purge_now() goes through all partitions twice. The second pass takes the records that were too
  // young for the first, and the tombstones that it made.
  int passes_left_ = 0;
  std::set<PartitionKey> pass_;
  std::optional<Instant> pass_at_;  // When the next pass begins.
  std::set<PurgeObstacle> asked_obstacles_;
  uint64_t purged_ = 0;
};

}  // namespace kv
