// One get in an AP keyspace, from the client's request to its reply and the read repair after it
// (DeCandia et al., "Dynamo", 2007, 4.5 and 5).
//
//   start ─▶ reading: R of the slots, nearest and quickest first, one the record, others a digest
//              │   an answer late (p95): one more is asked     refused: one more is asked
//              ▼
//            R answered ── a digest differs ─▶ fetching: the records that differ
//              │                                   │
//              ▼                                   ▼
//            merge all ◀───────────────────────────┘
//              │ sloppy                    │ strict: do R slots hold it durably?
//              ▼                           ▼ no
//            reply                      repairing: merges to the stale, then to the other slots
//              │                           │ R slots hold it
//              ▼                           ▼
//            repair the stale ◀────────  reply
//              ▼
//            finished
//
// - In a sloppy quorum, fallbacks and replicas that refill make up the number that the other slots
//   cannot reach, because too many have refused or were given up (patience.h). Fallbacks are not
//   read before that. In a strict quorum only slots count, and none that refills.
// - With each-quorum every data centre is a part of the quorum, and needs its own majority. A late
//   or refusing slot is replaced only within its part.
// - "No such key" needs the answer of a slot that does not refill.
// - A moving slot is read at its reader, but holds something durably (strict) only when owner and
//   successor both do.
// - A slot that gossip does not say is up is asked last, once, and with a short patience: when the
//   others are fewer than R, or do not answer. A hedge never goes there.
// - A replica tells the size of a large record before it sends it. Then one replica alone is asked
//   for the record, and has more time.
// - If a replica reports a size that the client does not accept, the answer is *too_large* at once.
// - A replica at which the key's bytes are corrupt does not count, and is named as owed a repair.
//
// Pure; deterministic. Not thread-safe. Owns what it is constructed with. After `finished`, no
// call.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "libkv/coordinator/plan/asking.h"
#include "libkv/coordinator/plan/coordinator_actions.h"
#include "libkv/coordinator/plan/coordinator_plan.h"
#include "libkv/coordinator/plan/next_plan.h"
#include "libkv/coordinator/plan/patience.h"
#include "libkv/coordinator/plan/quorum.h"

namespace kv {

struct GetSettings {
  /// How long after its reply late answers are still repaired.
  Duration grace = 1s;
  unsigned replans_max = 3;
  unsigned sends_max = 2;  ///< Of a read or repair to one place.
};

class GetMachine {
 public:
  /// REQUIRES: plan.keyspace->kind is ap; the low 16 bits of `base` are 0.
  GetMachine(const GetSettings& settings, msg::ClientGet request, Plan plan, msg::RequestId base);

  void start(const Moment& at, CoordinatorActions* actions);
  void on_answer(msg::ReadDone done, const Moment& at, CoordinatorActions* actions);
  void on_answer(const msg::Merged& merged, const Moment& at, CoordinatorActions* actions);
  void on_answer(const msg::Done& done, const Moment& at, CoordinatorActions* actions);
  void on_not_sent(msg::RequestId id, const Moment& at, CoordinatorActions* actions);
  void on_tick(const Moment& at, CoordinatorActions* actions);
  void on_transfers(const Transfers& transfers, const Moment& at, CoordinatorActions* actions);
  /// After the action `replan`. REQUIRES: a plan for the same key, of a map no older.
  void replan(Plan plan, const Moment& at, CoordinatorActions* actions);
  /// Ends it: replies with `answer` if nothing was replied yet.
  void abandon(Answer answer, const std::string& why, const Moment& at,
               CoordinatorActions* actions);
  const msg::ClientGet& request() const { return request_; }

