#include "libkv/command/admin/keyspaces.h"

#include <algorithm>
#include <set>

#include "libkv/base/limits.h"
#include "libkv/cli/setting_text.h"
#include "libkv/cli/units.h"
#include "libkv/command/admin/differences.h"
#include "libkv/command/admin/long_wait.h"
#include "libkv/command/admin/map_proposal.h"
#include "libkv/command/admin/map_wait.h"
#include "libkv/command/admin/repair_command.h"
#include "libkv/command/ask_coordinators.h"
#include "libkv/command/report_path.h"
#include "libkv/command/status/cluster_status.h"
#include "libkv/command/status/space.h"
#include "libkv/command/text_table.h"
#include "libkv/frontend/answers.h"
#include "libkv/model/capabilities.h"

namespace kv {

namespace {

constexpr Duration kPollInterval = 20ms;

Report arguments_of(const WantedKeyspace& keyspace) {
  Report arguments = Report::object().set("name", keyspace.name);
  if (keyspace.n) arguments.set("n", *keyspace.n);
  if (keyspace.r) arguments.set("r", *keyspace.r);
  if (keyspace.w) arguments.set("w", *keyspace.w);
  if (keyspace.kind == KeyspaceKind::cp) arguments.set("kind", "cp");
  if (keyspace.has_transactions) arguments.set("transactions", true);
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

/// A member of an older version passes over what it does not know.
Status check_made(const Report& made, const WantedKeyspace& wanted) {
  if (wanted.kind == KeyspaceKind::cp && text_at(made, {"kind"}) != "cp")
    return fail(ErrorKind::invalid, "keyspace " + wanted.name +
                                        " was made, and not as cp: the member that was asked runs "
                                        "an older version");
  if (!wanted.counts.empty() && made.find("copies_by_dc") == nullptr)
    return fail(ErrorKind::invalid, "keyspace " + wanted.name +
                                        " was made without --placement: the member that was asked "
                                        "runs an older version");
  const bool has_ttl = find_at(made, {"ttl_seconds"}) != nullptr;
  if (flag_at(made, {"lww"}) == wanted.last_write_wins && (has_ttl || wanted.ttl == Duration()))
    return {};
  return fail(ErrorKind::invalid, "keyspace " + wanted.name +
                                      " was made without --lww or --ttl: the member that was "
                                      "asked runs an older version");
}

/// Something that gives the cluster map a new format.
struct MapFeature {
  Capabilities bit;
  const char* name;
  const char* field;  ///< In the report of a keyspace that has it.
};
constexpr MapFeature kKeyGroupsFeature{kKnowsKeyGroups, "key groups", "group_by"};
constexpr MapFeature kTransactionsFeature{kKnowsTransactions, "transactions", "transactions"};
constexpr MapFeature kLargeTransactionsFeature{kKnowsLargeTransactions, "large transactions",
                                               "large_transactions"};

/// An older version refuses to start on a stored map with key groups or transactions. A member that
/// missed that map could be downgraded, and would then serve by an outdated one.
Status check_all_members_run(const Report& cluster, const MapFeature& feature) {
  const auto has_it = [&](const Report& each) { return each.find(feature.field) != nullptr; };
  if (std::ranges::any_of(elements_at(cluster, {"keyspaces"}), has_it)) return {};
  for (const Report& member : elements_at(cluster, {"members"})) {
    const bool runs =
        text_at(member, {"liveness"}) == "alive" && flag_at(member, {"daemons", "kv-node"});
    if (!runs && text_at(member, {"state"}) != "dead")
      return fail(ErrorKind::unavailable, std::string("the first keyspace with ") + feature.name +
                                              " needs all members, and member " +
                                              shown_at(member, {"member"}) +
                                              " is down: start it, or declare it dead");
  }
  return {};
}

/// An older member would create the keyspace without the feature.
Status check_knows(const Informed& first, Capabilities bit, const char* feature) {
  if ((number_at(first.report, {"capabilities"}) & bit) != 0) return {};
  return fail(ErrorKind::invalid, "the member at " + first.endpoint +
                                      " runs an older version, which has no " + feature +
                                      ": upgrade all members first");
}

Status check_can_use(const MapFeature& feature, Client& client, Clock& clock, const Informed& first,
                     Duration timeout) {
  KV_TRY(check_knows(first, feature.bit, feature.name));
  // A member that has just started, or is slow for a moment, gets half of the time.
  const Instant deadline = clock.now() + timeout / 2;
  Status all_run = check_all_members_run(first.report, feature);
  while (!all_run && clock.now() < deadline) {
    client.sleep(kPollInterval);
    KV_ASSIGN(const Informed again, ask_first(client, clock, "cluster", Report(), timeout / 2));
    all_run = check_all_members_run(again.report, feature);
  }
  return all_run;
}

/// A keyspace gets large transactions whenever that is possible. The voters check the versions of
/// the other members.
bool may_have_large_transactions(Client& client, Clock& clock, const Informed& first,
                                 Duration timeout) {
  return check_can_use(kLargeTransactionsFeature, client, clock, first, timeout / 2).has_value();
}

void warn_of_small_transactions(const Report& keyspace, const Messages& messages) {
  if (!flag_at(keyspace, {"transactions"}) || flag_at(keyspace, {"large_transactions"})) return;
  messages.say("warning: transactions are limited to " +
               std::to_string(limits::small_transaction_keys_max) +
               " keys, because a member is down or runs an older version: once all run this one, "
               "repeat kv-keyspace alter " +
               text_at(keyspace, {"name"}) + " --transactions");
}

/// Asks the coordinator that has made the change first, because another may be paused or lag.
Result<Report> keyspace_after_change(Client& client, Clock& clock, const Endpoint& proposer,
                                     const std::string& name, Duration timeout) {
  const Result<msg::Told> told = client.ask(proposer, "keyspaces", Report(), timeout);
  if (told && told->answer == Answer::ok) return keyspace_of(told->report, name);
  KV_ASSIGN(const Report all, list_keyspaces(client, clock, timeout));
  return keyspace_of(all, name);
}

}  // namespace

Result<Report> create_keyspace(Client& client, Clock& clock, const WantedKeyspace& keyspace,
                               Duration timeout, const Messages& messages) {
  const Instant deadline = clock.now() + timeout;
  // First somebody who answers: then only the change itself can be lost without a word.
  KV_ASSIGN(const Informed first, ask_first(client, clock, "cluster", Report(), timeout));
  if (keyspace.groups.any())
    KV_TRY(check_can_use(kKeyGroupsFeature, client, clock, first, timeout));
  if (keyspace.bytes_max != 0) KV_TRY(check_knows(first, kKnowsSizeLimits, "size limits"));
  if (keyspace.has_transactions)
    KV_TRY(check_can_use(kTransactionsFeature, client, clock, first, timeout));
  Report arguments = arguments_of(keyspace);
  if (keyspace.has_transactions && may_have_large_transactions(client, clock, first, timeout))
    arguments.set("large_transactions", true);
  const Duration left = std::max<Duration>(deadline - clock.now(), 1ms) +
                        allowance_for_map(number_at(first.report, {"partitions"}));
  const Result<msg::Told> told = client.ask(first.endpoint, "keyspace-create", arguments, left);
  if (!told)
    return fail(ErrorKind::unknown, "the keyspace may have been created: " + told.error().what);
  if (told->answer != Answer::ok) return fail(error_of_change(told->answer, told->detail));
  const uint64_t epoch = number_at(told->report, {"epoch"});
  wait_for_map(client, clock, first, epoch, timeout, messages);
  KV_ASSIGN(Report made,
            keyspace_after_change(client, clock, first.endpoint, keyspace.name, timeout));
  KV_TRY(check_made(made, keyspace));
  warn_of_small_transactions(made, messages);
  return made;
}

Result<Report> create_keyspace_if_absent(Session& session, const WantedKeyspace& keyspace,
                                         const Messages& messages) {
  const Duration timeout = session.settings().timeout;
  KV_ASSIGN(HeldMap held, held_map(session));
  if (held.map.keyspace(keyspace.name) == nullptr) {
    Result<Report> made =
        create_keyspace(session.client(), session.clock(), keyspace, timeout, messages);
    if (made || !made.error().what.ends_with(" already")) return made;
    // Another command has created it at the same time.
    KV_ASSIGN(held, held_map(session));
    if (held.map.keyspace(keyspace.name) == nullptr) return made;
  }
  KV_TRY(check_same_keyspace(held.map, keyspace));
  wait_for_map(session.client(), session.clock(), {held.endpoint, view_of(held.map)},
               held.map.keyspace(keyspace.name)->created, timeout, messages);
  return keyspace_after_change(session.client(), session.clock(), held.endpoint, keyspace.name,
                               timeout);
}

namespace {

Result<MapChanged> change_present_map(Session& session, const Messages& messages,
                                      const ChangeMap& change) {
  KV_ASSIGN(HeldMap held, held_map(session));
  return change_map(session, std::move(held), messages, change);
}

/// Returns the keyspace's placement if the change lowers its N, and otherwise null.
const Placement* lowered_placement(const ClusterMap& map, const std::string& name,
                                   const KeyspaceChange& change) {
  const Keyspace* keyspace = map.keyspace(name);
  const Placement* placement = keyspace != nullptr ? map.placement(keyspace->placement) : nullptr;
  return placement != nullptr && change.copies(placement->n) < placement->n ? placement : nullptr;
}

/// Returns a member whose copies cannot be compared by `map` now, or 0.
MemberNumber first_unready_member(const ClusterSurvey& found, const ClusterMap& map) {
  for (const MemberSurvey& member : found.members) {
    const bool is_ready = member.status && flag_at(*member.status, {"node", "start_judged"}) &&
                          number_at(*member.status, {"node", "epoch"}) >= map.epoch &&
                          number_at(*member.status, {"node", "refilling"}) == 0 &&
                          number_at(*member.status, {"repair", "epoch"}) >= map.epoch;
    if (!is_ready && !map.is_dead(member.member)) return member.member;
  }
  return 0;
}

/// Returns the map once all members are ready to compare their copies by it, or at once if `change`
/// does not lower N. A new map takes a moment to reach all members, and maps change often while
/// partitions move.
Result<ClusterMap> map_for_proof(Session& session, const std::string& name,
                                 const KeyspaceChange& change, const Messages& messages) {
  const Duration timeout = session.settings().timeout;
  const Instant deadline = session.clock().now() + timeout;
  for (LongWait wait(session.client());; wait.pause()) {
    KV_ASSIGN(HeldMap held, held_map(session));
    if (lowered_placement(held.map, name, change) == nullptr) return std::move(held.map);
    KV_TRY(with_changed_keyspace(held.map, name, change));
    KV_ASSIGN(const ClusterSurvey found,
              survey(session.client(), session.clock(), {.timeout = timeout}));
    const MemberNumber member = first_unready_member(found, held.map);
    if (member == 0) return std::move(held.map);
    const std::string why = "member " + std::to_string(member) +
                            " is down, is refilling, or lacks the newest cluster map";
    if (session.clock().now() >= deadline)
      return fail(ErrorKind::unavailable,
                  "N was not lowered: " + why + "; see kv-status, and try again");
    if (wait.is_due()) messages.say("waiting: " + why);
  }
}

/// Returns why the keyspace may still have an intent, or an empty string.
/// Errors: unavailable (a member does not answer).
Result<std::string> reason_for_intents(const ClusterSurvey& found, KeyspaceId keyspace,
                                       Epoch since) {
  std::string reason;
  for (const MemberSurvey& member : found.members) {
    if (is_declared_dead(found, member.member)) continue;
    const std::string who = "member " + std::to_string(member.member);
    if (!member.status || find_at(*member.status, {"node", "intents"}) == nullptr)
      return fail(ErrorKind::unavailable,
                  "new transactions are refused now, but " + who +
                      " does not answer, and may have intents: run this again when it is back");
    const Report& status = *member.status;
    if (number_at(status, {"epoch"}) < since || flag_at(status, {"coordinator", "finishes_writes"}))
      reason = who + " may still run a transaction";
    if (flag_at(status, {"node", "searches_intents"}) ||
        number_at(status, {"node", "epoch"}) < since)
      reason = who + " is searching for intents";
    for (const Report& oldest : elements_at(status, {"node", "oldest_intents"}))
      if (number_at(oldest, {"keyspace"}) == keyspace) reason = who + " has intents to settle";
  }
  return reason;
}

/// Refuses new transactions, and waits until no intent is left, which an older version could not
/// read.
Status end_transactions(Session& session, const std::string& name, KeyspaceChange change,
                        const Messages& messages) {
  change.transactions = TransactionMode::ending;
  KV_ASSIGN(const HeldMap held, held_map(session));
  KV_TRY(with_changed_keyspace(held.map, name, change));
  const Keyspace& keyspace = *held.map.keyspace(name);
  if (!keyspace.may_have_intents()) return {};
  KV_ASSIGN(const MapChanged ending,
            change_map(session, held, messages, [&](const ClusterMap& map) {
              return with_changed_keyspace(map, name, {.transactions = TransactionMode::ending});
            }));
  // Within one survey, a kv-node can answer before the last transaction has locked its key.
  unsigned clean_surveys = 0;
  for (LongWait wait(session.client());; wait.pause()) {
    KV_ASSIGN(const ClusterSurvey found,
              survey(session.client(), session.clock(), {.timeout = session.settings().timeout}));
    // If somebody has changed the flag meanwhile, the change that follows reports it.
    const auto is_ending = [&](const Report& each) {
      return text_at(each, {"name"}) == name && flag_at(each, {"transactions_ending"});
    };
    if (number_at(found.ring, {"epoch"}) >= ending.epoch &&
        std::ranges::none_of(elements_at(found.ring, {"keyspaces"}), is_ending))
      return {};
    KV_ASSIGN(const std::string reason, reason_for_intents(found, keyspace.id, ending.epoch));
    clean_surveys = reason.empty() ? clean_surveys + 1 : 0;
    if (clean_surveys == 2) return {};
    if (!reason.empty() && wait.is_due()) messages.say("waiting: " + reason);
  }
}

bool has_same_rows(const Placement& a, const Placement& b) {
  return std::ranges::equal(a.table, b.table, {}, &PartitionRow::changed, &PartitionRow::changed);
}

/// Fewer copies make smaller quorums, which meet every write only once the copies are equal
/// (ring/lower_copies.h). A move that advances after that proof voids it: then this sets
/// `proof_is_outdated`, and fails without a change.
Result<MapChanged> try_change(Session& session, const std::string& name,
                              const KeyspaceChange& change, const Messages& messages,
                              bool* proof_is_outdated) {
  KV_ASSIGN(const ClusterMap before, map_for_proof(session, name, change, messages));
  const Placement* proven = lowered_placement(before, name, change);
  if (proven != nullptr) KV_TRY(prove_equal(session, name, messages));
  return change_present_map(session, messages, [&](const ClusterMap& map) -> Result<ClusterMap> {
    const Placement* lowered = lowered_placement(map, name, change);
    *proof_is_outdated =
        lowered != nullptr && (proven == nullptr || !has_same_rows(*proven, *lowered));
    if (*proof_is_outdated)
      return fail(
          ErrorKind::unavailable,
          "N was not lowered: partitions keep moving; try again when kv-ring shows no moves");
    return with_changed_keyspace(map, name, change);
  });
}

}  // namespace

Result<Report> change_keyspace(Session& session, const std::string& name,
                               const KeyspaceChange& wanted, const Messages& messages) {
  KeyspaceChange change = wanted;
  if (change.transactions == TransactionMode::off)
    KV_TRY(end_transactions(session, name, change, messages));
  if (change.transactions == TransactionMode::on) {
    const Duration timeout = session.settings().timeout;
    KV_ASSIGN(const Informed first,
              ask_first(session.client(), session.clock(), "cluster", Report(), timeout));
    KV_TRY(check_can_use(kTransactionsFeature, session.client(), session.clock(), first, timeout));
    change.allows_large_transactions =
        may_have_large_transactions(session.client(), session.clock(), first, timeout);
  }
  constexpr unsigned kProofsMax = 5;
  for (unsigned proofs = 1;; ++proofs) {
    bool proof_is_outdated = false;
    const auto changed = try_change(session, name, change, messages, &proof_is_outdated);
    if (changed && change.is_read_only == true && !changed->confirmations.missing.empty())
      return fail(
          ErrorKind::unknown,
          "keyspace " + name + " is read-only now, but the coordinator of member " +
              listed(changed->confirmations.missing) +
              " has not confirmed it, and may still accept writes: run this again when it answers");
    if (changed) {
      KV_ASSIGN(Report keyspace,
                keyspace_after_change(session.client(), session.clock(), changed->proposer, name,
                                      session.settings().timeout));
      if (change.transactions) warn_of_small_transactions(keyspace, messages);
      return keyspace;
    }
    if (!proof_is_outdated || proofs == kProofsMax) return fail(changed.error());
  }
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
    if (equals == 0 || !copies || *copies < 1 || *copies > limits::copies_max) {
      counts.clear();
      break;
    }
    counts.push_back({part.substr(0, equals), static_cast<uint8_t>(*copies)});
  }
  if (!counts.empty()) return counts;
  return fail(ErrorKind::invalid, "--placement " + text + ": not DC=COPIES,…, COPIES from 1 to " +
                                      std::to_string(limits::copies_max));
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

}  // namespace

std::string keyspaces_text(const Report& keyspaces) {
  std::vector<std::vector<std::string>> rows = {
      {"NAME", "KIND", "N", "R", "W", "STRICT", "CREATED"}};
  for (const Report& keyspace : keyspaces.elements())
    rows.push_back({shown_at(keyspace, {"name"}), shown_at(keyspace, {"kind"}),
                    shown_at(keyspace, {"n"}), replicas_text(keyspace, "r"),
                    replicas_text(keyspace, "w"), shown_at(keyspace, {"strict"}),
                    shown_at(keyspace, {"created_epoch"})});
  // The first release had no such columns: they stand there only where one has something to say.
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
  add_column("TRANSACTIONS", [](const Report& keyspace) {
    return flag_at(keyspace, {"transactions_ending"}) ? "ending"
                                                      : flag_cell("transactions")(keyspace);
  });
  add_column("BYTES-MAX", [](const Report& keyspace) {
    const uint64_t limit = number_at(keyspace, {"bytes_max"});
    return limit == 0 ? "-" : format_size(limit);
  });
  add_column("USED", [](const Report& keyspace) {
    const auto ratio = copy_at(keyspace, {"limit_used_ratio"}).as_real();
    return ratio ? std::to_string(static_cast<uint64_t>(*ratio * 100)) + "%" : "-";
  });
  TextTable table(std::move(rows[0]));
  for (size_t i = 1; i < rows.size(); ++i) table.add(std::move(rows[i]));
  return table.text();
}

}  // namespace kv
