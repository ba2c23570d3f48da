#include "libkv/zmtp/tcp_state.h"

#include <cstring>

#include <linux/sockios.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

namespace kv {

std::optional<TcpSample> sample_tcp(int descriptor) {
  tcp_info info{};
  socklen_t size = sizeof info;
  if (::getsockopt(descriptor, IPPROTO_TCP, TCP_INFO, &info, &size) != 0) return std::nullopt;
  int unacknowledged = 0;
  if (info.tcpi_unacked > 0 || info.tcpi_notsent_bytes > 0)
    ::ioctl(descriptor, SIOCOUTQ, &unacknowledged);
  TcpSample sample;
  sample.received = info.tcpi_bytes_received;
  sample.acknowledged = info.tcpi_bytes_acked;
  sample.unacknowledged = static_cast<uint64_t>(unacknowledged);
  sample.unsent = info.tcpi_notsent_bytes;
  sample.window = info.tcpi_snd_wnd;
  sample.segments = uint64_t{info.tcpi_data_segs_in} + info.tcpi_delivered;
  sample.round_trip = std::chrono::microseconds(info.tcpi_rtt);
  sample.round_trip_min = std::chrono::microseconds(info.tcpi_min_rtt);
  sample.timeouts = info.tcpi_retransmits;
  return sample;
}

bool connects_to_own_address(int descriptor) {
  // An IPv4 address fits, too, and has its port in the same place.
  sockaddr_in6 own{};
  sockaddr_in6 peer{};
  socklen_t size = sizeof own;
  if (::getsockname(descriptor, reinterpret_cast<sockaddr*>(&own), &size) != 0 ||
      ::getpeername(descriptor, reinterpret_cast<sockaddr*>(&peer), &size) != 0)
    return false;
  own.sin6_port = peer.sin6_port;
  return std::memcmp(&own, &peer, sizeof own) == 0;
}

void stop_sending(int descriptor) {
  const linger reset{.l_onoff = 1, .l_linger = 0};
  ::setsockopt(descriptor, SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
  ::shutdown(descriptor, SHUT_WR);
}

void tune_tcp(int descriptor) {
  const auto set = [descriptor](int level, int option, int64_t wide) {
    const int value = static_cast<int>(wide);
    ::setsockopt(descriptor, level, option, &value, sizeof value);
  };
  set(IPPROTO_TCP, TCP_NODELAY, 1);
  set(SOL_SOCKET, SO_KEEPALIVE, 1);
  set(IPPROTO_TCP, TCP_KEEPIDLE, kTcpProbeInterval.count());
  set(IPPROTO_TCP, TCP_KEEPINTVL, kTcpProbeInterval.count());
  set(IPPROTO_TCP, TCP_USER_TIMEOUT, std::chrono::milliseconds(kTcpSilenceMax).count());
}

}  // namespace kv
