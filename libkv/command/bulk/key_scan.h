// The keys of a range, page by page: kv-scan prints and counts them, kv-dump dumps them, and
// kv-del --prefix deletes them.
// Not thread-safe.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "libkv/base/result.h"
#include "libkv/cli/message.h"
#include "libkv/command/session.h"

namespace kv {

/// The keys that satisfy all that is set.
struct ScanRange {
  std::optional<std::string> prefix;
  std::optional<std::string> from;  ///< Included.
  std::optional<std::string> to;    ///< Excluded.
};

/// The first key after all that begin with `prefix`; empty if there is none (all bytes are 0xff).
std::string after_prefix(std::string prefix);

/// The position of a scan between its pages. Pure.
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
  /// Not empty if some partitions were read without a copy that is known to be whole.
  std::string warning() const;

 private:
  msg::ClientScan request_;
  KeyspaceId keyspace_ = 0;  ///< As the first page had it; 0 from an older coordinator.
  uint32_t doubtful_ = 0;
  uint64_t left_;  ///< Keys that are still wanted; 0 at the end of the range, too.
};

class KeyScan {
 public:
  /// `request`: how to scan. Its keyspace, r, strict, reverse, keys_only and outlined hold. The
  /// session must outlive the scan.
  KeyScan(Session& session, const ScanRange& range, msg::ClientScan request,
          std::optional<uint64_t> keys_max = std::nullopt);

  /// A page of the next keys, in order; none at the end. Other requests of the session go on while
  /// it waits, and the cluster works on the page after this one while the caller uses it. Errors:
  /// those of ScanCursor::take().
  Result<std::vector<msg::KeyRecord>> next();

  /// Warns if some partitions were read without a copy that is known to be whole.
  void warn_if_doubtful(const Messages& messages) const;

 private:
  using Page = std::optional<msg::ScanDone>;
  void ask();
  msg::ScanDone wait_for_page();

  Session& session_;
  std::shared_ptr<Page> asked_;  ///< The session's client shares it until it is answered.
  Instant asked_at_{};
  const bool outlines_;
  ScanCursor cursor_;
};

/// Counts the keys to come, and shows its progress on a terminal. `request` of the scan: keys_only.
Result<uint64_t> count_keys(Session& session, KeyScan& scan);

}  // namespace kv
