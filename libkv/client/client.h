// The C++ client: requests to a cluster's coordinators over plain sockets (no libzmq, no threads).
//
// Many requests may be in flight; those started between two turns travel in one frame. Each fails
// over, tries again and ends as client/client_request.h says: exactly one reply each,
// within its time. One that waits:
//
//   Client client({{"ipc:///run/kv/1/coordinator.sock"}}, clock, entropy());
//   const msg::GetDone got = client.get(request);
//
// Connections are made at first use, and nothing waits for one: what is meant for a coordinator is
// held until it speaks, and goes to another if it is silent for a moment (coordinator_link.h).
// router.h says which coordinator a request goes to.
//
// A turn may keep a small frame back for up to 10 ms if its coordinator is short of processor time,
// and the client has a batch of requests in flight.
//
// The client need not be driven while it has no requests. A connection that has ended meanwhile is
// no failure of its coordinator: the next request finds that out before it is routed.
//
// Requests beyond what the cluster serves promptly wait here, in order for each keyspace
// (transport/admission_queue.h). One that has waited for three fifths of its time is
// *unavailable*.
//
// Not thread-safe.
#pragma once

#include <algorithm>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "libkv/base/environment.h"
#include "libkv/base/random.h"
#include "libkv/client/admin_network.h"
#include "libkv/client/client_request.h"
#include "libkv/client/contact_list.h"
#include "libkv/client/coordinator_link.h"
#include "libkv/client/numbered_table.h"
#include "libkv/model/report.h"
#include "libkv/protocol/messages/admin_messages.h"
#include "libkv/transport/admission_queue.h"
#include "libkv/wire/frame_codec.h"

namespace kv {

struct RequestTrace {
  std::string key;       ///< Empty: of a scan.
  Endpoint coordinator;  ///< That has told it.
  Duration took{};       ///< Since the request was started, earlier tries included.
  msg::Traced told;
};

struct ClientOptions {
  std::vector<Endpoint> endpoints;  ///< Of coordinators, in the order of preference; not empty.
  ClientRequestSettings requests = {};
  CurveKeys keys = {};  ///< For tcp; none: only to this host.
  /// Set: coordinators are asked for a trace of each request, and it is called with that.
  std::function<void(const RequestTrace&)> on_trace = {};
  /// If set, ask() and sleep() use it instead of sockets. It must outlive the client.
  AdminNetwork* admin_network = nullptr;
  /// With `{.enabled = true}`, the client learns the ring, and spreads its requests over the
  /// members.
  RouterSettings routing = {};
  /// If set, the client shares these contacts with another one.
  std::shared_ptr<ContactList> contacts = nullptr;
  /// If true, the time between two turns and in `on_trace` does not count against any timeout. Set
  /// it if the program may block with requests in flight, for example in a write to a pipe.
  bool pauses_timeouts_between_turns = false;
  /// If set, requests use it instead of sockets. It must outlive the client, whose owner must then
  /// drive it with turn_after_poll().
  ClientNetwork* network = nullptr;
};

/// Has requests to start whenever the client has room for them (pipeline.h).
class RequestSource {
 public:
  virtual ~RequestSource() = default;
  /// Returns true if it has started any.
  virtual bool start_more() = 0;
};

class Client {
 public:
  /// `clock` must outlive it. `seed`: unpredictable; put ids are drawn from it.
  Client(ClientOptions options, Clock& clock, uint64_t seed);
  ~Client();

  /// A put id that no other put has.
  PutId next_put_id() { return {client_id_, ++last_put_}; }

  /// Call it first in a child process, which must not use its parent's put ids and connections.
  /// REQUIRES: in_flight() == 0.
  void after_fork(uint64_t seed);

