#include "libkv/recover/member_directories.h"

#include <algorithm>

#include "libkv/base/contains.h"
#include "libkv/gossip/gossip_store.h"
#include "libkv/node/formats/incarnation_rows.h"
#include "libkv/node/formats/stored_map.h"
#include "libkv/service/data_directory.h"
#include "libkv/service/directory_identity.h"
#include "libkv/service/lineage_row.h"

namespace kv {

namespace {

/// One daemon's directory, with the map that it holds.
struct OpenDirectory {
  std::unique_ptr<DataDirectory> directory;  ///< Null if there is none.
  MapPointer map;
};

std::string path_of(const std::string& directory, DaemonKind daemon) {
  return directory + (daemon == DaemonKind::node ? "/node" : "/gossip");
}

Result<OpenDirectory> open_if_present(Environment& environment, const std::string& directory,
                                      DaemonKind daemon, MemberNumber member) {
  const std::string path = path_of(directory, daemon);
  OpenDirectory opened;
  KV_ASSIGN(const bool exists, environment.files.exists(metadata_path(path)));
  if (!exists) return opened;
  KV_ASSIGN(opened.directory, DataDirectory::open(environment, path, daemon, member));
  MetaStore& meta = opened.directory->meta();
  KV_ASSIGN(opened.map,
            daemon == DaemonKind::node ? read_stored_map(meta) : GossipStore(meta).read_map());
  return opened;
}

Result<bool> has_counted(MetaStore& node) {
  KV_ASSIGN(const IncarnationRows old, read_incarnation(node));
  KV_ASSIGN(const Lineage lineage,
            read_lineage(node, Lineage::inherited(old.start_number.value_or(0),
                                                  old.judged_start.value_or(0))));
  return lineage.has_counted();
}

/// Returns the map with the recovery's endpoints for the members that were given.
ClusterMap with_new_addresses(ClusterMap map, const Recovery& recovery) {
  for (MemberInfo& member : map.members) {
    const MemberInfo* planned = recovery.map.member(member.number);
    if (planned != nullptr && recovery.stores.contains(member.number))
      std::ranges::copy(planned->endpoints, member.endpoints);
  }
  return map;
}

bool is_recovered(const OpenDirectory& opened, const Recovery& recovery) {
  if (!opened.map || opened.map->cluster != recovery.map.cluster) return false;
  return !recovery.keeps_id() || (opened.map->epoch >= recovery.map.epoch &&
                                  with_new_addresses(*opened.map, recovery) == *opened.map);
}

Status check_may_recover(const OpenDirectory& opened, const Recovery& recovery) {
  if (!opened.map || is_recovered(opened, recovery)) return {};
  const std::string& path = opened.directory->path();
  if (opened.map->cluster != recovery.from)
    return fail(ErrorKind::invalid, path + ": belongs to cluster " + opened.map->cluster.to_hex() +
                                        ", and the recovery is for " + recovery.from.to_hex());
  if (opened.map->epoch <= recovery.based_on) return {};
  return fail(ErrorKind::invalid, path + ": has the map of epoch " +
                                      std::to_string(opened.map->epoch) +
                                      ", which is newer than the recovery's: stop all members, and "
                                      "plan again with new states");
}

/// The kv-node keeps its own map under the new id, and gets the newer one as after any absence.
Status recover_node(const OpenDirectory& node, const Recovery& recovery) {
  if (!node.map || node.map->cluster == recovery.map.cluster) return {};
  ClusterMap map = *node.map;
  map.cluster = recovery.map.cluster;
  MetaTransaction rows;
  add_map_row(map, &rows);
  return node.directory->rebind(map.cluster, node.directory->store_id(), std::move(rows));
}

Status recover_gossip(DataDirectory& directory, MemberNumber member, const Recovery& recovery,
                      WallTime now) {
  GossipStore store(directory.meta());
  MetaTransaction rows;
  uint64_t store_id = directory.store_id();
  if (!recovery.keeps_id()) {
    store_id = recovery.map.member(member)->store_id;
    KV_TRY(store.forget_votes(&rows));
  }
  KV_ASSIGN(AcceptorRow acceptor, store.read_acceptor());
  if (recovery.keeps_id() && acceptor.accepted && acceptor.accepted->epoch > recovery.map.epoch) {
    // This map may become the next one, and must not bring the old addresses back.
    ClusterMap accepted = with_new_addresses(*acceptor.accepted, recovery);
    accepted.reason = kUnconfirmedAddresses;
    acceptor.accepted = std::make_shared<const ClusterMap>(std::move(accepted));
    KV_TRY(store.add(Persist{acceptor}, now, &rows));
  }
  if (contains(recovery.map.voters, member))
    for (const StartRow& start : recovery.starts) KV_TRY(store.add(Persist{start}, now, &rows));
  KV_TRY(
      store.add(Persist{DecidedRow{std::make_shared<const ClusterMap>(recovery.map)}}, now, &rows));
  return directory.rebind(recovery.map.cluster, store_id, std::move(rows));
}

}  // namespace

Result<Survivor> read_survivor(Environment& environment, const std::string& directory,
                               const MemberInfo& member) {
  KV_ASSIGN(OpenDirectory gossip,
            open_if_present(environment, directory, DaemonKind::gossip, member.number));
  if (!gossip.directory) {
    KV_ASSIGN(gossip.directory,
              DataDirectory::open(environment, path_of(directory, DaemonKind::gossip),
                                  DaemonKind::gossip, member.number));
  }
  KV_ASSIGN(const OpenDirectory node,
            open_if_present(environment, directory, DaemonKind::node, member.number));
  if (gossip.map && node.map && gossip.map->cluster != node.map->cluster)
    return fail(ErrorKind::invalid,
                directory +
                    ": its gossip and node are of different clusters; if kv-recover apply "
                    "was interrupted, run it again");
  Survivor survivor;
  survivor.member = member;
  survivor.member.store_id = gossip.directory->store_id();
  const bool node_is_newer = node.map && (!gossip.map || node.map->epoch > gossip.map->epoch);
  survivor.map = node_is_newer ? node.map : gossip.map;
  GossipStore store(gossip.directory->meta());
  KV_ASSIGN(survivor.acceptor, store.read_acceptor());
  KV_TRY(store.read_starts(DaemonKind::node, &survivor.starts));
  if (node.directory) {
    KV_ASSIGN(survivor.has_counted, has_counted(node.directory->meta()));
  }
  return survivor;
}

Result<bool> apply_recovery(Environment& environment, const std::string& directory,
                            MemberNumber member, const Recovery& recovery) {
  if (recovery.map.member(member) == nullptr || recovery.map.is_dead(member))
    return fail(ErrorKind::invalid, "member " + std::to_string(member) +
                                        " is not part of the recovered cluster, and must stay off");
  if (!recovery.stores.contains(member))
    return fail(ErrorKind::invalid, "member " + std::to_string(member) +
                                        " was not in the plan, and needs no recovery: start it");
  KV_ASSIGN(const OpenDirectory gossip,
            open_if_present(environment, directory, DaemonKind::gossip, member));
  KV_ASSIGN(const OpenDirectory node,
            open_if_present(environment, directory, DaemonKind::node, member));
  KV_TRY(check_may_recover(gossip, recovery));
  KV_TRY(check_may_recover(node, recovery));
  const bool is_planned =
      gossip.directory && gossip.directory->store_id() == recovery.stores.at(member);
  // A new store may have fetched the map from a recovered member, and then still lacks its new id.
  const bool gossip_is_done =
      is_recovered(gossip, recovery) &&
      (recovery.keeps_id() || !is_planned || gossip.map->epoch > recovery.map.epoch);
  if (!gossip_is_done && !is_planned)
    return fail(ErrorKind::invalid,
                directory +
                    ": is not the directory whose state was in the plan: mount the member's disk, "
                    "or plan again with new states");
  const bool node_is_done = !node.map || node.map->cluster == recovery.map.cluster;
  KV_TRY(recover_node(node, recovery));
  if (gossip_is_done) return !node_is_done;
  KV_TRY(recover_gossip(*gossip.directory, member, recovery, environment.clock.wall()));
  return true;
}

}  // namespace kv
