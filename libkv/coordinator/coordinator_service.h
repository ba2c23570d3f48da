// kv-coordinator: takes clients' requests, and talks to kv-nodes for them. Keeps no data: any
// member's serves any key. Plain gets and puts run in groups (group_desk.h). Each other request has
// a machine of its own, and so has one that meets trouble in its group. linearizable_keys.h decides
// about requests in cp keyspaces, role_check.h about permissions, transactions.h runs transactions,
// load/request_admission.h decides when a request starts, watch_desk.h serves watchers, and
// admin_desk.h has the admin verbs.
//
//   client ── ClientPut/Get/Scan ──▶ operation = machine + who asked ──▶ Mint, Merge, Read, …
//          ◀── PutDone/GetDone/… ──        ▲            │
//                                          └─ answers ──┘   found by id >> 16
//
// Without sockets or threads: the event loop and the simulator drive it alike.
#pragma once

#include <array>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <unordered_map>
#include <variant>

#include "libkv/base/environment.h"
#include "libkv/base/processor_use.h"
#include "libkv/coordinator/admin_desk.h"
#include "libkv/coordinator/coordinator_limits.h"
#include "libkv/coordinator/cp/register_machine.h"
#include "libkv/coordinator/cp/register_read.h"
#include "libkv/coordinator/denial_log.h"
#include "libkv/coordinator/group_desk.h"
#include "libkv/coordinator/linearizable_keys.h"
#include "libkv/coordinator/load/pause_backlog.h"
#include "libkv/coordinator/load/request_admission.h"
#include "libkv/coordinator/load/unsent_replies.h"
#include "libkv/coordinator/node_links.h"
#include "libkv/coordinator/plan/routing.h"
#include "libkv/coordinator/put/put_group.h"
#include "libkv/coordinator/read/get_group.h"
#include "libkv/coordinator/read/scan_machine.h"
#include "libkv/coordinator/request_stats.h"
#include "libkv/coordinator/request_traces.h"
#include "libkv/coordinator/stop_notices.h"
#include "libkv/coordinator/wake_queue.h"
#include "libkv/coordinator/watch_desk.h"
#include "libkv/protocol/messages/detail_codes.h"
#include "libkv/service/dispatch.h"
#include "libkv/service/map_watch.h"
#include "libkv/service/outbox.h"
#include "libkv/transport/loop_handler.h"
#include "libkv/transport/retry_budget.h"

namespace kv {

struct CoordinatorSettings {
  size_t value_bytes_max = limits::value_bytes_max_default;
  /// Running requests get a quarter of it. Waiting requests and unsent replies get an eighth each.
  size_t memory_bytes = 2 * limits::operations_bytes_max;
  uint64_t (*resident_bytes)() = nullptr;  ///< Measures the process for its status, if set.
  uint64_t clock = 0;                      ///< Which monotonic clock it reads (base/host_clock.h).
  Duration busy_max = PauseBacklog::kBusyMax;  ///< A longer gap between two events is a pause.
  std::function<ThreadUses()> processor_use;   ///< Measures its threads for clients, if set.
  RoutingSettings routing;
  PutSettings put;
  GetSettings get;
  ScanSettings scan;
  RegisterSettings registers;
};

struct CoordinatorCounters {
  uint64_t requests = 0, puts = 0, gets = 0, scans = 0;
  uint64_t answers_ok = 0, answers_unavailable = 0, answers_unknown = 0, answers_refused = 0;
  uint64_t busy = 0, late_answers = 0, replans = 0, not_sent = 0;
  uint64_t grouped = 0, handed_over = 0, fallback_answers = 0;
};

class CoordinatorService final : public LoopHandler {
 public:
  CoordinatorService(Environment& environment, Transport& transport, const MemberInfo& self,
                     const CoordinatorSettings& settings);

  void on_frame(PeerId from, Frame frame, Instant now) override;
  Instant next_wake() const override;
  void on_tick(Instant now) override;
  void end_of_turn(Instant now) override;

  /// Refuses new requests from now on, so that their clients turn to another coordinator.
  void take_no_more();
  /// Returns true if a client waits for an answer, or another coordinator may still send a request.
  bool owes_answers() const;
  uint64_t refused() const { return counters_.answers_refused; }
  /// Answers what is still open, and sends each client the number of its last frame that was read.
  void abandon_all();

