// The plain course of the gets of one group (request_group.h):
//
//   add ─▶ reading: the first replica is asked for the record, R − 1 others for a digest
//             └─ all have answered, with equal digests ─▶ reply, ended
//
// Everything else is GetMachine's work: copies that differ, refusals, hedges, stand-ins and large
// records.
//
// A get of a linearizable key takes the same course with a majority: a record that a majority holds
// durably is the key's value (cp/register_read.h). At any trouble it begins anew as a RegisterRead.
//
// Pure; deterministic. Not thread-safe.
#pragma once

#include <vector>

#include "libkv/coordinator/plan/request_group.h"
#include "libkv/coordinator/read/get_machine.h"
#include "libkv/transport/retry_budget.h"

namespace kv {

class GetGroup {
 public:
  using Request = msg::ClientGet;
  using Machine = GetMachine;
  using Settings = GetSettings;

  /// One get.
  struct Entry {
    explicit Entry(Request&& get) : request(std::move(get)) {}

    Instant due{};  ///< Then it is late, and is handed over.
    size_t bytes = 0;
    QuorumRule::Slots answered = 0;  ///< A bit for each reader.
    bool is_open = true;
    Hash128 digest;  ///< Of all that have answered; so is the round.
    Round round = 0;
    Record record;
    Request request;
  };

  /// False: the get needs a machine from the start.
  static bool is_plain(const Request& request);
  static uint8_t quorum_of(const Request& request) { return request.r; }

  /// `settings` must outlive it. `room` is empty; its capacity is used.
  GetGroup(const Settings& settings, GroupTerms terms, std::vector<Entry> room);
  /// False: gets with this plan need a machine from the start, and none may be added.
  bool has_course() const { return !readers_.empty(); }
  const GroupTerms& terms() const { return terms_; }
  std::vector<Entry>& entries() { return entries_; }
  const std::vector<Entry>& entries() const { return entries_; }

  /// Sends the reads. REQUIRES: is_plain(), the group's terms, and fewer than kGroupRequestsMax.
  void add(Request&& request, CoordinatorActions* actions);
  /// Returns false, and changes nothing, if the answer is not plain. `actions->finished` tells that
  /// the get has ended. REQUIRES: the answer is for an open entry.
  bool on_answer(msg::ReadDone& done, const Moment& at, CoordinatorActions* actions);
  /// Gives a late get more time, and returns true, if the budget has nothing left for a hedge, and
  /// none would replace a silent reader. REQUIRES: at.routing is set.
  bool postpone(Entry& get, const Moment& at, RetryBudget& hedges) const;
  /// Closes the entry. REQUIRES: it is open.
  HandedOver<Machine> hand_over(size_t index);

 private:
  bool agrees(const Entry& get, size_t reader, const msg::ReadDone& done, WallTime now) const;
  Instant due_of(const Entry& get) const;
  static void end(Entry& get, CoordinatorActions* actions);

  const Settings& settings_;
  GroupTerms terms_;
  bool is_linearizable_ = false;
  bool strict_ = false;
  InlineVector<MemberNumber, 4> readers_;  ///< A get's request ids are their indices.
  InlineVector<Duration, 4> hedge_after_;  ///< By reader.
  std::vector<Entry> entries_;
};

}  // namespace kv
