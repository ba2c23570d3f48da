// Administration at a coordinator: answers verbs about the cluster from its view, asks the daemons
// of its own member (and, for `explain`, every replica of a key) and puts their answers together,
// and makes map changes that administrators ask for. The table of verbs in admin_desk.cc gives each
// verb its role and its handler; kv-protocol(7) and admin_messages.h have their arguments and
// results.
//
// Not thread-safe. Every question has a deadline: who has not answered by then is named.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "libkv/base/environment.h"
#include "libkv/coordinator/plan/routing.h"
#include "libkv/coordinator/reach_check.h"
#include "libkv/ring/map_change.h"
#include "libkv/service/map_watch.h"
#include "libkv/service/outbox.h"

namespace kv {

inline constexpr const char* kNoMapYet =
    "this coordinator has no cluster map yet: check that its kv-gossip runs; a new cluster needs "
    "all its founders or kv-init, a new member --join or kv-member add, and a member with an empty "
    "disk a seed that runs";

class AdminDesk {
 public:
  /// Returns the coordinator's own counters. The asker is null if it has no key of its own.
  using OwnStatus = std::function<Report(const Report& arguments, const ClientAccess* asker)>;

  AdminDesk(Environment& environment, Transport& transport, const MemberInfo& self, MapWatch& watch,
            const Routing& routing, Outbox& outbox, OwnStatus own_status);

  /// Returns the role that a client needs for `verb`; admin if the verb is unknown.
  static ClientRole role_for(std::string_view verb);

  /// REQUIRES: the sender has the verb's role.
  void on_ask(PeerId from, const msg::Ask& ask, Instant now);
  void on_told(msg::Told told, Instant now);
  void on_proposed(const msg::Proposed& proposed, Instant now);
  void on_view(Instant now);
  void on_tick(Instant now);
  Instant next_wake() const;
  /// Refuses all further verbs that need the map, so that commands turn to another coordinator.
  void stop() { is_stopping_ = true; }
  bool has_open_changes() const { return !changes_.empty(); }

 private:
  /// An answer that is put together from several.
  struct Gathering {
    PeerId from = PeerId::none;
    msg::RequestId ask_id = 0;
    Report report;
    std::map<msg::RequestId, std::string> awaited;  ///< To the member of the report it fills.
    Instant deadline{};
    bool is_probe = false;  ///< It is a status for a readiness probe.
  };
  /// A map change that waits for the voters.
  struct Change {
    PeerId from = PeerId::none;
    msg::RequestId ask_id = 0;
    std::optional<WantedKeyspace> keyspace;  ///< None: the asker made the map himself.
    Instant deadline{};
    Epoch base = 0;                        ///< Of the map that the last proposal was made from.
    Epoch wants_epoch = 0;                 ///< After a conflict: tried again once this map is here.
    std::string client = {}, reason = {};  ///< For the log.
  };

  struct Verb;
  static const Verb& verb_named(std::string_view name);

  // The handlers of the verbs.
  void tell_counters(PeerId from, const msg::Ask& ask, Instant now);
  template <Report (AdminDesk::*kMake)() const>
  void tell_report(PeerId from, const msg::Ask& ask, Instant now);
  void gather_status(PeerId from, const msg::Ask& ask, Instant now);
  void gather_settings(PeerId from, const msg::Ask& ask, Instant now);
  void gather_explain(PeerId from, const msg::Ask& ask, Instant now);
  void forward_to_node(PeerId from, const msg::Ask& ask, Instant now);
  void forward_to_repair(PeerId from, const msg::Ask& ask, Instant now);
  void vouch(PeerId from, const msg::Ask& ask, Instant now);
  void create_keyspace(PeerId from, const msg::Ask& ask, Instant now);
  void propose_map(PeerId from, const msg::Ask& ask, Instant now);
  void call_back(PeerId from, const msg::Ask& ask, Instant now);
  void note_call_back(PeerId from, const msg::Ask& ask, Instant now);
  void refuse_unknown(PeerId from, const msg::Ask& ask, Instant now);

  const ClientAccess* client_of(PeerId peer) const;
  std::string name_of(PeerId peer) const;
  void finish(const Change& change, Answer answer, std::string detail, Report report = {});
  void tell(PeerId to, msg::RequestId id, Answer answer, std::string detail, Report report = {});
  void ask_into(Gathering& gathering, Addressee peer, const std::string& place,
                const std::string& verb, const Report& arguments);
  void start(Gathering gathering);
  void finish(const Gathering& gathering);
  void forward(Addressee to, PeerId from, const msg::Ask& ask, Instant now);
  void propose_keyspace(msg::RequestId id, Change& change, Instant now);
  void report_reach(Report* status);
  void ask_for_calls_back(Instant now);
  void report_differences(Report* status) const;
  Report cluster() const;
  Report ring() const;
  Report keyspaces() const;
  Report encoded_map() const;

  Clock& clock_;
  Log& log_;
  Transport& transport_;
  const MemberInfo self_;
  MapWatch& watch_;
  const Routing& routing_;
  Outbox& outbox_;
  const OwnStatus own_status_;
  Addressee own_node_;
  Addressee own_repair_;
  std::map<uint64_t, Gathering> gatherings_;
  std::map<msg::RequestId, uint64_t> gathering_of_;
  std::map<msg::RequestId, Change> changes_;
  std::map<MemberNumber, Instant> silent_since_;  // The members that are not seen alive.
  uint64_t next_ = 1;
  bool is_stopping_ = false;
  ReachCheck reach_{self_.number, clock_.now()};
};

}  // namespace kv
