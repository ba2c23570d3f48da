#include "libkv/command/keys/update_command.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "libkv/base/random.h"
#include "libkv/cli/message.h"
#include "libkv/command/filter.h"
#include "libkv/command/keys/decimal_sum.h"
#include "libkv/command/outcome.h"
#include "libkv/command/session.h"
#include "libkv/frontend/answers.h"
#include "libkv/frontend/conflict_pause.h"
#include "libkv/frontend/snapshot_change.h"
#include "libkv/model/register.h"

namespace kv {

namespace {

constexpr const char* kNothingStored = ": no such key, and CMD printed nothing: nothing was stored";

/// Stores the same value again. In an ap keyspace, a write at the same time becomes its sibling.
Result<msg::ClientPut> renewal(Session& session, const UpdateOptions& options,
                               const msg::GetDone& got) {
  const std::string key = printable(options.key);
  if (got.record.kind == RecordKind::last_write_wins)
    return fail(ErrorKind::invalid, "keyspace " + session.settings().keyspace +
                                        " is lww, where a renewal could undo another write: put "
                                        "the value again with --ttl");
  if (got.record.siblings.size() > 1)
    return fail(ErrorKind::conflict, key + ": has siblings: merge them first with kv-merge");
  msg::ClientPut put = session.request<msg::ClientPut>();
  put.put = session.client().next_put_id();
  put.key = SharedBytes::copy_of(options.key);
  put.value = got.record.siblings.at(0).value;
  set_expiry(options.expiry, &put);
  put.mode = PutMode::over_context;
  put.context = got.record.context;
  return put;
}

/// The change of what was read: only if it is still there. None: there was nothing, and is to be
/// nothing.
Result<std::optional<msg::ClientPut>> next_put(Session& session, const UpdateOptions& options,
                                               const msg::GetDone& got) {
  const bool is_there = got.answer == Answer::ok, renews = !options.with && !options.add;
  const auto missing = [&] {
    return fail(ErrorKind::not_found, printable(options.key) + ": no such key");
  };
  if (renews && !is_there) return missing();
  if (renews) return renewal(session, options, got);
  const std::optional<Version> version = version_in(got.record.context);
  const bool is_register = got.record.kind == RecordKind::linearizable;
  if (!is_register || (is_there && !version))
    return fail(ErrorKind::invalid, "keyspace " + session.settings().keyspace +
                                        " has no conditional puts: use one made with kv-keyspace "
                                        "create NAME --kind cp, or use kv-merge to merge siblings");
  if (options.if_present && !is_there) return missing();
  const BytesView value = is_there ? got.record.siblings.at(0).value.view() : BytesView();
  constexpr size_t bytes_max = limits::value_bytes_max_ceiling;
  KV_ASSIGN(std::string changed,
            options.add ? add_to_value(options.key, is_there ? value : "0", *options.add)
                        : run_filter({*options.with, {}, bytes_max}, value));
  if (changed.empty() && !options.allows_empty)
    return fail(is_there ? empty_output_error()
                         : Error{ErrorKind::not_found, printable(options.key) + kNothingStored});
  if (!is_there && changed.empty()) return std::nullopt;
  msg::ClientPut put = session.request<msg::ClientPut>();
  put.put = session.client().next_put_id();
  put.key = SharedBytes::copy_of(options.key);
  put.value = SharedBytes(std::move(changed));
  set_expiry_of_edit(options.expiry, got.record, options.add ? Renewal::none : Renewal::by_keyspace,
                     &put);
  if (!is_there && options.initial_ttl) set_expiry({options.initial_ttl}, &put);
  require_unchanged(got.record, &put);
  return put;
}

Result<ExitCode> update(const UpdateOptions& options, const ClientFlags& flags,
                        const Messages& messages) {
  if (options.with ? options.with->empty() : !options.expiry.is_set() && !options.add)
    return fail(ErrorKind::invalid,
                "no filter: use --with CMD or --add N to change the value, or --ttl to renew it");
  if (options.with && options.add)
    return fail(ErrorKind::invalid, "--with and --add exclude each other");
  if (options.add && !decimal_sum("0", *options.add))
    return fail(ErrorKind::invalid, "--add " + printable(*options.add) +
                                        ": not a decimal number such as 1, -5 or 0.25");
  KV_TRY(check_expiry_options(options.expiry));
  KV_TRY(check_initial_ttl(options.initial_ttl, options.expiry));
  KV_ASSIGN(Session session, Session::open(flags));
  for (ConflictPause pause(session.client(), session.settings().timeout);;) {
    msg::ClientGet get = session.request<msg::ClientGet>();
    get.key = SharedBytes::copy_of(options.key);
    const msg::GetDone got = session.client().get(std::move(get));
    const bool is_absent = got.answer == Answer::not_found && got.detail.empty();
    if (got.answer != Answer::ok && !is_absent) return fail(error_of_read(got.answer, got.detail));
    KV_ASSIGN(std::optional<msg::ClientPut> put, next_put(session, options, got));
    if (!put) {
      messages.say(printable(options.key) + kNothingStored);
      return ExitCode::done;
    }
    const SharedBytes value = put->value;
    const msg::PutDone done = session.client().put(std::move(*put));
    if (done.answer == Answer::ok)
      return options.print ? print(messages, value.view()) : ExitCode::done;
    if (done.answer != Answer::conflict) return fail(error_of_change(done.answer, done.detail));
    if (!pause.wait())
      return fail(ErrorKind::conflict,
                  printable(options.key) + ": others kept changing it; nothing was stored");
  }
}

}  // namespace

ExitCode run_update(const UpdateOptions& options, const ClientFlags& flags,
                    const Messages& messages) {
  const Result<ExitCode> code = update(options, flags, messages);
  return code ? *code : tell_failure(messages, code.error());
}

}  // namespace kv
