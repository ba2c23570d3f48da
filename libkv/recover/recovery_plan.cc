#include "libkv/recover/recovery_plan.h"

#include <algorithm>
#include <format>
#include <map>

#include "libkv/base/planted.h"
#include "libkv/ring/intact_replicas.h"
#include "libkv/ring/map_change.h"
#include "libkv/ring/quorum_change.h"
#include "libkv/ring/slot_members.h"
#include "libkv/ring/voters.h"
#include "libkv/transport/endpoint.h"

namespace kv {

namespace {

using Survivors = std::map<MemberNumber, const Survivor*>;

std::unexpected<Error> refuse_plan(std::string what) {
  return fail(ErrorKind::invalid, std::move(what));
}

/// `2,3`, as --lost takes it.
template <typename Members>
std::string comma_list(const Members& members) {
  std::string text;
  for (const MemberNumber member : members)
    text += (text.empty() ? "" : ",") + std::to_string(member);
  return text;
}

Result<Survivors> by_number(const std::vector<Survivor>& survivors) {
  Survivors found;
  for (const Survivor& survivor : survivors)
    if (!found.emplace(survivor.member.number, &survivor).second)
      return refuse_plan("member " + std::to_string(survivor.member.number) + " is given twice");
  return found;
}

Result<MapPointer> newest_decided(const Survivors& survivors) {
  MapPointer newest;
  for (const auto& [number, survivor] : survivors) {
    const MapPointer& map = survivor->map;
    if (map && newest && map->cluster != newest->cluster)
      return refuse_plan("the members are of two clusters, " + newest->cluster.to_hex() + " and " +
                         map->cluster.to_hex() +
                         "; if a recovery was applied to some of them, apply it to the others");
    const bool replaces =
        map && newest && map->epoch == newest->epoch && newest->reason == kUnconfirmedAddresses;
    if (map && (!newest || map->epoch > newest->epoch || replaces)) newest = map;
  }
  if (!newest)
    return refuse_plan("none of these members has a cluster map: nothing is left to recover");
  return newest;
}

/// A map that a voter has accepted may have been agreed without anybody here having heard of it.
/// As in Paxos, the one with the highest ballot is taken.
MapPointer newest_accepted(const Survivors& survivors, const MapPointer& decided) {
  const AcceptorRow* best = nullptr;
  for (const auto& [number, survivor] : survivors) {
    const AcceptorRow& row = survivor->acceptor;
    const bool is_next = row.accepted && row.accepted->cluster == decided->cluster &&
                         row.accepted->epoch == decided->epoch + 1;
    if (is_next && (best == nullptr || best->accepted_ballot < row.accepted_ballot)) best = &row;
  }
  return best != nullptr ? best->accepted : decided;
}

bool has_its_store(const ClusterMap& map, const Survivor& survivor) {
  const MemberInfo* mapped = map.member(survivor.member.number);
  return mapped != nullptr && mapped->store_id == survivor.member.store_id;
}

bool has_majority(const ClusterMap& map, const Survivors& survivors) {
  const auto present = std::ranges::count_if(map.voters, [&](MemberNumber voter) {
    return survivors.contains(voter) && has_its_store(map, *survivors.at(voter));
  });
  return 2 * static_cast<size_t>(present) > map.voters.size();
}

Status check_members_given(const ClusterMap& map, const Survivors& survivors,
                           const RecoveryWishes& wishes) {
  for (const MemberNumber member : wishes.lost) {
    const std::string name = "--lost: member " + std::to_string(member);
    if (survivors.contains(member)) return refuse_plan(name + " is given as a survivor, too");
    if (map.member(member) == nullptr) return refuse_plan(name + " is not in the cluster");
  }
  std::set<MemberNumber> running;
  for (const auto& [number, survivor] : survivors) {
    if (map.member(number) == nullptr || map.is_dead(number))
      return refuse_plan("member " + std::to_string(number) +
                         " was removed or declared dead, or never joined: leave it out");
    running.insert(survivor->running.begin(), survivor->running.end());
    if (wishes.is_copy && survivor->running.contains(number) &&
        std::ranges::equal(map.member(number)->endpoints, survivor->member.endpoints))
      return refuse_plan("the original of member " + std::to_string(number) +
                         " runs at the endpoints in the copy's kv.toml: give the copy its own");
  }
  if (running.empty() || wishes.is_copy) return {};
  return refuse_plan("member " + comma_list(running) +
                     " of this cluster was running when the states were read: stop all members, "
                     "and read the states again. If these directories are copies of a running "
                     "cluster, use --new-cluster");
}

Status set_endpoints(const Survivors& survivors, ClusterMap* map, std::vector<std::string>* steps) {
  std::map<std::string, MemberNumber> users;
  for (MemberInfo& member : map->members) {
    const auto survivor = survivors.find(member.number);
    if (member.state == MemberState::dead) std::ranges::fill(member.endpoints, "");
    if (survivor != survivors.end() &&
        !std::ranges::equal(member.endpoints, survivor->second->member.endpoints)) {
      std::ranges::copy(survivor->second->member.endpoints, member.endpoints);
      steps->push_back("member " + std::to_string(member.number) +
                       " gets the endpoints of its kv.toml (kv-gossip at " +
                       member.endpoint(DaemonKind::gossip) + ")");
    }
    for (const std::string& endpoint : member.endpoints) {
      const auto [user, is_free] = users.emplace(endpoint, member.number);
      if (!is_free && !endpoint.empty() && user->second == member.number)
        return refuse_plan("member " + std::to_string(member.number) + " would have the endpoint " +
                           endpoint + " twice: correct its kv.toml");
      if (const auto parsed = parse_endpoint(endpoint); !parsed && endpoint.starts_with("tcp:"))
        return refuse_plan("member " + std::to_string(member.number) + ": " + parsed.error().what);
      if (!is_free && !endpoint.empty())
        return refuse_plan("members " + std::to_string(user->second) + " and " +
                           std::to_string(member.number) + " would both have the endpoint " +
                           endpoint + ": correct their kv.toml, and give the states of both");
    }
  }
  return {};
}

/// Returns each kv-node's latest start that any voter holds. A new directory of which nobody holds
/// one gets a start that it lacks, or it would count as whole.
std::vector<StartRow> inherited_starts(const Survivors& survivors, Random& random) {
  std::map<MemberNumber, StartRow> latest;
  for (const auto& [number, survivor] : survivors) {
    for (const StartRow& row : survivor->starts) {
      StartRow& known = latest.try_emplace(row.member, row).first->second;
      if (row.start_number > known.start_number) known = row;
    }
  }
  std::vector<StartRow> starts;
  for (const auto& [number, survivor] : survivors) {
    if (KV_PLANTED(recover_without_starts)) break;
    if (latest.contains(number)) {
      starts.push_back(latest.at(number));
    } else if (!survivor->has_counted) {
      starts.push_back({number, random.next() | 1, 1, {}, random.next() | 1});
      starts.back().is_named = true;
    }
  }
  return starts;
}

/// `gone`: the members whose data is lost or given up.
std::vector<std::string> losses_without(const ClusterMap& map, const std::set<MemberNumber>& gone) {
  std::vector<std::string> losses;
  for (const Keyspace& keyspace : map.keyspaces) {
    size_t all_keys = 0, latest_writes = 0;
    const Placement& placement = *map.placement(keyspace.placement);
    // A sloppy write may be at fallbacks in place of slots, and a local one at fewer than W.
    const bool counts_slots =
        stops_at_loss(keyspace) && !keyspace.w_quorum && !keyspace.awaits_hints();
    size_t fewest = keyspace.w;
    for (const QuorumSetting& w : write_quorums(keyspace, placement))
      fewest = std::min<size_t>(fewest, w.by_dc ? 1 : w.number);
    for (const PartitionRow& row : placement.table) {
      const IntactReplicas intact(row.slots, [&](MemberNumber member) {
        return !gone.contains(member) && !map.is_dead(member);
      });
      size_t lost = 0;
      for (size_t i = 0; i < row.slots.size(); ++i) lost += intact.holder(i) == 0 ? 1 : 0;
      const auto fallbacks = std::ranges::count_if(
          row.fallbacks, [&](MemberNumber member) { return gone.contains(member); });
      const size_t holders = lost + (counts_slots ? 0 : static_cast<size_t>(fallbacks));
      if (lost == row.slots.size()) {
        ++all_keys;
      } else if (holders >= fewest) {
        ++latest_writes;
      }
    }
    if (all_keys > 0)
      losses.push_back(std::format("keyspace {}: all keys in {} of {} partitions are lost",
                                   keyspace.name, all_keys, map.partitions()));
    if (latest_writes > 0)
      losses.push_back(
          std::format("keyspace {}: in {} of {} partitions, writes that had not reached a survivor "
                      "are lost, so keys may be missing, "
                      "have old values, or return after a delete",
                      keyspace.name, latest_writes, map.partitions()));
    if (all_keys + latest_writes > 0 && keyspace.may_have_intents())
      losses.push_back(std::format("keyspace {}: {}", keyspace.name, kLossUndoesTransactions));
  }
  return losses;
}

/// Returns the survivors that have lost their data. A new kv-gossip store hints at a new disk.
std::set<MemberNumber> emptied(const ClusterMap& map, const Survivors& survivors) {
  std::set<MemberNumber> members;
  for (const auto& [number, survivor] : survivors)
    if (!survivor->has_counted || !has_its_store(map, *survivor)) members.insert(number);
  return members;
}

Status check_all_are_named(const ClusterMap& map, const Survivors& survivors,
                           const RecoveryWishes& wishes) {
  std::set<MemberNumber> absent = wishes.lost;
  for (const MemberInfo& member : map.members)
    if (!survivors.contains(member.number) && !map.is_dead(member.number))
      absent.insert(member.number);
  if (absent == wishes.lost) return {};
  return refuse_plan(
      std::string(wishes.is_copy
                      ? "a new cluster needs every member's state"
                      : "the voters have no majority, so every member's state is needed") +
      ": give those of all members that still exist, and confirm with --lost that the others are "
      "off for good. Without further states that is --lost " +
      comma_list(absent));
}

Status replace_voters(const Survivors& survivors, const RecoveryWishes& wishes, Random& random,
                      RecoveryPlan* plan) {
  ClusterMap& map = plan->recovery.map;
  for (const MemberNumber member : wishes.lost) {
    if (map.is_dead(member)) continue;
    KV_ASSIGN(map, with_state(map, member, MemberState::dead));
  }
  std::vector<MemberInfo> candidates;
  for (MemberInfo& member : map.members) {
    if (!survivors.contains(member.number)) continue;
    member.store_id = random.next() | 1;
    candidates.push_back(member);
  }
  map.voters = choose_voters(candidates, map.voters);
  if (!KV_PLANTED(recover_under_the_old_id)) map.cluster = {random.next() | 1, random.next()};
  map.reason = wishes.is_copy ? "kv-recover: a copy of cluster " + plan->recovery.from.to_hex()
                              : "kv-recover: new voters";
  ++map.epoch;
  plan->recovery.starts = inherited_starts(survivors, random);
  plan->steps.push_back("the cluster gets the new id " + map.cluster.to_hex() +
                        ", and the voters " + comma_list(map.voters));
  if (!wishes.lost.empty()) {
    plan->steps.push_back("member " + comma_list(wishes.lost) +
                          " is declared dead, and can never return. It must stay off: it could "
                          "still serve clients as the old cluster");
    plan->losses.push_back("changes of members, keyspaces and clients after epoch " +
                           std::to_string(plan->recovery.based_on) +
                           ", if there were any, are lost");
  }
  if (wishes.is_copy)
    plan->steps.emplace_back(
        "the new cluster accepts the original's cluster key and client keys until you change them");
  return {};
}

}  // namespace

Result<RecoveryPlan> plan_recovery(const std::vector<Survivor>& given, const RecoveryWishes& wishes,
                                   Random& random) {
  KV_ASSIGN(const Survivors survivors, by_number(given));
  KV_ASSIGN(const MapPointer decided, newest_decided(survivors));
  const MapPointer base = newest_accepted(survivors, decided);
  KV_TRY(check_members_given(*base, survivors, wishes));
  const bool keeps_id =
      !wishes.is_copy && has_majority(*decided, survivors) && has_majority(*base, survivors);
  if (keeps_id && !wishes.lost.empty())
    return refuse_plan(
        "the voters still have a majority: recover without --lost if addresses have changed, start "
        "the members, and then run kv-member dead");
  // Voters that remain finish the vote on an accepted map themselves.
  const ClusterMap& start = keeps_id ? *decided : *base;
  RecoveryPlan plan{{start.cluster, start.epoch, start, {}}, {}, {}};
  for (const auto& [number, survivor] : survivors)
    plan.recovery.stores[number] = survivor->member.store_id;
  ClusterMap& map = plan.recovery.map;
  std::set<MemberNumber> gone = emptied(*base, survivors);
  if (!keeps_id) {
    KV_TRY(check_all_are_named(*base, survivors, wishes));
    KV_TRY(replace_voters(survivors, wishes, random, &plan));
  }
  KV_TRY(set_endpoints(survivors, &map, &plan.steps));
  for (const MemberInfo& member : map.members)
    if (keeps_id && !plan.steps.empty() && !survivors.contains(member.number) &&
        !map.is_dead(member.number))
      plan.steps.push_back("member " + std::to_string(member.number) +
                           " was not given, and keeps its endpoints");
  if (keeps_id && plan.steps.empty())
    return refuse_plan(
        "there is nothing to recover: the voters have a majority, and every kv.toml has the "
        "endpoints of the cluster map. Start the members; for a copy, use --new-cluster");
  if (keeps_id) {
    map.reason = kUnconfirmedAddresses;
    plan.steps.emplace_back("the cluster keeps its id, its voters and all its members");
  }
  if (!gone.empty())
    plan.steps.push_back("member " + comma_list(gone) +
                         " has a new directory, and refills from the others");
  gone.insert(wishes.lost.begin(), wishes.lost.end());
  if (!gone.empty()) {
    const std::vector<std::string> losses = losses_without(*base, gone);
    plan.losses.insert(plan.losses.begin(), losses.begin(), losses.end());
  }
  KV_TRY(check(map));
  return plan;
}

}  // namespace kv
