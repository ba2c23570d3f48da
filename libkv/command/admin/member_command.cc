#include "libkv/command/admin/member_command.h"

#include <algorithm>
#include <ranges>
#include <set>

#include "libkv/command/admin/admin_word.h"
#include "libkv/command/admin/ask_gossip.h"
#include "libkv/command/admin/differences.h"
#include "libkv/command/admin/downgrade.h"
#include "libkv/command/admin/map_proposal.h"
#include "libkv/command/admin/member_change.h"
#include "libkv/command/admin/member_guards.h"
#include "libkv/command/admin/move_wait.h"
#include "libkv/command/outcome.h"
#include "libkv/command/report_path.h"
#include "libkv/command/session.h"
#include "libkv/command/status/cluster_status.h"
#include "libkv/command/status/cluster_survey.h"
#include "libkv/command/status/remedies.h"
#include "libkv/command/status/ring_svg.h"
#include "libkv/command/text_table.h"
#include "libkv/ring/map_change.h"
#include "libkv/ring/member_checks.h"
#include "libkv/ring/proposal_check.h"
#include "libkv/ring/ring_report.h"
#include "libkv/ring/shortage.h"
#include "libkv/transport/endpoint.h"

namespace kv {

namespace {

constexpr const char* kAloneWarning =
    "with fewer than three members there is only one voter: if its disk is lost, the cluster map "
    "cannot change until you run kv-member vouch";

size_t staying(const ClusterMap& map) {
  return static_cast<size_t>(
      std::count_if(map.members.begin(), map.members.end(), [](const MemberInfo& member) {
        return member.state == MemberState::active || member.state == MemberState::standby;
      }));
}

bool has_new_loss(const ClusterMap& next) {
  return std::ranges::any_of(next.placements, [&next](const Placement& placement) {
    return std::ranges::contains(placement.losses | std::views::values, next.epoch);
  });
}

class MemberCommand {
 public:
  MemberCommand(Session& session, const MemberOptions& options, const Messages& messages)
      : session_(session), options_(options), messages_(messages) {}

  Result<ExitCode> list() {
    KV_ASSIGN(const Informed told, ask_first(session_.client(), session_.clock(), "cluster",
                                             Report(), session_.settings().timeout));
    const Report* members = told.report.find("members");
    if (members == nullptr)
      return fail(ErrorKind::unavailable, "the coordinator's response lists no members");
    if (flag_at(told.report, {"moves_paused"})) messages_.say("moves are paused: kv-member resume");
    if (options_.json) return print(messages_, json_line(*members));
    TextTable table({"MEMBER", "STATE", "SEEN", "DC", "RACK", "HOST", "WEIGHT", "COPIES"});
    for (const Report& row : members->elements())
      table.add({shown_at(row, {"member"}), shown_at(row, {"state"}), shown_at(row, {"liveness"}),
                 shown_at(row, {"dc"}), shown_at(row, {"rack"}), shown_at(row, {"host"}),
                 shown_at(row, {"weight"}), shown_at(row, {"slots"})});
    return print(messages_, table.text());
  }

