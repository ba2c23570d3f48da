#include "libkv/storage/log/log_recovery.h"

#include <algorithm>
#include <utility>

#include "libkv/base/planted.h"
#include "libkv/storage/file_names.h"
#include "libkv/storage/log/log_chain.h"
#include "libkv/storage/log/log_scan.h"
#include "libkv/storage/log/wanted_segments.h"

namespace kv {

Result<std::vector<uint64_t>> read_around(File& file, std::span<char> bytes) {
  std::vector<uint64_t> bad;
  for (size_t offset = 0; offset < bytes.size(); offset += kLogPieceBytes) {
    const auto piece = bytes.subspan(offset, std::min(kLogPieceBytes, bytes.size() - offset));
    const Result<size_t> read = file.read_at(offset, piece);
    if (read) continue;
    if (read.error().code != ErrorCode::bad_medium) return fail(read.error());
    std::fill(piece.begin(), piece.end(), '\0');
    bad.push_back(offset);
  }
  return bad;
}

namespace {

/// Writes the first `bytes` of a file again, but for its bad pieces.
Status write_around(File& file, BytesView bytes, const std::vector<uint64_t>& bad) {
  uint64_t from = 0;
  for (const uint64_t offset : bad) {
    if (offset >= bytes.size()) break;
    KV_TRY(file.write_at(from, bytes.substr(from, offset - from)));
    from = std::min<uint64_t>(offset + kLogPieceBytes, bytes.size());
  }
  return file.write_at(from, bytes.substr(from));
}

class LogRecoverer {
 public:
  using Apply = std::function<void(const RecoveredSegment&)>;

  LogRecoverer(FileSystem& files, const LogRecoveryOptions& options, const Apply& apply)
      : files_(files),
        options_(options),
        apply_(apply),
        chain_(options.directory, options.flushed,
               [this](const LogRecord& record) { segment_.records.push_back(record); }) {}

  Result<LogRecovery> run() {
    KV_ASSIGN(const std::vector<LogSegmentFile> segments, list_segments());
    KV_ASSIGN(const size_t wanted,
              first_wanted_segment(files_, segments, options_.secret, options_.flushed));
    for (size_t i = 0; i < segments.size(); ++i)
      KV_TRY(i < wanted ? pass_over(segments[i]) : read_segment(segments, i));
    for (const LogCut& cut : options_.cuts)
      if (cut.reports_damage(options_.flushed))
        chain_.note_damage_before(path_of(cut.segment), cut.end_offset);
    chain_.end(options_.known_durable);
    found_.last_sequence = chain_.last_sequence();
    found_.torn_tail = chain_.torn_tail();
    found_.corruption = chain_.corruption();
    found_.corruption.insert(found_.corruption.end(), unreadable_.begin(), unreadable_.end());
    found_.cuts = next_cuts(segments);
    // Nor is the number of a segment taken again that is gone, for which there is a cut.
    for (const uint64_t number : {segments.empty() ? 0 : segments.back().number,
                                  options_.cuts.empty() ? 0 : options_.cuts.back().segment})
      found_.next_number = std::max(found_.next_number, number + 1);
    return std::move(found_);
  }

 private:
  Result<std::vector<LogSegmentFile>> list_segments() {
    std::vector<LogSegmentFile> segments;
    KV_ASSIGN(const auto names, files_.list(options_.directory));
    for (const std::string& name : names) {
      if (const auto number = numbered_file(name, ".log"))
        segments.push_back({options_.directory + "/" + log_file_name(*number), *number});
      // A spare holds nothing and may be incomplete.
      if (numbered_file(name, ".spare")) KV_TRY(files_.remove(options_.directory + "/" + name));
    }
    std::sort(segments.begin(), segments.end(),
              [](const auto& a, const auto& b) { return a.number < b.number; });
    return segments;
  }

  Status pass_over(const LogSegmentFile& segment) {
    KV_ASSIGN(auto file, files_.open(segment.path, OpenMode::read));
    KV_ASSIGN(const uint64_t size, file->size());
    found_.segments.push_back({segment.path, options_.flushed, size});
    return {};
  }

