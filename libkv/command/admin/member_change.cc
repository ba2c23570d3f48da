#include "libkv/command/admin/member_change.h"

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "libkv/base/contains.h"
#include "libkv/cli/setting_text.h"
#include "libkv/cli/units.h"
#include "libkv/command/admin/ask_gossip.h"
#include "libkv/command/report_path.h"
#include "libkv/command/status/cluster_status.h"
#include "libkv/command/text_table.h"
#include "libkv/ring/map_change.h"
#include "libkv/ring/member_checks.h"

namespace kv {

namespace {

using Action = MemberChange::Action;

constexpr std::array kActions = {
    std::pair("add", Action::add),         std::pair("remove", Action::remove),
    std::pair("replace", Action::replace), std::pair("weight", Action::weight),
    std::pair("dead", Action::dead),       std::pair("standby", Action::standby),
    std::pair("active", Action::active),   std::pair("undo", Action::undo),
    std::pair("label", Action::label),     std::pair("endpoint", Action::endpoint),
    std::pair("pause", Action::pause),     std::pair("resume", Action::resume),
};

std::unexpected<Error> refusal(std::string what) {
  return fail(ErrorKind::invalid, std::move(what));
}

Result<MemberNumber> member_of(const std::string& text) {
  const Result<uint64_t> number = parse_number(text);
  if (!number || *number < 1 || *number > UINT16_MAX)
    return refusal(text + " is not a member's number, from 1 to 65535");
  return static_cast<MemberNumber>(*number);
}

Status parse_weight(const std::string& text, MemberChange* change) {
  const size_t equals = text.find('=');
  const Result<uint64_t> weight =
      parse_number(equals == std::string::npos ? "" : text.substr(equals + 1));
  if (!weight || *weight > kWeightMax)
    return refusal(text + " is not MEMBER=WEIGHT with a WEIGHT up to " +
                   std::to_string(kWeightMax));
  KV_ASSIGN(change->member, member_of(text.substr(0, equals)));
  change->weight = static_cast<uint32_t>(*weight);
  return {};
}

constexpr const char* kLabelUsage = "label needs a MEMBER, and dc=NAME, rack=NAME or host=NAME";

bool is_number(const std::string& word) {
  return parse_number(word).has_value();
}

/// `words`: the members, then `dc=`, `rack=` or `host=`.
Status parse_labels(const std::vector<std::string>& words, MemberChange* change) {
  KV_ASSIGN(change->member, member_of(words[1]));
  size_t first = 2;
  for (; first < words.size() && is_number(words[first]); ++first) {
    KV_ASSIGN(const MemberNumber other, member_of(words[first]));
    change->also.push_back(other);
  }
  if (first == words.size()) return refusal(kLabelUsage);
  for (size_t i = first; i < words.size(); ++i) {
    const size_t equals = words[i].find('=');
    const std::string name = words[i].substr(0, equals);
    std::string* label = name == "dc"     ? &change->labels.dc
                         : name == "rack" ? &change->labels.rack
                         : name == "host" ? &change->labels.host
                                          : nullptr;
    if (equals == std::string::npos || equals + 1 == words[i].size() || label == nullptr)
      return refusal(words[i] + " is not dc=NAME, rack=NAME or host=NAME");
    *label = words[i].substr(equals + 1);
    if (!is_label_text(*label))
      return refusal(words[i] +
                     " cannot be written in kv.toml: a label has only letters, digits, "
                     "'_', '-' and '.'");
  }
  return {};
}

/// The slots that each member has, or is to have once its moves are over.
std::map<MemberNumber, size_t> slots_of(const ClusterMap& map) {
  std::map<MemberNumber, size_t> slots;
  for (const Placement& placement : map.placements)
    for (const PartitionRow& row : placement.table)
      for (const Slot& slot : row.slots) ++slots[slot.successor != 0 ? slot.successor : slot.owner];
  return slots;
}

/// `words`: the action, then the members or `dc=NAME`.
Status parse_several(const std::vector<std::string>& words, MemberChange* change) {
  if (words.size() == 2 && words[1].starts_with("dc=") && words[1] != "dc=") {
    change->of_dc = words[1].substr(3);
    return {};
  }
  if (const Result<MemberNumber> first = member_of(words[1]); !first)
    return refusal(first.error().what + ": give numbers with spaces between them, or dc=NAME");
  KV_ASSIGN(change->member, member_of(words[1]));
  for (size_t i = 2; i < words.size(); ++i) {
    KV_ASSIGN(const MemberNumber other, member_of(words[i]));
    if (!contains(change->members(), other)) change->also.push_back(other);
  }
  return {};
}

/// Gives all members of the change the state, with one map.
Result<ClusterMap> with_states(const MemberChange& change, MemberState state, const char* verb,
                               const ClusterMap& map) {
  ClusterMap next = map;
  for (const MemberNumber member : change.members()) {
    next.epoch = map.epoch;
    KV_ASSIGN(next, with_state(next, member, state));
  }
  if (!change.also.empty()) next.reason = members_text(change.members()) + verb;
  return next;
}

/// Two changes in one.
Result<ClusterMap> replace(const MemberChange& change, const ClusterMap& map) {
  KV_ASSIGN(ClusterMap joined, with_member(map, *change.newcomer));
  joined.epoch = map.epoch;
  KV_ASSIGN(ClusterMap next, with_state(joined, change.member, MemberState::leaving));
  next.reason = "member " + std::to_string(change.newcomer->number) + " replaces member " +
                std::to_string(change.member);
  return next;
}

}  // namespace

std::vector<MemberNumber> MemberChange::members() const {
  std::vector<MemberNumber> all = also;
  all.insert(all.begin(), member);
  return all;
}

Status list_members_of_dc(const ClusterMap& map, MemberChange* change) {
  if (change->of_dc.empty()) return {};
  const bool undoes = change->action == Action::undo;
  for (const MemberInfo& member : map.members)
    if (member.labels.dc == change->of_dc && member.state != MemberState::dead &&
        (!undoes || member.state == MemberState::leaving))
      change->also.push_back(member.number);
  if (change->also.empty())
    return refusal("data centre " + change->of_dc + " has no member" +
                   (undoes ? " that is leaving" : "") + ": kv-member list shows them");
  change->member = change->also.front();
  change->also.erase(change->also.begin());
  change->of_dc.clear();
  return {};
}

Result<MemberNumber> parse_member_number(const std::string& text) {
  return member_of(text);
}

Result<MemberChange> parse_member_change(const std::vector<std::string>& words) {
  if (words.empty()) return refusal("an ACTION is needed");
  const auto* action = std::find_if(kActions.begin(), kActions.end(),
                                    [&](const auto& each) { return each.first == words[0]; });
  if (action == kActions.end())
    return refusal("there is no action " + words[0] +
                   ": list, add, remove, replace, weight, dead, standby, active, undo, label, "
                   "endpoint, pause, resume, accept-loss, vouch or downgrade");
  const bool is_alone = action->second == Action::pause || action->second == Action::resume;
  const bool is_label = action->second == Action::label;
  if (is_label && words.size() < 3) return refusal(kLabelUsage);
  if (is_alone && words.size() != 1)
    return refusal(words[0] + " takes no argument, because it applies to all members");
  if (!is_alone && words.size() < 2) return refusal(words[0] + " needs a MEMBER");
  const bool takes_several = contains(
      std::array{Action::remove, Action::standby, Action::active, Action::undo}, action->second);
  if (!is_alone && !is_label && !takes_several && words.size() > 2)
    return refusal(words[0] + " takes only one member");
  MemberChange change;
  change.action = action->second;
  if (change.action == Action::weight) {
    KV_TRY(parse_weight(words[1], &change));
  } else if (is_label) {
    KV_TRY(parse_labels(words, &change));
  } else if (takes_several) {
    KV_TRY(parse_several(words, &change));
  } else if (is_alone) {
    return change;
  } else if (change.action == Action::add || change.action == Action::replace ||
             change.action == Action::endpoint) {
    KV_ASSIGN(const auto parsed, parse_member(words[1]));
    change.member = parsed.first;
    change.endpoint = parsed.second;
  } else {
    KV_ASSIGN(change.member, member_of(words[1]));
  }
  return change;
}

namespace {

/// Returns true if `member` owns a copy of a partition that has another copy on the host that
/// `labels` name.
bool has_copies_beside(const ClusterMap& map, MemberNumber member, const Labels& labels) {
  const auto is_there = [&](const Slot& slot) {
    const MemberInfo* owner = map.member(slot.owner);
    return slot.owner != member && owner != nullptr && share_host(owner->labels, labels);
  };
  return std::ranges::any_of(map.placements, [&](const Placement& placement) {
    return std::ranges::any_of(placement.table, [&](const PartitionRow& row) {
      const bool owns = std::ranges::any_of(
          row.slots, [member](const Slot& slot) { return slot.owner == member; });
      return owns && std::ranges::any_of(row.slots, is_there);
    });
  });
}

Status refuse_to_part(const Labels& host, const std::string& others, const std::string& all,
                      const std::string& dc) {
  return refusal("host " + host.host + " has member " + others +
                 " as well, and is in one data centre. Label all at once: kv-member label " + all +
                 " dc=" + dc + "; or name the other host, too: host=NAME");
}

/// Refuses to part the members of one host: a host's name counts within its data centre, and two
/// copies of a key could come to the same machine.
Status check_hosts_stay_whole(const std::vector<MemberNumber>& changed, const Labels& labels,
                              const ClusterMap& map) {
  if (!labels.host.empty()) return {};  // The admin says where it stands.
  for (const MemberNumber number : changed) {
    const MemberInfo* member = map.member(number);
    if (member == nullptr) continue;
    Labels wanted = member->labels;
    wanted.update(labels);
    std::string all = std::to_string(number), others;
    for (const MemberInfo& other : map.members) {
      const bool is_parted =
          share_host(member->labels, other.labels) && !share_host(wanted, other.labels);
      if (!is_parted || contains(changed, other.number)) continue;
      all += " " + std::to_string(other.number);
      others += (others.empty() ? "" : ", ") + std::to_string(other.number);
    }
    if (!others.empty()) return refuse_to_part(member->labels, others, all, labels.dc);
  }
  return {};
}

/// Two copies on one host are never allowed, not even until they have moved.
Result<ClusterMap> label_one(MemberNumber number, const Labels& labels, const ClusterMap& map) {
  Result<ClusterMap> next = with_labels(map, number, labels);
  if (next || map.member(number) == nullptr) return next;
  Labels wanted = map.member(number)->labels;
  wanted.update(labels);
  if (!has_copies_beside(map, number, wanted)) return next;
  const std::string member = std::to_string(number);
  return refusal("member " + member + " has replicas of the same keys as host " + wanted.host +
                 ": first run kv-member standby " + member +
                 " --wait, then change the label, and then run kv-member active " + member);
}

Result<ClusterMap> label(const MemberChange& change, const ClusterMap& map) {
  const std::vector<MemberNumber> changed = change.members();
  KV_TRY(check_hosts_stay_whole(changed, change.labels, map));
  ClusterMap next = map;
  for (const MemberNumber member : changed) {
    next.epoch = map.epoch;
    KV_ASSIGN(next, label_one(member, change.labels, next));
  }
  if (changed.size() > 1) next.reason = "members " + listed(changed) + " have other labels";
  return next;
}

}  // namespace

Result<ClusterMap> apply(const MemberChange& change, const ClusterMap& map) {
  switch (change.action) {
    case Action::add:
      return with_member(map, *change.newcomer);
    case Action::replace:
      return replace(change, map);
    case Action::remove:
      return with_states(change, MemberState::leaving, " leave", map);
    case Action::weight:
      return with_weight(map, change.member, change.weight);
    case Action::dead:
      return change.accepts_loss ? with_state(map, change.member, MemberState::dead)
                                 : with_death_and_losses(map, change.member);
    case Action::standby:
      return with_states(change, MemberState::standby, " stand by", map);
    case Action::active:
    case Action::undo:
      return with_states(change, MemberState::active, " take their shares", map);
    case Action::label:
      return label(change, map);
    case Action::endpoint:
      return with_endpoints(map, *change.newcomer);
    case Action::pause:
    case Action::resume:
      return with_moves_paused(map, change.action == Action::pause);
  }
  return refusal("no such action");
}

std::string few_replicas_warning(const ClusterMap& map) {
  constexpr size_t kReplicasMin = 7;
  const Result<MovePlan> plan = plan_moves(without_unused_placements(map));
  if (!plan) return "";
  for (const auto& [number, replicas] : plan->slots) {
    const MemberInfo* member = map.member(number);
    if (member != nullptr && member->state == MemberState::active && member->weight > 0 &&
        replicas < std::min<size_t>(kReplicasMin, map.partitions()))
      return "member " + std::to_string(number) + " would hold fewer than " +
             std::to_string(kReplicasMin) +
             " replicas, so the load may be uneven; to grow further, move to a cluster with more "
             "than " +
             std::to_string(map.partitions()) + " partitions";
  }
  return "";
}

Result<Report> plan_report(const ClusterMap& present, const ClusterMap& next,
                           const std::optional<CopySize>& copy) {
  KV_ASSIGN(const MovePlan plan, plan_moves(without_unused_placements(next)));
  std::map<MemberNumber, size_t> before = slots_of(without_unused_placements(present));
  size_t slots = 0, received = 0;
  Report members = Report::array();
  for (const auto& [member, after] : plan.slots) {
    slots += after;
    received = std::max(received, after - std::min(after, before[member]));
    members.append(Report::object()
                       .set("member", member)
                       .set("slots", before[member])
                       .set("slots_after", after));
  }
  Report warnings = Report::array();
  for (const std::string& warning : plan.warnings) warnings.append(warning);
  const auto active = [](const ClusterMap& map) {
    return std::ranges::count(map.members, MemberState::active, &MemberInfo::state);
  };
  if (const std::string few = active(next) > active(present) ? few_replicas_warning(next) : "";
      !few.empty())
    warnings.append(few);
  Report report = Report::object();
  report.set("epoch", present.epoch).set("change", next.reason);
  report.set("slots", slots).set("slots_moved", plan.slots_moved);
  report.set("bytes_moved", copy ? Report(copy->bytes * plan.slots_moved) : Report());
  const bool is_known = copy && plan.slots_moved > 0;
  report.set("seconds", is_known ? Report(time_to_receive(received, *copy) / 1s) : Report());
  return report.set("warnings", std::move(warnings)).set("members", std::move(members));
}

std::string plan_text(const Report& plan) {
  std::string text = text_at(plan, {"change"}) + ": " + shown_at(plan, {"slots_moved"}) + " of " +
                     shown_at(plan, {"slots"}) + " copies of partitions move";
  if (const uint64_t bytes = number_at(plan, {"bytes_moved"}); bytes > 0)
    text += ", about " + size_text(bytes) + " in " +
            rough_time(std::chrono::seconds(number_at(plan, {"seconds"})));
  TextTable table({"MEMBER", "COPIES", "AFTER"});
  for (const Report& member : plan.find("members")->elements())
    table.add({shown_at(member, {"member"}), shown_at(member, {"slots"}),
               shown_at(member, {"slots_after"})});
  text += "\n" + table.text();
  for (const Report& warning : plan.find("warnings")->elements())
    text += "note: " + std::string(warning.as_text().value_or("")) + "\n";
  return text;
}

}  // namespace kv
