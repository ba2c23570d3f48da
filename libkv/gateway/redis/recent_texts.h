// A table of texts that is bounded by their bytes, and forgets the oldest first. It holds scripts
// by their hash, and the positions of scans by their cursor. Pure.
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <unordered_map>
#include <utility>

namespace kv::redis {

class RecentTexts {
 public:
  using Text = std::shared_ptr<const std::string>;

  explicit RecentTexts(size_t bytes_max) : bytes_max_(bytes_max) {}

  /// Null if it is not known.
  Text find(const std::string& name) const {
    const auto found = texts_.find(name);
    return found == texts_.end() ? nullptr : found->second;
  }
  /// REQUIRES: the name is not known.
  Text add(const std::string& name, std::string text) {
    bytes_ += kEntryBytes + text.size();
    for (; bytes_ > bytes_max_ && !order_.empty(); order_.pop_front())
      bytes_ -= kEntryBytes + texts_.extract(order_.front()).mapped()->size();
    order_.push_back(name);
    return texts_[name] = std::make_shared<const std::string>(std::move(text));
  }
  void clear() { *this = RecentTexts(bytes_max_); }

 private:
  static constexpr size_t kEntryBytes = 256;
  size_t bytes_max_;
  size_t bytes_ = 0;
  std::unordered_map<std::string, Text> texts_;
  std::deque<std::string> order_;
};

}  // namespace kv::redis
