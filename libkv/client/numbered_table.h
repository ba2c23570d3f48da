// Values under numbers that are given out in a row, and mostly removed in that order: the requests
// that a client has under way. Finding one is an index, and the room of removed ones is used again.
//
// A value stays at its address until it is removed. Not thread-safe.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "libkv/base/assert.h"

namespace kv {

template <typename T>
class NumberedTable {
 public:
  /// The number that the next value gets. Numbers begin at 1.
  uint64_t next_number() const { return first_ + places_.size(); }
  size_t size() const { return size_; }

  template <typename... Arguments>
  T& add(Arguments&&... arguments) {
    if (spare_.empty()) spare_.push_back(std::make_unique<std::optional<T>>());
    places_.push_back(std::move(spare_.back()));
    spare_.pop_back();
    ++size_;
    return places_.back()->emplace(std::forward<Arguments>(arguments)...);
  }
  /// Null: it was removed, or never added.
  T* find(uint64_t number) const {
    const bool is_here = number - first_ < places_.size() && places_[number - first_] != nullptr;
    return is_here ? &**places_[number - first_] : nullptr;
  }
  /// REQUIRES: it is here.
  T& at(uint64_t number) const {
    T* const value = find(number);
    KV_ASSERT(value != nullptr);
    return *value;
  }
  /// REQUIRES: it is here.
  void remove(uint64_t number) {
    KV_ASSERT(find(number) != nullptr);
    Place place = std::move(places_[number - first_]);
    place->reset();
    if (spare_.size() < kSparesMax) spare_.push_back(std::move(place));
    --size_;
    for (; !places_.empty() && places_.front() == nullptr; ++first_) places_.pop_front();
  }
  /// The numbers in use, in order.
  std::vector<uint64_t> numbers() const {
    std::vector<uint64_t> numbers;
    for (size_t i = 0; i < places_.size(); ++i)
      if (places_[i] != nullptr) numbers.push_back(first_ + i);
    return numbers;
  }

 private:
  using Place = std::unique_ptr<std::optional<T>>;
  static constexpr size_t kSparesMax = 2048;

  std::deque<Place> places_;  ///< From first_ on. Null: removed.
  std::vector<Place> spare_;
  uint64_t first_ = 1;
  size_t size_ = 0;
};

}  // namespace kv
