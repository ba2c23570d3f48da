#include "libkv/command/admin/scale_command.h"

#include <algorithm>
#include <cinttypes>
#include <cstdio>
#include <fstream>
#include <set>
#include <sstream>

#include <poll.h>
#include <sys/utsname.h>

#include "libkv/command/admin/map_proposal.h"
#include "libkv/command/admin/member_change.h"
#include "libkv/command/admin/scale_machines.h"
#include "libkv/command/admin/scale_meter.h"
#include "libkv/command/ask_coordinators.h"
#include "libkv/command/outcome.h"
#include "libkv/command/report_path.h"
#include "libkv/ring/map_change.h"
#include "libkv/ring/ring_moves.h"

namespace kv {

namespace {

using What = ScaleDecision::What;

const char* name_of(What what) {
  return what == What::grow ? "grow" : what == What::shrink ? "shrink" : "stay";
}

std::string line_of(const ScaleSample& sample, const ScaleDecision& decision, bool json) {
  const double seconds = seconds_of(sample.at.time_since_epoch());
  if (json)
    return json_line(Report::object()
                         .set("seconds", seconds)
                         .set("rate", sample.rate)
                         .set("members", sample.active)
                         .set("standbys", sample.standby)
                         .set("latency_ms", sample.latency)
                         .set("disk_percent", sample.disk)
                         .set("decision", name_of(decision.what))
                         .set("reason", decision.reason));
  char numbers[128];
  std::snprintf(numbers, sizeof(numbers), "%.1f %.1f %" PRIu64 " %" PRIu64 " %.1f %.1f %s ",
                seconds, sample.rate, sample.active, sample.standby, sample.latency, sample.disk,
                name_of(decision.what));
  return numbers + decision.reason + "\n";
}

bool tell(const std::string& line) {
  return std::fwrite(line.data(), 1, line.size(), stdout) == line.size() &&
         std::fflush(stdout) == 0;
}

/// Decides by earlier looks what would have been done, and as if it had been.
Result<ExitCode> replay(const ScaleOptions& options) {
  std::ifstream file(*options.replay);
  if (!file) return fail(ErrorKind::io, *options.replay + ": cannot be read");
  ScalePolicy policy(options.settings);
  ScaleSample sample;
  bool is_first = true;
  uint64_t number = 0;
  for (std::string line; std::getline(file, line);) {
    ++number;
    std::istringstream words(line);
    double seconds = 0;
    uint64_t active = 0, standby = 0;
    if (!(words >> seconds >> sample.rate >> active >> standby >> sample.latency >> sample.disk))
      return fail(ErrorKind::invalid, *options.replay + ": line " + std::to_string(number) +
                                          ": not SECONDS RATE MEMBERS STANDBYS LATENCY DISK");
    sample.at = Instant(Duration(static_cast<int64_t>(seconds * 1e9)));
    if (std::exchange(is_first, false)) {
      sample.active = active;
      sample.standby = standby;
    }
    // The members that there would have been share the load that was seen.
    const double share =
        static_cast<double>(active) / static_cast<double>(std::max<uint64_t>(sample.active, 1));
    sample.latency *= share;
    sample.disk *= share;
    ScaleDecision decision = policy.decide(sample);
    if (decision.what == What::grow && sample.standby == 0) {
      policy.nothing_changed();
      decision = {What::stay, decision.reason + ", but no member stands by"};
    }
    if (!tell(line_of(sample, decision, options.json))) return ExitCode::local;
    const int64_t change = decision.what == What::grow ? 1 : decision.what == What::shrink ? -1 : 0;
    sample.active += static_cast<uint64_t>(change);
    sample.standby -= static_cast<uint64_t>(change);
  }
  return ExitCode::done;
}

bool is_on_this_host(const MemberInfo& member) {
  utsname system = {};
  return ::uname(&system) == 0 && member.labels.host == system.nodename;
}

class Scaling {
 public:
  Scaling(Session& session, const ScaleOptions& options, const HookDirectory& hooks,
          const Messages& messages)
      : session_(session),
        options_(options),
        messages_(messages),
        policy_(options.settings),
        machines_(options, hooks, session.clock(), policy_, messages) {}

