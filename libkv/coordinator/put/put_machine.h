// One put (or delete) in an AP keyspace, from the client's request to its reply and until the slots
// that were late are settled (DeCandia et al., "Dynamo", 2007, 4.4–4.6).
//
//            ┌─────┐ refused: at the next site
//            ▼     │
//   start ─▶ minting ─── made ──────────────▶ spreading ─ W durable ─▶ reply ok ─▶ settling
//     │       │   ▲                             ▲
//     │       │   │ nobody has it, or in doubt  │
//     │       ▼   │                             │
//     └─────▶ searching ───── somebody has it ──┘
//
//   It searches if a mint was not answered, or if an earlier try of the client's may have been
//   made. While older siblings remain after W, the record is spread again, covering them. Settling
//   stores hints or owed repairs for late slots. No time, nobody left to ask, or W cannot be
//   reached: unavailable, or unknown. stale_epoch, from anyone: the action `replan`; with the newer
//   plan the minted record is spread anew, or, if there is none, minted anew.
//
// Rules it keeps:
// - A put is one write, however often it is tried. Each mint names the moment until which it may be
//   made. Before another, unless the earlier ones were refused, a *search* asks every place for the
//   put (put_search.h). If one has it, nothing is minted. Once the silent ones are given up
//   (patience.h), a strict put ends as *unknown*. A sloppy one is minted again, at one place after
//   the other until one does not refuse.
// - A fallback mints only if every slot has refused or was given up.
// - Only the *highest attempt that was sent and not refused* counts: it covers the earlier ones.
// - A plain put covers what is there: what its minting replica held, and the older siblings that
//   merges find elsewhere. Those are covered by spreading the same sibling with a wider context.
//   A plain delete covers every value that its first quorum names, whatever the timestamps say.
// - The client may write again once any try is acknowledged. So a try covers nothing after its
//   deadline or once it meets a later try's sibling, and a later try's reply waits while an earlier
//   one could cover such a write.
// - If every site has refused, a sloppy put is minted at a copy that refills or has no verdict.
// - It says *unavailable* only if every attempt was refused: if nothing can be stored anywhere.
// - Nothing is minted if the plan already shows that W cannot be reached. Where it can be only
//   with slots that gossip does not say are up, or where all others have failed, those are
//   *sounded out* first: asked for a digest, once. Who answers is live to this put.
// - Every wait, attempt, send and new plan is bounded (PutSettings).
//
// Pure; deterministic. Not thread-safe. Owns what it is constructed with. After `finished`, no
// call.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "libkv/coordinator/plan/asking.h"
#include "libkv/coordinator/plan/coordinator_actions.h"
#include "libkv/coordinator/plan/coordinator_plan.h"
#include "libkv/coordinator/plan/next_plan.h"
#include "libkv/coordinator/plan/put_layout.h"
#include "libkv/coordinator/put/put_search.h"
#include "libkv/coordinator/put/put_spread.h"

namespace kv {

struct PutSettings {
  /// How long after the client's deadline slots that are late are still settled.
  Duration grace = 2s;
  unsigned replans_max = 3;
  unsigned sends_max = 3;  ///< Of one copy to one place.
  unsigned searches_max = 8;
  unsigned attempts_max = msg::kAttemptsPerTry;  ///< Of mints. REQUIRES: no more than that.
};

class PutMachine {
 public:
  /// REQUIRES: plan.keyspace->kind is ap; the low 16 bits of `base` are 0.
  PutMachine(const PutSettings& settings, msg::ClientPut request, Plan plan, msg::RequestId base);
  PutMachine(const PutMachine&) = delete;
  PutMachine& operator=(const PutMachine&) = delete;

  void start(const Moment& at, CoordinatorActions* actions);
  /// Answers that are late, repeated or unknown are taken or ignored as is right.
  void on_answer(msg::MintMade made, const Moment& at, CoordinatorActions* actions);
  void on_answer(const msg::MintDurable& durable, const Moment& at, CoordinatorActions* actions);
  void on_answer(const msg::Merged& merged, const Moment& at, CoordinatorActions* actions);
  void on_answer(const msg::Done& done, const Moment& at, CoordinatorActions* actions);
  void on_answer(const msg::ReadDone& done, const Moment& at, CoordinatorActions* actions);
  void on_answer(const msg::PutFound& found, const Moment& at, CoordinatorActions* actions);
  /// The request never left this process (no connection, full queue): certainly not received. A
  /// search's question: its member is dead.
  void on_not_sent(msg::RequestId id, const Moment& at, CoordinatorActions* actions);
  void on_tick(const Moment& at, CoordinatorActions* actions);
  void on_transfers(const Transfers& transfers, const Moment& at, CoordinatorActions* actions);
  /// After the action `replan`. REQUIRES: a plan for the same key, of a map no older.
  void replan(Plan plan, const Moment& at, CoordinatorActions* actions);
  /// Ends it: the keyspace is gone, or the daemon stops. Replies, if nothing was replied yet, with
  /// `answer` if nothing can have been stored, else unknown.
  void abandon(Answer answer, const std::string& why, const Moment& at,
               CoordinatorActions* actions);
  const msg::ClientPut& request() const { return request_; }
  /// Returns the member at which its mint is in flight, or 0.
  MemberNumber awaited_minter() const {
    const bool is_awaited = !attempts_.empty() && attempts_.back().state == AttemptState::waiting;
    return is_awaited ? attempts_.back().site.member : 0;
  }

