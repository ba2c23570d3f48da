#include "libkv/command/status/obstacles.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <set>

#include "libkv/base/planted.h"
#include "libkv/cli/units.h"
#include "libkv/command/report_path.h"
#include "libkv/command/status/cluster_status.h"
#include "libkv/command/status/gossip_obstacles.h"
#include "libkv/command/status/network_groups.h"
#include "libkv/command/status/remedies.h"
#include "libkv/command/status/reported_map.h"
#include "libkv/ring/shortage.h"

namespace kv {

namespace {

/// A daemon sends its first probe at once, so one that has only just started does not count.
bool cannot_reach_itself(const MemberSurvey& member) {
  return member.gossip().displaced.value_or("").find(
             " does not lead to it: correct the host name") != std::string::npos &&
         member.node().uptime_seconds >= 2U;
}

std::string describe_cluster(const ClusterSize& size) {
  std::string text = size.cluster;
  if (size.members != 0)
    text += ", with " + std::to_string(size.members) + (size.members == 1 ? " member" : " members");
  if (size.age_seconds != 0)
    text += ", at least " + format_duration(std::chrono::seconds(size.age_seconds)) + " old";
  if (size.answering.empty()) return text + ", whose keys cannot be counted from here";
  return text + ", with " + std::to_string(size.keys) + " replicas of keys on member " +
         listed(size.answering);
}

/// Returns true if the member is leaving, and has no replica to refill first.
bool leaves_as_it_is(const ClusterSurvey& survey, MemberNumber member) {
  const auto is_leaving = [member](const MemberInfo& each) {
    return each.number == member && each.state == MemberState::leaving;
  };
  const auto is_own = [member](const Copy& copy) { return std::get<0>(copy) == member; };
  return std::ranges::any_of(members_of_report(survey.ring), is_leaving) &&
         std::ranges::none_of(refilling_copies(survey, true), is_own);
}

class ObstacleSearch {
 public:
  explicit ObstacleSearch(const ClusterSurvey& survey) : survey_(survey) {}

  std::vector<Obstacle> run() {
    find_other_cluster();
    find_changed_addresses();
    find_translated_addresses();
    find_other_keys();
    find_old_versions();
    // Each of those makes members deaf to each other on a sound network.
    if (found_.empty()) find_split();
    for (const MemberSurvey& member : survey_.members)
      if (member.status) find_at_member(member.member, member.report());
    find_lost_voters();
    for (Obstacle& obstacle : gossip_obstacles(survey_)) found_.push_back(std::move(obstacle));
    find_shortages();
    return std::move(found_);
  }

 private:
  const Report& row_of(uint64_t member) const {
    static const Report kNone = Report::object();
    for (const Report& row : elements_at(survey_.ring, {"members"}))
      if (number_at(row, {"member"}) == member) return row;
    return kNone;
  }
  bool is_dead(uint64_t member) const { return text_at(row_of(member), {"state"}) == "dead"; }
  bool answers(uint64_t member) const { return surveyed(survey_, member).status.has_value(); }
  /// Returns the members that any daemon has in this list.
  std::set<MemberNumber> listed_by_any(std::vector<MemberNumber> DaemonReport::*list) const {
    std::set<MemberNumber> members;
    for (const MemberSurvey& member : survey_.members)
      for (const auto& [name, daemon] : member.report().daemons())
        members.insert((daemon->*list).begin(), (daemon->*list).end());
    return members;
  }

  /// The coordinator that was asked is not at its address in the map.
  void find_changed_addresses() {
    if (text_at(survey_.ring, {"displaced"}).empty()) return;
    const uint64_t asked = number_at(survey_.ring, {"asked_member"});
    if (answers(asked)) return;  // It is a clone: see find_at_member().
    const auto& voters = elements_at(survey_.ring, {"voters"});
    const auto answering = std::ranges::count_if(
        voters, [this](const Report& voter) { return answers(voter.as_unsigned().value_or(0)); });
    const std::string number = std::to_string(asked);
    const bool is_sole_voter = voters.size() == 1 && voters[0].as_unsigned() == asked;
    if (2 * static_cast<size_t>(answering) > voters.size() || is_sole_voter) {
      found_.push_back({"member " + number + " is not at its address in the cluster map",
                        "kv-member endpoint " + number + "=ENDPOINT, with that of its kv-gossip",
                        true});
      return;
    }
    addresses_have_changed_ = true;
    found_.push_back({"member " + number +
                          " is not at its address in the cluster map, and no majority of the "
                          "voters answers at theirs: if the addresses have changed, use kv-recover",
                      recipe("All addresses have changed"), true});
  }

