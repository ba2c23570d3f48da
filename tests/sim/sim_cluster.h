// A simulated cluster: members, their network, an operator, and the judges who see every message.
// Everything that happens goes into a hash, by which two runs of a seed are compared.
//
// Single-threaded.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "libkv/protocol/first_map.h"
#include "tests/sim/clock_judge.h"
#include "tests/sim/cost_judge.h"
#include "tests/sim/history.h"
#include "tests/sim/linear_history.h"
#include "tests/sim/merge_judge.h"
#include "tests/sim/outage_log.h"
#include "tests/sim/purge_judge.h"
#include "tests/sim/ring_judge.h"
#include "tests/sim/round_judge.h"
#include "tests/sim/sim_member.h"
#include "tests/sim/sim_member_log.h"
#include "tests/sim/sim_operator.h"
#include "tests/sim/wait_judge.h"

namespace kv {

struct SimClusterOptions {
  uint64_t seed = 1;
  unsigned members = 3;
  unsigned outsiders = 0;        ///< Run from the beginning, and may join later.
  bool tells_breaks = false;     ///< Processes learn which others have died.
  unsigned centres = 1;          ///< With several, there are keyspaces with local quorums, too.
  bool has_late_centre = false;  ///< The outsiders are the last data centre.
  bool relocates = false;        ///< The N of every keyspace changes. There is one named `sparse`.
  unsigned partitions = 16;
  bool memory_engine = false;
  Duration clocks_apart{0};          ///< Wall clocks differ by up to this.
  double drift_max = 0;              ///< And run apart by up to this much a second.
  bool trace = false;                ///< Print what happens.
  std::string watched;               ///< And every message about this key.
  bool registers = false;            ///< There is a linearizable keyspace, too.
  bool transactions = false;         ///< It allows transactions.
  bool has_slow_processors = false;  ///< The daemons will be charged for their work.
  bool lone = false;                 ///< A strict keyspace with one copy.
  bool grouped = false;              ///< As SimWorld says.
  bool hasty_purges = false;         ///< The same.
  bool all_purge = false;            ///< The same.
  bool full_reserve = false;  ///< The disk reserve is as many log segments as in a real kv-node.
  bool long_walks = false;    ///< A purge takes a whole partition at a time.
  bool grows = false;         ///< There is a keyspace `narrow`, whose copies become three.
  bool rises = false;  ///< There are keyspaces `rising` and `rising_cp`, whose N starts at 2.
  bool last_write_wins = false;    ///< As SimWorld says.
  bool has_small_budgets = false;  ///< The same.
};

/// What a client needs to know of a keyspace.
struct SimKeyspace {
  std::string name;
  unsigned n = 0, r = 0, w = 0;
  bool strict = false;
  bool linearizable = false;
  bool lone = false;   ///< A strict keyspace with one copy.
  bool grows = false;  ///< `n` is what it grows to. Requests leave the quorums to it.
  bool grouped = false;
  bool last_write_wins = false;
  unsigned generation = 1;   ///< The first digit of its keys' numbers.
  bool is_monotonic = true;  ///< If it is false, R may be lower than `r` says, and W higher.
};

/// True if the map's moves can end without further members.
bool has_enough_hosts(const ClusterMap& map);

/// The log of all daemons: into the hash, and printed if asked for.
class SimTrace final : public Log {
 public:
  SimTrace(const SimScheduler& scheduler, bool print) : scheduler_(scheduler), print_(print) {}
  void write(LogLevel level, std::string_view line) override;
  void mix(uint64_t a, uint64_t b) {
    hash_ = (hash_ ^ a) * 0x9e3779b97f4a7c15u + (b ^ hash_ >> 29);
  }
  uint64_t hash() const { return hash_; }
  bool prints() const { return print_; }

 private:
  const SimScheduler& scheduler_;
  bool print_;
  uint64_t hash_ = 0;
};

class SimCluster {
 public:
  static constexpr unsigned kRisenCopies = 5;  ///< The highest N of the keyspace `rising`.

  explicit SimCluster(const SimClusterOptions& options);
  ~SimCluster();

  /// Starts all members and makes the first map, as kv-init does.
  Status form();
  void run_for(Duration time) { scheduler_.run_until(scheduler_.now() + time); }
  /// Runs until nothing is left to repair, at most for `limit`. False: `*why` names what is left.
  bool settle(Duration limit, std::string* why);

  /// Proposes, through that member, a map in which rows have their slots in another order: the
  /// same holders, but every request planned with the older map is refused. May fail.
  void rotate_slots(const SimMember& through, uint64_t seed);
  /// Proposes, through that member, that one joins, leaves, or has another weight. May fail.
  void change_members(const SimMember& through, uint64_t seed);
  /// Proposes, through that member, to raise the purge round of every partition. May fail.
  void begin_purges(const SimMember& through);
  /// Proposes, through that member, that another one is dead. May fail.
  void declare_dead(const SimMember& through, MemberNumber dead);
  /// Proposes this map through that member. May fail.
  void propose(const SimMember& through, ClusterMap next);
  /// Returns `held` with the member. If that has been a member before, it fails, and gives it an
  /// empty disk for the next attempt.
  Result<ClusterMap> with_outsider(const ClusterMap& held, SimMember& member);
  /// Returns a stopped copy of the member, with a host and endpoints of its own.
  SimMember& copy_of(SimMember& original);
  /// Sends a delete, of which the history knows nothing, to the member's coordinator.
  void delete_through(const SimMember& member, const std::string& keyspace, const std::string& key);
  /// Tells the member that it owes the other slots a repair of each of its partitions.
  /// REQUIRES: a kv-gossip runs.
  void owe_everything(const SimMember& debtor);
  /// The report of a daemon for a verb; null if it does not answer soon.
  Report ask(const SimMember& member, DaemonKind daemon, const std::string& verb);
  /// These members are no part of the cluster any more: the judges and new clients ignore them.
  void leave_out(std::set<MemberNumber> members) { left_out_ = std::move(members); }
  /// Undoes that for a spare member that an operator starts.
  void take_in(MemberNumber member) { left_out_.erase(member); }
  /// Whether the others could take over what it has.
  bool can_lose(MemberNumber member) const;
  /// The newest map that a kv-gossip holds; null if none runs.
  MapPointer newest_map() const;
  /// The newest map that a kv-gossip has ever sent. REQUIRES: the cluster has formed.
  MapPointer newest_map_sent() const { return maps_.newest(); }
  void stop_copies();
  /// `observer` sees each accept of a linearizable key as it is sent, before any fault.
  void observe_accepts(std::function<void(SimHost from, const msg::RegisterStep&)> observer) {
    accept_observer_ = std::move(observer);
  }