 private:
  enum class AttemptState { waiting, silent, made, refused };
  struct MintAttempt : Asking {
    Attempt number = 1;
    MintSite site;
    /// Empty: found by a search. Then no site counts as its holder.
    std::optional<unsigned> plan_number;
    AttemptState state = AttemptState::waiting;
    Instant until{};  ///< It is not made later than this.
    bool durable = false;
    bool provisional = false;
    bool widened = false;  ///< Its context covers what merges have found: all places get it anew.
    bool has_covered = false;  ///< A quorum has named what it holds, and the record covers that.
    Record record;
    Round round = 0;
  };

  /// Members that are not up are asked whether they answer.
  struct Sounding {
    bool done = false;  ///< Once a plan.
    std::vector<std::pair<msg::RequestId, MemberNumber>> silent;
    Instant sent{};
    std::optional<Instant> due;  ///< Empty: nothing waits for it.
  };

  void begin_plan(const Step& step);
  void go_on(const Step& step);
  bool sound_out(const Step& step);
  std::optional<MemberNumber> take_sounded(msg::RequestId id);
  void sounded(MemberNumber member, const Step& step);
  void sounding_is_over(const Step& step);
  void end_sounding(const Step& step);
  void mint_next(const Step& step);
  void send_mint(const MintSite& site, const Step& step);
  const PutLayout& layout_for(const MintSite& site);
  std::optional<MintSite> choose_site();
  bool is_any_slot_left() const;
  bool begin_last_resort();
  MintAttempt* attempt_of(msg::RequestId id);
  Attempt last_number() const { return request_.try_number * msg::kAttemptsPerTry + mints_; }
  std::optional<size_t> standing() const;
  void made(MintAttempt& attempt, msg::MintMade made, const Step& step);
  void refused(MintAttempt& attempt, Answer answer, Epoch epoch, const Step& step);
  void attempt_is_late(MintAttempt& attempt, const Step& step);
  void give_up_silent(const Moment& at);
  void search(const Step& step);
  bool is_extended() const { return request_.extension > Duration::zero(); }
  /// After the time that the client gave the try, it may have gone on, and somebody written since.
  bool may_cover(Instant now) const { return now < deadline_ && !is_extended(); }
  bool rules_out_later_try() const;
  void look_at_search(const Step& step);
  void take_found(const Step& step);
  void drop_replaced(MintAttempt& attempt, const Step& step);
  void adopt(size_t index, const Step& step);

  void settle(const Step& step);
  void look_at_spread(const Step& step);
  bool may_earlier_try_cover(Instant now) const;
  bool leaves_older() const;
  void cover_older(const Step& step);
  void fail(Answer if_nothing_stored, const std::string& why, const Step& step);
  void fail_short(const Step& step);
  void reply(Answer answer, std::string detail, const Step& step);
  std::string facts() const;
  std::string full_disks() const;
  bool may_be_stored() const;
  Instant next_wake() const;

  PutSettings settings_;
  msg::ClientPut request_;
  Plan plan_;
  RequestIds ids_;

  QuorumRule rule_{1, 1};
  bool strict_ = false;
  bool hints_count_ = false;  ///< Towards W.
  bool is_last_resort_ = false;
  bool is_at_limit_ = false;  ///< A replica has denied the put for the keyspace's size limit.
  Patience patience_;
  Instant deadline_{};  ///< The client's try: nothing is minted or covered after it.
  Instant reply_by_{};  ///< Later than that if a slow link still carries the value.
  Instant give_up_{};
  Instant begun_{};                ///< The put's first try.
  Instant earlier_over_{};         ///< When no attempt of an earlier try can be made any more.
  bool try_in_doubt_ = false;      ///< An earlier try of the client's may have been made.
  bool may_be_overtaken_ = false;  ///< This try came late, and a later one may have been made.

  MintSites sites_;
  std::optional<PutLayout> layout_;  ///< Of the plan, for layout_site_.
  MintSite layout_site_;
  size_t next_site_ = 0;
  std::set<MemberNumber> refused_by_;
  std::set<MemberNumber> corrupt_at_;    ///< Of those.
  std::set<MemberNumber> refilling_at_;  ///< Of those.

  Sounding sounding_;
  std::unique_ptr<PutSearch> search_;  ///< Null: none runs.
  unsigned searches_ = 0;
  size_t dead_slots_ = 0;              ///< Slots that can restart only on this host.
  bool has_searched_ = false;          ///< And nothing has come to be in doubt since.
  std::vector<MintAttempt> attempts_;  ///< In the order of their numbers.
  Attempt mints_ = 0;
  std::optional<size_t> adopted_;  ///< The attempt that is being spread.
  std::optional<PutSpread> spread_;
  std::string last_refusal_;

  NextPlan next_plan_{settings_.replans_max};
  bool is_reply_held_ = false;  ///< The quorum is met, and the reply waits for earlier_over_.
  bool replied_ = false;
  bool finished_ = false;
};

}  // namespace kv
