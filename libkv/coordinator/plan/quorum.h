// The arithmetic of quorums, apart from everything else.
//
//   slots of a key (N = 3)      A          B → B' (moving)     C (down)
//   acknowledged by             A          B                   hint for C at F
//   counts                      1 slot     nothing yet: B'     1 hint, where hints count
//                                          has not answered
//
// - A slot counts when its owner and, while it moves, its successor have acknowledged.
// - In a sloppy quorum a hint may count in place of a slot that was given up, and so may the
//   provisional copy of a replica that refills. They only make up the number that the remaining
//   slots cannot reach. A slot and its hint are counted once, and a fallback holds a hint for one
//   slot.
// - A slot whose reader answers gets is never replaced by a hint, even if it takes no writes. While
//   W such slots are left, a get asks no fallback, so W of them must store the put. A moving slot
//   whose reader has stored it may count with a hint for its other member.
// - For reads a moving slot is its reader: the owner before read-new, then the successor.
// R and W are numbers of slots, 1…N. Pure.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "libkv/base/assert.h"
#include "libkv/base/inline_vector.h"
#include "libkv/base/limits.h"
#include "libkv/base/result.h"
#include "libkv/protocol/messages/answer.h"
#include "libkv/ring/cluster_map.h"
#include "libkv/ring/quorum_rule.h"
#include "libkv/ring/slot_members.h"

namespace kv {

/// R or W: what was asked for, a number or a msg::Quorum, but for those by data centre.
/// Errors: invalid, if it is more than `n`.
struct QuorumAsked {
  uint8_t requested = 0;
  uint8_t of_keyspace = 1;
  size_t n = 1;
  char letter = 'W';  ///< For the error.
};
Result<uint8_t> replicas_needed(const QuorumAsked& asked);

/// `1 of 2 replicas answered (R=2, epoch 41)`.
struct QuorumFacts {
  size_t reached = 0;
  size_t needed = 0;
  const char* did = "answered";
  char letter = 'R';
  Epoch epoch = 0;
};
std::string to_string(const QuorumFacts& facts);
/// `no majority in data centre dc2`. `dc` is a label, and may be empty.
std::string no_majority_in(const std::string& dc);

/// What it means that too few of a key's slots answered: *unavailable*; but *corrupt* where too few
/// have sound data, for then waiting and trying again mends nothing.
Answer shortfall(size_t slots, size_t corrupt, size_t needed);

/// Returns how many of the `offered` fallbacks count, if `open` slots are not given up.
size_t fallbacks_counted(size_t needed, size_t open, size_t offered);

class WriteQuorum {
 public:
  WriteQuorum() = default;
  WriteQuorum(std::span<const Slot> slots, const QuorumRule& rule, bool hints_count);

  /// Durable at a slot's member; one that belongs to no slot changes nothing.
  void acknowledge(MemberNumber member, bool is_provisional = false);
  /// Durable as a hint for all members of the slot.
  void acknowledge_hint(size_t slot);
  /// The member will not acknowledge any more.
  void rule_out(MemberNumber member);
  /// It may, after all.
  void admit(MemberNumber member);
  /// A hint may count in the member's place, unless the member acknowledges.
  void give_up(MemberNumber member);
  /// The member refuses the write, but gets still trust it.
  void mark_read_only(MemberNumber member);

  size_t slots() const;  ///< Acknowledged by the slot itself.
  size_t hints() const;  ///< Counted by a hint or a provisional copy.
  size_t acknowledged() const;
  QuorumRule::Slots counted() const;
  /// Whether it can still be met, if `hints_possible` more hints can be had.
  bool may_be_met(size_t hints_possible) const;
  bool met() const;
  bool is_acknowledged(MemberNumber member) const;
  bool is_hinted(size_t slot) const { return slots_[slot].hinted; }

 private:
  struct Part {
    MemberNumber member = 0;
    bool acknowledged = false;
    bool provisional = false;
    bool ruled_out = false;
    bool given_up = false;
    bool read_only = false;

    bool is_whole() const { return acknowledged && !provisional; }
    bool is_lost() const { return acknowledged ? provisional : given_up; }
    bool refuses() const { return read_only && !acknowledged && !given_up; }
  };
  struct SlotState {
    std::array<Part, 2> parts;  ///< Without a successor the second is nobody's.
    uint8_t reader_index = 0;
    bool hinted = false;

    const Part& reader() const { return parts[reader_index]; }
    bool is_stored() const;  ///< At all its members, perhaps provisionally.
    bool whole() const;
    bool is_lost() const;  ///< It was given up, or its copy is provisional.
    bool ruled_out() const;
  };
  bool has_copy(const SlotState& slot) const {
    return slot.is_stored() || (hints_count_ && slot.hinted);
  }
  template <typename Change>
  void change(MemberNumber member, Change&& change);
  template <typename Judge>
  QuorumRule::Slots slots_where(Judge&& judge) const;
  InlineVector<SlotState, 3> slots_;
  QuorumRule rule_;
  bool hints_count_ = false;
};

}  // namespace kv
