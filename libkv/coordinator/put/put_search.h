// Finds out whether a put was made already, before it is made again: part of a put (put_machine.h).
//
//   asks every slot and, where hints count, every fallback: do you know this put?
//     one has it                        ─▶ found: its record is spread, nothing is minted
//     all say no                        ─▶ nowhere: each refuses the earlier attempts from now on
//     some cannot tell, are dead, or
//     are silent and given up           ─▶ in doubt
//
// Silent places are asked again, after ever longer times. A sloppy put is minted again when it is
// in doubt, so its search also waits until the earlier attempts' time is over. A try that came late
// runs for longer than its client knows. Its search tells the places, which tell later ones. Pure.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "libkv/coordinator/plan/asking.h"
#include "libkv/coordinator/plan/coordinator_actions.h"
#include "libkv/coordinator/plan/coordinator_plan.h"
#include "libkv/coordinator/plan/patience.h"

namespace kv {

class PutSearch {
 public:
  struct Terms {
    const Plan* plan = nullptr;               ///< Outlives it.
    const msg::ClientPut* request = nullptr;  ///< The same.
    Attempt attempt = 0;                      ///< The highest that may have been made.
    bool strict = false;                      ///< Then fallbacks have nothing.
    bool is_extended = false;                 ///< The try came late (ClientPut::extension).
    Instant begun{};                          ///< The put's first try.
    Instant earlier_over{};                   ///< No earlier attempt is made after this.
    Instant deadline{};
    Patience patience;
  };
  explicit PutSearch(const Terms& terms) : terms_(terms) {}

  void start(const Step& step);
  /// True if it answers one of this search's requests.
  bool on_found(const msg::PutFound& found, const Step& step);
  /// The member that this request is for is dead. It gets it if it comes back. True as above.
  bool on_not_sent(msg::RequestId id);
  /// Returns until when the connections of the members that have not answered are busy.
  Instant on_transfers(const Transfers& transfers);
  /// Asks the silent ones again when that is due and may help.
  void on_tick(const Step& step);

  enum class Verdict { open, nowhere, found, in_doubt };
  Verdict verdict(Instant now) const;
  /// The put's record, merged from all members that had it so far.
  const Record& record() const { return record_; }
  Round round() const { return round_; }
  /// The places know of an extended try that may mint until then.
  Instant extended_until() const { return extended_until_; }
  /// A replica that plans by a newer map.
  std::optional<Epoch> newer_epoch() const { return newer_epoch_; }
  /// `member 2 does not say whether it has the put`, of the first such; empty if there is none.
  std::string doubt() const;
  /// Returns true if the member has not made the put, and refuses the earlier attempts.
  bool has_said_no(MemberNumber member) const;
  /// Counts the members that have not said no.
  size_t may_have_it() const { return places_.size() - count(Word::no); }
  /// Returns true if a try may mint beyond extended_until(). All places but fewer than `quorum`
  /// have noted such a try, so `quorum` places that have forgotten nothing rule it out.
  bool may_miss_extension(size_t quorum) const {
    return count(Word::none) > 0 && witnesses_ < quorum;
  }
  /// The members that have not answered.
  std::vector<MemberNumber> silent() const;
  /// Counts the slots whose reader is dead: by the map for good, or as a process of this host.
  size_t dead_slots() const;
  std::optional<Instant> wake_at() const;

 private:
  enum class Word { none, no, cannot_tell, yes };
  struct Place : Asking {
    MemberNumber member = 0;
    Word word = Word::none;
    bool is_dead = false;
    bool given_up = false;
  };
  void ask_silent(const Step& step);
  Word take(const msg::PutFound& found);
  size_t count(Word word) const;
  bool is_awaiting() const;
  bool has_patience() const;
  Instant earliest_doubt() const {
    return terms_.strict ? Instant() : std::max(terms_.earlier_over, extended_until_);
  }

  const Terms terms_;
  std::vector<Place> places_;
  unsigned rounds_ = 0;
  std::optional<Instant> due_;
  Record record_;
  Round round_ = 0;
  Instant extended_until_{};
  size_t witnesses_ = 0;  // The places that have said yes or no, and have forgotten nothing.
  std::optional<Epoch> newer_epoch_;
};

}  // namespace kv
