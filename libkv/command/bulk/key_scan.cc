#include "libkv/command/bulk/key_scan.h"

#include <utility>

#include "libkv/cli/progress.h"

namespace kv {

PendingPage::PendingPage(Session& session, msg::ClientScan request)
    : session_(&session), page_(std::make_shared<std::optional<msg::ScanDone>>()) {
  session_->client().start(std::move(request), [page = page_](ClientReply got) {
    *page = std::get<msg::ScanDone>(std::move(got));
  });
}

msg::ScanDone PendingPage::wait() {
  while (!is_ready()) session_->client().turn(1s);
  return std::move(**page_);
}

KeyScan::KeyScan(Session& session, const ScanRange& range, msg::ClientScan request,
                 std::optional<uint64_t> keys_max)
    : session_(session), cursor_(range, std::move(request), keys_max) {}

Result<std::vector<msg::KeyRecord>> KeyScan::next() {
  while (!cursor_.is_over()) {
    msg::ScanDone page = asked_ ? asked_->wait() : PendingPage(session_, cursor_.request()).wait();
    asked_.reset();
    KV_TRY(cursor_.take(page));
    has_ttl_ = page.has_ttl;
    if (!cursor_.is_over()) {
      asked_.emplace(session_, cursor_.request());
      session_.client().turn(Duration::zero());
    }
    // A page may have met nothing but tombstones.
    if (page.records.empty()) continue;
    return std::move(page.records);
  }
  if (cursor_.doubtful() > 0)
    return fail(ErrorKind::unavailable, doubtful_text(cursor_.doubtful()));
  return std::vector<msg::KeyRecord>();
}

Result<RangeSnapshot> read_range_snapshot(Session& session, SnapshotRequest request) {
  request.keyspace = session.settings().keyspace;
  request.timeout = session.settings().timeout;
  const auto ask = [&session](ClientMessage message) -> ClientReply {
    if (auto* txn = std::get_if<msg::ClientTxn>(&message))
      return session.client().transact(std::move(*txn));
    return PendingPage(session, std::get<msg::ClientScan>(std::move(message))).wait();
  };
  return wait_for_snapshot(std::move(request), ask, [&session] { return session.clock().now(); });
}

Result<uint64_t> count_keys(Session& session, RecordPages& scan) {
  Progress progress;
  uint64_t count = 0;
  while (true) {
    KV_ASSIGN(const auto page, scan.next());
    if (page.empty()) return count;
    count += page.size();
    const Instant now = session.clock().now();
    if (progress.is_due(now)) progress.show("counted " + std::to_string(count), now);
  }
}

}  // namespace kv
