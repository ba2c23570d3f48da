#include "libkv/command/admin/peer_search.h"

#include "libkv/base/contains.h"
#include "libkv/transport/endpoint.h"
#include "libkv/zmtp/host_lookup.h"

namespace kv {

Status PeerSearch::check_no_cluster(const std::vector<msg::Introduced>& founders) const {
  if (!with_cluster.empty())
    return fail(ErrorKind::unavailable,
                "the peer " + with_cluster.front() + " belongs to a cluster");
  KV_TRY(all_answered);
  for (const msg::Introduced& founder : founders)
    if (!contains(without, founder.process))
      return fail(ErrorKind::unavailable, "the name in --peers has no address of founder " +
                                              std::to_string(founder.member.number) + " yet");
  return {};
}

PeerSearch search_peers(const CurveKeys& keys, const Endpoint& peers, Clock& clock) {
  constexpr Duration kLookupTime = 10s, kAnswerTime = 2s;
  const ParsedEndpoint name = parse_endpoint(peers).value();
  const std::shared_ptr<HostLookup> lookup = HostLookup::of(name.host);
  const std::vector<std::string> addresses = lookup->wait(kLookupTime);
  lookup->note_unreachable();  // The next search needs fresh addresses.
  PeerSearch found;
  if (addresses.empty())
    found.all_answered =
        fail(ErrorKind::unavailable, "no address is known for --peers " + name.host);
  for (const std::string& address : addresses) {
    const Endpoint endpoint = tcp_endpoint(address, name.port);
    const auto answer = ask_gossip<msg::Introduced>(keys, endpoint, msg::Introduce{1}, {}, clock,
                                                    clock.now() + kAnswerTime);
    if (!answer) {
      found.all_answered =
          fail(ErrorKind::unavailable,
               "an address of " + name.host + " does not answer: " + answer.error().what);
    } else if (answer->epoch != 0) {
      found.with_cluster.push_back(endpoint);
    } else {
      found.without.push_back(answer->process);
    }
  }
  return found;
}

}  // namespace kv
