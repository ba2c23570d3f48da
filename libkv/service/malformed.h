// Answers a request that has a wrong field with `invalid`. Without an answer its sender would wait,
// and then have to assume that a write may have been stored.
#pragma once

#include "libkv/service/outbox.h"
#include "libkv/wire/frame_codec.h"

namespace kv {

/// Does nothing if the message is no request.
void refuse_malformed(const Malformed& request, PeerId from, Outbox& outbox);

}  // namespace kv
