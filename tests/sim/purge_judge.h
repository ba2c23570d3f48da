// Judges purges as they happen. The next put hides a value that has come back, so the end of a run
// shows few of them.
//
//   unagreed   a member is to purge a record that it has not listed
//   revived    a value that a purged record had covered travels with that purge's round or a later
//              one, so that no slot would refuse it
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>

#include "tests/sim/history.h"
#include "tests/sim/map_log.h"

namespace kv {

class PurgeJudge {
 public:
  /// Both must outlive it.
  PurgeJudge(const MapLog& maps, History& history) : maps_(maps), history_(history) {}

  void saw_listed(MemberNumber member, const msg::LeafKeysTold& told);
  void saw_purge(MemberNumber member, const msg::Purge& purge);
  /// A member has sent a record.
  void saw_record(MemberNumber member, const Record& record, Round round);

 private:
  const MapLog& maps_;
  History& history_;
  // Actors are drawn for each key, so digests and dots need no key beside them.
  std::set<std::pair<MemberNumber, uint64_t>> listed_;
  std::map<uint64_t, Record> records_;
  std::map<Dot, std::pair<Round, std::string>> buried_;  // By which purge of which key.
};

}  // namespace kv
