#include "libkv/service/data_directory.h"

#include "libkv/base/hex.h"
#include "libkv/service/directory_identity.h"

namespace kv {

Result<std::unique_ptr<DataDirectory>> DataDirectory::open(Environment& environment,
                                                           const std::string& path,
                                                           DaemonKind daemon, MemberNumber member) {
  std::unique_ptr<DataDirectory> directory(new DataDirectory);
  directory->path_ = path;
  KV_TRY(environment.files.make_directories(path));
  KV_ASSIGN(directory->lock_, environment.files.lock_directory(path));
  KV_ASSIGN(directory->meta_, open_sqlite_meta(environment, metadata_path(path)));
  KV_TRY(directory->read_identity(daemon, member, environment.entropy()));
  return directory;
}

Status DataDirectory::read_identity(DaemonKind daemon, MemberNumber member, uint64_t new_store_id) {
  const auto found = kv::read_identity(*meta_);
  if (!found) return fail(found.error().kind, path_ + ": " + found.error().what);
  if (!*found) {
    store_id_ = new_store_id == 0 ? 1 : new_store_id;
    MetaTransaction mark;
    mark.put(kIdentityTable, "format", std::to_string(kDirectoryFormat));
    mark.put(kIdentityTable, "daemon", to_string(daemon));
    mark.put(kIdentityTable, "member", std::to_string(member));
    mark.put(kIdentityTable, "store", hex_text(store_id_));
    return meta_->commit(mark);
  }
  const DirectoryIdentity& identity = **found;
  store_id_ = identity.store_id;
  cluster_ = identity.cluster;
  if (identity.daemon != to_string(daemon))
    return fail(ErrorKind::wrong_cluster, path_ + ": the directory of a " + identity.daemon +
                                              ", not of a " + to_string(daemon));
  if (identity.member == std::to_string(member)) return {};
  if (!cluster_.is_none())
    return fail(ErrorKind::wrong_cluster, path_ + ": the directory of member " + identity.member +
                                              ", not of member " + std::to_string(member) +
                                              ": correct the number, or use another directory");
  // It has never been in a cluster, so a mistyped number can still be corrected.
  MetaTransaction renumbered;
  renumbered.put(kIdentityTable, "member", std::to_string(member));
  return meta_->commit(renumbered);
}

Status DataDirectory::renew_store_id(uint64_t store_id, MetaTransaction also) {
  const uint64_t renewed = store_id == 0 ? 1 : store_id;
  also.put(kIdentityTable, "store", hex_text(renewed));
  KV_TRY(meta_->commit(also));
  store_id_ = renewed;
  return {};
}

Status DataDirectory::bind(const ClusterId& cluster) {
  MetaTransaction rows;
  KV_TRY(add_binding(cluster, &rows));
  if (!rows.empty()) KV_TRY(meta_->commit(rows));
  note_bound_to(cluster);
  return {};
}

Status DataDirectory::rebind(const ClusterId& cluster, uint64_t store_id, MetaTransaction also) {
  also.put(kIdentityTable, "cluster", cluster.to_hex());
  KV_TRY(renew_store_id(store_id, std::move(also)));
  note_bound_to(cluster);
  return {};
}

Status DataDirectory::add_binding(const ClusterId& cluster, MetaTransaction* rows) const {
  if (cluster_ == cluster) return {};
  if (!cluster_.is_none())
    return fail(ErrorKind::wrong_cluster, path_ + ": the directory of cluster " +
                                              cluster_.to_hex() + ", not of cluster " +
                                              cluster.to_hex());
  rows->put(kIdentityTable, "cluster", cluster.to_hex());
  return {};
}

}  // namespace kv
