// The next cluster map, from the present one and a change. Everybody who changes the map makes the
// next one here; the voters agree on it (gossip/machines/map_register.h). Pure.
//
// Each function here returns the map of the next epoch, with its reason, and the voters agree on
// one epoch at a time: several changes that belong together are one function, not calls in a row.
//
// A change of members moves nothing: it says who is to own. The moves that follow from it are in
// ring_moves.h.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "libkv/base/result.h"
#include "libkv/ring/cluster_map.h"

namespace kv {

/// A keyspace that is to be made. What is left out takes its default: N min(3, members), which
/// rises with the hosts, and R and W a majority of N.
struct WantedKeyspace {
  std::string name = "default";
  std::optional<uint64_t> n = {};
  std::optional<uint64_t> r = {}, w = {};  ///< Numbers, or those of a Quorum.
  bool strict = false;
  bool last_write_wins = false;
  Duration ttl{};
  KeyspaceKind kind = KeyspaceKind::ap;
  /// Copies in each data centre. N is their sum, if it is left out.
  std::vector<DataCentreCount> counts = {};
  KeyGroups groups = {};
  uint64_t bytes_max = 0;
  bool needs_transactions = false;  ///< It is an error unless the kind is cp.
  /// If it is left out, an N that is given here counts as chosen. A restore has other Ns.
  std::optional<NOrigin> n_origin = {};
};

/// Adds it to a map that is being made. Keyspaces of one N and the same counts share a table.
/// `warnings`: what compute_table() has to say. Errors: invalid (a bad or taken name, more
/// keyspaces than the limit, N above the hosts, R or W above N).
Status add_keyspace(const WantedKeyspace& wanted, ClusterMap* map,
                    std::vector<std::string>* warnings);

Result<ClusterMap> with_keyspace(const ClusterMap& map, const WantedKeyspace& wanted);

/// A setting that is left out stays as it is. N and the counts change for all keyspaces that share
/// the table: R and W that were a majority stay one, and R + W above N stays above it. N changes
/// by one replica at a time (raise_copies.h, lower_copies.h), and a lower R may have to wait
/// (quorum_change.h). An N that is named counts as chosen from then on.
struct KeyspaceChange {
  std::optional<uint64_t> n = {};
  std::optional<uint64_t> r = {}, w = {};  ///< Numbers, or those of a Quorum.
  std::optional<bool> strict = {};
  std::optional<Duration> ttl = {};  ///< Of values that are put from now on; zero: none.
  /// Copies in each data centre, and N as their sum. Empty: no change.
  std::vector<DataCentreCount> counts = {};
  std::optional<bool> is_read_only = {}, is_protected = {};
  std::optional<uint64_t> bytes_max = {};  ///< Zero removes the limit.
  bool needs_transactions = false;         ///< It is an error unless the kind is cp.
  bool removes_counts = false;             ///< The labels alone decide where the copies are.
  bool sets_counts() const { return !counts.empty() || removes_counts; }
  bool is_empty() const {
    return !n && !r && !w && !strict && !ttl && !sets_counts() && !is_read_only && !is_protected &&
           !needs_transactions && !bytes_max;
  }
  /// Returns the N that it asks for, or `present`.
  uint64_t copies(uint64_t present) const;
};
/// Errors: invalid (there is no such keyspace; R or W above N, or of a linearizable one; an N above
/// the hosts).
Result<ClusterMap> with_changed_keyspace(const ClusterMap& map, const std::string& name,
                                         const KeyspaceChange& change);
/// Gives a placement of the next map this N and these counts. Errors: invalid (too few hosts).
Status change_n(PlacementId id, uint8_t n, const std::vector<DataCentreCount>& counts,
                ClusterMap* map);
/// Its data leaves the disks of all members. Errors: invalid (there is no such keyspace; a client
/// may use no other).
Result<ClusterMap> without_keyspace(const ClusterMap& map, const std::string& name);
/// The keyspace keeps its settings and its clients, and begins anew without any key. Errors:
/// invalid (there is no such keyspace).
Result<ClusterMap> with_emptied_keyspace(const ClusterMap& map, const std::string& name);

/// A dead member loses its endpoints if the newcomer has one of them.
/// `newcomer`: as it introduces itself, its store id included; active, or standing by. Errors:
/// invalid (its number or an endpoint is another's, there are as many members as may be).
Result<ClusterMap> with_member(const ClusterMap& map, const MemberInfo& newcomer);

/// Declaring a member dead changes its rows, so that replicas refuse requests that still count it.
/// Errors: invalid (there is no such member; it is dead, which is for good).
Result<ClusterMap> with_state(const ClusterMap& map, MemberNumber member, MemberState state);
Result<ClusterMap> with_weight(const ClusterMap& map, MemberNumber member, uint32_t weight);
/// Empty labels stay as they are.
Result<ClusterMap> with_labels(const ClusterMap& map, MemberNumber member, const Labels& labels);
/// `moved`: the member as it introduces itself at its new address. Errors: invalid (there is no
/// such member; an endpoint is another member's).
Result<ClusterMap> with_endpoints(const ClusterMap& map, const MemberInfo& moved);
ClusterMap with_moves_paused(const ClusterMap& map, bool paused);

/// Errors: invalid (its name is taken, or none; there is no such keyspace; an admin with
/// keyspaces).
Result<ClusterMap> with_client(const ClusterMap& map, const ClientAccess& client);
/// Changes what is given. Errors: invalid (as above; there is no such client).
Result<ClusterMap> with_altered_client(const ClusterMap& map, const std::string& name,
                                       std::optional<ClientRole> role,
                                       const std::optional<std::vector<std::string>>& keyspaces);
/// Errors: invalid (there is none of that name).
Result<ClusterMap> without_client(const ClusterMap& map, const std::string& name);

/// True if a keyspace has this placement. A placement stays in the map after its last keyspace.
bool is_used(const ClusterMap& map, const Placement& placement);
/// The map as people are shown it. Not to be proposed.
ClusterMap without_unused_placements(ClusterMap map);

/// A purge's change of the partitions' rounds.
struct PurgeStep {
  std::vector<PartitionKey> begun;               ///< Their round rises.
  std::vector<PartitionKey> closed;              ///< Their floor is their round.
  std::vector<PartitionKey> closed_for_cp = {};  ///< The same, but only for cp records.
  bool is_empty() const { return begun.empty() && closed.empty() && closed_for_cp.empty(); }
};
/// REQUIRES: there are such partitions.
ClusterMap with_purges(const ClusterMap& map, const PurgeStep& step);

/// Changes no slot, only the rows' epochs: what was promised before counts no more, so that copies
/// that have forgotten it take part again. REQUIRES: there are such partitions.
ClusterMap with_rows_renewed(const ClusterMap& map, const std::set<PartitionKey>& partitions);

/// Records a known loss of sloppy keyspaces (intact_replicas.h). The rows change, so that no backup
/// reads them by an older map. REQUIRES: there are such partitions.
ClusterMap with_losses(const ClusterMap& map, const std::set<PartitionKey>& partitions,
                       const std::set<KeyspaceId>& keyspaces);
/// The same as part of another change, whose map is `next`.
void record_losses(const std::set<PartitionKey>& partitions, const std::set<KeyspaceId>& keyspaces,
                   ClusterMap* next);
/// Removes the losses of these partitions that were recorded up to the given epochs.
ClusterMap without_losses(const ClusterMap& map, const std::map<PartitionKey, Epoch>& accepted);

/// The member's kv-gossip has a new store. REQUIRES: there is such a member.
ClusterMap with_store(const ClusterMap& map, MemberNumber member, uint64_t store_id);

}  // namespace kv
