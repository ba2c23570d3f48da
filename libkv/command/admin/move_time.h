// How long copies of partitions take to move: a guess before they do, and what is measured
// meanwhile. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "libkv/base/time.h"
#include "libkv/command/status/cluster_survey.h"

namespace kv {

/// The average content of a partition's copy.
struct CopySize {
  uint64_t keys = 0, bytes = 0;
};
/// Averages over the members that answered; nothing if none did, or there is no partition.
std::optional<CopySize> copy_size(const ClusterSurvey& survey);

/// Guesses how long one member takes to receive so many copies, by the rates of two cores
/// (tests/bench).
Duration time_to_receive(size_t copies, const CopySize& copy);

/// `20s`, `5m`, `3h`: roughly, and never less than it is.
std::string rough_time(Duration duration);

class MoveProgress {
 public:
  /// `all`: copies that are to be filled.
  MoveProgress(size_t all, Instant began) : began_(began), all_(all) {}

  /// `36 of 48 copies of partitions are filled, 12MiB/s, about 20s are left`. `left`: to be filled.
  /// The rate and the time are left out if the moves are blocked, or have not advanced for four
  /// times as long as a copy usually takes.
  std::string tell(size_t left, const std::optional<CopySize>& copy, Instant now,
                   bool is_blocked = false);

 private:
  const Instant began_;
  size_t all_;
  size_t filled_ = 0;  ///< At the last call.
  Instant advanced_at_ = began_;
};

}  // namespace kv
