// What happened to a simulated cluster's keys, and the judgement over it.
//
// The history knows every put that a client began, every dot that a replica minted for it (seen on
// the network), what each mint covered, and what was acknowledged. From that it decides, without
// trusting any merge of the code under test, what may and what must be visible:
//
//   lost      an acknowledged put that is neither visible nor covered. Covered is what a put knew
//             when it was minted (the context it was sent with; for a plain put what its minting
//             replica held) or came to cover before it was acknowledged; and the covering put must
//             itself be visible, or covered
//   ghost     a visible value that an acknowledged put covered
//   again     a strict put that was made more than once
//   left      in the end, a value beside a plain put that began after it was acknowledged and is
//             newer, at a slot that held both: a plain overwrite leaves nothing older
//   undeleted a get shows a value that was acknowledged before an acknowledged plain delete began,
//             whatever their timestamps
//   stale     a get or a row of a scan that began after an acknowledged put and does not know it
//             (their quorums overlapping), or a strict get that knows less than an earlier one
//   unsaved   a complete backup lacks a put that was acknowledged with the keyspace's W before it
//   false     a value shown for a key for which no client wrote it
//   unbacked  a put answered ok, or its count of copies, without the word of as many slots that
//   they
//             hold it durably; a slot and a hint for it are one
//   twice     a dot made for two values, or two attempts of a put in one record
//
// A sloppy request is held to the same rules as a strict one, unless the injected faults have left
// its key with fewer replicas than its quorum (outage_log.h). Such a put counts once all hints have
// been delivered.
//
// In an lww keyspace, a put covers those with lower timestamps instead.
//
// A sloppy put may be made again when nobody can say whether it was made; it may then come back
// after a delete that saw it (kv-consistency(7), "Safe to try again"). Such puts are counted, and
// their revival is not judged; nor is that of a request which the network delivers twice, as no
// transport that is used does that. Where disks lose durable copies, only what more copies
// acknowledged than may be lost is judged.
//
// A purge takes a dead record away with its context. From then on its deletes, and the puts that
// they covered, need not be known; a value that is shown again is a ghost as ever.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "libkv/base/time.h"
#include "libkv/model/ids.h"
#include "libkv/model/mint.h"
#include "libkv/model/record.h"
#include "libkv/protocol/messages/client_messages.h"
#include "libkv/protocol/messages/node_messages.h"
#include "libkv/protocol/messages/repair_messages.h"
#include "tests/sim/sim_network.h"

namespace kv {

/// This tells which stale results the injected faults excuse.
class Outages {
 public:
  virtual ~Outages() = default;
  /// Returns true if the key has had fewer than `needed` replicas at some moment since then.
  virtual bool was_short(const std::string& key, unsigned needed, Instant since) = 0;
  /// Returns the first moment after `time` at which no hint was left, or Instant::max().
  virtual Instant hints_delivered_after(Instant time) const = 0;
};

class History {
 public:
  /// Without this, all sloppy requests are excused. `outages` must outlive it.
  void set_outages(Outages* outages) { outages_ = outages; }
  /// How many holders of a partition may lose what they held durably. Now, for good.
  void set_copies_lost(unsigned copies) { copies_lost_ = copies; }
  /// N and W may change while the open puts are tried.
  void let_copies_change();
  bool may_lose_copies() const { return copies_lost_ > 0; }
  /// By how much a value may be shown too long: what clocks are apart, and a put's time left.
  static constexpr Duration kExpirySlack = 40s;
  /// A delete is purged no sooner, by the clocks of the slots.
  static constexpr Duration kPurgeAge = 1s;
  /// A delete looks older than it is where a slow clock has stamped it, and its minter has left.
  void note_clocks_apart() { purged_no_sooner_ = {}; }
  /// A member without the cluster's time has gone by a wrong clock: values may expire at any time.
  void excuse_expiry() {
    expiry_is_excused_ = true;
    note_clocks_apart();
  }
  /// Only falsehood is a violation from now on: more copies may be lost than anything survives.
  void judge_falsehood_only() { falsehood_only_ = true; }

  /// Only falsehood is a violation for keys with this prefix, from violation number `since` on.
  void excuse(const std::string& prefix, size_t since);

