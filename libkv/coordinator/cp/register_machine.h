// The rounds of one linearizable key at one coordinator: a register that a majority of the key's
// slots agrees on, without a leader (Rystsov, "CASPaxos", 2018). All that clients ask meanwhile
// goes together into the next round, each change judged over the one before.
//
//   preparing ─▶ the newest record of a majority, changed ─▶ accepting ─▶ replies ─▶ the next round
//       ▲                                                        │
//       └──── after a pause ──── outbid by another, or silence ──┘
//
// - Who has led the last round goes on from its record without preparing, until refused. What is
//   remembered is no answer by itself: it is accepted again first. Such an accept waits for late
//   replicas until they are given up (patience.h). If the lead was old, only their refusals can
//   show that the change was not made. Locks then prepare without a pause.
// - Other steps wait as long, unless a replica refuses. A new round discards the answers on
//   their way, so replicas with a backlog would be late for each round, and get ever more work.
// - What is answered, a condition that was not met too, a majority has accepted first; or holds it
//   already, if all that is answered was asked before the slots were.
// - A change whose accept went out and has no majority's answer is in doubt. It is looked for among
//   the last versions before it is made again. If neither it nor what it was first made over is
//   there, the record's ancestry decides (register_ancestry.h). If the replicas have forgotten
//   that, the answer is *unknown*.
// - A read that prepares leaves a lead, and returns its next ballot. A staged lock is made only
//   under that ballot. If it is in doubt, it is looked for like a change, but never made again.
//
// Pure; deterministic from `seed`. Not thread-safe. After `finished`, no call but take_lead(),
// take_left(), take_blocked() and abandon().
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "libkv/base/random.h"
#include "libkv/coordinator/cp/register_request.h"
#include "libkv/coordinator/cp/slot_answers.h"

namespace kv {

struct RegisterSettings {
  Duration pause_min = 1ms;  ///< Before another round; doubles, with jitter.
  Duration pause_max = 200ms;
  size_t changes_max = 128;  ///< In one round.
};

/// Lets a coordinator go on from the record of its last round, without preparing.
struct RegisterLead {
  Record record;
  Ballot next;          ///< A majority has promised it, or accepted the step before it.
  Round round = 0;      ///< That the slots told with it.
  Round map_round = 0;  ///< After another purge it counts no more.
  /// The record's value was too large to keep, so the next round must begin by replacing it.
  bool lacks_value = false;
};

struct RegisterKey {
  KeyspaceId id = 0;
  std::string keyspace;
  SharedBytes key;
};

class RegisterMachine {
 public:
  /// How a request is answered once its round is agreed.
  struct Outcome {
    Answer answer = Answer::ok;
    std::optional<Version> version;    ///< None: of the record that is agreed.
    std::optional<Record> found = {};  ///< The record right after a step of a transaction.
    SharedIntent blocker = {};         ///< If set, the request gets no answer: see take_blocked().
  };
  struct Asked {
    uint64_t client = 0;  ///< Named with the reply.
    RegisterRequest request;
    std::optional<Outcome> outcome = {};  ///< Only while it is in a round.
    bool is_new_doubt = false;            ///< It is in doubt by this round alone.
  };
  /// REQUIRES: plan.keyspace->kind is cp; the low 16 bits of `base` are 0. `seed` must be
  /// unpredictable and never the same again.
  RegisterMachine(const RegisterSettings& settings, std::vector<Asked> asked, Plan plan,
                  msg::RequestId base, uint64_t seed, std::optional<RegisterLead> lead);

  void start(const Moment& at, CoordinatorActions* actions);
  void add(Asked asked, const Moment& at, CoordinatorActions* actions);
  void on_answer(msg::RegisterTold told, const Moment& at, CoordinatorActions* actions);
  void on_not_sent(msg::RequestId id, const Moment& at, CoordinatorActions* actions);
  void on_tick(const Moment& at, CoordinatorActions* actions);
  void on_transfers(const Transfers& transfers, const Moment& at, CoordinatorActions* actions);
  void replan(Plan plan, const Moment& at, CoordinatorActions* actions);
  void abandon(Answer answer, const std::string& why, const Moment& at,
               CoordinatorActions* actions);

