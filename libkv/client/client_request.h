// The client's side of one request: when to turn to another coordinator, when to give up, and what
// the outcome then is. The router (router.h) names the coordinators, and learns how they did.
//
//   try 0 at endpoint 0 ── no connection ──────────────▶ next endpoint at once; if every endpoint
//        │  │                                            is such that none is possible, done
//        │  │ no answer within a third of the time left ▶ next endpoint, try n+1
//        │  └ busy, unavailable, unknown, no_map, … ────▶ after a pause, next endpoint, try n+1
//        └ any other answer ▶ done
//   time over ▶ unavailable for a read, and for a write of which no try may have been received;
//               else unknown
//
// The time does not run out while the request or its value moves over a slow link. A write's try
// that failed after such a wait is followed by a longer one. At most three tries begin after the
// time that was asked for.
//
// If only unanswered tries leave a write in doubt, their answers are awaited until the time is
// over. If a coordinator has refused it, they are awaited for a second after the last try, so that
// a pause does not turn unavailable into unknown.
//
// A coordinator waits as long for a slow replica in a retry as in the first try. If that uses up a
// put's retry, the following tries are as long as the first.
//
// A write's tries bear one put id and rising try numbers. Each has a time of its own, and the next
// begins when that is over, the try was refused, or its connection broke; it says whether an
// earlier one may have been received, so that the coordinator looks before it makes the put again
// (put_machine.h). Only the newest try's success counts: an older one's, come late, may be covered
// by the newer one.
//
// A linearizable change is made at most once, so the success of any try counts. A try that ends in
// doubt reports the rounds in which it made the change. Once all tries have reported, however late,
// the next one can find out what became of those rounds (register_machine.h).
//
// A transaction that writes is sent again only after a refusal, so each of its tries has all the
// time that is left.
//
// A coordinator that is overloaded is not left. Only a failover is free: other retries need the
// client's budget (transport/retry_budget.h), and without it the request waits or pauses longer.
//
// Nothing is hedged. Every wait and the number of tries are bounded. Pure; deterministic from
// `random`'s seed. Not thread-safe. After `reply` was set, no call.
#pragma once

#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "libkv/base/inline_vector.h"
#include "libkv/base/random.h"
#include "libkv/base/result.h"
#include "libkv/client/router.h"
#include "libkv/protocol/messages/client_messages.h"

namespace kv {

struct ClientRequestSettings {
  unsigned tries_max = 64;
  Duration pause_min = 5ms;  ///< Before trying again after a refusal; doubles, with jitter.
  Duration pause_max = 500ms;
  Duration patience_min = 50ms;  ///< With one try, unless less time is left.
};

struct ClientActions {
  struct ToCoordinator {
    ToCoordinator(size_t to, const ClientMessage& sent) : endpoint(to), message(sent) {}
    size_t endpoint;
    ClientMessage message;
  };
  std::optional<ToCoordinator> send;
  std::optional<ClientReply> reply;  ///< The request is over.
  std::optional<Instant> wake_at;    ///< Call on_tick() then. Takes the earlier one's place.
};

/// Returns the time that a write beyond the usual size limit gets in addition to its timeout.
Duration time_for_size(const ClientMessage& message);

class ClientRequest {
 public:
  struct Setting {
    Router* router = nullptr;  ///< Outlives the request. An `endpoint` below is one of its numbers.
    msg::RequestId base = 0;   ///< The id of a try is this plus the try's number.
    Random* random = nullptr;  ///< Outlives the request.
  };
  ClientRequest(const ClientRequestSettings& settings, Setting setting, ClientMessage message);

  void start(Instant now, ClientActions* actions);
  void on_reply(ClientReply reply, Instant now, ClientActions* actions);
  /// The coordinator needs more time for what it has found.
  void on_underway(const msg::Underway& underway, Instant now, ClientActions* actions);
  /// The connection to this coordinator is busy with a long frame until `end`.
  void on_transfer(size_t endpoint, Instant end, ClientActions* actions);
  /// What was sent there was certainly not received: no connection could be made. `why`: invalid
  /// and denied say that none can ever be.
  void on_connect_failed(size_t endpoint, const Error& why, Instant now, ClientActions* actions);
  /// The connection broke: what was sent there may have been received, and will not be answered.
  void on_disconnected(size_t endpoint, Instant now, ClientActions* actions);
  /// The connection to this endpoint has ended while the client was not attending to it, so its
  /// coordinator may be back. The failure that is reported next does not count against it.
  void note_old_connection(size_t endpoint);
  void on_tick(Instant now, ClientActions* actions);
  /// The client has neither sent nor read anything for this time, so all waits end so much later.
  void postpone(Duration time, ClientActions* actions);
  /// Returns the coordinator of the present try, if that retries a write in doubt and the request's
  /// real time is over. Such a try must not leave the client any more.
  std::optional<size_t> overdue_retry(Instant now) const;
  /// Returns true if a reply from this coordinator may still come.
  bool awaits(size_t endpoint) const;

