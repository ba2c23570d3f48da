// What kv-gossip keeps in its metadata: its own start number, the newest decided map, the history
// of epochs, the acceptor's row, and the voters' memory of starts.
//
//   table      key            value
//   gossip     start          decimal
//              map            the newest decided map (codec/map_codec.h)
//              acceptor       [epoch, promised counter, member, accepted counter, member, map|nil]
//              known_members  [member, …] of all maps that this store has had or heard of
//   history    epoch, 20 digits   [microseconds since 1970 here, reason]; at most kHistoryMax
//   starts     member, 5 digits   [incarnation, start number, [retired incarnation, …],
//                             run, knew, behind]
//
//   store_starts   the same for the members' kv-gossips
//
// Its own lineage stands as lineage_row.h says.
//
// On disk: never change. Not thread-safe.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "libkv/base/result.h"
#include "libkv/meta/meta_store.h"
#include "libkv/protocol/gossip_actions.h"

namespace kv {

/// One epoch of the past.
struct MapHistoryRow {
  Epoch epoch = 0;
  WallTime at;  ///< When this member took it, by its own clock.
  std::string reason;
};

class GossipStore {
 public:
  static constexpr size_t kHistoryMax = 256;
  struct Contents {
    uint64_t start_number = 0;
    MapPointer map;
    AcceptorRow acceptor;
    std::vector<StartRow> starts;
    Lineage lineage;
  };
  /// `meta` must outlive it.
  explicit GossipStore(MetaStore& meta) : meta_(meta) {}

  /// Reads everything and durably raises the start number: contents hold the raised one.
  /// `start_name`: a random number.
  Result<Contents> open(uint64_t start_name);
  /// Durable when it returns.
  Status commit(const Persist& persist, WallTime wall);
  /// Returns the first epoch that this store has had, and the latest ones.
  Result<std::vector<MapHistoryRow>> history();
  /// Returns the members of all maps that this store has had, including those that have left.
  Result<std::set<MemberNumber>> known_members();
  /// Adds members that another kv-gossip has known. Durable when it returns.
  Status add_known_members(const std::set<MemberNumber>& members);
  /// Adds the removal of all that a vote rests on.
  Status forget_votes(MetaTransaction* transaction);

  /// Adds the row to a transaction that the caller commits.
  Status add(const Persist& persist, WallTime wall, MetaTransaction* transaction);

  // These change nothing.
  Result<MapPointer> read_map();
  Result<AcceptorRow> read_acceptor();
  Status read_starts(DaemonKind daemon, std::vector<StartRow>* starts);

 private:
  static Status stage(const Lineage& lineage, WallTime wall, MetaTransaction* transaction);
  Result<uint64_t> read_start_number();
  Status stage_known_members(const std::set<MemberNumber>& added, MetaTransaction* transaction);
  Status stage(const StartsForgotten& forgotten, WallTime wall, MetaTransaction* transaction);
  static Status stage(const AcceptorRow& row, WallTime wall, MetaTransaction* transaction);
  static Status stage(const StartRow& row, WallTime wall, MetaTransaction* transaction);
  static Status stage(const OwnStartRow& row, WallTime wall, MetaTransaction* transaction);
  Status stage(const DecidedRow& row, WallTime wall, MetaTransaction* transaction);

  MetaStore& meta_;
};

}  // namespace kv