  const RegisterKey& request() const { return key_; }
  /// Keys and values that it holds take so many.
  size_t bytes() const;
  /// Once finished: another machine can go on from there.
  std::optional<RegisterLead> take_lead() { return std::move(lead_); }
  /// Requests that another is to serve: those that are left once it is finished, or all.
  std::vector<Asked> take_left() { return std::exchange(asked_, {}); }
  /// Returns the requests that must wait for the intent in their outcome, which a majority holds.
  /// Call it after each event.
  std::vector<Asked> take_blocked() { return std::exchange(blocked_, {}); }
  /// True if another coordinator has handed any of them on.
  bool serves_others() const;
  /// True if a request that it has not answered yet is a write.
  bool has_writes() const;

 private:
  enum class Phase { preparing, accepting, pausing, over };

  size_t majority() const { return majority_of(plan_->list.slots); }
  const PartitionRow& row() const { return *plan_->map->row(plan_->list.partition); }
  RegisterFacts facts() const { return {plan_->epoch(), answers_.agreed(), majority()}; }

  void begin_round(const Step& step);
  bool may_lead(const Moment& at);
  bool replaces_value_of_lead(const RegisterRequest& request, const Moment& at);
  void refuse_staged_locks(const Step& step);
  bool can_stage(const RegisterRequest& read) const;
  void bid(const Step& step);
  void ask(msg::RegisterVerb verb, const Step& step);
  void look(const Step& step);
  void wait_longer(const Step& step);
  void decide(const Record& held, Round round, bool is_sure, const Step& step);
  Outcome make(Asked& asked, const Record& held, Round round, RegisterDraft* draft);
  void agreed(const Step& step);
  void send_copies(const Step& step) const;
  void try_again(const Step& step);
  void clear_new_doubts();
  bool has_room() const;
  bool needs_reservation(const RegisterRequest& request, const Record& held) const;
  void refuse_new_locks(const Step& step);
  bool is_majority_silent(const Moment& at) const;
  std::string shortfall() const;
  bool lacks_ancestors(const RegisterRequest& request) const;
  void fail(const Asked& asked, Answer answer, const std::string& why, const Step& step);
  void fail_late(const Step& step);
  void settle(const Step& step);

  const RegisterSettings settings_;
  const RegisterKey key_;
  std::vector<Asked> asked_;  ///< In the order in which they came.
  std::vector<Asked> blocked_;
  bool settles_ = false, locks_ = false;  ///< As in msg::RegisterStep.
  bool has_met_full_disk_ = false;        ///< A round has failed in which a replica had no space.
  /// The size of the new value for which the present round's prepare has reserved a lock's space.
  std::optional<size_t> reserved_bytes_;
  uint64_t missing_bytes_ = 0;  ///< It reserves this much more, for a replica that is behind.
  bool has_joined_ = false;     ///< One of them, since the slots were asked what they hold.
  std::unique_ptr<const Plan> plan_;
  RequestIds ids_;
  Random random_;
  Phase phase_ = Phase::pausing;
  SlotAnswers answers_;
  std::optional<Instant> due_;  ///< Patience over, or pause over.
  Duration paused_before_{};    ///< The pauses of this process that `due_` allows for.
  Patience patience_;
  bool is_leading_ = false;   ///< The present round was not prepared.
  bool is_at_limit_ = false;  ///< Its prepare has shown that the keyspace must not grow.
  Duration pause_{};
  uint64_t time_ = 0;  ///< Of the highest ballot that was heard of.
  Ballot ballot_;
  Ballot parent_;           ///< Of the record that the present round has started from.
  Ballot oldest_in_doubt_;  ///< Down to which the present round has asked for ancestors.
  Record record_;           ///< That the present round proposes, or has found.
  Round round_ = 0;
  WallTime judged_at_{};  ///< By it values of the present round have expired, or not.
  std::optional<RegisterLead> lead_;
};

}  // namespace kv