 private:
  using Part = QuorumRule::Part;
  enum class State { unasked, waiting, answered, refused };
  struct Source : Asking {
    Candidate candidate;
    std::optional<size_t> slot;  ///< Empty: a fallback.
    State state = State::unasked;
    bool full = false;       ///< The last read asked for the record.
    bool hedged = false;     ///< Another was asked because this one is late.
    bool timed_out = false;  ///< Its answer is late, so it is not expected any more.
    bool refilling = false;
    bool unjudged = false;  ///< It refills only in that its start has no verdict.
    bool corrupt = false;
    Instant repeat_after{};  ///< Before this, a large record may be on its way unnoticed.
    Hash128 digest;
    std::optional<Record> record;
    Round round = 0;
    Round reread_for = 0;       ///< It was asked again after another slot had shown this round.
    uint64_t record_bytes = 0;  ///< Of a large record, once it has told that.
    /// Fallbacks are read only where the quorum has a single part.
    bool is_in(const Part& part) const { return !slot || part.has(*slot); }
  };
  struct Repair : Asking {
    MemberNumber member = 0;
    bool acknowledged = false;
    bool failed = false;
  };

  void begin_plan(const Step& step);
  void make_sources();
  void add_fallbacks();
  bool counts_slot(size_t slot) const { return (rule_.slots() >> slot & 1) != 0; }
  bool is_reading() const { return !replied_ && !merged_ && !next_plan_.is_awaited(); }
  const Part& part_of(const Source& source) const;
  void ask_enough(const Step& step);
  void ask_next(const Part& part, const Step& step);
  void hedge(const Part& part, const Step& step);
  bool expects_enough(const Part& part) const;
  void send_read(Source& source, bool full, const Step& step);
  bool needs_full() const;
  bool may_ask(const Source& source, const Part& part) const;
  bool is_whole(const Source& source) const;
  bool may_substitute(const Source& source) const;
  template <typename Judge>
  size_t count_in(const Part& part, Judge&& judge) const;
  size_t open_slots(const Part& part) const;
  size_t substitutes_counted(const Part& part) const;
  size_t counted(const Part& part) const;
  size_t counted() const;
  Source* source_of(msg::RequestId id);
  void wait_for_large(Source& source, uint64_t bytes, const Step& step);
  void refuse(Source& source, Answer answer, Epoch epoch, const Step& step);
  void source_is_late(Source& source, const Step& step);
  void look_at_silence(Source& source, const Step& step);
  void give_up(Source& source);

  void settle(const Step& step);
  void progress(const Step& step);
  void look_at_strict(const Step& step);
  void look_for_end();
  bool fetch_differing(const Step& step);
  bool read_again_after_purge(const Step& step);
  bool is_known(const Hash128& digest) const;
  void merge_answers();
  void start_strict_repair(bool all_slots, const Step& step);
  bool holds(MemberNumber member) const;
  bool is_heard(MemberNumber member) const;
  QuorumRule::Slots slots_holding() const;
  void repair_stale(const Step& step);
  void repair(MemberNumber member, const Step& step);
  void send_repair(Repair& repair, const Step& step);
  void look_at_silence(Repair& repair, const Step& step);
  void repair_is_late(Repair& repair, const Step& step);
  void owe_corrupt(const Step& step);
  bool slot_is(State state) const;
  bool may_tell_absence() const;
  void ask_slots(const Step& step);
  bool may_still_answer(const Part& part) const;
  const Part* lost_part() const;
  void reply_record(const Step& step);
  void reply_too_large(uint64_t bytes, const Step& step);
  void fail(Answer answer, const std::string& why, const Step& step);
  void fail_short(const Step& step);
  std::string facts() const;
  std::string dc_without_majority() const;
  Instant next_wake() const;

  GetSettings settings_;
  msg::ClientGet request_;
  Plan plan_;
  RequestIds ids_;

  QuorumRule rule_{1, 1};
  bool strict_ = false;
  bool stand_ins_count_ = true;  ///< Towards R.
  bool is_large_ = false;        ///< The client knows that it takes longer.
  Instant deadline_{};
  Instant give_up_{};
  std::string last_refusal_;

  std::vector<Source> sources_;  ///< In the order in which they are asked.
  std::optional<Record> merged_;
  Hash128 merged_digest_;
  Round merged_round_ = 0;
  std::vector<Repair> repairs_;
  bool repaired_all_slots_ = false;
  std::optional<msg::RequestId> owe_id_;
  bool owed_sent_ = false;

  NextPlan next_plan_{settings_.replans_max};
  Patience patience_;
  bool replied_ = false;
  bool finished_ = false;
};

}  // namespace kv
