#include "libkv/command/admin/alter_command.h"

#include <algorithm>
#include <sstream>

#include "libkv/command/admin/admin_word.h"
#include "libkv/command/admin/keyspace_plan.h"
#include "libkv/command/admin/keyspaces.h"
#include "libkv/command/admin/long_wait.h"
#include "libkv/command/admin/move_wait.h"
#include "libkv/command/outcome.h"
#include "libkv/command/report_path.h"
#include "libkv/command/status/keyspace_sizes.h"
#include "libkv/command/status/remedies.h"
#include "libkv/ring/full_replicas.h"
#include "libkv/ring/ring_report.h"

namespace kv {

namespace {

/// Returns the sizes of the keyspaces that the kv-nodes can count within two seconds.
std::map<std::string, uint64_t> sizes_of_keyspaces(Session& session,
                                                   const std::vector<std::string>& names) {
  std::map<std::string, uint64_t> bytes;
  const auto is_counted = [&bytes](const std::string& name) { return bytes.contains(name); };
  const Instant deadline = session.clock().now() + 2s;
  for (LongWait wait(session.client());; wait.pause()) {
    const auto found = survey(
        session.client(), session.clock(),
        {.timeout = session.settings().timeout, .with_sizes = true, .unheard_timeout = 200ms});
    if (!found) return bytes;
    for (const auto& [name, size] : keyspace_sizes(*found)) bytes[name] = size.bytes;
    if (std::ranges::all_of(names, is_counted) || session.clock().now() >= deadline) return bytes;
  }
}

/// Refuses a change of replicas that could not end, because a full disk cannot be brought in sync.
Status check_disks_have_space(Session& session, const ClusterMap& next, const std::string& name) {
  KV_ASSIGN(const ClusterSurvey found,
            survey(session.client(), session.clock(),
                   {.timeout = session.settings().timeout, .unheard_timeout = 200ms}));
  const std::set<MemberNumber> needed = full_members_needed(
      next, *next.placement(next.keyspace(name)->placement), full_members(found));
  if (needed.empty()) return {};
  return fail(ErrorKind::invalid,
              "this change must bring the replicas on " +
                  members_text({needed.begin(), needed.end()}) +
                  " in sync, and their disk is full: first free space there, or move them "
                  "elsewhere with kv-member remove or replace");
}

/// Returns the next map, unless the change would do more there than its plan for `shown` has said.
Result<ClusterMap> apply_as_shown(const ClusterMap& map, const ClusterMap& shown,
                                  const AlterOptions& options) {
  const std::string& name = options.name;
  KV_ASSIGN(ClusterMap next, with_changed_keyspace(map, name, options.change));
  if (!affects_placement(map, next, name)) return next;
  const auto was_shown = [&](const std::string& other) {
    return shown.keyspace(other) != nullptr &&
           shown.keyspace(other)->placement == map.keyspace(name)->placement;
  };
  if (!changes_replicas(shown, map, name) &&
      std::ranges::all_of(affected_keyspaces(map, next, name), was_shown))
    return next;
  return fail(ErrorKind::invalid,
              "nothing was changed, as the keyspaces have changed since the plan was shown: run "
              "the command again");
}

Result<Report> plan_of_alter(Session& session, const ClusterMap& map, const ClusterMap& next,
                             const std::string& name) {
  return keyspace_plan(map, next, name,
                       sizes_of_keyspaces(session, affected_keyspaces(map, next, name)));
}

}  // namespace

Result<ExitCode> alter_keyspace(Session& session, const AlterOptions& options,
                                const Messages& messages) {
  const std::string& name = options.name;
  KV_ASSIGN(const HeldMap held, held_map(session));
  const Result<ClusterMap> next = with_changed_keyspace(held.map, name, options.change);
  if (!next && next.error().code == ErrorCode::old_release)
    KV_TRY(check_releases(session.client(), session.clock(), session.settings().timeout));
  if (!next) return fail(next.error());
  const bool moves_replicas = changes_replicas(held.map, *next, name);
  if (moves_replicas) KV_TRY(check_disks_have_space(session, *next, name));
  if (affects_placement(held.map, *next, name) || options.dry_run) {
    KV_ASSIGN(const Report plan, plan_of_alter(session, held.map, *next, name));
    const std::string text = keyspace_plan_text(plan);
    if (options.dry_run) return print(messages, options.json ? json_line(plan) : text);
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) messages.say(line);
    KV_ASSIGN(const bool agreed,
              is_agreed(options.yes || !flag_at(plan, {"needs_confirmation"}), messages));
    if (!agreed) return ExitCode::no;
  }
  KV_ASSIGN(
      const MapChanged changed,
      propose_in_order(
          session, held, name, options.change,
          [&](const ClusterMap& map) { return apply_as_shown(map, held.map, options); }, messages));
  const ClusterMap now = options.wait ? wait_until_moved(session, changed.epoch, messages,
                                                         /*skips_full_disks=*/true)
                                      : *next;
  if (options.wait) {
    if (now.keyspace(name) == nullptr || changes_replicas(*next, now, name))
      return fail(ErrorKind::conflict, "another command has changed keyspace " + name +
                                           " meanwhile: kv-keyspace show has its replicas");
  } else if (moves_replicas) {
    messages.say(
        "the replicas change in the background: kv-status and kv-ring show the progress, and "
        "kv-wait --settled waits for it");
  }
  if (now.keyspace(name)->pending)
    messages.say(pending_quorums_text(*now.keyspace(name)) + ": kv-wait --settled waits for that");
  if (now.release < 8 && (options.change.w || options.change.strict.value_or(false)))
    messages.say(
        "not all members are upgraded, so earlier puts meet a stronger W or strictness only once "
        "the replicas are equal: kv-wait --settled waits for that");
  KV_ASSIGN(const Report keyspace, changed_keyspace(session, name, options.change, changed));
  return print(messages, options.json ? json_line(keyspace)
                                      : keyspaces_text(Report::array().append(keyspace)));
}

}  // namespace kv
