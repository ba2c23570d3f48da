#include "libkv/command/admin/scale_command.h"

#include <algorithm>
#include <cinttypes>
#include <cstdio>
#include <fstream>
#include <map>
#include <set>
#include <sstream>

#include <poll.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "libkv/command/admin/map_proposal.h"
#include "libkv/command/admin/member_change.h"
#include "libkv/command/ask_coordinators.h"
#include "libkv/command/filter.h"
#include "libkv/command/outcome.h"
#include "libkv/command/report_path.h"
#include "libkv/ring/map_change.h"
#include "libkv/ring/ring_moves.h"

namespace kv {

namespace {

using What = ScaleDecision::What;

constexpr uint64_t kTellingRequests = 64;  ///< Fewer between two looks say little of a latency.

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

/// Returns by how much a member's counter has risen since `last`, and stores the new count.
uint64_t rise_of(MemberNumber member, uint64_t count, std::map<MemberNumber, uint64_t>* last) {
  const uint64_t before = std::exchange(last->try_emplace(member, count).first->second, count);
  return count >= before ? count - before : count;
}

/// The settings may lie in a directory such as /tmp, where anybody can put programs beside them.
/// Errors: invalid, if `path` is a link, or others than root, this user and the owner of the
/// settings can change it.
Status check_trusted(const std::string& path, const std::string& settings_file) {
  struct stat hook = {}, settings = {};
  if (::lstat(path.c_str(), &hook) == 0 && ::stat(settings_file.c_str(), &settings) == 0) {
    const uid_t owner = hook.st_uid;
    const bool has_trusted_owner = owner == 0 || owner == ::geteuid() || owner == settings.st_uid;
    if (has_trusted_owner && !S_ISLNK(hook.st_mode) && (hook.st_mode & (S_IWGRP | S_IWOTH)) == 0)
      return {};
  }
  return fail(ErrorKind::invalid, path +
                                      ": other users can change these hooks, or it is a link: "
                                      "chown or chmod it, or use --hooks");
}

/// Returns --hooks, or else scale.d beside the settings file; empty if there is neither.
Result<std::string> hooks_directory(const ScaleOptions& options, const std::string& settings_file) {
  if (options.hooks) return *options.hooks;
  // Without a slash in the path, the prefix is empty.
  std::string path = settings_file.substr(0, settings_file.rfind('/') + 1) + "scale.d";
  if (::access(settings_file.c_str(), F_OK) != 0 || ::access(path.c_str(), F_OK) != 0)
    return std::string();
  KV_TRY(check_trusted(path, settings_file));
  return path;
}

bool is_on_this_host(const MemberInfo& member) {
  utsname system = {};
  return ::uname(&system) == 0 && member.labels.host == system.nodename;
}

class Scaling {
 public:
  Scaling(Session& session, const ScaleOptions& options, std::string hooks,
          const Messages& messages)
      : session_(session),
        options_(options),
        hooks_(std::move(hooks)),
        messages_(messages),
        policy_(options.settings) {}

  Result<ExitCode> run() {
    const Instant enough = session_.clock().now() + options_.settings.window + options_.interval;
    for (;;) {
      const Instant next = session_.clock().now() + options_.interval;
      const Status looked = look();
      if (!looked) messages_.say(looked.error().what);
      if (!told_) return ExitCode::local;
      // A slow first look starts the window late.
      const bool waits = looked && !counts_.empty() && !policy_.has_seen_window();
      const bool is_over = session_.clock().now() >= enough && !waits;
      if (options_.once && is_over && counts_.empty())
        return fail(looked ? ErrorKind::unavailable : looked.error().kind,
                    "no member has told its load");
      if (options_.once && retiring_.empty() && is_over) return outcome_;
      const Duration pause = std::max<Duration>(next - session_.clock().now(), 1ms);
      ::poll(nullptr, 0, static_cast<int>(pause / 1ms));
    }
  }