  /// Returns false until the first cluster map has arrived.
  bool knows_clients() const { return watch_.map() != nullptr; }
  /// Returns true if the cluster map has a client with this public key. Otherwise logs the denial.
  /// REQUIRES: knows_clients().
  bool accepts_key(BytesView key);

 private:
  struct Receiver;
  struct ClientReceiver;
  struct CpStep;
  using Machine = std::variant<std::unique_ptr<PutMachine>, std::unique_ptr<GetMachine>,
                               std::unique_ptr<ScanMachine>, std::unique_ptr<RegisterRead>,
                               std::unique_ptr<RegisterMachine>>;
  struct Operation {
    PeerId client = PeerId::none;
    Instant begun{};
    Machine machine;
    size_t bytes = 0;  ///< That it holds.
    Epoch epoch = 0;   ///< Of the map that it began with.
    Epoch replan = 0;  ///< Waits for a map of this epoch; 0: does not.
    bool answered = false;
    WakeQueue::Wake wake;
    Instant extended_at{};  ///< When its clients were last told to wait for a transfer.
  };

  Moment moment(Instant now) const {
    Moment at = watch_.clock().is_disputed() ? Moment{now, WallTime(), wall_} : Moment{now, wall_};
    at.paused = routing_.silence().paused();
    at.routing = &routing_;
    return at;
  }
  template <typename Reply>
  void refuse(PeerId client, msg::RequestId id, Answer answer, std::string detail);
  struct Objection {
    Answer answer;
    std::string detail;
  };
  std::optional<Objection> why_not_serving() const;
  void begin_event(Instant now);
  bool is_saturated(Instant now);
  void send_routes(PeerId client, const msg::GetRoutes& request, const ClientAccess* access,
                   Instant now);
  template <typename Request>
  const Keyspace* keyspace_for(const Request& request, PeerId client);
  template <typename Request>
  void arrive(const RequestAdmission::Origin& origin, Request& request, Instant now);
  void start_waiting();
  template <typename Reply>
  bool refuses_read(PeerId client, msg::RequestId id);
  template <typename Reply>
  bool refuses_values(PeerId client, msg::RequestId id, size_t bytes);
  MemberNumber slow_replica(const TrafficStats::Request& request, Duration took) const;
  void hedge_late_gets(Instant now);
  void pin_minters();
  MemberNumber awaited_minter(uint64_t number);
  bool begin_at_pinned_minter(PeerId client, msg::ClientPut& request, const Keyspace& keyspace,
                              Instant now);
  template <typename Group>
  void begin_keyed(GroupDesk<Group>& desk, const typename Group::Settings& settings, PeerId client,
                   typename Group::Request&& request, const Keyspace& keyspace, Instant now);
  template <typename Group>
  bool begin_in_group(GroupDesk<Group>& desk, PeerId client, typename Group::Request& request,
                      const Keyspace& keyspace, Instant now);
  void begin_get_again(msg::ClientGet request, const GroupOrigin& origin);
  void perform_in_group(uint64_t number, const GroupOrigin& origin, Instant now);
  template <typename Group>
  void hand_over(GroupDesk<Group>& desk, uint64_t number);
  void leave_group(uint64_t number);
  size_t operations() const;
  size_t operations_bytes() const;
  void start(PeerId client, msg::ClientPut& request, const Keyspace& keyspace, Instant now);
  void start(PeerId client, msg::ClientGet& request, const Keyspace& keyspace, Instant now);
  void start(PeerId client, msg::ClientTxn& request, const Keyspace& keyspace, Instant now);
  void start(PeerId client, msg::ClientScan& request, const Keyspace& keyspace, Instant now);
  void begin_step(PeerId coordinator, msg::TxnStep&& step, Instant now);
  Duration take_fallback_deadline(PeerId client, msg::ClientPut* put, Instant now) const;
  template <typename Request>
  bool is_in_time(PeerId client, Request* request, Instant now);
  void pause_transactions(const msg::PauseTransactions& request, Instant now, bool is_passed_on);
  void serve_transactions();
  void take(LinearizableKeys::Next next, Instant now);
  void begin(uint64_t number, PeerId client, Machine machine, Instant now);
  Operation* find(uint64_t number);
  void end(uint64_t number, Operation& operation, bool needs_round, Instant now);
  void set_bytes(Operation& operation, size_t bytes);
  template <typename Answered>
  void route(Answered&& answered, Instant now);
  CoordinatorActions no_actions();
  void perform(uint64_t number, Operation& operation, CoordinatorActions& actions, Instant now);
  void perform(const WatchDeskActions& actions);
  void tell_not_sent(uint64_t number, const std::vector<msg::RequestId>& ids, Instant now);
  void reply(PeerId client, const ClientReply& reply);
  void send_reply(PeerId client, const ClientReply& reply);
  void tell_trace(uint64_t number, PeerId client, const ClientReply& reply, Instant now);

