// The world `mishaps`: any two or three of all faults and admin operations happen together. The
// nemesis brings about those that pass by themselves. The others are here. They keep no budget, and
// last until the operator acts on the advice of kv-status (advice_follower.h).
//
//   wipe, roll_back,   a member's disk is replaced by an empty or an old one, or some blocks rot
//   old_directory, rot
//   machine_loss       a machine is lost for good
//   death              the same, and the admin declares it dead at once
//   dead_returns       the same, and then it starts again
//   admin_race         two machines are lost, and two admins declare them dead at the same time
//   blackout           all members lose power, and only some return
//   daemon_failure     a daemon ends, and nothing restarts it
//   disk_stays_full    another program fills a disk; the member may be restarted meanwhile
//   broken_link        two members, or two parts of the cluster, no longer reach each other
//   wrong_clock        one member's clock is off by seconds or days
//   member_change, raise_copies, keyspace_drop, keyspace_empty
//                      the admin runs kv-member or kv-keyspace, which may refuse
//
// Only the limits in kv-consistency(7) are avoided: a directory is set back to an earlier start
// once every voter holds the present one, only one kv-gossip is set back, and only one clock is far
// off.
//
// Single-threaded. The nemesis, the admin and the cluster must outlive it.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "tests/sim/nemesis.h"
#include "tests/sim/sim_admin.h"

namespace kv {

/// Returns the names of two or three classes of faults, with commas between.
std::string draw_mishaps(uint64_t seed);
/// True if the nemesis leaves this class to Mishaps.
bool is_lasting(FaultClass fault);

class Mishaps {
 public:
  /// Switches the machines off that are no members.
  Mishaps(Nemesis& nemesis, SimAdmin& admin, SimCluster& cluster);

  /// Brings about the nemesis' lasting classes within about this time.
  /// REQUIRES: no task of the scheduler calls it.
  void run(Duration time);
  /// Brings about one lasting fault at this member. REQUIRES: as above.
  void strike(FaultClass fault, SimMember& member);

 private:
  bool leaves_a_disk(FaultClass fault) const;
  SimMember* pick_member();
  void note_lost_disk(const SimMember& member);
  void restart(SimMember& member, Duration down_max);
  void wipe(SimMember& member);
  void set_back(SimMember& member, FaultClass fault);
  void rot(SimMember& member);
  void lose(SimMember& member);
  void declare_dead(SimMember& member, bool returns);
  void race_two_admins(SimMember& first);
  void black_out();
  void fill_disk(SimMember& member);
  void break_links(const SimMember& member);
  void set_clock_wrong(SimMember& member);
  void change_members(const SimMember& member);
  void raise_copies();
  void remove_keys(bool drops);

  Nemesis& nemesis_;
  SimAdmin& admin_;
  SimCluster& cluster_;
  Random& random_;
  std::set<MemberNumber> lost_disks_;
  bool has_set_gossip_back_ = false;
};

}  // namespace kv
