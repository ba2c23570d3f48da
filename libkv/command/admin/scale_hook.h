// One of kv-scale's hooks. It runs in the background, so that a hook that hangs does not stop
// kv-scale from watching the load. Not thread-safe.
#pragma once

#include <optional>
#include <string>

#include <sys/types.h>

#include "libkv/base/result.h"
#include "libkv/base/time.h"

namespace kv {

struct HookDirectory {
  std::string path;           ///< Empty if there are no hooks.
  std::string settings_file;  ///< The file beside which it was found; empty for --hooks.

  /// Returns `named`, or else scale.d beside the settings file if that exists.
  /// Errors: invalid, if other users can change that scale.d.
  static Result<HookDirectory> find(const std::optional<std::string>& named,
                                    const std::string& settings_file);
};

class ScaleHook {
 public:
  ScaleHook(HookDirectory directory, const std::string& name, Duration timeout);

  /// False if there are no hooks, or if scale.d lacks this one.
  bool is_configured() const;
  /// Errors: invalid (other users can change it), io (it is missing or unreadable).
  Status check() const;
  /// Errors: as of check(). REQUIRES: !is_running().
  Status start(const std::string& argument, Instant now);
  bool is_running() const { return process_ != 0; }

  struct Exit {
    Status status;
    bool asks_for_retry = false;  ///< The exit code was EX_TEMPFAIL.
  };
  /// Returns the hook's result, once, when it has ended. After the timeout it kills the hook and
  /// its descendants, and a later call returns that failure.
  std::optional<Exit> poll(Instant now);

 private:
  const HookDirectory directory_;
  const std::string path_;
  const Duration timeout_;
  pid_t process_ = 0;
  Instant started_{};
  bool was_killed_ = false;
};

}  // namespace kv
