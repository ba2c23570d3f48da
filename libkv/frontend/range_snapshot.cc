#include "libkv/frontend/range_snapshot.h"

#include <algorithm>
#include <map>
#include <utility>

#include "libkv/base/limits.h"
#include "libkv/base/planted.h"
#include "libkv/cli/units.h"
#include "libkv/frontend/answers.h"
#include "libkv/model/register.h"

namespace kv {

namespace {

class SnapshotReader {
 public:
  SnapshotReader(SnapshotRequest request, std::function<Task<ClientReply>(ClientMessage)> ask)
      : request_(std::move(request)), ask_(std::move(ask)) {}

  Task<Result<RangeSnapshot>> run(std::function<Instant()> now) {
    // A scan of a large range may take longer than the timeout.
    constexpr int kAttemptsMin = 4;
    if (const auto read = co_await scan(Reads::values); !read) co_return fail(read.error());
    const Instant deadline = now() + request_.timeout;
    for (int attempt = 0; attempt < kAttemptsMin || now() < deadline; ++attempt) {
      const Result<bool> has_moment = co_await read_busy_keys();
      if (!has_moment) co_return fail(has_moment.error());
      const Result<bool> is_same = co_await scan(*has_moment ? Reads::versions : Reads::values);
      if (!is_same) co_return fail(is_same.error());
      if (*has_moment && *is_same) co_return result();
    }
    co_return fail(ErrorKind::unavailable,
                   "the range or the cluster map kept changing until the timeout: read a smaller "
                   "range, or raise the timeout");
  }

 private:
  enum class Reads : uint8_t { values, versions };
  struct Entry {
    // These two are from the scan of values, or from the last transaction.
    std::optional<Sibling> value;
    std::optional<Version> version;
    bool is_busy = false;
    unsigned scan = 0;  ///< The last one that has listed the key.
  };
  using Entries = std::map<std::string, Entry, std::less<>>;

  /// An entry, and the record that is made of it in the end.
  static constexpr size_t kKeyOverheadBytes =
      sizeof(Entries::value_type) + sizeof(msg::KeyRecord) + sizeof(Sibling) + 64;

  /// A scan of values replaces all entries. One of versions makes the keys busy that have changed,
  /// and returns true if all others are known to be as before.
  Task<Result<bool>> scan(Reads reads) {
    if (reads == Reads::values) {
      entries_.clear();
      bytes_ = busy_keys_ = 0;
    }
    msg::ClientScan pages;
    pages.keyspace = request_.keyspace;
    pages.time_left = request_.timeout;
    pages.keys_only = request_.keys_only || reads == Reads::versions;
    pages.is_agreed = true;
    pages.reply_bytes_max = request_.bytes_max;
    ScanCursor cursor(request_.range, std::move(pages));
    cursor.expect_keyspace(keyspace_);
    const Epoch epoch_before = epoch_;
    const size_t busy_before = busy_keys_;
    for (++scans_; !cursor.is_over();) {
      msg::ClientScan next = cursor.request();
      next.records_max = static_cast<uint32_t>(
          std::min<size_t>(next.records_max, request_.bytes_max / kKeyOverheadBytes + 1));
      const auto page = std::get<msg::ScanDone>(co_await ask_(std::move(next)));
      if (page.answer == Answer::too_large) co_return too_large();
      if (const Status taken = cursor.take(page); !taken) co_return fail(taken.error());
      if (page.newest_epoch == 0)
        co_return fail(ErrorKind::invalid,
                       "snapshots need release 0.8 on all members: finish the upgrade first");
      keyspace_ = page.keyspace;
      has_ttl_ = page.has_ttl;
      epoch_ = std::max(epoch_, page.newest_epoch);
      for (const msg::KeyRecord& row : page.records) take_listed(row, reads);
      if (bytes_ > request_.bytes_max) co_return too_large();
    }
    // Without a value, such a key has only lost its tombstone to a purge.
    for (auto& [key, entry] : entries_)
      if (entry.scan != scans_ && entry.value) make_busy(&entry);
    co_return busy_keys_ == busy_before &&
        (epoch_ == epoch_before || KV_PLANTED(snapshot_ignores_purges));
  }

