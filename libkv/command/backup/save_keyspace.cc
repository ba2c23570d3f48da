#include "libkv/command/backup/save_keyspace.h"

#include <algorithm>
#include <map>
#include <utility>

#include "libkv/cli/units.h"
#include "libkv/client/transaction_chase.h"
#include "libkv/command/backup/backup_chain.h"
#include "libkv/command/backup/changed_keys.h"
#include "libkv/model/token.h"

namespace kv {

namespace {

constexpr size_t kCorrectionBytesMax = 32U << 20;
constexpr size_t kCorrectionOverheadBytes = 256;
/// More files of corrections are merged into one, which bounds the open files.
constexpr size_t kCorrectionFilesMax = 32;

/// Counts the keys that pass through it.
class CountedKeys final : public KeySource {
 public:
  explicit CountedKeys(KeySource& source) : source_(source) {}
  Result<std::optional<DumpedKey>> next() override {
    KV_ASSIGN(auto key, source_.next());
    count_ += key ? 1 : 0;
    return key;
  }
  uint64_t count() const { return count_; }

 private:
  KeySource& source_;
  uint64_t count_ = 0;
};

Status write_differences(KeySource& earlier, KeySource& later, DumpWriter& writer) {
  for (KeyComparison comparison(earlier, later);;) {
    KV_ASSIGN(auto key, comparison.next());
    if (!key) return writer.finish();
    if (key->live != key->saved) KV_TRY(writer.write(std::move(key->live)));
  }
}

class KeyspaceSave {
 public:
  KeyspaceSave(Session& session, SaveFiles& files, const SaveRequest& request)
      : session_(session), files_(files), request_(request) {
    if (request.keyspace.kind == KeyspaceKind::cp)
      chase_.emplace(ChaseSettings{request.keyspace.name, session.settings().timeout},
                     system_entropy() | 1);
  }
  ~KeyspaceSave() {
    for (const std::string& path : temporary_) files_.remove_temporary(path);
  }
  KeyspaceSave(const KeyspaceSave&) = delete;
  KeyspaceSave& operator=(const KeyspaceSave&) = delete;

  Result<SavedFile> save(BackupStore& store) {
    KV_TRY(read_all());
    if (!later_files_.empty()) KV_TRY(merge_files(store));
    return result();
  }

  Result<ReadKeyspace> read() {
    KV_TRY(read_all());
    KV_ASSIGN(auto keys, open_all_files(request_.path));
    return ReadKeyspace{result(), std::move(keys)};
  }

 private:
  using WriteKeys = std::function<Status(DumpWriter&)>;

  Status read_all() {
    KV_TRY(chase_until_scan());
    KV_TRY(scan_all());
    scanned_at_ = now();
    for (;;) {
      // The chase needs a majority, too, and would wait for it for a minute.
      if (chase_ && !saved_.gap.empty()) {
        saved_.why_torn = "too few replicas could be read";
        chase_.reset();
      }
      tell_chase([this](ChaseActions* actions) { chase_->on_scanned(now(), actions); });
      KV_TRY(chase_until_scan());
      KV_TRY(write_corrections());
      later_files_.insert(later_files_.end(), correction_files_.begin(), correction_files_.end());
      correction_files_.clear();
      if (!chase_) return {};
      KV_TRY(scan_again());
    }
  }

  SavedFile result() {
    if (is_delta()) saved_.summary += "; " + std::to_string(written_keys_) + " changed";
    if (corrected_keys_ > 0)
      saved_.summary += "; " + std::to_string(corrected_keys_) +
                        " read again for transactions in " + took_text(now() - scanned_at_);
    return saved_;
  }

  Instant now() { return session_.clock().now(); }
  bool is_delta() const { return !request_.earlier_files.empty(); }

  Result<std::string> new_temporary() {
    KV_ASSIGN(std::string path, files_.temporary_path());
    return temporary_.emplace_back(std::move(path));
  }

