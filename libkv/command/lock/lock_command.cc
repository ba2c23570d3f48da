#include "libkv/command/lock/lock_command.h"

#include <algorithm>
#include <cstdlib>
#include <thread>

#include "libkv/cli/exit_code.h"
#include "libkv/cli/units.h"
#include "libkv/command/keys/put_ttl.h"
#include "libkv/command/lock/guarded_command.h"
#include "libkv/command/lock/lease.h"

namespace kv {

namespace {

constexpr Duration kLockTtlMin = 2s;

Status check_lock_options(const LockOptions& options) {
  if (options.key.empty()) return fail(ErrorKind::invalid, "the key is empty");
  if (options.nonblock && options.wait)
    return fail(ErrorKind::invalid, "--wait and --nonblock exclude each other");
  if (options.ttl < kLockTtlMin)
    return fail(ErrorKind::invalid, "--ttl is too short to renew the lock in time: use at least " +
                                        format_duration(kLockTtlMin));
  return check_ttl("--ttl", options.ttl);
}

bool may_pass(const Error& error) {
  const ExitCode code = exit_code_of(error.kind);
  return code == ExitCode::conflict || code == ExitCode::unavailable || code == ExitCode::unknown;
}

class LockCommand {
 public:
  LockCommand(Session& session, const LockOptions& options, const Messages& messages)
      : session_(session), options_(options), messages_(messages) {}

  Result<int> run() {
    if (const Status acquired = acquire(); !acquired) {
      // A failed attempt may have taken the lock before it could raise the fence.
      if (lease_ && acquired.error().kind != ErrorKind::conflict)
        static_cast<void>(lease_->release());
      return fail(acquired.error());
    }
    Result<int> code = run_command();
    if (const Status released = lease_->release(); !released)
      messages_.say(options_.key,
                    "the lock was not released, and expires by itself: " + released.error().what);
    return code;
  }

 private:
  Instant now() { return session_.clock().now(); }

  GuardedCommand::Deadline deadline() const {
    const Instant kill = lease_->held_until();
    return {kill - std::min<Duration>(options_.ttl / 6, 10s), kill};
  }

  Status try_once() {
    if (!lease_) {
      KV_ASSIGN(Lease lease, Lease::open(session_, options_.key, options_.ttl));
      lease_.emplace(std::move(lease));
    }
    KV_TRY(lease_->acquire());
    if (now() < deadline().term) return {};
    return fail(ErrorKind::unavailable, "the cluster answers too slowly for this --ttl");
  }

  Status acquire() {
    const Instant began = now();
    const Duration patience = options_.nonblock ? 0s : options_.wait.value_or(Duration::max());
    Random random(session_.client().next_put_id().client);
    bool has_warned = false;
    for (Duration pause = 10ms;; pause = std::min<Duration>(2 * pause, 500ms)) {
      Status tried = try_once();
      const Duration waited = now() - began;
      if (tried || !may_pass(tried.error()) || waited >= patience) return tried;
      if (tried.error().kind != ErrorKind::conflict && !std::exchange(has_warned, true))
        messages_.say(options_.key, "still trying to take the lock: " + tried.error().what);
      const Duration drawn(
          static_cast<int64_t>(random.below(static_cast<uint64_t>(pause.count()))));
      std::this_thread::sleep_for(std::min(pause / 2 + drawn, patience - waited));
    }
  }

  Result<int> run_command() {
    ::setenv("KV_LOCK_FENCE", std::to_string(lease_->fence()).c_str(), 1);
    KV_ASSIGN(const auto command,
              GuardedCommand::start(options_.command, deadline(), session_.clock(), messages_));
    std::string trouble = "kv-lock was paused, or its guard process was killed";
    for (Instant renew_at = lease_->renewed_at() + options_.ttl / 5;;) {
      if (const auto end = command->wait(renew_at)) {
        if (!end->was_stopped) return end->code;
        messages_.say(options_.key,
                      "the command was stopped, as the lock could not be renewed: " + trouble);
        return static_cast<int>(LockExit::lost);
      }
      const Status renewed = lease_->renew();
      renew_at = renewed ? lease_->renewed_at() + options_.ttl / 5 : now() + 100ms;
      if (renewed) command->set_deadline(deadline());
      if (renewed) continue;
      trouble = renewed.error().what;
      if (renewed.error().kind != ErrorKind::conflict) continue;
      // Somebody else may hold it already.
      command->set_deadline({now(), std::min(deadline().kill, now() + 1s)});
      renew_at = now() + 1h;
    }
  }

  Session& session_;
  const LockOptions& options_;
  const Messages& messages_;
  std::optional<Lease> lease_;
};

Result<int> lock_and_run(const LockOptions& options, const ClientFlags& flags,
                         const Messages& messages) {
  KV_TRY(check_lock_options(options));
  KV_ASSIGN(Session session, Session::open(flags));
  return LockCommand(session, options, messages).run();
}

}  // namespace

int run_lock(const LockOptions& options, const ClientFlags& flags, const Messages& messages) {
  const Result<int> code = lock_and_run(options, flags, messages);
  if (code) return *code;
  messages.say(options.key, "the command was not run: " + code.error().what);
  const bool is_held = code.error().kind == ErrorKind::conflict;
  return static_cast<int>(is_held ? LockExit::held : LockExit::failed);
}

}  // namespace kv
