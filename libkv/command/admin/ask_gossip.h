// Asking a member's kv-gossip directly, before the member belongs to a cluster: what kv-init and
// `kv-member add` do.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "libkv/base/environment.h"
#include "libkv/base/result.h"
#include "libkv/client/client.h"
#include "libkv/protocol/messages/messages.h"
#include "libkv/wire/frame_codec.h"
#include "libkv/zmtp/zmtp_connection.h"

namespace kv {

/// Keeps the message of one type that a frame holds.
template <typename Answered>
struct GossipAnswer {
  std::optional<Answered> answer;
  void on(Answered&& message) { answer = std::move(message); }
};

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
  GossipAnswer<Answered> receiver;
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

/// The same with a client's keys, or through its admin network.
template <typename Answered, typename Asked>
Result<Answered> ask_gossip(const Client& client, const Endpoint& endpoint, const Asked& asked,
                            const ClusterId& cluster, Clock& clock, Instant deadline) {
  AdminNetwork* network = client.admin_network();
  if (network == nullptr)
    return ask_gossip<Answered>(client.keys(), endpoint, asked, cluster, clock, deadline);
  FrameBuilder builder;
  builder.add(asked);
  KV_ASSIGN(const Frame frame, network->exchange(endpoint, builder.take({cluster, 0}), deadline));
  GossipAnswer<Answered> receiver;
  FrameParser parser(frame);
  KV_TRY(parser.for_each(receiver));
  if (!receiver.answer) return fail(ErrorKind::unavailable, endpoint + " is not a kv-gossip");
  return std::move(*receiver.answer);
}

/// Offers a map to a kv-gossip, and returns once that has looked at it.
Status push_map(const CurveKeys& keys, const Endpoint& endpoint, const MapPointer& map,
                Clock& clock, Instant deadline);

/// The result of trying a cluster key at some daemons. A silent one counts neither way.
struct KeyCheck {
  std::optional<Error> refusal;  ///< A daemon has refused the key several times in a row.
  bool is_accepted = false;      ///< Another one has accepted it.
};
/// Finds nothing unless `keys` are a member's, since a kv-gossip refuses every client.
KeyCheck try_cluster_key(const CurveKeys& keys, const std::vector<Endpoint>& endpoints,
                         Clock& clock);

/// `4=ipc:///run/kv/4/gossip`: a member's number and the endpoint of its kv-gossip. Errors:
/// invalid.
Result<std::pair<MemberNumber, Endpoint>> parse_member(const std::string& text);

/// Asks a kv-gossip for its member. `of`: the cluster that it is to be of; none: of no cluster yet.
/// Errors: invalid (it is of another, or not member `number`, unless that is 0), unavailable.
Result<msg::Introduced> introduce(const CurveKeys& keys, MemberNumber number,
                                  const Endpoint& endpoint, Clock& clock, Instant deadline,
                                  const ClusterId& of = {});
Result<msg::Introduced> introduce(const Client& client, MemberNumber number,
                                  const Endpoint& endpoint, Clock& clock, Instant deadline,
                                  const ClusterId& of = {});

}  // namespace kv
