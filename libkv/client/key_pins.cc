#include "libkv/client/key_pins.h"

#include <iterator>
#include <variant>

#include "libkv/base/assert.h"
#include "libkv/base/hash.h"

namespace kv {

void KeyPins::Pin::on_begin(bool is_put) {
  ++requests;
  if (!is_put) return;
  ++puts;
  writer = coordinator;
}

std::optional<uint64_t> KeyPins::key_of(const ClientMessage& request) {
  return std::visit(
      [](const auto& message) -> std::optional<uint64_t> {
        if constexpr (requires { message.key; })
          return hash64(message.key.view(), hash64(message.keyspace));
        return std::nullopt;
      },
      request);
}

void KeyPins::on_end(uint64_t key, bool is_put) {
  const auto found = pins_.find(key);
  KV_ASSERT(found != pins_.end());
  Pin& pin = found->second;
  if (is_put) {
    --pin.puts;
    pin.writer = pin.coordinator;
  }
  if (--pin.requests == 0 && pin.writer_life == 0) pins_.erase(found);
}

void KeyPins::age(Instant now) {
  // The members' clocks are closer together than this, so a later put has a later timestamp.
  constexpr Duration kWriterKept = 1s;
  if (now - aged_at_ < kWriterKept) return;
  aged_at_ = now;
  for (auto at = pins_.begin(); at != pins_.end();) {
    Pin& pin = at->second;
    if (pin.requests == 0 && pin.writer_life > 0) --pin.writer_life;
    at = pin.requests == 0 && pin.writer_life == 0 ? pins_.erase(at) : std::next(at);
  }
}

}  // namespace kv
