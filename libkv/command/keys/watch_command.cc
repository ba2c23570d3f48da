#include "libkv/command/keys/watch_command.h"

#include <algorithm>
#include <csignal>
#include <thread>
#include <utility>

#include <poll.h>
#include <unistd.h>

#include "libkv/base/json_text.h"
#include "libkv/cli/output.h"
#include "libkv/command/bulk/key_scan.h"
#include "libkv/command/keys/shown_record.h"
#include "libkv/command/keys/watch_backlog.h"
#include "libkv/command/keys/watch_exec.h"
#include "libkv/command/outcome.h"
#include "libkv/command/session.h"
#include "libkv/frontend/answers.h"
#include "libkv/frontend/blocking_watch.h"
#include "libkv/frontend/put_ttl.h"

namespace kv {

namespace {

void add_values(const Record& record, bool keys_only, JsonLine& line) {
  if (record.siblings.size() > 1) {
    if (!keys_only) line.null("value");
    line.number("siblings", record.siblings.size());
  } else if (!keys_only) {
    line.bytes("value", record.siblings.front().value.view());
  }
  if (const std::optional<WallTime> expiry = last_expiry(record)) {
    line.text("expiry", time_text(*expiry));
  } else {
    line.null("expiry");
  }
}

WatchTarget target_of(const WatchOptions& options, const ClientSettings& settings) {
  const std::string prefix = options.prefix.value_or("");
  return {settings.keyspace, options.keys,   prefix,          after_prefix(prefix),
          options.r.count,   options.strict, settings.timeout};
}

/// Ends the process as a write would, if stdout is a pipe whose reader has gone. Otherwise
/// `kv-watch KEY | head -n 1` would last until the next change.
void end_if_unread() {
  pollfd output{STDOUT_FILENO, 0, 0};
  if (::poll(&output, 1, 0) <= 0 || (output.revents & POLLERR) == 0) return;
  static_cast<void>(std::signal(SIGPIPE, SIG_DFL));
  static_cast<void>(std::raise(SIGPIPE));
}

class WatchLoop {
 public:
  WatchLoop(const WatchOptions& options, Session& session, const Messages& messages)
      : options_(options),
        messages_(messages),
        watch_(session.client(), target_of(options, session.settings()),
               [&session] { return session.cluster_time(); }),
        exec_(options, session.clock(), messages) {}

  /// Returns after a failure, or after the first change with --once.
  Status run() {
    while (true) {
      if (backlog_.empty()) poll(200ms);
      if (backlog_.empty()) end_if_unread();
      KV_TRY(report(backlog_.take()));
      KV_ASSIGN(const bool is_over,
                exec_.run_if_due(watch_.is_quiet(), [this] { return keep_watching(); }));
      if (is_over) return {};
    }
  }

 private:
  void poll(Duration wait) {
    WatcherActions actions = watch_.next(wait);
    if (actions.trouble)
      messages_.say(actions.trouble->empty()
                        ? "the cluster answers again"
                        : "warning: changes may be late; still trying: " + *actions.trouble);
    backlog_.add(std::move(actions));
  }

  /// The command may read a state that lasts only while it runs. If the watch missed that state,
  /// the return to the earlier value would look like a renewal. Returns false if it has to pause.
  bool keep_watching() {
    constexpr Duration kMoment = 5ms;
    const bool can_go_on = backlog_.has_room();
    can_go_on ? poll(kMoment) : std::this_thread::sleep_for(kMoment);
    return can_go_on;
  }

  Status report(const WatcherActions& actions) {
    for (const WatchEvent& event : actions.events) {
      const std::string line = watch_line(event, options_.keys_only);
      KV_TRY(output_.write(line));
      KV_TRY(exec_.note(event, line));
      if (exec_.counts_as_change(event) && options_.once && !options_.retry &&
          !options_.feeds_stdin)
        break;
    }
    KV_TRY(output_.flush());
    if (actions.failure)
      return fail(error_of_read(actions.failure->first, actions.failure->second));
    return {};
  }

  const WatchOptions& options_;
  const Messages& messages_;
  BlockingWatch watch_;
  Output output_;
  WatchExec exec_;
  WatchBacklog backlog_;  // The lines wait while the command shares stdout.
};

}  // namespace

std::string watch_line(const WatchEvent& event, bool keys_only) {
  JsonLine line;
  switch (event.kind) {
    case WatchEvent::Kind::put:
      add_values(event.record, keys_only, line.text("event", "put").bytes("key", event.key));
      break;
    case WatchEvent::Kind::removed:
      line.text("event", "delete").bytes("key", event.key);
      break;
    case WatchEvent::Kind::synced:
      line.text("event", "synced");
      break;
    case WatchEvent::Kind::reset:
      line.text("event", "reset").text("reason", event.reason);
      break;
  }
  return line.line();
}

ExitCode run_watch(const WatchOptions& options, const ClientFlags& flags,
                   const Messages& messages) {
  if (options.keys.empty() && !options.prefix)
    return tell_usage(messages, "nothing to watch: name keys, or give --prefix ('' for all keys)");
  if (!options.keys.empty() && options.prefix)
    return tell_usage(messages, "keys and --prefix exclude each other");
  if (!options.command &&
      (options.initial || options.retry || options.feeds_stdin || options.renewals))
    return tell_usage(messages, "--initial, --renewals, --retry and --stdin need --exec");
  Result<Session> session = Session::open(flags);
  if (!session) return tell_failure(messages, session.error());
  const Status ended = WatchLoop(options, *session, messages).run();
  return ended ? ExitCode::done : tell_failure(messages, ended.error());
}

}  // namespace kv
