// The checks for members that run, but do not reach each other or are not where they should be.
#include <algorithm>
#include <set>

#include "libkv/base/contains.h"
#include "libkv/base/planted.h"
#include "libkv/cli/units.h"
#include "libkv/command/status/checks.h"
#include "libkv/command/status/impairments.h"
#include "libkv/command/status/network_groups.h"
#include "libkv/command/status/remedies.h"

namespace kv {

namespace {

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

/// Returns the members that any daemon has in this list.
std::set<MemberNumber> listed_by_any(const ClusterSurvey& survey,
                                     std::vector<MemberNumber> DaemonReport::*list) {
  std::set<MemberNumber> members;
  for (const MemberSurvey& member : survey.members)
    for (const auto& [name, daemon] : member.report().daemons())
      members.insert((daemon->*list).begin(), (daemon->*list).end());
  return members;
}

/// Adds one finding for all the members that fail to reach others, since a firewall between two
/// data centres breaks many links. `unreached` returns those others.
template <typename Unreached>
void add_links(Inspection& in, const char* fault, Unreached unreached, Finding finding) {
  std::string links;
  for (const MemberSurvey* member : in.living()) {
    const std::vector<MemberNumber> others = unreached(*member);
    if (others.empty()) continue;
    finding.members.push_back(member->member);
    links.append(links.empty() ? "" : ", and ").append(members_text({member->member}));
    links.append(fault).append(members_text(others));
  }
  finding.evidence.insert(0, links);
  if (!links.empty()) in.add(std::move(finding));
}

}  // namespace

/// Such a member must not be taken for one that is stopped. But if another one is, starting that is
/// the quicker cure.
void check_hard_to_reach(Inspection& in) {
  const auto stopped = std::ranges::find_if(in.living(), [&in](const MemberSurvey* member) {
    return is_away(in.survey, *member) && member->why_code == ErrorCode::connection_refused;
  });
  for (Impairment& each : impairments(in.survey)) {
    if (!is_elsewhere(in.survey, surveyed(in.survey, each.member))) continue;
    std::string next =
        recipe(each.cause == Impairment::Cause::link ? "A link loses packets"
                                                     : "A member has too many connections");
    if (stopped != in.living().end())
      next.insert(0, start_command(in.survey, **stopped) + ", or, if it is lost, ");
    in.add({{each.member}, std::move(each.text), "", std::move(next)});
  }
}

/// Either cluster may be the one with the data, so neither is blamed.
void check_other_cluster(Inspection& in) {
  Finding finding{.cure = "delete nothing, because each may have the only copy of its data",
                  .next = in.own_recipe()};
  std::string text;
  for (const MemberSurvey& member : in.survey.members) {
    if (member.other_cluster.empty()) continue;
    finding.members.push_back(member.member);
    text += members_text({member.member}) + "'s address answers for another cluster; ";
  }
  for (const MemberNumber member : listed_by_any(in.survey, &DaemonReport::strangers))
    text += "a " + members_text({member}) + " of another cluster sends to this one; ";
  if (text.empty() && !in.survey.other_cluster) return;
  text += "this cluster is " + describe_cluster(size_of_cluster(in.survey));
  if (in.survey.other_cluster)
    text += "; the other is " + describe_cluster(*in.survey.other_cluster);
  finding.evidence = "two clusters have met: " + text;
  in.add(std::move(finding));
}

/// The coordinator that was asked is not at its address in the map.
void check_changed_address(Inspection& in) {
  const auto answers = [&in](MemberNumber member) {
    return surveyed(in.survey, member).status.has_value();
  };
  const auto asked = static_cast<MemberNumber>(number_at(in.survey.ring, {"asked_member"}));
  // If another process answers there, the one that was asked is a clone.
  if (text_at(in.survey.ring, {"displaced"}).empty() || answers(asked)) return;
  const std::vector<MemberNumber> voters = voters_of(in.survey);
  const std::string fault = members_text({asked}) + " is not at its address in the cluster map";
  if (2 * static_cast<size_t>(std::ranges::count_if(voters, answers)) > voters.size() ||
      voters == std::vector{asked})
    return in.add(
        {{asked},
         fault,
         "",
         "kv-member endpoint " + std::to_string(asked) + "=ENDPOINT, with that of its kv-gossip"});
  in.add({{asked},
          fault + ", and no majority of the voters answers at theirs",
          "if the addresses have changed, use kv-recover",
          in.own_recipe()});
}

/// The survey has reached these members at their addresses in the map, so they are no clones. A
/// daemon sends its first probe at once, so one that has only just started does not count.
void check_translated_addresses(Inspection& in) {
  for (const MemberSurvey* member : in.living())
    if (member->gossip().cannot_reach_itself && member->node().uptime_seconds >= 2U)
      in.add(
          {{member->member},
           members_text({member->member}) +
               " runs, but serves nothing: its address is reachable from here, but does not lead "
               "to it from its own host, as behind NAT",
           "give its name the host's own address in /etc/hosts there",
           in.own_recipe()});
}

void check_outdated_keys(Inspection& in) {
  std::vector<MemberNumber> members;
  for (const MemberNumber member : listed_by_any(in.survey, &DaemonReport::other_key))
    if (!is_declared_dead(in.survey, member)) members.push_back(member);
  if (members.empty()) return;
  in.add({members,
          "member " + listed(members) +
              " listens, and refuses the cluster key of the members that answer: one side has an "
              "outdated key_file",
          "", in.own_recipe()});
}

void check_split(Inspection& in) {
  // Each of these makes members deaf to each other on a sound network.
  for (const auto cause : {check_other_cluster, check_changed_address, check_translated_addresses,
                           check_outdated_keys, check_old_releases})
    if (in.has_found(cause)) return;
  const auto groups = network_groups(in.survey);
  if (groups.size() < 2 || KV_PLANTED(overlook_split)) return;
  std::string names;
  std::vector<MemberNumber> members;
  for (const std::vector<MemberNumber>& group : groups) {
    names.append(names.empty() ? "" : "; ").append(members_text(group));
    members.insert(members.end(), group.begin(), group.end());
  }
  in.add({members,
          "the network is split into groups that run but do not hear each other (" + names + ")",
          "repair the network", in.own_recipe()});
}

void check_broken_links(Inspection& in) {
  const auto unreached = [&in](const MemberSurvey& member) {
    std::vector<MemberNumber> others = member.gossip().unreachable;
    std::erase_if(others, [&in](MemberNumber other) {
      return is_declared_dead(in.survey, other) || !is_heard(in.survey, other, "kv-gossip");
    });
    return others;
  };
  if (in.has_found(check_split)) return;
  add_links(
      in, " cannot reach ", unreached,
      {.evidence = " directly, although gossip arrives by other ways, so hints and repairs "
                   "between them cannot finish",
       .cure = "check the firewalls and routes in both directions, and restart a member whose "
               "name has a new address",
       .next = in.own_recipe()});
}

void check_silent_nodes(Inspection& in) {
  const auto unreached = [&in](const MemberSurvey& member) {
    std::vector<MemberNumber> others = member.coordinator().silent;
    // By an old view, a member that is off still runs. A link that gossip misses is reported as
    // broken.
    std::erase_if(others, [&](MemberNumber other) {
      return (has_old_view(member) && !is_heard(in.survey, other, "kv-node")) ||
             contains(member.gossip().unreachable, other);
    });
    return others;
  };
  if (network_groups(in.survey).size() > 1) return;
  add_links(in, " gets no answer from ", unreached,
            {.evidence = ", where kv-node runs", .cure = "check the network between them"});
}

void check_missing_seeds(Inspection& in) {
  for (const MemberSurvey* member : in.living()) {
    if (member->gossip().epoch != 0U || member->gossip().seeds != 0U) continue;
    const std::string name = members_text({member->member});
    in.add({{member->member},
            name + " has no cluster map, and nobody to ask: its kv.toml lacks gossip.seeds, the "
                   "endpoints of other members' kv-gossip",
            "",
            "set gossip.seeds in " + name + "'s kv.toml, then " +
                daemon_command("restart", in.survey, member->member, {"kv-gossip"})});
  }
}

void check_silent_seeds(Inspection& in) {
  for (const MemberSurvey* member : in.living()) {
    std::string seeds;
    for (const std::string& seed : member->gossip().silent_seeds)
      seeds.append(seeds.empty() ? "" : ", ").append(seed);
    if (seeds.empty()) continue;
    in.add({{member->member},
            members_text({member->member}) +
                " has no cluster map, and none of its seeds answers (" + seeds + ")",
            "check the network, or set gossip.seeds in its kv.toml to the kv-gossip of a running "
            "member, and restart its kv-gossip",
            in.own_recipe()});
  }
}

/// Reports members that are displaced, and endpoints that lead to other members.
void check_wrong_addresses(Inspection& in) {
  if (const std::string why = text_at(in.survey.ring, {"displaced"}); !why.empty())
    in.add({.evidence = why + ". This report is of the members at the map's addresses"});
  std::set<std::pair<MemberNumber, MemberNumber>> mistakes;
  for (const MemberSurvey& member : in.survey.members) {
    std::optional<std::string> why;
    for (const auto& [name, daemon] : member.report().daemons()) {
      if (!why) why = daemon->displaced;
      for (const DaemonReport::Misrouting& mistake : daemon->misrouted)
        mistakes.emplace(mistake.meant, mistake.answered);
    }
    const bool is_explained =
        member.gossip().cannot_reach_itself && in.has_found(check_translated_addresses);
    if (why && !is_explained) in.add({{member.member}, *why});
  }
  for (const auto& [meant, answered] : mistakes)
    in.add({{meant, answered},
            "the address of " + members_text({meant}) + " leads to " + members_text({answered}),
            "correct the host name, or run kv-member endpoint"});
}

}  // namespace kv