  Result<ExitCode> change(MemberChange wanted) {
    const Instant deadline = session_.clock().now() + session_.settings().timeout;
    KV_ASSIGN(HeldMap held, held_map(session_));
    if (options_.if_absent && held.map.member(wanted.member) != nullptr)
      return accept_present(wanted, held.map);
    if (options_.if_absent) KV_TRY(check_never_was_member(session_, held.map, wanted.member));
    if (!wanted.endpoint.empty()) KV_TRY(meet(&wanted, held.map, deadline));
    KV_TRY(list_members_of_dc(held.map, &wanted));
    if (wanted.action == MemberChange::Action::undo)
      for (const MemberNumber member : wanted.members()) KV_TRY(check_leaves(member, held.map));
    const bool gives_up = wanted.action == MemberChange::Action::dead;
    wanted.accepts_loss = options_.last_copies;
    ClusterSurvey planned_on;
    if (gives_up && options_.last_copies) {
      KV_ASSIGN(planned_on, survey(session_.client(), session_.clock(),
                                   {.timeout = session_.settings().timeout}));
      dead_plan_.given_up = partitions_at_stake(planned_on, held.map, wanted.member);
    }
    const Status may_go =
        guard(wanted, held.map, options_.dry_run ? session_.clock().now() : deadline);
    if (!options_.dry_run) KV_TRY(may_go);
    KV_ASSIGN(const ClusterMap next, apply(wanted, held.map));
    if (!gives_up) KV_TRY(check_no_shorter(held.map, next));
    if (options_.svg) return draw(next);
    KV_ASSIGN(Report plan, plan_for(held.map, next));
    if (gives_up) dead_plan_.at_risk = puts_at_risk(held.map, wanted.member);
    if (!dead_plan_.at_risk.empty())
      plan["warnings"].append("other members are dead, too: the latest puts in " +
                              keyspaces_in(held.map, dead_plan_.at_risk) +
                              " may be stored only on dead members, and are then lost");
    if (has_new_loss(next))
      plan["warnings"].append("the cluster is then not healthy until kv-member accept-loss");
    if (!dead_plan_.given_up.empty())
      plan["warnings"].append("keys may be lost in " +
                              partitions_of_keyspaces(held.map, dead_plan_.given_up));
    if (std::ranges::any_of(dead_plan_.given_up, [&held](const PartitionKey& lost) {
          return std::ranges::any_of(held.map.keyspaces, [&lost](const Keyspace& each) {
            return each.placement == lost.placement && each.may_have_intents();
          });
        }))
      plan["warnings"].append(kLossUndoesTransactions);
    if (!may_go) plan["warnings"].append("this is refused now: " + may_go.error().what);
    const ExitCode shown = print(messages_, options_.json ? json_line(plan) : plan_text(plan));
    if (shown != ExitCode::done || options_.dry_run) return shown;
    KV_ASSIGN(const bool agreed, is_agreed(options_.yes, messages_));
    if (!agreed) return ExitCode::no;
    KV_ASSIGN(const MapChanged changed,
              change_map(session_, std::move(held), messages_, [&](const ClusterMap& map) {
                return apply_as_agreed(wanted, map, next);
              }));
    if (!dead_plan_.given_up.empty()) {
      // The map has changed, so this is no failure of the command.
      const Status accepted =
          accept_loss_in(session_, dead_plan_.given_up, planned_on, changed.epoch, messages_);
      if (!accepted)
        messages_.say("member " + std::to_string(wanted.member) +
                      " is declared dead, but some partitions do not count yet (" +
                      accepted.error().what + "): run kv-member accept-loss");
    }
    if (!options_.wait) return ExitCode::done;
    const ClusterMap moved = wait_until_moved(session_, changed.epoch, messages_);
    for (const MemberNumber member : wanted.members()) KV_TRY(check_result(wanted, member, moved));
    return ExitCode::done;
  }

  /// With --if-absent, another command may add the member at the same time.
  Result<ExitCode> add_if_absent(const MemberChange& wanted) {
    KV_TRY(parse_endpoint(wanted.endpoint));
    const KeyCheck own =
        try_cluster_key(session_.client().keys(), {wanted.endpoint}, session_.clock());
    if (own.refusal) return fail(*own.refusal);
    Result<ExitCode> code = change(wanted);
    if (!code && code.error().kind == ErrorKind::unavailable) KV_TRY(check_others_have_key(wanted));
    if (code || code.error().kind != ErrorKind::invalid) return code;
    const Result<HeldMap> held = held_map(session_);
    if (held && code.error().code == ErrorCode::other_cluster &&
        is_in_another_listed_cluster(wanted, held->map)) {
      messages_.say("warning: member " + std::to_string(wanted.member) +
                    " stays in its cluster, but " + held->endpoint +
                    " belongs to another one: see " + recipe("Two clusters meet"));
      return ExitCode::done;
    }
    return held && held->map.member(wanted.member) != nullptr ? accept_present(wanted, held->map)
                                                              : code;
  }

