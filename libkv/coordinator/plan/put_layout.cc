#include "libkv/coordinator/plan/put_layout.h"

#include <algorithm>

namespace kv {

namespace {

bool is_live(const Plan& plan, const Slot& slot) {
  const auto members = members_of(slot);
  return std::all_of(members.begin(), members.end(),
                     [&](MemberNumber m) { return plan.candidate(m).live; });
}

// The slot that a minting fallback stands in for: the first that is given up, else the first.
size_t slot_to_stand_in_for(const Plan& plan) {
  for (size_t i = 0; i < plan.list.slots.size(); ++i) {
    const Slot& slot = plan.list.slots[i];
    if (!is_live(plan, slot) && !plan.candidate(reader_of(slot)).read_only) return i;
  }
  return 0;
}

}  // namespace

MintSites mint_sites(const Plan& plan, bool hints_count) {
  MintSites sites;
  size_t fallbacks = 0;
  const auto add_slots = [&](auto&& wanted) {
    const size_t possible = plan.list.slots.size() + fallbacks;
    for (size_t i = 0; i < plan.list.slots.size() && sites.size() < possible; ++i) {
      const MemberNumber reader = reader_of(plan.list.slots[i]);
      const Candidate& candidate = plan.candidate(reader);
      const bool is_known = std::any_of(sites.begin(), sites.end(), [reader](const MintSite& site) {
        return site.member == reader;
      });
      if (candidate.clock.is_known() && wanted(candidate) && !is_known)
        sites.push_back({reader, i, false});
    }
  };
  const auto add_fallbacks = [&](bool near) {
    for (MemberNumber member : plan.list.fallbacks) {
      const Candidate& candidate = plan.candidate(member);
      if (!candidate.clock.is_known() || !candidate.live || candidate.near != near) continue;
      sites.push_back({member, slot_to_stand_in_for(plan), true});
      ++fallbacks;
    }
  };
  const auto is_prompt = [](const Candidate& c) {
    return c.live && !c.backed_off && !c.is_skipped;
  };
  if (plan.minter != 0)
    add_slots([&](const Candidate& c) { return c.live && c.member == plan.minter; });
  add_slots([&](const Candidate& c) { return is_prompt(c) && c.near && !c.cold; });
  add_slots([&](const Candidate& c) { return is_prompt(c) && c.near; });
  add_slots([&](const Candidate& c) { return c.live && !c.backed_off && c.near; });
  add_slots([&](const Candidate& c) { return is_prompt(c) && !c.cold; });
  add_slots(is_prompt);
  add_slots([](const Candidate& c) { return c.live; });
  if (hints_count) {
    add_fallbacks(true);
    add_fallbacks(false);
  }
  add_slots([](const Candidate& c) { return c.up && !c.live; });
  return sites;
}

PutLayout::PutLayout(const Plan& plan, const Terms& terms, const MintSite& site)
    : plan_(&plan), terms_(terms) {
  for (size_t i = 0; i < plan.list.slots.size(); ++i) slots_.push_back({});
  place_direct();
  if (site.hint) {
    slots_[site.slot].hint_at = site.member;
    use(site.member);
  } else {
    // A member that is not live but mints holds a copy of its own.
    auto& direct = slots_[site.slot].direct;
    if (!direct.contains(site.member)) {
      direct.push_back(site.member);
      use(site.member);
    }
  }
  place_hints(Why::down);
  place_hints(Why::data_centre_down);
  place_hints(Why::read_only);
  place_rest();
}

void PutLayout::use(MemberNumber member) {
  used_.push_back(member);
  hosts_used_.push_back(plan_->candidate(member).host);
}

void PutLayout::place_direct() {
  for (size_t i = 0; i < slots_.size(); ++i) {
    for (MemberNumber member : members_of(plan_->list.slots[i])) {
      if (!plan_->candidate(member).live) continue;
      slots_[i].direct.push_back(member);
      use(member);
    }
  }
}

PutLayout::Why PutLayout::why_hinted(const Slot& slot) const {
  if (plan_->candidate(reader_of(slot)).read_only) return Why::read_only;
  return plan_->candidate(slot.owner).dc_down ? Why::data_centre_down : Why::down;
}

void PutLayout::place_hints(Why why) {
  if (!terms_.hints_count) return;
  for (size_t i = 0; i < slots_.size(); ++i) {
    SlotLayout& slot = slots_[i];
    const Slot& planned = plan_->list.slots[i];
    if (slot.hint_at != 0 || slot.direct.size() == members_of(planned).size()) continue;
    if (why_hinted(planned) != why) continue;
    if (why == Why::data_centre_down && terms_.rule.is_met(reachable())) continue;
    slot.hint_at = take_fallback(i).value_or(0);
  }
}

void PutLayout::place_rest() {
  for (size_t i = 0; i < slots_.size(); ++i) {
    SlotLayout& slot = slots_[i];
    if (slot.hint_at != 0) continue;
    for (MemberNumber member : members_of(plan_->list.slots[i])) {
      if (slot.direct.contains(member)) continue;
      if (plan_->candidate(member).up) {
        slot.direct.push_back(member);
        use(member);
      } else {
        slot.owed.push_back(member);
      }
    }
  }
}

std::vector<MemberNumber> PutLayout::owed() const {
  std::vector<MemberNumber> owed;
  for (const SlotLayout& slot : slots_) {
    owed.insert(owed.end(), slot.owed.begin(), slot.owed.end());
  }
  return owed;
}

QuorumRule::Slots PutLayout::reachable() const {
  WriteQuorum best = quorum();
  for (size_t i = 0; i < slots_.size(); ++i) {
    for (const MemberNumber member : slots_[i].direct) best.acknowledge(member);
    if (slots_[i].hint_at != 0) best.acknowledge_hint(i);
  }
  return best.counted();
}

WriteQuorum PutLayout::quorum() const {
  WriteQuorum quorum(plan_->list.slots, terms_.rule, terms_.hints_count);
  for (size_t i = 0; i < slots_.size(); ++i) {
    for (const MemberNumber member : members_of(plan_->list.slots[i])) {
      if (slots_[i].direct.contains(member)) continue;
      quorum.rule_out(member);
      plan_->candidate(member).read_only ? quorum.mark_read_only(member) : quorum.give_up(member);
    }
  }
  return quorum;
}

bool PutLayout::is_free(const Candidate& candidate) const {
  return candidate.live && std::find(used_.begin(), used_.end(), candidate.member) == used_.end() &&
         std::find(hosts_used_.begin(), hosts_used_.end(), candidate.host) == hosts_used_.end();
}

std::optional<MemberNumber> PutLayout::take_fallback(size_t slot) {
  if (!terms_.hints_count) return std::nullopt;
  const uint32_t dc = plan_->candidate(plan_->list.slots[slot].owner).dc;
  for (bool same_dc : {true, false}) {
    for (MemberNumber member : plan_->list.fallbacks) {
      const Candidate& candidate = plan_->candidate(member);
      if ((candidate.dc == dc) != same_dc || !is_free(candidate)) continue;
      use(member);
      return member;
    }
  }
  return std::nullopt;
}

size_t PutLayout::fallbacks_left() const {
  if (!terms_.hints_count) return 0;
  const auto& fallbacks = plan_->list.fallbacks;
  return static_cast<size_t>(
      std::count_if(fallbacks.begin(), fallbacks.end(),
                    [this](MemberNumber m) { return is_free(plan_->candidate(m)); }));
}

}  // namespace kv