  void on_view(Instant now);
  void on_transfers(const Transfers& transfers, Instant now);
  std::vector<uint64_t> operation_numbers() const;
  void replan(uint64_t number, Instant now);
  bool writes_to_read_only(const Operation& operation) const;
  Report status(const Report& arguments, const ClientAccess* asker) const;

  Environment& environment_;
  Transport& transport_;
  const MemberInfo self_;
  const CoordinatorSettings settings_;
  Outbox outbox_;
  MapWatch watch_;
  Routing routing_;
  NodeLinks nodes_{transport_, watch_, outbox_, routing_};
  StopNotices stop_notices_{self_.number, transport_, watch_, outbox_};
  AdminDesk admin_;
  WakeQueue wakes_;
  std::unordered_map<uint64_t, Operation> operations_;  ///< Never iterated where order shows.
  size_t operations_bytes_ = 0;
  RequestTraces traces_;
  const uint64_t run_ = environment_.entropy();  ///< Ids that other coordinators see start here.
  /// The name of its monotonic clock in the deadlines of clients.
  const uint64_t clock_ = settings_.clock != 0 ? settings_.clock : run_ | 1;
  Transactions transactions_;
  LinearizableKeys cp_;
  CoordinatorActions spare_;  ///< Keeps the room of its lists for the next event.
  std::set<uint64_t> replanning_;
  /// The keys that have had a mint in flight ever since a link became bad or good, each with the
  /// number of its latest put.
  std::map<std::pair<std::string, std::string>, uint64_t> pinned_keys_;
  uint64_t minter_changes_ = 0;  ///< Those of routing_ for which keys were pinned.
  uint64_t next_operation_;
  GroupDesk<PutGroup> put_groups_{settings_.put, routing_, next_operation_};
  GroupDesk<GetGroup> get_groups_{settings_.get, routing_, next_operation_};
  WatchDesk watchers_{routing_, next_operation_};
  CoordinatorActions group_actions_;  ///< Empty between events.
  WallTime wall_{};                   ///< Read once for each frame and tick.
  bool takes_no_more_ = false;
  CoordinatorCounters counters_;
  RequestStats requests_;
  DispatchCounters frames_;
  Instant event_at_{};          ///< The time of the present frame, tick or end of a turn.
  MemberNumber answering_ = 0;  ///< The member whose kv-node has sent the present frame, if any.
  TrafficStats traffic_;
  RequestAdmission admission_;
  UnsentReplies unsent_{transport_, settings_.memory_bytes / 8};
  PauseBacklog pause_backlog_{settings_.busy_max};
  ThreadUses processor_use_;
  Instant processor_read_at_{};
  bool was_saturated_ = false;  ///< Between the last two such readings.
  RetryBudget hedges_;
  DenialLog denials_{environment_.log};
};

template <typename Reply>
void CoordinatorService::refuse(PeerId client, msg::RequestId id, Answer answer,
                                std::string detail) {
  ++counters_.answers_refused;
  Reply reply;
  reply.id = id;
  reply.answer = answer;
  reply.detail = std::move(detail);
  reply.epoch = watch_.view().epoch();
  requests_.note_outcome(reply);
  admission_.on_reply(client, reply, event_at_);
  outbox_.add(client, reply);
}

/// Refuses a read, and returns true, if its connection holds too many unread replies.
template <typename Reply>
bool CoordinatorService::refuses_read(PeerId client, msg::RequestId id) {
  if (!unsent_.is_backed_up(client)) return false;
  ++counters_.busy;
  refuse<Reply>(client, id, Answer::busy,
                overloaded_detail("this connection has not read its earlier replies"));
  return true;
}

/// Refuses a read, and returns true, if unsent replies have left no room for its values.
template <typename Reply>
bool CoordinatorService::refuses_values(PeerId client, msg::RequestId id, size_t bytes) {
  if (!unsent_.lacks_room_for(bytes)) return false;
  ++counters_.busy;
  // Without the mark of overload, the client goes on to another coordinator.
  refuse<Reply>(client, id, Answer::busy, "unsent replies fill their part of coordinator.memory");
  return true;
}

}  // namespace kv
