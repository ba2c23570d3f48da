#include "libkv/command/admin/keyspaces.h"

#include <algorithm>
#include <set>

#include "libkv/base/limits.h"
#include "libkv/cli/setting_text.h"
#include "libkv/cli/units.h"
#include "libkv/command/admin/differences.h"
#include "libkv/command/admin/map_proposal.h"
#include "libkv/command/admin/map_wait.h"
#include "libkv/command/ask_coordinators.h"
#include "libkv/command/report_path.h"
#include "libkv/command/status/cluster_status.h"
#include "libkv/command/status/keyspace_sizes.h"
#include "libkv/command/status/reported_map.h"
#include "libkv/command/status/space.h"
#include "libkv/command/text_table.h"
#include "libkv/frontend/answers.h"

namespace kv {

namespace {

Report arguments_of(const WantedKeyspace& keyspace) {
  Report arguments = Report::object().set("name", keyspace.name);
  if (keyspace.n) arguments.set("n", *keyspace.n);
  if (keyspace.n_origin) arguments.set("n_origin", static_cast<uint64_t>(*keyspace.n_origin));
  if (keyspace.r) arguments.set("r", *keyspace.r);
  if (keyspace.w) arguments.set("w", *keyspace.w);
  if (keyspace.kind == KeyspaceKind::cp) arguments.set("kind", "cp");
  if (keyspace.needs_transactions) arguments.set("transactions", true);
  if (keyspace.bytes_max != 0) arguments.set("bytes_max", keyspace.bytes_max);
  if (keyspace.strict) arguments.set("strict", true);
  if (!keyspace.counts.empty()) {
    Report counts = Report::object();
    for (const DataCentreCount& count : keyspace.counts) counts.set(count.dc, count.copies);
    arguments.set("copies_by_dc", std::move(counts));
  }
  if (keyspace.groups.any())
    arguments.set("group_by", keyspace.groups.separator)
        .set("group_fields", keyspace.groups.fields);
  if (keyspace.last_write_wins) arguments.set("lww", true);
  if (keyspace.ttl > Duration::zero()) arguments.set("ttl", microseconds_of(keyspace.ttl));
  return arguments;
}

/// Asks a coordinator that is known to have the keyspace first, because another may lag.
Result<Report> latest_keyspaces(Client& client, Clock& clock, const Endpoint& informed,
                                Duration timeout) {
  Result<msg::Told> told = client.ask(informed, "keyspaces", Report(), timeout);
  if (told && told->answer == Answer::ok) return std::move(told->report);
  return list_keyspaces(client, clock, timeout);
}

Result<Report> keyspace_after_change(Client& client, Clock& clock, const Endpoint& proposer,
                                     const std::string& name, Duration timeout) {
  const Result<Report> all = latest_keyspaces(client, clock, proposer, timeout);
  if (all) return keyspace_of(*all, name);
  // *Unavailable* would claim that nothing was changed.
  return fail(ErrorKind::unknown,
              "keyspace " + name + " is as requested, but cannot be shown: " + all.error().what);
}

}  // namespace

Result<Report> create_keyspace(Client& client, Clock& clock, const WantedKeyspace& keyspace,
                               Duration timeout, const Messages& messages) {
  const Instant deadline = clock.now() + timeout;
  for (;; client.sleep(kChangeRetryInterval)) {
    // The change goes to a coordinator that has just answered, as silence would leave it in doubt.
    KV_ASSIGN(const Informed first, ask_first(client, clock, "cluster", Report(), timeout));
    const Duration left = time_for_change(deadline - clock.now(), timeout) +
                          allowance_for_map(number_at(first.report, {"partitions"}));
    KV_ASSIGN(const msg::Told told,
              ask_for_change(client, {first.endpoint, "keyspace-create", arguments_of(keyspace)},
                             left, "the keyspace may have been created"));
    if (told.answer == Answer::busy && clock.now() < deadline) continue;
    if (told.answer != Answer::ok) return fail(error_of_change(told.answer, told.detail));
    wait_for_map(client, clock, first, number_at(told.report, {"epoch"}), timeout, messages);
    return keyspace_after_change(client, clock, first.endpoint, keyspace.name, timeout);
  }
}

Result<Report> create_keyspace_if_absent(Session& session, const WantedKeyspace& keyspace,
                                         const Messages& messages) {
  const Duration timeout = session.settings().timeout;
  KV_ASSIGN(HeldMap held, held_map(session));
  if (held.map.keyspace(keyspace.name) == nullptr) {
    Result<Report> made =
        create_keyspace(session.client(), session.clock(), keyspace, timeout, messages);
    if (made || made.error().kind != ErrorKind::invalid) return made;
    // Another command may have created it at the same time.
    KV_ASSIGN(held, held_map(session));
    if (held.map.keyspace(keyspace.name) == nullptr) return made;
  }
  KV_TRY(check_same_keyspace(held.map, keyspace));
  wait_for_map(session.client(), session.clock(), {held.endpoint, view_of(held.map)},
               held.map.keyspace(keyspace.name)->created, timeout, messages);
  KV_ASSIGN(const Report all,
            latest_keyspaces(session.client(), session.clock(), held.endpoint, timeout));
  return keyspace_of(all, keyspace.name);
}

namespace {

Result<MapChanged> change_present_map(Session& session, const Messages& messages,
                                      const ChangeMap& change) {
  KV_ASSIGN(HeldMap held, held_map(session));
  return change_map(session, std::move(held), messages, change);
}

}  // namespace

Status check_releases(Client& client, Clock& clock, Duration timeout) {
  KV_ASSIGN(const ClusterSurvey found, survey(client, clock, {.timeout = timeout}));
  std::vector<MemberNumber> old;
  for (const MemberSurvey& member : found.members)
    if (release_seen(found, member) == release_text(kOldestServedRelease) &&
        !is_declared_dead(found, member.member))
      old.push_back(member.member);
  if (old.empty()) return {};
  return fail(ErrorKind::invalid, "release " + release_text(kOldestServedRelease) +
                                      " would misread this change: first upgrade " +
                                      members_text(old));
}

Result<MapChanged> propose_in_order(Session& session, HeldMap held, const std::string& name,
                                    const KeyspaceChange& change, const ChangeMap& apply,
                                    const Messages& messages) {
  KV_ASSIGN(const ClusterMap next, apply(held.map));
  const Keyspace &before = *held.map.keyspace(name), &after = *next.keyspace(name);
  const bool trades_w_for_r = change.r && change.w && change.copies(0) == 0 &&
                              (after.r > before.r || after.r_quorum != before.r_quorum) &&
                              (after.w < before.w || after.w_quorum != before.w_quorum) &&
                              after.pending == before.pending;
  if (!trades_w_for_r) return change_map(session, std::move(held), messages, apply);
  KV_ASSIGN(const MapChanged first,
            change_map(session, std::move(held), messages, [&](const ClusterMap& map) {
              return with_changed_keyspace(map, name, {.r = change.r});
            }));
  Result<MapChanged> second = change_present_map(session, messages, apply);
  if (second || second.error().kind == ErrorKind::unknown) return second;
  return fail(ErrorKind::unknown, "keyspace " + name + " has the new R since epoch " +
                                      std::to_string(first.epoch) +
                                      ", but not the rest of the change: " + second.error().what);
}

Result<Report> change_keyspace(Session& session, const std::string& name,
                               const KeyspaceChange& change, const Messages& messages) {
  const auto apply = [&](const ClusterMap& map) {
    return with_changed_keyspace(map, name, change);
  };
  KV_ASSIGN(HeldMap held, held_map(session));
  KV_ASSIGN(const MapChanged changed,
            propose_in_order(session, std::move(held), name, change, apply, messages));
  return changed_keyspace(session, name, change, changed);
}

Result<Report> changed_keyspace(Session& session, const std::string& name,
                                const KeyspaceChange& change, const MapChanged& changed) {
  if (change.is_read_only == true && !changed.confirmations.missing.empty())
    return fail(
        ErrorKind::unknown,
        "keyspace " + name + " is read-only now, but the coordinator of member " +
            listed(changed.confirmations.missing) +
            " has not confirmed it, and may still accept writes: run this again when it answers");
  return keyspace_after_change(session.client(), session.clock(), changed.proposer, name,
                               session.settings().timeout);
}

namespace {

Status check_is_the_same(const ClusterMap& map, const std::string& name, KeyspaceId id) {
  const Keyspace* keyspace = map.keyspace(name);
  if (keyspace == nullptr || keyspace->id == id) return {};
  return fail(ErrorKind::invalid, "nothing was removed: keyspace " + name +
                                      " was emptied or recreated meanwhile, and may have new keys");
}

}  // namespace

Status drop_keyspace(Session& session, const std::string& name, KeyspaceId id,
                     const Messages& messages) {
  const auto change = [&](const ClusterMap& map) -> Result<ClusterMap> {
    KV_TRY(check_is_the_same(map, name, id));
    return without_keyspace(map, name);
  };
  KV_ASSIGN(const MapChanged changed, change_present_map(session, messages, change));
  return check_is_enforced(changed.confirmations, "keyspace " + name + " is dropped");
}

Result<std::vector<MemberNumber>> empty_keyspace(Session& session, const std::string& name,
                                                 KeyspaceId id, const Messages& messages) {
  const auto change = [&](const ClusterMap& map) -> Result<ClusterMap> {
    KV_TRY(check_is_the_same(map, name, id));
    return with_emptied_keyspace(map, name);
  };
  KV_ASSIGN(MapChanged changed, change_present_map(session, messages, change));
  if (!changed.confirmations.any)
    return fail(
        ErrorKind::unknown,
        "emptied, but some members may not know it: no coordinator has confirmed the change");
  KV_TRY(check_is_enforced(changed.confirmations, "keyspace " + name + " is emptied"));
  return std::move(changed.confirmations.missing);
}

Result<Report> list_keyspaces(Client& client, Clock& clock, Duration timeout) {
  KV_ASSIGN(Informed told, ask_first(client, clock, "keyspaces", Report(), timeout));
  return std::move(told.report);
}

Result<Report> keyspace_of(const Report& keyspaces, const std::string& name) {
  for (const Report& keyspace : keyspaces.elements())
    if (text_at(keyspace, {"name"}) == name) return keyspace;
  return fail(ErrorKind::not_found, "there is no keyspace " + name);
}

void add_sizes(Session& session, Report* keyspaces) {
  const Result<ClusterSurvey> found =
      survey_with_sizes(session.client(), session.clock(),
                        {.timeout = session.settings().timeout, .unheard_timeout = 100ms});
  if (!found) return;
  const std::map<std::string, KeyspaceSize> sizes = keyspace_sizes(*found);
  Report all = Report::array();
  for (Report keyspace : keyspaces->elements()) {
    add_size(sizes, &keyspace);
    all.append(std::move(keyspace));
  }
  *keyspaces = std::move(all);
}

void add_what_waits(Session& session, Report* keyspace) {
  uint64_t records = 0, told = 0;
  std::set<uint64_t> members;
  const auto found =
      survey(session.client(), session.clock(), {.timeout = session.settings().timeout});
  if (found)
    for (const MemberSurvey& member : found->members) {
      if (!member.status) continue;
      told += find_at(*member.status, {"node", "dead"}) != nullptr ? 1 : 0;
      for (const Report& dead : elements_at(*member.status, {"node", "dead"}))
        if (number_at(dead, {"placement"}) == number_at(*keyspace, {"placement"}))
          records += number_at(dead, {"records"});
      for (const Report& other : elements_at(*member.status, {"repair", "purges_wait_for"}))
        members.insert(other.as_unsigned().value_or(0));
    }
  if (found) {
    const auto uses = size_limit_uses(*found);
    if (const auto use = uses.find(text_at(*keyspace, {"name"})); use != uses.end())
      keyspace->set("limit_used_ratio", use->second.ratio);
  }
  Report waits_for = Report::array();
  if (records > 0)
    for (const uint64_t member : members) waits_for.append(member);
  // Members that did not answer are taken to have as many as the others.
  const uint64_t all = told == 0 ? 0 : records * found->members.size() / told;
  const uint64_t copies = std::max<uint64_t>(number_at(*keyspace, {"n"}), 1);
  keyspace->set("dead_records", all / copies).set("purges_wait_for", std::move(waits_for));
}

std::string what_waits_text(const Report& keyspace) {
  std::vector<MemberNumber> members;
  for (const Report& member : elements_at(keyspace, {"purges_wait_for"}))
    members.push_back(static_cast<MemberNumber>(member.as_unsigned().value_or(0)));
  if (members.empty()) return "";
  return "about " + std::to_string(number_at(keyspace, {"dead_records"})) +
         " deleted or expired records of the keyspaces with this N stay on the disks: their purge "
         "waits for member " +
         listed(members);
}

Result<std::vector<DataCentreCount>> parse_copies_by_dc(const std::string& text) {
  std::vector<DataCentreCount> counts;
  for (const std::string& part : split_list(text)) {
    const size_t equals = part.find('=');
    const Result<uint64_t> copies =
        parse_number(equals == std::string::npos ? "" : part.substr(equals + 1));
    if (equals == 0 || !copies || *copies > limits::copies_max) {
      counts.clear();
      break;
    }
    if (*copies > 0) counts.push_back({part.substr(0, equals), static_cast<uint8_t>(*copies)});
  }
  if (!counts.empty()) return counts;
  return fail(ErrorKind::invalid, "--placement " + text +
                                      " is not a list such as dc1=2,dc2=1, with 1 to " +
                                      std::to_string(limits::copies_max) + " replicas in all");
}

namespace {

std::string ttl_text(const Report& keyspace) {
  const Report* seconds = keyspace.find("ttl_seconds");
  const std::chrono::duration<double> ttl(seconds == nullptr ? 0 : seconds->as_real().value_or(0));
  return ttl.count() > 0 ? format_duration(std::chrono::duration_cast<Duration>(ttl)) : "-";
}

/// As --placement takes it.
std::string placement_text(const Report& keyspace) {
  std::string text;
  if (const Report* counts = keyspace.find("copies_by_dc"))
    for (const auto& [dc, copies] : counts->members())
      text +=
          (text.empty() ? "" : ",") + dc + "=" + std::to_string(copies.as_unsigned().value_or(0));
  return text.empty() ? "-" : text;
}

/// R or W: a number, or how it is counted by data centre.
std::string replicas_text(const Report& keyspace, const std::string& which) {
  return text_at(keyspace, {which + "_quorum"}, shown_at(keyspace, {which}));
}

std::string separator_text(const Report& keyspace) {
  const std::string separator = text_at(keyspace, {"group_by"});
  return separator.empty() ? "-" : "'" + printable(separator) + "'";
}

auto flag_cell(const char* name) {
  return [name](const Report& keyspace) { return flag_at(keyspace, {name}) ? "yes" : "-"; };
}

auto size_cell(const char* name, std::string (*text_of)(uint64_t)) {
  return [=](const Report& keyspace) -> std::string {
    if (keyspace.find(name) == nullptr) return "-";
    return (flag_at(keyspace, {"is_estimate"}) ? "~" : "") + text_of(number_at(keyspace, {name}));
  };
}

bool counts_no_fallbacks(const Report& keyspace) {
  return flag_at(keyspace, {"strict"}) || text_at(keyspace, {"kind"}) == "cp";
}

}  // namespace

std::string keyspaces_text(const Report& keyspaces) {
  std::vector<std::vector<std::string>> rows = {
      {"NAME", "KIND", "N", "R", "W", "STRICT", "CREATED-EPOCH"}};
  for (const Report& keyspace : keyspaces.elements())
    rows.push_back({shown_at(keyspace, {"name"}), shown_at(keyspace, {"kind"}),
                    shown_at(keyspace, {"n"}), replicas_text(keyspace, "r"),
                    replicas_text(keyspace, "w"), counts_no_fallbacks(keyspace) ? "yes" : "no",
                    shown_at(keyspace, {"created_epoch"})});
  // Further columns appear only if some keyspace has a value in them.
  const auto add_column = [&](const char* name, const auto& text_of) {
    std::vector<std::string> cells;
    for (const Report& keyspace : keyspaces.elements()) cells.push_back(text_of(keyspace));
    if (std::all_of(cells.begin(), cells.end(), [](const auto& cell) { return cell == "-"; }))
      return;
    rows[0].emplace_back(name);
    for (size_t i = 0; i < cells.size(); ++i) rows[i + 1].push_back(std::move(cells[i]));
  };
  add_column("TTL", ttl_text);
  add_column("LWW", flag_cell("lww"));
  add_column("PLACEMENT", placement_text);
  add_column("GROUP-BY", separator_text);
  add_column("FIELDS", [](const Report& keyspace) { return shown_at(keyspace, {"group_fields"}); });
  add_column("READ-ONLY", flag_cell("read_only"));
  add_column("PROTECTED", flag_cell("protected"));
  add_column("TRANSACTIONS", flag_cell("transactions"));
  add_column("BYTES-MAX", [](const Report& keyspace) {
    const uint64_t limit = number_at(keyspace, {"bytes_max"});
    return limit == 0 ? "-" : format_size(limit);
  });
  add_column("USED", [](const Report& keyspace) {
    const auto ratio = copy_at(keyspace, {"limit_used_ratio"}).as_real();
    return ratio ? std::to_string(static_cast<uint64_t>(*ratio * 100)) + "%" : "-";
  });
  add_column("NOW", [](const Report& keyspace) -> std::string {
    if (is_n_changing(keyspace)) return "N=" + shown_at(keyspace, {"now", "n"});
    if (flag_at(keyspace, {"pending", "holds_r"}))
      return "R=" + replicas_text(*keyspace.find("now"), "r");
    return keyspace.find("pending") != nullptr ? "pending" : "-";
  });
  add_column("KEYS", size_cell("keys", [](uint64_t keys) { return std::to_string(keys); }));
  add_column("SIZE", size_cell("bytes", size_text));
  TextTable table(std::move(rows[0]));
  for (size_t i = 1; i < rows.size(); ++i) table.add(std::move(rows[i]));
  return table.text();
}

}  // namespace kv
