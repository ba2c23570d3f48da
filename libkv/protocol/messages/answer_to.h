// The answer that each request gets, as far as it is the same for all: whose it is, the word, and
// the epoch. Pure.
#pragma once

#include <type_traits>

#include "libkv/protocol/messages/node_messages.h"
#include "libkv/protocol/messages/repair_messages.h"

namespace kv {

/// A request that a kv-node serves: it names the type of its answer, `Told`. (The message
/// msg::Told has that name as every class has its own, and is none.)
template <typename Request>
concept NodeRequest = requires {
  typename Request::Told;
}
&&!std::is_same_v<typename Request::Told, Request>;

template <NodeRequest Request>
typename Request::Told answer_to(const Request& request, Answer answer, Epoch epoch) {
  typename Request::Told told;
  told.id = request.id;
  told.answer = answer;
  if constexpr (requires { told.epoch; }) told.epoch = epoch;
  return told;
}

}  // namespace kv