  void take_listed(const msg::KeyRecord& row, Reads reads) {
    if (row.record.siblings.empty() && KV_PLANTED(snapshot_ignores_deleted_keys)) return;
    const auto [found, is_new] = entries_.try_emplace(std::string(row.key.view()));
    if (is_new) bytes_ += kKeyOverheadBytes + 2 * row.key.size();
    Entry& entry = found->second;
    entry.scan = scans_;
    if (reads == Reads::values) return set(row.record, &entry);
    if (entry.version != version_in(row.record.context)) make_busy(&entry);
  }

  /// Returns false if they are too many, or their values too large, for a transaction.
  Task<Result<bool>> read_busy_keys() {
    if (busy_keys_ == 0) co_return true;
    if (busy_keys_ > limits::transaction_keys_max) co_return false;
    msg::ClientTxn txn;
    txn.keyspace = request_.keyspace;
    txn.time_left = request_.timeout;
    // It changes nothing, so a backup need not follow its locks.
    txn.is_batch = true;
    const auto action = request_.keys_only ? msg::TxnAction::probe : msg::TxnAction::read;
    for (const auto& [key, entry] : entries_)
      if (entry.is_busy) txn.keys.push_back({SharedBytes::copy_of(key), action});
    const auto done = std::get<msg::PutDone>(co_await ask_(std::move(txn)));
    if (done.answer == Answer::invalid) co_return false;
    if (done.answer != Answer::ok)
      co_return fail(error_of_read(
          done.answer == Answer::unknown ? Answer::unavailable : done.answer, done.detail));
    for (const msg::KeyRecord& row : done.records)
      set(row.record, &entries_[std::string(row.key.view())]);
    co_return true;
  }

  void set(const Record& record, Entry* entry) {
    bytes_ -= entry->value ? entry->value->value.size() : 0;
    bytes_ += record.value_bytes();
    entry->version = version_in(record.context);
    entry->value.reset();
    if (record.siblings.empty()) return;
    // A view would keep its whole frame in memory.
    entry->value.emplace(record.siblings[0]).value =
        SharedBytes::copy_of(record.siblings[0].value.view());
  }

  void make_busy(Entry* entry) { busy_keys_ += std::exchange(entry->is_busy, true) ? 0 : 1; }

  std::unexpected<Error> too_large() const {
    return fail(ErrorKind::invalid,
                "the range is over the limit of " + format_size(request_.bytes_max) +
                    " for a snapshot: read a smaller one",
                ErrorCode::snapshot_too_large);
  }

  RangeSnapshot result() {
    RangeSnapshot snapshot{{}, has_ttl_};
    for (auto& [key, entry] : entries_) {
      if (!entry.value) continue;
      Record& record = snapshot.records.emplace_back(SharedBytes::copy_of(key)).record;
      record.kind = RecordKind::linearizable;
      record.context = context_of(entry.version.value_or(Version()));
      record.siblings.push_back(std::move(*entry.value));
    }
    if (request_.reverse) std::ranges::reverse(snapshot.records);
    if (request_.limit && *request_.limit < snapshot.records.size())
      snapshot.records.resize(*request_.limit);
    return snapshot;
  }

  const SnapshotRequest request_;
  const std::function<Task<ClientReply>(ClientMessage)> ask_;
  Entries entries_;
  size_t bytes_ = 0, busy_keys_ = 0;
  unsigned scans_ = 0;
  Epoch epoch_ = 0;  // The newest that any scan has met.
  KeyspaceId keyspace_ = 0;
  bool has_ttl_ = false;
};

Task<ClientReply> finished_task(ClientReply reply) {
  co_return reply;
}

}  // namespace

Task<Result<RangeSnapshot>> read_range_snapshot(SnapshotRequest request,
                                                std::function<Task<ClientReply>(ClientMessage)> ask,
                                                std::function<Instant()> now) {
  SnapshotReader reader(std::move(request), std::move(ask));
  co_return co_await reader.run(std::move(now));
}

Result<RangeSnapshot> wait_for_snapshot(SnapshotRequest request,
                                        const std::function<ClientReply(ClientMessage)>& ask,
                                        std::function<Instant()> now) {
  const auto ask_at_once = [&ask](ClientMessage message) {
    return finished_task(ask(std::move(message)));
  };
  return read_range_snapshot(std::move(request), ask_at_once, std::move(now)).take();
}

}  // namespace kv
