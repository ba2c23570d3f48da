#include "libkv/model/register_ancestry.h"

#include <algorithm>

#include "libkv/base/planted.h"

namespace kv {

namespace {

Ballot ballot_of_nothing(Round round) {
  return {0, uint64_t{round} + 1, 0, 0};
}

/// Returns true if `later` is `round`, or follows it without another prepare.
bool continues(const Ballot& later, const Ballot& round) {
  return later.epoch == round.epoch && later.time == round.time && later.draw == round.draw &&
         (later.step >= round.step || KV_PLANTED(ancestry_without_steps));
}

}  // namespace

Ballot parent_ballot(const Record& held, Round round) {
  return held.ballot.is_none() ? ballot_of_nothing(round) : held.ballot;
}

void RegisterAncestry::note(const Ballot& ballot, const Ballot& parent) {
  if (ballot.step != 0 || parent == Ballot() || parent >= ballot) return;
  if (present_.size() >= kGenerationSize) {
    earlier_.swap(present_);
    present_.clear();
  }
  present_[ballot.draw] = {ballot.time, parent};
}

const Ballot* RegisterAncestry::parent_of(const Ballot& ballot) const {
  for (const Links* links : {&present_, &earlier_}) {
    const auto found = links->find(ballot.draw);
    if (found != links->end() && found->second.time == ballot.time) return &found->second.parent;
  }
  return nullptr;
}

std::vector<Ballot> RegisterAncestry::ancestors(const Ballot& newest, const Ballot& oldest) const {
  std::vector<Ballot> found{newest};
  while (found.back() > oldest && found.size() < kAncestorsMax) {
    const Ballot* parent = parent_of(found.back());
    if (parent == nullptr) break;
    found.push_back(*parent);
  }
  return found;
}

std::optional<bool> descends_from(std::span<const Ballot> ancestors, std::span<const Ballot> rounds,
                                  const std::optional<Version>& made_over) {
  if (ancestors.empty() || rounds.empty()) return std::nullopt;
  if (std::find_first_of(ancestors.begin(), ancestors.end(), rounds.begin(), rounds.end(),
                         continues) != ancestors.end())
    return true;
  const Ballot& last = ancestors.back();
  if (last > *std::min_element(rounds.begin(), rounds.end()) && !KV_PLANTED(trust_short_ancestry))
    return std::nullopt;
  if (!last.is_none()) return false;
  // The key was absent. Unless it has been so since the change was made, a purge may have erased
  // it.
  if (last.time != 0 && made_over == Version{0, last.time - 1}) return false;
  return std::nullopt;
}

}  // namespace kv