 private:
  struct Try {
    size_t endpoint = 0;
    bool may_be_received = false;  ///< And may have stored something.
    Instant over{};                ///< Of a write: nothing is begun for it after this.
    bool may_be_answered = true;
    bool has_reported_rounds = false;
    bool missed_quorum = false;
    bool is_unsent = false;
    bool met_overload = false;
    bool met_old_connection = false;
    bool is_stale = false;    ///< Its endpoint's number may stand for a new connection.
    bool knew_clock = false;  ///< Its deadline is on its coordinator's clock.
  };
  /// The rounds in which the tries have reportedly made a linearizable change.
  struct Rounds {
    std::vector<Version> made_over;
    std::vector<Ballot> made_in;
  };
  /// The last thing that was heard of an endpoint.
  struct Outcome {
    size_t endpoint = 0;
    Endpoint name;
    std::string what;
    std::string word;   ///< The last answer of the coordinator there.
    std::string doubt;  ///< The same of the last try there that may have stored something.
    std::optional<Answer> hopeless;  ///< There can be no connection: what to answer then.
  };

  bool is_transaction() const { return std::holds_alternative<msg::ClientTxn>(message_); }
  bool is_write() const;
  /// Returns how much of the request's time has passed at `moment`.
  Duration time_used_at(Instant moment) const { return moment - begun_ - postponed_; }
  void next_try(Instant now, ClientActions* actions);
  std::optional<size_t> untried_endpoint() const;
  size_t next_endpoint();
  bool waits_for_home(size_t endpoint, Instant now);
  void report_answer(const ClientReply& reply, Answer answer, Try* its_try, Instant now);
  void describe_try(msg::ClientPut* put, Instant now) const;
  void note_rounds(const msg::PutDone& done, Try* its_try);
  void expect_no_answers(size_t endpoint);
  bool keeps_waiting(Instant now);
  void wait_until(Instant end);
  void allow_longer_try(Instant now, bool is_asked_for);
  void allow_full_patience(const msg::PutDone& done, const Try& retry, Instant now);
  void try_again_later(Instant now, ClientActions* actions);
  void set_outcome(const std::string& what, std::optional<Answer> hopeless = std::nullopt);
  Outcome& last_outcome();
  void set_silence(const std::string& what);
  std::optional<Answer> hopeless() const;
  bool may_yet_be_decided() const;
  void give_up(Instant now, ClientActions* actions, Answer answer = Answer::unavailable);
  void finish(ClientReply&& reply, ClientActions* actions);
  bool may_be_stored() const;
  std::string tried() const;
  void wake(ClientActions* actions) const;

  ClientRequestSettings settings_;
  Setting setting_;
  ClientMessage message_;
  Instant begun_{};
  Duration postponed_{};  ///< In total.
  Instant deadline_{};

  InlineVector<Try, 2> tries_;
  Rounds rounds_;
  std::vector<Outcome> outcomes_;  ///< Sorted by endpoint; empty until a try has failed.
  size_t first_endpoint_ = 0;
  size_t round_begin_ = 0;      ///< The try with which the present pass over the endpoints began.
  bool awaited_ = false;        ///< The newest try is neither answered nor given up.
  std::optional<Instant> due_;  ///< Patience over, or pause over.
  Instant sent_{};              ///< When the newest try was.
  Duration pause_{};
  Duration patience_{};                    ///< That the newest try was given.
  bool has_waited_ = false;                ///< For a transfer, in the newest try.
  unsigned late_tries_ = 0;                ///< Begun after the time that was asked for.
  std::optional<Instant> underway_since_;  ///< When the newest try got its first Underway.
  Duration underway_for_{};                ///< The time from that to its last one.
  Instant first_deadline_{};
  Duration slow_patience_{};  ///< The least patience, once a try has been too short.
  bool over_ = false;
  bool was_refused_ = false;
  bool was_key_rejected_ = false;
  std::optional<Instant> grace_until_;  ///< Set once no further try will be made.
};

}  // namespace kv
