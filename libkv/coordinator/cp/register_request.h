// A client's request for a linearizable key, and its reply (coordinator/cp/register_machine.h).
#pragma once

#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "libkv/coordinator/plan/coordinator_actions.h"
#include "libkv/coordinator/plan/coordinator_plan.h"
#include "libkv/model/register.h"

namespace kv {

/// A get, a put or a delete.
struct RegisterRequest {
  RegisterRequest(msg::ClientGet get, Instant now);
  RegisterRequest(msg::ClientPut put, Instant now);

  msg::RequestId id = 0;
  Instant arrived{};
  Instant deadline{};
  std::string keyspace;
  SharedBytes key;
  std::optional<RegisterChange> change;  ///< None: a get.
  bool everywhere = false;  ///< A get that has all slots that can be reached hold the record.
  /// A change that may have been made: an earlier try's, or one whose accept has no majority's
  /// answer. Then: the version that it was made over at first, if it is known.
  bool in_doubt = false;
  std::optional<Version> made_over;
  /// The ballots of the rounds that are known to have made the change.
  std::vector<Ballot> made_in;
  bool has_all_rounds = true;  ///< False if an earlier try has not reported its rounds.
  bool handed_on = false;      ///< By another coordinator: it is not handed on again.
  bool traced = false;
  bool takes_word = false;  ///< Its client knows the message Underway.
};

/// For the coordinator that all hand theirs to (coordinator/register_handover.h).
std::variant<msg::ClientPut, msg::ClientGet> message_of(const RegisterRequest& request,
                                                        msg::RequestId id, Instant now);

/// Replies tell this beside the answer.
struct RegisterFacts {
  Epoch epoch = 0;
  size_t slots = 0;  ///< That have agreed.
  size_t needed = 0;
};

/// `record`: what is held, for a get.
ClientReply reply_to(const RegisterRequest& request, Answer answer, const Version& version,
                     const Record& record, WallTime now, const RegisterFacts& facts);
ClientReply refusal_of(const RegisterRequest& request, Answer answer, const std::string& why,
                       const RegisterFacts& facts);

}  // namespace kv
