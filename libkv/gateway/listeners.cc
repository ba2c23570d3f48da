#include "libkv/gateway/listeners.h"

#include <cerrno>
#include <memory>

#include <arpa/inet.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "libkv/net/ipc_bind.h"

namespace kv {

namespace {

bool is_loopback_address(const sockaddr* address) {
  if (address->sa_family == AF_INET6)
    return IN6_IS_ADDR_LOOPBACK(&reinterpret_cast<const sockaddr_in6*>(address)->sin6_addr);
  return ntohl(reinterpret_cast<const sockaddr_in*>(address)->sin_addr.s_addr) >> 24 == 127;
}

/// Leaves errno if the result is not valid.
Descriptor bound_socket(const sockaddr* address, socklen_t length) {
  Descriptor socket(::socket(address->sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  const int on = 1;
  if (!socket.valid()) return socket;
  ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  if (address->sa_family == AF_INET6)
    ::setsockopt(socket.get(), IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof on);
  if (::bind(socket.get(), address, length) != 0 || ::listen(socket.get(), SOMAXCONN) != 0)
    socket.close();
  return socket;
}

Status listen_at_path(const std::string& endpoint, const std::string& path,
                      std::vector<Listener>* listeners) {
  KV_TRY(clear_ipc_path(path));
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  const mode_t mask = ::umask(0117);
  Descriptor socket = bound_socket(reinterpret_cast<const sockaddr*>(&address), sizeof address);
  ::umask(mask);
  if (!socket.valid()) return cannot_bind(endpoint, errno);
  listeners->push_back({std::move(socket), endpoint, false});
  return {};
}

constexpr size_t kSchemeBytes = 6;
using Addresses = std::unique_ptr<addrinfo, void (*)(addrinfo*)>;

Result<Addresses> allowed_addresses(const std::string& endpoint, const std::string& objection) {
  const std::string place = endpoint.substr(kSchemeBytes);
  const size_t colon = place.rfind(':');
  std::string host = place.substr(0, colon);
  if (host.starts_with('[')) host = host.substr(1, host.size() - 2);
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_PASSIVE | AI_NUMERICSERV;
  addrinfo* found = nullptr;
  if (const int failed = ::getaddrinfo(host == "*" ? nullptr : host.c_str(),
                                       place.substr(colon + 1).c_str(), &hints, &found))
    return fail(ErrorKind::unavailable, endpoint + ": " + ::gai_strerror(failed));
  Addresses addresses(found, ::freeaddrinfo);
  for (const addrinfo* each = found; each != nullptr; each = each->ai_next)
    if (!objection.empty() && !is_loopback_address(each->ai_addr))
      return fail(ErrorKind::invalid, std::string(endpoint).append(": ").append(objection));
  return addresses;
}

Status listen_at_port(const std::string& endpoint, const std::string& objection,
                      std::vector<Listener>* listeners) {
  KV_ASSIGN(const Addresses addresses, allowed_addresses(endpoint, objection));
  const size_t before = listeners->size();
  int error = 0;
  for (const addrinfo* each = addresses.get(); each != nullptr; each = each->ai_next) {
    Descriptor socket = bound_socket(each->ai_addr, each->ai_addrlen);
    error = errno;
    // A name may have addresses that this host lacks, as `localhost` has where IPv6 is off.
    if (!socket.valid() && error != EADDRNOTAVAIL && error != EAFNOSUPPORT)
      return cannot_bind(endpoint, error);
    if (socket.valid()) listeners->push_back({std::move(socket), endpoint, true});
  }
  if (listeners->size() == before) return cannot_bind(endpoint, error);
  return {};
}

}  // namespace

Result<std::vector<Listener>> listen_at(const std::vector<std::string>& endpoints,
                                        const std::string& objection) {
  std::vector<Listener> listeners;
  for (const std::string& endpoint : endpoints) {
    const std::string place = endpoint.substr(kSchemeBytes);
    KV_TRY(endpoint.starts_with("ipc://") ? listen_at_path(endpoint, place, &listeners)
                                          : listen_at_port(endpoint, objection, &listeners));
  }
  return listeners;
}

Status check_listening(const std::vector<std::string>& endpoints, const std::string& objection) {
  for (const std::string& endpoint : endpoints)
    if (!endpoint.starts_with("ipc://")) KV_TRY(allowed_addresses(endpoint, objection));
  return {};
}

Descriptor accept_from(const Listener& listener) {
  constexpr int kOn = 1, kKeepAliveSeconds = 60;
  Descriptor socket(
      ::accept4(listener.socket.get(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
  if (socket.valid() && listener.is_tcp) {
    ::setsockopt(socket.get(), IPPROTO_TCP, TCP_NODELAY, &kOn, sizeof kOn);
    ::setsockopt(socket.get(), SOL_SOCKET, SO_KEEPALIVE, &kOn, sizeof kOn);
    ::setsockopt(socket.get(), IPPROTO_TCP, TCP_KEEPIDLE, &kKeepAliveSeconds, sizeof(int));
  }
  return socket;
}

}  // namespace kv
