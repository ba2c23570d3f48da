#include "tests/sim/wait_judge.h"

#include "libkv/base/limits.h"

namespace kv {

void WaitJudge::end(Instant now) {
  for (const auto& [key, request] : open_) judge(request, now);
  open_.clear();
  dark_.clear();
}

void WaitJudge::saw_request(SimHost from, SimHost to, msg::RequestId id, std::string what,
                            Instant now) {
  if (dark_.empty() || dark_.contains(from) || dark_.contains(to)) return;
  open_[{from, id}] = {to, std::move(what), now};
}

void WaitJudge::saw_reply(SimHost to, msg::RequestId id, Instant now) {
  if (const auto request = open_.extract({to, id})) judge(request.mapped(), now);
}

void WaitJudge::saw_asked(SimHost from, SimHost to, Instant now) {
  if (dark_.contains(to)) first_in_vain_.try_emplace(from, now);
}

void WaitJudge::judge(const Request& request, Instant now) {
  constexpr Duration kAtFirst = limits::patience_default + kMargin;
  const auto first = first_in_vain_.find(request.coordinator);
  const bool is_known = first != first_in_vain_.end() && request.sent > first->second + kAtFirst;
  const Duration waited = now - request.sent;
  if (waited <= (is_known ? kProbesMax : kAtFirst)) return;
  history_.stale(request.what + ": kept waiting for " + std::to_string(waited / 1ms) +
                 " ms by member " + std::to_string(request.coordinator) +
                 (is_known ? ", which knew of the dark members" : ""));
}

}  // namespace kv
