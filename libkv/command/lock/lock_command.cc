#include "libkv/command/lock/lock_command.h"

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <thread>

#include <sys/prctl.h>

#include "libkv/cli/exit_code.h"
#include "libkv/cli/units.h"
#include "libkv/command/lock/guarded_command.h"
#include "libkv/command/lock/lease.h"
#include "libkv/command/lock/lock_turn.h"
#include "libkv/frontend/put_ttl.h"

namespace kv {

namespace {

constexpr Duration kLockTtlMin = 2s;
/// A short --wait must not turn a short pause of the cluster into a failure.
constexpr Duration kAttemptTime = 3s;

Status check_lock_options(const LockOptions& options) {
  if (options.key.empty()) return fail(ErrorKind::invalid, "the key is empty");
  if (options.nonblock && options.wait)
    return fail(ErrorKind::invalid, "--wait and --nonblock exclude each other");
  if (options.ttl < kLockTtlMin)
    return fail(ErrorKind::invalid, "--ttl is too short to renew the lock in time: use at least " +
                                        format_duration(kLockTtlMin));
  if (options.conflict_exit_code > UINT8_MAX)
    return fail(ErrorKind::invalid, "--conflict-exit-code must be from 0 to 255");
  KV_TRY(check_ttl("--hold", options.hold));
  return check_ttl("--ttl", options.ttl);
}

bool may_pass(const Error& error) {
  const ExitCode code = exit_code_of(error.kind);
  return code == ExitCode::conflict || code == ExitCode::unavailable || code == ExitCode::unknown;
}

/// Returns only if this process ignores the signal.
void end_by_signal(int signal) {
  ::prctl(PR_SET_DUMPABLE, 0);
  sigset_t set;
  sigemptyset(&set);
  sigaddset(&set, signal);
  ::sigprocmask(SIG_UNBLOCK, &set, nullptr);
  static_cast<void>(std::raise(signal));
}

class LockCommand {
 public:
  LockCommand(Session& session, const LockOptions& options, const ClientFlags& flags,
              const Messages& messages)
      : session_(session), options_(options), flags_(flags), messages_(messages) {}

  Result<int> run() {
    if (const Status acquired = acquire(); !acquired) {
      // A cluster that has stopped answering is not asked for a claim that may not exist.
      if (turn_.has_claim() || acquired.error().kind == ErrorKind::conflict)
        turn_.withdraw(Duration::max());
      // A failed attempt may have taken the lock before it could raise the fence.
      if (lease_) static_cast<void>(lease_->release());
      return fail(acquired.error());
    }
    const Result<GuardedCommand::End> end = run_command();
    if (end) report_stop(*end);
    if (end && !end->was_stopped && end->code == 0 && options_.hold) {
      leave_taken();
    } else if (const Status released = lease_->release(); !released) {
      messages_.say(options_.key,
                    "the lock was not released, and expires by itself: " + released.error().what);
    }
    if (!end) return fail(end.error());
    if (end->interrupt != 0) end_by_signal(end->interrupt);
    return end->was_stopped ? static_cast<int>(LockExit::lost) : end->code;
  }

 private:
  Instant now() { return session_.clock().now(); }

  GuardedCommand::Deadline deadline() const {
    const Instant kill = lease_->held_until();
    return {kill - std::min<Duration>(options_.ttl / 6, 10s), kill};
  }

  Status try_once(Instant limit, bool takes_turns) {
    if (!lease_) {
      KV_ASSIGN(Lease lease, Lease::open(session_, options_.key, options_.ttl, limit));
      lease_.emplace(std::move(lease));
    }
    if (takes_turns && !turn_.may_take_lock())
      return fail(ErrorKind::conflict, "another process has waited longer for the lock");
    const Status acquired = lease_->acquire(limit);
    if (takes_turns && !acquired && acquired.error().kind == ErrorKind::conflict) turn_.claim();
    KV_TRY(acquired);
    turn_.withdraw((deadline().term - now()) / 4);  // Most of the lease is left for the command.
    if (now() < deadline().term) return {};
    return fail(ErrorKind::unavailable, "the cluster answers too slowly for this --ttl");
  }

