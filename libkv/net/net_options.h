// Every bound and interval of the transports, in one place.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "libkv/base/time.h"
#include "libkv/net/name_resolver.h"
#include "libkv/zmtp/key_pair.h"

namespace kv {

struct NetOptions {
  /// Of a frame, either way. A connection that claims more is closed, before anything is allocated.
  size_t frame_bytes_max = size_t{80} << 20;
  /// Waiting to be sent to one peer; the bytes of large ones are bounded below.
  int queued_frames_max = 4096;
  /// Frames of at least this size are bounded by their bytes (and given to libzmq without a copy).
  size_t shared_bytes_min = 2048;
  /// Unwritten bytes for one peer. One frame is always taken.
  size_t queued_bytes_per_peer_max = size_t{128} << 20;
  /// The same over all peers.
  size_t queued_bytes_max = size_t{512} << 20;
  /// Of frames that have come over tcp and wait to be handled (inbox.h).
  size_t inbox_bytes_max = size_t{64} << 20;
  /// Of frames that have begun to come over tcp, over all connections.
  uint64_t unfinished_bytes_max = uint64_t{256} << 20;
  /// Senders over tcp that are remembered; the one unheard for longest is forgotten first.
  size_t inbound_peers_max = 16384;
  /// Accepted over ipc; of more, the one unheard for longest is closed.
  size_t ipc_connections_max = 16384;
  /// Accepted over tcp, of one address and of all (open_connections.h).
  size_t tcp_connections_per_address_max = 1024;
  size_t tcp_connections_max = 16384;
  /// Over tcp with keys, before one is shown. A handshake is below 1 KiB.
  uint64_t handshake_bytes_max = 16 << 10;
  int sockets_max = 3 * 4096 + 64;  ///< Of libzmq: three for each tcp peer.
  int backlog = 1024;

  /// Both leave room for round trips of two seconds: a handshake takes four.
  std::chrono::milliseconds handshake_limit{10'000};
  std::chrono::milliseconds connect_limit{3000};  ///< Of libzmq; a unix socket does not wait.
  /// A restarted peer is reached within about the second of these.
  std::chrono::milliseconds reconnect_first{10};
  std::chrono::milliseconds reconnect_max{80};

  /// The cluster's, for tcp: whoever connects needs it, or another one that is admitted. None: tcp
  /// is not encrypted, and stays on this host.
  KeyPair keys;
  std::vector<KeyPair> other_keys = {};  ///< That count, too, while the cluster's is changed.

  /// The endpoints of the member's other daemons, which are reached by their shortcuts.
  std::vector<std::string> member_endpoints = {};

  /// How hosts' names come to addresses.
  NameResolver::Settings names = {};

  /// What the last frames have to reach the peer when the transport is destroyed.
  std::chrono::milliseconds linger{300};
};

/// What one turn of the loop takes in at most, and in which slices the sockets take turns.
struct ReceiveBudget {
  size_t frames = 1024;
  size_t bytes = size_t{4} << 20;
  size_t frames_per_slice = 32;
};

}  // namespace kv
