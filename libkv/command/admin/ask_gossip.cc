#include "libkv/command/admin/ask_gossip.h"

#include <charconv>
#include <thread>

namespace kv {

Result<std::pair<MemberNumber, Endpoint>> parse_member(const std::string& text) {
  const size_t equals = text.find('=');
  unsigned number = 0;
  const auto parsed =
      std::from_chars(text.data(), text.data() + std::min(equals, text.size()), number);
  const bool is_whole =
      equals != std::string::npos && parsed.ec == std::errc() && parsed.ptr == text.data() + equals;
  if (!is_whole || number < 1 || number > 65535)
    return fail(ErrorKind::invalid, text + " is not NUMBER=ENDPOINT with a NUMBER from 1 to 65535");
  return std::pair(static_cast<MemberNumber>(number), text.substr(equals + 1));
}

namespace {

Result<msg::Introduced> check_introduced(const Result<msg::Introduced>& asked, MemberNumber number,
                                         const Endpoint& endpoint, const ClusterId& of) {
  if (!asked && asked.error().kind == ErrorKind::denied)
    return fail(ErrorKind::denied, asked.error().what +
                                       "; kv-gossip requires the cluster's key: name its "
                                       "file in KV_KEY_FILE");
  if (!asked) return fail(asked.error());
  const msg::Introduced& answer = *asked;
  if (number != 0 && answer.member.number != number)
    return fail(ErrorKind::invalid, endpoint + " is member " +
                                        std::to_string(answer.member.number) + ", not " +
                                        std::to_string(number));
  const bool is_of_none = answer.epoch == 0;
  if (of.is_none() ? !is_of_none : answer.cluster != of)
    return fail(ErrorKind::invalid,
                "member " + std::to_string(answer.member.number) +
                    (is_of_none ? " belongs to no cluster"
                                : " belongs to cluster " + answer.cluster.to_hex() +
                                      (of.is_none() ? " already" : "")) +
                    "; nothing was done" +
                    (is_of_none || !of.is_none()
                         ? ""
                         : " (a former member needs an empty data directory to join, and a dead "
                           "one also needs a new number; keep the old directory, which may have "
                           "the only copy of that cluster's data)"),
                is_of_none ? ErrorCode::none : ErrorCode::other_cluster);
  return answer;
}

// The answer comes on a connection of its own, so any request id will do.
constexpr msg::Introduce kIntroduce{1};

void try_key_at(const CurveKeys& keys, const Endpoint& endpoint, Clock& clock, KeyCheck* found) {
  constexpr int kTries = 4;
  for (int i = 0; i < kTries; ++i) {
    if (i > 0) std::this_thread::sleep_for(100ms);
    const auto link = ZmtpConnection::connect(endpoint, clock, clock.now() + 2s, {.curve = keys});
    if (link) found->is_accepted = true;
    if (link || (link.error().code != ErrorCode::hello_refused &&
                 link.error().code != ErrorCode::key_rejected))
      return;
  }
  found->refusal = {ErrorKind::denied, endpoint +
                                           " has another cluster key: give all members the same "
                                           "key file, and restart those whose file you change"};
}

}  // namespace

Status push_map(const CurveKeys& keys, const Endpoint& endpoint, const MapPointer& map,
                Clock& clock, Instant deadline) {
  KV_ASSIGN(const auto link, ZmtpConnection::connect(endpoint, clock, deadline, {.curve = keys}));
  FrameBuilder builder;
  builder.add(msg::MapPush{map});
  builder.add(kIntroduce);
  KV_TRY(link->send(builder.take({}).view(), deadline));
  KV_TRY(link->receive(deadline));
  return {};
}

KeyCheck try_cluster_key(const CurveKeys& keys, const std::vector<Endpoint>& endpoints,
                         Clock& clock) {
  KeyCheck found;
  if (keys.is_none() || keys.own.public_key != keys.server_key) return found;
  for (const Endpoint& endpoint : endpoints) try_key_at(keys, endpoint, clock, &found);
  return found;
}

Result<msg::Introduced> introduce(const CurveKeys& keys, MemberNumber number,
                                  const Endpoint& endpoint, Clock& clock, Instant deadline,
                                  const ClusterId& of) {
  const auto asked = ask_gossip<msg::Introduced>(keys, endpoint, kIntroduce, {}, clock, deadline);
  return check_introduced(asked, number, endpoint, of);
}

Result<msg::Introduced> introduce(const Client& client, MemberNumber number,
                                  const Endpoint& endpoint, Clock& clock, Instant deadline,
                                  const ClusterId& of) {
  const auto asked = ask_gossip<msg::Introduced>(client, endpoint, kIntroduce, {}, clock, deadline);
  return check_introduced(asked, number, endpoint, of);
}

}  // namespace kv