  /// Begins a request; `done` is called from a later turn(). The message's time_left is how long it
  /// may take; a put or transaction needs its put id.
  void start(ClientMessage message, std::function<void(ClientReply)> done);
  /// The same, but only requests of one `flow` keep their order. Flows take turns when they wait.
  /// A request that `continues_run` may exceed the window, to share a frame with the one before it.
  void start_in_flow(uint64_t flow, ClientMessage message, std::function<void(ClientReply)> done,
                     bool continues_run = false);
  /// Each turn asks the source for requests, as long as it exists. Returns a flow for them.
  uint64_t add_source(std::weak_ptr<RequestSource> source);
  /// Returns the partition of the request's key, or 0 if the client does not know the ring.
  uint32_t partition_of(const ClientMessage& request) const {
    return router_.partition_of(request);
  }
  /// Bounds the values in flight, those of expected replies too. A keyspace gets at most half.
  void limit_bytes_in_flight(size_t bytes) { admission_.set_cost_max(bytes); }
  /// Returns the memory of the requests that have not ended.
  size_t held_request_bytes() const { return request_bytes_ + admission_.waiting_bytes(); }
  /// The same, with that of the frames that no socket has taken yet.
  size_t held_bytes() const;
  /// With routing, the client follows the ring from now on, even if it makes no requests.
  void learn_ring_now() { router_.start(clock_.now()); }
  /// Returns the number of requests that were started and have not ended.
  size_t in_flight() const { return requests_.size() + waiting(); }
  /// Returns how many of them have not been sent yet. A producer should pause while there are any.
  size_t waiting() const { return waiting_.size(); }
  bool has_waiting(std::string_view keyspace, uint64_t flow) const;
  Instant now() const { return clock_.now(); }
  /// Sends what was started, takes what has come, and waits for more, at most `limit`, or until
  /// `also`, a descriptor, can be read.
  void turn(Duration limit, int also = -1);

  /// Adds the descriptors that turn() would wait for, so that one poll can serve several clients.
  /// A turn is due when one of them is ready, and at next_wake().
  void add_awaited(std::vector<pollfd>* awaited) const;
  Instant next_wake() const {
    return std::min(
        {next_wake_, measure_at_, flush_at_, router_.next_wake(), admission_.next_wake()});
  }
  /// A turn that does not wait, after such a poll. `polled` is what add_awaited() has added.
  void turn_after_poll(std::span<const pollfd> polled);
  /// Sends what was started, and neither reads nor waits. It may end a request whose send fails.
  void flush() { flush_connections(false); }

  // One request, waited for.
  msg::PutDone put(msg::ClientPut request);
  msg::GetDone get(msg::ClientGet request);
  /// Runs a transaction, or reads several keys as of one moment. It draws the put id itself. After
  /// *unknown*, either all changes are made or none; read the keys to find out which.
  msg::PutDone transact(msg::ClientTxn request);

  /// Asks one coordinator's administration. The error says why there is no answer. `is_unsent` is
  /// set to true if no connection could be made.
  Result<msg::Told> ask(const Endpoint& endpoint, const std::string& verb, Report arguments,
                        Duration timeout, bool* is_unsent = nullptr);
  /// Pauses between two questions. Requests in flight do not advance meanwhile.
  void sleep(Duration time) const;
  AdminNetwork* admin_network() const { return options_.admin_network; }

  const std::vector<Endpoint>& endpoints() const { return options_.endpoints; }
  /// The coordinators for ask(): those of endpoints(), and some that routing has found.
  const std::shared_ptr<ContactList>& contacts() const { return contacts_; }
  const CurveKeys& keys() const { return options_.keys; }
  /// Returns the cluster that has last answered a request, or none.
  ClusterId cluster() const { return cluster_; }

 private:
  /// The low bits of a request's id count its tries.
  static constexpr unsigned kTryBits = 8;

  /// A try whose coordinator is being connected to: certainly not sent.
  struct Held {
    size_t endpoint = 0;
    ClientMessage message;
    Instant since{};
    Instant until{};  ///< Then another coordinator is asked.

    void postpone(Duration time);
  };
  struct SentTry {
    size_t endpoint = 0;
    uint64_t next_number = 0;  ///< Requests from this number on were started after it.
  };
  struct Request {
    Request(const ClientRequestSettings& settings, const ClientRequest::Setting& setting,
            ClientMessage&& message)
        : machine(settings, setting, std::move(message)) {}

    ClientRequest machine;
    std::function<void(ClientReply)> done;
    Instant wake = Instant::max();
    std::unique_ptr<Held> held;
    Instant begun{};
    std::string traced_key;
    std::unique_ptr<ClientReply> reply;  ///< Over as soon as it was started: told by the next turn.
    std::optional<AdmissionQueue::Ticket> ticket;
    size_t bytes = 0;
    bool is_watch = false;
    bool has_extended_try = false;
    size_t last_endpoint = 0;  ///< This and the next field locate the last gathered try.
    uint64_t last_frame = 0;
    InlineVector<SentTry, 1> tries_without_deadline;  ///< Only of a put.
  };
  struct Waiting {
    ClientMessage message;
    std::function<void(ClientReply)> done;
    Instant since{};  ///< Less the excused_time_ of that moment.
  };
  struct Connection {
    CoordinatorLink link;
    std::vector<uint64_t> gathered = {};  ///< The requests that were not written yet.
    size_t unanswered = 0;                ///< Requests and probes, written or not.
    uint64_t highest_answered = 0;        ///< The highest number of a request that has a reply.
    std::optional<Instant> send_by = {};  ///< The next frame is not delayed beyond this.
    bool lacks_map = false;               ///< Its last reply was no_map.
    /// It has ended while the caller had control, and still holds replies that must be read.
    bool ended_in_absence = false;
  };
  struct Receiver;

