#include "libkv/command/status/wait.h"

#include <algorithm>
#include <utility>

#include <poll.h>

#include "libkv/command/status/findings.h"
#include "libkv/command/status/settled.h"
#include "libkv/transport/endpoint.h"
#include "libkv/zmtp/host_lookup.h"

namespace kv {

namespace {

constexpr Duration kReportInterval = 10s;

bool has_answered(const MemberSurvey& member, bool with_roots) {
  return member.cluster && member.status && (member.roots || !with_roots);
}

bool everybody_answered(const Result<ClusterSurvey>& found, bool with_roots) {
  return found && std::ranges::all_of(found->members, [&](const MemberSurvey& member) {
           return has_answered(member, with_roots) || is_declared_dead(*found, member.member);
         });
}

/// Returns an error that waiting cannot remove: no endpoint can ever be connected to.
Status check_can_reach(const Result<ClusterSurvey>& found) {
  if (found) return {};
  const ErrorKind kind = found.error().kind;
  if (kind == ErrorKind::invalid || kind == ErrorKind::denied) return fail(found.error());
  return {};
}

// Of a survey that was cut off: it may be for want of time only.
std::vector<std::string> not_heard_in(const Result<ClusterSurvey>& found, bool with_roots) {
  if (!found) return {found.error().what};
  std::vector<std::string> missing;
  for (const MemberSurvey& member : found->members) {
    if (has_answered(member, with_roots)) continue;
    missing.push_back("member " + std::to_string(member.member) +
                      " had not answered when the time was over: " + member.why);
  }
  return missing;
}

std::vector<std::string> missing_in(const Result<ClusterSurvey>& found, const WaitOptions& options,
                                    Duration waited) {
  if (!found) return {found.error().what};
  const WaitGoal goal = options.goal;
  if (options.member != 0)
    return missing_for_member(*found, options.member, goal != WaitGoal::ready,
                              goal == WaitGoal::idle);
  if (goal == WaitGoal::idle) return missing_for_idle(*found);
  return goal == WaitGoal::settled ? missing_for_settled(*found, waited)
                                   : missing_for_ready(*found);
}

/// The daemons answer a survey at different moments, so a purge can pass from a kv-node's report to
/// a kv-repair's, or back, and be in neither. Every purge changes the map. So the cluster is idle
/// only if two surveys in a row find it so at the same epoch.
class IdleConfirmation {
 public:
  /// Returns true if `found` confirms the survey before it.
  bool confirms(const ClusterSurvey& found) {
    Epoch epoch = 0;
    for (const MemberSurvey& member : found.members)
      epoch = std::max(epoch, member.repair().epoch.value_or(0));
    return std::exchange(idle_at_, epoch) == epoch;
  }
  void reset() { idle_at_ = 0; }

 private:
  Epoch idle_at_ = 0;  ///< 0: the last survey was not idle.
};

/// Returns where a daemon with this endpoint listens on this host (net/listen_plan.h). Its name may
/// still lead to the process that it replaces.
Result<Endpoint> on_this_host(const Endpoint& endpoint, Duration time) {
  KV_ASSIGN(const ParsedEndpoint parsed, parse_endpoint(endpoint));
  if (parsed.scheme != ParsedEndpoint::Scheme::tcp) return endpoint;
  const std::vector<std::string> addresses =
      has_host_name(parsed) ? HostLookup::of(parsed.host)->wait(time) : std::vector{parsed.host};
  const auto own = std::ranges::find_if(addresses, is_own_address);
  return tcp_endpoint(own != addresses.end() ? *own : "127.0.0.1", parsed.port);
}

}  // namespace

Waited wait_for_cluster(Client& client, Clock& clock, const WaitOptions& options) {
  const auto make_survey = [&](SurveyOptions how) -> Result<ClusterSurvey> {
    if (!options.own_endpoint.empty()) {
      KV_ASSIGN(how.only_at, on_this_host(options.own_endpoint, how.timeout));
    }
    return survey(client, clock, how);
  };
  return wait_for_cluster(make_survey, clock, options);
}

Waited wait_for_cluster(const MakeSurvey& make_survey, Clock& clock, const WaitOptions& options) {
  const Instant begin = clock.now();
  const Instant deadline = begin + options.timeout;
  Waited waited;
  bool one_ended = false;
  IdleConfirmation idle;
  Duration reported_at{};
  for (;;) {
    SurveyOptions how;
    how.with_roots = options.goal != WaitGoal::ready && options.member == 0;
    how.only_member = options.member;
    how.timeout = std::max<Duration>(deadline - clock.now(), 1ms);
    const Duration before = clock.now() - begin;
    const auto found = make_survey(how);
    waited.took = clock.now() - begin;
    if (const Status reachable = check_can_reach(found); !reachable) {
      waited.missing = {reachable.error().what};
      waited.hopeless = reachable.error();
      return waited;
    }
    // Its silent members had their time, or none was silent.
    const bool was_cut_off =
        how.timeout < how.member_timeout && !everybody_answered(found, how.with_roots);
    if (!was_cut_off) {
      one_ended = true;
      waited.missing = missing_in(found, options, before);
      waited.nobody_answered = !found;
    } else if (!one_ended && (found || waited.missing.empty())) {
      // One that reached nobody in what was left of the time takes nothing back.
      waited.missing = not_heard_in(found, how.with_roots);
      waited.nobody_answered = !found;
    }
    if (was_cut_off || !waited.missing.empty()) {
      idle.reset();
    } else if (options.goal == WaitGoal::idle && !idle.confirms(*found)) {
      waited.missing = {"the cluster was idle once, and the time ended before a second check"};
    }
    const Duration pause = std::min(options.interval, deadline - clock.now());
    if (waited.missing.empty() || pause <= Duration::zero()) return waited;
    if (found && options.on_blocked && options.member == 0 &&
        waited.took - reported_at >= kReportInterval) {
      reported_at = waited.took;
      for (const std::string& blocker : blockers(*found)) options.on_blocked(blocker);
    }
    ::poll(nullptr, 0, std::max(1, static_cast<int>(pause / 1ms)));
  }
}

}  // namespace kv
