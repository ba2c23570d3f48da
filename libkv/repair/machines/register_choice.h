// Decides which record of a linearizable key anti-entropy may copy without a round. Pure.
#pragma once

#include <span>
#include <vector>

#include "libkv/base/contains.h"
#include "libkv/repair/machines/repair_actions.h"
#include "libkv/ring/slot_members.h"

namespace kv {

/// A partition's slots, and the state of their members when an exchange begins.
struct PartitionSlots {
  std::vector<Slot> slots;
  std::vector<MemberNumber> dead = {};
  std::vector<MemberNumber> down = {};  ///< These are not dead, and are not asked.
  std::vector<MemberNumber> full = {};  ///< Their disks take no new values.
  bool loss_is_accepted = false;        ///< An admin has agreed that what is left counts.
  size_t fillers = 1;                   ///< The members that fill replicas now, of any partition.

  bool is_up(MemberNumber member) const {
    return !contains(dead, member) && !contains(down, member);
  }
  /// Returns the owners that are up, each as often as it has a slot.
  std::vector<MemberNumber> owners() const;
  size_t majority() const { return majority_of(slots); }
};

class RegisterChoice {
 public:
  struct Replica {
    MemberNumber member = 0;
    const msg::FetchedRecord* fetched = nullptr;
  };
  struct Choice {
    const msg::FetchedRecord* fetched = nullptr;  ///< Null if nothing may be copied.
    Round round = 0;
  };

  /// `replicas` begins with the own one and the peer's. `met_doubt` says that the start of one of
  /// these has no verdict. The arguments must outlive it.
  RegisterChoice(const PartitionSlots& slots, std::span<const Replica> replicas, bool met_doubt);

  /// Returns the record that both may get.
  Choice for_both() const;
  /// Returns a record that the own replica may get, and with which it lacks nothing that was agreed
  /// on. That needs no round. REQUIRES: for_both() has none.
  Choice for_own() const;
  /// Returns true if a round would fail because of full disks. It would still rewrite the value at
  /// the other replicas, so none should be asked for.
  bool is_round_refused() const;

 private:
  const msg::FetchedRecord* answer_of(MemberNumber member) const;
  bool has_data(MemberNumber member) const;
  const msg::FetchedRecord* agreed_on(bool none_can_agree) const;
  const msg::FetchedRecord* newest_vote() const;
  const msg::FetchedRecord* newest_left() const;
  size_t holders_of(const msg::FetchedRecord& fetched) const;
  bool can_run_rounds() const;

  const PartitionSlots& slots_;
  const std::span<const Replica> replicas_;
  const bool met_doubt_;
  const size_t majority_ = slots_.majority();
  std::vector<const msg::FetchedRecord*> votes_;  // One for each intact slot that has answered.
  size_t lost_ = 0;                               // The slots that are not intact.
  bool are_all_lost_dead_ = true;
  Round round_ = ~Round{0};
};

}  // namespace kv