  /// Keyspaces may be read-only or at their size limits from now on.
  void allow_denials() { allows_denials_ = true; }
  bool allows_denials() const { return allows_denials_; }

  /// What a put waits for.
  struct Terms {
    unsigned w = 0, n = 0;
    bool strict = false;  ///< Hints do not count.
    bool grows = false;   ///< Until it has, members have several slots.
    /// kv reports the loss of so many replicas, which is the keyspace's W. 0: it does not.
    unsigned reported_loss = 0;
    bool last_write_wins = false;
  };
  /// A client begins a put.
  void begin_put(const std::string& key, const msg::ClientPut& put, const Terms& terms,
                 Instant now);
  /// Its client has its answer.
  void end_put(const std::string& key, const msg::ClientPut& put, const msg::PutDone& done,
               Instant now);
  /// A get or a scan that waits for `r` of `n` slots.
  struct Read {
    Instant began, ended;
    unsigned r = 0, n = 0;
    bool strict = false;
    bool is_monotonic = true;  ///< As in SimKeyspace.
  };
  void end_get(const std::string& key, const msg::GetDone& done, const Read& get);
  void saw_row(const std::string& key, const Record& visible, const Read& scan);
  /// A scan has ended without showing this key, which is never deleted.
  void saw_no_row(const std::string& key, const Read& scan);
  /// A backup of the keyspace, which began at `began`, was said to be complete.
  void saw_backup(const std::string& keyspace, unsigned w, Instant began,
                  const std::map<std::string, Record>& rows);
  /// Anything was shown of a key.
  void saw_visible(const std::string& key, const Record& visible, Instant now);

  // Seen on the network.
  void saw_sent_twice(BytesView key, const PutId& put);
  void saw_mint(SimHost coordinator, const msg::Mint& mint);
  void saw_made(SimHost coordinator, const msg::MintMade& made, Instant now);
  void saw_durable(SimHost coordinator, SimHost member, const msg::MintDurable& durable);
  void saw_merge(SimHost asker, const msg::Merge& merge, Instant now);
  void saw_read(SimHost asker, const msg::Read& read);
  void saw_read_done(SimHost asker, const msg::ReadDone& done);
  void saw_merged(SimHost asker, SimHost member, const msg::Merged& merged);
  void saw_purge(const msg::Purge& purge, Instant now);

  /// Judges what is visible of a key at the end.
  void judge(const std::string& key, const Record& visible);

  struct Figures {
    uint64_t puts = 0, acknowledged = 0, unknown = 0, unavailable = 0, checked = 0;
    uint64_t gets_checked = 0, scans_checked = 0, backups_checked = 0;
    uint64_t made_again = 0;     ///< Sloppy puts.
    uint64_t purged = 0;         ///< Records, at each slot.
    uint64_t transactions = 0;   ///< Of several keys, that have succeeded.
    uint64_t copied = 0;         ///< Records that were sent in table copies.
    uint64_t redis_checked = 0;  ///< Operations of kv-redis with a known outcome.
    uint64_t overlaps = 0;       ///< Drops in a partition that another leader has listed meanwhile.
  };
  const Figures& figures() const { return figures_; }
  const std::vector<std::string>& violations() const { return violations_; }
  std::vector<std::string> keys() const;
  void violation(std::string what) { violations_.push_back(std::move(what)); }
  /// A violation unless only falsehood is.
  void stale(std::string what) { say(std::move(what)); }
  void note_transaction() { ++figures_.transactions; }
  void note_copied() { ++figures_.copied; }
  void note_overlap() { ++figures_.overlaps; }
  void checked_redis(uint64_t operations) { figures_.redis_checked += operations; }
  void checked_scan() { ++figures_.scans_checked; }

