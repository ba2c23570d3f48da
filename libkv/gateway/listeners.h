// A gateway's listening sockets.
#pragma once

#include <string>
#include <vector>

#include "libkv/base/descriptor.h"
#include "libkv/base/result.h"

namespace kv {

struct Listener {
  Descriptor socket;  ///< It does not block.
  std::string endpoint;
  bool is_tcp = false;
};

/// Listens at each `tcp://HOST:PORT` and `ipc://PATH`, and at every address of a name. A Unix
/// socket is open to its owner and group. Unless `objection` is empty, an address beyond the
/// loopback is refused with it. Errors: invalid, denied, locked (the address is in use),
/// unavailable (the host does not have the address yet), io.
Result<std::vector<Listener>> listen_at(const std::vector<std::string>& endpoints,
                                        const std::string& objection);
/// Makes the checks of listen_at() that need no socket.
Status check_listening(const std::vector<std::string>& endpoints, const std::string& objection);

/// Returns a connection that does not block, or an invalid descriptor if none is waiting. A TCP
/// connection sends at once, and notices a peer that has vanished.
Descriptor accept_from(const Listener& listener);

}  // namespace kv
