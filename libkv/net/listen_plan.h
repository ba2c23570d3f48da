// Chooses the addresses at which a daemon listens for its TCP endpoint.
//
// An address stands for itself. A host name stands for all its addresses that this host has. In two
// cases the daemon listens on all interfaces instead:
//
// - The host has none of them. A router or a cloud may lead from them to this host.
// - The name is 127.0.1.1. Debian and Ubuntu write that into /etc/hosts for the host's own name,
//   while other hosts know it by a real address.
#pragma once

#include <string>
#include <vector>

#include "libkv/base/result.h"
#include "libkv/net/name_resolver.h"
#include "libkv/transport/endpoint.h"

namespace kv {

struct ListenPlan {
  std::vector<std::string> addresses;  ///< Empty: all interfaces, by IPv4 and IPv6.
  bool is_named_elsewhere = false;     ///< The first case above.
  std::string warning;                 ///< For the log; empty if the name is as it should be.
};

/// May wait for the resolver. Errors: unavailable, if the name is not known or the address is on no
/// interface. Both may change soon after a boot.
Result<ListenPlan> plan_listening(const ParsedEndpoint& endpoint,
                                  const NameResolver::Lookup& lookup);

}  // namespace kv
