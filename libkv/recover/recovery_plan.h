// Makes the cluster map that kv-recover writes into stopped members, without a vote. Pure.
//
// There are two kinds of recovery:
//
// - Only addresses change. The members that are given include a majority of the voters with their
//   stores. The map keeps its epoch, and they vote on it when they run (kUnconfirmedAddresses). The
//   cluster keeps its id, and nobody is excluded.
// - The voters are replaced, or a copy becomes a cluster of its own. The members that are given are
//   all that remain; the others are declared dead. The cluster gets a new id, so the excluded
//   members can never mix with it, whatever they have agreed on among themselves.
//
// New voters inherit the old ones' records of starts, so an empty or old directory still refills.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "libkv/base/random.h"
#include "libkv/protocol/gossip_actions.h"

namespace kv {

/// What a stopped member's settings and directories hold.
struct Survivor {
  /// Its number and endpoints are from kv.toml, and its store id is its kv-gossip directory's.
  MemberInfo member;
  MapPointer map;  ///< The newer of its kv-gossip's and its kv-node's; null if neither has one.
  AcceptorRow acceptor;
  std::vector<StartRow> starts;  ///< Of kv-nodes, if it was a voter.
  bool has_counted = false;      ///< Its kv-node's directory is not a new one.
  /// The members of this cluster that answered at their addresses in `map`.
  std::set<MemberNumber> running;
};

struct RecoveryWishes {
  std::set<MemberNumber> lost;  ///< The admin confirms that these are off for good.
  bool is_copy = false;         ///< The original cluster may go on running.
};

struct Recovery {
  ClusterId from;
  Epoch based_on = 0;  ///< No member may have a newer map of the cluster `from`.
  ClusterMap map;
  std::vector<StartRow> starts;  ///< For the new voters.
  /// The members that were given, with their store ids. The recovery is for these directories only:
  /// a later, empty one must not get the votes of its predecessor.
  std::map<MemberNumber, uint64_t> stores = {};

  bool keeps_id() const { return map.cluster == from; }
};

struct RecoveryPlan {
  Recovery recovery;
  std::vector<std::string> steps;   ///< What it does, a sentence each.
  std::vector<std::string> losses;  ///< What may be lost. Empty: nothing.
};

/// Errors: invalid, with what the admin must do instead.
Result<RecoveryPlan> plan_recovery(const std::vector<Survivor>& survivors,
                                   const RecoveryWishes& wishes, Random& random);

}  // namespace kv
