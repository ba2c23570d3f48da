// Which records a linearizable key's record descends from. A record names only the versions of its
// last four rounds, and a contended key has hundreds of rounds during a short pause. Its ancestry
// still shows whether a round without an answer has taken effect.
//
// A ballot identifies one record. A record whose ballot has step n > 0 was made from that of step
// n - 1, so only the parent of each prepared round (step 0) has to be remembered. That is a fact
// about the proposal, and holds whether or not a replica accepted it.
//
// Pure. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include <tsl/robin_map.h>

#include "libkv/model/ballot.h"
#include "libkv/model/register.h"

namespace kv {

/// Returns the ballot that names `held` as a parent. An empty record is named by its purge round,
/// in a ballot that is lower than all real ones.
Ballot parent_ballot(const Record& held, Round round);

/// The parents of the most recent prepared rounds of all keys. Older ones are forgotten.
class RegisterAncestry {
 public:
  static constexpr size_t kGenerationSize = 32'768;
  static constexpr size_t kAncestorsMax = 1'024;

  /// Does nothing if `parent` is the default ballot.
  void note(const Ballot& ballot, const Ballot& parent);

  /// Returns `newest`, its parent, and so on. The list ends with the first ballot that is not above
  /// `oldest`, or earlier if a parent is unknown.
  std::vector<Ballot> ancestors(const Ballot& newest, const Ballot& oldest) const;

 private:
  struct Link {
    uint64_t time = 0;  ///< Of the child's ballot.
    Ballot parent;
  };
  using Links = tsl::robin_map<uint64_t, Link>;  // By the child's draw. Never iterated.

  const Ballot* parent_of(const Ballot& ballot) const;

  Links present_, earlier_;
};

/// Returns whether the record with these `ancestors` descends from one of the `rounds` that made a
/// change, or nothing if the list is too short to show that. `made_over` is the version over which
/// the first of them made it.
std::optional<bool> descends_from(std::span<const Ballot> ancestors, std::span<const Ballot> rounds,
                                  const std::optional<Version>& made_over);

}  // namespace kv
