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
#include "libkv/model/key_groups.h"

namespace kv {

/// The keys that satisfy all that is set.
struct ScanRange {
  std::optional<std::string> prefix;
  std::optional<std::string> from;  ///< Included.
  std::optional<std::string> to;    ///< Excluded.
};

/// Says that so many partitions were read without a copy that is known to be whole.
std::string doubtful_text(uint64_t partitions);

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
  KeyspaceId keyspace_ = 0;  ///< As the first page had it; 0 from an older coordinator.
  uint32_t doubtful_ = 0;
  uint64_t left_;  ///< Keys that are still wanted; 0 at the end of the range, too.
};

/// A page that was asked for ahead of its use.
class PendingPage {
 public:
  /// The session must outlive it.
  PendingPage(Session& session, msg::ClientScan request);
  /// Returns true if wait() would return at once.
  bool is_ready() const { return page_->has_value(); }
  /// Other requests of the session go on meanwhile. Call it once.
  msg::ScanDone wait();

 private:
  Session* session_;
  /// The client shares it until it is answered.
  std::shared_ptr<std::optional<msg::ScanDone>> page_;
};

class RecordPages {
 public:
  virtual ~RecordPages() = default;
  /// Returns the next records; none at the end.
  virtual Result<std::vector<msg::KeyRecord>> next() = 0;
  /// Warns if some partitions were read without a copy that is known to be whole.
  virtual void warn_if_doubtful(const Messages& messages) const = 0;
};

class KeyScan final : public RecordPages {
 public:
  /// `request`: how to scan. Its keyspace, r, strict, reverse, keys_only and outlined hold. The
  /// session must outlive the scan.
  KeyScan(Session& session, const ScanRange& range, msg::ClientScan request,
          std::optional<uint64_t> keys_max = std::nullopt);

  /// A page of the next keys, in order; none at the end. Other requests of the session go on while
  /// it waits, and the cluster works on the page after this one while the caller uses it. Errors:
  /// those of ScanCursor::take().
  Result<std::vector<msg::KeyRecord>> next() override;
  void warn_if_doubtful(const Messages& messages) const override;

 private:
  Session& session_;
  std::optional<PendingPage> asked_;
  const bool outlines_;
  ScanCursor cursor_;
};

/// Counts the keys to come, and shows its progress on a terminal. `request` of the scan: keys_only.
Result<uint64_t> count_keys(Session& session, RecordPages& scan);

}  // namespace kv
