#include "libkv/command/status/obstacles.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <set>

#include "libkv/command/report_path.h"
#include "libkv/command/status/cluster_status.h"
#include "libkv/ring/shortage.h"

namespace kv {

namespace {

constexpr const char* kStatusPlaces[] = {"gossip", "node", "coordinator", "repair"};

std::string recipe(const char* name) {
  return std::string("recipe \"") + name + "\" in operations.md";
}

class ObstacleSearch {
 public:
  explicit ObstacleSearch(const ClusterSurvey& survey) : survey_(survey) {}

  std::vector<Obstacle> run() {
    find_changed_addresses();
    find_other_keys();
    find_strangers();
    find_old_versions();
    for (const MemberSurvey& member : survey_.members)
      if (member.status) find_at_member(member.member, *member.status);
    find_lost_voters();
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
  const Report* status_of_member(uint64_t member) const {
    const auto found = std::ranges::find(survey_.members, member, &MemberSurvey::member);
    return found != survey_.members.end() && found->status ? &*found->status : nullptr;
  }
  /// Returns the members that any daemon lists under this name.
  std::set<MemberNumber> listed_by_any(const char* name) const {
    std::set<MemberNumber> members;
    for (const MemberSurvey& member : survey_.members) {
      if (!member.status) continue;
      for (const char* place : kStatusPlaces)
        for (const Report& other : elements_at(*member.status, {place, name}))
          members.insert(static_cast<MemberNumber>(other.as_unsigned().value_or(0)));
    }
    return members;
  }

  /// The coordinator that was asked is not at its address in the map.
  void find_changed_addresses() {
    if (text_at(survey_.ring, {"displaced"}).empty()) return;
    const uint64_t asked = number_at(survey_.ring, {"asked_member"});
    if (status_of_member(asked) != nullptr) return;  // It is a clone: see find_at_member().
    const auto& voters = elements_at(survey_.ring, {"voters"});
    const auto answering = std::ranges::count_if(voters, [this](const Report& voter) {
      return status_of_member(voter.as_unsigned().value_or(0)) != nullptr;
    });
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

  void find_other_keys() {
    std::set<MemberNumber> members = listed_by_any("other_key");
    std::erase_if(members, [this](MemberNumber member) { return is_dead(member); });
    if (members.empty()) return;
    found_.push_back({"member " + listed({members.begin(), members.end()}) +
                          " listens, and refuses the cluster key of the members that answer: one "
                          "side has an outdated key_file",
                      recipe("A member has an outdated key"), true});
  }

  void find_strangers() {
    for (const MemberNumber member : listed_by_any("strangers")) {
      const std::string number = std::to_string(member);
      const bool is_member = !row_of(member).members().empty() && !is_dead(member);
      found_.push_back({"a member " + number + " of another cluster sends to this one: " +
                            (is_member ? "if it has missed kv-recover apply, apply the recovery "
                                         "file there; otherwise stop it"
                                       : "stop it; it may have been left out by kv-recover"),
                        recipe("A process that must not run"), true});
    }
  }

  void find_old_versions() {
    for (const MemberSurvey& member : survey_.members) {
      if (is_dead(member.member) || !is_too_old(survey_, member)) continue;
      found_.push_back({"member " + std::to_string(member.member) +
                            " runs a version before 0.3.0, which cannot read a cluster map with "
                            "key groups: upgrade it, and restart its daemons",
                        daemon_command("restart", row_of(member.member), {}), true, true});
    }
  }

  void find_at_member(MemberNumber member, const Report& status) {
    const std::string name = "member " + std::to_string(member);
    const Report& row = row_of(member);
    if (is_dead(member)) {
      found_.push_back({name + " was declared dead, and runs: it serves nothing, so stop it",
                        daemon_command("stop", row, {})});
      return;
    }
    const auto has_clone = [&](const char* place) { return flag_at(status, {place, "has_clone"}); };
    if (std::ranges::any_of(kStatusPlaces, has_clone)) {
      found_.push_back({"two processes run as " + name +
                            ": the one that is not at its address in the cluster map serves "
                            "nothing, and logs \"displaced\"; stop it",
                        recipe("A process that must not run")});
    }
    if (flag_at(status, {"gossip", "store_failed"})) {
      const bool is_retried = flag_at(status, {"gossip", "store_is_retried"});
      found_.push_back(
          {name + "'s kv-gossip cannot store its votes, and " +
               (is_retried ? "keeps trying: " : "votes no more until it is restarted: ") +
               text_at(status, {"gossip", "store_error"}, "see metadata_failed in its log"),
           is_retried
               ? on_its_host(row) + "df -h; and check the open files of " + name + "'s kv-gossip"
               : daemon_command("restart", row, {"kv-gossip"}),
           false, true});
    }
    if (flag_at(status, {"node", "log_failed"})) {
      found_.push_back({name + "'s kv-node could not write or sync its log, and takes no writes "
                               "until it is restarted: check its disk first",
                        daemon_command("restart", row, {"kv-node"}), false, true});
    }
    if (!elements_at(status, {"node", "copies_not_mended"}).empty()) {
      found_.push_back({name + "'s kv-node has damage that it cannot repair by itself: it must "
                               "refill from an empty directory",
                        recipe("Data is corrupt")});
    }
  }

  /// A voter that is away, or whose store has failed, may vote again. One with a new store may not,
  /// until a majority of the others has agreed to that.
  void find_lost_voters() {
    if (addresses_have_changed_) return;
    const auto& voters = elements_at(survey_.ring, {"voters"});
    std::vector<MemberNumber> barred;
    for (const Report& voter : voters) {
      const auto number = static_cast<MemberNumber>(voter.as_unsigned().value_or(0));
      const Report* status = status_of_member(number);
      const Report* votes = status != nullptr ? find_at(*status, {"gossip", "voter"}) : nullptr;
      const bool has_lost_vote = votes != nullptr && !votes->as_boolean().value_or(true) &&
                                 !flag_at(*status, {"gossip", "store_failed"}) &&
                                 find_at(*status, {"gossip", "displaced"}) == nullptr &&
                                 !has_older_map(*status);
      if (has_lost_vote || is_dead(number)) barred.push_back(number);
    }
    if (barred.empty() || 2 * barred.size() < voters.size()) return;
    found_.push_back({"only " + std::to_string(voters.size() - barred.size()) + " of " +
                          std::to_string(voters.size()) + " voters may vote, as member" +
                          (barred.size() == 1 ? " " : "s ") + listed(barred) +
                          (barred.size() == 1 ? " has lost its" : " have lost their") +
                          " votes: members and keyspaces cannot change, "
                          "and no start is confirmed; use kv-recover",
                      recipe("The voters have lost their majority"), false, true});
  }

  /// It may not have heard yet that it is a voter. Without any map, it has lost its directory.
  bool has_older_map(const Report& status) const {
    const uint64_t epoch = number_at(status, {"gossip", "epoch"});
    return epoch != 0 && epoch != number_at(survey_.ring, {"epoch"});
  }

  std::vector<MemberInfo> active_members() const {
    std::vector<MemberInfo> members;
    for (const Report& row : elements_at(survey_.ring, {"members"})) {
      if (text_at(row, {"state"}, "active") != "active") continue;
      MemberInfo& member = members.emplace_back();
      member.labels = {text_at(row, {"dc"}), "", text_at(row, {"host"})};
      member.weight = static_cast<uint32_t>(number_at(row, {"weight"}, 1));
    }
    return members;
  }

  void find_shortages() {
    const std::vector<MemberInfo> members = active_members();
    for (const Report& keyspace : elements_at(survey_.ring, {"keyspaces"})) {
      Placement placement;
      placement.n = static_cast<uint8_t>(number_at(keyspace, {"n"}));
      if (const Report* counts = keyspace.find("copies_by_dc"))
        for (const auto& [dc, copies] : counts->members())
          placement.counts.push_back({dc, static_cast<uint8_t>(copies.as_unsigned().value_or(0))});
      for (const Shortage& shortage : shortages(placement, members))
        add_shortage(text_at(keyspace, {"name"}), shortage);
    }
  }

  void add_shortage(const std::string& keyspace, const Shortage& shortage) {
    const bool is_by_dc = !shortage.dc.empty();
    found_.push_back(
        {"keyspace " + keyspace + " needs " + std::to_string(shortage.hosts) +
             (shortage.hosts == 1 ? " more host" : " more hosts") +
             (is_by_dc ? " in " + shortage.dc : "") +
             ", so its missing copies cannot be made: kv-member add, or give them up with "
             "kv-keyspace alter " +
             keyspace + (is_by_dc ? " --placement" : " --n NUMBER"),
         is_by_dc         ? recipe("A data centre is lost")
         : is_throwaway() ? "kv-cluster add"
                          : "kv-member add, as copies have no member to go to"});
  }

  const ClusterSurvey& survey_;
  bool addresses_have_changed_ = false;
  std::vector<Obstacle> found_;
};

}  // namespace

bool is_throwaway() {
  return std::getenv("KV_CLUSTER_DIR") != nullptr;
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
  std::string command = on_its_host(row) + "systemctl " + verb;
  for (const char* daemon : daemons) command += std::string(" ") + daemon + "@" + member;
  return daemons.empty() ? command + " 'kv-*@" + member + "'" : command;
}

std::vector<Obstacle> obstacles(const ClusterSurvey& survey) {
  return ObstacleSearch(survey).run();
}

}  // namespace kv
