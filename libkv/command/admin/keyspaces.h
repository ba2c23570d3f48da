// Making and showing keyspaces: what kv-keyspace does.
#pragma once

#include <string>
#include <vector>

#include "libkv/base/result.h"
#include "libkv/cli/message.h"
#include "libkv/client/client.h"
#include "libkv/command/admin/map_proposal.h"
#include "libkv/command/session.h"
#include "libkv/ring/map_change.h"

namespace kv {

/// Makes it, and waits until all running members know it (map_wait.h), so that a put right behind
/// it finds it. Returns it as list_keyspaces() would.
/// Errors: invalid (the coordinator's reason), unavailable, and unknown where the change may have
/// been made.
Result<Report> create_keyspace(Client& client, Clock& clock, const WantedKeyspace& keyspace,
                               Duration timeout, const Messages& messages);

/// The same, but an equal keyspace that exists is returned, too (differences.h).
Result<Report> create_keyspace_if_absent(Session& session, const WantedKeyspace& keyspace,
                                         const Messages& messages);

/// Changes its settings, and waits as create_keyspace() does. Errors: the same; unknown, too, if
/// a coordinator has not confirmed that the keyspace is read-only.
Result<Report> change_keyspace(Session& session, const std::string& name,
                               const KeyspaceChange& change, const Messages& messages);
/// Has the voters agree on what `apply` makes of the map, which must include `change`. If that
/// raises R and lowers W, the running members first get a map with only the new R: a get by the old
/// R could miss a put by the new W. Errors: those of change_map().
Result<MapChanged> propose_in_order(Session& session, HeldMap held, const std::string& name,
                                    const KeyspaceChange& change, const ChangeMap& apply,
                                    const Messages& messages);
/// Returns the result of change_keyspace() for a change that the caller has proposed.
Result<Report> changed_keyspace(Session& session, const std::string& name,
                                const KeyspaceChange& change, const MapChanged& changed);
/// Names the members that run the previous release. Errors: invalid if there is one.
Status check_releases(Client& client, Clock& clock, Duration timeout);

/// Drops it, with all its keys, and waits in the same way. Errors: the same.
/// `id`: of the keyspace that the admin has agreed to. Another one of its name is not dropped.
Status drop_keyspace(Session& session, const std::string& name, KeyspaceId id,
                     const Messages& messages);

/// Removes all its keys, and waits in the same way. Returns the members whose coordinators
/// have not confirmed it: keys put through them until they hear of it are removed, too.
/// Errors: the same.
Result<std::vector<MemberNumber>> empty_keyspace(Session& session, const std::string& name,
                                                 KeyspaceId id, const Messages& messages);

/// An array of name, id, kind, n, r, w, strict, lww, created_epoch, ttl_seconds.
Result<Report> list_keyspaces(Client& client, Clock& clock, Duration timeout);

/// not_found if `keyspaces` has none of that name.
Result<Report> keyspace_of(const Report& keyspaces, const std::string& name);

/// True if values of this keyspace of list_keyspaces() expire by default.
inline bool has_ttl(const Report& keyspace) {
  const Report* ttl = keyspace.find("ttl_seconds");
  return ttl != nullptr && ttl->as_real().value_or(0) > 0;
}

/// Adds keys, bytes and is_estimate to each keyspace of the list that kv-nodes have counted.
void add_sizes(Session& session, Report* keyspaces);
/// Adds dead_records, about how many deleted and expired records of its partitions are on the
/// disks, and purges_wait_for, the members that hold their purge up. With a size limit, it also
/// adds limit_used_ratio.
void add_what_waits(Session& session, Report* keyspace);
/// Says so in a sentence; empty if no member holds a purge up.
std::string what_waits_text(const Report& keyspace);

/// `dc1=2,dc2=1`. Errors: invalid.
Result<std::vector<DataCentreCount>> parse_copies_by_dc(const std::string& text);

/// A table with a row for each.
std::string keyspaces_text(const Report& keyspaces);

}  // namespace kv