  /// A moment of the run.
  struct Mark {
    Instant time;
    size_t violations = 0;
  };
  Mark mark() const { return {scheduler_.now(), history_.violations().size()}; }
  /// From `since` on, the keys that clients now use in this keyspace may be lost or stale.
  void excuse(const std::string& keyspace, const Mark& since);
  /// Clients go on with keys of this keyspace that were never used, and so are not excused.
  void use_new_keys(const std::string& keyspace);
  RingJudge& ring_judge() { return ring_judge_; }
  /// The same for all excused keyspaces. Clients no longer use those that were dropped.
  void renew_keyspaces();
  /// From now on, the N of any keyspace may change.
  void let_copies_change() {
    for (SimKeyspace& keyspace : keyspaces_) keyspace.grows = true;
    history_.let_copies_change();
  }

  /// From now on, R and W may change, as long as they overlap. Gets need not be monotonic.
  void let_quorums_change() {
    let_copies_change();
    for (SimKeyspace& keyspace : keyspaces_)
      if (keyspace.r + keyspace.w > keyspace.n) keyspace.is_monotonic = false;
  }

  SimScheduler& scheduler() { return scheduler_; }
  SimNetwork& network() { return network_; }
  SimTrace& trace() { return trace_; }
  SimMemberLog& log_of(MemberNumber member) { return logs_.at(member - 1U); }
  History& history() { return history_; }
  OutageLog& outages() { return outages_; }
  ClockJudge& clock_judge() { return clock_judge_; }
  WaitJudge& wait_judge() { return wait_judge_; }
  LinearHistory& linear_history() { return linear_history_; }
  std::vector<std::unique_ptr<SimMember>>& members() { return members_; }
  /// Returns the keyspaces whose quorums are not by data centre.
  const std::vector<SimKeyspace>& keyspaces() const { return keyspaces_; }
  std::vector<Endpoint> coordinators() const;
  /// The first one.
  const ClusterMap& map() const { return map_; }
  bool has_clocks_apart() const { return options_.clocks_apart > Duration::zero(); }
  unsigned centres() const { return options_.centres; }
  /// Members are dealt to the data centres in turn. Those are numbered from 0.
  unsigned centre_of(MemberNumber member) const {
    if (!options_.has_late_centre) return (member - 1u) % options_.centres;
    return member > options_.members ? options_.centres - 1
                                     : (member - 1u) % (options_.centres - 1);
  }
  bool has_outsiders() const { return options_.outsiders > 0; }

 private:
  struct Witness;
  void observe(SimHost from, SimHost to, const Frame& frame);
  void observe_arrival(SimHost from, SimHost to, const Frame& frame);
  const Replica* replica_at(SimHost host) const;
  bool is_left_out(SimHost host) const {
    return host <= members_.size() && left_out_.contains(static_cast<MemberNumber>(host));
  }
  Engine* engine_at(SimHost host) const;
  void print_watched(SimHost from, SimHost to, const Frame& frame);
  void make_members(const SimClusterOptions& options);
  FirstMapOptions first_map_options();
  void change_map(const SimMember& through,
                  std::function<Result<ClusterMap>(const ClusterMap&)> change);
  WantedKeyspace local_keyspace(const std::string& name) const;
  Result<ClusterMap> with_other_members(const ClusterMap& held, Random random);
  std::string unsettled();
  std::string unequal();

  SimClusterOptions options_;
  Random random_;
  std::vector<std::unique_ptr<SimDisk>> disks_;
  SimScheduler scheduler_;
  SimTrace trace_;
  std::deque<SimMemberLog> logs_;
  SimNetwork network_;
  History history_;
  LinearHistory linear_history_;
  MapLog maps_;
  RingJudge ring_judge_{maps_, history_};
  MergeJudge merge_judge_{maps_, history_};
  PurgeJudge purge_judge_{maps_, history_};
  RoundJudge round_judge_{maps_, history_};
  CostJudge cost_judge_{maps_, history_};
  ClockJudge clock_judge_{history_};
  WaitJudge wait_judge_{history_};
  OutageLog outages_{*this};
  SimOperator operator_;
  std::vector<std::unique_ptr<SimMember>> members_;
  std::vector<std::unique_ptr<SimMember>> copies_;
  std::set<MemberNumber> left_out_;
  std::set<MemberNumber> declared_dead_;
  std::set<std::string> excused_;  // Keyspaces.
  std::vector<SimKeyspace> keyspaces_;
  ClusterMap map_;
  msg::RequestId next_id_ = 1;
  std::function<void(SimHost, const msg::RegisterStep&)> accept_observer_;
  std::set<std::pair<SimHost, msg::RequestId>> watched_ids_;
};

}  // namespace kv
