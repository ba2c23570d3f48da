// Decides which record of a linearizable key anti-entropy may copy without a round. Pure.
#pragma once

#include <span>
#include <vector>

#include "libkv/repair/machines/repair_actions.h"

namespace kv {

/// `owners`: of the slots, those that are up, each as often as it has one; a majority of all
/// `slots` decides. `lost`: slots whose owner is dead. `fillers`: members that fill copies now,
/// of any partition.
struct PartitionSlots {
  std::vector<MemberNumber> owners;
  size_t slots = 0, lost = 0, fillers = 1;
  bool loss_is_accepted = false;  ///< An admin has agreed that what is left counts.
  size_t majority = slots / 2 + 1;
  std::vector<Slot> moving = {};        ///< In a round, these count only with their successor.
  std::vector<MemberNumber> full = {};  ///< The owners whose disks take no new values.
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
  /// Returns the record that the own replica may get if it refills without rounds. REQUIRES:
  /// for_both() has none.
  Choice for_refill() const;
  /// Returns true if a round would fail because of full disks. It would still rewrite the value at
  /// the other replicas, so none should be asked for.
  bool is_round_refused() const;

 private:
  const msg::FetchedRecord* agreed_on(bool none_can_agree) const;
  const msg::FetchedRecord* newest_vote() const;
  const msg::FetchedRecord* newest_left() const;
  size_t slots_with_silent_successor() const;

  const PartitionSlots& slots_;
  const std::span<const Replica> replicas_;
  const bool met_doubt_;
  std::vector<const msg::FetchedRecord*> votes_;  // One for each slot whose replica counts.
  size_t lost_;
  Round round_ = ~Round{0};
};

}  // namespace kv
