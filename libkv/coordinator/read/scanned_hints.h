// The hints that a scan has read ahead of the replicas, merged by key.
//
// A hint is struck once its replica has it. A scan that read the replica first could therefore miss
// the write at both ends. So the replicas are asked only after all pages of hints have arrived, and
// their answers are used only as far as those pages reach.
//
// Pure. Not thread-safe.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "libkv/coordinator/read/scan_plan.h"
#include "libkv/protocol/messages/node_messages.h"

namespace kv {

class ScannedHints {
 public:
  explicit ScannedHints(bool reverse) : records_(Order{reverse}) {}

  /// Adds a member's page. The member could not read its hints of the `damaged` partitions.
  /// REQUIRES: the page is the last one, or is not empty.
  void add(MemberNumber member, std::vector<msg::KeyRecord> page, bool is_last,
           std::set<PartitionId> damaged);

  Answering members() const;
  /// Returns the last key that all pages cover, or nothing if they cover the rest of the range.
  const std::optional<SharedBytes>& end() const { return end_; }
  std::optional<SharedBytes> next_key() const;
  /// Removes and returns the key's hints. The record is empty if there are none.
  Record take(const SharedBytes& key);

 private:
  struct Order {
    bool reverse = false;
    bool operator()(const SharedBytes& a, const SharedBytes& b) const {
      return reverse ? b.view() < a.view() : a.view() < b.view();
    }
  };

  std::map<SharedBytes, Record, Order> records_;
  std::map<MemberNumber, std::set<PartitionId>> damaged_;  // Of every member that was added.
  std::optional<SharedBytes> end_;
};

}  // namespace kv
