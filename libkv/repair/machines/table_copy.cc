#include "libkv/repair/machines/table_copy.h"

#include <algorithm>
#include <utility>

#include "libkv/base/contains.h"
#include "libkv/base/planted.h"

namespace kv {

namespace {

/// A small page delays clients less, and its frame is compressed between hosts.
constexpr uint32_t kLargePageBytes = 1u << 20, kSmallPageBytes = 256u << 10;
/// The target is busy while it removes an earlier replica of the partition, for example.
constexpr Duration kBusyPause = 50ms;
constexpr size_t kBusyRetriesMax = 60;

bool comes_after(const msg::KeyName& a, const msg::KeyName& b) {
  return std::pair(a.keyspace, a.key.view()) > std::pair(b.keyspace, b.key.view());
}

}  // namespace

TableCopy::TableCopy(Plan plan, RepairRequestIds* ids, CopyPace* pace, PageSize page_size)
    : plan_(std::move(plan)), ids_(ids), pace_(pace), page_size_(page_size) {
  for (const MemberNumber owner : plan_.owners)
    if (owner != plan_.source && owner != plan_.target && !contains(witnesses_, owner))
      witnesses_.push_back(owner);
}

void TableCopy::start(RepairActions* actions) {
  msg::CopyWrite& first = write_.emplace();
  first.round = ~Round{0};
  first.begins = true;
  send_write(actions);
}

bool TableCopy::awaits(msg::RequestId id) const {
  return !has_ended_ && id != 0 && (id == reading_ || (write_ && id == write_->id));
}

msg::CopyRead TableCopy::read_request() {
  msg::CopyRead read;
  read.id = reading_ = ids_->next();
  read.epoch = plan_.epoch;
  read.partition = plan_.partition;
  read.after = after_;
  read.records_max = page_size_.records(plan_.records_per_page);
  read.bytes_max = pace_->rests() || page_size_.is_link_slow() ? kSmallPageBytes : kLargePageBytes;
  return read;
}

void TableCopy::send_write(RepairActions* actions) {
  if (!write_) return;
  write_->id = ids_->next();
  write_->epoch = plan_.epoch;
  write_->partition = plan_.partition;
  actions->sends.push_back({plan_.target, *write_});
}

bool TableCopy::on_tick(Instant now, RepairActions* actions) {
  if (now < next_wake()) return false;
  if (now >= retry_at_) {
    retry_at_ = Instant::max();
    send_write(actions);
  }
  if (now >= read_at_) {
    read_at_ = Instant::max();
    if (page_) {
      advance(now, actions);
    } else {
      read_began_ = now;
      actions->sends.push_back({plan_.source, read_request()});
    }
  }
  return true;
}

bool TableCopy::retries_read(Answer answer, Instant now) {
  read_retries_ = answer == Answer::busy ? read_retries_ + 1 : 0;
  if (read_retries_ == 0 || read_retries_ > kBusyRetriesMax) return false;
  read_at_ = now + kBusyPause;
  return true;
}

void TableCopy::on(msg::CopyPage page, Instant now, RepairActions* actions) {
  if (page.id != reading_) return;
  reading_ = 0;
  if (retries_read(page.answer, now)) return;
  std::ranges::sort(page.hashes);
  const MemberNumber sender = page_ ? witnesses_[witnesses_heard_++] : plan_.source;
  pace_->on_slowdown(page.slowdown, now);
  if (!page_) {
    has_ended_ = page.answer != Answer::ok || (page.more && !comes_after(page.end, after_));
    if (has_ended_) return;
    page_size_.on_page(page.count, page.records.size());
    votes_.assign(page.hashes.size(), 0);
    slots_heard_ = witnesses_heard_ = 0;
    page_ = page;
  }
  count_votes(sender, page);
  advance(now, actions);
}

void TableCopy::count_votes(MemberNumber member, const msg::CopyPage& told) {
  if (!page_ || told.answer != Answer::ok || (told.silent && !KV_PLANTED(copy_on_silent_votes)))
    return;
  const auto slots = static_cast<uint8_t>(std::ranges::count(plan_.owners, member));
  slots_heard_ += slots;
  for (size_t i = 0; i < votes_.size(); ++i)
    if (std::ranges::binary_search(told.hashes, page_->hashes[i])) votes_[i] += slots;
}

void TableCopy::on(const msg::CopyWritten& written, Instant now, RepairActions* actions) {
  if (!write_ || written.id != write_->id) return;
  if (written.answer == Answer::busy && ++retries_ <= kBusyRetriesMax) {
    write_->id = 0;
    retry_at_ = now + kBusyPause;
    return;
  }
  retries_ = 0;
  pace_->on_slowdown(written.slowdown, now);
  if (write_->begins) {
    if (!KV_PLANTED(copy_from_the_start)) after_ = written.resumes_after;
    read_began_ = now;
  }
  has_ended_ = written.answer != Answer::ok || write_->ends ||
               (write_->begins && plan_.only_resumes && after_.key.empty());
  write_.reset();
  if (!has_ended_) advance(now, actions);
}

void TableCopy::advance(Instant now, RepairActions* actions) {
  if (reading_ != 0 || read_at_ != Instant::max()) return;
  if (page_) {
    // Writes in flight make a few records differ, and the exchange copies those.
    const auto unagreed = static_cast<size_t>(
        std::ranges::count_if(votes_, [this](uint8_t votes) { return votes < plan_.majority; }));
    if (unagreed * 16 > votes_.size() && witnesses_heard_ < witnesses_.size()) {
      msg::CopyRead read = read_request();
      // The witness may have more records at the end of the previous keyspace.
      if (after_.keyspace != page_->end.keyspace) read.after = {page_->end.keyspace, {}};
      read.last = page_->end;
      read.records_max = UINT32_MAX;
      read.bytes_max = 4 * kLargePageBytes;
      read.hashes_only = true;
      return actions->sends.push_back({witnesses_[witnesses_heard_], std::move(read)});
    }
    if (write_) return;
    write(std::move(*page_), actions);
    page_.reset();
  }
  if (write_ && (write_->ends || pace_->rests())) return;
  read_at_ = now + pace_->rest_after(now - read_began_);
  on_tick(now, actions);
}

void TableCopy::write(msg::CopyPage page, RepairActions* actions) {
  msg::CopyWrite& write = write_.emplace();
  for (size_t i = 0; i < votes_.size(); ++i)
    if (votes_[i] < plan_.majority && !KV_PLANTED(copy_unagreed_tables))
      write.unagreed.push_back(page.hashes[i]);
  records_moved_ += page.count - write.unagreed.size();
  bytes_moved_ += page.records.size();
  write.round = page.round;
  write.keyspace = page.end.keyspace;
  write.records = std::move(page.records);
  write.checksum = page.checksum;
  write.ends = !page.more;
  // Without a majority of whole replicas, the rest of this keyspace is left to the exchange.
  const bool skips_keyspace = !votes_.empty() && slots_heard_ < plan_.majority;
  after_ = skips_keyspace ? msg::KeyName{page.end.keyspace + 1, {}} : page.end;
  send_write(actions);
}

}  // namespace kv
