// Looks up the addresses of a host name without waiting.
//
// It runs getent(1), because the commands are linked statically, and a static C library cannot load
// the name services that the system is configured with (NSS). Daemons use net/name_resolver.h.
//
// A lookup takes as long as the resolver needs. It is shared within the process, so it goes on when
// a caller gives up, and its result is kept for ten seconds, or for one if no address was
// reachable.
//
// Thread-safe. It may be used in the constructors and destructors of global objects, and after a
// fork. A child process leaves the running lookups of its parent alone, and begins its own.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <sys/types.h>

#include "libkv/base/descriptor.h"

namespace kv {

/// Returns true if an interface of this host has the IP address.
bool is_own_address(const std::string& address);

class HostLookup {
 public:
  /// Returns the lookup of `host` that is running or has just ended, or else begins one.
  static std::shared_ptr<HostLookup> of(const std::string& host);

  /// Use of() instead.
  explicit HostLookup(const std::string& host);
  HostLookup(const HostLookup&) = delete;
  HostLookup& operator=(const HostLookup&) = delete;
  ~HostLookup();

  /// Becomes readable when addresses() should be called. REQUIRES: that has returned nothing.
  int fd() const { return output_.get(); }
  /// Returns nothing while the lookup runs, and an empty list if the name is not known. The order
  /// is random within each address family.
  std::optional<std::vector<std::string>> addresses();
  /// Waits for the addresses. The list is also empty if the lookup takes longer than `time`.
  std::vector<std::string> wait(std::chrono::nanoseconds time);
  /// Returns true if the list is empty because getent could not be run.
  bool lacks_getent() const { return lacks_getent_; }
  /// Puts an address that has answered first in the list.
  void prefer(const std::string& address);
  /// Reports that none of the addresses has answered.
  void note_unreachable();

 private:
  using Steady = std::chrono::steady_clock;
  bool is_outdated();
  void read_output();
  void finish();

  const pid_t owner_;  ///< The process that has begun it.
  Descriptor output_;
  pid_t child_ = 0;
  bool lacks_getent_ = false;
  std::string text_;
  std::optional<std::vector<std::string>> addresses_;
  Steady::time_point begun_ = Steady::now();
  Steady::time_point ended_;
  bool is_unreachable_ = false;
};

}  // namespace kv
