// Asking a member's kv-gossip directly, before the member belongs to a cluster: what kv-init and
// `kv-member add` do.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "libkv/base/environment.h"
#include "libkv/base/result.h"
#include "libkv/protocol/messages/messages.h"
#include "libkv/wire/frame_codec.h"
#include "libkv/zmtp/zmtp_connection.h"

namespace kv {

/// Sends one message to an endpoint and waits for the answer of one type. `if_silent`: what it is
/// called that the message was sent and no answer came.
template <typename Answered, typename Asked>
Result<Answered> ask_gossip(const CurveKeys& keys, const Endpoint& endpoint, const Asked& asked,
                            const ClusterId& cluster, Clock& clock, Instant deadline,
                            ErrorKind if_silent = ErrorKind::unavailable) {
  KV_ASSIGN(const auto link, ZmtpConnection::connect(endpoint, clock, deadline, {.curve = keys}));
  FrameBuilder builder;
  builder.add(asked);
  KV_TRY(link->send(builder.take({cluster, 0}).view(), deadline));
  struct Receiver {
    std::optional<Answered> answer;
    void on(Answered&& message) { answer = std::move(message); }
  } receiver;
  while (!receiver.answer) {
    const Result<Frame> frame = link->receive(deadline);
    if (!frame && frame.error().kind == ErrorKind::unavailable)
      return fail(if_silent, frame.error().what);
    if (!frame) return fail(frame.error());
    FrameParser parser(*frame);
    KV_TRY(parser.for_each(receiver));
  }
  return std::move(*receiver.answer);
}

/// `4=ipc:///run/kv/4/gossip`: a member's number and the endpoint of its kv-gossip. Errors:
/// invalid.
Result<std::pair<MemberNumber, Endpoint>> parse_member(const std::string& text);

/// Asks a kv-gossip for its member. `of`: the cluster that it is to be of; none: of no cluster yet.
/// Errors: invalid (it is of another, or not member `number`, unless that is 0), unavailable.
Result<msg::Introduced> introduce(const CurveKeys& keys, MemberNumber number,
                                  const Endpoint& endpoint, Clock& clock, Instant deadline,
                                  const ClusterId& of = {});

}  // namespace kv
