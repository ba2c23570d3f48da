// Runs a coordinator's machines for transactions, and keeps the requests that wait for an intent.
//
//   a ClientTxn ────────────────▶ TransactionDriver ─┐
//   a scan's page with intents ─▶ PageSettler ───────┼─ steps ─▶ LinearizableKeys
//   a request that is blocked ──▶ IntentSettler ─────┘                 │
//                ▲                                                     │
//                └─────────────────────────────────────────────────────┘
//
// To the rest of the coordinator, the steps are requests of a client named kStepClient. An attempt
// has at most one settler here, which all requests that meet its intents share.
//
// No call has an effect outside this class: the caller collects them with take_output(). So it may
// be called while a register's machine is being served. Pure. Not thread-safe.
#pragma once

#include <functional>
#include <map>
#include <variant>

#include "libkv/coordinator/cp/intent_settler.h"
#include "libkv/coordinator/cp/page_settler.h"
#include "libkv/coordinator/cp/transaction_driver.h"
#include "libkv/coordinator/cp/transaction_pauses.h"
#include "libkv/coordinator/cp/transaction_turns.h"
#include "libkv/coordinator/wake_queue.h"
#include "libkv/transport/transport.h"

namespace kv {

inline constexpr PeerId kStepClient{~uint64_t{0}};

class Transactions {
 public:
  struct Request {
    PeerId client = PeerId::none;
    RegisterRequest request;  ///< Its keyspace_id is set.
  };
  struct Reply {
    PeerId client = PeerId::none;
    ClientReply reply;
    Instant arrived{};
    bool is_of_transaction = false;
  };
  struct Output {
    std::vector<Request> requests;  ///< New steps, and requests that have waited.
    std::vector<Reply> replies;
    std::vector<std::pair<PeerId, msg::Underway>> underways;
  };

  /// `seed` must be unpredictable, because the ids of attempts derive from it.
  Transactions(uint64_t seed, Duration patience, size_t value_bytes_max);

  /// REQUIRES: check_transaction() accepts the request, and the keyspace allows it.
  void begin(PeerId client, msg::ClientTxn request, const Keyspace& keyspace, bool may_stage,
             const Moment& at);
  /// REQUIRES: PageSettler::is_needed(page).
  void settle_page(PeerId client, const msg::ClientScan& request, msg::ScanDone page,
                   const Moment& at);
  /// Keeps the request until the intent, which a majority holds, is settled, or its time is over.
  void wait(Request blocked, const SharedIntent& intent, const Moment& at);
  /// Lets the requests go on that a commit, drop, apply or clear unblocks. Other steps do nothing.
  void resume_behind(const RegisterRequest& step);

  /// Begins or ends a pause for a backup. Returns false if that changes nothing.
  bool pause(const msg::PauseTransactions& request, Instant now, bool is_passed_on);

  /// Call it for each answer of a kv-node's registers.
  void note_writes(MemberNumber member, const msg::RegisterTold& told) {
    if (told.run != 0) write_counts_[member] = {told.run, told.writes};
  }

  /// These take what the coordinator would send to kStepClient.
  void on_reply(msg::PutDone answer, const Moment& at);
  void on_underway(const msg::Underway& underway, const Moment& at);

  void on_tick(const Moment& at);
  Instant next_wake() const { return std::min(wakes_.next(), next_timeout_); }
  /// Answers all clients, and forgets all machines.
  void abandon_all(const std::string& why, const Moment& at);

  bool has_output() const {
    return !output_.requests.empty() || !output_.replies.empty() || !output_.underways.empty();
  }
  Output take_output() { return std::exchange(output_, {}); }

  /// Return the number of machines and waiting requests, and the size of their keys and values.
  size_t open() const { return running_.size() + waiting_count_; }
  size_t bytes() const { return bytes_; }
  /// Returns true if something is still running that `map` now refuses.
  bool finishes_refused_work(const ClusterMap& map) const;
  struct Counters {
    uint64_t commits = 0, conflicts = 0, intents_settled = 0, pauses = 0;
  };
  const Counters& counters() const { return counters_; }

 private:
  using Machine = std::variant<TransactionDriver, IntentSettler, PageSettler>;
  struct Running {
    Machine machine;
    KeyspaceId keyspace = 0;
    PeerId client = PeerId::none;
    size_t bytes = 0;
    Instant begun{};
    WakeQueue::Wake wake = {};
    std::vector<RegisterRequest> steps = {};  ///< The present batch.
    StepAnswers answers = {};
    size_t sent = 0, answered = 0, answer_bytes = 0;
    uint64_t old_bytes = 0;  ///< That the locks of the batch have found.
    bool is_doomed = false;  ///< A lock or prepare has failed, so the others need not wait.
  };
  struct Settling {
    uint64_t settler = 0;
    std::vector<Request> waiting;  ///< In the order in which they came.
  };

  void start(Running running, const Moment& at);
  template <typename Event>
  void drive(uint64_t number, const Moment& at, const Event& event);
  void perform(uint64_t number, StepActions actions, const Moment& at);
  void send_steps(Running& running);
  void end(uint64_t number, const Moment& at);
  bool is_doomed(const Request& step) const;
  void cancel(const Request& lock);
  void cancel_doomed_locks();
  void start_settler(const SharedIntent& intent, IntentSettler::Driver driver, KeyspaceId keyspace,
                     const Moment& at);
  bool is_driven_here(const PutId& attempt) const;
  std::vector<Request> take_waiting(Settling& settling,
                                    const std::function<bool(const Request&)>& is_taken);
  void fail(const Request& waiting, const std::string& why);
  void fail_late(Instant now);

  const uint64_t seed_;
  const Duration patience_;
  const size_t bytes_max_;      ///< Of the values that a transaction reads.
  const size_t steps_at_once_;  ///< Of one machine, since each can bring the largest value.
  uint64_t next_number_ = 1;
  std::map<uint64_t, Running> running_;
  std::map<PutId, Settling> settling_;  ///< By attempt.
  WriteCounts write_counts_;
  TransactionTurns turns_;
  TransactionPauses pauses_;
  WakeQueue wakes_;
  Instant next_timeout_ = Instant::max();  ///< No waiting request's time ends before it.
  size_t waiting_count_ = 0, bytes_ = 0;
  Output output_;
  Counters counters_;
};

}  // namespace kv
