// The answers of a key's slots to one step of a round for a linearizable key. A slot
// that moves counts once its owner and its successor both have answered: what one of them has
// promised or accepted alone is not kept when the move ends. A slot that is being dropped is asked,
// but may not count (register_quorum()).
//
// Pure.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "libkv/base/inline_vector.h"
#include "libkv/coordinator/cp/register_request.h"
#include "libkv/coordinator/plan/coordinator_actions.h"
#include "libkv/coordinator/plan/coordinator_plan.h"
#include "libkv/coordinator/plan/patience.h"
#include "libkv/coordinator/plan/quorum.h"

namespace kv {

class SlotAnswers {
 public:
  /// Sends the question to every member of every slot. Answers to an earlier one count no more.
  /// Returns how long to wait.
  Duration ask(const Plan& plan, msg::RegisterStep question, const Step& step);

  /// False: it is not awaited.
  bool take(msg::RegisterTold&& told, const Step& step);
  bool not_sent(msg::RequestId id);
  /// Notes for Routing who has not answered in time.
  void give_up(const Step& step) const;

  /// Returns when to look again, or nothing if every member that has not answered is given up.
  std::optional<Instant> patient_until(const Plan& plan, const Patience& patience, size_t bytes,
                                       const Moment& at);

  /// Returns until when the connections are busy over which answers are awaited.
  Instant busy_until(const Transfers& transfers) const;

  size_t agreed() const;    ///< Slots that said yes.
  size_t possible() const;  ///< That have not said no.
  /// Nothing more will come of members that seem to be up and have a good link.
  bool all_told() const;
  /// The record of the highest ballot among those told; null: none was.
  const msg::RegisterTold* newest() const;
  /// Returns the longest list of ancestors that came with the record of this ballot.
  std::span<const Ballot> ancestors_of(const Ballot& ballot) const;
  /// Returns the record that a majority holds under one ballot, or that all slots hold if
  /// `everywhere` is set. Returns null if there is none.
  const msg::RegisterTold* held(bool everywhere) const;
  /// Counts the slots that hold the record of this ballot, and have not written the key since then.
  size_t unchanged_since(const WriteCounts& counts, const Ballot& ballot) const;
  /// Members that take part in no round, as they are being filled.
  std::vector<MemberNumber> silent() const;
  size_t bytes() const;  ///< Of the values that were told.
  /// True if a member has refused, other than because it refills or is full.
  bool has_refusal() const;
  /// True if a member has used up its share of the keyspace's size limit.
  bool is_at_limit() const;
  /// True if a member has refused for lack of disk space.
  bool lacks_space() const;
  /// Returns how much smaller than the newest record the smallest is. REQUIRES: newest() exists.
  uint64_t missing_bytes() const;
  /// True if somebody has promised a higher ballot to another.
  bool is_outbid() const;
  /// True if none holds what it was to accept, nor ever will: all have done so, or never got it.
  bool all_outbid() const;
  /// Why the last one refused; empty: none has.
  const std::string& last_refusal() const { return last_refusal_; }
  /// The epoch of a map with the purge for which an answer was discarded, or 0.
  Epoch purge_epoch() const { return purge_epoch_; }

 private:
  enum class State { waiting, yes, no };
  struct Part {
    MemberNumber member = 0;
    msg::RequestId id = 0;
    State state = State::waiting;
    bool is_expected = true;
    bool never_got_it = false;
    msg::RegisterTold told;
  };
  const Part* part_of(MemberNumber member) const;
  void discard_purged();
  template <typename Judge>
  QuorumRule::Slots slots_where(Judge&& judge) const;

  InlineVector<SlotMembers, 5> slots_;
  QuorumRule::Part quorum_;
  std::vector<Part> parts_;
  Instant asked_{};
  Asking wait_;
  std::string last_refusal_;
  Epoch purge_epoch_ = 0;
};

}  // namespace kv