 private:
  /// Fails if the coordinators that answer have another cluster key, which no retry would cure. A
  /// member that has a map must be able to restart, whatever their keys are.
  Status check_others_have_key(const MemberChange& wanted) {
    Clock& clock = session_.clock();
    const auto newcomer = introduce(session_.client(), wanted.member, wanted.endpoint, clock,
                                    clock.now() + session_.settings().timeout);
    if (!newcomer) return {};
    std::vector<Endpoint> others = session_.settings().endpoints;
    std::erase(others, newcomer->member.endpoint(DaemonKind::coordinator));
    const KeyCheck keys = try_cluster_key(session_.client().keys(), others, clock);
    return keys.refusal && !keys.is_accepted ? fail(*keys.refusal) : Status();
  }

  /// Returns true if the member's own coordinator is among the endpoints, and has it in another
  /// cluster. Such a member must be able to restart after its seed has founded a second cluster.
  bool is_in_another_listed_cluster(const MemberChange& wanted, const ClusterMap& map) {
    const auto own = ask_gossip<msg::Introduced>(
        session_.client(), wanted.endpoint, msg::Introduce{1}, {}, session_.clock(),
        session_.clock().now() + session_.settings().timeout);
    return own && own->epoch != 0 && own->cluster != map.cluster &&
           std::ranges::count(session_.settings().endpoints,
                              own->member.endpoint(DaemonKind::coordinator)) > 0;
  }

  Result<ExitCode> accept_present(const MemberChange& wanted, const ClusterMap& map) {
    KV_TRY(check_same_member(*map.member(wanted.member),
                             {wanted.endpoint, options_.weight, options_.standby}));
    // It must be able to restart while its replicas move away.
    if (map.member(wanted.member)->state == MemberState::leaving)
      messages_.say("member " + std::to_string(wanted.member) + " exists, but is being removed");
    if (options_.wait && !options_.dry_run) wait_until_moved(session_, map.epoch, messages_);
    return ExitCode::done;
  }

  /// Refuses to undo what was not begun. Only at first: an undo may be made anew on another map.
  static Status check_leaves(MemberNumber member, const ClusterMap& map) {
    const MemberInfo* info = map.member(member);
    if (info == nullptr || info->state != MemberState::active) return {};
    return fail(ErrorKind::invalid, "member " + std::to_string(member) +
                                        " is not leaving, so there is nothing to undo");
  }

  /// Runs the checks that the change needs beside those of apply().
  Status guard(const MemberChange& wanted, const ClusterMap& map, Instant deadline) {
    if (wanted.action == MemberChange::Action::dead)
      return check_is_off(session_, map, wanted.member, dead_plan_.given_up, deadline);
    if (wanted.action == MemberChange::Action::endpoint)
      return check_has_moved(session_, map, introduced_);
    if (wanted.action == MemberChange::Action::add ||
        wanted.action == MemberChange::Action::replace)
      return check_version(session_, wanted.endpoint);
    return {};
  }

  /// Returns the next map, unless the change is worse now than the plan that led to `agreed`.
  Result<ClusterMap> apply_as_agreed(const MemberChange& wanted, const ClusterMap& map,
                                     const ClusterMap& agreed) {
    const auto checked = [&]() -> Result<ClusterMap> {
      KV_TRY(guard(wanted, map, session_.clock().now()));
      KV_ASSIGN(ClusterMap next, apply(wanted, map));
      if (wanted.action == MemberChange::Action::dead) {
        KV_TRY(check_as_planned(map, wanted.member, dead_plan_));
      } else {
        KV_TRY(check_no_shorter(map, next));
      }
      if (staying(next) < std::min({size_t{3}, staying(map), staying(agreed)}))
        return fail(ErrorKind::invalid, kAloneWarning);
      return next;
    };
    Result<ClusterMap> next = checked();
    if (next || next.error().kind != ErrorKind::invalid) return next;
    return fail(ErrorKind::invalid,
                "nothing was changed, as the cluster has changed since the plan was shown: " +
                    next.error().what);
  }

