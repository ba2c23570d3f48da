// Remembers hashes of what a watcher has reported. Each copy of a key announces the same write, and
// a reset reports everything again; neither must look like a change.
//
// It remembers a bounded number of keys. Beyond that it forgets, and reports rather too much. Pure.
#pragma once

#include <map>
#include <optional>

#include "libkv/base/bytes.h"
#include "libkv/base/hash.h"
#include "libkv/model/record.h"

namespace kv {

class WatchedState {
 public:
  enum class Difference : uint8_t {
    none,
    expiry,  ///< The same values were written again, with or over an expiry that had not passed.
    values,
  };

  /// Notes a key's visible siblings, and compares them with what was noted last.
  Difference note(BytesView key, const Record& record);
  /// All keys are about to be noted anew.
  void begin_listing();
  /// Compares the state with that before the listing. The first listing has no difference.
  Difference end_listing();

 private:
  /// Both hashes are 0 for an absent key.
  struct Digest {
    uint64_t siblings = 0;  ///< It changes with each write.
    uint64_t values = 0;
    WallTime expiry = WallTime::max();  ///< The earliest.
  };
  struct Summary {
    uint64_t siblings = 0, values = 0;  ///< The sums of the digests of all keys.
    uint64_t lasting = 0;  ///< The part of `siblings` that is of keys without an expiry.
    bool is_complete = true;
    WallTime first_expiry = WallTime::max();  ///< It is set when the state is replaced.
    WallTime last_write{};
  };
  static Digest digest_for(BytesView key, const Record& record);

  std::map<Hash128, Digest> digests_;  // By the key's hash.
  Summary now_;
  std::optional<Summary> before_;
  bool is_listing_ = true;
};

}  // namespace kv
