#include "libkv/command/status/cluster_survey.h"

#include <algorithm>

#include "libkv/codec/map_codec.h"
#include "libkv/command/report_path.h"
#include "libkv/command/status/network_groups.h"

namespace kv {

namespace {

/// The failure detector needs three seconds for a member that it has only just met.
constexpr Duration kNoticedWithin = 4s;
/// A split that outlasts this is not just a difference in when the members notice a change.
constexpr Duration kSplitAfter = 2s;
constexpr Duration kAskAgainAfter = 100ms;

constexpr const char* kVerbs[] = {"cluster", "status", "roots"};

void store_answer(const Report& answer, size_t verb, MemberSurvey* member) {
  if (verb == 0) member->cluster = answer;
  if (verb == 1) member->status = answer;
  if (verb == 2) member->roots = answer;
}

/// Returns nothing if this client may not read the map.
Result<std::optional<ClusterMap>> map_to_plan_by(Client& client, const Endpoint& endpoint,
                                                 Duration timeout) {
  const auto told = ask_each(client, {{endpoint, "map", Report()}}, timeout);
  const auto kind = told[0] ? std::nullopt : std::optional(told[0].error().kind);
  if (kind == ErrorKind::denied) return std::nullopt;
  if (kind) return fail(told[0].error());
  KV_ASSIGN(ClusterMap map, map_in(*told[0]));
  return map;
}

/// Returns the views of those of the client's coordinators that answer promptly.
ClusterSurvey prompt_views(const Client& client, const SurveyOptions& options) {
  std::vector<Question> questions;
  for (const Endpoint& endpoint : client.contacts()->endpoints())
    questions.push_back({endpoint, "cluster", Report()});
  auto answers = ask_each(client, questions, options.unheard_timeout);
  if (std::ranges::none_of(answers, [](const auto& each) { return each.has_value(); }))
    answers = ask_each(client, questions, std::min(options.timeout, options.member_timeout));
  ClusterSurvey views;
  for (size_t i = 0; i < answers.size(); ++i) {
    if (!answers[i]) continue;
    MemberSurvey& observer = views.members.emplace_back();
    observer.endpoint = questions[i].endpoint;
    observer.cluster = std::move(*answers[i]);
  }
  return views;
}

Result<Informed> ask_for_ring(Client& client, Clock& clock, const ClusterSurvey& views,
                              const SurveyOptions& options) {
  if (!options.only_at.empty()) {
    auto answers = ask_each(client, {{options.only_at, "ring", Report()}},
                            std::min(options.timeout, options.member_timeout));
    KV_TRY(answers[0]);
    if (number_at(*answers[0], {"asked_member"}) != options.only_member)
      return fail(ErrorKind::unavailable, options.only_at + " is another member");
    return Informed{options.only_at, std::move(*answers[0])};
  }
  if (!views.members.empty()) {
    const Endpoint& endpoint = views.members.front().endpoint;
    auto answers = ask_each(client, {{endpoint, "ring", Report()}}, options.member_timeout);
    if (answers[0]) return Informed{endpoint, std::move(*answers[0])};
  }
  return ask_first(client, clock, "ring", Report(), options.timeout);
}

void ask_members(const Client& client, const std::vector<MemberSurvey*>& members,
                 const SurveyOptions& options, Duration timeout) {
  if (members.empty()) return;
  const size_t verbs = options.with_roots ? 3 : 2;
  Report details;
  if (options.with_histograms) details.set("histograms", true);
  if (options.with_traffic) details.set("traffic", true);
  if (options.only_member != 0) details.set("probe", true);
  if (options.with_sizes) details.set("sizes", true);
  std::vector<Question> questions;
  for (const MemberSurvey* member : members)
    for (size_t v = 0; v < verbs; ++v)
      questions.push_back({member->endpoint, kVerbs[v], v == 1 ? details : Report()});
  const auto answers = ask_each(client, questions, timeout);
  for (size_t i = 0; i < answers.size(); ++i) {
    MemberSurvey& member = *members[i / verbs];
    if (answers[i]) {
      store_answer(*answers[i], i % verbs, &member);
    } else if (member.why.empty()) {
      member.why = answers[i].error().what;
      member.why_code = answers[i].error().code;
    }
  }
}

/// Asks the members of `ring`.
ClusterSurvey survey_ring(Client& client, Clock& clock, Report ring, const ClusterSurvey& views,
                          const SurveyOptions& options) {
  ClusterSurvey found{std::move(ring), {}, {}};
  for (const Report& row : elements_at(found.ring, {"members"})) {
    if (options.only_member != 0 && number_at(row, {"member"}) != options.only_member) continue;
    MemberSurvey& member = found.members.emplace_back();
    member.member = static_cast<MemberNumber>(number_at(row, {"member"}));
    member.endpoint = options.only_at.empty() ? text_at(row, {"endpoint"}) : options.only_at;
    member.is_named = std::ranges::count(client.endpoints(), member.endpoint) > 0;
  }
  std::vector<MemberSurvey*> heard, unheard;
  for (MemberSurvey& member : found.members)
    (views.members.empty() || is_heard(views, member.member, "kv-coordinator") ? heard : unheard)
        .push_back(&member);
  const Instant asked = clock.now();
  const Duration timeout = std::min(options.timeout, options.member_timeout);
  ask_members(client, heard, options, timeout);
  ask_members(client, unheard, options, options.unheard_timeout);
  found.took = clock.now() - asked;
  for (MemberSurvey& member : found.members) {
    const std::string& cluster = member.view().cluster;
    if (cluster.empty() || cluster == text_at(found.ring, {"cluster"})) continue;
    member.other_cluster = cluster;
    member.why = "it belongs to cluster " + cluster;
    member.cluster.reset();
    member.status.reset();
    member.roots.reset();
  }
  for (const Endpoint& endpoint : client.endpoints())
    for (const MemberSurvey& member : found.members)
      if (found.home == 0 && member.cluster && !is_declared_dead(found, member.member) &&
          member.endpoint == endpoint)
        found.home = member.member;
  return found;
}

std::optional<ClusterSummary> find_other_cluster(const ClusterSurvey& survey) {
  for (const MemberSurvey& member : survey.members) {
    if (member.gossip().other_cluster) return member.gossip().other_cluster;
    if (!member.other_cluster.empty()) return ClusterSummary{member.other_cluster, member.endpoint};
  }
  return std::nullopt;
}

/// A client's own key does not work in the other cluster, so the summary may be all that is known.
ClusterSize measure_cluster(Client& client, Clock& clock, const ClusterSummary& summary,
                            Duration timeout) {
  auto rings = ask_each(client, {{summary.endpoint, "ring", Report()}}, timeout);
  if (!rings[0] || text_at(*rings[0], {"cluster"}) != summary.cluster)
    return {summary.cluster, summary.members, summary.age_seconds};
  return size_of_cluster(
      survey_ring(client, clock, std::move(*rings[0]), {}, {.timeout = timeout}));
}

}  // namespace

ClusterSize size_of_cluster(const ClusterSurvey& survey) {
  ClusterSize size{text_at(survey.ring, {"cluster"}), survey.members.size()};
  for (const MemberSurvey& member : survey.members) {
    size.age_seconds = std::max(size.age_seconds, member.gossip().cluster_age_seconds);
    if (!member.node().keys) continue;
    size.answering.push_back(member.member);
    size.keys += *member.node().keys;
  }
  return size;
}

Result<ClusterSurvey> survey(Client& client, Clock& clock, const SurveyOptions& options) {
  const ClusterSurvey views =
      options.unheard_timeout > Duration::zero() ? prompt_views(client, options) : ClusterSurvey();
  KV_ASSIGN(Informed first, ask_for_ring(client, clock, views, options));
  ClusterSurvey found = survey_ring(client, clock, std::move(first.report), views, options);
  const Duration timeout = std::min(options.timeout, options.member_timeout);
  if (const auto other = find_other_cluster(found); other && options.only_member == 0)
    found.other_cluster = measure_cluster(client, clock, *other, timeout / 2);
  if (options.with_roots) {
    KV_ASSIGN(found.map, map_to_plan_by(client, first.endpoint, timeout));
  }
  return found;
}

Result<ClusterSurvey> survey_once_noticed(Client& client, Clock& clock,
                                          const SurveyOptions& options) {
  const Instant begin = clock.now();
  while (true) {
    const Instant asked = clock.now();
    Result<ClusterSurvey> found = survey(client, clock, options);
    if (!found || asked - begin >= std::min(kNoticedWithin, options.timeout)) return found;
    const auto& members = found->members;
    if (std::none_of(members.begin(), members.end(),
                     [&](const MemberSurvey& member) { return is_elsewhere(*found, member); }) &&
        (network_groups(*found).size() <= 1 || asked - begin >= kSplitAfter))
      return found;
    client.sleep(kAskAgainAfter);
  }
}

const MemberSurvey& surveyed(const ClusterSurvey& survey, uint64_t member) {
  static const MemberSurvey kNone;
  const auto found = std::ranges::find(survey.members, member, &MemberSurvey::member);
  return found != survey.members.end() ? *found : kNone;
}

const Report& mapped_row(const ClusterSurvey& survey, uint64_t member) {
  static const Report kNone = Report::object();
  for (const Report& row : elements_at(survey.ring, {"members"}))
    if (number_at(row, {"member"}) == member) return row;
  return kNone;
}

std::vector<MemberNumber> voters_of(const ClusterSurvey& survey) {
  std::vector<MemberNumber> voters;
  for (const Report& voter : elements_at(survey.ring, {"voters"}))
    voters.push_back(static_cast<MemberNumber>(voter.as_unsigned().value_or(0)));
  return voters;
}

std::string listed(const std::vector<MemberNumber>& members) {
  std::string text;
  for (size_t i = 0; i < members.size(); ++i) {
    if (i > 0) text += i + 1 == members.size() ? " and " : ", ";
    text += std::to_string(members[i]);
  }
  return text;
}

std::string members_text(const std::vector<MemberNumber>& members) {
  return (members.size() == 1 ? "member " : "members ") + listed(members);
}

std::set<Copy> refilling_copies(const ClusterSurvey& survey, bool silent) {
  std::set<Copy> copies;
  for (const MemberSurvey& member : survey.members)
    for (const NodeReport::Refill& copy : member.node().copies_refilling)
      if (silent || !copy.silent)
        copies.emplace(member.member, copy.key.placement, copy.key.partition);
  return copies;
}

bool is_heard(const ClusterSurvey& survey, MemberNumber member, const char* daemon) {
  bool runs = false;
  for_each_view(survey, member, [&](MemberNumber, const SeenMember& row) {
    for (const auto& [name, is_up] : row.daemons)
      runs = runs || (row.is_alive() && is_up && name == daemon);
  });
  return runs;
}

std::vector<const char*> stopped_daemons(const ClusterSurvey& survey, const MemberSurvey& member) {
  const MemberReport& report = member.report();
  const std::array<std::pair<const char*, const DaemonReport*>, 4> in_order_of_start = {
      {{"kv-gossip", &report.gossip},
       {"kv-node", &report.node},
       {"kv-coordinator", &report.coordinator},
       {"kv-repair", &report.repair}}};
  std::vector<const char*> stopped;
  for (const auto& [name, daemon] : in_order_of_start) {
    // Whatever the others last heard, a coordinator that has not answered does not count.
    const bool runs = member.status || daemon == &report.coordinator
                          ? daemon->answered
                          : is_heard(survey, member.member, name);
    if (!runs) stopped.push_back(name);
  }
  return stopped;
}

bool is_away(const ClusterSurvey& survey, const MemberSurvey& member) {
  bool is_alive = member.status.has_value();
  for_each_view(survey, member.member, [&](MemberNumber, const SeenMember& row) {
    is_alive = is_alive || row.is_alive();
  });
  return !is_alive;
}

bool is_elsewhere(const ClusterSurvey& survey, const MemberSurvey& member) {
  return !member.status && is_heard(survey, member.member, "kv-coordinator");
}

bool is_ignored(const ClusterSurvey& survey, MemberNumber member) {
  bool is_old = false;
  for_each_view(survey, member,
                [&](MemberNumber, const SeenMember& row) { is_old = is_old || row.too_old; });
  return is_old;
}

bool is_too_old(const ClusterSurvey& survey, const MemberSurvey& member) {
  // In a cluster that is too old as a whole, only its own report shows that.
  return is_ignored(survey, member.member) ||
         (member.cluster && is_too_old(release_of(member.view().capabilities.value_or(0))));
}

std::string release_seen(const ClusterSurvey& survey, const MemberSurvey& member) {
  if (is_too_old(survey, member)) return "";
  std::string release;
  for_each_view(survey, member.member, [&](MemberNumber, const SeenMember& row) {
    if (release.empty()) release = row.release;
  });
  return release;
}

}  // namespace kv
