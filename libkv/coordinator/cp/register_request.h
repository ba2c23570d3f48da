// A client's request for a linearizable key, and its reply (coordinator/cp/register_machine.h).
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "libkv/coordinator/plan/coordinator_actions.h"
#include "libkv/coordinator/plan/coordinator_plan.h"
#include "libkv/model/register.h"

namespace kv {

/// The number of writes that a kv-node's process was known to have made at some moment.
struct WriteCount {
  uint64_t run = 0, writes = 0;
};
using WriteCounts = std::map<MemberNumber, WriteCount>;

/// A get, a put, a delete, or a step of a transaction.
struct RegisterRequest {
  RegisterRequest() = default;
  RegisterRequest(msg::ClientGet get, Instant now);
  RegisterRequest(msg::ClientPut put, Instant now);
  RegisterRequest(msg::TxnStep step, Instant now);

  ChangeVerb verb() const { return change ? change->verb : ChangeVerb::read; }
  bool is_step() const { return change && change->verb != ChangeVerb::put; }
  bool only_reads() const { return !change || change->only_reads(); }
  bool prepares() const { return change && change->prepares; }
  bool is_staged_lock() const { return change && change->is_staged_lock(); }
  /// REQUIRES: it is a step with an intent.
  bool is_at_primary() const { return key.view() == change->intent->primary; }
  /// Returns true if the request cannot be served until this intent is settled.
  bool is_blocked_by(const SharedIntent& intent) const;
  /// Returns the size of the value that it stores. REQUIRES: it has a change.
  size_t stored_bytes() const { return change->renews ? held_bytes : change->value.size(); }
  size_t bytes() const { return key.size() + (change ? change->value.size() : 0); }

  msg::RequestId id = 0;
  Instant arrived{};
  Instant deadline{};
  std::string keyspace;
  KeyspaceId keyspace_id = 0;  ///< If set, it must not run in a later keyspace of that name.
  SharedBytes key;
  std::optional<RegisterChange> change;  ///< None: a get.
  size_t held_bytes = 0;                 ///< The size of the key's value in the latest round.
  bool everywhere = false;  ///< A get that has all slots that can be reached hold the record.
  /// A change that may have been made: an earlier try's, or one whose accept has no majority's
  /// answer. Then: the version that it was made over at first, if it is known.
  bool in_doubt = false;
  std::optional<Version> made_over;
  /// The ballots of the rounds that are known to have made the change.
  std::vector<Ballot> made_in;
  bool has_all_rounds = true;  ///< False if an earlier try has not reported its rounds.
  bool handed_on = false;      ///< By another coordinator: it is not handed on again.
  bool has_waited = false;     ///< For an intent.
  bool traced = false;
  bool takes_word = false;       ///< Its client knows the message Underway.
  uint64_t reply_bytes_max = 0;  ///< See ClientGet.
  /// For a read of a snapshot: the counts when its pass began.
  std::shared_ptr<const WriteCounts> counts_before;
};

/// For the coordinator that all hand theirs to (coordinator/register_handover.h).
std::variant<msg::ClientPut, msg::ClientGet, msg::TxnStep> message_of(
    const RegisterRequest& request, msg::RequestId id, Instant now);

/// Returns the detail of the answer *conflict*.
const char* unmet_text(ConditionKind condition, bool renews);

/// Replies tell this beside the answer.
struct RegisterFacts {
  Epoch epoch = 0;
  size_t slots = 0;  ///< That have agreed.
  size_t needed = 0;
};

/// `record`: what is held, for a get or a step.
ClientReply reply_to(const RegisterRequest& request, Answer answer, const Version& version,
                     const Record& record, WallTime now, const RegisterFacts& facts);
ClientReply refusal_of(const RegisterRequest& request, Answer answer, const std::string& why,
                       const RegisterFacts& facts);

}  // namespace kv
