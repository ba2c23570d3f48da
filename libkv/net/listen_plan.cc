#include "libkv/net/listen_plan.h"

#include <algorithm>

#include "libkv/zmtp/host_lookup.h"

namespace kv {

namespace {

bool is_loopback_address(const std::string& address) {
  return is_loopback({ParsedEndpoint::Scheme::tcp, "", address, 1});
}

}  // namespace

Result<ListenPlan> plan_listening(const ParsedEndpoint& endpoint,
                                  const NameResolver::Lookup& lookup) {
  const std::string& host = endpoint.host;
  const auto not_yet = [&](const std::string& why) {
    return fail(ErrorKind::unavailable, tcp_endpoint(host, endpoint.port) + ": " + why);
  };
  ListenPlan plan;
  if (!has_host_name(endpoint)) {
    plan.addresses = {host == "localhost" ? "127.0.0.1" : host};
    if (is_own_address(plan.addresses[0])) return plan;
    return not_yet(
        "no interface of this host has that address: start the daemon again once one has, or "
        "correct the endpoint");
  }
  plan.addresses = lookup(host);
  if (plan.addresses.empty()) return not_yet("no address is known for the name");
  if (std::ranges::count(plan.addresses, "127.0.1.1") > 0) {
    plan.addresses.clear();
    plan.warning =
        host + " is the loopback address 127.0.1.1 here, so the daemon listens on all interfaces";
    return plan;
  }
  std::erase_if(plan.addresses, [](const std::string& each) { return !is_own_address(each); });
  plan.is_named_elsewhere = plan.addresses.empty();
  if (!plan.addresses.empty() && std::ranges::all_of(plan.addresses, is_loopback_address))
    plan.warning = host + " is the loopback address " + plan.addresses[0] +
                   " here, so no other host can connect: give the name its real address in "
                   "/etc/hosts";
  return plan;
}

}  // namespace kv
