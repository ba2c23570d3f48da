// Judges purges as they happen. The next put hides a value that has come back, so the end of a run
// shows few of them.
//
//   unsynced   a member lists dead records before its log is durable
//   unagreed   a member is to purge a record that it has not listed
//   early      a member is to purge a record before the floor is above the round of its list
//   alive      a member is to drop or strip a record with a value that does not expire
//   revived    a value that a purged record had covered travels with that purge's round or a later
//              one, so that no slot would refuse it
#pragma once

#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "libkv/storage/sequence.h"
#include "tests/sim/history.h"
#include "tests/sim/map_log.h"

namespace kv {

class PurgeJudge {
 public:
  /// Both must outlive it.
  PurgeJudge(const MapLog& maps, History& history) : maps_(maps), history_(history) {}

  /// A question for dead keys has arrived at a kv-node whose last write is `written`.
  void saw_asked(SimHost asker, MemberNumber member, const msg::DeadKeys& ask, Sequence written);
  /// The log of the member is durable up to `durable` as it sends the list.
  void saw_listed(SimHost asker, MemberNumber member, const msg::LeafKeysTold& told,
                  Sequence durable);
  /// A kv-repair that has started anew may use the id of a question for dead keys again.
  void saw_asked(SimHost asker, MemberNumber member, const msg::LeafKeys& ask);
  void saw_purge(SimHost leader, MemberNumber member, const msg::Purge& purge);
  /// A member has sent a record.
  void saw_record(MemberNumber member, const Record& record, Round round);

 private:
  void judge_listed(MemberNumber member, const msg::Purge& purge, const msg::KeyDigest& key);

  const MapLog& maps_;
  History& history_;
  std::map<std::tuple<SimHost, MemberNumber, msg::RequestId>, Sequence> asked_;
  /// The keyspaces in which a question lists values to strip, and the digests that were so listed.
  std::map<std::tuple<SimHost, MemberNumber, msg::RequestId>, std::vector<KeyspaceId>> stripping_;
  std::set<uint64_t> to_strip_;
  std::map<PartitionKey, SimHost> last_lister_;
  // Actors are drawn for each key, so digests and dots need no key beside them.
  std::map<std::pair<MemberNumber, uint64_t>, Epoch> listed_;  // First by which map.
  std::map<uint64_t, std::pair<Hash128, Record>> records_;     // Without their values.
  std::map<Dot, std::pair<Round, std::string>> buried_;        // By which purge of which key.
};

}  // namespace kv
