// Keeps disk space for ending the locks of transactions.
//
// A lock rewrites its key's whole record, and so does its commit or abort. Those must succeed even
// on a full disk, or the key would stay locked. So a lock is accepted only if all locked records
// can still be written. The space is reserved at the prepare, while no replica has stored anything.
//
// Pure. Not thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "libkv/base/time.h"

namespace kv {

class LockSpace {
 public:
  /// Sets the free disk space that locks may use. Until then there is no limit.
  void set_room(uint64_t bytes) { room_ = bytes; }
  /// Returns false if there is no room to lock a record whose old and new values have this size.
  /// The reservation lasts until `until`, and for as long as the key is locked.
  bool reserve(const std::string& engine_key, uint64_t bytes, Instant until);
  /// A record with an intent was stored, with or without a reservation.
  void on_locked(const std::string& engine_key, uint64_t bytes);
  void release(const std::string& engine_key);
  /// Frees the old reservations that no lock has followed.
  void expire(Instant now, const std::function<bool(const std::string&)>& is_locked);

  /// Returns the space that ending all locks takes, in the log and in tables.
  uint64_t bytes_needed() const { return 2 * bytes_; }

 private:
  struct Reservation {
    uint64_t bytes = 0;
    Instant until{};
  };
  std::map<std::string, Reservation> reservations_;
  uint64_t bytes_ = 0;
  uint64_t room_ = UINT64_MAX;
};

}  // namespace kv
