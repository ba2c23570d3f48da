#include "libkv/service/malformed.h"

#include <type_traits>

#include "libkv/protocol/messages/answer_to.h"

namespace kv {

namespace {

/// The type of the answer to a message; void if it has none that could say `invalid`.
template <typename Message>
struct AnswerType : std::type_identity<void> {};
template <NodeRequest Request>
struct AnswerType<Request> : std::type_identity<typename Request::Told> {};
template <>
struct AnswerType<msg::ClientPut> : std::type_identity<msg::PutDone> {};
template <>
struct AnswerType<msg::ClientTxn> : std::type_identity<msg::PutDone> {};
template <>
struct AnswerType<msg::ClientGet> : std::type_identity<msg::GetDone> {};
template <>
struct AnswerType<msg::ClientScan> : std::type_identity<msg::ScanDone> {};
template <>
struct AnswerType<msg::GetRoutes> : std::type_identity<msg::Routes> {};
template <>
struct AnswerType<msg::Ask> : std::type_identity<msg::Told> {};
template <>
struct AnswerType<msg::Propose> : std::type_identity<msg::Proposed> {};

template <typename Message>
void refuse_if_it_is(const Malformed& request, PeerId from, Outbox& outbox) {
  using Told = typename AnswerType<Message>::type;
  if constexpr (!std::is_void_v<Told>) {
    if (request.number != kMessageNumber<Message>) return;
    Told told;
    told.id = request.id;
    told.answer = Answer::invalid;
    if constexpr (requires { told.detail; }) told.detail = request.detail;
    outbox.add(from, told);
  }
}

template <typename... Messages>
void refuse_any(const Malformed& request, PeerId from, Outbox& outbox,
                std::type_identity<std::variant<Messages...>> /*all*/) {
  (refuse_if_it_is<Messages>(request, from, outbox), ...);
}

}  // namespace

void refuse_malformed(const Malformed& request, PeerId from, Outbox& outbox) {
  refuse_any(request, from, outbox, std::type_identity<Message>());
}

}  // namespace kv
