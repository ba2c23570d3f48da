// A data directory's record of its own starts. It proves to the voters that the directory continues
// the last start that they hold of its member.
//
// Start numbers cannot prove that: an empty directory counts from 1 again, and a directory that is
// started alone counts on unseen. So each start also draws a random name, and is shown together
// with the names before it. A directory lacks the name of every start that took place after it was
// copied, or while it was not mounted.
//
//   the directory                base 0, starts 1:a 2:b 3:c      voters hold 3:c
//   its copy, made after 2:b     base 0, starts 1:a 2:b 3:x      c is missing: behind
//   the copy, once it refills    base 3, starts 4:y              voters take 4:y
//
// Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace kv {

struct Lineage {
  struct Start {
    uint64_t number = 0;
    uint64_t name = 0;
    friend bool operator==(const Start&, const Start&) = default;
  };
  static constexpr size_t kStartsMax = 64;

  /// The directory continues every start up to this number, whatever its name.
  uint64_t base = 0;
  uint64_t judged = 0;        ///< The number of the last start that had a verdict; 0: none.
  std::vector<Start> starts;  ///< Those after `base`, the present one last.

  /// The lineage of a directory that older versions have started so often. They named no starts, so
  /// its first entry has the name 0: its base covers no start that has a name.
  static Lineage inherited(uint64_t starts, uint64_t judged);

  /// Adds a start. It must be durable before it is shown.
  void begin(uint64_t name);
  /// Begins anew above `latest`, the start that the voters hold. REQUIRES: everything in the
  /// directory is durably marked as incomplete.
  void reset(uint64_t latest, uint64_t name);

  /// REQUIRES: begin() or reset() was called.
  const Start& present() const { return starts.back(); }
  /// False for a directory that has never counted, such as an empty one.
  bool has_counted() const { return base != 0 || judged != 0; }

  friend bool operator==(const Lineage&, const Lineage&) = default;
};

}  // namespace kv
