#include "tests/sim/advice_follower.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "libkv/command/admin/keyspaces.h"
#include "libkv/command/status/cluster_status.h"
#include "libkv/command/status/settled.h"
#include "tests/sim/mistakes.h"
#include "tests/sim/recovery_trials.h"

namespace kv {

namespace {

constexpr Duration kAdviceLimit = 240s;
/// The cluster may change between the advice and the command, so a refusal counts only when it
/// repeats.
constexpr unsigned kRefusalsMax = 4;
constexpr Duration kPauseAfterRefusal = 3s;
constexpr const char* kNobodyAnswers = "no coordinator answered";
const std::string kAlternative = ", or, if ";
constexpr const char* kNotUnderstood = "the operator does not understand it";

bool mentions(const std::string& text, std::string_view part) {
  return text.find(part) != std::string::npos;
}

std::string joined(const std::vector<std::string>& texts) {
  std::string all;
  for (const std::string& text : texts) all += (all.empty() ? "" : "; ") + text;
  return all;
}

std::vector<std::string> troubles_in(const Report& status) {
  std::vector<std::string> texts;
  for (const Report& text : elements_at(status, {"troubles"}))
    texts.emplace_back(text.as_text().value_or(""));
  return texts;
}

}  // namespace

bool AdviceFollower::follow_until_settled() {
  const Instant begin = cluster_.scheduler().now();
  std::string advice;
  unsigned refusals = 0;
  while (cluster_.scheduler().now() < begin + kAdviceLimit) {
    const std::string before = std::exchange(advice, read_advice());
    if (advice.empty() && missing_for_settling().empty()) return true;
    const Refusal refusal = follow(advice);
    refusals = refusal.empty() ? 0 : advice == before ? refusals + 1 : 1;
    if (refusals == kRefusalsMax) {
      cluster_.history().violation(("misadvised: `" + advice).append("`: ").append(refusal));
      return false;
    }
    // Later looks are rarer, which keeps a run cheap that never settles.
    const Duration pause = 500ms + (cluster_.scheduler().now() - begin) / 20;
    cluster_.run_for(refusal.empty() ? pause : kPauseAfterRefusal);
  }
  cluster_.history().violation("unsettled: the advice is still `" + advice +
                               "`: " + joined(missing_for_settling()));
  return false;
}

/// Returns what `kv-wait --settled` would wait for.
std::vector<std::string> AdviceFollower::missing_for_settling() {
  Session session = admin_.session();
  const auto found = survey(session.client(), session.clock(),
                            {.with_roots = true, .timeout = session.settings().timeout});
  return found ? missing_for_settled(*found) : std::vector{found.error().what};
}

std::string AdviceFollower::read_advice() {
  Session session = admin_.session();
  const auto found = survey_once_noticed(session.client(), session.clock(),
                                         {.timeout = session.settings().timeout});
  status_ = found ? status_of(*found) : Report();
  std::string advice = found ? text_at(status_, {"verdict", "next"}) : kNobodyAnswers;
  cluster_.trace().info("advice", {{"next", advice}, {"troubles", joined(troubles_in(status_))}});
  return advice;
}

/// Advice is a step, and alternatives: `STEP, or, if CONDITION, STEP, or, if …`.
AdviceFollower::Refusal AdviceFollower::follow(const std::string& advice) {
  const std::string step = advice.substr(0, advice.find(kAlternative));
  const std::string condition = condition_against(step);
  const size_t at = condition.empty() ? std::string::npos : advice.find(kAlternative + condition);
  if (at == std::string::npos) return take(step);
  return follow(advice.substr(advice.find(", ", at + kAlternative.size()) + 2));
}

/// Returns what keeps the operator from this step, in the words of kv-status; empty if nothing
/// does.
std::string AdviceFollower::condition_against(const std::string& step) {
  if (step.starts_with("df -h") && !can_free_space_) return "no space can be freed";
  if (step.starts_with("kv-member add") && !has_spare_hosts_) return "there is no spare host";
  const SimMember* member = step.starts_with("systemctl start") ? member_after(step, "@") : nullptr;
  if (member == nullptr) return "";
  return member->is_lost() ? "it is lost" : member->runs_all() ? "it runs" : "";
}

AdviceFollower::Refusal AdviceFollower::take(const std::string& step) {
  if (step.empty() || step == "kv-wait --settled") return {};
  if (step == kNobodyAnswers) {
    if (start_all_machines() == 0) cluster_.network().mend_links();
    return {};
  }
  if (step.starts_with("systemctl ")) return control_daemons(step);
  if (step.starts_with("recipe ")) return follow_recipe(step);
  if (step.starts_with("kv-keyspace alter ")) return lower_copies(words_of(step));
  if (step.starts_with("kv-member add")) return add_member();
  // That is for voters that are lost, and the operator gives those up when told to start them.
  if (step.starts_with("kv-member vouch")) return {};
  if (step.starts_with("kv-member "))
    return run_member(step.substr(0, step.find(',')).substr(step.find(' ')));
  SimMember* member = member_after(step, "member ");
  if (member == nullptr) return kNotUnderstood;
  if (step.starts_with("df -h")) {
    member->disk().set_capacity(std::nullopt);
  } else if (step.starts_with("timedatectl")) {
    set_clocks(*member);
  } else if (step.starts_with("set the cluster map's values")) {
    if (belongs(*member))
      member->configure_as(*cluster_.newest_map_sent()->member(member->number()));
    return control_daemons(step.substr(step.find("systemctl")));
  } else {
    return kNotUnderstood;
  }
  return {};
}

AdviceFollower::Refusal AdviceFollower::follow_recipe(const std::string& advice) {
  if (mentions(advice, "The voters have lost their majority")) return recover();
  if (mentions(advice, "The network is split") || mentions(advice, "A link loses packets") ||
      mentions(advice, "A member has too many connections") ||
      mentions(advice, "Members cannot reach each other")) {
    cluster_.network().mend_links();
  } else if (mentions(advice, "A member is slow")) {
    for (const auto& member : cluster_.members()) {
      member->set_disk_slowness(1);
      cluster_.network().throttle(member->number(), 0);
    }
  } else if (mentions(advice, "A process that must not run") ||
             mentions(advice, "Two clusters meet")) {
    cluster_.stop_copies();
    for (const auto& member : cluster_.members())
      if (!belongs(*member) && member.get() != spare_) member->switch_off();
  } else if (mentions(advice, "The time is disputed")) {
    if (start_all_machines() == 0)
      for (const auto& member : cluster_.members()) member->shift_wall(-member->wall_offset());
  } else if (mentions(advice, "Data is corrupt")) {
    for (const std::string& trouble : troubles_in(status_))
      if (mentions(trouble, "cannot repair by itself"))
        replace_node_directory(*member_after(trouble, "member "));
  } else {
    return kNotUnderstood;
  }
  return {};
}

/// `systemctl start kv-gossip@2 kv-node@2`, or `systemctl stop 'kv-*@2'`.
AdviceFollower::Refusal AdviceFollower::control_daemons(const std::string& advice) {
  SimMember* member = member_after(advice, "@");
  if (member == nullptr) return kNotUnderstood;
  const std::string verb = words_of(advice)[1];
  if (verb == "stop") {
    member->switch_off();
    return {};
  }
  // Once the others have noticed the loss, kv-status offers an alternative.
  if (member->is_lost()) return {};
  std::vector<DaemonKind> daemons;
  for (const DaemonKind kind : kAllDaemons)
    if (mentions(advice, "kv-*") || mentions(advice, std::string(to_string(kind)) + "@"))
      daemons.push_back(kind);
  if (verb == "restart")
    for (const DaemonKind kind : daemons) member->kill(kind);
  return start(*member, std::move(daemons));
}

/// Where a daemon does not start, the operator reads its log, and removes the cause.
AdviceFollower::Refusal AdviceFollower::start(SimMember& member, std::vector<DaemonKind> daemons) {
  member.switch_on();
  std::erase_if(daemons, [&member](DaemonKind kind) { return member.runs(kind); });
  const uint64_t apart_max = random_.chance(0.5) ? 3000 : 10;
  while (!daemons.empty()) {
    std::swap(daemons[random_.below(daemons.size())], daemons.back());
    const DaemonKind kind = daemons.back();
    daemons.pop_back();
    const Status started = member.start(kind);
    if (!started && started.error().kind == ErrorKind::no_space) {
      member.disk().set_capacity(std::nullopt);
    } else if (!started && started.error().kind == ErrorKind::corrupt && kind == DaemonKind::node &&
               cluster_.history().may_lose_copies()) {
      replace_node_directory(member);
    } else if (!started) {
      return started.error().what;
    }
    cluster_.run_for(std::chrono::milliseconds(random_.below(apart_max)));
  }
  return {};
}

/// Returns how many members were down.
size_t AdviceFollower::start_all_machines() {
  size_t started = 0;
  for (const auto& member : cluster_.members()) {
    if (member->is_lost() || !belongs(*member) || member->runs_all()) continue;
    start(*member, {kAllDaemons.begin(), kAllDaemons.end()});
    ++started;
  }
  return started;
}

/// `kv-keyspace alter NAME --n N`
AdviceFollower::Refusal AdviceFollower::lower_copies(const std::vector<std::string>& words) {
  if (words.size() != 5 || words[3] != "--n") return kNotUnderstood;
  cluster_.let_copies_change();
  Session session = admin_.session();
  std::string text;
  const auto changed = change_keyspace(session, words[2], {.n = std::stoul(words[4])},
                                       Messages("kv-keyspace", &text));
  cluster_.trace().info("lowered", {{"how", changed ? "done" : changed.error().what}});
  return changed || changed.error().kind != ErrorKind::invalid ? Refusal() : changed.error().what;
}

AdviceFollower::Refusal AdviceFollower::add_member() {
  if (spare_ == nullptr || belongs(*spare_)) spare_ = admin_.start_spare();
  if (spare_ == nullptr) return "no machine is left to add";
  return run_member("add " + std::to_string(spare_->number()) + "=" +
                    spare_->info().endpoint(DaemonKind::gossip));
}

AdviceFollower::Refusal AdviceFollower::recover() {
  std::vector<SimMember*> survivors;
  RecoveryWishes wishes;
  for (const auto& member : cluster_.members()) {
    if (!belongs(*member)) continue;
    if (member->is_lost()) {
      wishes.lost.insert(member->number());
    } else {
      survivors.push_back(member.get());
    }
  }
  for (SimMember* member : survivors) member->kill_all();
  const SimCluster::Mark before = cluster_.mark();
  const auto plan = RecoveryTrials(cluster_, random_.next()).recover(survivors, wishes);
  cluster_.trace().info("recovered", {{"losses", plan ? joined(plan->losses) : plan.error().what}});
  if (plan)
    for (const std::string& loss : plan->losses) admin_.excuse_announced("loss: " + loss, before);
  if (plan && mentions(joined(plan->losses), "all keys in"))
    cluster_.ring_judge().excuse_abandoned(wishes.lost);
  if (!plan && plan.error().kind == ErrorKind::no_space)
    for (SimMember* member : survivors) member->disk().set_capacity(std::nullopt);
  for (SimMember* member : survivors)
    if (Refusal refusal = start(*member, {kAllDaemons.begin(), kAllDaemons.end()});
        !refusal.empty())
      return refusal;
  return plan ? Refusal() : "kv-recover: " + plan.error().what;
}

/// A command that is unavailable, or whose outcome is unknown, is simply tried again.
AdviceFollower::Refusal AdviceFollower::run_member(const std::string& arguments) {
  const CommandResult result = admin_.run_member(arguments);
  if (result.code != ExitCode::usage) return {};
  return result.text.substr(result.text.rfind("kv-member: "));
}

/// Returns the member whose number follows `marker`, or null.
SimMember* AdviceFollower::member_after(const std::string& text, const std::string& marker) {
  const size_t at = text.find(marker);
  if (at == std::string::npos) return nullptr;
  const size_t number = std::strtoul(text.c_str() + at + marker.size(), nullptr, 10);
  if (number == 0 || number > cluster_.members().size()) return nullptr;
  return cluster_.members()[number - 1].get();
}

/// True if it is a member that is not dead, by the newest map that any kv-gossip has sent.
bool AdviceFollower::belongs(const SimMember& member) const {
  const ClusterMap& map = *cluster_.newest_map_sent();
  return map.member(member.number()) != nullptr && !map.is_dead(member.number());
}

/// If the clock that kv-status names is right, most of the others are wrong.
void AdviceFollower::set_clocks(SimMember& named) {
  const bool is_right = named.wall_offset() == Duration::zero();
  for (const auto& member : cluster_.members())
    if (is_right || member.get() == &named) member->shift_wall(-member->wall_offset());
}

void AdviceFollower::replace_node_directory(SimMember& member) {
  member.kill_all();
  DiskImage image;
  copy_directory(member.disk().snapshot(), "member/gossip", &image);
  member.roll_back(image);
}

}  // namespace kv
