// A get of a linearizable key in one trip: it is answered if a majority of the slots holds one
// record, whatever the others hold. Else, and where a value has expired, it goes on as a round
// (register_machine.h).
//
// Pure. Not thread-safe. After `finished`, no call but request() and blocker().
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "libkv/coordinator/cp/register_request.h"
#include "libkv/coordinator/cp/slot_answers.h"

namespace kv {

class RegisterRead {
 public:
  /// REQUIRES: plan.keyspace->kind is cp; the low 16 bits of `base` are 0.
  RegisterRead(RegisterRequest request, Plan plan, msg::RequestId base);

  void start(const Moment& at, CoordinatorActions* actions);
  void on_answer(msg::RegisterTold told, const Moment& at, CoordinatorActions* actions);
  void on_not_sent(msg::RequestId id, const Moment& at, CoordinatorActions* actions);
  void on_tick(const Moment& at, CoordinatorActions* actions);
  void on_transfers(const Transfers& transfers, const Moment& at, CoordinatorActions* actions);
  void replan(Plan plan, const Moment& at, CoordinatorActions* actions);
  void abandon(Answer answer, const std::string& why, const Moment& at,
               CoordinatorActions* actions);
  const RegisterRequest& request() const { return request_; }
  /// The intent that has kept it from answering, if any.
  const SharedIntent& blocker() const { return blocker_; }

 private:
  void look(const Step& step);
  std::optional<Instant> patient_until(const Moment& at);
  static void go_on_as_round(const Step& step);
  void settle(const Step& step) const;

  RegisterRequest request_;
  const std::unique_ptr<const Plan> plan_;
  RequestIds ids_;
  SlotAnswers answers_;
  SharedIntent blocker_;
  Patience patience_;
  Instant due_{};  ///< Patience over.
};

}  // namespace kv
