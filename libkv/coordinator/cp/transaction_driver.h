// Drives one transaction over keys of a cp keyspace. It needs no leader, log or clock: each step is
// a round of one key's register, and the outcome is decided at the *primary*, the smallest key that
// is written. The idea is that of Percolator (Peng and Dabek, 2010), without timestamps.
//
// A transaction that writes small values first tries a *staged* attempt, which waits for one sync.
// The idea is that of CockroachDB's parallel commits (Taft and others, 2020).
//
//   prepare all keys ─▶ lock all keys ─▶ reply ─▶ intent_settler.h commits at the primary
//
// - The prepares read the keys, so all conditions and limits are checked before the first lock.
// - Each lock can be made only under the ballot of its prepare. So whoever finds one of them can
//   fence the others out with a round of its own.
// - The attempt has committed if all locks were agreed, and never will if one was not. If that is
//   unknown, the driver aborts at the primary, which shows whether a settler has committed first.
//
// A staged attempt fails if any other request uses one of its keys meanwhile. All other attempts
// wait for three syncs, but hold the keys that they have got:
//
//   lock the primary ─▶ lock the others ─▶ commit at the primary ─▶ reply ─▶ intent_settler.h
//          ▲                   │ a lock failed        │ aborted
//          └── a new attempt ◀─┴──────────────────────┘
//
// - The primary is locked first. So whoever finds an intent whose primary has none knows that the
//   attempt is over.
// - Keys that are only read or compared are locked, too.
// - A lock is sent once. If it has no answer, the attempt is given up, and the next has a new id.
// - A lock rewrites the key's old value. So each gets a share of limits::locked_bytes_for(), and a
//   key whose value is larger only reports its size. If all sizes fit, the next attempt has shares
//   and a patience to match. Otherwise the transaction is refused.
// - The commit succeeds only if the primary's intent is still pending. Anybody may abort it once
//   the intent's patience is over. The next attempt then asks for twice the patience.
//
// A transaction that changes nothing takes no locks at first. It reads all keys, until each is
// known to have had its value when that pass began. That holds if the pass before found the same
// version, or if a majority of the replicas has not written the key since the coordinator last
// heard their counts of writes before the pass. If writers keep that from happening, it locks the
// keys, and then checks that the primary is still locked.
//
// A *hold* (msg::ClientTxn) is such a read with locks, which it leaves in place. The transaction
// that continues it, at any coordinator, is the same attempt: it adds its changes to the intents,
// and commits. If an intent is gone, it begins a new attempt.
//
// Pure; deterministic from `seed`. Not thread-safe. After `finished`, no call.
#pragma once

#include "libkv/base/limits.h"
#include "libkv/base/random.h"
#include "libkv/coordinator/cp/key_steps.h"

namespace kv {

class TransactionDriver {
 public:
  /// The ids of its attempts are {seed, 1}, {seed, 2} and so on, so `seed` must never repeat.
  /// REQUIRES: check_transaction() accepts the request.
  TransactionDriver(msg::ClientTxn request, uint64_t seed, Duration patience,
                    size_t bytes_max = limits::transaction_bytes_max);

  /// Call it before start(). The first attempt then begins with on_tick(), which the driver asks
  /// for after a while, and which may come earlier.
  void wait_for_turn() { waits_for_turn_ = true; }
  bool waits_for_turn() const { return waits_for_turn_; }
  /// Call it before start(), if ClusterMap::allows_staging().
  void allow_staging();
  /// Returns true if it has sent staged locks, or may still do so.
  bool stages() const { return may_stage_ || (held_ && held_->is_staged); }
  /// No attempt to write begins before `end`, unless the transaction has little time left.
  void set_pause(Instant end) { paused_until_ = end; }
  /// Returns true if it waits for the end of a pause. on_tick() may then come early.
  bool is_delayed() const { return is_delayed_; }
  void start(const Moment& at, StepActions* actions);
  void on_answers(StepAnswers answers, const Moment& at, StepActions* actions);
  void on_tick(const Moment& at, StepActions* actions);
  /// A step waits for a slow link until `end`, and the client has been told to wait.
  void extend(Instant end);
  /// Replies with `answer`, or with *unknown* if the transaction may have committed.
  void abandon(Answer answer, const std::string& why, StepActions* actions);