  Status write_result(const WriteKeys& write) {
    return files_.write_file(request_.path, [&](ByteSink& sink) -> Status {
      DumpWriter writer(sink, is_delta() ? DumpKind::delta : DumpKind::full);
      KV_TRY(write(writer));
      saved_.checksum = writer.checksum();
      written_keys_ = writer.counts().keys;
      return {};
    });
  }

  Result<std::string> write_temporary(const WriteKeys& write) {
    KV_ASSIGN(std::string path, new_temporary());
    KV_TRY(files_.write_file(path, [&](ByteSink& sink) {
      DumpWriter writer(sink, DumpKind::delta);
      return write(writer);
    }));
    return path;
  }

  /// Returns the keys as they were read so far. `first` is the file of the first scan.
  Result<std::unique_ptr<KeySource>> open_all_files(const std::string& first) const {
    std::vector<std::string> paths = request_.earlier_files;
    paths.push_back(first);
    paths.insert(paths.end(), later_files_.begin(), later_files_.end());
    return open_chain(paths, DumpKind::full);
  }

  // Scans.

  LiveScanOptions scan_options(std::vector<PartitionId> partitions) {
    LiveScanOptions options = request_.scan;
    options.partitions = std::move(partitions);
    options.meanwhile = [this] { return advance_chase(); };
    return options;
  }

  void note_coverage(const MergedScan& scan) {
    if (saved_.gap.empty()) saved_.gap = scan.gap();
  }

  Status scan_all() {
    LiveKeys live(session_, scan_options({}));
    if (is_delta()) {
      KV_ASSIGN(const auto earlier, open_chain(request_.earlier_files, DumpKind::full));
      ChangedKeys changed(session_, *earlier, live);
      KV_TRY(write_result([&](DumpWriter& writer) { return writer.write_all(changed); }));
      saved_.keys = changed.live_keys();
    } else {
      KV_TRY(write_result([&](DumpWriter& writer) { return writer.write_all(live); }));
      saved_.keys = live.keys();
    }
    note_coverage(live.scan());
    saved_.summary = live.summary();
    to_scan_.reset();
    return {};
  }

  Status scan_again() {
    const std::vector<PartitionId> partitions = std::exchange(to_scan_, {}).value();
    LiveKeys live(session_, scan_options(partitions));
    KV_ASSIGN(const auto known, open_all_files(request_.path));
    ChangedKeys changed(session_, *known, live, [&](BytesView key) {
      return std::ranges::binary_search(
          partitions, partition_of(request_.keyspace, key, request_.partition_bits));
    });
    KV_ASSIGN(std::string path,
              write_temporary([&](DumpWriter& writer) { return writer.write_all(changed); }));
    note_coverage(live.scan());
    later_files_.push_back(std::move(path));
    return compact(&later_files_);
  }

  Status merge_files(BackupStore& store) {
    KV_ASSIGN(const std::string first, new_temporary());
    KV_TRY(store.rename(request_.path, first));
    KV_ASSIGN(const auto all, open_all_files(first));
    CountedKeys counted(*all);
    KV_ASSIGN(const auto earlier, open_chain(request_.earlier_files, DumpKind::full));
    KV_TRY(write_result(
        [&](DumpWriter& writer) { return write_differences(*earlier, counted, writer); }));
    saved_.keys = counted.count();
    return {};
  }

  // The chase.

