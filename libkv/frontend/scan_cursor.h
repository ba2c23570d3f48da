// The position of a scan between its pages. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "libkv/base/result.h"
#include "libkv/model/key_groups.h"
#include "libkv/protocol/messages/client_messages.h"

namespace kv {

/// The keys that satisfy all that is set.
struct ScanRange {
  std::optional<std::string> prefix;
  std::optional<std::string> from;  ///< Included.
  std::optional<std::string> to;    ///< Excluded.
};

/// Says that so many partitions were read without a copy that is known to be whole.
std::string doubtful_text(uint64_t partitions);

class ScanCursor {
 public:
  /// `request` says how to scan; its range is replaced.
  ScanCursor(const ScanRange& range, msg::ClientScan request,
             std::optional<uint64_t> keys_max = std::nullopt);

  bool is_over() const { return left_ == 0; }
  /// Returns the request for the next page.
  msg::ClientScan request() const;
  /// Moves behind the page. Errors: as answers.h has them; unavailable, if the keyspace was emptied
  /// since the first page.
  Status take(const msg::ScanDone& page);
  /// How many partitions were read without a copy that is known to be whole.
  uint32_t doubtful() const { return doubtful_; }

  /// Returns a copy that reads only these partitions.
  ScanCursor within(PartitionSpan span) const;
  /// Returns a copy that continues at this key. REQUIRES: it does not read in reverse.
  ScanCursor from(std::string key) const;
  /// Pages fail from now on unless the keyspace has this id.
  void expect_keyspace(KeyspaceId id) { keyspace_ = id; }

 private:
  msg::ClientScan request_;
  KeyspaceId keyspace_ = 0;  ///< As the first page had it.
  uint32_t doubtful_ = 0;
  uint64_t left_;  ///< Keys that are still wanted; 0 at the end of the range, too.
};

}  // namespace kv
