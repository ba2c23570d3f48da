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
  /// Notes a key's visible siblings. Returns false if they are known to be what was noted last.
  bool note(BytesView key, const Record& record);
  /// All keys are about to be noted anew.
  void begin_listing();
  /// Returns true if the state may differ from that before the listing. False after the first.
  bool end_listing();

 private:
  struct Summary {
    uint64_t sum = 0;  ///< Of the digests of all keys.
    bool is_complete = true;
  };
  std::map<Hash128, uint64_t> digests_;  // By the key's hash. 0 stands for an absent key.
  Summary now_;
  std::optional<Summary> before_;
  bool is_listing_ = true;
};

}  // namespace kv
