// Converts between Frames and libzmq's messages, without copying large ones.
//
// A received Frame owns its message. libzmq cuts small messages out of a shared 8 KiB buffer, so
// such a frame keeps up to 8 KiB alive: copy a small one to keep it for long.
#pragma once

#include <zmq.hpp>

#include "libkv/net/inbound_peers.h"
#include "libkv/transport/frame.h"

namespace kv {

Frame frame_of(zmq::message_t message);

/// Returns a message that refers to the bytes of `frame`, and raises both counts by its size. Once
/// libzmq is done with it, the counts fall and the frame is released, on libzmq's thread.
/// The release also calls on_release() of `copy`, unless that is null.
zmq::message_t shared_message(Frame frame, const ByteCount& peer_unsent,
                              const ByteCount& all_unsent, std::shared_ptr<EncryptedCopy> copy);

}  // namespace kv
