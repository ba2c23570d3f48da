#include "libkv/command/bulk/merged_scan.h"

#include <algorithm>
#include <utility>

#include "libkv/model/release.h"
#include "libkv/model/value_outline.h"

namespace kv {

namespace {

constexpr size_t kStreamsMax = 256;
/// One page of each stream takes this much memory together.
constexpr size_t kAllPagesBytes = 48U << 20;
/// Beyond this, the scan goes on with fewer streams.
constexpr size_t kHeldPagesBytesMax = 3 * kAllPagesBytes;
constexpr size_t kPagesAtOnce = 16;
constexpr size_t kAskedPagesBytesMax = 32U << 20;
/// The memory of a record beside its value.
constexpr size_t kRowBytes = sizeof(msg::KeyRecord) + sizeof(Sibling) + 32;
/// Smaller values are cheaper to send than to outline.
constexpr double kOutlinedValueBytesMin = 256;
constexpr uint64_t kRowsPerTurn = 256;

}  // namespace

MergedScan::MergedScan(Session& session, const msg::ClientScan& request, Options options)
    : session_(session),
      options_(std::move(options)),
      whole_(options_.range, request),
      outlined_(request.outlined) {
  open_streams(1);
}

/// Replaces the streams by new ones, which begin after the last key that was returned.
void MergedScan::open_streams(size_t count) {
  stream_count_ = next_stream_count_ = count;
  doubtful_ = std::max(doubtful_, std::exchange(streams_doubtful_, 0));
  streams_.clear();
  heap_.clear();
  empty_.clear();
  wanted_.clear();
  asked_.clear();
  held_bytes_ = bytes_since_opening_ = 0;
  const ScanCursor rest =
      last_key_.empty() ? whole_ : whole_.from(std::string(last_key_.view()) + '\0');
  const auto boundary = [&](size_t i) {
    return span_.first + static_cast<uint32_t>(span_.size() * i / count);
  };
  for (size_t i = 0; i < count; ++i) {
    const PartitionSpan span{boundary(i), boundary(i + 1)};
    const auto wanted = std::ranges::lower_bound(options_.partitions, span.first);
    if (count > 1 && !options_.partitions.empty() &&
        (wanted == options_.partitions.end() || !span.contains(*wanted)))
      continue;
    // First pages of different sizes keep the streams from all running out at the same time.
    streams_.push_back({count > 1 ? rest.within(span) : rest,
                        static_cast<double>(i + 1) / static_cast<double>(count)});
    empty_.push_back(streams_.size() - 1);
  }
}

size_t MergedScan::page_records(bool outlined) const {
  if (stream_count_ == 1) return limits::scan_page_records_max;
  const size_t bytes = std::min(kAllPagesBytes / stream_count_, limits::scan_page_bytes_max);
  return std::min(bytes / (kRowBytes + (outlined ? 0 : static_cast<size_t>(mean_value_bytes_))),
                  limits::scan_page_records_max);
}

void MergedScan::want_page(size_t index) {
  Stream& stream = streams_[index];
  if (!stream.cursor.is_over() && !std::exchange(stream.is_asked, true)) wanted_.push_back(index);
}

MergedScan::AskedPage MergedScan::ask(size_t stream, msg::ClientScan request) {
  if (has_lowered_quorum_) {
    request.coverage = msg::Coverage::incomplete;
    request.r = 1;
    request.salvage = true;
    // A get for an outlined value would need the keyspace's R.
    request.outlined = false;
  }
  const bool has_own_quorum = request.r != 0;
  return {stream, has_own_quorum, PendingPage(session_, std::move(request))};
}

/// Returns true if the page has failed, and is to be asked for again with a lower quorum.
bool MergedScan::lowers_quorum(const AskedPage& asked, const msg::ScanDone& done) {
  const bool lowers =
      options_.reads_what_is_left && done.answer == Answer::unavailable && !asked.has_own_quorum;
  has_lowered_quorum_ |= lowers;
  return lowers;
}

Status MergedScan::note_coverage(const msg::ScanDone& done) {
  if (done.coverage == msg::Coverage::unchecked)
    return fail(ErrorKind::invalid, "the coordinator runs " + too_old_text() +
                                        ", which cannot check that a scan is complete: upgrade it");
  if (!gap_.empty()) return {};
  if (done.coverage == msg::Coverage::incomplete) {
    gap_ = done.detail;
  } else if (done.doubtful > 0) {
    gap_ = "some replicas have lost data, or have transactions that cannot be settled";
  }
  return {};
}

Result<std::optional<msg::KeyRecord>> MergedScan::read_key(BytesView key) {
  const std::string from(key);
  ScanCursor cursor({.prefix = {}, .from = from, .to = from + '\0'}, whole_.request());
  while (!cursor.is_over()) {
    AskedPage asked = ask(0, cursor.request());
    msg::ScanDone done = asked.page.wait();
    if (lowers_quorum(asked, done)) continue;
    KV_TRY(cursor.take(done));
    KV_TRY(note_coverage(done));
    if (!done.records.empty()) return std::move(done.records.front());
  }
  return std::nullopt;
}

void MergedScan::ask_for_pages() {
  while (!wanted_.empty() && asked_.size() < kPagesAtOnce &&
         asked_.size() * largest_page_bytes_ <= kAskedPagesBytesMax) {
    Stream& stream = streams_[wanted_.front()];
    msg::ClientScan request = stream.cursor.request();
    request.outlined = outlined_;
    request.reads_values_once = mean_value_bytes_ >= kOutlinedValueBytesMin;
    const double records =
        std::exchange(stream.share, 1) * static_cast<double>(page_records(outlined_));
    request.records_max = std::max(static_cast<uint32_t>(records), 1U);
    asked_.push_back(ask(wanted_.front(), std::move(request)));
    wanted_.pop_front();
  }
}

Status MergedScan::take_pages() {
  for (auto next = asked_.begin(); next != asked_.end();) {
    const auto asked = next++;
    if (!asked->page.is_ready()) continue;
    const size_t index = asked->stream;
    Stream& stream = streams_[index];
    msg::ScanDone done = asked->page.wait();
    const bool asks_again = lowers_quorum(*asked, done);
    asked_.erase(asked);
    stream.is_asked = false;
    if (asks_again) {
      want_page(index);
      continue;
    }
    const uint32_t known_doubtful = stream.cursor.doubtful();
    KV_TRY(stream.cursor.take(done));
    KV_TRY(note_coverage(done));
    streams_doubtful_ += stream.cursor.doubtful() - known_doubtful;
    whole_.expect_keyspace(done.keyspace);
    if (done.more && stream_count_ == 1) span_ = done.span;
    if (!done.records.empty()) keep_page(stream, std::move(done));
  }
  adjust_streams();
  return {};
}

void MergedScan::keep_page(Stream& stream, msg::ScanDone done) {
  uint64_t value_bytes = 0;
  size_t bytes = 0;
  for (const msg::KeyRecord& row : done.records) {
    value_bytes += done.outlined ? outlined_bytes(row.record) : row.record.value_bytes();
    bytes += kRowBytes + row.key.size() + row.record.value_bytes();
  }
  const double mean = static_cast<double>(value_bytes) / static_cast<double>(done.records.size());
  mean_value_bytes_ += (mean - mean_value_bytes_) / (stream_count_ > 1 ? 8 : 1);
  held_bytes_ += bytes;
  bytes_since_opening_ += bytes;
  largest_page_bytes_ = std::max(bytes, largest_page_bytes_ - largest_page_bytes_ / 64);
  stream.pages.push_back({std::move(done.records), done.outlined, bytes});
}

size_t MergedScan::fitting_streams() const {
  const size_t fitting = kAllPagesBytes / (kRowBytes + static_cast<size_t>(mean_value_bytes_));
  return std::clamp<size_t>(std::min<size_t>(span_.size(), fitting), 1, kStreamsMax);
}

/// New streams discard the pages that are held, so their number rises only now and then.
void MergedScan::adjust_streams() {
  if (stream_count_ == 1) {
    if (!streams_[0].pages.empty() && !streams_[0].cursor.is_over())
      next_stream_count_ = fitting_streams();
  } else if (held_bytes_ > kHeldPagesBytesMax) {
    open_streams(std::max<size_t>(stream_count_ / 4, 1));
  } else if (bytes_since_opening_ > 4 * kHeldPagesBytesMax &&
             fitting_streams() >= 2 * stream_count_) {
    open_streams(fitting_streams());
  }
}

Status MergedScan::turn(Duration limit) {
  ask_for_pages();
  session_.client().turn(limit);
  KV_TRY(take_pages());
  return options_.meanwhile ? options_.meanwhile() : Status();
}

/// Returns when each stream has a record, or has ended.
Status MergedScan::fill_streams() {
  while (!empty_.empty()) {
    std::erase_if(empty_, [this](size_t index) {
      if (streams_[index].pages.empty()) {
        want_page(index);
        return streams_[index].cursor.is_over();
      }
      heap_.emplace_back(streams_[index].head(), index);
      std::ranges::push_heap(heap_, std::greater());
      return true;
    });
    if (!empty_.empty()) KV_TRY(turn(20ms));
  }
  return {};
}

Result<std::optional<MergedScan::Row>> MergedScan::next() {
  if (next_stream_count_ != stream_count_ && streams_[0].pages.empty())
    open_streams(next_stream_count_);
  if (++rows_ % kRowsPerTurn == 0) KV_TRY(turn(Duration::zero()));
  KV_TRY(fill_streams());
  if (heap_.empty()) return std::nullopt;
  std::ranges::pop_heap(heap_, std::greater());
  const size_t index = heap_.back().second;
  heap_.pop_back();
  empty_.push_back(index);
  Stream& stream = streams_[index];
  Page& page = stream.pages.front();
  Row row{std::move(page.records[stream.position++]), page.is_outlined};
  last_key_ = row.found.key;
  const size_t left = page.records.size() - stream.position;
  const size_t lead = stream_count_ == 1 ? left : page_records(page.is_outlined) / 4;
  if (stream.pages.size() == 1 && left <= lead && next_stream_count_ == stream_count_)
    want_page(index);
  if (left == 0) {
    held_bytes_ -= page.bytes;
    stream.pages.pop_front();
    stream.position = 0;
  }
  return row;
}

void MergedScan::warn_if_doubtful(const Messages& messages) const {
  if (const uint64_t count = std::max(doubtful_, streams_doubtful_); count > 0)
    messages.say("warning: " + doubtful_text(count));
}

}  // namespace kv