  Result<ExitCode> run() {
    const Instant enough = session_.clock().now() + options_.settings.window + options_.interval;
    for (;;) {
      const Instant next = session_.clock().now() + options_.interval;
      const Status looked = look();
      if (!looked) messages_.say(looked.error().what);
      if (!told_) return ExitCode::local;
      // A slow first look starts the window late.
      const bool waits = looked && meter_.has_reading() && !policy_.has_seen_window();
      if (options_.once && session_.clock().now() >= enough && !waits) {
        if (!meter_.has_reading())
          return fail(looked ? ErrorKind::unavailable : looked.error().kind,
                      "no member has reported its load");
        if (!machines_.has_work()) return combine(outcome_, machines_.outcome());
        if (!machines_.runs_hook() && session_.clock().now() >= enough + options_.hook_timeout)
          return fail(ErrorKind::unavailable,
                      "a leaving member still has replicas after --hook-timeout: see kv-status; "
                      "a later run will give its machine back");
        has_decided_ = true;
      }
      const Duration pause = std::max<Duration>(next - session_.clock().now(), 1ms);
      ::poll(nullptr, 0, static_cast<int>(pause / 1ms));
    }
  }

 private:
  Status look() {
    machines_.poll_hooks();
    KV_ASSIGN(HeldMap held, held_map(session_).transform_error([this](Error error) {
      meter_.note_gap();
      return error;
    }));
    if (held.map.epoch < changed_) return {};  // That coordinator has not heard of the last change.
    const bool is_first = !meter_.has_reading();
    const Instant now = session_.clock().now();
    const ScaleSample sample = meter_.measure(held.map, ask_members(held.map), now);
    // In a newer map, the member whose machine would go may be active again.
    const bool is_outdated = meter_.newest_epoch() > held.map.epoch;
    std::set<MemberNumber> serving = present_members(held.map);
    std::erase_if(serving, [this](MemberNumber member) { return !meter_.is_serving(member); });
    machines_.observe(held.map, present_members(held.map), serving, is_outdated);
    if (is_first) return {};  // A rate takes two looks.
    ScaleDecision decision = policy_.decide(sample);
    if (options_.once && decision.what != What::stay && std::exchange(has_decided_, true))
      stay("--once decides only once", &decision);
    const Status done = decision.what == What::grow     ? grow(std::move(held), sample, &decision)
                        : decision.what == What::shrink ? shrink(std::move(held), &decision)
                                                        : Status();
    told_ = tell(line_of(sample, decision, options_.json));
    return noted(done);
  }

  Status noted(const Status& step) {
    if (!step) outcome_ = exit_code_of(step.error().kind);
    return step;
  }

  std::vector<Result<Report>> ask_members(const ClusterMap& map) {
    std::vector<Question> questions;
    for (const MemberInfo& member : map.members)
      questions.push_back({member.endpoint(DaemonKind::coordinator), "status",
                           Report::object().set("histograms", true)});
    return ask_each(session_.client(), questions,
                    std::min<Duration>(session_.settings().timeout, 2s));
  }

  Status grow(HeldMap held, const ScaleSample& sample, ScaleDecision* decision) {
    const MemberNumber member = standby_of(held.map);
    if (const Result<ClusterMap> next = with_state(held.map, member, MemberState::active))
      if (const std::string few = few_replicas_warning(*next); !few.empty())
        messages_.say("warning: " + few);
    if (options_.dry_run) return {};
    if (member == 0) return order_machine(sample, decision);
    decision->reason += ": member " + std::to_string(member) + " joins";
    KV_TRY(set_state(std::move(held), member, MemberState::active));
    policy_.note_joined(member);
    return {};
  }

  Status order_machine(const ScaleSample& sample, ScaleDecision* decision) {
    stay("no member stands by", decision);
    if (!machines_.can_order()) return {};
    const auto objection = machines_.objection_to_order(sample.active);
    decision->reason += ": " + objection.value_or("running the add hook");
    if (objection) return {};
    policy_.pause_from(sample.at);
    return machines_.order();
  }

