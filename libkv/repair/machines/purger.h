// Leads purges: deleted and expired records leave the disks once every replica agrees that they are
// dead, and nothing older can come back. Clocks decide only when a value expires. Purger::purge()
// has the order of the steps. Long clocks are listed, agreed and trimmed alike
// (model/clock_trim.h).
//
// An expired cp value needs a round first (round_queue.h), and a later purge drops its tombstone.
//
// Walks and drops give way to clients (pace.h), unless records die faster than they are purged, or
// a kv-node is short of space.
//
// Two changes of the map serve many partitions. A partition whose row has changed since its records
// were listed is left to a later purge, and so are all if the leader dies. Members keep no state of
// a purge, and the map has all that must last.
//
// The first kv-repairs that run share the partitions (PurgeShare). Two leaders of one partition
// would do no harm. Pure.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "libkv/base/limits.h"
#include "libkv/repair/machines/calls.h"
#include "libkv/repair/machines/dead_key_lists.h"
#include "libkv/repair/machines/silent_members.h"
#include "libkv/ring/map_change.h"

namespace kv {

class Purger {
 public:
  struct Settings {
    Duration interval = 10s;  ///< Between purges.
    Duration answer_timeout = 30s;
    Duration retry_interval = 500ms;  ///< While it waits for members, or a map.
    Duration run_max = 2min;          ///< The limits of the steps are fractions of this.
    size_t partitions_max = 256;      ///< In one purge.
    size_t records_max = 400'000;     ///< In one purge, about.
    size_t lists_at_once = 2;         ///< Partitions that one member walks over.
    /// This multiplies `lists_at_once`, and the one page that a member drops at a time.
    size_t steps_in_a_hurry = 4;
    size_t rounds_waiting_max = 32'768;  ///< Then listing waits for the rounds of expired keys.
    size_t members_per_leader = 8;
    Duration record_age = limits::purge_age;  ///< Younger records are not listed.
    size_t keys_per_page = 250;               ///< A kv-node serves no client while it drops them.
    uint64_t walk_bytes_max = 256U << 20;     ///< Of one partition in one purge.
    bool always_leads = false;  ///< For the simulator, which shows that several leaders do no harm.
  };
  /// `calls` must outlive it.
  Purger(MemberNumber self, Calls& calls, const Settings& settings)
      : self_(self), calls_(calls), settings_(settings) {}

  void on_view(const View& view);
  void on_transfers(const Transfers& transfers);
  /// Takes the number of keys in the RoundQueue.
  void note_rounds(size_t keys) { rounds_ = keys; }

  PurgeShare own_share() const;
  /// Purges all that is dead now, however little, in the partitions that this member leads.
  void purge_now();
  /// Returns how many partitions that has still to go through.
  size_t asked_left() const { return is_asked() ? std::max<size_t>(pass_.size(), 1) : 0; }
  /// Returns what has kept it from purging all.
  const std::set<PurgeObstacle>& asked_obstacles() const { return asked_obstacles_; }
  /// Returns true if its work must not give way to clients.
  bool hurries() const { return falls_behind_ || is_urgent_ || is_asked(); }

  /// Returns true from the choice of partitions until their records are dropped.
  bool is_purging() const { return is_purging_; }
  /// Returns the number of records that every slot was asked to drop or trim.
  uint64_t purged() const { return purged_; }
  /// Returns what keeps some dead records from being purged.
  const std::set<PurgeObstacle>& obstacles() const { return obstacles_; }

 private:
  /// A partition of the present purge.
  struct Part {
    msg::DeadRecords due;
    PurgeChoice choice;
    Epoch changed = 0;  ///< The epoch of its row when it was chosen.
    Round round = 0;    ///< This purge raises the partition to this round.
    bool is_of_pass = false;
    std::vector<msg::KeyDigest> to_drop = {};
    std::optional<KeyPosition> end = {};  ///< As in DeadKeyVerdict.
  };
  using Parts = std::list<Part>;
  struct Cursor {
    KeyPosition after;
    msg::DeadRecords due;  ///< The walk goes on over the same keyspaces.
  };
  struct Page {
    msg::Purge purge;
    std::vector<MemberNumber> holders;
  };
  using Pages = std::list<Page>;
  enum class MapChange : uint8_t { raise_rounds, raise_floors };

  Task<> run();
  Task<> purge();
  Task<> purge_all();
  Task<> make_pass();
  bool is_asked() const { return purge_all_ && !purge_all_->is_done(); }
  void end_purge_all();

  template <typename Request>
  Task<typename Request::Told> ask(MemberNumber member, Request request);
  Task<PurgeStatuses> ask_for_statuses(bool is_draining);
  std::vector<msg::DeadRecords> partitions_due(const PurgeStatuses& statuses) const;
  Parts choose(PurgeStatuses statuses);
  void name_causes(const PurgeStatuses& statuses);

  Task<Parts> list_dead_records(Parts unlisted, Pages* strips);
  Task<bool> list_partition(Part& part, Pages* strips);
  void queue_rounds(const Part& part, std::vector<DeadKeyList>* lists);
  void move_cursor(const Part& part);

  bool has_changed(const Part& part, bool may_be_raised) const;
  void forget_changed(Parts* parts, bool may_be_raised) const;
  PurgeStep step_left(MapChange change, Parts* parts) const;
  Task<> propose(PurgeStep step, std::optional<Answer>* answer);
  Task<bool> change_map(MapChange change, Parts* parts);
  Task<> drain(Parts* parts);
  bool is_drained(const Part& part, const PurgeStatuses& statuses) const;

  void add_pages(const PartitionKey& partition, const std::vector<msg::KeyDigest>& keys,
                 const std::vector<MemberNumber>& holders, Pages* pages) const;
  Task<> send_pages(Pages pages, uint64_t* count);
  size_t steps_at_once() const { return hurries() ? settings_.steps_in_a_hurry : 1; }
  Wait give_way(Instant wave_began);
  Duration pause() const;

  const MemberNumber self_;
  Calls& calls_;
  const Settings settings_;
  View view_;
  Signal view_changed_;  // It is also notified when a proposal is answered.
  std::set<PurgeObstacle> obstacles_;
  SilentMembers silent_{view_, obstacles_};
  PurgeShare share_;
  PurgeStatuses earlier_statuses_;          // Those by which the last purge chose.
  std::map<PartitionKey, Cursor> cursors_;  // Where the next purge goes on in a large partition.
  bool is_purging_ = false;
  bool is_unagreed_ = false;  // The last change of the map was not agreed.
  uint64_t purged_ = 0;

  // The pace.
  Instant step_began_{};  // The start of the purge, or of its last change of the map.
  uint32_t clients_ = 0;  // The most that a kv-node has reported in this purge.
  uint64_t taken_ = 0;    // The records of the last purge.
  uint64_t backlog_ = 0;  // The dead records that it has left to later ones.
  bool falls_behind_ = false, is_urgent_ = false;
  bool keep_dying_ = false;  // Many more have died during the last purge.
  size_t rounds_ = 0;
  Instant rounds_until_{};  // Until then the next purge waits for the rounds of the last one.

  // For purge_now().
  std::set<PartitionKey> pass_;  // The partitions that its present pass has yet to go through.
  std::set<PurgeObstacle> asked_obstacles_;
  Signal pass_begun_, purge_ended_;
  std::optional<Task<>> purge_all_;

  Task<> task_ = run();
};

}  // namespace kv