 private:
  Status look() {
    KV_ASSIGN(HeldMap held, held_map(session_));
    if (held.map.epoch < changed_) return {};  // That coordinator has not heard of the last change.
    KV_TRY(noted(let_go(held.map)));
    ScaleSample sample;
    const bool is_first = counts_.empty();
    measure(held.map, &sample);
    if (is_first) return {};  // A rate takes two looks.
    sample.at = session_.clock().now();
    for (const MemberInfo& member : held.map.members) {
      const bool is_active = member.state == MemberState::active;
      sample.active += is_active ? 1 : 0;
      sample.away += is_active && !answers(member.number) ? 1 : 0;
      sample.standby += member.state == MemberState::standby ? 1 : 0;
    }
    sample.moves = moves_left(held.map).slots > 0;
    ScaleDecision decision = policy_.decide(sample);
    const Status done = decision.what == What::grow     ? grow(std::move(held), &decision)
                        : decision.what == What::shrink ? shrink(std::move(held), &decision)
                                                        : Status();
    told_ = tell(line_of(sample, decision, options_.json));
    return noted(done);
  }

  Status noted(const Status& step) {
    if (!step) outcome_ = exit_code_of(step.error().kind);
    return step;
  }

  /// Runs the hook that takes a member's machine away, once no partition lists the member.
  Status let_go(const ClusterMap& map) {
    for (const MemberNumber number : std::set(retiring_)) {
      const MemberInfo* member = map.member(number);
      const bool stands_by = member != nullptr && member->state == MemberState::standby;
      if (stands_by && is_listed(map, number)) continue;
      retiring_.erase(number);
      // A hook may take long, so the next one waits for a fresh map.
      if (stands_by) return run_hook("remove", std::to_string(number));
    }
    return {};
  }

  /// The rate is of what all coordinators have begun since the last look. A coordinator that does
  /// not answer has begun nothing; one that was restarted counts from 0.
  void measure(const ClusterMap& map, ScaleSample* sample) {
    std::vector<Question> questions;
    for (const MemberInfo& member : map.members)
      questions.push_back({member.endpoint(DaemonKind::coordinator), "status", Report()});
    const Instant now = session_.clock().now();
    const auto answers =
        ask_each(session_.client(), questions, std::min<Duration>(session_.settings().timeout, 2s));
    const double seconds = seconds_of(now - std::exchange(looked_at_, now));
    uint64_t begun = 0;
    answering_.clear();
    for (size_t i = 0; i < answers.size(); ++i) {
      if (!answers[i]) continue;
      const MemberNumber member = map.members[i].number;
      answering_.push_back(member);
      uint64_t count = 0;
      for (const char* what : {"puts", "gets", "scans"})
        count += number_at(*answers[i], {"coordinator", what});
      const uint64_t fresh = rise_of(member, count, &counts_);
      begun += fresh;
      measure_node(map.members[i], *answers[i], seconds, sample);
      // A coordinator that is not asked goes on telling its last latencies.
      for (const char* latency : {"get_us_p99", "put_us_p99"})
        if (fresh >= kTellingRequests)
          sample->latency = std::max(
              sample->latency,
              static_cast<double>(number_at(*answers[i], {"coordinator", latency})) / 1000);
      const auto used = static_cast<double>(number_at(*answers[i], {"node", "disk_bytes"}));
      if (find_at(*answers[i], {"node", "disk_free_bytes"}) == nullptr) {
        sample->is_untold = true;
      } else {
        const auto free = static_cast<double>(number_at(*answers[i], {"node", "disk_free_bytes"}));
        sample->disk = std::max(sample->disk, 100 * used / std::max(used + free, 1.0));
      }
    }
    sample->rate = seconds > 0 ? static_cast<double>(begun) / seconds : 0;
  }

  /// Adds the rate of an active member's kv-node to the sample.
  void measure_node(const MemberInfo& member, const Report& status, double seconds,
                    ScaleSample* sample) {
    if (find_at(status, {"node", "reads"}) == nullptr) return;
    uint64_t count = 0;
    for (const char* what : {"reads", "mints", "merges"})
      count += number_at(status, {"node", what});
    const auto fresh = static_cast<double>(rise_of(member.number, count, &served_));
    if (member.state == MemberState::active && seconds > 0)
      sample->members.push_back({member.number, fresh / seconds});
  }

