#include "libkv/command/keys/watch_exec.h"

#include <algorithm>

#include <fcntl.h>
#include <unistd.h>

#include "libkv/base/posix_error.h"
#include "libkv/cli/units.h"
#include "libkv/command/context_file.h"
#include "libkv/command/filter.h"

namespace kv {

namespace {

/// While changes keep coming, the command runs this long after the first at the latest.
constexpr Duration kCommandDelayMax = 1s;
constexpr Duration kRetryPauseMin = 1s, kRetryPauseMax = 30s;

std::unexpected<Error> cannot_keep_lines() {
  return fail(local_failure(posix_error("a file in /tmp for --stdin", "write", errno)));
}

}  // namespace

Status WatchExec::keep_line(BytesView line) {
  if (!lines_) {
    lines_.reset(std::tmpfile());
    // The command shares the file's offset.
    if (!lines_ || ::fcntl(::fileno(lines_.get()), F_SETFL, O_APPEND) != 0 ||
        ::fcntl(::fileno(lines_.get()), F_SETFD, FD_CLOEXEC) != 0)
      return cannot_keep_lines();
  }
  if (std::fwrite(line.data(), 1, line.size(), lines_.get()) != line.size())
    return cannot_keep_lines();
  return {};
}

Status WatchExec::note(const WatchEvent& event, BytesView line) {
  const bool ends_state = event.kind == WatchEvent::Kind::synced;
  if (event.kind == WatchEvent::Kind::reset) {
    is_synced_ = false;
    lines_.reset();
  }
  const bool is_change = counts_as_change(event);
  has_seen_change_ = has_seen_change_ || is_change;
  // The lines of renewals that cause no run would pile up without end.
  const bool is_left_out = event.is_change && !is_change && !ends_state;
  if (options_.feeds_stdin && !is_left_out && (has_begun_ || options_.initial || has_seen_change_))
    KV_TRY(keep_line(line));
  const bool causes_run = is_change || (ends_state && options_.initial && !has_begun_);
  if (causes_run && !due_) due_ = clock_.now() + kCommandDelayMax;
  // The change may be the fix for what made the command fail.
  if (causes_run) retry_at_ = std::min(retry_at_, clock_.now() + kRetryPauseMin);
  if (ends_state) has_begun_ = is_synced_ = true;
  return {};
}

Result<bool> WatchExec::run_if_due(bool is_quiet, const std::function<bool()>& keep_watching) {
  const Instant now = clock_.now();
  if (!due_ || now < retry_at_ || !(options_.once || is_quiet || now >= *due_)) return false;
  // The command must not take a part of the state for all of it. And a listing that has made the
  // watch pause would do so in the next run, too, and then begin again.
  if ((options_.feeds_stdin || has_paused_) && !is_synced_) return false;
  const int input = lines_ ? ::fileno(lines_.get()) : -1;
  if (lines_ && (std::fflush(lines_.get()) != 0 || ::lseek(input, 0, SEEK_SET) != 0))
    return cannot_keep_lines();
  has_paused_ = false;
  const auto meanwhile = [&] { has_paused_ = !keep_watching() || has_paused_; };
  const Status ran =
      options_.command ? run_shell(*options_.command, "the command", input, meanwhile) : Status();
  if (!ran && options_.retry) {
    retry_pause_ = doubled(retry_pause_, kRetryPauseMax, kRetryPauseMin);
    retry_at_ = clock_.now() + retry_pause_;
    messages_.say(ran.error().what + "; it runs again in " + format_duration(retry_pause_));
    return false;
  }
  due_ = has_paused_ ? std::optional(clock_.now()) : std::nullopt;
  lines_.reset();
  retry_pause_ = {};
  if (!ran && options_.once) return fail(ran.error());
  if (!ran) messages_.say(ran.error().what);
  return options_.once && has_seen_change_;
}

}  // namespace kv
