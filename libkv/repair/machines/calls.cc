#include "libkv/repair/machines/calls.h"

#include <algorithm>
#include <memory>

namespace kv {

Task<> Calls::await_answer(Call call, CallOptions options) {
  calls_.emplace_hint(calls_.end(), call.id, &call);
  const auto forget = [this](const Call* ended) { calls_.erase(ended->id); };
  const std::unique_ptr<Call, decltype(forget)> listed(&call, forget);
  const Instant sent = now();
  while (true) {
    const Instant restarted = options.restarted != nullptr ? *options.restarted : sent;
    const Instant deadline =
        std::max({sent, restarted, busy_until_[call.member]}) + options.timeout;
    if (now() >= deadline) co_return;
    Wait answer(*this, deadline, options.cancel);
    call.wait = &answer;
    if (co_await answer) co_return;
  }
}

Task<Answer> Calls::propose(ClusterMap map, Duration timeout) {
  msg::Proposed told;
  told.answer = kNoAnswer;
  const msg::RequestId id = next_id();
  actions.proposals.push_back({id, timeout, std::make_shared<const ClusterMap>(std::move(map))});
  co_await await_answer({id, 0, &typeid(told), &told}, {timeout});
  co_return told.answer;
}

void Calls::on_transfers(const Transfers& transfers) {
  transfers_ = transfers;
  for (const auto& [member, each] : transfers.links)
    busy_until_[member] = std::max(busy_until_[member], each.busy_until);
}

MemberLink Calls::slower_link(MemberNumber one, MemberNumber other) const {
  const MemberLink first = transfers_.of(one), second = transfers_.of(other);
  const bool is_first_slower =
      first.bytes_per_second != 0 &&
      (second.bytes_per_second == 0 || first.bytes_per_second < second.bytes_per_second);
  return is_first_slower ? first : second;
}

}  // namespace kv
