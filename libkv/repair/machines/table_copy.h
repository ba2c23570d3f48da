// Copies a partition into a replica that has little of it. The source reads pages of records, and
// the target writes them straight into tables. They pass through here without being decoded.
//
//   ask the target where to resume ─▶ read a page ─▶ count its votes (cp only) ─▶ write it
//                                          ▲                    │
//                                          └──── meanwhile ─────┘
//
// A cp record is copied only if a majority of the slots holds it under one ballot. For that, other
// owners send the hashes of their records in the page's range.
//
// The copy proves nothing, since an exchange (partition_exchange.h) follows it. So it simply ends
// at any refusal but *busy*. Pure.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "libkv/repair/machines/pace.h"
#include "libkv/repair/machines/page_size.h"
#include "libkv/repair/machines/repair_actions.h"

namespace kv {

class TableCopy {
 public:
  struct Plan {
    PartitionKey partition;
    MemberNumber source = 0, target = 0;
    Epoch epoch = 0;
    std::vector<MemberNumber> owners;  ///< Those that are up, once for each of their slots.
    size_t majority = 0;
    uint32_t records_per_page = 0;
    bool only_resumes = false;  ///< The target has so much that a copy from the start is wasteful.
  };

  /// `ids` and `pace` must outlive it.
  TableCopy(Plan plan, RepairRequestIds* ids, CopyPace* pace, PageSize page_size);

  void start(RepairActions* actions);
  void set_link(const MemberLink& link) { page_size_.set_link(link); }
  bool awaits(msg::RequestId id) const;
  // All REQUIRE: awaits(answer.id).
  void on(msg::CopyPage page, Instant now, RepairActions* actions);
  void on(const msg::CopyWritten& written, Instant now, RepairActions* actions);
  /// Returns true if it was due, and has sent a request.
  bool on_tick(Instant now, RepairActions* actions);
  Instant next_wake() const { return has_ended_ ? Instant::max() : std::min(read_at_, retry_at_); }

  bool has_ended() const { return has_ended_; }
  uint64_t records_moved() const { return records_moved_; }
  uint64_t bytes_moved() const { return bytes_moved_; }

 private:
  msg::CopyRead read_request();
  bool retries_read(Answer answer, Instant now);
  void send_write(RepairActions* actions);
  void count_votes(MemberNumber member, const msg::CopyPage& told);
  void advance(Instant now, RepairActions* actions);
  void write(msg::CopyPage page, RepairActions* actions);

  const Plan plan_;
  RepairRequestIds* const ids_;
  CopyPace* const pace_;
  PageSize page_size_;
  std::vector<MemberNumber> witnesses_;  // The other owners.

  msg::KeyName after_;  // All up to this key has been sent to the target.
  msg::RequestId reading_ = 0;
  Instant read_began_{}, read_at_ = Instant::max();
  std::optional<msg::CopyPage> page_;  // It waits for votes, or for the previous write.
  std::vector<uint8_t> votes_;         // For each of its hashes, which are sorted.
  size_t slots_heard_ = 0, witnesses_heard_ = 0;

  std::optional<msg::CopyWrite> write_;  // It has not succeeded yet.
  Instant retry_at_ = Instant::max();
  size_t retries_ = 0, read_retries_ = 0;
  bool has_ended_ = false;
  uint64_t records_moved_ = 0, bytes_moved_ = 0;
};

}  // namespace kv
