// Gets the voters' verdict on a start of a kv-node or a kv-gossip (start_registry.h).
//
//   in doubt ── a majority has recorded the start, or an admin vouches ──▶ judged
//      ▲                                                                     │
//      └── reset ◀── a voter holds a start that the directory lacks ◀────────┘
//
// There is no time limit on the doubt. The start is shown until every voter holds it, and again
// when the voters change, so a voter that was away can still report the directory as behind. After
// that it is shown once a minute, for voters that have been upgraded.
//
// A running daemon can *renew* its start: it adds a start to its lineage and shows it, without any
// doubt. Copies of the directory that were made before are then behind.
//
// Pure: time and randomness are handed in. Not thread-safe.
#pragma once

#include <optional>

#include "libkv/base/random.h"
#include "libkv/protocol/lineage.h"
#include "libkv/protocol/messages/gossip_messages.h"

namespace kv {

/// The voters of a map, each with its store. A voter with a new store knows no starts.
using VoterStores = std::vector<std::pair<MemberNumber, uint64_t>>;
VoterStores voter_stores(const ClusterMap& map);

class StartCheck {
 public:
  enum class Verdict {
    none,       ///< Nothing new.
    continues,  ///< The doubt is over. lineage() has changed, and is to be stored.
    /// The directory is behind. Nothing is shown until the caller has marked its contents as
    /// incomplete, stored after_reset(), and called restart().
    behind,
  };

  /// REQUIRES: the lineage's present start is durable.
  StartCheck(MemberNumber self, Lineage lineage, Random random)
      : self_(self), lineage_(std::move(lineage)), random_(random) {}

  void on_map(const ClusterMap& map);
  /// Shows the start again soon: the incarnation, or what the voters understand, has changed.
  void show_again();
  /// Returns the message to send, if one is due.
  std::optional<msg::StartShown> show(uint64_t incarnation, bool incarnation_is_new, Instant now);
  /// True if this answers the last show(), and a voter has taken part.
  bool awaits(const msg::StartJudged& judged) const {
    return judged.id == shown_id_ && judged.answered > 0 && !is_resetting_;
  }
  /// REQUIRES: awaits().
  Verdict on_judged(const msg::StartJudged& judged, Instant now);

  /// Begins a reset as if a voter had reported the directory as behind.
  void begin_reset() { is_judged_ = false, is_resetting_ = true; }
  Lineage after_reset();
  /// Ends a reset: with the lineage that was stored, or with the old one if that failed.
  void restart(Lineage lineage);
  /// Ends the doubt on an admin's word. REQUIRES: !is_resetting().
  void vouch();

  /// Returns the lineage with one more start. Nothing is shown until the caller has tried to store
  /// it, and called end_renewal(). REQUIRES: may_renew().
  Lineage begin_renewal();
  /// `lineage`: the one that was stored, or the old one if that failed.
  void end_renewal(Lineage lineage);
  bool may_renew() const { return is_judged_ && !is_renewing_; }
  /// True if a majority of the voters holds the present start.
  bool is_recorded() const { return was_recorded_ && !is_renewing_; }

  const Lineage& lineage() const { return lineage_; }
  bool is_judged() const { return is_judged_; }
  bool is_resetting() const { return is_resetting_; }
  /// True if every present voter holds this start.
  bool is_held_by_all() const { return is_held_by_all_ && !is_renewing_; }

 private:
  static constexpr Duration kShowInterval = 500ms;
  static constexpr Duration kShowAgainInterval = 2500ms;  ///< Once a majority holds the start.
  static constexpr Duration kRemindInterval = 1min;       ///< Once all voters do.

  const MemberNumber self_;
  Lineage lineage_;
  Random random_;
  VoterStores voters_;
  msg::RequestId shown_id_ = 0;
  Instant next_show_{};
  uint64_t latest_ = 0;        ///< The highest start number that a voter has reported.
  bool was_recorded_ = false;  ///< By a majority, under the present incarnation.
  bool is_judged_ = false;
  bool is_resetting_ = false;
  bool is_renewing_ = false;
  bool was_renewed_ = false;
  bool is_held_by_all_ = false;
  uint64_t incarnation_ = 0;  ///< As it was shown last.
};

}  // namespace kv