  /// Asks who answers at the endpoint.
  Status meet(MemberChange* wanted, const ClusterMap& map, Instant deadline) {
    // `replace` names who leaves: the newcomer has a number of its own.
    const bool replaces = wanted->action == MemberChange::Action::replace;
    KV_ASSIGN(
        introduced_,
        introduce(session_.client(), replaces ? 0 : wanted->member, wanted->endpoint,
                  session_.clock(), deadline,
                  wanted->action == MemberChange::Action::endpoint ? map.cluster : ClusterId()));
    if (introduced_.release < map.release_needed())
      return fail(ErrorKind::invalid, wanted->endpoint + " runs release " +
                                          release_text(introduced_.release) +
                                          ", which cannot read this cluster's map: upgrade it to " +
                                          release_text(map.release_needed()));
    wanted->newcomer = introduced_.member;
    if (options_.weight) wanted->newcomer->weight = static_cast<uint32_t>(*options_.weight);
    if (options_.standby) wanted->newcomer->state = MemberState::standby;
    return {};
  }

  /// The ring as it is, and who is to take over what.
  Result<ExitCode> draw(const ClusterMap& next) {
    KV_ASSIGN(const MovePlan plan, plan_moves(without_unused_placements(next)));
    KV_ASSIGN(Informed told, ask_first(session_.client(), session_.clock(), "ring", Report(),
                                       session_.settings().timeout));
    std::set<uint64_t> known;
    for (const Report& row : elements_at(told.report, {"members"}))
      known.insert(number_at(row, {"member"}));
    for (const MemberInfo& member : next.members) {
      if (known.contains(member.number)) continue;
      told.report["members"].append(Report::object()
                                        .set("member", member.number)
                                        .set("dc", member.labels.dc)
                                        .set("liveness", "joins"));
    }
    told.report.set("placements", report_of_placements(plan.placements));
    return print(messages_, ring_svg(told.report));
  }

  std::optional<ClusterSurvey> look() {
    auto found =
        survey(session_.client(), session_.clock(), {.timeout = session_.settings().timeout});
    return found ? std::optional(std::move(*found)) : std::nullopt;
  }

  /// The change was checked already, so too few members are only a warning.
  Result<Report> plan_for(const ClusterMap& map, const ClusterMap& next) {
    const auto found = look();
    Result<Report> plan = plan_report(map, next, found ? copy_size(*found) : std::nullopt);
    const bool is_alone = staying(next) < 3 && staying(next) < staying(map);
    if (plan && is_alone) (*plan)["warnings"].append(kAloneWarning);
    if (plan) return plan;
    Report warnings = Report::array().append(plan.error().what);
    warnings.append("replicas move once there are enough members: run kv-member add");
    if (is_alone) warnings.append(kAloneWarning);
    return Report::object()
        .set("epoch", map.epoch)
        .set("change", next.reason)
        .set("slots", 0)
        .set("slots_moved", 0)
        .set("bytes_moved", Report())
        .set("seconds", Report())
        .set("warnings", std::move(warnings))
        .set("members", Report::array());
  }

  /// Fails if another change has undone this one while it was waited for.
  static Status check_result(const MemberChange& wanted, MemberNumber number,
                             const ClusterMap& map) {
    const MemberInfo* member = map.member(number);
    const bool is_to_go = wanted.action == MemberChange::Action::remove ||
                          wanted.action == MemberChange::Action::replace;
    const bool is_to_stand_by = wanted.action == MemberChange::Action::standby;
    const bool stays =
        is_to_go ? member != nullptr
                 : is_to_stand_by && member != nullptr && member->state != MemberState::standby;
    if (!stays) return {};
    return fail(ErrorKind::conflict, "another command has undone the change: member " +
                                         std::to_string(number) + " keeps its partitions");
  }

