// Reads many keys in order, about as fast as an unordered scan. A page of a plain ordered scan
// seeks in every partition, and takes a few keys from each. This reads each partition as a stream
// of its own, in long runs, and merges the streams here.
//
//   partition 0   a  d  …  ┐
//   partition 1   b  f  …  ├─▶  a  b  c  d  f  …
//   partition 2   c  e  …  ┘
//
// Memory is bounded: with many partitions or large values, a stream covers several partitions. The
// first page is a plain one, so a small range needs one request.
//
// Not thread-safe.
#pragma once

#include <deque>
#include <functional>
#include <list>
#include <optional>
#include <string>
#include <vector>

#include "libkv/command/bulk/key_scan.h"

namespace kv {

class MergedScan {
 public:
  struct Row {
    msg::KeyRecord found;
    bool is_outlined = false;
  };
  struct Options {
    ScanRange range;
    /// If not empty, the streams without any of these partitions are left out. Sorted.
    std::vector<PartitionId> partitions = {};
    /// It is called many times a second, after the client has had a turn. An error ends the scan.
    std::function<Status()> meanwhile = {};
    /// If a page cannot be complete, the scan goes on with one replica of each partition.
    bool reads_what_is_left = false;
  };

  /// `request` says how to scan. It must ask for a check of coverage, and must not be in reverse.
  /// The session must outlive the scan.
  MergedScan(Session& session, const msg::ClientScan& request, Options options);

  /// Returns the next key, or nothing at the end. Errors: those of ScanCursor::take(); invalid if a
  /// coordinator has not checked a page's coverage.
  Result<std::optional<Row>> next();
  /// Sets whether the pages that are not asked for yet have outlines in place of values.
  void set_outlined(bool outlined) { outlined_ = outlined; }
  /// Lets the session's requests advance, and waits for them for at most `limit`.
  Status turn(Duration limit);
  /// Reads one key again, with its values. Returns nothing if it is absent.
  Result<std::optional<msg::KeyRecord>> read_key(BytesView key);
  void warn_if_doubtful(const Messages& messages) const;
  /// Returns why the pages so far may lack acknowledged writes, or an empty string.
  const std::string& gap() const { return gap_; }

 private:
  struct Page {
    std::vector<msg::KeyRecord> records;
    bool is_outlined = false;
    size_t bytes = 0;
  };
  struct Stream {
    ScanCursor cursor;
    double share = 1;  ///< Of a whole page, for its next request.
    std::deque<Page> pages = {};
    size_t position = 0;    ///< In the first page.
    bool is_asked = false;  ///< It is in `wanted_` or `asked_`.

    BytesView head() const { return pages.front().records[position].key.view(); }
  };

  struct AskedPage {
    size_t stream = 0;
    bool has_own_quorum = false;
    PendingPage page;
  };

  AskedPage ask(size_t stream, msg::ClientScan request);
  bool lowers_quorum(const AskedPage& asked, const msg::ScanDone& done);
  Status note_coverage(const msg::ScanDone& done);
  void open_streams(size_t count);
  size_t fitting_streams() const;
  size_t page_records(bool outlined) const;
  void want_page(size_t index);
  void ask_for_pages();
  Status take_pages();
  void keep_page(Stream& stream, msg::ScanDone done);
  void adjust_streams();
  Status fill_streams();

  Session& session_;
  const Options options_;
  ScanCursor whole_;  // Each stream's cursor begins as a copy of it.
  bool outlined_;
  PartitionSpan span_;  // Of the whole range. Unset until a page has told it.
  size_t stream_count_ = 1, next_stream_count_ = 1;
  bool has_lowered_quorum_ = false;
  std::string gap_;
  uint64_t bytes_since_opening_ = 0;
  SharedBytes last_key_;  // The last one that was returned.
  uint64_t rows_ = 0, doubtful_ = 0, streams_doubtful_ = 0;

  std::vector<Stream> streams_;
  /// The streams that have a record, each after its key. The smallest is on top.
  std::vector<std::pair<BytesView, size_t>> heap_;
  std::vector<size_t> empty_;  // The other streams, unless they have ended.
  std::deque<size_t> wanted_;
  std::list<AskedPage> asked_;
  size_t held_bytes_ = 0, largest_page_bytes_ = 0;
  double mean_value_bytes_ = 0;
};

}  // namespace kv
