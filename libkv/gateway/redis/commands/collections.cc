#include "libkv/gateway/redis/commands/collections.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <tuple>

#include "libkv/base/thresholds.h"

namespace kv::redis {

namespace {

bool ranks_before(const SortedSet::Entry* a, const SortedSet::Entry* b) {
  return std::tie(a->second, a->first) < std::tie(b->second, b->first);
}

auto iterator_at(auto& sequence, size_t position) {
  return sequence.begin() + static_cast<ptrdiff_t>(position);
}

}  // namespace

size_t sized_bytes(BytesView bytes) {
  return bytes.size() + (std::bit_width(bytes.size() | 1) + 6) / 7;
}

const std::string* Hash::find(BytesView field) const {
  const auto found = index_.find(field);
  return found == index_.end() ? nullptr : &found->second->second;
}

bool Hash::set(BytesView field, BytesView value) {
  field_bytes_ += stored_bytes_of(field, value);
  if (const auto found = index_.find(field); found != index_.end()) {
    field_bytes_ -= stored_bytes_of(field, found->second->second);
    found->second->second = value;
    return false;
  }
  const auto added = fields_.emplace(fields_.end(), field, value);
  index_.emplace(added->first, added);
  return true;
}

bool Hash::erase(BytesView field) {
  const auto entry = index_.extract(field);
  if (!entry) return false;
  field_bytes_ -= stored_bytes_of(field, entry.mapped()->second);
  fields_.erase(entry.mapped());
  return true;
}

size_t Hash::stored_bytes() const {
  return kTagBytes + field_bytes_;
}

size_t Hash::stored_bytes_of(BytesView field, BytesView value) {
  const size_t escape = is_reserved_field(field) ? sized_bytes(field) + sized_bytes("") : 0;
  return escape + sized_bytes(field) + sized_bytes(value);
}

void Set::insert(BytesView member) {
  const size_t before = size();
  members_.emplace_hint(members_.end(), member);
  if (size() > before) stored_bytes_ += sized_bytes(member);
}

void Set::erase(BytesView member) {
  const auto found = members_.find(member);
  if (found == members_.end()) return;
  stored_bytes_ -= sized_bytes(member);
  members_.erase(found);
}

SortedSet::SortedSet(Scores scores) : scores_(std::move(scores)) {
  for (const Entry& entry : scores_) {
    ranked_.push_back(&entry);
    stored_bytes_ += stored_bytes_of(entry.first);
  }
  std::ranges::sort(ranked_, ranks_before);
}

SortedSet::SortedSet(const SortedSet& other) {
  scores_.reserve(other.size());
  for (const Entry* entry : other.ranked_) append(entry->first, entry->second);
}

std::optional<double> SortedSet::score(const std::string& member) const {
  const auto found = scores_.find(member);
  return found == scores_.end() ? std::nullopt : std::optional(found->second);
}

std::optional<size_t> SortedSet::rank(const std::string& member) const {
  const auto found = scores_.find(member);
  if (found == scores_.end()) return std::nullopt;
  return std::ranges::lower_bound(ranked_, &*found, ranks_before) - ranked_.begin();
}

void SortedSet::set(const Scores& scores) {
  // Each insertion moves half of the ranks, so for many members it is cheaper to sort anew.
  if (scores.size() > thresholds.redis_rank_insertions_max) {
    for (const auto& [member, score] : scores) scores_[member] = score;
    *this = SortedSet(std::move(scores_));
    return;
  }
  for (const Entry& given : scores) {
    if (const auto old = rank(given.first)) erase({*old, *old + 1});
    const Entry* entry = &*scores_.insert(given).first;
    ranked_.insert(std::ranges::lower_bound(ranked_, entry, ranks_before), entry);
    stored_bytes_ += stored_bytes_of(given.first);
  }
}

bool SortedSet::append(BytesView member, double score) {
  const auto [entry, is_new] = scores_.emplace(member, score);
  if (!is_new) return false;
  if (std::isnan(score) || (!ranked_.empty() && !ranks_before(ranked_.back(), &*entry))) {
    scores_.erase(entry);
    return false;
  }
  ranked_.push_back(&*entry);
  stored_bytes_ += stored_bytes_of(member);
  return true;
}

void SortedSet::erase(Positions ranks) {
  for (size_t i = ranks.begin; i < ranks.end; ++i) {
    stored_bytes_ -= stored_bytes_of(ranked_[i]->first);
    scores_.erase(scores_.find(ranked_[i]->first));
  }
  ranked_.erase(iterator_at(ranked_, ranks.begin), iterator_at(ranked_, ranks.end));
}

void List::insert(size_t position, BytesView element) {
  elements_.emplace(iterator_at(elements_, position), element);
  stored_bytes_ += sized_bytes(element);
}

void List::erase(Positions positions) {
  for (size_t i = positions.begin; i < positions.end; ++i)
    stored_bytes_ -= sized_bytes(elements_[i]);
  elements_.erase(iterator_at(elements_, positions.begin), iterator_at(elements_, positions.end));
}

}  // namespace kv::redis