  Status read_segment(const std::vector<LogSegmentFile>& segments, size_t index) {
    const LogSegmentFile& segment = segments[index];
    const bool is_last = index + 1 == segments.size();
    const std::string& path = segment.path;
    const LogCut* cut = cut_of(options_.cuts, segment.number);
    // The manifest has been told what a start cut, and knows of all that counted then.
    Sequence durable = options_.known_durable;
    if (!is_last && cut == nullptr) {
      KV_ASSIGN(durable, synced_before_next(files_, segments, index, options_.secret));
    }
    KV_ASSIGN(auto file, files_.open(path, OpenMode::write));
    KV_ASSIGN(const uint64_t size, file->size());
    segment_.records.clear();
    const bool is_cut = cut != nullptr && !KV_PLANTED(read_what_was_cut);
    segment_.bytes.resize(static_cast<size_t>(is_cut ? std::min(size, cut->end_offset) : size));
    KV_TRY(read_bytes(*file, path, size));
    const Sequence before = chain_.last_sequence();
    const uint64_t salt = log_salt(options_.secret, segment.number);
    LogSegmentScan scan = scan_log_segment(segment_.view(), salt);
    scan.unreadable = bad_;
    KV_TRY(chain_.add(path, scan, {durable}));
    // The next segment vouches for the end of one, if something of it counts.
    if (chain_.last_sequence() != before) ends_.clear();
    ends_.push_back({segment.number, chain_.taken_end()});
    found_.segments.push_back({path, chain_.last_sequence(), size});
    apply_(segment_);
    if (is_last && chain_.last_sequence() != before && !KV_PLANTED(trust_the_page_cache))
      KV_TRY(make_durable(*file, segment_.view()));
    return {};
  }

  std::string path_of(uint64_t segment) const {
    return options_.directory + "/" + log_file_name(segment);
  }

  /// Those of segments that are there, or whose damage is still to be told; and the ends of now.
  std::vector<LogCut> next_cuts(const std::vector<LogSegmentFile>& segments) const {
    std::vector<LogCut> cuts;
    for (const LogCut& cut : options_.cuts) {
      const bool may_be_there = !segments.empty() && cut.segment >= segments.front().number;
      const bool is_known_anew = !ends_.empty() && cut.segment >= ends_.front().segment;
      if ((may_be_there || cut.reports_damage(options_.flushed)) && !is_known_anew)
        cuts.push_back(cut);
    }
    for (LogCut end : ends_) {
      const auto is_of_it = [path = path_of(end.segment)](const CorruptRange& range) {
        return range.file == path;
      };
      if (std::any_of(found_.corruption.begin(), found_.corruption.end(), is_of_it))
        end.damaged_at = std::max(options_.flushed, found_.last_sequence);
      cuts.push_back(end);
    }
    return cuts;
  }

  /// A bad sector is damage of its place; a disk that gives nothing at all is none that a log can
  /// be recovered from. Errors: io.
  Status read_bytes(File& file, const std::string& path, uint64_t file_bytes) {
    bad_.clear();
    const auto read = file.read_at(0, segment_.bytes);
    if (read) {
      segment_.bytes.resize(*read);
      return {};
    }
    KV_ASSIGN(bad_, read_around(file, segment_.bytes));
    if (bad_.empty()) return {};
    if (bad_.size() * kLogPieceBytes >= file_bytes) return fail(read.error());
    unreadable_.push_back({path, bad_.front(), "cannot be read: " + read.error().what, {}});
    return {};
  }

  /// What is taken for data must be on the disk before anybody builds on it. After a crash of the
  /// process alone it may stand only in the page cache; and after a failed sync it may stand there
  /// as if it were clean, so that a sync alone would write nothing: it is written again. Earlier
  /// segments were synced before the next was begun.
  Status make_durable(File& file, BytesView bytes) {
    if (options_.known_durable >= chain_.last_sequence()) return {};
    KV_TRY(write_around(file, bytes.substr(0, static_cast<size_t>(chain_.taken_end())), bad_));
    KV_TRY(file.sync());
    return files_.sync_directory(options_.directory);
  }

  FileSystem& files_;
  const LogRecoveryOptions& options_;
  const Apply& apply_;
  LogRecovery found_;
  std::vector<CorruptRange> unreadable_;  // Pieces of segments, whatever was there.
  std::vector<uint64_t> bad_;             // Of the segment that is being read.
  std::vector<LogCut> ends_;  // Of the last segment of which something counts, and those behind.
  RecoveredSegment segment_;  // The one that is being read.
  LogChain chain_;
};

}  // namespace

Result<LogRecovery> recover_log(FileSystem& files, const LogRecoveryOptions& options,
                                const std::function<void(const RecoveredSegment&)>& apply) {
  return LogRecoverer(files, options, apply).run();
}

}  // namespace kv
