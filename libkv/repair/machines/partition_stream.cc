#include "libkv/repair/machines/partition_stream.h"

#include <algorithm>

#include "libkv/base/planted.h"
#include "libkv/model/merkle_tree.h"
#include "libkv/repair/machines/pace.h"

namespace kv {

namespace {

/// The target merges one page while it syncs the one before.
constexpr size_t kPagesAtOnce = 2;

}  // namespace

PartitionStream::PartitionStream(const Course& course, RepairRequestIds* ids,
                                 const Settings& settings, PageSize page_size)
    : course_(course), ids_(ids), settings_(settings), page_size_(page_size) {}

void PartitionStream::start(Instant now, RepairActions* actions) {
  go_on(now, actions);
}

bool PartitionStream::awaits(msg::RequestId id) const {
  if (has_ended_) return false;
  return (asked_ != 0 && id == asked_) ||
         std::ranges::any_of(merging_, [id](const Merges& merges) { return merges.awaits(id); });
}

bool PartitionStream::is_beside_clients() const {
  return serves_clients(std::max(source_clients_, target_clients_));
}

void PartitionStream::go_on(Instant now, RepairActions* actions) {
  if (asked_ != 0 || rests_until_) return;
  if (!source_has_more_) {
    has_ended_ = merging_.empty();
    return;
  }
  if (merging_.size() >= (is_beside_clients() ? 1 : kPagesAtOnce)) return;
  const uint32_t clients = std::max(source_clients_, target_clients_);
  const Duration rest = rest_after(now - asked_at_, clients, course_.fillers);
  if (!std::exchange(is_rested_, true) && rest > Duration::zero()) {
    rests_until_ = now + rest;
    return;
  }
  is_rested_ = false;
  asked_at_ = now;
  held_.empty() && target_has_more_ ? ask_keys(actions) : ask_page(actions);
}

void PartitionStream::on_tick(Instant now, RepairActions* actions) {
  if (!rests_until_ || now < *rests_until_) return;
  rests_until_.reset();
  go_on(now, actions);
}

void PartitionStream::ask_keys(RepairActions* actions) {
  msg::LeafKeys keys;
  keys.id = asked_ = ids_->next();
  keys.epoch = course_.epoch;
  keys.partition = course_.partition;
  keys.all_leaves = true;
  keys.after_keyspace = after_.first;
  keys.after = after_.second;
  keys.keys_max = settings_.records_per_page;
  actions->sends.push_back({course_.target, std::move(keys)});
}

void PartitionStream::on_keys(const msg::LeafKeysTold& answer, Instant now,
                              RepairActions* actions) {
  asked_ = 0;
  for (const msg::KeyDigest& key : answer.keys) {
    const Token token = token_of(key.keyspace, key.key.view());
    held_.push_back(
        {{key.keyspace, std::string(key.key.view())}, leaf_hash(key.keyspace, token, key.digest)});
  }
  target_has_more_ = answer.more;
  target_clients_ = answer.clients;
  has_ended_ = answer.answer != Answer::ok || (answer.more && held_.empty());
  if (!has_ended_) go_on(now, actions);
}

/// A page passes no more of the target's keys than it has records, so no more hashes are sent.
void PartitionStream::ask_page(RepairActions* actions) {
  msg::StreamPage page;
  page.id = asked_ = ids_->next();
  page.epoch = course_.epoch;
  page.partition = course_.partition;
  page.after = {after_.first, SharedBytes::copy_of(after_.second)};
  page.records_max = page_size_.records(is_beside_clients() ? settings_.records_beside_clients
                                                            : settings_.records_per_page);
  const size_t count = std::min<size_t>(held_.size(), page.records_max);
  for (size_t i = 0; i < count && !KV_PLANTED(stream_what_is_held); ++i)
    page.held.push_back(held_[i].hash);
  if (count < held_.size() || target_has_more_) {
    const Name& last = held_[count - 1].name;
    page.last = {last.first, SharedBytes::copy_of(last.second)};
  }
  actions->sends.push_back({course_.source, std::move(page)});
}

void PartitionStream::on_page(msg::StreamPageTold answer, Instant now, RepairActions* actions) {
  asked_ = 0;
  Name end(answer.end.keyspace, answer.end.key.view());
  if (answer.answer != Answer::ok || (answer.more && end <= after_)) {
    has_ended_ = true;
    return;
  }
  source_clients_ = answer.clients;
  source_has_more_ = answer.more;
  after_ = std::move(end);
  while (!held_.empty() && held_.front().name <= after_) held_.pop_front();
  send_merges(&answer, actions);
  go_on(now, actions);
}

void PartitionStream::send_merges(msg::StreamPageTold* page, RepairActions* actions) {
  const size_t count = page->records.size();
  if (count == 0) return page_size_.on_page(0, 0);
  const uint64_t bytes_before = bytes_moved_;
  Merges& merges = merging_.emplace_back(Merges{0, std::vector<bool>(count, true), count});
  actions->sends.reserve(actions->sends.size() + count + 1);
  for (msg::StreamedRecord& streamed : page->records) {
    ++records_moved_;
    bytes_moved_ += streamed.key.size() + streamed.record.value_bytes();
    msg::Merge merge;
    merge.id = ids_->next();
    merge.epoch = course_.epoch;
    merge.time_left = settings_.merge_time;
    merge.keyspace = streamed.keyspace;
    merge.key = std::move(streamed.key);
    merge.record = std::move(streamed.record);
    merge.tentative = true;
    merge.round = KV_PLANTED(stream_in_any_round) ? ~Round{0} : page->round;
    if (merges.first == 0) merges.first = merge.id;
    actions->sends.push_back({course_.target, std::move(merge)});
  }
  page_size_.on_page(count, bytes_moved_ - bytes_before);
}

void PartitionStream::on_merged(const msg::Merged& answer, Instant now, RepairActions* actions) {
  if (answer.answer != Answer::ok) {
    has_ended_ = true;
    return;
  }
  const auto merges = std::ranges::find_if(
      merging_, [&answer](const Merges& each) { return each.awaits(answer.id); });
  if (merges == merging_.end()) return;  // The answer to another request has its id.
  merges->is_awaited[answer.id - merges->first] = false;
  if (--merges->left > 0) return;
  merging_.erase(merges);
  go_on(now, actions);
}

}  // namespace kv