  /// The survey has reached these members at their addresses in the map, so they are no clones.
  void find_translated_addresses() {
    for (const MemberSurvey& member : survey_.members) {
      if (is_dead(member.member) || !cannot_reach_itself(member)) continue;
      found_.push_back({"member " + std::to_string(member.member) +
                            " runs, but serves nothing: its address is reachable from here, but "
                            "does not lead to it from its own host, as behind NAT; give its name "
                            "the host's own address in /etc/hosts there",
                        recipe("A member cannot reach itself"), true});
    }
  }

  void find_other_keys() {
    std::set<MemberNumber> members = listed_by_any(&DaemonReport::other_key);
    std::erase_if(members, [this](MemberNumber member) { return is_dead(member); });
    if (members.empty()) return;
    found_.push_back({"member " + listed({members.begin(), members.end()}) +
                          " listens, and refuses the cluster key of the members that answer: one "
                          "side has an outdated key_file",
                      recipe("A member has an outdated key"), true});
  }

  /// Either cluster may be the one with the data, so neither is blamed.
  void find_other_cluster() {
    std::string text;
    for (const MemberSurvey& member : survey_.members)
      if (!member.other_cluster.empty())
        text +=
            "member " + std::to_string(member.member) + "'s address answers for another cluster; ";
    for (const MemberNumber member : listed_by_any(&DaemonReport::strangers))
      text += "a member " + std::to_string(member) + " of another cluster sends to this one; ";
    if (text.empty() && !survey_.other_cluster) return;
    text += "this cluster is " + describe_cluster(size_of_cluster(survey_));
    if (survey_.other_cluster) text += "; the other is " + describe_cluster(*survey_.other_cluster);
    found_.push_back({"two clusters have met: " + text +
                          "; delete nothing, because each may have the only copy of its data",
                      recipe("Two clusters meet"), true});
  }

  void find_old_versions() {
    for (const MemberSurvey& member : survey_.members) {
      if (is_dead(member.member) || !is_too_old(survey_, member)) continue;
      const std::string fault =
          "member " + std::to_string(member.member) + " runs " + too_old_text();
      if (is_ignored(survey_, member.member)) {
        found_.push_back({fault + ", so the others ignore it: upgrade it, and restart its daemons",
                          daemon_command("restart", row_of(member.member), {}), true, true});
      } else {
        found_.push_back({fault + ": upgrade the cluster to " + release_text(kOldestServedRelease) +
                              ".0 first, or stop all members",
                          "see upgrading.md"});
      }
    }
  }

  void find_split() {
    const auto groups = network_groups(survey_);
    if (groups.size() < 2 || KV_PLANTED(overlook_split)) return;
    std::string names;
    for (const std::vector<MemberNumber>& group : groups)
      names += (names.empty() ? "" : "; ") +
               std::string(group.size() == 1 ? "member " : "members ") + listed(group);
    found_.push_back({"the network is split into groups that run but do not hear each other (" +
                          names + "): repair the network",
                      recipe("The network is split"), true});
  }

  void find_at_member(MemberNumber member, const MemberReport& status) {
    const std::string name = "member " + std::to_string(member);
    const Report& row = row_of(member);
    if (is_dead(member)) {
      found_.push_back({name + " was declared dead, and runs: it serves nothing, so stop it",
                        daemon_command("stop", row, {})});
      return;
    }
    const auto has_clone = [](const auto& daemon) { return daemon.second->has_clone; };
    if (std::ranges::any_of(status.daemons(), has_clone)) {
      found_.push_back({"two processes run as " + name +
                            ": the one that is not at its address in the cluster map serves "
                            "nothing, and logs \"displaced\"; stop it",
                        recipe("A process that must not run")});
    }
    if (status.gossip.store_failed) {
      const bool is_retried = status.gossip.store_is_retried;
      found_.push_back(
          {name + "'s kv-gossip cannot store its votes, and " +
               (is_retried ? "keeps trying: " : "votes no more until it is restarted: ") +
               status.gossip.store_error.value_or("see metadata_failed in its log"),
           is_retried
               ? on_its_host(row) + "df -h; and check the open files of " + name + "'s kv-gossip"
               : daemon_command("restart", row, {"kv-gossip"}),
           false, true});
    }
    if (status.node.log_failed) {
      found_.push_back({name + "'s kv-node could not write or sync its log, and takes no writes "
                               "until it is restarted: check its disk first",
                        daemon_command("restart", row, {"kv-node"}), false, true});
    }
    if (!status.node.copies_not_mended.empty()) {
      found_.push_back({name + "'s kv-node has damage that it cannot repair by itself: set its "
                               "directory aside, and let it refill",
                        recipe("Data is corrupt")});
    }
  }

