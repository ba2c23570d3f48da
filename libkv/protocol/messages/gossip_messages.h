// What kv-gossips tell one another, and what the daemons of a member tell their own kv-gossip.
//
// The messages by which a program that is too old is recognised keep their optional fields.
#pragma once

#include <string>
#include <vector>

#include "libkv/model/release.h"
#include "libkv/protocol/messages/node_messages.h"
#include "libkv/ring/cluster_map.h"
#include "libkv/ring/view.h"

namespace kv::msg {

/// Who says that a member's heartbeat has not risen beyond (start, counter).
struct Suspicion {
  MemberNumber suspecter = 0;
  uint64_t start = 0;
  uint64_t counter = 0;
  KV_FIELDS(a, b, c)
};

struct HeartbeatRow {
  MemberNumber member = 0;
  uint64_t start = 0;    ///< Of its kv-gossip: raised durably at each start.
  uint64_t counter = 0;  ///< Raised by itself each interval.
  /// It has a bit for each DaemonKind, and the flags in ring/view.h.
  uint8_t daemons_up = 0;
  std::vector<Suspicion> suspicions;
  Capabilities capabilities = 0;  ///< Of its oldest daemon.
  Members slow_peers = {};        ///< As in Watch.
  KV_FIELDS(a, b, c, d, e, f, g)
  static constexpr size_t kLaterFields = 2;
};

/// One's table, to a few random members each interval. Not answered. The map's epoch rides along:
/// who is behind asks with MapPull.
struct Heartbeats {
  MemberNumber from = 0;
  Epoch epoch = 0;
  std::vector<HeartbeatRow> rows;
  WallTime clock{};         ///< The sender's own clock. 1970: not set.
  WallTime cluster_time{};  ///< The cluster's time, if the sender knows it (cluster_time.h).
  KV_FIELDS(a, b, c, d, e)
  static constexpr size_t kLaterFields = 2;
};

/// Answered by MapPush if there is a map newer than `have`. Any daemon sends it to a peer that has
/// shown a newer epoch.
struct MapPull {
  Epoch have = 0;
  KV_FIELDS(a)
};
struct MapPush {
  MapPointer map;
  KV_FIELDS(a)
};

/// A ballot of the voters' register, which holds the cluster map (Lamport 2001; one instance an
/// epoch). Higher ones win; the proposer's member breaks ties. Keys have others (model/ballot.h).
struct Ballot {
  uint64_t counter = 0;
  MemberNumber member = 0;
  friend bool operator==(const Ballot&, const Ballot&) = default;
  friend auto operator<=>(const Ballot&, const Ballot&) = default;
  KV_FIELDS(a, b)
};

struct Prepare {
  RequestId id = 0;
  Epoch epoch = 0;  ///< The epoch to be decided.
  Ballot ballot;
  ClusterId cluster;
  Capabilities capabilities = 0;  ///< Of the leader, which sends no heartbeats if it is displaced.
  KV_FIELDS(a, b, c, d, e)
  static constexpr size_t kLaterFields = 1;
};
struct Promise {
  RequestId id = 0;
  MemberNumber voter = 0;
  uint64_t store_id = 0;
  bool promised = false;  ///< False: `ballot` is higher, or the voter must not vote.
  Ballot ballot;          ///< The highest promised.
  Ballot accepted_ballot;
  MapPointer accepted;  ///< Null if none was accepted for this epoch.
  MapPointer decided;   ///< The newest decided map, if it is of this epoch or later.
  KV_FIELDS(a, b, c, d, e, f, g, h)
};
struct Accept {
  RequestId id = 0;
  Epoch epoch = 0;
  Ballot ballot;
  MapPointer map;
  KV_FIELDS(a, b, c, d)
};
struct Accepted {
  RequestId id = 0;
  MemberNumber voter = 0;
  uint64_t store_id = 0;
  bool accepted = false;
  Ballot ballot;
  MapPointer decided;
  KV_FIELDS(a, b, c, d, e, f)
};

/// Make `map` the next one, if its epoch is the present one plus 1. A kv-gossip that is no voter
/// passes it on. Answered by Proposed.
struct Propose {
  RequestId id = 0;
  Duration time_left{};
  MapPointer map;
  Capabilities capabilities = 0;  ///< Of the program that made the map.
  KV_FIELDS(a, b, c, d)
  static constexpr size_t kLaterFields = 1;
};
struct Proposed {
  RequestId id = 0;
  Answer answer = Answer::ok;  ///< conflict: another map was decided; unknown: it may yet be.
  /// Of the newest map known. A conflict names the proposal's epoch if another map is known for it.
  Epoch epoch = 0;
  std::string detail;
  KV_FIELDS(a, b, c, d)
};

/// A daemon to its own member's kv-gossip, each watch interval: I am here, this is the newest map I
/// have. Answered by ViewTold at once, and again when the view changes.
struct Watch {
  DaemonKind daemon = DaemonKind::node;
  MemberNumber member = 0;
  Epoch epoch = 0;
  uint64_t liveness_version = 0;  ///< Of the last ViewTold; 0 for none.
  bool disk_is_full = false;      ///< Of a kv-node: it takes deletes only.
  Capabilities capabilities = 0;
  bool is_displaced = false;  ///< The map's endpoint does not lead to it (endpoint_check.h).
  Duration sent_at{};         ///< By the daemon's monotonic clock.
  Members slow_peers = {};    ///< Those that a coordinator finds far slower than the others.
  KV_FIELDS(a, b, c, d, e, f, g, h, i)
  static constexpr size_t kLaterFields = 5;
};
struct MemberSeen {
  MemberNumber member = 0;
  Liveness liveness = Liveness::down;
  uint8_t daemons_up = 0;
  Release release = 0;
  Members slow_peers = {};  ///< As in Watch.
  KV_FIELDS(a, b, c, d, e)
  static constexpr size_t kLaterFields = 2;
};
/// Which clock a member's daemons are to use. On the wire: never change.
enum class TimeSource : uint8_t {
  host = 0,     ///< Their host's.
  pending = 1,  ///< kv-gossip has just started, and waits for the other members' clocks.
  unknown = 2,  ///< The cluster has too few clocks: a daemon keeps its offset, or uses its host's.
  agreed = 3,   ///< ViewTold::cluster_time.
  /// No second clock confirms this member's. A daemon keeps its offset. If it has none, nothing
  /// expires there, and it refuses requests that need the time.
  disputed = 4,
};

struct ViewTold {
  Epoch epoch = 0;
  MapPointer map;  ///< Null unless newer than the watcher's.
  uint64_t liveness_version = 0;
  std::vector<MemberSeen> members;  ///< Empty unless newer than the watcher's.
  Capabilities capabilities = 0;    ///< Of this kv-gossip.
  TimeSource time_source = TimeSource::host;
  WallTime cluster_time{};
  Duration watch_sent_at{};  ///< Of the last Watch: `cluster_time` was read after that moment.
  KV_FIELDS(a, b, c, d, e, f, g, h)
};

/// A kv-node's start, shown to the voters through its own kv-gossip: does it continue the last
/// start that they hold (protocol/lineage.h)? Answered by StartJudged.
struct StartShown {
  RequestId id = 0;
  MemberNumber member = 0;
  uint64_t incarnation = 0;
  uint64_t start_number = 0;
  bool incarnation_is_new = false;  ///< Drawn anew at this start: to be recorded, not judged.
  uint64_t run = 0;           ///< The start's random name, not 0. It may show several incarnations.
  uint64_t judged_start = 0;  ///< The last start of this directory that heard its verdict; 0: none.
  bool was_judged = false;    ///< This run has heard a verdict, by voters that were others.
  uint64_t base = 0;          ///< The directory continues every start up to this number,
  std::vector<uint64_t> names = {};  ///< and those of these names.
  KV_FIELDS(a, b, c, d, e, f, g, h, i, j)
};
struct StartJudged {
  RequestId id = 0;
  bool known = false;  ///< A majority of the voters said yes.
  uint8_t yes = 0;
  uint8_t answered = 0;
  uint8_t voters = 0;
  bool behind = false;  ///< A voter holds a later start: this directory was wiped or rolled back.
  uint64_t latest = 0;  ///< The highest start number that a voter holds.
  KV_FIELDS(a, b, c, d, e, f, g)
};
/// The same, from a kv-gossip to one voter.
struct StartVote {
  RequestId id = 0;
  MemberNumber member = 0;
  uint64_t incarnation = 0;
  uint64_t start_number = 0;
  bool incarnation_is_new = false;
  uint64_t run = 0;
  uint64_t judged_start = 0;
  bool was_judged = false;
  uint64_t base = 0;
  std::vector<uint64_t> names = {};
  KV_FIELDS(a, b, c, d, e, f, g, h, i, j)
};

/// The same about a start of a kv-gossip. Answered by StartVoted.
struct StoreVote {
  StartVote vote;
  KV_FIELDS(a)
};

struct StartRecord {
  MemberNumber member = 0;
  DaemonKind daemon = DaemonKind::node;
  uint64_t incarnation = 0;
  uint64_t start_number = 0;
  uint64_t run = 0;
  bool is_named = false;
  KV_FIELDS(a, b, c, d, e, f)
};

/// The starts that a voter holds, for a new voter. Not answered.
struct StartRecords {
  std::vector<StartRecord> records;
  KV_FIELDS(a)
};
struct StartVoted {
  RequestId id = 0;
  MemberNumber voter = 0;
  bool yes = false;
  bool behind = false;  ///< The voter holds this start or a later one, of another run; or
                        ///< it held one then, and that verdict was not heard.
  bool knew = false;    ///< It held an earlier start of this member when it was first asked.
  uint64_t latest = 0;  ///< With `behind`: the number of the start that it holds.
  KV_FIELDS(a, b, c, d, e, f)
};

/// kv-init to a kv-gossip: who are you? Answered by Introduced.
struct Introduce {
  RequestId id = 0;
  KV_FIELDS(a)
};
struct Introduced {
  RequestId id = 0;
  MemberInfo member;
  ClusterId cluster;  ///< None before kv-init.
  Epoch epoch = 0;
  uint64_t process = 0;  ///< As in HelloDone.
  Release release = 6;   ///< 0.6.0 does not send it.
  KV_FIELDS(a, b, c, d, e, f)
  static constexpr size_t kLaterFields = 2;
};

}  // namespace kv::msg
