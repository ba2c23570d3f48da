// One page of a scan across the cluster, in key order (AP keyspaces).
//
//   member 1   a─────c───e│           Each member answers pages of what it holds, in key order. The
//   member 2   a─b───────────f│       streams are merged by key. A key is complete once the page of
//   member 3   ──b───c│               every answering member has passed it: here up to c; member 3
//                    ▲                is asked for more before e is looked at.
//                 frontier
//
// - It answers only where, for every partition, R slots (or fallbacks in place of slots that are
//   down) answer; else unavailable, saying how many partitions lack it. No more than these are
//   asked while all is well.
// - A member that gossip does not say is up is asked, once, where the others are fewer than R.
// - A member that fails on the way is left out from there on, if the others still suffice; if not,
//   the page ends at the frontier. `next` is exact: no key is shown twice or left out between
//   pages.
// - A member that is late is set aside if the other slots suffice, and is asked again if they turn
//   out not to. A fallback takes its place only when it is given up (patience.h).
// - A member that meets damaged blocks still answers for its other partitions, and the damaged ones
//   count as refilling. If that does not suffice, the member is left out like one that failed.
// - A page is bounded in records, bytes and in keys looked at (deleted keys are looked at, not
//   shown), so it may be short, or empty, and still have more to come.
// - With `reads_values_once`, one member sends values and the others outlines. Where it lacks a
// value
//   that they have, the rest of the page is read with values from all.
// - A record with an intent stays in the page as it is. Such a page must go through a PageSettler
//   (coordinator/cp/page_settler.h) before a client sees it.
// - With ClientScan::is_agreed, so must a key whose record a majority does not hold under one
// ballot,
//   or whose value may have expired.
// - With ClientScan::coverage, all members of the rows are first asked for their hints
//   (scanned_hints.h), and then all replicas for their records. The page is complete if the members
//   that did not answer cannot form a write quorum.
// - A strict scan sees every put that strict quorums acknowledged before it began (R + W > N). It
//   repairs nothing, so two scans may differ on a put that was not acknowledged.
//
// Pure; deterministic. Not thread-safe. Owns what it is constructed with. After `finished`, no
// call.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "libkv/base/limits.h"
#include "libkv/base/thresholds.h"
#include "libkv/coordinator/plan/asking.h"
#include "libkv/coordinator/plan/coordinator_actions.h"
#include "libkv/coordinator/plan/next_plan.h"
#include "libkv/coordinator/plan/patience.h"
#include "libkv/coordinator/read/scan_plan.h"
#include "libkv/coordinator/read/scanned_hints.h"

namespace kv {

struct ScanSettings {
  size_t records_max = limits::scan_page_records_max;
  size_t bytes_max = thresholds.scan_page_bytes;
  size_t looked_at_max = thresholds.scan_examined_keys;
  unsigned replans_max = 3;
  unsigned sends_max = 2;  ///< Of one page's request to one member.
};

class ScanMachine {
 public:
  /// REQUIRES: plan.keyspace->kind is ap; the low 16 bits of `base` are 0.
  ScanMachine(const ScanSettings& settings, msg::ClientScan request, ScanPlan plan,
              msg::RequestId base);

  void start(const Moment& at, CoordinatorActions* actions);
  void on_answer(msg::ScanPageDone done, const Moment& at, CoordinatorActions* actions);
  void on_not_sent(msg::RequestId id, const Moment& at, CoordinatorActions* actions);
  void on_tick(const Moment& at, CoordinatorActions* actions);
  void on_transfers(const Transfers& transfers, const Moment& at, CoordinatorActions* actions);
  /// After the action `replan`. REQUIRES: a plan for the same keyspace, of a map no older.
  void replan(ScanPlan plan, const Moment& at, CoordinatorActions* actions);
  /// Ends it: replies with `answer` if nothing was replied yet.
  void abandon(Answer answer, const std::string& why, const Moment& at,
               CoordinatorActions* actions);
  const msg::ClientScan& request() const { return request_; }

 private:
  struct Stream : Asking {  ///< For the page that is awaited.
    bool waiting = false;
    bool exhausted = false;
    bool is_partial = false;           ///< Some of `refilling` are damaged.
    std::vector<msg::KeyRecord> page;  ///< Without what the member does not speak for.
    size_t position = 0;
    std::string cursor;  ///< The next page's start: `from`, or reverse `to`.
    std::set<PartitionId> refilling;
    std::set<PartitionId> incomplete;  ///< Those of them that are not merely without a verdict.
    unsigned pages = 0;                ///< Asked for so far.
    uint64_t record_bytes = 0;  ///< Of the large record with which the page begins that is awaited.

