// Lets kv-repair's tasks call kv-nodes and propose maps. It is given the time and the answers, and
// returns actions, so the simulator runs it. Pure.
#pragma once

#include <map>
#include <typeinfo>
#include <utility>

#include "libkv/base/scheduler.h"
#include "libkv/model/transfers.h"
#include "libkv/repair/machines/repair_actions.h"

namespace kv {

struct CallOptions {
  Duration timeout = 5s;
  Signal* cancel = nullptr;  ///< It ends the call without an answer.
  /// If set, the timeout also restarts at this time, which may advance during the call.
  const Instant* restarted = nullptr;
};

class Calls : public Scheduler {
 public:
  /// The answer of a call that has timed out or was cancelled. No kv-node sends it.
  static constexpr Answer kNoAnswer = Answer::unavailable;

  /// The ids follow `last_id`, which should be random: an answer to an earlier process must not
  /// match.
  explicit Calls(msg::RequestId last_id = 0) : last_id_(last_id) {}

  // For tasks.

  RepairActions actions;

  /// Sends the request at once. The timeout does not run while the member's link is busy.
  template <typename Request>
  Task<typename Request::Told> ask(MemberNumber to, Request request, CallOptions options = {}) {
    typename Request::Told told;
    told.answer = kNoAnswer;
    const msg::RequestId id = send(to, std::move(request));
    co_await await_answer({id, to, &typeid(told), &told}, options);
    co_return told;
  }
  /// Sends a request whose answer does not matter.
  template <typename Request>
  msg::RequestId send(MemberNumber to, Request request) {
    request.id = next_id();
    actions.sends.push_back({to, std::move(request)});
    return last_id_;
  }
  /// Asks the own member's kv-gossip to make this the next map.
  Task<Answer> propose(ClusterMap map, Duration timeout);

  msg::RequestId next_id() { return ++last_id_; }
  MemberLink link(MemberNumber member) const { return transfers_.of(member); }
  /// Returns the slower of the links to these members.
  MemberLink slower_link(MemberNumber one, MemberNumber other) const;

  // For their owner.

  /// Resumes the task that awaits this answer. Returns false if there is none.
  template <typename Told>
  bool on_answer(Told told, Instant now) {
    const auto found = calls_.find(told.id);
    if (found == calls_.end() || *found->second->type != typeid(Told)) return false;
    *static_cast<Told*>(found->second->told) = std::move(told);
    found->second->wait->wake();
    run_woken(now);
    return true;
  }
  void on_transfers(const Transfers& transfers);

 private:
  struct Call {
    msg::RequestId id = 0;
    MemberNumber member = 0;
    const std::type_info* type = nullptr;
    void* told = nullptr;
    Wait* wait = nullptr;
  };

  Task<> await_answer(Call call, CallOptions options);

  msg::RequestId last_id_;
  Transfers transfers_;
  std::map<MemberNumber, Instant> busy_until_;
  std::map<msg::RequestId, Call*> calls_;
};

}  // namespace kv
