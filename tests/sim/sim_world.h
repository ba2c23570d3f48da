// The worlds in which a cluster is simulated: what faults it has, how often, and what its clients
// do. One leaves everything to the seed. The others are narrow, each where some kind of bug shows
// that a run with a little of everything seldom reaches: a seed has one of them (four in ten
// seeds have the first, none has `halves`), or `kv_sim --world` names it.
#pragma once

#include <cstdint>
#include <string>

#include "libkv/base/time.h"

namespace kv {

struct SimWorld {
  const char* name;
  /// Classes of faults (Nemesis), with commas between; empty: the seed decides, and on the rest.
  const char* faults = "";
  double network_share = 0.05;     ///< Of frames that each fault of the network may hit, at most.
  Duration strike_pause_max{};     ///< Between two faults. It must be set if `faults` is.
  double between_two_share = 0;    ///< Of cuts, those between two members alone.
  double all_but_one_share = 0.1;  ///< Of cuts, those that leave a member one other to talk to.
  double destroy_at_the_worst = 0.2;  ///< Of disks destroyed, those while another slot is behind
                                      ///< and a third is out of reach.
  double power_in_write = 0.5;  ///< Of power losses, those in the midst of what is being written.
  unsigned members_min = 3, members_max = 7;
  bool registers = false;     ///< There is a linearizable keyspace, `cp`.
  bool transactions = false;  ///< Clients use only `cp`, as transaction_workload.h describes.
  bool ranges = false;        ///< Those clients also renew keys, and take snapshots of the range.
  double step_faults = 0;  ///< Of the steps of transactions, those that transaction_faults.h hits.
  bool grows = false;      ///< There is a keyspace whose copies become more.
  bool rises = false;      ///< There are keyspaces for the fault `raise_copies`.
  double clocks_apart_share = 0.5;  ///< Of seeds, those in which all clocks differ and drift.
  bool lone = false;                ///< There is a strict keyspace with one copy, `lone`.
  bool hasty_purges = false;    ///< One follows another, and they trim every clock that they can.
  bool all_purge = false;       ///< Every kv-repair leads purges, all the time.
  bool tries_repair = false;    ///< The run ends with the trials of repair_trials.h.
  bool tries_damage = false;    ///< It ends with random damage on two members (repair_trials.h).
  bool tries_overload = false;  ///< It ends with a burst or a pause under load (overload_trial.h).
  bool tries_verdicts =
      false;  ///< It ends with outages that kv-status must judge (verdict_trial.h).
  bool tries_impairment = false;   ///< It ends with a member that half works (impairment_trial.h).
  bool tries_slow_member = false;  ///< It ends with one that keeps pausing (slow_member_trial.h).
  bool tries_recovery = false;     ///< It ends with new addresses (recovery_trials.h).
  bool tries_new_voters = false;   ///< And then with new voters. The outsiders are kept for that.
  bool has_mishaps = false;  ///< The seed draws the faults, and an operator ends them (mishaps.h).
  bool interrupts_changes = false;  ///< Those faults meet one change (interrupted_change.h).
  bool only_pauses = false;    ///< Stalls are shorter than the patience, and must change no result.
  bool only_restarts = false;  ///< One member is down at a time, and no fallback may count.
  bool goes_dark = false;      ///< Some hosts fall silent at once, and no request may wait long.
  bool has_centres = false;    ///< There are two or three data centres (centre_scenario.h).
  bool relocates = false;      ///< Data centres come and go, and N changes (relocations.h).
  bool grouped = false;        ///< In each keyspace the first ten keys are a key group.
  bool watched = false;        ///< Watchers mirror each keyspace (sim_watcher.h).
  bool backed_up = false;      ///< Backups are made beside a bank in `cp` (sim_backup.h).
  bool dumped = false;         ///< All keyspaces are dumped again and again (sim_dumper.h).
  bool disks_stay_full = false;    ///< The fault `full_disk` lasts for seconds, without a restart.
  bool has_gateways = false;       ///< Clients use kv-redis on `cp` (redis_scenario.h).
  double cache_share = 0;          ///< The share of seeds in which that database is a cache.
  bool last_write_wins = false;    ///< The ap keyspaces are lww keyspaces.
  bool has_chores = false;         ///< An operator works beside the clients (operator_chores.h).
  bool has_small_budgets = false;  ///< The kv-nodes take few hints, siblings and waiting writes.
  bool kills_only_coordinators = false;  ///< The fault `daemon_kill` spares the other daemons.
  bool rots_logs = false;      ///< The fault `rot` damages the log, and the member then restarts.
  bool sets_deadlines = true;  ///< The clients know their coordinators' clocks.
  Duration extension{};        ///< The clients add this to their puts' deadlines.
  unsigned rotten_blocks = 1;  ///< Each fault `rot` damages this many.
  unsigned commands = 0;   ///< If there are any, they carry the clients' requests (sim_command.h).
  double huge_values = 0;  ///< The share of values that have over 64 KiB.
  const char* favoured_thresholds = nullptr;  ///< Most of those with this prefix are lowered.
  unsigned outsiders = 0;                     ///< Members that may join later.
  double memory_engine = 0.4;                 ///< The share of seeds that have it.
  unsigned clients_min = 2, clients_max = 5;
  unsigned keys_min = 4, keys_max = 15;
  const char* keyspace = "";  ///< To which most requests go.
  double writes = 0;          ///< Of requests; zero: the seed decides.
  double siblings = 0.05, contexts = 0.5, deletes = 0.15, big_values = 0.1;  ///< Of writes.
  double scans = 0.05;                                                       ///< Of reads.
  double expiries = 0.05;       ///< Of the values of keys that may be deleted.
  double overrides = 0.15;      ///< Requests with a quorum of their own.
  Duration client_pause_max{};  ///< Zero: the seed decides.
};

const SimWorld& world_of(uint64_t seed);
/// Null: there is none of that name.
const SimWorld* find_world(const std::string& name);

}  // namespace kv