  Status acquire() {
    const Instant began = now();
    const Duration patience = options_.nonblock ? 0s : options_.wait.value_or(Duration::max());
    Random random(session_.client().next_put_id().client);
    const Instant limit = options_.wait && patience < Instant::max() - began
                              ? began + std::max(patience, kAttemptTime)
                              : Instant::max();
    bool has_warned = options_.quiet;
    Status before;
    for (Duration pause = 10ms;; pause = doubled(pause, 500ms)) {
      const bool is_short = limit - now() < kAttemptTime;
      // A failed attempt may have taken the lock, which nobody else could then use.
      const bool may_hold = !before && before.error().kind != ErrorKind::conflict;
      // The last attempt takes a free lock, whoever else waits for it.
      const bool is_last = now() - began >= patience;
      Status tried = try_once(limit, !is_last && !may_hold);
      // An attempt that the limit has cut short says less than the one before it.
      if (!tried && !before && is_short && now() >= limit &&
          tried.error().kind == ErrorKind::unavailable)
        return before;
      before = tried;
      const Duration waited = now() - began;
      if (tried || !may_pass(tried.error()) || is_last) return tried;
      if (waited >= patience && tried.error().kind != ErrorKind::conflict) return tried;
      // The others wait for this process, so it must notice a release soon.
      if (turn_.has_claim()) pause = std::min<Duration>(pause, 100ms);
      if (tried.error().kind != ErrorKind::conflict && !std::exchange(has_warned, true))
        messages_.say(options_.key, "still trying to take the lock: " + tried.error().what);
      const Duration drawn(
          static_cast<int64_t>(random.below(static_cast<uint64_t>(pause.count()))));
      std::this_thread::sleep_for(std::min(pause / 2 + drawn, patience - waited));
    }
  }

  Result<GuardedCommand::End> run_command() {
    ::setenv("KV_LOCK_FENCE", std::to_string(lease_->fence()).c_str(), 1);
    KV_ASSIGN(const auto command,
              GuardedCommand::start(options_.command, deadline(), session_.clock(), messages_));
    const auto while_suspended = [&] {
      Result<Session> own = Session::open(flags_);
      if (!own) return;
      lease_->use_session(*own);
      // Once the command has been stopped, a renewal would only keep the lock from others.
      for (Instant next = renew(*command); next < deadline().term; next = renew(*command))
        std::this_thread::sleep_for(next - now());
    };
    for (Instant next = lease_->renewed_at() + options_.ttl / 5;; next = renew(*command))
      if (const auto end = command->wait(next, while_suspended)) return *end;
  }

  /// Returns the time for the next renewal.
  Instant renew(const GuardedCommand& command) {
    const Status renewed = lease_->renew();
    if (renewed) {
      command.set_deadline(deadline());
      return lease_->renewed_at() + options_.ttl / 5;
    }
    trouble_ = renewed.error().what;
    if (renewed.error().kind != ErrorKind::conflict) return now() + 100ms;
    // Somebody else may hold it already.
    command.set_deadline({now(), std::min(deadline().kill, now() + 1s)});
    return Instant::max();
  }

  void report_stop(const GuardedCommand::End& end) const {
    if (end.was_stopped)
      messages_.say(options_.key,
                    std::string(end.survivor == 0 ? "the command was stopped, as " : "") +
                        "the lock could not be renewed: " + trouble_);
    if (end.survivor != 0)
      messages_.say(options_.key, "process " + std::to_string(end.survivor) +
                                      " of the command could not be stopped");
  }

  void leave_taken() {
    const Instant limit = std::min(lease_->held_until(), now() + 30s);
    Status left = lease_->leave_taken(*options_.hold);
    while (!left && may_pass(left.error()) && left.error().kind != ErrorKind::conflict &&
           now() < limit) {
      std::this_thread::sleep_for(100ms);
      left = lease_->leave_taken(*options_.hold);
    }
    if (!left)
      messages_.say(options_.key, "--hold has failed, so another host may run the command again: " +
                                      left.error().what);
  }

  Session& session_;
  const LockOptions& options_;
  const ClientFlags& flags_;
  const Messages& messages_;
  std::optional<Lease> lease_;
  LockTurn turn_{session_, options_.key};
  std::string trouble_ = "kv-lock was paused, or its guard process was killed";
};

Result<int> lock_and_run(const LockOptions& options, const ClientFlags& flags,
                         const Messages& messages) {
  KV_TRY(check_lock_options(options));
  KV_ASSIGN(Session session, Session::open(flags));
  return LockCommand(session, options, flags, messages).run();
}

}  // namespace

int run_lock(const LockOptions& options, const ClientFlags& flags, const Messages& messages) {
  const Result<int> code = lock_and_run(options, flags, messages);
  if (code) return *code;
  const bool is_held = code.error().kind == ErrorKind::conflict;
  if (!is_held || !options.quiet)
    messages.say(options.key, "the command was not run: " + code.error().what);
  return is_held ? static_cast<int>(options.conflict_exit_code)
                 : static_cast<int>(LockExit::failed);
}

}  // namespace kv
