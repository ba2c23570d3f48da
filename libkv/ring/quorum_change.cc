#include "libkv/ring/quorum_change.h"

#include <algorithm>

#include "libkv/base/planted.h"
#include "libkv/ring/quorum_rule.h"

namespace kv {

namespace {

/// The acknowledged writes that a get is sure to see.
enum class Freshness : uint8_t { none, own_dc, all };

/// Compares quorums at a placement's final N.
class QuorumOrder {
 public:
  QuorumOrder(const ClusterMap& map, const Placement& placement) : n_(placement.final_n()) {
    const auto is_elsewhere = [&map](const MemberInfo& member) {
      return member.labels.dc != map.members.front().labels.dc;
    };
    const auto& counts = placement.target_n != 0 ? placement.target_counts : placement.counts;
    if (!counts.empty()) {
      smallest_dc_ = std::ranges::min(counts, {}, &DataCentreCount::copies).copies;
    } else if (std::ranges::none_of(map.members, is_elsewhere)) {
      smallest_dc_ = n_;
    }
  }

  /// Returns a lower bound on the quorum's replicas.
  int size(const QuorumSetting& quorum) const {
    if (!quorum.by_dc) return quorum.number;
    return (quorum.by_dc == Quorum::local ? smallest_dc_ : n_) / 2 + 1;
  }

  /// Returns true if every write that has met `a` has also met `b`.
  bool implies(const QuorumSetting& a, const QuorumSetting& b) const {
    if (!b.by_dc) return size(a) >= b.number;
    return a.by_dc == b.by_dc || a.by_dc == Quorum::each || size(a) == n_;
  }

  Freshness freshness(const QuorumSetting& r, const QuorumSetting& w) const {
    if (size(r) + size(w) > n_) return Freshness::all;
    if (!r.by_dc || !w.by_dc) return Freshness::none;
    return r.by_dc == Quorum::local && w.by_dc == Quorum::local ? Freshness::own_dc
                                                                : Freshness::all;
  }

