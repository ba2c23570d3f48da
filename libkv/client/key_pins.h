// Keeps a client's requests for one key on one coordinator while their order matters.
//
// - While a put is in flight, later requests for its key follow it, and so stay in order. A put
//   also follows the latest get. Gets do not follow each other, or a hot key would never leave a
//   coordinator that is slow.
// - The last copies of an ap put may still be on their way when it ends. So for a moment, the key's
//   puts and its gets with their own R keep following it.
//
// Pure. Not thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <unordered_map>

#include "libkv/base/time.h"
#include "libkv/protocol/messages/client_messages.h"

namespace kv {

class KeyPins {
 public:
  /// The coordinator that has the requests for one key which are in flight.
  struct Pin {
    size_t coordinator = 0;
    uint64_t disconnects = 0;  ///< The coordinator's count then. A further one voids the pin.
    uint32_t requests = 0, puts = 0;
    size_t writer = 0;         ///< The coordinator of the last put.
    unsigned writer_life = 0;  ///< That counts for so many further passes of age().

    /// Returns true if a new request must go where those in flight went.
    bool binds(bool is_put) const { return (is_put ? requests : puts) > 0; }
    void on_begin(bool is_put);
    /// Keeps `writer` for one to two seconds after the key's last request.
    void keep_writer() { writer_life = 2; }
  };

  /// Returns nothing for scans and transactions, which take several steps, and so have no order.
  static std::optional<uint64_t> key_of(const ClientMessage& request);

  Pin& find_or_add(uint64_t key) { return pins_[key]; }
  /// REQUIRES: a request for the key has begun, and has not ended.
  void on_end(uint64_t key, bool is_put);
  /// Forgets the writers that are no longer needed. Call it several times a second.
  void age(Instant now);

 private:
  std::unordered_map<uint64_t, Pin> pins_;  ///< Its order never matters.
  Instant aged_at_{};
};

}  // namespace kv
