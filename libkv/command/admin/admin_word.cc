#include "libkv/command/admin/admin_word.h"

#include <algorithm>

#include "libkv/command/admin/long_wait.h"
#include "libkv/command/admin/map_proposal.h"
#include "libkv/command/ask_coordinators.h"
#include "libkv/command/outcome.h"
#include "libkv/command/report_path.h"
#include "libkv/command/status/findings.h"
#include "libkv/command/status/known_losses.h"
#include "libkv/frontend/answers.h"
#include "libkv/ring/map_change.h"

namespace kv {

namespace {

Result<ClusterSurvey> survey_of(Session& session) {
  KV_ASSIGN(ClusterSurvey found,
            survey(session.client(), session.clock(), {.timeout = session.settings().timeout}));
  // The survey has asked the addresses in the map, which may be those of another cluster's members.
  if (const std::string why = text_at(found.ring, {"displaced"}); !why.empty())
    return fail(ErrorKind::unavailable, why);
  return found;
}

/// The coordinator that is asked may get a new map later than the one that proposed it.
Result<ClusterSurvey> survey_with_epoch(Session& session, Epoch epoch) {
  const Instant deadline = session.clock().now() + session.settings().timeout;
  for (LongWait wait(session.client());; wait.pause()) {
    KV_ASSIGN(ClusterSurvey found, survey_of(session));
    if (number_at(found.ring, {"epoch"}) >= epoch) return found;
    if (session.clock().now() >= deadline)
      return fail(ErrorKind::unavailable, "the coordinator that answers has an older cluster map");
  }
}

/// kv-status can name a loss a moment before the kv-node that has it gets its verdict.
Result<ClusterSurvey> survey_after_verdicts(Session& session) {
  const Instant deadline = session.clock().now() + session.settings().timeout;
  const auto awaits_verdict = [](const MemberSurvey& member) {
    return member.status && find_at(*member.status, {"node", "start_judged"}) != nullptr &&
           !flag_at(*member.status, {"node", "start_judged"}) &&
           !flag_at(*member.status, {"node", "verdict_is_overdue"});
  };
  for (LongWait wait(session.client());; wait.pause()) {
    KV_ASSIGN(ClusterSurvey found, survey_of(session));
    if (std::ranges::none_of(found.members, awaits_verdict) || session.clock().now() >= deadline)
      return found;
  }
}

const MemberSurvey* find_member(const ClusterSurvey& found, MemberNumber member) {
  const auto at = std::ranges::find(found.members, member, &MemberSurvey::member);
  return at == found.members.end() ? nullptr : &*at;
}

bool runs(const MemberSurvey* member, const char* daemon) {
  const Report* status =
      member != nullptr && member->status ? member->status->find(daemon) : nullptr;
  return status != nullptr && status->find("error") == nullptr;
}

/// Has a member's coordinator pass a verb on to its daemons. Errors: unknown, unless it is certain
/// that none of them has acted. Its text then begins with `doubt`.
Status ask_member(Session& session, const MemberSurvey& member, const char* verb, Report arguments,
                  const std::string& doubt) {
  const std::string name = "member " + std::to_string(member.member) + ": ";
  KV_ASSIGN(const msg::Told told,
            ask_for_change(session.client(), {member.endpoint, verb, std::move(arguments)},
                           session.settings().timeout, doubt));
  if (told.answer != Answer::ok) {
    const Error error = error_of_change(told.answer, told.detail);
    return fail(error.kind, name + error.what);
  }
  std::string failure;
  bool may_have_acted = false;
  for (const auto& [daemon, answer] : told.report.members()) {
    if (daemon == "member" || daemon == "epoch") continue;
    // A coordinator reports a daemon's silence as unavailable. The daemons' refusals are others.
    const std::string error = text_at(answer, {"error"});
    may_have_acted |= error.empty() || error == to_string(Answer::unavailable);
    if (!error.empty()) failure = name + text_at(answer, {"detail"});
  }
  if (failure.empty()) return {};
  return may_have_acted ? fail(ErrorKind::unknown, doubt + ": " + failure)
                        : fail(ErrorKind::unavailable, failure);
}

/// Removes the map's records of the accepted losses.
Status remove_records(Session& session, const std::map<PartitionKey, Epoch>& accepted,
                      const Messages& messages) {
  KV_ASSIGN(HeldMap held, held_map(session));
  if (without_losses(held.map, accepted).placements == held.map.placements) return {};
  KV_TRY(change_map(session, std::move(held), messages,
                    [&](const ClusterMap& map) { return without_losses(map, accepted); }));
  return {};
}

Status check_holders_run(const ClusterSurvey& found, const KnownLosses& losses) {
  for (const MemberNumber holder : losses.holders) {
    const MemberSurvey* member = find_member(found, holder);
    const std::string name = "member " + std::to_string(holder);
    if (!runs(member, "node") || !runs(member, "repair"))
      return fail(ErrorKind::unavailable, name +
                                              " holds a copy, and not all its daemons answer: "
                                              "start them, or declare it dead");
    if (!flag_at(*member->status, {"node", "start_judged"}))
      return fail(ErrorKind::unavailable,
                  name + "'s start is not confirmed by the voters yet: kv-status says why");
  }
  return {};
}

/// Returns the argument of accept-loss for one member: its copies that have lost data.
Report consents_for(MemberNumber member, const ClusterSurvey& found, const KnownLosses& losses,
                    const std::set<PartitionKey>& partitions) {
  const uint64_t life = life_of(found, member);
  Report list = Report::array();
  for (const PartitionKey& key : partitions) {
    if (!losses.lacking.contains({member, key.placement, key.partition})) continue;
    Report copy = Report::object().set("placement", key.placement).set("partition", key.partition);
    if (life != 0) copy.set("life", life);
    if (losses.quorum.contains(key) && !losses.blocks.contains(key))
      copy.set("whole_elsewhere", true);
    list.append(std::move(copy));
  }
  return list;
}

Status wait_until_counted(Session& session, const std::set<PartitionKey>& partitions,
                          const ClusterSurvey& accepted, const Messages& messages) {
  const Instant deadline =
      session.clock().now() + std::max<Duration>(session.settings().timeout, 60s);
  for (LongWait wait(session.client());; wait.pause()) {
    KV_ASSIGN(const ClusterSurvey found, survey_of(session));
    auto left = std::ranges::count_if(refilling_copies(found, true), [&](const Copy& copy) {
      return partitions.contains(partition_of(copy));
    });
    left += std::ranges::count_if(known_losses(found).blocks, [&](const PartitionKey& key) {
      return partitions.contains(key);
    });
    if (left == 0) return {};
    if (has_loss_grown(accepted, found, partitions))
      return fail(ErrorKind::unknown,
                  "another replica has lost data, or a kv-node has restarted, since the loss was "
                  "accepted; kv-status shows the loss that is left to accept");
    const std::string text = std::to_string(left) + " copies are still being made equal";
    if (session.clock().now() >= deadline)
      return fail(ErrorKind::unknown, "the loss is accepted, but " + text +
                                          ": kv-wait --settled waits for them; if a kv-node is "
                                          "restarted before then, accept the loss again");
    if (wait.is_due()) messages.say(text + blockers_text(found));
  }
}

/// Refuses unless the member lacks a verdict or its vote, and the voters cannot give it one.
Status check_needs_vouching(const ClusterSurvey& found, MemberNumber number) {
  const std::string name = "member " + std::to_string(number);
  const MemberSurvey* member = find_member(found, number);
  if (member == nullptr) return fail(ErrorKind::invalid, "there is no " + name);
  if (!runs(member, "node") || !runs(member, "gossip"))
    return fail(ErrorKind::unavailable, name + "'s kv-node, kv-gossip and kv-coordinator must run");
  const auto& voters = elements_at(found.ring, {"voters"});
  const bool is_voter = std::ranges::any_of(
      voters, [number](const Report& voter) { return voter.as_unsigned() == number; });
  const Report& status = *member->status;
  const bool votes =
      flag_at(status, {"gossip", "voter"}) && flag_at(status, {"gossip", "start_judged"});
  if (flag_at(status, {"node", "start_judged"}) && (votes || !is_voter))
    return fail(ErrorKind::invalid,
                name + "'s start is confirmed already, so there is nothing to vouch for");
  size_t judges = 0;
  for (const MemberSurvey& other : found.members) {
    if (!other.status) continue;
    judges += flag_at(*other.status, {"gossip", "voter"}) ? 1 : 0;
    if (number_at(*other.status, {"gossip", "epoch"}) > number_at(status, {"gossip", "epoch"}))
      return fail(ErrorKind::unavailable, name + " has an older cluster map than member " +
                                              std::to_string(other.member) +
                                              ": let it catch up first");
  }
  if (2 * judges <= voters.size()) return {};
  return fail(ErrorKind::invalid, "a majority of the voters runs, and will judge " + name +
                                      " once it can reach them: nothing was changed");
}

}  // namespace

Result<bool> is_agreed(bool yes, const Messages& messages) {
  if (yes) return true;
  if (!can_ask())
    return fail(ErrorKind::invalid,
                "nothing was changed: there is no terminal for a confirmation; --yes agrees, "
                "--dry-run only shows the plan");
  if (agree(messages, "go on?")) return true;
  messages.say("nothing was changed");
  return false;
}

Status accept_loss_in(Session& session, const std::set<PartitionKey>& agreed,
                      const ClusterSurvey& shown, Epoch epoch, const Messages& messages) {
  KV_ASSIGN(const ClusterSurvey found, survey_with_epoch(session, epoch));
  if (has_loss_grown(shown, found, agreed))
    return fail(ErrorKind::unavailable,
                "another replica has lost data, or a kv-node has restarted, since the loss was "
                "shown, so nothing was accepted; kv-status shows the present loss");
  const KnownLosses losses = known_losses(found);
  std::set<PartitionKey> partitions = losses.partitions();
  std::erase_if(partitions, [&agreed](const PartitionKey& key) { return !agreed.contains(key); });
  if (partitions.empty()) return {};
  KV_TRY(check_holders_run(found, losses));
  // A loss that was shown while its replicas refilled may be recorded until they have ended.
  std::map<PartitionKey, Epoch> accepted;
  for (const PartitionKey& key : partitions) accepted[key] = number_at(shown.ring, {"epoch"});
  for (const Copy& copy : refilling_copies(shown, true))
    if (partitions.contains(partition_of(copy))) accepted[partition_of(copy)] = ~Epoch{0};

  const std::string doubt = "the loss may have been accepted, at least in part";
  bool has_changed = false;
  const auto accept = [&]() -> Status {
    for (const MemberNumber holder : losses.holders) {
      Report consents = consents_for(holder, found, losses, partitions);
      if (consents.elements().empty()) continue;
      KV_TRY(ask_member(session, *find_member(found, holder), "accept-loss", std::move(consents),
                        doubt));
      has_changed = true;
    }
    KV_TRY(remove_records(session, accepted, messages));
    if (!has_changed) return {};
    KV_TRY(wait_until_counted(session, partitions, found, messages));
    return remove_records(session, accepted, messages);
  };
  const Status status = accept();
  if (status || !has_changed || status.error().kind == ErrorKind::unknown) return status;
  return fail(ErrorKind::unknown, doubt + ": " + status.error().what);
}

Result<ExitCode> accept_loss(Session& session, const MemberOptions& options,
                             const Messages& messages) {
  KV_ASSIGN(const ClusterSurvey found, survey_after_verdicts(session));
  const KnownLosses losses = known_losses(found);
  if (losses.partitions().empty()) {
    messages.say("no loss is known to the members that answer: there is nothing to accept");
    return ExitCode::done;
  }
  std::string text;
  Report list = Report::array();
  for (const std::string& loss : describe(losses, found)) text += loss + "\n";
  for (const PartitionKey& key : losses.partitions())
    list.append(Report::object().set("placement", key.placement).set("partition", key.partition));
  text += losses.holders.empty()
              ? "The writes that only the lost replicas had are given up, and backups count as "
                "complete again.\n"
              : "What these copies hold now will count as whole. Keys that they lack are given up, "
                "and keys "
                "that an old directory has may have old values or return after a delete.\n"
                "If a member runs without its data directory, put that back and restart the member "
                "first.\n";
  if (losses.stops_requests)
    text += std::format("In a cp keyspace, {}.\n", kLossUndoesTransactions);
  const ExitCode shown =
      print(messages,
            options.json ? json_line(Report::object().set("partitions", std::move(list))) : text);
  if (shown != ExitCode::done || options.dry_run) return shown;
  KV_TRY(check_holders_run(found, losses));
  KV_ASSIGN(const bool agreed, is_agreed(options.yes, messages));
  if (!agreed) return ExitCode::no;
  KV_TRY(accept_loss_in(session, losses.partitions(), found, number_at(found.ring, {"epoch"}),
                        messages));
  messages.say(losses.stops_requests
                   ? "the loss is accepted, and these partitions serve all requests again"
                   : "the loss is accepted");
  messages.say(
      "kv-restore --keep-existing brings back the missing keys from a backup that was made before "
      "the loss: do that before newer backups replace it");
  return ExitCode::done;
}

Result<ExitCode> vouch(Session& session, MemberNumber member, const MemberOptions& options,
                       const Messages& messages) {
  KV_ASSIGN(const ClusterSurvey found, survey_of(session));
  KV_TRY(check_needs_vouching(found, member));
  const std::string text =
      "member " + std::to_string(member) + " will count and vote without the voters' verdict.\n" +
      "If its directory is not the one that it last ran with, strict and cp gets may return old "
      "values. Vouch only if the voters that are away are lost for good: they may have a newer "
      "cluster map, and may have declared this member dead.\n";
  const ExitCode shown =
      print(messages, options.json ? json_line(Report::object().set("member", member)) : text);
  if (shown != ExitCode::done || options.dry_run) return shown;
  KV_ASSIGN(const bool agreed, is_agreed(options.yes, messages));
  if (!agreed) return ExitCode::no;
  KV_ASSIGN(const ClusterSurvey now, survey_of(session));
  KV_TRY(check_needs_vouching(now, member));
  KV_TRY(ask_member(session, *find_member(now, member), "vouch", Report(),
                    "member " + std::to_string(member) + " may count now, which kv-status shows"));
  messages.say("member " + std::to_string(member) +
               " counts now; requests that need more replicas than are running still fail");
  return ExitCode::done;
}

}  // namespace kv
