// The operator's mistakes: the faults that the nemesis brings about with commands and directories,
// and not with the network or the power.
//
//   old_directory    an earlier directory of a member's kv-node, kv-gossip or both is put in place,
//                    perhaps an empty one. The member starts first, last or cut off
//   wrong_endpoint   the endpoints of a member lead to another member
//   member_copy      a copy of a member runs at other endpoints, and somebody deletes keys there
//   dead_returns     a member that was declared dead starts again
//   admin_race       two admins declare two members of one partition dead at the same time
//   raise_copies     N rises again and again while a member is down
//   wrong_clock      one member's clock is off by seconds or days, and is then put right
//
// They avoid only the limits of kv-consistency(7): a directory is replaced once every voter holds
// its start, never by a snapshot of that start, and one clock is wrong at a time.
//
// Single-threaded. The nemesis owns it.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "libkv/ring/member_checks.h"
#include "tests/sim/sim_cluster.h"

namespace kv {

class Nemesis;

/// Copies the files below `directory` as `cp -a` and `sync` would.
void copy_directory(const DiskImage& from, const std::string& directory, DiskImage* to);

class Mistakes {
 public:
  Mistakes(Nemesis& nemesis, SimCluster& cluster) : nemesis_(nemesis), cluster_(cluster) {}

  void bring_back_a_directory();
  void mislead_an_endpoint();
  void run_a_copy();
  void race_two_admins();
  void raise_copies();
  void set_a_clock_wrong();
  /// Undoes what is still in effect.
  void heal();

 private:
  /// A member's disk at some moment, and the starts that it had then. 0: the daemon did not run.
  struct Directory {
    DiskImage image;
    uint64_t node_start = 0, gossip_start = 0;
  };
  struct Admin {
    SimMember* member = nullptr;
    DeadPlan plan;
  };

  void later(Duration delay, std::function<void()> task);
  static Directory directory_of(SimMember& member);
  bool may_replace(SimMember& member, const Directory& old, bool node, bool gossip) const;
  void start_in_some_order(SimMember& member);
  void watch_old_start(SimMember& member, DaemonKind daemon, uint64_t base);
  void declare_dead(const Admin& admin, Instant until);
  void end_race(const std::vector<SimMember*>& members);
  void put_clock_right();

  Nemesis& nemesis_;
  SimCluster& cluster_;
  std::map<MemberNumber, std::vector<Directory>> archive_;
  bool is_misled_ = false;
  SimMember* copy_ = nullptr;
  SimMember* wrong_clock_ = nullptr;
  Duration clock_error_{};
  Instant clocks_right_until_{};
};

}  // namespace kv
