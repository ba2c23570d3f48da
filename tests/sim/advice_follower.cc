#include "tests/sim/advice_follower.h"

#include <algorithm>
#include <cstdlib>
#include <format>
#include <ranges>
#include <utility>

#include "libkv/command/status/cluster_status.h"
#include "libkv/command/status/settled.h"
#include "libkv/ring/slot_members.h"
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
constexpr std::string_view kAlternative = ", or, if ";
constexpr const char* kNotUnderstood = "the operator does not understand it";

bool mentions(const std::string& text, std::string_view part) {
  return text.find(part) != std::string::npos;
}

std::string joined(const std::vector<std::string>& texts) {
  std::string all;
  for (const std::string& text : texts) all += (all.empty() ? "" : "; ") + text;
  return all;
}

std::vector<std::string> commands_in(const std::string& step) {
  auto commands = step | std::views::split(std::string_view("; ")) |
                  std::ranges::to<std::vector<std::string>>();
  std::erase_if(commands, [](const std::string& each) { return !each.starts_with("systemctl "); });
  return commands;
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
  bool has_let_reports_end = false;
  while (cluster_.scheduler().now() < begin + kAdviceLimit) {
    const std::string before = std::exchange(advice, read_advice());
    if (advice.empty() && missing_for_settling().empty()) {
      if (!read_advice().empty()) continue;
      // A daemon reports a wrong address for twelve seconds after it has last met one.
      if (health_of(status_).code != ExitCode::done && !std::exchange(has_let_reports_end, true)) {
        cluster_.run_for(13s);
        continue;
      }
      const Health health = health_of(status_);
      if (health.code != ExitCode::done) cluster_.history().violation("unhealthy: " + health.line);
      return health.code == ExitCode::done;
    }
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
  trace_rows();
  cluster_.history().violation("unsettled: the advice is still `" + advice +
                               "`: " + joined(missing_for_settling()));
  return false;
}

/// Traces each slot as its owner, and for one that changes also its successor and its stage.
void AdviceFollower::trace_rows() {
  for (const Placement& placement : cluster_.newest_map_sent()->placements)
    for (const auto& [partition, row] : std::views::enumerate(placement.table)) {
      std::string text = std::format("{}/{}:", placement.id, partition);
      for (const Slot& slot : row.slots)
        text += slot.is_stable() ? std::format(" {}", slot.owner)
                                 : std::format(" {}>{}/{}", slot.owner, slot.successor,
                                               std::to_underlying(slot.stage));
      cluster_.trace().info("row", {{"slots", text}});
    }
}

/// Returns what `kv-wait --settled` would wait for.
std::vector<std::string> AdviceFollower::missing_for_settling() {
  Session session = admin_.session();
  const auto found = survey(session.client(), session.clock(),
                            {.with_roots = true, .timeout = session.settings().timeout});
  return found ? missing_for_settled(*found) : std::vector{found.error().what};
}

/// Returns the partitions with too few replicas that run and know of no fault. This counts by
/// itself, and shares no code with kv-status.
std::set<PartitionKey> AdviceFollower::short_partitions() const {
  const ClusterMap& map = *cluster_.newest_map_sent();
  std::map<PartitionKey, std::set<MemberNumber>> faulty;
  std::set<MemberNumber> running;
  for (const auto& member : cluster_.members()) {
    const Replica* replica = member->replica();
    if (replica == nullptr || map.is_dead(member->number())) continue;
    running.insert(member->number());
    for (const auto& [key, is_silent] : replica->lacking()) faulty[key].insert(member->number());
    for (const PartitionKey& key : replica->damaged()) faulty[key].insert(member->number());
  }
  std::set<PartitionKey> partitions;
  for (const Keyspace& keyspace : map.keyspaces) {
    const Placement& placement = *map.placement(keyspace.placement);
    for (PartitionId id = 0; id < placement.table.size(); ++id) {
      const PartitionKey key{placement.id, id};
      const auto is_good = [&](MemberNumber member) {
        return running.contains(member) && !faulty[key].contains(member);
      };
      std::set<MemberNumber> owners, good;
      for (const Slot& slot : placement.table[id].slots) {
        owners.insert(slot.owner);
        if (is_good(slot.owner) || is_good(reader_of(slot))) good.insert(slot.owner);
      }
      if (good.size() < std::min<size_t>(owners.size(), placement.final_n()) && !placement.grows)
        partitions.insert(key);
    }
  }
  return partitions;
}

std::string AdviceFollower::read_advice() {
  Session session = admin_.session();
  const Epoch epoch = cluster_.newest_map_sent()->epoch;
  const std::set<PartitionKey> were_short = short_partitions();
  const auto found = survey_once_noticed(session.client(), session.clock(),
                                         {.timeout = session.settings().timeout});
  status_ = found ? status_of(*found) : Report();
  if (found && number_at(status_, {"epoch"}) >= epoch && health_of(status_).code == ExitCode::done)
    for (const PartitionKey& key : short_partitions())
      if (were_short.contains(key))
        cluster_.history().violation(
            "too few: kv-status calls the cluster healthy beside partition " +
            std::to_string(key.placement) + "/" + std::to_string(key.partition));
  std::string advice = found ? text_at(status_, {"verdict", "next"}) : kNobodyAnswers;
  cluster_.trace().info("advice", {{"next", advice}, {"troubles", joined(troubles_in(status_))}});
  return advice;
}

/// Advice is a step, and alternatives: `STEP, or, if CONDITION, STEP, or, if …`.
AdviceFollower::Refusal AdviceFollower::follow(const std::string& advice) {
  const std::string step = advice.substr(0, advice.find(kAlternative));
  const std::string condition = condition_against(step);
  const size_t at =
      condition.empty() ? std::string::npos : advice.find(std::string(kAlternative) + condition);
  if (at == std::string::npos) return take(step);
  return follow(advice.substr(advice.find(", ", at + kAlternative.size()) + 2));
}

/// Returns what keeps the operator from this step, in the words of kv-status; empty if nothing
/// does.
std::string AdviceFollower::condition_against(const std::string& step) {
  if (step.starts_with("df -h") && !can_free_space_) return "no space can be freed";
  if ((step.starts_with("kv-member add") || mentions(step, "A data centre is lost")) &&
      !has_spare_hosts_)
    return "there is no spare host";
  if (!step.starts_with("systemctl start")) return "";
  const std::vector<std::string> commands = commands_in(step);
  bool runs = false;
  for (const std::string& command : commands) {
    const SimMember* member = member_after(command, "@");
    if (member == nullptr || (!member->is_lost() && !member->runs_all())) return "";
    runs |= !member->is_lost();
  }
  if (commands.size() > 1) return runs ? "they run" : "they are lost";
  return runs ? "it runs" : "it is lost";
}

AdviceFollower::Refusal AdviceFollower::take(const std::string& step) {
  if (step.empty() || step == "kv-wait --settled") return {};
  if (step == kNobodyAnswers) {
    if (start_all_machines() == 0) cluster_.network().mend_links();
    return {};
  }
  if (step.starts_with("systemctl ")) {
    for (const std::string& command : commands_in(step))
      if (Refusal refusal = control_daemons(command); !refusal.empty()) return refusal;
    return {};
  }
  if (step.starts_with("recipe ")) return follow_recipe(step);
  if (step.starts_with("kv-keyspace alter "))
    return alter(step.substr(sizeof("kv-keyspace alter")));
  if (step.starts_with("kv-member add")) return add_member();
  // That is for voters that are lost, and the operator gives those up when told to start them.
  if (step.starts_with("kv-member vouch")) return {};
  if (step.starts_with("kv-member "))
    return run_member(step.substr(0, step.find(',')).substr(step.find(' ')));
  SimMember* member = member_after(step, "member ");
  if (member == nullptr) return kNotUnderstood;
  if (step.starts_with("df -h")) {
    if (!disks_stay_full_) member->disk().set_capacity(std::nullopt);
  } else if (step.starts_with("stop member")) {
    member->lose_for_good();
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
  if (mentions(advice, "A member is down")) return give_up_lost_member();
  if (mentions(advice, "A data centre is lost")) return add_member();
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

AdviceFollower::Refusal AdviceFollower::alter(const std::string& arguments) {
  cluster_.let_copies_change();
  const CommandResult result = admin_.run_alter(arguments);
  return result.code == ExitCode::usage ? result.text : Refusal();
}

/// The recipe says to use --last-copies only if the command asks for it.
AdviceFollower::Refusal AdviceFollower::give_up_lost_member() {
  for (const auto& member : cluster_.members()) {
    if (!member->is_lost() || !belongs(*member)) continue;
    const std::string command = "dead " + std::to_string(member->number());
    const Refusal refusal = run_member(command);
    return mentions(refusal, "--last-copies") ? run_member(command + " --last-copies") : refusal;
  }
  return {};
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