  Status grow(HeldMap held, ScaleDecision* decision) {
    const MemberNumber member = standby_of(held.map);
    if (const Result<ClusterMap> next = with_state(held.map, member, MemberState::active))
      if (const std::string few = few_replicas_warning(*next); !few.empty())
        messages_.say("warning: " + few);
    if (options_.dry_run) return {};
    if (member == 0) {
      stay("no member stands by", has_hook("add"), decision);
      return run_hook("add", "");
    }
    decision->reason += ": member " + std::to_string(member) + " joins";
    KV_TRY(set_state(std::move(held), member, MemberState::active));
    policy_.note_joined(member);
    return {};
  }

  Status shrink(HeldMap held, ScaleDecision* decision) {
    const auto leaver = policy_.least_useful([&](MemberNumber member) {
      const bool takes_own_machine =
          has_hook("remove") && is_on_this_host(*held.map.member(member));
      return !takes_own_machine && can_stand_by(held.map, member);
    });
    if (!leaver) {
      stay("none can be done without", !hooks_.empty(), decision);
      return {};
    }
    decision->reason +=
        ": member " + std::to_string(leaver->member) + " stands by: " + leaver->reason;
    if (options_.dry_run) return {};
    KV_TRY(set_state(std::move(held), leaver->member, MemberState::standby));
    if (has_hook("remove")) retiring_.insert(leaver->member);
    return {};
  }

  /// The decision cannot be carried out. With `pauses` the next one waits as after a change.
  void stay(const std::string& why, bool pauses, ScaleDecision* decision) {
    if (!pauses) policy_.nothing_changed();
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

  /// It did when the rate was asked for.
  bool answers(MemberNumber member) const {
    return std::find(answering_.begin(), answering_.end(), member) != answering_.end();
  }

  MemberNumber standby_of(const ClusterMap& map) const {
    for (const MemberInfo& member : map.members)
      if (member.state == MemberState::standby && answers(member.number)) return member.number;
    return 0;
  }

  /// The default directory need not have both hooks.
  bool has_hook(const std::string& name) const {
    return options_.hooks ||
           (!hooks_.empty() && ::access((hooks_ + "/" + name).c_str(), F_OK) == 0);
  }

  Status run_hook(const std::string& name, const std::string& member) {
    if (!has_hook(name)) return {};
    if (!options_.hooks) KV_TRY(check_trusted(hooks_ + "/" + name, session_.settings().file));
    // A hook without the permission to execute is run by the program of its #! line, or by sh.
    const char* const command = R"(test -x "$1" && exec "$@"
      IFS= read -r first <"$1"
      case $first in '#!'*) exec ${first#??} "$@" ;; *) exec sh "$@" ;; esac)";
    const std::string path = hooks_ + "/" + name;
    const auto output = run_filter(
        {command, {path, member}, limits::value_bytes_max_default, "the hook " + path}, "");
    if (!output) return fail(output.error());
    return {};
  }

  Session& session_;
  const ScaleOptions& options_;
  const std::string hooks_;  ///< Their directory. Empty: there is none.
  const Messages& messages_;
  ScalePolicy policy_;
  std::map<MemberNumber, uint64_t> counts_;  ///< Requests, as last told.
  std::map<MemberNumber, uint64_t> served_;  ///< Operations of the kv-nodes, as last told.
  std::vector<MemberNumber> answering_;
  Epoch changed_ = 0;                ///< The map of the last change.
  std::set<MemberNumber> retiring_;  ///< These were made standbys, and still have partitions.
  Instant looked_at_{};
  bool told_ = true;
  ExitCode outcome_ = ExitCode::done;  ///< For --once: of the last hook or change that failed.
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
  options.settings.low = static_cast<double>(options.low_percent) / 100;
  if (options.replay) return replay(options);
  KV_ASSIGN(Session session, Session::open(flags));
  KV_ASSIGN(std::string hooks, hooks_directory(options, session.settings().file));
  return Scaling(session, options, std::move(hooks), messages).run();
}

}  // namespace

ExitCode run_scale(ScaleOptions options, const ClientFlags& flags, const Messages& messages) {
  const Result<ExitCode> code = run(std::move(options), flags, messages);
  return code ? *code : tell_failure(messages, code.error());
}

}  // namespace kv