  template <typename Event>
  void tell_chase(const Event& event) {
    if (!chase_) return;
    ChaseActions actions;
    event(&actions);
    for (auto& [number, message] : actions.requests)
      session_.client().start(std::move(message),
                              [replies = replies_, id = number](ClientReply got) {
                                replies->emplace_back(id, std::move(got));
                              });
    for (const msg::KeyRecord& found : actions.records) {
      // The chase follows the transactions of the whole keyspace.
      if (request_.scan.prefix && !found.key.view().starts_with(*request_.scan.prefix)) continue;
      DumpedKey& key = corrections_[std::string(found.key.view())];
      corrected_keys_ += key.key.empty() ? 1 : 0;
      correction_bytes_ -= key.key.empty() ? 0 : kCorrectionOverheadBytes + key.bytes();
      key = own_copy(dumped_key_of(found.key, found.record));
      correction_bytes_ += kCorrectionOverheadBytes + key.bytes();
    }
    if (actions.scan) to_scan_ = std::move(actions.scan);
    if (!actions.end) return;
    saved_.why_torn = std::move(*actions.end);
    chase_.reset();
    // The last request ends the pause of transactions.
    session_.client().turn(Duration::zero());
  }

  Status advance_chase() {
    for (auto& reply : std::exchange(*replies_, {}))
      tell_chase([&](ChaseActions* actions) {
        chase_->on_reply(reply.first, std::move(reply.second), now(), actions);
      });
    tell_chase([this](ChaseActions* actions) { chase_->on_tick(now(), actions); });
    return correction_bytes_ > kCorrectionBytesMax ? write_corrections() : Status();
  }

  /// Returns when the chase asks for a scan, or has ended.
  Status chase_until_scan() {
    for (;;) {
      KV_TRY(advance_chase());
      if (!chase_ || to_scan_) return {};
      const Instant time = now();
      session_.client().turn(std::clamp(chase_->next_wake(), time, time + 100ms) - time);
    }
  }

  Status write_corrections() {
    if (corrections_.empty()) return {};
    KV_ASSIGN(std::string path, write_temporary([this](DumpWriter& writer) -> Status {
                for (auto& [name, key] : corrections_) KV_TRY(writer.write(std::move(key)));
                return writer.finish();
              }));
    corrections_.clear();
    correction_bytes_ = 0;
    correction_files_.push_back(std::move(path));
    return compact(&correction_files_);
  }

  Status compact(std::vector<std::string>* deltas) {
    if (deltas->size() <= kCorrectionFilesMax) return {};
    KV_ASSIGN(std::string merged, write_temporary([&](DumpWriter& writer) -> Status {
                KV_ASSIGN(const auto keys, open_chain(*deltas, DumpKind::delta));
                return writer.write_all(*keys);
              }));
    for (const std::string& path : std::exchange(*deltas, {std::move(merged)}))
      files_.remove_temporary(path);
    return {};
  }

  Session& session_;
  SaveFiles& files_;
  const SaveRequest& request_;
  SavedFile saved_;
  uint64_t written_keys_ = 0, corrected_keys_ = 0;
  Instant scanned_at_{};
  std::vector<std::string> temporary_;

  std::optional<TransactionChase> chase_;  // Empty once it has ended.
  /// The client shares it, because a request may outlive this object.
  const std::shared_ptr<std::vector<std::pair<uint64_t, ClientReply>>> replies_ =
      std::make_shared<std::vector<std::pair<uint64_t, ClientReply>>>();
  std::optional<std::vector<PartitionId>> to_scan_;
  // Each of these three overrides the first scan and the ones before it.
  std::vector<std::string> later_files_;
  std::vector<std::string> correction_files_;  // Since the present scan began.
  std::map<std::string, DumpedKey> corrections_;
  size_t correction_bytes_ = 0;
};

}  // namespace

Result<SavedFile> save_keyspace(Session& session, BackupStore& store, const SaveRequest& request) {
  return KeyspaceSave(session, store, request).save(store);
}

Result<ReadKeyspace> read_keyspace(Session& session, SaveFiles& files, const Keyspace& keyspace,
                                   unsigned partition_bits, const LiveScanOptions& scan) {
  KV_ASSIGN(const std::string path, files.temporary_path());
  const SaveRequest request{keyspace, partition_bits, {}, path, scan};
  Result<ReadKeyspace> read = KeyspaceSave(session, files, request).read();
  files.remove_temporary(path);
  return read;
}

}  // namespace kv
