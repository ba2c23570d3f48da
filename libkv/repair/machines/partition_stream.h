// Streams a partition's records in key order, from a full copy into one that lacks many.
//
//   list the target's keys ──▶ read a page of what it lacks ──▶ merge that at the target
//             ▲                             ▲                            │
//             └── if all are passed ────────┴── meanwhile ───────────────┘
//
// The stream keeps no state on any disk. One that begins anew after a crash learns from the target
// what has arrived, and that does not travel again. Records are merged, so clients may write all
// the while. Linearizable keys are left out, as one copy's word is not enough for them.
//
// The stream proves nothing: an exchange (partition_exchange.h) follows it. So it simply ends at a
// refusal. Beside clients it moves one small page at a time, and rests between two (pace.h).
//
// Pure.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "libkv/repair/machines/page_size.h"
#include "libkv/repair/machines/repair_actions.h"

namespace kv {

class PartitionStream {
 public:
  struct Settings {
    uint32_t records_per_page = 1000;
    uint32_t records_beside_clients = 256;
    Duration merge_time = 5s;
  };
  struct Course {
    PartitionKey partition;
    MemberNumber source = 0, target = 0;
    Epoch epoch = 0;
    size_t fillers = 1;  ///< Members that fill copies now, of any partition.
  };
  /// `ids` must outlive it.
  PartitionStream(const Course& course, RepairRequestIds* ids, const Settings& settings,
                  PageSize page_size = {});

  void start(Instant now, RepairActions* actions);
  /// See PageSize.
  void set_link(const MemberLink& link) { page_size_.set_link(link); }
  bool has_ended() const { return has_ended_; }
  uint64_t records_moved() const { return records_moved_; }
  uint64_t bytes_moved() const { return bytes_moved_; }  ///< Of their keys and values.

  bool awaits(msg::RequestId id) const;
  /// The time of its last request for keys or for a page.
  Instant asked_at() const { return asked_at_; }
  // Each REQUIRES: awaits(answer.id).
  void on_keys(const msg::LeafKeysTold& answer, Instant now, RepairActions* actions);
  void on_page(msg::StreamPageTold answer, Instant now, RepairActions* actions);
  void on_merged(const msg::Merged& answer, Instant now, RepairActions* actions);

  void on_tick(Instant now, RepairActions* actions);
  /// The end of its rest; absent while it does not rest.
  std::optional<Instant> rests_until() const { return rests_until_; }

 private:
  using Name = std::pair<KeyspaceId, std::string>;
  /// A key of the target.
  struct Held {
    Name name;
    uint64_t hash = 0;
  };
  /// The merges of one page. Their ids follow each other.
  struct Merges {
    msg::RequestId first = 0;
    std::vector<bool> is_awaited;
    size_t left = 0;

    bool awaits(msg::RequestId id) const {
      return id >= first && id - first < is_awaited.size() && is_awaited[id - first];
    }
  };

  bool is_beside_clients() const;
  void go_on(Instant now, RepairActions* actions);
  void ask_keys(RepairActions* actions);
  void ask_page(RepairActions* actions);
  void send_merges(msg::StreamPageTold* page, RepairActions* actions);

  const Course course_;
  RepairRequestIds* const ids_;
  const Settings settings_;
  PageSize page_size_;
  Name after_;  ///< The source has told all up to here.
  bool source_has_more_ = true;
  std::deque<Held> held_;        ///< Behind after_.
  bool target_has_more_ = true;  ///< Behind held_.
  msg::RequestId asked_ = 0;     ///< For keys or for a page; 0: neither is awaited.
  std::deque<Merges> merging_;
  uint32_t source_clients_ = 0, target_clients_ = 0;  ///< Their requests a second.
  Instant asked_at_{};
  bool is_rested_ = true;
  std::optional<Instant> rests_until_;
  bool has_ended_ = false;
  uint64_t records_moved_ = 0, bytes_moved_ = 0;
};

}  // namespace kv
