// A coordinator's logic for requests in cp keyspaces: it validates them, and decides where each one
// runs.
//
//   get ──▶ RegisterRead (one round trip) ── replicas differ ──┐
//                                                              ▼
//   put ───────────────────────────────────────────▶ the key's RegisterMachine
//                                                              │ outbid
//                                                              ▼
//                                          another coordinator (register_handover.h)
//
// A request that meets an intent waits in transactions.h, and then starts over here.
//
// A key has at most one RegisterMachine at a coordinator, which serves every request that arrives
// while it runs. CoordinatorService owns and drives the machines: each call here returns the step
// that it must take next.
//
// Not thread-safe.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "libkv/base/environment.h"
#include "libkv/coordinator/cp/register_machine.h"
#include "libkv/coordinator/cp/register_read.h"
#include "libkv/coordinator/plan/routing.h"
#include "libkv/coordinator/register_desk.h"
#include "libkv/coordinator/register_handover.h"
#include "libkv/coordinator/request_traces.h"
#include "libkv/coordinator/transactions.h"

namespace kv {

class LinearizableKeys {
 public:
  using Reply = RegisterHandover::Told;
  using Replies = std::vector<Reply>;

  /// Refuse a request. `Done` is the type of its response.
  template <typename Done>
  struct Refuse {
    PeerId client;
    msg::RequestId id;
    Answer answer;
    std::string detail;
  };
  /// Start an operation. A RegisterMachine has no single client.
  template <typename Machine>
  struct Start {
    uint64_t operation;
    PeerId client;
    std::unique_ptr<Machine> machine;
  };
  /// Add a request to the running RegisterMachine of this operation.
  struct Join {
    uint64_t operation;
    RegisterMachine::Asked asked;
  };
  /// Empty Replies mean that nothing is to be done.
  using Next = std::variant<Replies, Refuse<msg::PutDone>, Refuse<msg::GetDone>,
                            Start<RegisterRead>, Start<RegisterMachine>, Join>;

  /// The parts of the coordinator that this shares. They must outlive it.
  struct Shared {
    Environment& environment;
    Transport& transport;
    MapWatch& watch;
    Outbox& outbox;
    Routing& routing;
    RequestTraces& traces;
    Transactions& transactions;
    uint64_t& next_operation;
  };

  /// `first_id` is for the requests that are handed on, and must be random.
  LinearizableKeys(MemberNumber self, uint64_t first_id, const RegisterSettings& settings,
                   const Shared& shared);

  /// REQUIRES: the request was admitted, and `keyspace` is its cp keyspace in the current map.
  Next put(PeerId client, msg::ClientPut&& request, const Keyspace& keyspace, Instant now);
  Next get(PeerId client, msg::ClientGet&& request, const Keyspace& keyspace, Instant now);

  /// `at` tells whether the time is disputed.
  Next transaction(PeerId client, msg::ClientTxn&& request, const Keyspace& keyspace,
                   size_t value_bytes_max, const Moment& at);
  /// Runs a step that another coordinator has handed on. REQUIRES: there is a map.
  Next step(PeerId coordinator, msg::TxnStep&& step, Instant now);
  /// Runs a request from Transactions::take_output().
  Next run(PeerId client, RegisterRequest request, Instant now);

  /// Continues a get that one round trip did not decide.
  Next on_read_undecided(PeerId client, const RegisterRead& read, const Moment& at);
  /// Lets the machine's requests that have met an intent wait for it.
  void take_blocked(RegisterMachine& machine, const Moment& at);
  /// Continues the requests that a machine left unanswered when it ended.
  Next on_rounds_ended(RegisterMachine& machine, Moment at);
  /// Sends an outbid machine's requests to another coordinator. Returns true if it did: then the
  /// caller ends the operation.
  bool hand_on(RegisterMachine& machine, Instant now);
  /// Notes that a RegisterMachine has answered so many requests.
  void on_answered(size_t requests) { in_rounds_ -= requests; }

  /// Returns the reply for the client if `reply` answers a request that was handed on.
  std::optional<Reply> on_reply(ClientReply reply) { return handover_.on_reply(std::move(reply)); }
  void on_stopping(MemberNumber member, Instant now) { handover_.on_stopping(member, now); }
  /// Returns the replies for handed-on requests that have timed out.
  Replies on_tick(Instant now) { return handover_.on_tick(now); }
  /// Returns the requests that have waited for a change of their key's leader. Pass to resume().
  RegisterHandover::Held take_released() { return handover_.take_released(); }
  Next resume(PeerId client, RegisterRequest request, Instant now);
  Instant next_wake() const { return handover_.next_wake(); }

  /// The number of requests that wait in rounds, here or at another coordinator.
  size_t open() const { return in_rounds_ + handover_.open(); }

 private:
  Next begin_read(PeerId client, RegisterRequest request, const Keyspace& keyspace, Instant now);
  Next refuse_outdated(PeerId client, const RegisterRequest& request) const;
  Next join_rounds(PeerId client, RegisterRequest request, const Keyspace& keyspace, Instant now);
  Next begin_rounds(std::vector<RegisterMachine::Asked> asked, const Keyspace& keyspace,
                    Instant now);

  const RegisterSettings& settings_;
  const Shared shared_;
  Random seeds_{shared_.environment.entropy()};
  RegisterDesk registers_;
  RegisterHandover handover_;
  size_t in_rounds_ = 0;  ///< Requests that this coordinator's machines serve.
};

}  // namespace kv