  Status shrink(HeldMap held, ScaleDecision* decision) {
    if (machines_.is_ordering()) {
      stay("the add hook is still running", decision);
      return {};
    }
    const auto leaver = policy_.least_useful([&](MemberNumber member) {
      const bool takes_own_machine =
          machines_.can_give_back() && is_on_this_host(*held.map.member(member));
      return !takes_own_machine && can_stand_by(held.map, member);
    });
    if (!leaver) {
      stay("none can be done without", decision);
      return {};
    }
    decision->reason +=
        ": member " + std::to_string(leaver->member) + " stands by: " + leaver->reason;
    if (options_.dry_run) return {};
    KV_TRY(machines_.plan_retirement(*held.map.member(leaver->member)));
    return set_state(std::move(held), leaver->member, MemberState::standby);
  }

  /// The decision cannot be carried out, so the next one need not wait for the pause.
  void stay(const std::string& why, ScaleDecision* decision) {
    policy_.nothing_changed();
    *decision = {What::stay, decision->reason + ", but " + why};
  }

  Status set_state(HeldMap held, MemberNumber member, MemberState state) {
    const auto change = [&](const ClusterMap& map) -> Result<ClusterMap> {
      KV_ASSIGN(ClusterMap next, with_state(map, member, state));
      // An admin may have taken other members away since the decision.
      if (state != MemberState::active) KV_TRY(plan_moves(without_unused_placements(next)));
      return next;
    };
    KV_ASSIGN(const MapChanged changed, change_map(session_, std::move(held), messages_, change));
    changed_ = changed.epoch;
    return {};
  }

  bool is_running_standby(const MemberInfo& member) const {
    return member.state == MemberState::standby && meter_.is_serving(member.number);
  }

  /// A standby that is switched off is absent, because an add hook may work by switching it on.
  std::set<MemberNumber> present_members(const ClusterMap& map) const {
    std::set<MemberNumber> present;
    for (const MemberInfo& member : map.members)
      if (member.state == MemberState::active || is_running_standby(member))
        present.insert(member.number);
    return present;
  }

  MemberNumber standby_of(const ClusterMap& map) const {
    for (const MemberInfo& member : map.members)
      if (is_running_standby(member) && !machines_.is_giving_back(member.number))
        return member.number;
    return 0;
  }

  Session& session_;
  const ScaleOptions& options_;
  const Messages& messages_;
  ScalePolicy policy_;
  ScaleMeter meter_;
  ScaleMachines machines_;
  Epoch changed_ = 0;         ///< The map of the last change.
  bool has_decided_ = false;  ///< For --once, which may then still wait for a hook.
  bool told_ = true;
  ExitCode outcome_ = ExitCode::done;  ///< For --once: of the last step that failed.
};

Result<ExitCode> run(ScaleOptions options, const ClientFlags& flags, const Messages& messages) {
  const auto refusal = [](const char* what) { return fail(ErrorKind::invalid, what); };
  options.settings.limits = {static_cast<double>(options.target),
                             seconds_of(options.latency) * 1000,
                             static_cast<double>(options.disk_percent)};
  const auto& limits = options.settings.limits;
  if (*std::max_element(limits.begin(), limits.end()) == 0)
    return refusal("--target, --latency or --disk is needed: how much is too much for a member?");
  if (options.disk_percent > 95) return refusal("--disk: at most 95, as moving needs room");
  if (options.low_percent > 95) return refusal("--low: at most 95, or members would come and go");
  if (options.settings.members_min > options.settings.members_max)
    return refusal("--min is more than --max");
  if (options.hook_timeout <= Duration::zero()) return refusal("--hook-timeout must be above 0");
  if (options.state && options.state->empty()) return refusal("--state needs a directory");
  options.settings.low = static_cast<double>(options.low_percent) / 100;
  if (options.replay) return replay(options);
  KV_ASSIGN(Session session, Session::open(flags));
  KV_ASSIGN(const HookDirectory hooks, HookDirectory::find(options.hooks, session.settings().file));
  return Scaling(session, options, hooks, messages).run();
}

}  // namespace

ExitCode run_scale(ScaleOptions options, const ClientFlags& flags, const Messages& messages) {
  const Result<ExitCode> code = run(std::move(options), flags, messages);
  return code ? *code : tell_failure(messages, code.error());
}

}  // namespace kv
