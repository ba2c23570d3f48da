#include "libkv/command/admin/ask_gossip.h"

#include <charconv>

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
    return fail(
        ErrorKind::invalid,
        "member " + std::to_string(answer.member.number) +
            (is_of_none ? " belongs to no cluster"
                        : " belongs to cluster " + answer.cluster.to_hex() +
                              (of.is_none() ? " already" : "")) +
            "; nothing was done" +
            (is_of_none || !of.is_none()
                 ? ""
                 : " (a former member needs an empty data directory to join, and a dead one also "
                   "needs a new number)"));
  return answer;
}

// The answer comes on a connection of its own, so any request id will do.
constexpr msg::Introduce kIntroduce{1};

}  // namespace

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