 private:
  int n_;
  int smallest_dc_ = 1;
};

QuorumSetting setting_at(const PendingQuorums::EarlierW& earlier, int n) {
  return {static_cast<uint8_t>(std::max(1, n - earlier.lacking)), earlier.by_dc};
}

bool counts_hints(const Keyspace& keyspace) {
  return !keyspace.strict && !keyspace.w_quorum;
}

void renew_rows(PlacementId id, ClusterMap* map) {
  for (PartitionRow& row : std::ranges::find(map->placements, id, &Placement::id)->table)
    row.changed = map->epoch;
}

/// Adds `w` to the list, which keeps the weakest of each kind.
void add_earlier(const PendingQuorums::EarlierW& w, std::vector<PendingQuorums::EarlierW>* all) {
  const auto same = std::ranges::find(*all, w.by_dc, &PendingQuorums::EarlierW::by_dc);
  if (same == all->end()) return all->push_back(w);
  same->lacking = std::max(same->lacking, w.lacking);
}

/// Returns `r` if it will do until the replicas are in sync, and else an R that will. Gets must
/// still see each earlier write that both the present R and the new settings promise to see.
QuorumSetting interim_r(const QuorumOrder& order, const QuorumSetting& present,
                        const QuorumSetting& r, const QuorumSetting& w,
                        const std::vector<PendingQuorums::EarlierW>& earlier, uint8_t n) {
  const Freshness promised = order.freshness(r, w);
  const auto will_do = [&](const QuorumSetting& interim) {
    return order.freshness(interim, w) >= promised &&
           std::ranges::all_of(earlier, [&](const PendingQuorums::EarlierW& each) {
             const QuorumSetting old_w = setting_at(each, n);
             return order.freshness(interim, old_w) >=
                    std::min(order.freshness(present, old_w), promised);
           });
  };
  if (will_do(r) || KV_PLANTED(lower_r_at_once)) return r;
  if (will_do(present)) return present;
  QuorumSetting interim{1};
  while (!will_do(interim)) ++interim.number;
  return interim;
}

/// The new R and W count in full after the last step. Until then, the present ones rise to them,
/// and fall as far as they still overlap, if the new ones are to do so.
void set_while_n_changes(const QuorumSetting& r, const QuorumSetting& w, bool overlaps,
                         const Placement& placement, Keyspace* keyspace) {
  const int doubled = placement.grows ? 1 : 0;  // One member counts for two slots.
  const auto at_least = [&placement](uint8_t present, uint8_t wanted) {
    return std::max(present, std::min(wanted, placement.n));
  };
  const auto at_most = [](uint8_t present, int wanted) {
    return static_cast<uint8_t>(std::min<int>(present, wanted));
  };
  if (r.number > keyspace->final_r()) keyspace->r = at_least(keyspace->r, r.number);
  if (w.number > keyspace->final_w()) keyspace->w = at_least(keyspace->w, w.number);
  if (r.number < keyspace->final_r() && !overlaps) keyspace->r = at_most(keyspace->r, r.number);
  if (w.number < keyspace->final_w())
    keyspace->w =
        at_most(keyspace->w, std::max(w.number > 1 ? w.number + doubled : 1,
                                      overlaps ? placement.n + 1 + doubled - keyspace->r : 1));
  keyspace->target_r = r.number;
  keyspace->target_w = w.number;
}

bool is_in_stage(const ClusterMap& map, PlacementId placement, bool hints) {
  return std::ranges::any_of(map.keyspaces, [&](const Keyspace& keyspace) {
    return keyspace.pending && keyspace.placement == placement &&
           keyspace.pending->awaits_hints == hints && map.placement(placement)->target_n == 0;
  });
}

}  // namespace

Result<QuorumSetting> quorum_setting(char letter, uint64_t asked, uint64_t n) {
  const auto majority = static_cast<uint8_t>(n / 2 + 1);
  const auto quorum = asked <= UINT8_MAX ? static_cast<Quorum>(asked) : Quorum::keyspace;
  if (quorum == Quorum::majority) return QuorumSetting{majority};
  if (quorum == Quorum::all) return QuorumSetting{static_cast<uint8_t>(n)};
  if (quorum == Quorum::local || quorum == Quorum::each) return QuorumSetting{majority, quorum};
  if (asked < 1 || asked > n)
    return fail(ErrorKind::invalid, std::string(1, letter) + "=" + std::to_string(asked) +
                                        " must be between 1 and N=" + std::to_string(n));
  return QuorumSetting{static_cast<uint8_t>(asked)};
}

void change_quorums(const QuorumSetting& r, const QuorumSetting& w, bool strict, Keyspace* keyspace,
                    ClusterMap* map) {
  const Placement& placement = *map->placement(keyspace->placement);
  const uint8_t n = placement.final_n();
  const QuorumOrder order(*map, placement);
  const QuorumSetting old_w = keyspace->wanted_w();
  const bool had_hints = counts_hints(*keyspace), has_hints = !strict && !w.by_dc;
  const bool is_stronger = !order.implies(old_w, w) || (had_hints && !has_hints);

  PendingQuorums pending = keyspace->pending.value_or(PendingQuorums());
  const bool waits = is_stronger || keyspace->pending;
  pending.awaits_hints |= is_stronger && had_hints;
  const int lacking = old_w.by_dc ? n - order.size(old_w) : placement.n - keyspace->w;
  add_earlier({static_cast<uint8_t>(lacking), old_w.by_dc}, &pending.earlier);
  // While N changes, the steps may demand more of a write than the new W does.
  if (placement.target_n == 0)
    std::erase_if(pending.earlier,
                  [&](const auto& each) { return order.implies(setting_at(each, n), w); });
  const QuorumSetting interim =
      interim_r(order, {keyspace->final_r(), keyspace->r_quorum}, r, w, pending.earlier, n);
  // The previous release records no earlier W, so any write may need the present R.
  const bool may_miss = map->release < 8 && order.freshness(r, w) != Freshness::none &&
                        order.size(r) < order.size(keyspace->wanted_r());
  pending.r = interim != r || may_miss ? std::optional(r) : std::nullopt;

  if (placement.target_n != 0) {
    set_while_n_changes(interim, w, order.freshness(r, w) != Freshness::none, placement, keyspace);
  } else {
    keyspace->r = interim.number;
    keyspace->w = w.number;
  }
  keyspace->r_quorum = interim.by_dc;
  keyspace->w_quorum = w.by_dc;
  keyspace->strict = strict;
  // The previous release cannot read pending quorums. Only an R that must wait is refused for that.
  const bool is_pending =
      pending.r || (map->release >= 8 && waits && (!pending.earlier.empty() || !has_hints));
  keyspace->pending = is_pending ? std::optional(std::move(pending)) : std::nullopt;
  if (is_pending && is_stronger) renew_rows(placement.id, map);
}

void follow_n(const Placement& placement, uint64_t n, Keyspace* keyspace) {
  const bool ends_lowering = placement.is_falling() && n >= placement.n;
  if (ends_lowering) keyspace->target_r = keyspace->target_w = 0;
  const uint64_t before = ends_lowering ? placement.n : placement.final_n();
  const auto follow = [&](uint64_t replicas) {
    return replicas == before / 2 + 1 ? n / 2 + 1 : std::min(replicas, n);
  };
  const bool overlapped = uint64_t{keyspace->final_r()} + keyspace->final_w() > before;
  uint64_t r = follow(keyspace->final_r()), w = follow(keyspace->final_w());
  uint64_t step_r = keyspace->r, step_w = keyspace->w;  // After the last step down, if any.
  for (uint64_t present = placement.n; present > n; --present) {
    step_r = quorum_with_one_fewer(step_r, present);
    step_w = quorum_with_one_fewer(step_w, present);
  }
  if (overlapped) {
    // A later raise relies on W, so it must not overstate how many replicas the present writes
    // have.
    const uint64_t added = n - std::min<uint64_t>(n, placement.n);
    w = std::min(std::max(w, n + 1 - r), step_w + added);
    r = std::max(r, n + 1 - w);
  }
  // The targets of an earlier change may not overlap with the quorums of the steps.
  const bool are_apart = overlapped && n <= placement.n && std::min(r + step_w, step_r + w) <= n;
  keyspace->target_r = static_cast<uint8_t>(are_apart ? step_r : r);
  keyspace->target_w = static_cast<uint8_t>(are_apart ? step_w : w);
  if (!keyspace->pending || !keyspace->pending->r) return;
  uint8_t& later_r = keyspace->pending->r->number;
  later_r = static_cast<uint8_t>(std::max(follow(later_r), n + 1 - keyspace->target_w));
}

void keep_gets_fresh(const ClusterMap& before, ClusterMap* next) {
  for (Keyspace& keyspace : next->keyspaces) {
    const Keyspace* old = before.keyspace(keyspace.id);
    if (!keyspace.pending || old == nullptr) continue;
    const Placement &was = *before.placement(old->placement),
                    &placement = *next->placement(keyspace.placement);
    const bool promises =
        !keyspace.r_quorum &&
        QuorumOrder(*next, placement).freshness(keyspace.wanted_r(), keyspace.wanted_w()) !=
            Freshness::none;
    for (PendingQuorums::EarlierW& earlier : keyspace.pending->earlier) {
      // One member has two slots while a placement grows.
      const bool was_met = old->r >= std::min<int>(earlier.lacking + 1 + was.grows, was.n);
      if (placement.n < was.n && !was.grows)
        earlier.lacking = static_cast<uint8_t>(
            placement.n - quorum_with_one_fewer(setting_at(earlier, was.n).number, was.n));
      if (!promises || !was_met || KV_PLANTED(lower_r_at_once)) continue;
      const auto needed = [&earlier](uint8_t n, bool grows) {
        return static_cast<uint8_t>(std::min<int>(earlier.lacking + 1 + grows, n));
      };
      if (keyspace.final_r() < needed(placement.final_n(), false)) {
        keyspace.pending->r = keyspace.wanted_r();
        if (placement.target_n != 0) keyspace.target_r = needed(placement.final_n(), false);
      }
      // A drop removes the second slots first.
      const bool is_doubled = placement.grows && placement.n >= was.n;
      keyspace.r = std::max(keyspace.r, needed(placement.n, is_doubled));
    }
  }
}

std::vector<QuorumSetting> write_quorums(const Keyspace& keyspace, const Placement& placement) {
  std::vector<QuorumSetting> quorums = {{keyspace.w, keyspace.w_quorum}};
  if (!keyspace.pending) return quorums;
  const int filled = placement.n - (placement.grows ? 1 : 0);
  for (const PendingQuorums::EarlierW& earlier : keyspace.pending->earlier)
    quorums.push_back(setting_at(earlier, std::min<int>(filled, placement.final_n())));
  return quorums;
}

bool awaits_hints(const ClusterMap& map, PlacementId placement) {
  return is_in_stage(map, placement, true);
}

bool awaits_sync(const ClusterMap& map, PlacementId placement) {
  return is_in_stage(map, placement, false);
}

void advance_quorums(Keyspace* keyspace, ClusterMap* map) {
  if (keyspace->awaits_hints()) {
    keyspace->pending->awaits_hints = false;
    return renew_rows(keyspace->placement, map);
  }
  const QuorumSetting r = keyspace->wanted_r();
  keyspace->r = r.number;
  keyspace->r_quorum = r.by_dc;
  keyspace->pending.reset();
}

}  // namespace kv
