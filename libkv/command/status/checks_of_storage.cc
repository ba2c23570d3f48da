// The checks for disks that are full, have failed, or have damaged data.
#include <algorithm>

#include "libkv/command/status/checks.h"
#include "libkv/command/status/remedies.h"
#include "libkv/command/status/space.h"

namespace kv {

namespace {

std::string counted(uint64_t count, const char* what) {
  return std::to_string(count) + " " + what + (count == 1 ? "" : "s");
}

std::string node_name(const MemberSurvey& member) {
  return members_text({member.member}) + "'s kv-node";
}

std::string advice_for_full_disk(const ClusterSurvey& survey, const MemberSurvey& member) {
  const std::string remedy = remedy_for_full_disk(survey, member.member);
  const std::string name = members_text({member.member});
  return on_its_host(survey, member.member) +
         (member.node().disk_is_full
              ? "df -h, as the disk of " + name + " is full"
              : "df -h, df -i and quota, as the writes of " + name + " find no disk space") +
         "; then " + recipe("A disk is full") +
         (remedy.empty() ? "" : ", or, if no space can be freed, " + remedy);
}

enum class FullMember : uint8_t { stays, leaves_after_refill, leaves };

void add_full_disks(Inspection& in, FullMember wanted) {
  for (const MemberSurvey* member : in.living()) {
    const NodeReport& node = member->node();
    const bool leaves = text_at(mapped_row(in.survey, member->member), {"state"}) == "leaving";
    const FullMember kind = !leaves               ? FullMember::stays
                            : node.refilling > 0U ? FullMember::leaves_after_refill
                                                  : FullMember::leaves;
    if (kind != wanted || !has_full_disk(in.survey, member->member)) continue;
    const std::string remedy = remedy_for_full_disk(in.survey, member->member);
    in.add({{member->member},
            node_name(*member) + (node.storage_refusing.empty()
                                      ? " takes deletes only: its disk is full"
                                      : " takes no writes: " + node.storage_refusing),
            "free space there" + (remedy.empty() ? "" : ", or, if none can be freed, " + remedy) +
                (leaves && node.copies_refilling.empty() ? ", or wait until it has left" : ""),
            advice_for_full_disk(in.survey, *member)});
  }
}

}  // namespace

void check_full_disks(Inspection& in) {
  add_full_disks(in, FullMember::stays);
}

void check_full_refills(Inspection& in) {
  add_full_disks(in, FullMember::leaves_after_refill);
}

void check_full_leavers(Inspection& in) {
  add_full_disks(in, FullMember::leaves);
}

void check_unstored_votes(Inspection& in) {
  const bool is_any_away = std::ranges::any_of(
      in.living(), [&in](const MemberSurvey* member) { return is_away(in.survey, *member); });
  for (const MemberSurvey* member : in.living()) {
    const GossipReport& gossip = member->gossip();
    if (!gossip.store_failed) continue;
    const std::string name = members_text({member->member}) + "'s kv-gossip";
    std::string next =
        gossip.store_is_retried
            ? on_its_host(in.survey, member->member) + "df -h; and check the open files of " + name
            : daemon_command("restart", in.survey, member->member, {"kv-gossip"});
    // The advice for a full disk comes next, and cures this, too.
    if (has_full_disk(in.survey, member->member) && !is_any_away)
      next = advice_for_full_disk(in.survey, *member);
    in.add({{member->member},
            name + " cannot store its votes, and " +
                (gossip.store_is_retried ? "keeps trying: "
                                         : "votes no more until it is restarted: ") +
                gossip.store_error.value_or("see metadata_failed in its log"),
            "",
            std::move(next)});
  }
}

void check_failed_logs(Inspection& in) {
  for (const MemberSurvey* member : in.living())
    if (member->node().log_failed)
      in.add({{member->member},
              node_name(*member) +
                  " could not write or sync its log, and takes no writes until it is restarted",
              "check its disk first",
              daemon_command("restart", in.survey, member->member, {"kv-node"})});
}

void check_refused_writes(Inspection& in) {
  for (const MemberSurvey* member : in.living())
    if (const NodeReport& node = member->node(); !node.storage_refusing.empty() &&
                                                 !node.log_failed &&
                                                 !has_full_disk(in.survey, member->member))
      in.add({{member->member}, node_name(*member) + " takes no writes: " + node.storage_refusing});
}

void check_unrepaired_damage(Inspection& in) {
  for (const MemberSurvey* member : in.living())
    if (!member->node().copies_not_mended.empty())
      in.add({{member->member},
              node_name(*member) + " has damage that it cannot repair by itself",
              "set its directory aside, and let it refill",
              in.own_recipe()});
}

void check_damage(Inspection& in) {
  for (const MemberSurvey* member : in.living()) {
    const NodeReport& node = member->node();
    std::string text;
    const auto add = [&text](ReportedNumber count, const char* before, const char* what,
                             const char* after) {
      if (count.value_or(0) == 0) return;
      text.append(text.empty() ? " " : ", and ").append(before);
      text.append(counted(count.value_or(0), what)).append(after);
    };
    // Once it has refilled, the damage of its start is history.
    if (!node.copies_damaged || node.refilling != 0U)
      add(node.storage_damaged_at_open, "found damage when it started, in ", "place", "");
    add(node.trees_unreadable, "has ", "partition", " with unreadable blocks");
    add(node.hints_unreadable, "has ", "undecodable hint", "");
    if (!text.empty() && node.copies_not_mended.empty())
      in.add({{member->member}, node_name(*member) + text, "its log has the cause"});
  }
}

void check_size_limits(Inspection& in) {
  for (const auto& [keyspace, use] : size_limit_uses(in.survey))
    if (!use.full.empty())
      in.add({use.full,
              "keyspace " + keyspace + " has reached its size limit at member " + listed(use.full) +
                  ", so writes that add data are refused",
              "", "kv-keyspace show " + keyspace + ", and " + in.own_recipe()});
}

}  // namespace kv