    const msg::KeyRecord* head() const {
      return position < page.size() ? &page[position] : nullptr;
    }
    Record take_head() { return std::move(page[position++].record); }
  };

  void begin_plan(const Step& step);
  bool checks_coverage() const { return request_.coverage != msg::Coverage::unchecked; }
  bool reads_hints() const { return !hints_; }
  bool wants_outlines(MemberNumber member) const;
  std::set<MemberNumber> wanted_members() const;
  void open_streams(const Step& step);
  void ask_members(const Step& step);
  void take_hints(const Step& step);
  void send_page(MemberNumber member, Stream& stream, const Step& step);
  uint32_t records_per_page(const Stream& stream) const;
  Stream* stream_of(msg::RequestId id, MemberNumber* member);
  bool is_usable_despite_damage(const msg::ScanPageDone& done) const;
  bool take_page(MemberNumber member, Stream& stream, msg::ScanPageDone done);
  void wait_for_large(MemberNumber member, Stream& stream, uint64_t bytes, const Step& step);
  bool is_sound(const Stream& stream, const std::vector<msg::KeyRecord>& records) const;
  bool is_dispensable(MemberNumber member, Stream& stream, const std::set<MemberNumber>& lost,
                      const Step& step);
  bool can_do_without(MemberNumber member, const std::set<MemberNumber>& lost,
                      bool is_given_up) const;
  bool recall_late(const Step& step);
  void lose(MemberNumber member, const Step& step);
  ScanQuorum quorum() const { return {rules_, hints_count_, with_spares_, gone_}; }

  void settle(const Step& step);
  void advance(const Step& step);
  bool fetch_more(const Step& step);
  bool is_covered(const Step& step);
  bool has_quorums(const Step& step);
  bool accepts_gaps(const Step& step);
  std::string gaps_text() const;
  bool ask_spares(const Step& step);
  bool lose_damaged(const Step& step);
  bool is_covered_in_doubt();
  bool has_more() const;
  std::optional<SharedBytes> next_key() const;
  bool may_be_purged(const SharedBytes& key) const;
  void read_again(const Step& step);
  MemberNumber choose_value_source() const;
  std::optional<Record> merge_heads(const SharedBytes& key);
  void take_key(const SharedBytes& key, const Step& step);
  void take_agreed_key(const SharedBytes& key, const Moment& at);
  bool page_is_full() const;
  bool ids_run_short() const;
  Answer shortfall() const;
  void end_short(const Step& step);
  bool comes_before(BytesView a, BytesView b) const { return request_.reverse ? b < a : a < b; }
  std::string start_after(BytesView key) const;
  void finish_page(bool more, const Step& step);
  void fail(Answer answer, const std::string& why, const Step& step);
  std::string facts() const;
  std::string needed_text() const;

  ScanSettings settings_;
  msg::ClientScan request_;
  ScanPlan plan_;
  RequestIds ids_;

  std::vector<QuorumRule> rules_;  ///< Of the plan's rows.
  size_t needed_ = 1;              ///< By the first of them.
  Quorum asked_ = Quorum::keyspace;
  bool hints_count_ = false;
  bool with_spares_ = false;  ///< Wished for, or some that were asked had lost something.
  size_t records_max_ = 1;
  Instant deadline_{};

  std::map<MemberNumber, Stream> streams_;
  std::optional<ScannedHints> hints_;  ///< Empty while the streams are those of the hints.
  bool with_absent_ = false;           ///< Members that are not live are asked, too.
  MemberNumber value_source_ = 0;      ///< If set, the other members send outlines.
  std::set<MemberNumber> gone_;
  std::set<MemberNumber> corrupt_;    ///< Of those.
  std::set<MemberNumber> set_aside_;  ///< Of those: they were late, and are not given up.
  bool has_recalled_ = false;         ///< Then nobody is set aside any more.
  Patience patience_;
  bool coverage_known_ = false;
  size_t lacking_ = 0;
  ScanGaps gaps_;        ///< With the members that answer now.
  std::string gap_;      ///< Why a part of the page is incomplete, if it is.
  size_t doubtful_ = 0;  ///< Partitions that were read without a whole copy.

  Epoch newest_epoch_ = 0;  ///< Of all answers.
  Epoch opened_epoch_ = 0;  ///< This map existed before any of the streams was opened.
  msg::KeyRecord suspect_;  ///< The last result for which they were opened again.

  std::optional<std::string> frontier_;  ///< The last key that was looked at.
  std::vector<msg::KeyRecord> records_;
  size_t bytes_ = 0;
  size_t looked_at_ = 0;

  std::string last_refusal_;
  NextPlan next_plan_{settings_.replans_max};
  bool finished_ = false;
};

}  // namespace kv