  /// A voter that is away, or whose store has failed, may vote again. One with a new store may not,
  /// until a majority of the others has agreed to that.
  void find_lost_voters() {
    if (addresses_have_changed_) return;
    const auto& voters = elements_at(survey_.ring, {"voters"});
    const std::vector<MemberNumber> barred = barred_voters(survey_);
    if (barred.empty() || 2 * barred.size() < voters.size()) return;
    found_.push_back({"only " + std::to_string(voters.size() - barred.size()) + " of " +
                          std::to_string(voters.size()) + " voters may vote, as member" +
                          (barred.size() == 1 ? " " : "s ") + listed(barred) +
                          (barred.size() == 1 ? " has lost its" : " have lost their") +
                          " votes: members and keyspaces cannot change, "
                          "and no start is confirmed; use kv-recover, and expect to lose the "
                          "writes that only the lost disks had",
                      recipe("The voters have lost their majority"), false, true});
  }

  void find_shortages() {
    std::vector<MemberInfo> members = members_of_report(survey_.ring);
    std::erase_if(members,
                  [](const MemberInfo& each) { return each.state != MemberState::active; });
    for (const Report& keyspace : elements_at(survey_.ring, {"keyspaces"}))
      for (const Shortage& shortage : shortages(placement_of_report(keyspace), members))
        add_shortage(keyspace, shortage);
  }

  void add_shortage(const Report& keyspace, const Shortage& shortage) {
    const std::string name = text_at(keyspace, {"name"});
    const bool is_by_dc = !shortage.dc.empty();
    const std::string cause = "keyspace " + name + " needs " + std::to_string(shortage.hosts) +
                              (shortage.hosts == 1 ? " more host" : " more hosts") +
                              (is_by_dc ? " in " + shortage.dc : "") +
                              ", so its missing copies cannot be made: ";
    if (!spare_) spare_ = remedy_by_spare_member(survey_);
    if (!spare_->empty())
      return found_.push_back({cause + *spare_ + ", or kv-member add", *spare_});
    Obstacle obstacle{cause + "kv-member add",
                      is_by_dc ? recipe("A data centre is lost") : remedy_by_new_member()};
    if (const std::string fewer = remedy_by_fewer_replicas(survey_, name); !fewer.empty()) {
      obstacle.text += ", or give them up with " + fewer;
      obstacle.next += ", or, if there is no spare host, " + fewer;
    }
    found_.push_back(std::move(obstacle));
  }

  const ClusterSurvey& survey_;
  bool addresses_have_changed_ = false;
  std::optional<std::string> spare_;  ///< The result of remedy_by_spare_member(), once needed.
  std::vector<Obstacle> found_;
};

}  // namespace

bool is_throwaway() {
  return std::getenv("KV_CLUSTER_DIR") != nullptr;
}

bool uses_kv_serve() {
  const char* settings = std::getenv("KV_CONFIG");
  return settings != nullptr && std::string_view(settings).ends_with("kv-serve.toml");
}

std::string on_its_host(const Report& row) {
  const std::string host = text_at(row, {"host"});
  return host.empty() ? "" : "on " + host + ": ";
}

std::string daemon_command(const char* verb, const Report& row,
                           const std::vector<const char*>& daemons) {
  const std::string member = shown_at(row, {"member"});
  if (is_throwaway())
    return std::string("kv-cluster ") + verb + " " + member +
           (daemons.size() == 1 ? std::string(" ") + daemons[0] : "");
  if (uses_kv_serve())
    return on_its_host(row) + verb + " the kv-serve or container of member " + member;
  std::string command = on_its_host(row) + "systemctl " + verb;
  for (const char* daemon : daemons) command += std::string(" ") + daemon + "@" + member;
  return daemons.empty() ? command + " 'kv-*@" + member + "'" : command;
}

std::vector<Obstacle> obstacles(const ClusterSurvey& survey) {
  return ObstacleSearch(survey).run();
}

std::vector<std::string> blockers(const ClusterSurvey& survey) {
  std::vector<std::string> found;
  for (Obstacle& obstacle : obstacles(survey)) found.push_back(std::move(obstacle.text));
  for (const MemberSurvey& member : survey.members) {
    if (!has_full_disk(survey, member.member) || is_declared_dead(survey, member.member) ||
        KV_PLANTED(wait_overlooks_full_disk))
      continue;
    const std::string remedy = remedy_for_full_disk(survey, member.member);
    found.push_back("the disk of member " + std::to_string(member.member) +
                    " is full, so it stores no new values: free space there" +
                    (remedy.empty() ? "" : ", or, if none can be freed, " + remedy) +
                    (leaves_as_it_is(survey, member.member) ? ", or wait until it has left" : ""));
  }
  return found;
}

std::string blockers_text(const Result<ClusterSurvey>& survey) {
  std::string text;
  if (survey)
    for (const std::string& blocker : blockers(*survey)) text += "; " + blocker;
  return text;
}

}  // namespace kv
