#include "libkv/command/backup/restore_plan.h"

#include <algorithm>

#include "libkv/base/contains.h"
#include "libkv/cli/message.h"
#include "libkv/cli/units.h"
#include "libkv/ring/raise_copies.h"

namespace kv {

namespace {

WantedKeyspace settings_in(const ClusterMap& map, const std::string& name) {
  const Keyspace& keyspace = *map.keyspace(name);
  const Placement placement = final_placement(*map.placement(keyspace.placement));
  WantedKeyspace wanted{.name = name,
                        .n = placement.n,
                        .ttl = keyspace.ttl,
                        .kind = keyspace.kind,
                        .counts = placement.counts,
                        .groups = keyspace.groups};
  wanted.n_origin = placement.n_origin;
  if (keyspace.kind == KeyspaceKind::cp) return wanted;
  const auto number_of = [](const QuorumSetting& setting) {
    return setting.by_dc ? static_cast<uint8_t>(*setting.by_dc) : setting.number;
  };
  wanted.r = number_of(keyspace.wanted_r());
  wanted.w = number_of(keyspace.wanted_w());
  wanted.strict = keyspace.strict;
  wanted.last_write_wins = keyspace.last_write_wins;
  return wanted;
}

bool is_quorum_name(uint64_t replicas) {
  return replicas >= static_cast<uint8_t>(Quorum::each);
}

/// A majority stays one, and R + W stays above N if it was.
WantedKeyspace with_copies(WantedKeyspace wanted, uint64_t n) {
  const uint64_t before = std::exchange(*wanted.n, n);
  if (!wanted.r || !wanted.w || n == before) return wanted;
  const bool overlapped = *wanted.r + *wanted.w > before;
  for (uint64_t* replicas : {&*wanted.r, &*wanted.w})
    if (!is_quorum_name(*replicas))
      *replicas = *replicas == before / 2 + 1 ? n / 2 + 1 : std::min(*replicas, n);
  if (overlapped && *wanted.r + *wanted.w <= n) wanted.w = n + 1 - *wanted.r;
  return wanted;
}

std::string kind_text(const WantedKeyspace& wanted) {
  if (wanted.kind == KeyspaceKind::cp) return "cp";
  return wanted.last_write_wins ? "lww" : "ap";
}

std::string copies_text(const WantedKeyspace& wanted) {
  std::string text = "N=" + std::to_string(*wanted.n);
  for (const DataCentreCount& count : wanted.counts)
    text += " " + count.dc + "=" + std::to_string(count.copies);
  return text;
}

std::string groups_text(const KeyGroups& groups) {
  if (!groups.any()) return "no key groups";
  return "groups by '" + printable(groups.separator) + "'" +
         (groups.fields > 1 ? " with " + std::to_string(groups.fields) + " fields" : "");
}

/// Names every setting, so equal texts are equal settings.
std::string keyspace_settings_text(const WantedKeyspace& wanted) {
  const auto replicas_text = [](uint64_t replicas) {
    return is_quorum_name(replicas) ? to_string(static_cast<Quorum>(replicas))
                                    : std::to_string(replicas);
  };
  std::string text = kind_text(wanted) + ", " + copies_text(wanted);
  if (wanted.r) text += ", R=" + replicas_text(*wanted.r) + ", W=" + replicas_text(*wanted.w);
  if (wanted.strict) text += ", strict";
  if (wanted.groups.any()) text += ", " + groups_text(wanted.groups);
  return wanted.ttl > Duration::zero() ? text + ", ttl " + format_duration(wanted.ttl) : text;
}

/// Gives up the counts by data centre, and then copies, until the cluster has enough hosts. An N
/// that nobody has chosen follows the hosts of this cluster, and so does one that had to be
/// lowered.
Result<WantedKeyspace> fit_to_hosts(const WantedKeyspace& saved, ClusterMap present) {
  std::erase_if(present.keyspaces, [&](const Keyspace& each) { return each.name == saved.name; });
  const bool follows_hosts = saved.n_origin == NOrigin::automatic;
  for (WantedKeyspace wanted = follows_hosts ? with_copies(saved, kDefaultN) : saved;;) {
    const Result<ClusterMap> made = with_keyspace(present, wanted);
    if (made) return wanted;
    if (wanted.n == 1u && wanted.counts.empty()) return fail(made.error());
    if (wanted.counts.empty()) {
      wanted = with_copies(saved, *wanted.n - 1);
      wanted.n_origin = NOrigin::automatic;
    }
    wanted.counts.clear();
  }
}

}  // namespace

Result<KeyspaceStep> plan_keyspace(const ClusterMap& saved_map, const std::string& name,
                                   const ClusterMap& present, bool is_empty) {
  using Action = KeyspaceStep::Action;
  const WantedKeyspace saved = settings_in(saved_map, name);
  KeyspaceStep step;
  std::optional<WantedKeyspace> there;
  if (present.keyspace(name) != nullptr) there = settings_in(present, name);
  if (there && !is_empty) {
    if (kind_text(*there) != kind_text(saved))
      return fail(ErrorKind::invalid,
                  "keyspace " + name +
                      (present.keyspace(name)->is_protected ? " is protected, and is "
                                                            : " has keys, and is ") +
                      kind_text(*there) + ", but the backup's is " + kind_text(saved) +
                      ": drop it first");
    step.wanted = with_copies(saved, *there->n);
    step.wanted.counts = there->counts;
    step.wanted.groups = there->groups;
    step.action = Action::alter;
    step.change = {.r = step.wanted.r, .w = step.wanted.w, .ttl = step.wanted.ttl};
    if (saved.kind == KeyspaceKind::ap) step.change.strict = step.wanted.strict;
  } else {
    KV_ASSIGN(step.wanted, fit_to_hosts(saved, present));
    step.action = there ? Action::replace : Action::create;
  }
  const std::string settings = keyspace_settings_text(step.wanted);
  // An empty keyspace is not kept if its N would rise by itself, against the backup's choice.
  const bool would_rise = is_empty && there && there->n_origin == NOrigin::automatic &&
                          step.wanted.n_origin == NOrigin::chosen && *there->n < kDefaultN;
  if (there && keyspace_settings_text(*there) == settings && !would_rise)
    step.action = Action::keep;
  constexpr const char* kVerbs[] = {"is created", "is empty, and is created anew", "is changed",
                                    "exists"};
  step.text =
      "keyspace " + name + " " + kVerbs[static_cast<size_t>(step.action)] + " (" + settings + ")";
  if (copies_text(step.wanted) != copies_text(saved))
    step.text +=
        "; the backup has " + copies_text(saved) +
        ((there && !is_empty) || step.wanted.n > saved.n ? "" : ", for which hosts are lacking");
  if (step.wanted.groups != saved.groups)
    step.text +=
        "; the backup has " + groups_text(saved.groups) + ": drop the keyspace to get that";
  return step;
}

ClientSteps plan_clients(const ClusterMap& saved, const ClusterMap& present) {
  ClientSteps steps;
  for (const ClientAccess& client : present.clients)
    if (saved.cluster != present.cluster && saved.has_revoked(client.key))
      steps.texts.push_back(
          "warning: client " + client.name +
          " has a key that the backup's cluster had revoked: run kv-access remove " + client.name);
  for (const ClientAccess& client : saved.clients) {
    if (contains(present.clients, client)) continue;
    const std::string name = "client " + client.name;
    const auto clashes = [&client](const ClientAccess& other) {
      return other.name == client.name || other.key == client.key;
    };
    if (std::ranges::any_of(present.clients, clashes)) {
      steps.texts.push_back(name + " is not restored: another client has its name or key");
    } else if (saved.cluster == present.cluster || present.has_revoked(client.key)) {
      steps.texts.push_back(name + " is not restored: it was removed from this cluster");
    } else {
      steps.texts.push_back(name + " is added, with the role " + to_string(client.role));
      steps.added.push_back(client);
    }
  }
  return steps;
}

}  // namespace kv
