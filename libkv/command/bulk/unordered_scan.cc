#include "libkv/command/bulk/unordered_scan.h"

#include <algorithm>
#include <utility>

#include "libkv/cli/units.h"

namespace kv {

namespace {

constexpr size_t kSpansAtOnce = 4;
constexpr uint64_t kSpanRecords = limits::scan_page_records_max / 2;

}  // namespace

Result<Segment> parse_segment(std::string_view text) {
  constexpr uint64_t kSegmentsMax = 65536;
  const size_t slash = std::min(text.find('/'), text.size());
  const uint64_t number = parse_number(text.substr(0, slash)).value_or(0);
  const uint64_t count = parse_number(text.substr(std::min(slash + 1, text.size()))).value_or(0);
  if (number >= 1 && number <= count && count <= kSegmentsMax) return Segment{number, count};
  return fail(ErrorKind::invalid,
              "--segment " + printable(text) +
                  ": needs I/N, such as 2/8, with I from 1 to N, and N at most " +
                  std::to_string(kSegmentsMax));
}

UnorderedScan::UnorderedScan(Session& session, const ScanRange& range, msg::ClientScan request,
                             Segment segment, std::optional<uint64_t> keys_max)
    : session_(session),
      whole_(range, std::move(request), keys_max),
      segment_(segment),
      left_(whole_.is_over() ? 0 : keys_max.value_or(UINT64_MAX)) {}

/// An empty span reaches no kv-node. Its reply tells the number of partitions and the keyspace's
/// id.
Status UnorderedScan::find_partitions() {
  ScanCursor probe = whole_.within({1, 1});
  msg::ClientScan request = probe.request();
  request.records_max = 1;
  const msg::ScanDone page = PendingPage(session_, std::move(request)).wait();
  KV_TRY(probe.take(page));
  whole_.expect_keyspace(page.keyspace);
  const auto boundary = [&](uint64_t segments) {
    return static_cast<uint32_t>(page.partitions * segments / segment_.count);
  };
  next_partition_ = std::max(boundary(segment_.number - 1), page.span.first);
  end_partition_ = std::min(boundary(segment_.number), page.span.end);
  return {};
}

void UnorderedScan::open_spans() {
  while (spans_.size() < kSpansAtOnce && next_partition_ < end_partition_) {
    const uint32_t end = std::min(next_partition_ + widths_.next(kSpanRecords), end_partition_);
    ScanCursor cursor = whole_.within({std::exchange(next_partition_, end), end});
    PendingPage page(session_, cursor.request());
    spans_.push_back({std::move(cursor), std::move(page)});
  }
  session_.client().turn(Duration::zero());
}

Result<std::vector<msg::KeyRecord>> UnorderedScan::next() {
  if (left_ > 0 && !std::exchange(has_begun_, true)) {
    KV_TRY(find_partitions());
    open_spans();
  }
  while (left_ > 0 && !spans_.empty()) {
    Span span = std::move(spans_.front());
    spans_.pop_front();
    msg::ScanDone page = span.page.wait();
    const uint32_t known_doubtful = span.cursor.doubtful();
    KV_TRY(span.cursor.take(page));
    has_ttl_ = page.has_ttl;
    doubtful_ += span.cursor.doubtful() - known_doubtful;
    span.records += page.records.size();
    if (page.records.size() > left_) page.records.resize(left_);
    left_ -= page.records.size();
    if (span.cursor.is_over()) {
      widths_.note_read(span.cursor.request().span.size(), span.records);
    } else if (left_ > 0) {
      span.page = PendingPage(session_, span.cursor.request());
      spans_.push_back(std::move(span));
    }
    if (left_ > 0) open_spans();
    if (!page.records.empty()) return std::move(page.records);
  }
  if (doubtful_ > 0) return fail(ErrorKind::unavailable, doubtful_text(doubtful_));
  return std::vector<msg::KeyRecord>();
}

}  // namespace kv