  const msg::ClientTxn& request() const { return request_; }
  /// Returns true if it is running this attempt, and will release it.
  bool runs(const PutId& attempt) const { return !request_.holds && held_.is_of(attempt); }
  /// Returns how many attempts were given up because of other requests.
  unsigned conflicts() const { return conflicts_; }

 private:
  enum class Phase : uint8_t {
    reading,
    preparing,
    staging,
    aborting,
    locking_primary,
    locking_others,
    committing,
    verifying,
    yielding,
    pausing
  };

  BytesView key(size_t index) const { return request_.keys[index].key.view(); }
  RegisterChange change_at(size_t index, ChangeVerb verb) const;

  void read_all(StepActions* actions);
  void on_reads(const StepAnswers& answers, StepActions* actions);
  void begin_unless_paused(const Moment& at, StepActions* actions);
  void prepare_all(StepActions* actions);
  void on_prepared(const StepAnswers& answers, const Moment& at, StepActions* actions);
  void on_staged(const StepAnswers& answers, const Moment& at, StepActions* actions);
  void on_abort_of_staged(const msg::PutDone& answer, const Moment& at, StepActions* actions);
  void begin_attempt(StepActions* actions);
  void continue_hold(StepActions* actions);
  SharedIntent intent_at_primary() const;
  bool has_seen_half_of_an_expiry() const;
  void share_old_bytes();
  void lock(std::vector<size_t> indices, StepActions* actions);
  std::vector<size_t> other_keys() const;
  void on_locks(const StepAnswers& answers, const Moment& at, StepActions* actions);
  void commit(StepActions* actions);
  void on_commit(const msg::PutDone& answer, const Moment& at, StepActions* actions);
  void on_committed(StepActions* actions);
  void on_aborted(const Moment& at, StepActions* actions);
  void pause(const Moment& at, StepActions* actions);

  uint64_t old_bytes() const;
  bool refuses_old_values(const StepAnswers& answers, StepActions* actions);
  bool refuses_size(StepActions* actions);
  void succeed(StepActions* actions);
  void refuse(size_t index, StepActions* actions);
  void finish(msg::PutDone reply, StepActions* actions);

  msg::ClientTxn request_;
  const bool writes_;
  const uint64_t seed_;
  const size_t bytes_max_;
  bool waits_for_turn_ = false, is_delayed_ = false, may_stage_ = false;
  Instant paused_until_ = Instant::min();
  std::optional<Instant> delay_limit_;  ///< Set when it first meets a pause.
  Random random_;
  size_t primary_ = 0;  ///< Its index in the request.
  Intent intent_;       ///< Of the latest attempt, as the other keys get it.
  SharedIntent held_;   ///< The primary's intent, while the attempt may hold locks.
  Phase phase_ = Phase::pausing;
  std::vector<size_t> locking_;      ///< The indices of the keys in the present batch of locks.
  std::vector<Record> found_;        ///< By index: what the last read or lock has found.
  std::vector<uint64_t> old_bytes_;  ///< By index: the size of the value that a lock has found.
  std::vector<uint64_t> shares_;     ///< By index: what the present attempt may lock.
  Duration old_values_patience_{};   ///< The part of the intent's patience that is for those.
  Instant lock_deadline_{}, commit_deadline_{};
  Duration pause_ = 500us;
  unsigned passes_ = 0, conflicts_ = 0, commits_in_doubt_ = 0;
  std::string obstacle_ = "the replicas did not answer in time";
};

}  // namespace kv