  Session& session_;
  const MemberOptions& options_;
  const Messages& messages_;
  msg::Introduced introduced_;  ///< The answer at the change's endpoint.
  DeadPlan dead_plan_;
};

/// `accept-loss` and `vouch`, which change no map.
Result<ExitCode> run_on_word(const MemberOptions& options, const OpenSession& open,
                             const Messages& messages) {
  const std::vector<std::string>& words = options.words;
  const bool vouches = words[0] == "vouch";
  if (words.size() != (vouches ? 2 : 1))
    return fail(ErrorKind::invalid,
                vouches ? "vouch needs one MEMBER" : "accept-loss takes no argument");
  if (options.standby || options.weight || options.svg || options.last_copies)
    return fail(ErrorKind::invalid,
                "--standby, --weight, --svg and --last-copies do not work with " + words[0]);
  MemberNumber member = 0;
  if (vouches) {
    KV_ASSIGN(member, parse_member_number(words[1]));
  }
  KV_ASSIGN(Session session, open());
  return vouches ? vouch(session, member, options, messages)
                 : accept_loss(session, options, messages);
}

Result<ExitCode> run_downgrade(const MemberOptions& options, const OpenSession& open,
                               const Messages& messages) {
  const bool cancels = options.words == std::vector<std::string>{"downgrade", "cancel"};
  if (!cancels && options.words.size() > 1)
    return fail(ErrorKind::invalid, "downgrade takes no argument but cancel");
  if (options.dry_run || options.json || options.standby || options.weight || options.svg ||
      options.last_copies)
    return fail(ErrorKind::invalid,
                "downgrade has no plan, and takes none of the other actions' options");
  KV_ASSIGN(Session session, open());
  KV_TRY(cancels ? cancel_downgrade(session, messages) : downgrade(session, messages));
  return ExitCode::done;
}

Result<ExitCode> run(MemberOptions options, const OpenSession& open, const Messages& messages) {
  if (!options.words.empty() && options.words[0] == "plan") {
    options.dry_run = true;
    options.words.erase(options.words.begin());
  }
  const bool lists = options.words.empty() || options.words == std::vector<std::string>{"list"};
  if (options.if_absent && (lists || options.words[0] != "add"))
    return fail(ErrorKind::invalid, "--if-absent works only with add");
  if (!lists && (options.words[0] == "accept-loss" || options.words[0] == "vouch"))
    return run_on_word(options, open, messages);
  if (!lists && options.words[0] == "downgrade") return run_downgrade(options, open, messages);
  MemberChange change;
  if (!lists) {
    KV_ASSIGN(change, parse_member_change(options.words));
  }
  if (options.standby && change.endpoint.empty())
    return fail(ErrorKind::invalid, "--standby works only with add and replace");
  const bool joins = !change.endpoint.empty() && change.action != MemberChange::Action::endpoint;
  if (options.weight && !joins)
    return fail(ErrorKind::invalid, "--weight works only with add and replace");
  if (options.weight > kWeightMax)
    return fail(ErrorKind::invalid, "--weight must be at most " + std::to_string(kWeightMax));
  if (options.svg && (lists || !options.dry_run || options.json))
    return fail(ErrorKind::invalid, "--svg works only with plan, and without --json");
  KV_ASSIGN(Session session, open());
  MemberCommand command(session, options, messages);
  if (options.if_absent) return command.add_if_absent(change);
  return lists ? command.list() : command.change(std::move(change));
}

}  // namespace

ExitCode run_member(const MemberOptions& options, const ClientFlags& flags,
                    const Messages& messages) {
  return run_member(
      options, [&flags] { return Session::open(flags); }, messages);
}

ExitCode run_member(const MemberOptions& options, const OpenSession& open,
                    const Messages& messages) {
  const Result<ExitCode> code = run(options, open, messages);
  return code ? *code : tell_failure(messages, code.error());
}

}  // namespace kv
