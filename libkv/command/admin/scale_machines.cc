#include "libkv/command/admin/scale_machines.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include <unistd.h>

#include "libkv/base/posix_file_system.h"
#include "libkv/command/context_file.h"

namespace kv {

namespace {

constexpr size_t kLedgerBytesMax = 4u << 20;

std::string default_state_directory() {
  const auto variable = [](const char* name) {
    const char* value = std::getenv(name);
    return std::string(value != nullptr ? value : "");
  };
  // systemd separates a unit's directories by colons.
  if (const std::string list = variable("STATE_DIRECTORY"); !list.empty())
    return list.substr(0, list.find(':'));
  if (const std::string home = variable("XDG_STATE_HOME"); !home.empty()) return home + "/kv-scale";
  const std::string home = variable("HOME");
  return home.empty() ? "/var/lib/kv-scale" : home + "/.local/state/kv-scale";
}

/// Replaces `ledger` if the file no longer holds `saved`, as after an operator has deleted it.
template <typename Ledger>
Status read_ledger(const std::string& path, Ledger* ledger, std::string* saved) {
  KV_ASSIGN(const bool exists, PosixFileSystem().exists(path));
  KV_ASSIGN(std::string text, exists ? read_file(path, kLedgerBytesMax) : std::string());
  if (text == *saved) return {};
  std::optional<Ledger> parsed = Ledger::parse(text);
  if (!parsed)
    return fail(ErrorKind::io, path + " is malformed: check for unused machines, and delete it");
  *ledger = std::move(*parsed);
  *saved = std::move(text);
  return {};
}

/// Replaces the file atomically and durably, or deletes it if `text` is empty.
Status write_ledger(const std::string& path, const std::string& text, std::string* saved) {
  if (text == *saved) return {};
  PosixFileSystem files;
  const std::string directory = path.substr(0, path.rfind('/'));
  if (text.empty()) {
    KV_TRY(files.remove(path));
  } else {
    KV_TRY(files.make_directories(directory));
    KV_ASSIGN(const auto file, files.open(path + ".new", OpenMode::write));
    KV_TRY(file->truncate(0));
    KV_TRY(file->write_at(0, text));
    KV_TRY(file->sync());
    KV_TRY(files.rename(path + ".new", path));
  }
  *saved = text;
  return files.sync_directory(directory);
}

}  // namespace

ScaleMachines::ScaleMachines(const ScaleOptions& options, const HookDirectory& hooks, Clock& clock,
                             ScalePolicy& policy, const Messages& messages)
    : options_(options),
      clock_(clock),
      policy_(policy),
      messages_(messages),
      add_(hooks, "add", options.hook_timeout),
      remove_(hooks, "remove", options.hook_timeout) {
  // A timer would repeat these warnings on every run, which only a missing directory is worth.
  const bool warns = !options.once || options.dry_run || ::access(hooks.path.c_str(), F_OK) != 0;
  for (const ScaleHook* hook : {&add_, &remove_})
    if (const Status usable = warns && hook->is_configured() ? hook->check() : Status(); !usable)
      messages_.say("warning: " + usable.error().what);
  // With an empty ledger, a dry run has no hook to start.
  if (hooks.path.empty() || options.dry_run) return;
  directory_ = options.state.value_or(default_state_directory());
  if (options.state ||
      (PosixFileSystem().make_directories(directory_) && ::access(directory_.c_str(), W_OK) == 0))
    return;
  messages_.say("warning: " + std::exchange(directory_, "") +
                " cannot be written, so a restart forgets the machines on order: use --state");
}

bool ScaleMachines::has_work() const {
  return runs_hook() ||
         (recorded_ && std::ranges::any_of(retirements_.members, [](const auto& each) {
            return each.second.attempts == 0;
          }));
}

void ScaleMachines::poll_hooks() {
  const auto added = add_.poll(clock_.now()), removed = remove_.poll(clock_.now());
  if (added) finish_order(*added);
  if (removed) finish_removal(removed->status);
  if (!added && !removed) return;
  if (const Status saved = load().and_then([this] { return save(); }); !saved)
    report(saved.error());
}

void ScaleMachines::observe(const ClusterMap& map, std::set<MemberNumber> present,
                            const std::set<MemberNumber>& serving, bool is_outdated) {
  cluster_ = map.cluster.to_hex();
  present_ = std::move(present);
  recorded_ = load();
  for (const MemberNumber member : orders_.note_arrivals(serving)) policy_.note_ordered(member);
  warn_if_overdue();
  if (recorded_) recorded_ = is_outdated || remove_.is_running() ? save() : give_back(map);
  if (!recorded_) report(recorded_.error());
}

std::optional<std::string> ScaleMachines::objection_to_order(uint64_t active) const {
  if (is_ordering()) return "the add hook is still running";
  const uint64_t most = options_.settings.members_max;
  return orders_.objection(most - std::min(most, active), clock_.wall());
}

Status ScaleMachines::order() {
  KV_TRY(recorded_);
  const MachineOrders before = orders_;
  orders_.place(present_, wall_after(options_.hook_timeout));
  Status started = save();
  if (started) started = add_.start("", clock_.now());
  if (!started) orders_ = before;
  KV_TRY(save());
  return started;
}

void ScaleMachines::finish_order(const ScaleHook::Exit& exit) {
  if (exit.status) return;
  report(exit.status.error());
  if (exit.asks_for_retry && orders_.open > 0) --orders_.open;
  orders_.due = wall_after(options_.settings.pause);
}

void ScaleMachines::warn_if_overdue() {
  if (orders_.open == 0 || is_ordering() || clock_.wall() < orders_.due) return;
  if (std::exchange(warned_due_, orders_.due) == orders_.due) return;
  messages_.say(
      "warning: " + std::to_string(orders_.open) +
      " of the machines that the add hook ordered did not join: add them, or give them back and " +
      (directory_.empty() ? "restart kv-scale"
                          : "delete " + directory_ + "/" + cluster_ + ".orders"));
}

Status ScaleMachines::plan_retirement(const MemberInfo& member) {
  KV_TRY(recorded_);
  if (can_give_back()) retirements_.members[member.number] = {.store_id = member.store_id};
  return save();
}

Status ScaleMachines::give_back(const ClusterMap& map) {
  if (!can_give_back()) retirements_ = {};
  retirements_.drop_cancelled(map);
  removing_ = retirements_.next_due(map, clock_.wall());
  if (removing_ == 0) return save();
  ++retirements_.members[removing_].attempts;
  KV_TRY(save());
  if (const Status started = remove_.start(std::to_string(removing_), clock_.now()); !started)
    finish_removal(started);
  return save();
}

void ScaleMachines::finish_removal(const Status& status) {
  if (!status) {
    Retirements::Entry& entry = retirements_.members[removing_];
    entry.retry_at = wall_after(options_.settings.pause);
    report(status.error());
    if (entry.attempts < Retirements::kAttemptsMax) return;
    messages_.say("the remove hook has failed " + std::to_string(entry.attempts) +
                  " times for member " + std::to_string(removing_) +
                  ", and is not retried: give its machine back by hand");
  }
  retirements_.members.erase(removing_);
  // A machine that is shutting down may still answer, and must not be made active meanwhile.
  policy_.pause_from(clock_.now());
}

void ScaleMachines::report(const Error& error) {
  messages_.say(error.what);
  outcome_ = exit_code_of(error.kind);
}

WallTime ScaleMachines::wall_after(Duration time) const {
  return clock_.wall() + std::chrono::duration_cast<WallTime::duration>(time);
}

Status ScaleMachines::load() {
  if (directory_.empty() || cluster_.empty()) return {};
  const std::string stem = directory_ + "/" + cluster_;
  KV_TRY(read_ledger(stem + ".orders", &orders_, &saved_orders_));
  return read_ledger(stem + ".removals", &retirements_, &saved_retirements_);
}

Status ScaleMachines::save() {
  if (directory_.empty()) return {};
  const std::string stem = directory_ + "/" + cluster_;
  KV_TRY(write_ledger(stem + ".orders", orders_.text(), &saved_orders_)
             .transform_error(local_failure));
  return write_ledger(stem + ".removals", retirements_.text(), &saved_retirements_)
      .transform_error(local_failure);
}

}  // namespace kv
