#include "libkv/frontend/scan_cursor.h"

#include <algorithm>
#include <utility>

#include "libkv/base/limits.h"
#include "libkv/frontend/answers.h"

namespace kv {

std::string doubtful_text(uint64_t partitions) {
  return std::to_string(partitions) + (partitions == 1 ? " partition was" : " partitions were") +
         " read from replicas that have lost data or are not yet confirmed after a restart, or "
         "with transactions that cannot be settled: keys may be missing or old (see kv-status)";
}

ScanCursor::ScanCursor(const ScanRange& range, msg::ClientScan request,
                       std::optional<uint64_t> keys_max)
    : request_(std::move(request)), left_(keys_max.value_or(~uint64_t{0})) {
  request_.from = range.from.value_or("");
  request_.to = range.to.value_or("");
  if (range.prefix) {
    request_.from = std::max(request_.from, *range.prefix);
    const std::string end = after_prefix(*range.prefix);
    if (!end.empty()) request_.to = request_.to.empty() ? end : std::min(request_.to, end);
  }
  // An empty `to` in a request means that there is no end.
  const bool ends_before_all = range.to && range.to->empty();
  if (ends_before_all || (!request_.to.empty() && request_.from >= request_.to)) left_ = 0;
}

msg::ClientScan ScanCursor::request() const {
  msg::ClientScan request = request_;
  request.records_max =
      static_cast<uint32_t>(std::min<uint64_t>(left_, limits::scan_page_records_max));
  return request;
}

Status ScanCursor::take(const msg::ScanDone& page) {
  if (page.answer != Answer::ok) return fail(error_of_read(page.answer, page.detail));
  if (page.keyspace != 0 && keyspace_ != 0 && page.keyspace != keyspace_)
    return fail(ErrorKind::unavailable, "keyspace " + request_.keyspace +
                                            " was emptied or recreated during the scan, so the "
                                            "result is incomplete: run the command again");
  if (page.keyspace != 0) keyspace_ = page.keyspace;
  doubtful_ = std::max(doubtful_, page.doubtful);
  left_ = page.more ? left_ - std::min<uint64_t>(left_, page.records.size()) : 0;
  (request_.reverse ? request_.to : request_.from) = page.next;
  return {};
}

ScanCursor ScanCursor::within(PartitionSpan span) const {
  ScanCursor part = *this;
  part.request_.span = span;
  return part;
}

ScanCursor ScanCursor::from(std::string key) const {
  ScanCursor rest = *this;
  rest.request_.from = std::move(key);
  if (!request_.to.empty() && rest.request_.from >= request_.to) rest.left_ = 0;
  return rest;
}

}  // namespace kv
