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
#include "libkv/frontend/range_snapshot.h"
#include "libkv/frontend/scan_cursor.h"

namespace kv {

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
  /// Returns the next records; none at the end. In place of the end it returns unavailable if some
  /// partitions were read without a copy that is known to be whole.
  virtual Result<std::vector<msg::KeyRecord>> next() = 0;
  /// Returns true if the keyspace had a time to live when the last records were read.
  bool has_ttl() const { return has_ttl_; }

 protected:
  bool has_ttl_ = false;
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

 private:
  Session& session_;
  std::optional<PendingPage> asked_;
  ScanCursor cursor_;
};

/// Reads the range at one moment. The session sets the request's keyspace and timeout.
Result<RangeSnapshot> read_range_snapshot(Session& session, SnapshotRequest request);

/// Counts the keys to come, and shows its progress on a terminal. `request` of the scan: keys_only.
Result<uint64_t> count_keys(Session& session, RecordPages& scan);

}  // namespace kv
