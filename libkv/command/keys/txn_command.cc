#include "libkv/command/keys/txn_command.h"

#include <unistd.h>

#include "libkv/base/terminal_text.h"
#include "libkv/command/filter.h"
#include "libkv/command/keys/transaction_text.h"
#include "libkv/command/outcome.h"
#include "libkv/frontend/conflict_pause.h"

namespace kv {

namespace {

/// Returns what is to be printed.
Result<std::string> transact_by_lines(Session& session, const TxnOptions& options) {
  DescriptorSource source(0, "stdin");
  auto txn = session.request<msg::ClientTxn>();
  KV_ASSIGN(txn.keys, read_transaction_lines(source, options.expiry,
                                             [&session] { return session.cluster_time(); }));
  const std::vector<size_t> reads = read_keys_of(txn);
  KV_ASSIGN(const msg::PutDone done, transact(session, std::move(txn)));
  return transaction_result_lines(done, reads, session.origin());
}

/// Returns what is to be printed.
Result<std::string> transact_by_filter(Session& session, const TxnOptions& options) {
  ConflictPause pause(session.client(), session.settings().timeout);
  for (;;) {
    KV_ASSIGN(const auto snapshot, read_snapshot(session, options.keys));
    KV_ASSIGN(const std::string before, values_as_object(snapshot));
    KV_ASSIGN(const std::string after,
              run_filter({options.with.value_or(""), {}, kTransactionTextMax}, before));
    // Asking for the cluster's time costs a request, and only --ttl needs it.
    KV_ASSIGN(const WallTime now, options.expiry.ttl ? session.agreed_time() : WallTime());
    auto changes = changes_to_object(snapshot, after, options.expiry, now);
    if (!changes)
      return fail(ErrorKind::invalid,
                  "the filter's output: " + changes.error().what + "; nothing was stored");
    auto txn = session.request<msg::ClientTxn>();
    txn.keys = std::move(*changes);
    const Result<msg::PutDone> done =
        writes(txn) ? transact(session, std::move(txn)) : msg::PutDone();
    if (done) return options.print ? after : "";
    if (done.error().kind != ErrorKind::conflict) return fail(done.error());
    if (!pause.wait())
      return fail(ErrorKind::conflict,
                  "others kept changing the keys until the timeout; nothing was stored");
  }
}

/// A filter's JSON may have raw control characters from the values, such as U+009B.
std::string for_stdout(const std::string& json) {
  if (::isatty(STDOUT_FILENO) != 1) return json;
  std::string text;
  append_for_terminal(text, json, "\t\n");
  return text;
}

Result<std::string> perform_txn(const TxnOptions& options, const ClientFlags& flags) {
  if (options.dry_run || options.yes)
    return fail(ErrorKind::invalid, "--dry-run and --yes need --sync");
  if (options.json_lines && (options.with || options.print || !options.keys.empty()))
    return fail(ErrorKind::invalid,
                "--jsonl reads the keys from stdin, and takes no KEY, --with or --print");
  if (!options.json_lines && (options.with.value_or("").empty() || options.keys.empty()))
    return fail(ErrorKind::invalid, "give the keys and --with CMD, or use --jsonl");
  KV_TRY(check_expiry_options(options.expiry));
  KV_ASSIGN(Session session, Session::open(flags));
  return options.json_lines ? transact_by_lines(session, options)
                            : transact_by_filter(session, options);
}

}  // namespace

Result<msg::PutDone> transact(Session& session, msg::ClientTxn txn) {
  KV_TRY(check_transaction(txn, limits::value_bytes_max_ceiling));
  msg::PutDone done = session.client().transact(std::move(txn));
  if (done.answer == Answer::ok) return done;
  return fail(error_of_transaction(done));
}

Result<std::vector<msg::KeyRecord>> read_snapshot(Session& session,
                                                  const std::vector<std::string>& keys) {
  auto txn = session.request<msg::ClientTxn>();
  for (const std::string& key : keys) txn.keys.push_back({.key = SharedBytes::copy_of(key)});
  KV_ASSIGN(msg::PutDone done, transact(session, std::move(txn)));
  return std::move(done.records);
}

ExitCode run_txn(const TxnOptions& options, const ClientFlags& flags, const Messages& messages) {
  const Result<std::string> output = perform_txn(options, flags);
  if (!output) return tell_failure(messages, output.error());
  const ExitCode code = output->empty() ? ExitCode::done : print(messages, for_stdout(*output));
  if (code != ExitCode::done)
    messages.say("the transaction has taken effect, and only its output is lost");
  return code;
}

}  // namespace kv
