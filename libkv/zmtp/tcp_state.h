// What the kernel knows of a TCP connection, and how a dead peer is detected.
#pragma once

#include <chrono>
#include <optional>

#include "libkv/transport/link_meter.h"

namespace kv {

/// An idle connection is probed so often (TCP keepalive).
inline constexpr std::chrono::seconds kTcpProbeInterval{2};
/// A connection ends if neither data nor a probe is acknowledged for so long (TCP user timeout).
inline constexpr std::chrono::seconds kTcpSilenceMax{10};

/// Returns nothing if the descriptor is not a TCP socket.
std::optional<TcpSample> sample_tcp(int descriptor);

/// Returns true if both ends of the connection have the same IP address.
bool connects_to_own_address(int descriptor);

/// Nothing more can be written, and closing the socket discards what the kernel has not delivered.
void stop_sending(int descriptor);

/// Turns off Nagle's algorithm, and turns on the detection of a dead peer.
void tune_tcp(int descriptor);

}  // namespace kv
