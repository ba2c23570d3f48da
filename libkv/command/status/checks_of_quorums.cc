// The checks for quorums that are missing: of replicas, of voters, and of hosts.
#include <algorithm>
#include <map>

#include "libkv/base/contains.h"
#include "libkv/base/planted.h"
#include "libkv/command/status/availability.h"
#include "libkv/command/status/checks.h"
#include "libkv/command/status/impairments.h"
#include "libkv/command/status/known_losses.h"
#include "libkv/command/status/remedies.h"
#include "libkv/command/status/reported_map.h"
#include "libkv/ring/shortage.h"

namespace kv {

namespace {

std::string joined_names(const std::set<std::string>& names) {
  constexpr size_t kShownMax = 8;
  std::string text;
  size_t shown = 0;
  for (const std::string& name : names) {
    if (shown++ == kShownMax)
      return text + " and " + std::to_string(names.size() - kShownMax) + " more";
    text.append(text.empty() ? "" : ", ").append(name);
  }
  return text;
}

/// Returns nothing if all keyspaces are affected.
std::string keyspaces_text(const ClusterSurvey& survey, const Outage& outage) {
  const bool is_all = outage.keyspaces.size() == elements_at(survey.ring, {"keyspaces"}).size();
  return is_all ? "" : ", in keyspace " + joined_names(outage.keyspaces);
}

std::string outage_text(const ClusterSurvey& survey, const Outage& outage) {
  std::string text = "reads fail in " + std::to_string(outage.reads.size()) + " and writes in " +
                     std::to_string(outage.writes.size()) + " of " +
                     shown_at(survey.ring, {"partitions"}) + " partitions";
  text += keyspaces_text(survey, outage);
  if (outage.some_cp_reads) text += ", and so do reads of the cp keys that a full disk has missed";
  return text;
}

std::string counted_partitions(const std::set<uint64_t>& partitions) {
  return std::to_string(partitions.size()) +
         " partitions: " + partitions_text({partitions.begin(), partitions.end()});
}

bool has_several_dcs(const ClusterSurvey& survey) {
  return std::ranges::any_of(survey.members, [&survey](const MemberSurvey& member) {
    return dc_of(survey, member.member) != dc_of(survey, survey.members.front().member);
  });
}

/// A member that does not answer may have stopped a moment ago, whatever the others have heard.
bool surely_votes(const ClusterSurvey& survey, MemberNumber number) {
  return surveyed(survey, number).gossip().voter == true && !is_declared_dead(survey, number);
}

/// Returns true if a kv-node has failed to drop damaged blocks, so that accepting their loss would
/// not help.
bool cannot_drop_lost_blocks(const ClusterSurvey& survey, const KnownLosses& losses) {
  for (const MemberSurvey& member : survey.members)
    for (const PartitionKey& key : member.node().copies_not_mended)
      if (losses.blocks.contains(key)) return true;
  return false;
}

}  // namespace

void check_outages(Inspection& in) {
  const bool names_dc = has_several_dcs(in.survey);
  for (const auto& [dc, outage] : in.outages) {
    if (outage.count() == 0) continue;
    Finding finding{.severity = Severity::failing, .is_trouble = false, .dc = dc};
    finding.partitions = outage.reads;
    finding.partitions.insert(outage.writes.begin(), outage.writes.end());
    const std::string where = names_dc ? "for the clients of data centre " + dc + ", " : "";
    if (in.stopped == 0) {
      finding.evidence = where + outage_text(in.survey, outage);
    } else {
      finding.evidence = where + "without " + members_text({in.stopped}) +
                         " reads or writes fail in " + counted_partitions(finding.partitions) +
                         keyspaces_text(in.survey, outage);
      if (names_dc) finding.cure = "--allow-outage " + dc + " accepts that";
    }
    in.add(std::move(finding));
  }
}

void check_sole_copies(Inspection& in) {
  const std::set<uint64_t> partitions = sole_copies(in.survey, in.stopped);
  if (partitions.empty()) return;
  in.add({.members = {in.stopped},
          .evidence = "while others refill, " + members_text({in.stopped}) +
                      " may have the only copy of a put in " + counted_partitions(partitions),
          .cure = "run kv-wait --settled first",
          .partitions = partitions});
}

/// Explains the findings before it.
void check_uncounted_members(Inspection& in) {
  if (!in.has_found(check_outages) && !in.has_found(check_sole_copies)) return;
  for (const MemberSurvey* member : in.living())
    if (member->member != in.stopped && !member->status && !is_elsewhere(in.survey, *member) &&
        is_heard(in.survey, member->member, "kv-node"))
      in.add(
          {{member->member},
           "the copies of " + members_text({member->member}) + " do not count, as they may refill",
           "start its kv-coordinator to find out",
           "",
           Severity::notice});
  for (const MemberSurvey* member : in.living())
    if (member->member != in.stopped &&
        contains(stopped_daemons(in.survey, *member), std::string_view("kv-node")))
      in.add({{member->member},
              members_text({member->member}) + "'s kv-node is down",
              "start it first",
              "",
              Severity::notice});
  for (const MemberNumber lossy : lossy_without(in.survey, in.stopped))
    in.add({{lossy},
            members_text({lossy}) + " does not count, because it loses packets",
            "see kv-status",
            "",
            Severity::notice});
}

/// Without a majority no restart is confirmed, so restarted members serve no strict or cp request.
void check_lost_majority(Inspection& in) {
  std::vector<MemberNumber> absent = voters_of(in.survey);
  const size_t voters = absent.size();
  const bool may_vote =
      std::erase(absent, in.stopped) > 0 && !is_declared_dead(in.survey, in.stopped) &&
      (surely_votes(in.survey, in.stopped) || is_heard(in.survey, in.stopped, "kv-gossip"));
  const size_t left =
      std::erase_if(absent, [&in](MemberNumber voter) { return surely_votes(in.survey, voter); });
  if (!may_vote || 2 * left > voters || KV_PLANTED(stop_the_voters_majority)) return;
  // With fewer than three voters, the member could otherwise never be stopped.
  const bool is_avoidable = voters >= 3;
  in.add({absent,
          "without " + members_text({in.stopped}) + " the voters have no majority (" +
              std::to_string(left) + " of " + std::to_string(voters) +
              "), so members and keyspaces cannot change, and a member that restarts serves no "
              "strict or cp request",
          is_avoidable ? "first bring back member " + listed(absent) : "start it again soon", "",
          is_avoidable ? Severity::degraded : Severity::notice});
}

/// A voter that is away, or whose store has failed, may vote again. One with a new store may not,
/// until a majority of the others has agreed to that.
void check_lost_voters(Inspection& in) {
  const size_t voters = voters_of(in.survey).size();
  const std::vector<MemberNumber> barred = barred_voters(in.survey);
  if (barred.empty() || 2 * barred.size() < voters || in.has_found(check_changed_address)) return;
  in.add({barred,
          "only " + std::to_string(voters - barred.size()) + " of " + std::to_string(voters) +
              " voters may vote, as " + members_text(barred) +
              (barred.size() == 1 ? " has lost its" : " have lost their") +
              " votes, so members and keyspaces cannot change, and no start is confirmed",
          "use kv-recover, and expect to lose the writes that only the lost disks had",
          in.own_recipe()});
}

void check_absent_voters(Inspection& in) {
  std::vector<MemberNumber> absent = voters_of(in.survey);
  const size_t present = std::erase_if(absent, [&in](MemberNumber voter) {
    return !is_declared_dead(in.survey, voter) &&
           !contains(stopped_daemons(in.survey, surveyed(in.survey, voter)),
                     std::string_view("kv-gossip"));
  });
  if (absent.empty() || absent.size() < present || in.has_found(check_lost_voters)) return;
  in.add({absent,
          "the voters have no majority without member " + listed(absent) +
              ", so members and keyspaces cannot change",
          "start them, or, if they are lost, use kv-recover, and expect to lose the writes that "
          "only they had stored"});
}

void check_unconfirmed_starts(Inspection& in) {
  std::vector<MemberNumber> members;
  for (const MemberSurvey* member : in.living())
    if (member->node().verdict_is_overdue && member->report().epoch != 0U &&
        !member->node().displaced && !is_ignored(in.survey, member->member))
      members.push_back(member->member);
  if (members.empty() || in.has_found(check_split)) return;
  const auto running = std::ranges::count_if(
      in.survey.members, [](const MemberSurvey& member) { return member.gossip().voter == true; });
  const std::string vouch = "kv-member vouch " + std::to_string(members.front());
  in.add({members,
          members_text(members) + (members.size() == 1 ? " counts" : " count") +
              " for no strict or cp request, as no majority of the voters has judged " +
              (members.size() == 1 ? "its start" : "their starts"),
          "start them, or, if they are lost, " + vouch,
          2 * static_cast<size_t>(running) > voters_of(in.survey).size()
              ? "kv-wait --settled"
              : vouch + ", if the voters cannot judge its start"});
}

void check_lost_data(Inspection& in) {
  const KnownLosses losses = known_losses(in.survey);
  const std::string effect =
      std::string(": acknowledged writes may be missing, and no backup is complete") +
      (losses.stops_requests ? "; strict reads and cp requests fail there" : "");
  const std::string cure =
      std::string(losses.holders.empty() ? "" : "put back any data directory that still exists, ") +
      "run kv-member accept-loss, and then restore the keys from an earlier backup";
  for (const std::string& loss : describe(losses, in.survey))
    in.add(
        {{losses.holders.begin(), losses.holders.end()},
         loss + effect,
         cure,
         cannot_drop_lost_blocks(in.survey, losses) ? in.own_recipe() : "kv-member accept-loss"});
}

/// The keyspaces that lack the same hosts share a finding.
void check_shortages(Inspection& in) {
  std::vector<MemberInfo> members = members_of_report(in.survey.ring);
  std::erase_if(members, [](const MemberInfo& each) { return each.state != MemberState::active; });
  std::map<std::pair<std::string, size_t>, std::set<std::string>> by_lack;
  for (const Report& keyspace : elements_at(in.survey.ring, {"keyspaces"}))
    for (const Shortage& shortage : shortages(placement_of_report(keyspace), members))
      by_lack[{shortage.dc, shortage.hosts}].insert(text_at(keyspace, {"name"}));
  const std::string spare = by_lack.empty() ? "" : remedy_by_spare_member(in.survey);
  for (const auto& [lack, keyspaces] : by_lack) {
    const auto& [dc, hosts] = lack;
    const bool is_one = keyspaces.size() == 1;
    Finding finding{.cure = "kv-member add", .next = spare, .dc = dc};
    finding.evidence = (is_one ? "keyspace " : "keyspaces ") + joined_names(keyspaces) +
                       (is_one ? " needs " : " need ") + std::to_string(hosts) +
                       (hosts == 1 ? " more host" : " more hosts") +
                       (dc.empty() ? "" : " in " + dc) + ", so " + (is_one ? "its" : "their") +
                       " missing copies cannot be made";
    if (!spare.empty()) {
      finding.cure = spare + ", or kv-member add";
    } else {
      finding.next = dc.empty() ? remedy_by_new_member() : recipe("A data centre is lost");
      const std::string fewer = remedy_by_fewer_replicas(in.survey, *keyspaces.begin());
      if (!fewer.empty()) finding.cure += ", or give them up with " + fewer;
      if (!fewer.empty()) finding.next += ", or, if there is no spare host, " + fewer;
    }
    in.add(std::move(finding));
  }
}

}  // namespace kv