  void launch(ClientMessage&& message, std::function<void(ClientReply)>&& done,
              const std::optional<AdmissionQueue::Ticket>& ticket, Instant now);
  void launch_waiting();
  bool ask_sources();
  void note_return_to_caller();
  void excuse_callers_time();
  void withdraw_unsent(size_t endpoint);
  void withdraw_tries_without_deadline(const Request& request, const ClientReply& reply);
  void release(const AdmissionQueue::Ticket& ticket, const ClientReply& reply);
  void perform(uint64_t number, ClientActions&& actions);
  void send(uint64_t number, ClientActions::ToCoordinator&& to);
  void adapt_deadline(size_t endpoint, ClientMessage* message) const;
  void gather(uint64_t number, size_t endpoint, ClientMessage& message);
  void hold(Request& request, ClientActions::ToCoordinator&& to);
  void cannot_connect(uint64_t number, size_t endpoint, const Error& why);
  std::vector<uint64_t> held_at(size_t endpoint) const;
  bool is_another_hopeful(size_t endpoint) const;
  void connect(size_t endpoint);
  void opened(size_t endpoint);
  void broken(size_t endpoint);
  void hung_up(size_t endpoint);
  void on_closing(size_t endpoint, uint64_t last_read_frame);
  void fail_unsent(size_t endpoint);
  void resume(Instant now);
  void close_ended_connections(Instant now);
  bool is_awaited(size_t endpoint) const;
  bool delays_frame(size_t endpoint);
  void flush_connections(bool may_delay);
  void send_early(size_t endpoint);
  void wait(Duration limit, std::vector<pollfd>* polled);
  void receive(std::span<const pollfd> polled);
  void receive_from(size_t endpoint);
  void take(const Frame& frame, size_t endpoint);
  void on_reply(msg::RequestId id, ClientReply&& reply);
  template <typename Tell>
  void tell(msg::RequestId id, Tell&& tell);
  void measure_links(Instant now);
  void tick_router(Instant now);
  void reach(size_t endpoint);
  void close_if_idle(size_t endpoint);
  void tick();
  void tick(uint64_t number, Instant now);
  template <typename Reply, typename Asked>
  Reply run(Asked request);

  const ClientOptions options_;
  Clock& clock_;
  Random random_;
  uint64_t client_id_;
  Router router_;
  const std::shared_ptr<ContactList> contacts_;
  uint64_t last_put_ = 0;
  uint64_t starting_ = 0;               ///< The request within whose start() this is.
  size_t gathered_at_ = 0;              ///< The endpoint of the last request that was gathered.
  std::deque<Connection> connections_;  ///< By the router's numbers.
  std::vector<pollfd> polled_;          ///< Keeps its capacity between turns.
  NumberedTable<Request> requests_;
  AdmissionQueue admission_;
  NumberedTable<Waiting> waiting_;
  std::vector<std::weak_ptr<RequestSource>> sources_;
  uint64_t last_source_flow_ = UINT32_MAX;  ///< The lower ones are the caller's.
  size_t request_bytes_ = 0;                ///< Of requests_.
  std::string last_failure_;  ///< The reason of the last request that has ended, if it has failed.
  /// The total time that does not count as waiting: slow links have moved long frames, or the
  /// timeouts were paused.
  Duration excused_time_{};
  Instant returned_at_{};  ///< The caller's time before this moment is accounted for.
  Instant attended_at_{};  ///< When the connections were last read or checked.
  /// A connection has ended, but stays until the replies that it may hold have been read.
  bool has_ended_connection_ = false;
  size_t watches_ = 0;  ///< They are among requests_, but no work for a coordinator.
  Duration mean_latency_{};
  Instant next_wake_ = Instant::max();   ///< No request is to be woken before.
  Instant flush_at_ = Instant::max();    ///< Set while a frame is delayed.
  Instant measure_at_ = Instant::max();  ///< Set while requests are in flight over TCP.
  ClusterId cluster_;
};

}  // namespace kv
