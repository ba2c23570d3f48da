// The plain course of the puts of one group (request_group.h):
//
//   add ─▶ minting ── made ──▶ spreading ── W durable: reply ──▶ every copy durable: ended
//
// All puts of a group are minted at one site, and their copies go to the same places, hints and
// moving slots included. Everything else is PutMachine's work: refusals, late answers, older
// siblings and later tries.
//
// Pure; deterministic. Not thread-safe.
#pragma once

#include <vector>

#include "libkv/coordinator/plan/request_group.h"
#include "libkv/coordinator/put/put_machine.h"

namespace kv {

class PutGroup {
 public:
  using Request = msg::ClientPut;
  using Machine = PutMachine;
  using Settings = PutSettings;

  /// One put. Each answer looks at the first fields only.
  struct Entry {
    explicit Entry(Request&& put) : request(std::move(put)) {}

    Instant due{};  ///< Then it is late, and is handed over.
    Instant made_at{};
    size_t bytes = 0;
    uint32_t durable = 0;      ///< A bit for each copy.
    uint32_t provisional = 0;  ///< The same.
    bool is_open = true;
    bool is_made = false;
    bool replied = false;
    WriteQuorum quorum;
    Round round = 0;
    Record record;
    Request request;
  };

  /// False: the put needs a machine from the start.
  static bool is_plain(const Request& request);
  static uint8_t quorum_of(const Request& request) { return request.w; }

  /// `settings` must outlive it. `room` is empty; its capacity is used.
  PutGroup(const Settings& settings, GroupTerms terms, std::vector<Entry> room);
  /// False: puts with this plan need a machine from the start, and none may be added.
  bool has_course() const { return !copies_.empty(); }
  const GroupTerms& terms() const { return terms_; }
  std::vector<Entry>& entries() { return entries_; }
  const std::vector<Entry>& entries() const { return entries_; }

  /// Sends the mint. REQUIRES: is_plain(), the group's terms, and fewer than kGroupRequestsMax.
  void add(Request&& request, CoordinatorActions* actions);
  /// These return false, and change nothing, if the answer is not plain. `actions->finished` tells
  /// that the put has ended. REQUIRES: the answer is for an open entry.
  bool on_answer(msg::MintMade& made, const Moment& at, CoordinatorActions* actions);
  bool on_answer(const msg::MintDurable& durable, const Moment& at, CoordinatorActions* actions);
  bool on_answer(const msg::Merged& merged, const Moment& at, CoordinatorActions* actions);
  /// Closes the entry. REQUIRES: it is open.
  HandedOver<Machine> hand_over(size_t index);

 private:
  struct Copy {
    MemberNumber member = 0;
    uint8_t slot = 0;
    bool hint = false;
  };

  bool lay_out(const PutLayout& layout);
  Instant deadline(const Entry& put) const;
  void send_merges(Entry& put, msg::RequestId base, CoordinatorActions* actions);
  bool take_durable(Entry& put, size_t copy, bool is_provisional, const Moment& at,
                    CoordinatorActions* actions);
  void reply(Entry& put, CoordinatorActions* actions) const;

  const Settings& settings_;
  GroupTerms terms_;
  MintSite site_;
  /// The minting site's copy, then the others. A put's request ids are their indices.
  InlineVector<Copy, 4> copies_;
  msg::Members owed_;
  WriteQuorum quorum_;  ///< Before any answer.
  uint8_t needed_ = 0;
  bool strict_ = terms_.strict || terms_.plan.keyspace->strict;
  std::vector<Entry> entries_;
};

}  // namespace kv