 private:
  struct Mint {
    Dot dot;
    WallTime timestamp;
  };
  /// What a put covered at some moment: all that the context knows, but for `kept`.
  struct Cover {
    Instant at{};
    CausalContext context;
    std::vector<Dot> kept;
  };
  struct Put {
    PutMode mode = PutMode::over_what_is_there;
    CausalContext sent_context;
    bool tombstone = false;
    SharedBytes value;
    Duration ttl{0};
    Instant begun{};
    Terms terms;
    unsigned copies = 0;  // That acknowledged it.
    unsigned slots = 0;   // Of these, not hints.
    bool sent_twice = false;
    bool met_outage = false;  // It is sloppy, and fallbacks were allowed to count.
    bool acknowledged = false;
    Instant acknowledged_at{};
    CausalContext reply_context;
    std::map<Attempt, std::vector<Mint>> mints;
    std::vector<Cover> covers;
    std::set<WallTime> timestamps;  // Those of its mints, and those that a delete was raised to.
    std::set<MemberNumber> direct, hinted;  // Slots that said durable, or for which a hint did.
  };
  struct KeyHistory {
    std::map<PutId, Put> puts;
    std::set<PutId> open;           // Not answered yet.
    std::optional<Instant> purged;  // Last.
    std::vector<std::pair<Read, CausalContext>> strict_gets;
  };
  struct Asked {
    std::string key;
    PutId put;
    Attempt attempt;
    PutMode mode;
    CausalContext context;
    msg::Members hint_for;
  };
  struct AskedToMerge {
    std::string key;
    CausalContext context;
    msg::Members hint_for;
  };

  bool covers_put(const Put& by, const PutId& id, const Put& put,
                  Instant until = Instant::max()) const;
  bool may_win(const Put& by, const Put& put) const;
  bool is_purged(const KeyHistory& history, const PutId& id, const Put& put) const;
  std::set<PutId> accounted_for(const KeyHistory& history, const Record& visible) const;
  static bool is_made_again(const Put& put);
  void judge_again(const std::string& key, const KeyHistory& history);
  static bool covers_any(const CausalContext& covered, const PutId& id, const Put& put);
  static Attempt attempt_known(const CausalContext& context, const PutId& id, const Put& put);
  static CausalContext claimed_cover(const Put& put);
  bool may_be_made_twice(const std::string& key, const PutId& id) const;
  void check_attempts(const std::string& key, const Record& record);
  void note_holder(const std::string& key, const PutId& id, SimHost member,
                   const msg::Members& hint_for);
  void note_wider_cover(const std::string& key, const Record& record, Instant now);
  void check_backing(const std::string& key, const PutId& id, const Put& put,
                     const msg::PutDone& done);
  void judge_ghosts(const std::string& key, const KeyHistory& history, const Record& visible);
  void judge_left(const std::string& key, const KeyHistory& history, const Record& visible);
  bool replaces(const KeyHistory& history, const PutId& plain_id, const Put& put,
                const Sibling& left) const;
  static bool is_shown(const Record& visible, const PutId& id, const Put& put);
  bool is_excused(const std::string& key, const Read& read);
  template <typename Binds>
  void check_known(const std::string& key, const Record& visible, const std::string& what,
                   const Binds& binds);
  void check_fresh(const std::string& key, const Record& visible, const Read& read,
                   const char* what);
  void check_deleted(const std::string& key, const Record& visible, const Read& read);
  bool is_on_replicas(const Put& put, Instant time) const;
  unsigned slots_of(const Put& put, Instant time) const;
  bool binds(const Put& put, const Read& read) const;
  unsigned copies_lost_of(const Put& put) const;
  void say(std::string what);

  Outages* outages_ = nullptr;
  std::map<std::string, KeyHistory> keys_;
  std::map<std::pair<SimHost, msg::RequestId>, Asked> asked_;
  std::map<std::pair<SimHost, msg::RequestId>, AskedToMerge> asked_to_merge_;
  std::map<std::pair<SimHost, msg::RequestId>, std::string> asked_to_read_;
  std::map<std::pair<std::string, Dot>, std::pair<PutId, Attempt>> made_;
  Duration purged_no_sooner_ = kPurgeAge / 2;
  unsigned copies_lost_ = 0;
  bool falsehood_only_ = false;
  bool allows_denials_ = false;
  bool expiry_is_excused_ = false;
  Figures figures_;
  std::vector<std::string> violations_;
  std::set<std::string> excusable_;  // Those of the violations that are no falsehood.
  std::set<std::string> excused_prefixes_;
};

}  // namespace kv
