#include "libkv/command/status/checks.h"

#include <algorithm>
#include <array>

#include "libkv/base/contains.h"
#include "libkv/base/planted.h"
#include "libkv/command/status/remedies.h"

namespace kv {

namespace {

using enum Waiting;

constexpr Check kOutage{"outage", check_outages, "Requests fail"};

// The order is that in which the causes are to be removed.
constexpr auto kStatusChecks = std::to_array<Check>({
    kOutage,
    // These make running members look stopped.
    {"hard-to-reach", check_hard_to_reach, "A member has too many connections"},
    {"two-clusters", check_other_cluster, "Two clusters meet", blocked},
    {"address-changed", check_changed_address, "All addresses have changed", blocked},
    {"address-translated", check_translated_addresses, "A member cannot reach itself", blocked},
    {"key-outdated", check_outdated_keys, "A member has an outdated key", blocked},
    {"release-too-old", check_old_releases, "Members differ", unsettled},
    {"network-split", check_split, "The network is split", blocked},
    {"link-broken", check_broken_links, "Members cannot reach each other", blocked},
    // To declare a member dead, the voters must be able to store their votes.
    {"daemon-down", check_stopped_daemons, "A member is down", blocked},
    {"votes-not-stored", check_unstored_votes, "A disk is full", unsettled},
    {"member-down", check_stopped_members, "A member is down", blocked},
    {"disk-full", check_full_disks, "A disk is full", blocked},
    {"seeds-missing", check_missing_seeds, "Members cannot reach each other"},
    {"log-failed", check_failed_logs, "Data is corrupt", unsettled},
    // Without the voters, nothing else can be changed.
    {"voters-lost", check_lost_voters, "The voters have lost their majority", unsettled},
    {"seeds-silent", check_silent_seeds, "Members cannot reach each other", unsettled},
    {"time-disputed", check_disputed_time, "The time is disputed", unsettled},
    {"start-unconfirmed", check_unconfirmed_starts, "The voters have lost their majority"},
    // accept-loss would wait for the refill, even of a member that leaves.
    {"refill-lacks-space", check_full_refills, "A disk is full", blocked},
    {"data-lost", check_lost_data, "Data is corrupt", unsettled},
    {"clock-wrong", check_wrong_clocks, "The time is disputed"},
    {"moves-paused", check_paused_moves, "A move is stuck"},
    {"dead-member-runs", check_running_dead, "A process that must not run", blocked},
    {"clone", check_clones, "A process that must not run", blocked},
    {"damage-unrepaired", check_unrepaired_damage, "Data is corrupt", blocked},
    {"too-few-hosts", check_shortages, "Too few members", blocked},
    // A member that leaves may need no free space, so its disk must not hide the advice above.
    {"leaving-disk-full", check_full_leavers, "A disk is full", blocked},
    {"size-limit", check_size_limits, "A keyspace reaches its size limit"},
    {"overload", check_overload, "The cluster is overloaded"},
    {"connection-limit", check_connection_limits, "A member has too many connections"},
    {"link-lossy", check_lossy_links, "A link loses packets"},
    {"member-slow", check_slow_members, "A member is slow"},
    {"log-stuck", check_stuck_logs, "A log is stuck"},
    {"catching-up", check_backlog, "The cluster stays degraded"},
    {"labels-differ", check_changed_labels, "Members differ"},
    {"setting-differs", check_differing_settings, "Members differ"},
    {"n-unconfirmed", check_unconfirmed_n, "Replicas are missing"},
    // These have no single command as their cure.
    {"no-majority", check_absent_voters, "The voters have lost their majority"},
    {"address-wrong", check_wrong_addresses, "A process that must not run"},
    {"writes-refused", check_refused_writes, "A disk is full"},
    {"damage", check_damage, "Data is corrupt"},
    {"node-silent", check_silent_nodes, "Members cannot reach each other"},
    {"work-held-up", check_held_up_work, "The cluster stays degraded", blocked},
    // Its advice is to wait, so it comes after everything that could keep the copies from ending.
    {"replicas-missing", check_missing_replicas, "Replicas are missing"},
    {"n-changes", check_changes_of_n, "A move is stuck", blocked},
    {"quorums-change", check_pending_quorums, "A move is stuck", blocked},
    {"release-differs", check_mixed_releases, "Members differ"},
});

constexpr auto kStopChecks = std::to_array<Check>({
    kOutage,
    {"sole-copy", check_sole_copies, "A member cannot be stopped"},
    {"not-counted", check_uncounted_members, "A member cannot be stopped"},
    {"majority-at-risk", check_lost_majority, "A member cannot be stopped"},
});

}  // namespace

Inspection::Inspection(const ClusterSurvey& inspected, MemberNumber to_stop,
                       const OutagesByDc& judged)
    : survey(inspected), stopped(to_stop), outages(judged) {
  for (const MemberSurvey& member : survey.members)
    if (!is_declared_dead(survey, member.member)) living_.push_back(&member);
}

std::vector<Finding> Inspection::run(std::span<const Check> checks) {
  for (const Check& check : checks) {
    check_ = &check;
    check.run(*this);
  }
  return std::move(found_);
}

void Inspection::add(Finding finding) {
  finding.check = check_;
  found_.push_back(std::move(finding));
}

std::string Inspection::own_recipe() const {
  return recipe(check_->recipe);
}

bool Inspection::has_found(void (*check)(Inspection&)) const {
  return std::ranges::any_of(found_,
                             [check](const Finding& each) { return each.check->run == check; });
}

bool Inspection::has_named(MemberNumber member, void (*check)(Inspection&)) const {
  return std::ranges::any_of(found_, [member, check](const Finding& each) {
    return contains(each.members, member) && (check == nullptr || each.check->run == check);
  });
}

bool Inspection::has_blamed(MemberNumber member) const {
  return std::ranges::any_of(found_, [member](const Finding& each) {
    return contains(each.members, member) && each.severity != Severity::notice;
  });
}

const char* to_string(Severity severity) {
  constexpr std::array kNames = {"notice", "degraded", "failing"};
  return kNames.at(static_cast<size_t>(severity));
}

std::span<const Check> status_checks() {
  return kStatusChecks;
}

std::span<const Check> stop_checks() {
  return kStopChecks;
}

std::vector<Finding> findings(const ClusterSurvey& survey, const OutagesByDc& outages) {
  return Inspection(survey, 0, outages).run(kStatusChecks);
}

std::vector<Finding> findings_without(const ClusterSurvey& survey, MemberNumber member,
                                      const std::vector<std::string>& spared) {
  std::vector<Finding> found = Inspection(survey, member, outages(survey, member)).run(kStopChecks);
  for (Finding& each : found) {
    if (each.check->run != check_outages || !contains(spared, each.dc)) continue;
    each.severity = Severity::notice;
    each.cure.clear();
  }
  return found;
}

Report report_of(const Finding& finding) {
  Report members = Report::array();
  for (const MemberNumber member : finding.members) members.append(member);
  const std::string own_recipe = recipe(finding.check->recipe);
  const std::string& step = finding.next.empty() ? own_recipe : finding.next;
  Report report = Report::object().set("code", finding.check->code);
  report.set("severity", to_string(finding.severity)).set("members", std::move(members));
  report.set("dc", finding.dc).set("evidence", finding.evidence);
  report.set("cure", finding.cure.empty() ? step : finding.cure).set("next", finding.next);
  return report.set("recipe", finding.check->recipe).set("trouble", finding.is_trouble);
}

std::vector<std::string> blockers(const ClusterSurvey& survey, Waiting least) {
  std::vector<std::string> texts;
  for (const Finding& each : findings(survey))
    if (each.is_trouble && each.check->waiting >= least && !KV_PLANTED(wait_overlooks_causes))
      texts.push_back(each.text());
  return texts;
}

std::string blockers_text(const Result<ClusterSurvey>& survey) {
  std::string text;
  if (survey)
    for (const std::string& blocker : blockers(*survey)) text.append("; ").append(blocker);
  return text;
}

}  // namespace kv
